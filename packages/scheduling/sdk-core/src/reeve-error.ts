import { CodedError } from '@reeve/base';
import type { PlannedCall } from '@reeve/run-log';
import type { TaskId, TaskStatus } from '@reeve/tasks';

/** The `code` of a `ReeveError`. */
export type ReeveErrorCode =
  /** The task is invalid, and was not submitted. */
  | 'invalid_task'
  /** The schedule is invalid. Nothing was written. */
  | 'invalid_schedule'
  /** The schedule does not exist. */
  | 'schedule_unknown'
  /** No handler has ever subscribed to the event. Nothing was emitted. */
  | 'event_unknown'
  /** The subscription cannot be removed, because a connected worker offers it. */
  | 'subscription_offered'
  /** An argument or option is invalid. */
  | 'invalid_argument'
  /** The task does not exist. */
  | 'task_unknown'
  /** A different task already has this id. */
  | 'task_exists'
  /** The task `facts.taskId` holds the deduplication key, and `unique.then` is `refuse`. */
  | 'task_duplicate'
  /** The task cannot be retried, because an unfinished task holds its deduplication key. */
  | 'key_taken'
  /** The task has already finished, so it cannot be cancelled, started or signalled. */
  | 'task_finished'
  /** The task has not finished, so it cannot be retried. */
  | 'task_not_finished'
  /** A retry would repeat recorded work, because a child was deleted or the task is archived. Retry it with `fresh`. */
  | 'task_not_resumable'
  /** A retry would discard or repeat work that is in place, or the task has to be retried from its root. See `facts.inPlace`. */
  | 'retry_refused'
  /** The task has as many unconsumed signals as it may. */
  | 'signals_full'
  /** The wait that a signal was sent to is not open. The signal was dropped. */
  | 'wait_closed'
  /** The task was deleted or archived before its streams were read to the end. */
  | 'stream_expired'
  /** A task waits for another one that cannot finish before it: itself, or a task with the same serial key. */
  | 'task_deadlock'
  /** The awaited task did not succeed. `facts.status` has its final status. */
  | 'task_failed'
  | 'task_cancelled'
  | 'task_lost'
  | 'task_expired'
  /** The namespace does not exist. */
  | 'namespace_unknown'
  /** The namespace is being deleted. */
  | 'namespace_deleting'
  /** The namespace has reached its quota of tasks, bytes or workers. */
  | 'namespace_full'
  /** The queue has reached its maximum backlog. Retry after `facts.retryAfterMs`. */
  | 'queue_full'
  /** The coordinators are short of memory or disk space. Retry after `facts.retryAfterMs`. */
  | 'coordinator_full'
  /** The namespace cannot be deleted, because it has unfinished tasks or workers. */
  | 'namespace_busy'
  /** No master has ever run under this root. */
  | 'not_initialised'
  /** The coordinator rejected the request, or a record is unreadable. See `facts.reason`. */
  | 'refused'
  /** No coordinator is reachable. */
  | 'unreachable'
  /** The task may be archived, and no history process responded. */
  | 'history_unavailable'
  /** A large value could not be stored or read before the deadline. Its task or signal was not submitted. */
  | 'blob_store_unavailable'
  /** The data of a large value is lost or corrupt. */
  | 'blob_missing'
  /** This process lacks the key of a value, or cannot load it. */
  | 'encryption_key_missing'
  /** The payload of a signal is not encrypted with the key of its task. */
  | 'encryption_key_mismatch'
  /** The key has the right id but another content, or the value is damaged. */
  | 'decryption_failed'
  /** The operation timed out. */
  | 'deadline_exceeded'
  /** The caller aborted the operation. */
  | 'aborted'
  /** `close()` was called. */
  | 'closed'
  /** A watch received changes faster than they were consumed. */
  | 'watch_overflow';

/** The structured details of a `ReeveError`. */
export interface ReeveFacts {
  readonly code: ReeveErrorCode;
  readonly taskId?: TaskId;
  /** For `task_unknown`: the id is that of an outbox row, which has joined this task. */
  readonly joinedTaskId?: TaskId;
  /** The encryption key that the call needs. */
  readonly encryptionKeyId?: string;
  /** The final status of the task, if relevant. */
  readonly status?: TaskStatus;
  /** For `invalid_task` in a bulk submit, the position of the request, from 0. */
  readonly index?: number;
  /** The connect string, for `unreachable`. */
  readonly connect?: string;
  /**
   * The underlying error code, for `refused`. For `task_unknown`: `retry_in_doubt` if its retry may have run, and `outbox_pending`
   * if a relay may yet submit it. For `retry_refused`: `work_in_place`, `undo_not_run` or `not_root`.
   */
  readonly reason?: string;
  /** For `retry_refused`: up to 100 calls whose work is in the way. */
  readonly inPlace?: readonly PlannedCall[];
  /** Present if the same request can succeed later: the suggested wait in milliseconds. */
  readonly retryAfterMs?: number;
  /** Set by `reeve/http` if a write may have taken effect although it has failed. Repeat it with the same id. */
  readonly outcomeUnknown?: true;
  /** How to fix the problem. */
  readonly advice?: string;
}

const BRAND = Symbol.for('reeve.error');

/** The error type of the SDK. Match on `code` and `facts`; the message may change between releases. */
export class ReeveError extends CodedError<ReeveFacts> {
  /** @internal */
  get [BRAND](): boolean {
    return true;
  }

  /** @internal Bundlers and hot reloading make several copies of this class in one process. */
  static override [Symbol.hasInstance](value: unknown): value is ReeveError {
    // biome-ignore lint/complexity/noThisInStatic: a subclass inherits this method.
    return this === ReeveError ? BRAND in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value);
  }

  // Errors take their name from the class, which a minifier renames.
  static {
    Object.defineProperty(ReeveError, 'name', { value: 'ReeveError' });
  }
}
