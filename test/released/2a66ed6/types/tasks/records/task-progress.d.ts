import type { Assignment, RetryRecord, WakeConditions } from './task.ts';
export type AttemptEnd = "failure" | "deferral" | "suspension" | "worker_lost" | "worker_stopped";
export interface TaskProgress {
    readonly lastEnd: AttemptEnd | undefined;
    readonly failures: number;
    readonly deferrals: number;
    readonly crashes: number;
    readonly wake: WakeConditions | undefined;
    readonly keptKeys: readonly string[];
    readonly isCleaningUp: boolean;
}
type Counters = Pick<RetryRecord, "attempts" | "workersLost" | "workersStopped">;
export declare const NOT_STARTED: RetryRecord;
export declare const UNREADABLE_ASSIGNMENT: Assignment;
export declare function toTaskProgress(record?: RetryRecord): TaskProgress;
export declare function hasYielded({ failures, deferrals, keptKeys }: TaskProgress): boolean;
export interface Traces {
    readonly wasAttempted: boolean;
    readonly hasJournal: boolean;
}
export declare function hasBegun({ wasAttempted, hasJournal }: Traces): boolean;
export declare function isFirstAttempt({ attempt }: Assignment): boolean;
export declare function countFailures({ attempt, workersLost }: Assignment): number;
export declare function countCrashes({ workersLost, workersStopped }: Assignment): number;
export declare function encodeEnd({ attempt, workersLost, workersStopped }: Assignment, end: AttemptEnd): Counters;
export declare function toNextAssignment({ attempts, workersLost, workersStopped }: Counters, repeat: Assignment["repeat"]): Assignment;
export {};
