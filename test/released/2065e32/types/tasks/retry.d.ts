import { type Random } from '../base/index.ts';
import type { Assignment, PastAttempt, RetryPolicy, RetryRecord, TaskError, TaskId, TaskStatus } from './task.ts';
export declare const WORKERS_LOST_MAX = 5;
export type Ending = ({
    readonly kind: "final";
    readonly taskId: TaskId;
    readonly status: TaskStatus;
} | {
    readonly kind: "retry";
    readonly taskId: TaskId;
    readonly record: RetryRecord;
}) & {
    readonly batch?: string | undefined;
};
export interface Attempt {
    readonly taskId: TaskId;
    readonly workerId: string;
    readonly assignment: Assignment;
    readonly startedAt?: number | undefined;
    readonly host?: string | undefined;
    readonly release?: string | undefined;
    readonly batch?: string | undefined;
    readonly log?: string | undefined;
    readonly history?: readonly PastAttempt[] | undefined;
    readonly parent?: TaskId | undefined;
}
export type AttemptResult = {
    readonly kind: "succeeded";
    readonly result: unknown;
} | {
    readonly kind: "failed";
    readonly error: TaskError;
    readonly again: "by policy" | "never" | "elsewhere";
    readonly tryAfterMs?: number | undefined;
    readonly retry: RetryPolicy;
} | {
    readonly kind: "cancelled";
    readonly error?: TaskError;
};
export interface Moment {
    readonly now: number;
    readonly random: Random;
}
export declare function endAttempt(attempt: Attempt, result: AttemptResult, moment: Moment): Ending;
export declare function endOfLostWorker(attempt: Attempt, now: number): Ending;
