import type { PlannedCall } from '@reeve/run-log';
import type { TaskDescription } from '@reeve/task-store';
import type { JournalEntry, OpenWait, ReceivedSignal, TaskId, TaskStatus, WaitReference } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Duration } from '../options/submit-options.ts';
import type {
  FollowedEvent,
  StateEventOptions,
  StreamEvent,
  StreamOptions,
  StreamRequest,
  TaskEvent,
  TaskEventOptions,
  WaitEventOptions,
  WaitsEvent,
} from '../streams/stream-types.ts';

/** The full state of a task. */
export interface TaskReport extends TaskDescription {
  /** Why the task is waiting, if it is, or why its worker cannot download its payload. */
  readonly reason?: { readonly code: string; readonly message: string };
  /** The signal waits that `sendSignal` can answer with `wait`, oldest first. Absent if there is none. */
  readonly waits?: readonly OpenWait[];
  /** Present if the task exists only in history. */
  readonly archived?: true;
}

/** Options for cancelling a task. `by` and `reason` are recorded with it. */
export interface CancelOptions extends CallOptions {
  readonly by?: string;
  readonly reason?: string;
  /** Skips the clean-up steps of a durable handler or workflow. */
  readonly force?: boolean;
  /** Also cancels all tasks that it has submitted, and theirs, except detached ones. */
  readonly cascade?: boolean;
}

/** Says what a manual retry repeats. Without a flag, it is refused if it would discard work that is in place. */
export interface RetryFlags {
  /** Retains the outcomes that follow a call which runs again. */
  readonly keep?: boolean | undefined;
  /** Like `keep`, and also reruns the failed steps and children that the task has handled, even if their fallbacks have run. */
  readonly repeatCaught?: boolean | undefined;
  /** Also repeats this step and everything after it, with new idempotency keys, even if it succeeded. */
  readonly from?: string | undefined;
  /** Like `from`, with the work that this release has done for the task or its children. */
  readonly fromRelease?: string | undefined;
  /** Repeats everything, with new idempotency keys and new children, and discards pending signals. */
  readonly fresh?: boolean | undefined;
  /** With `from`, `fromRelease` or `fresh`, repeats work although its undo has not completed. */
  readonly force?: boolean | undefined;
}

/** Options for retrying a task. `by` is recorded with it. */
export interface RetryOptions extends CallOptions, RetryFlags {
  readonly by?: string;
  /** Returns the plan or the refusal, and retries nothing. */
  readonly dryRun?: boolean | undefined;
  /** The id of the new task, if this one is archived. Repeating the call with the same id creates one task. */
  readonly newTaskId?: string;
}

/** The plan of a manual retry. Each list has up to 100 calls of the task and its descendants. */
export interface RetryResult {
  /** The task that runs. For an archived task, that is a new one. */
  readonly taskId: TaskId;
  /** The calls that run again. */
  readonly reopen: readonly PlannedCall[];
  /** The calls that follow those. They run again if the task comes to them. */
  readonly discard: readonly PlannedCall[];
  /** The work that follows a reopened call, and keeps its outcome. */
  readonly kept: readonly PlannedCall[];
}

/** Resolves to a `RetryResult`, and fits wherever a `Promise<void>` is expected. */
// biome-ignore lint/suspicious/noConfusingVoidType: applications return the call from functions that are typed `Promise<void>`.
export type RetryPromise = Promise<RetryResult & void>;

/** A lightweight reference to a task. It caches nothing. */
export interface TaskHandle<Result = unknown> {
  readonly taskId: TaskId;
  /** True if the submit was deduplicated, so this handle refers to the existing task. */
  readonly joined: boolean;

  /** Returns the spec, the state and the waiting reason. Rejects with `task_unknown` or `history_unavailable`. */
  describe(options?: CallOptions): Promise<TaskReport>;

  /**
   * Waits for the final status, whatever the outcome, through reconnects and lost sessions. Rejects with `task_unknown` when
   * the task has been deleted and is not archived. An id that is yet to be submitted is awaited for at least five
   * seconds, and that of an outbox row until the relay has submitted or refused the row. Inside a handler it rejects with `task_deadlock` when the task cannot finish before the caller does.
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

  /**
   * Reruns a finished task from the first attempt. It keeps its successful steps and children, and its failed children are
   * retried with it. An archived task is submitted as a new one; see `rerun`. Rejects with `retry_refused`, `task_not_finished` or `task_unknown`.
   */
  retry(options?: RetryOptions): Promise<void>;
}

/** Options for sending a signal. */
export interface SignalOptions extends CallOptions {
  /**
   * Identifies a message or event, in up to 256 characters. A task accepts one signal per name and id, and keeps it until a
   * wait takes it.
   */
  readonly id?: string;
  /**
   * The one wait, or workflow step, that the signal answers. Only the first such signal is delivered, and only while that
   * wait is open. Any other rejects with `wait_closed`. An item of `waits` never answers a later wait with its name. A wait
   * whose request a manual retry has discarded requires the item.
   */
  readonly wait?: WaitReference;
  /** Who sends it. Recorded with the signal. */
  readonly by?: string;
}

/** The outcome of sending a signal. */
export interface SignalReceipt {
  /** True if the task had already accepted a signal with this name and `id`, so that this one was dropped. */
  readonly duplicate: boolean;
}

/** A signal that no wait has consumed yet. `sentAt` is in milliseconds since the epoch. */
export interface PendingSignal extends ReceivedSignal {
  readonly sentAt: number;
  /** The wait that it answers, if it was sent to one. */
  readonly wait?: string;
}

/** The progress of a durable handler or workflow. */
export interface TaskSteps {
  /** Its steps, sleeps and signal waits, in the order in which they were recorded. An `archived` one has no value. */
  readonly entries: readonly (JournalEntry & { readonly archived?: true })[];
  /** Oldest first. */
  readonly signals: readonly PendingSignal[];
}

/** A handle from a connection, which can also signal the task, and read its steps and streams. */
export interface ShareableTaskHandle<Result = unknown> extends TaskHandle<Result> {
  /**
   * Sends a signal with a JSON payload of up to 32 MiB. Without `wait`, it is kept until the task waits for it. With neither
   * `wait` nor `id`, a repeated or late signal rejects with `wait_closed`. Also rejects with `task_finished`, `task_unknown`, or
   * `signals_full` if 100 signals are pending.
   */
  sendSignal(name: string, payload?: unknown, options?: SignalOptions): Promise<SignalReceipt>;

  /** Returns the recorded steps and the pending signals. Both are empty for a plain task. Rejects with `task_unknown`. */
  steps(options?: CallOptions): Promise<TaskSteps>;

  /** Reruns a finished task, as `TaskHandle.retry` does. Resolves to the plan of the retry. */
  retry(options?: RetryOptions): RetryPromise;

  /**
   * Like `retry`, but returns the handle of the task that runs. For an archived task that is a new task, with `retryOf`
   * set and no recorded steps. Otherwise it is this task. The handle also has the fields of the retry's result.
   */
  rerun(options?: RetryOptions): Promise<ShareableTaskHandle<Result> & Partial<RetryResult>>;

  /**
   * Yields the chunks of a stream, each once and in order, through reconnects. Ends when the task has finished, whatever its
   * outcome. Rejects with `task_unknown` or `stream_expired`.
   *
   * @example
   * for await (const event of task.stream<string>('answer')) text = event.type === 'chunk' ? text + event.value : '';
   */
  stream<Value = unknown>(name: string, options?: StreamOptions): AsyncGenerator<StreamEvent<Value>, void>;
  /** Yields the chunks and resets of all streams, the published state and the outcome. */
  events(options?: TaskEventOptions): AsyncGenerator<TaskEvent<Result>, void>;
  /** With `state: true`, it also yields whether the task is waiting or running. */
  events(options: StateEventOptions & { readonly state: boolean }): AsyncGenerator<FollowedEvent<Result>, void>;
  /** With `waits: true`, it also yields the open signal waits. */
  events(options: WaitEventOptions): AsyncGenerator<TaskEvent<Result> | WaitsEvent, void>;
  /** Returns `events()` as server-sent events, from `Last-Event-ID` or `?lastEventId=` on, with sensitive paths masked. Check the user's access first. */
  streamResponse(request: StreamRequest, options?: StateEventOptions): Response;
  /** Returns the whole payload as it was submitted, or `null`. `describe()` has only a reference to a large one. */
  payload<Payload = unknown>(options?: CallOptions): Promise<Payload>;
  /**
   * Returns a token with which a browser can follow this task through a console, and do only what the options list.
   * Check the user's access first. Waits up to five seconds for an outbox row's task. Rejects with `task_unknown`.
   *
   * @example
   * const token = await task.createToken({ streams: ['answer'], signals: ['approve'], cancel: true, expires: '15m' });
   */
  createToken(options?: TokenOptions): Promise<string>;
}

/** What a task token allows, besides following the state, the published state and the result of its task. */
export interface TokenOptions extends CallOptions {
  /** Up to 16 streams that its holder may read. Default: none. */
  readonly streams?: readonly string[] | undefined;
  /** Up to 16 signals that its holder may send, and whose open waits it sees. Default: none. */
  readonly signals?: readonly string[] | undefined;
  /** Lets its holder cancel the task. */
  readonly cancel?: boolean | undefined;
  /** How long it is valid, up to 24 hours. Default: 15 minutes. */
  readonly expires?: Duration | undefined;
  /** The user that it is for. Recorded with the signals and the cancellation that it sends. */
  readonly by?: string | undefined;
}
