import { type Assignment, type Cancellation, type PastAttempt, type RetryRecord, type TaskError, type TaskStatus } from '../records/task.ts';
interface EndedAttempt {
    readonly assignment: Assignment;
    readonly workerId: string;
    readonly host?: string | undefined;
    readonly release?: string | undefined;
    readonly startedAt?: number | undefined;
    readonly history?: readonly PastAttempt[] | undefined;
}
export declare function describeCanceller(cancellation: Cancellation): string;
export declare function historyWith(ended: EndedAttempt, { code, message }: TaskError, now: number): readonly PastAttempt[];
export declare function pastAttempts({ status, retry }: PastRecords): readonly PastAttempt[];
interface PastRecords {
    readonly status?: TaskStatus | undefined;
    readonly retry?: RetryRecord | undefined;
}
export {};
