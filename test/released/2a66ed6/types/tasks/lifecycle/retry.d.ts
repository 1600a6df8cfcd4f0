import { type Backoff, type Random } from '../../base/index.ts';
import { type KeyKeeper } from '../limits/kept-keys.ts';
import { type KeyHold } from '../limits/key-holds.ts';
import type { Assignment, BlobReference, LoggedOutput, PastAttempt, RetainTimes, RetryPolicy, RetryRecord, TaskError, TaskId, TaskStatus, WakeConditions } from '../records/task.ts';
import type { Resumed } from './resumptions.ts';
export declare const WORKERS_LOST_MAX = 5;
export declare const DEFERRALS_MAX = 1000;
export declare const DEFERRAL_MS_MAX: number;
export type Completion = ({
    readonly kind: "final";
    readonly taskId: TaskId;
    readonly status: TaskStatus;
} | {
    readonly kind: "retry";
    readonly taskId: TaskId;
    readonly record: RetryRecord;
}) & {
    readonly batch?: string | undefined;
    readonly holds?: readonly KeyHold[];
};
export interface CleanUp {
    readonly step?: {
        readonly name: string;
        readonly error?: TaskError | undefined;
    } | undefined;
}
export interface Attempt extends KeyKeeper {
    readonly taskId: TaskId;
    readonly workerId: string;
    readonly assignment: Assignment;
    readonly startedAt?: number | undefined;
    readonly host?: string | undefined;
    readonly release?: string | undefined;
    readonly batch?: string | undefined;
    readonly log?: string | undefined;
    readonly logBytes?: number | undefined;
    readonly logged?: LoggedOutput | undefined;
    readonly history?: readonly PastAttempt[] | undefined;
    readonly parent?: TaskId | undefined;
    readonly retainMs?: RetainTimes | undefined;
    readonly deferrals?: number | undefined;
    readonly resumed?: Resumed | undefined;
    readonly cleanUp?: CleanUp | undefined;
}
export type RetryDecision = "policy" | "never" | "reassign" | "later" | "resume";
export type AttemptResult = ({
    readonly kind: "succeeded";
    readonly result: unknown;
    readonly resultBlob?: BlobReference;
} | {
    readonly kind: "failed";
    readonly error: TaskError;
    readonly retry: RetryDecision;
    readonly tryAfterMs?: number | undefined;
    readonly holdKey?: string | undefined;
    readonly wake?: WakeConditions | undefined;
}) & {
    readonly startedAt?: number;
};
export interface CompletionContext {
    readonly now: number;
    readonly lagMs?: number;
    readonly random: Random;
    readonly policy: RetryPolicy;
}
export declare function isCancellation({ code }: TaskError): boolean;
export declare function completeAttempt(ended: Attempt, result: AttemptResult, context: CompletionContext): Completion;
export declare function completeStoppedAttempt(attempt: Attempt, now: number): Completion;
export declare function completeLostAttempt(attempt: Attempt, now: number): Completion;
type Failed = Extract<AttemptResult, {
    kind: "failed";
}>;
export declare function limitDeferral(result: Failed, { repeat, deferrals }: {
    readonly repeat: Assignment["repeat"];
    readonly deferrals: number;
}): Failed;
export declare function toBackoff(policy: RetryPolicy): Backoff;
export declare function retriesLeft(assignment: Assignment, policy: RetryPolicy): number;
export {};
