import type { LoggedOutput, LogSegment, PastAttempt, RetryRecord, TaskStatus } from '../records/task.ts';
export interface Resumed {
    readonly resumptions: number;
    readonly startedAt?: number | undefined;
    readonly logSegments?: readonly LogSegment[] | undefined;
    readonly output?: {
        readonly tail: string;
        readonly bytes: number;
        readonly logged: LoggedOutput | undefined;
    } | undefined;
}
export declare function toResumed(retry: RetryRecord | undefined): Resumed | undefined;
interface AttemptRecords {
    readonly status?: Pick<TaskStatus, "attempts" | "resumptions"> | undefined;
    readonly assignment?: {
        readonly attempt: number;
    } | undefined;
    readonly retry?: RetryRecord | undefined;
}
export declare function splitAttempts({ status, assignment, retry }: AttemptRecords): {
    readonly attempts: number;
    readonly resumptions: number;
};
type NumberedTask = AttemptRecords & {
    readonly attempts: readonly Pick<PastAttempt, "attempt">[];
};
export declare function numberAttempt(task: NumberedTask, attempt: number): number;
export declare function findRecordedAttempt(task: NumberedTask, displayed: number): number;
export declare function isSuspended({ status, assignment, retry }: AttemptRecords): boolean;
export {};
