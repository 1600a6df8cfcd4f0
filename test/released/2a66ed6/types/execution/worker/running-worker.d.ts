export interface WorkerReport {
    readonly state: "working" | "away" | "failing" | "stopping";
    readonly slots: number;
    readonly running: number;
    readonly once: number;
    readonly waiting: number;
}
export interface RunningWorker {
    readonly workerId: string;
    report(): WorkerReport;
    drain(): Promise<void>;
    stop(): Promise<void>;
}
export interface ProgramWorker extends RunningWorker {
    metrics(): Promise<string>;
}
