import type { Retried } from '../lifecycle/retried.ts';
import { type HeldShare } from '../limits/fairness.ts';
import { type TaskRequirements } from '../placement/task-requirements.ts';
import type { PrimaryRecord, Resources, RetryRecord, TaskId, TaskSpec, WorkerRecord } from '../records/task.ts';
import type { QueuePause } from '../settings/live-settings.ts';
import { type Throttle } from './throttle-reason.ts';
export interface BusyWorker {
    readonly record: WorkerRecord;
    readonly assigned: number;
    readonly parents?: number;
    readonly held?: readonly Resources[] | undefined;
}
export interface FullKey {
    readonly key: string;
    readonly limit: number;
    readonly holders: readonly TaskId[];
}
export interface WaitingTask {
    readonly spec: TaskSpec;
    readonly retry?: RetryRecord;
    readonly retried?: Retried;
    readonly cancel?: "requested";
    readonly primary?: Pick<PrimaryRecord, "features"> | undefined;
    readonly isWoken?: boolean;
    readonly limit?: number | undefined;
    readonly paused?: QueuePause | undefined;
    readonly pausedHandler?: QueuePause | undefined;
    readonly fullKey?: FullKey | undefined;
    readonly heldByAncestors?: string | undefined;
    readonly share?: HeldShare | undefined;
    readonly throttle?: Throttle | undefined;
}
export interface WaitingReason {
    readonly code: "cancel_requested" | "not_due" | "sleeping" | "awaiting_signal" | "awaiting_children" | "queue_paused" | "handler_paused" | "no_worker" | "queue_not_served" | "handler_not_loaded" | "commands_not_run" | "labels_not_offered" | "memory_not_offered" | "resources_not_offered" | "resources_busy" | "primary_outdated" | "workers_draining" | "slots_busy" | "fair_share" | "slots_held_by_parents" | "limit_held_by_parents" | "queue_limited" | "key_limited" | "queue_rate_limited" | "handler_rate_limited" | "key_rate_limited" | "key_held" | "next_in_line";
    readonly message: string;
}
export declare function explainWaiting(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason;
export declare function describeMissingWorker(requirements: TaskRequirements, workers: readonly BusyWorker[]): WaitingReason | undefined;
