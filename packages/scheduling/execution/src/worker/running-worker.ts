/** A snapshot of a worker's state. */
export interface WorkerReport {
  /**
   * `working`: it accepts tasks. `away`: it has no session or no connection. `failing`: its handler processes fail to
   * start. `stopping`: it is draining.
   */
  readonly state: 'working' | 'away' | 'failing' | 'stopping';
  readonly slots: number;
  readonly running: number;
  /** Number of unfinished at-most-once tasks. */
  readonly once: number;
  /** Number of assigned tasks that have not started. */
  readonly waiting: number;
}

export interface RunningWorker {
  /** The worker's id. It changes when a lost session is replaced. */
  readonly workerId: string;
  report(): WorkerReport;
  /**
   * Shuts down gracefully: accepts no new tasks, hands back queued ones, and waits up to `drainMs` for running ones.
   * Tasks that are still running then are aborted and reassigned. At-most-once tasks are allowed to finish, but each
   * of their waits for another task is limited to `drainMs`.
   */
  drain(): Promise<void>;
  /** Aborts running tasks and shuts down, also during a drain. The tasks are reassigned. */
  stop(): Promise<void>;
}

/** A worker inside an application. */
export interface ProgramWorker extends RunningWorker {
  /**
   * The worker's metrics in Prometheus text format, to append to the application's own. With several workers in one
   * process, each returns the sum of all.
   */
  metrics(): Promise<string>;
}
