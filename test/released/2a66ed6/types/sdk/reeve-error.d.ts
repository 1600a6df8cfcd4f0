import { CodedError } from '../base/index.ts';
import type { TaskId, TaskStatus } from '../tasks/index.ts';
export type ReeveErrorCode = "invalid_task" | "invalid_schedule" | "schedule_unknown" | "invalid_argument" | "task_unknown" | "task_exists" | "task_duplicate" | "key_taken" | "task_finished" | "task_not_finished" | "task_not_resumable" | "signals_full" | "stream_expired" | "task_deadlock" | "task_failed" | "task_cancelled" | "task_lost" | "task_expired" | "namespace_unknown" | "namespace_deleting" | "namespace_full" | "queue_full" | "coordinator_full" | "namespace_busy" | "not_initialised" | "refused" | "unreachable" | "history_unavailable" | "blob_store_unavailable" | "blob_missing" | "deadline_exceeded" | "aborted" | "closed" | "watch_overflow";
export interface ReeveFacts {
    readonly code: ReeveErrorCode;
    readonly taskId?: TaskId;
    readonly status?: TaskStatus;
    readonly connect?: string;
    readonly reason?: string;
    readonly retryAfterMs?: number;
    readonly advice?: string;
}
export declare class ReeveError extends CodedError<ReeveFacts> {
}
