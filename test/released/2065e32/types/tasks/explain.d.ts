import type { QueuePause } from './live-settings.ts';
import type { RetryRecord, TaskId, TaskSpec, WorkerRecord } from './task.ts';
import { type TaskRequirements } from './task-requirements.ts';
export interface BusyWorker {
    readonly record: WorkerRecord;
    readonly assigned: number;
    readonly parents?: number;
}
export interface FullKey {
    readonly key: string;
    readonly limit: number;
    readonly holders: readonly TaskId[];
}
export interface WaitingTask {
    readonly spec: TaskSpec;
    readonly retry?: RetryRecord;
    readonly cancel?: "requested";
    readonly limit?: number | undefined;
    readonly paused?: QueuePause | undefined;
    readonly pausedHandler?: QueuePause | undefined;
    readonly fullKey?: FullKey | undefined;
}
export interface WaitingReason {
    readonly code: "cancel_requested" | "not_due" | "queue_paused" | "handler_paused" | "no_worker" | "queue_not_served" | "handler_not_loaded" | "commands_not_run" | "labels_not_offered" | "memory_not_offered" | "workers_draining" | "slots_busy" | "slots_held_by_parents" | "queue_limited" | "key_limited" | "next_in_line";
    readonly message: string;
}
export declare function explainWaiting(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason;
export declare function whoIsMissing(requirements: TaskRequirements, workers: readonly BusyWorker[]): WaitingReason | undefined;
