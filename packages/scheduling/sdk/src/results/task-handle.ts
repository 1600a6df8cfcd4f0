import type { TaskDescription } from '@reeve/task-store';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';

/** The full state of a task. */
export interface TaskReport extends TaskDescription {
  /** Why the task is waiting, if it is. */
  readonly reason?: { readonly code: string; readonly message: string };
}

/** Options for cancelling a task. `by` and `reason` are recorded with it. */
export interface CancelOptions extends CallOptions {
  readonly by?: string;
  readonly reason?: string;
}

/** Options for retrying a task. `by` is recorded with it. */
export interface RetryOptions extends CallOptions {
  readonly by?: string;
}

/** A lightweight reference to a task. It caches nothing. */
export interface TaskHandle<Result = unknown> {
  readonly taskId: TaskId;
  /** True if the submit was deduplicated, so this handle refers to the existing task. */
  readonly joined: boolean;

  /** Returns the spec, the state and the waiting reason. Rejects with `task_unknown`. */
  describe(options?: CallOptions): Promise<TaskReport>;

  /**
   * Waits for the final status, whatever the outcome, through reconnects and lost sessions. Rejects with `task_unknown` when
   * the task has been deleted, for example by retention. An id that is yet to be submitted is awaited for at least five
   * seconds. Inside a handler it rejects with `task_deadlock` when the task cannot finish before the caller does.
   */
  finished(options?: CallOptions): Promise<TaskStatus>;

  /**
   * Waits for the task to succeed and returns the handler's result, or `{ exitCode, stdout, stderr }` for a command.
   * Rejects with `task_failed`, `task_cancelled`, `task_lost` or `task_expired`; `facts.status` has the final status.
   */
  result(options?: CallOptions): Promise<Result>;

  /**
   * Requests cancellation. A waiting task is cancelled immediately, and a running task once its handler stops. Rejects
   * with `task_finished` or `task_unknown`.
   */
  cancel(options?: CancelOptions): Promise<void>;

  /**
   * Skips the delay or retry backoff, so that the task starts as soon as a worker is free. Does nothing for a running
   * task. Rejects with `task_finished` or `task_unknown`.
   */
  start(options?: CallOptions): Promise<void>;

  /** Reruns a finished task from the first attempt. Rejects with `task_not_finished` or `task_unknown`. */
  retry(options?: RetryOptions): Promise<void>;
}
