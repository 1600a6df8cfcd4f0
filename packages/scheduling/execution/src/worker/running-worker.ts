/** What a worker is at this moment. */
export interface WorkerReport {
  /**
   * `working`: it takes tasks. `away`: it has no session, or no connection. `failing`: the processes that run handlers do
   * not start. `stopping`: it takes nothing new.
   */
  readonly state: 'working' | 'away' | 'failing' | 'stopping';
  readonly slots: number;
  /** Attempts that run. */
  readonly running: number;
  /** Tasks that it has and that may run only once. */
  readonly once: number;
  /** Tasks that it was given and has not started. */
  readonly waiting: number;
}

/** A worker that runs. */
export interface RunningWorker {
  /** Who it is in its present session; another one after that is lost. */
  readonly workerId: string;
  report(): WorkerReport;
  /**
   * Takes nothing new, hands back what has not started, waits for what runs as long as `drainMs` allows, and leaves.
   * What is still running then is stopped, and moves on to other workers.
   */
  drain(): Promise<void>;
  /** Stops what runs, and leaves: its tasks move on to other workers. */
  stop(): Promise<void>;
}

/** A worker that runs within a program. */
export interface ProgramWorker extends RunningWorker {
  /**
   * Metrics for Prometheus, as text: put them behind those of the program. Of several workers in one program, each tells the
   * sums of all.
   */
  metrics(): Promise<string>;
}
