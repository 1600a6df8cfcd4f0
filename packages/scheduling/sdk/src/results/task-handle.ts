import type { TaskDescription } from '@reeve/task-store';
import type { TaskId, TaskStatus } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';

/** All that is known of a task. */
export interface TaskReport extends TaskDescription {
  /** Why it waits, where it does. */
  readonly reason?: { readonly code: string; readonly message: string };
}

/** Who does not want a task any more, and why: for people who ask later. */
export interface CancelOptions extends CallOptions {
  readonly by?: string;
  readonly reason?: string;
}

/** Who wants a finished task to run again: for people who ask later. */
export interface RetryOptions extends CallOptions {
  readonly by?: string;
}

/** One task, by its id. Cheap: it holds no state and asks anew each time. */
export interface TaskHandle<Result = unknown> {
  readonly taskId: TaskId;
  /** Whether the submit that gave this handle found its unique key taken: this is the task that was there already. */
  readonly joined: boolean;

  /** All that is known of it: what was asked, where it stands, why it waits. Rejects with `task_unknown`. */
  describe(options?: CallOptions): Promise<TaskReport>;

  /**
   * Waits for the final status, whatever the outcome, through reconnects and lost sessions. Rejects with `task_unknown` when
   * the task has been deleted, for example by retention. An id that is yet to be submitted is awaited for at least five
   * seconds. Inside a handler it rejects with `task_deadlock` when the task cannot finish before the caller does.
   */
  finished(options?: CallOptions): Promise<TaskStatus>;

  /**
   * Waits for the task to succeed and gives what its handler returned (a command: `{ exitCode, stdout, stderr }`).
   * Rejects with `task_failed`, `task_cancelled`, `task_lost` or `task_expired`, the status among the facts.
   */
  result(options?: CallOptions): Promise<Result>;

  /**
   * Asks that it be cancelled: it ends at once where it waits, or when its handler gives up. Rejects with
   * `task_finished` or `task_unknown`.
   */
  cancel(options?: CancelOptions): Promise<void>;

  /**
   * Starts a task as soon as a worker is free, where it waits for its time or for its next attempt. One that runs goes on.
   * Rejects with `task_finished` or `task_unknown`.
   */
  start(options?: CallOptions): Promise<void>;

  /** Runs a finished task again, from the first attempt. Rejects with `task_not_finished` or `task_unknown`. */
  retry(options?: RetryOptions): Promise<void>;
}
