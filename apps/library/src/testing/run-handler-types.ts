import type { AsStored, Middleware, RunContext, TaskError, WorkerDefinition } from '@reeve/sdk';
import type { ChildHandlers, EmittedEvent, SubmittedChild } from './child-answers.ts';

/** Options of `runHandler()`. */
export interface RunHandlerOptions {
  /** Number of retries after a failure. They start without a backoff. Default: the handler's, or 0. */
  readonly retries?: number | undefined;
  /** Timeout of each attempt. Default: the handler's, or none. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the task. */
  readonly signal?: AbortSignal | undefined;
  /** Time that an aborted attempt has to return before it counts as finished. Default: 2 s. */
  readonly graceMs?: number | undefined;
  /** The number of the first attempt. Default: 1. */
  readonly attempt?: number | undefined;
  /** The checkpoint that the first attempt finds in `context.saved`. */
  readonly saved?: unknown;
  /**
   * Mocks of child tasks, by handler name: `{ resize: ({ file }) => ({ bytes: 5 }) }`. A child whose mock throws fails.
   * Only a child that the handler waits for needs a mock.
   */
  readonly children?: ChildHandlers | undefined;
  /** Applies the middleware and `onError` of this worker definition. `onStart` and `onStop` are not called. */
  readonly worker?: WorkerDefinition | undefined;
  /** Middleware to run around the handler, inside that of `worker`. */
  readonly middleware?: readonly Middleware[] | undefined;
  /** Overrides fields of the handler's context. */
  readonly context?:
    | Partial<
        Pick<
          RunContext,
          'taskId' | 'queue' | 'workerId' | 'fence' | 'schedule' | 'shard' | 'devices' | 'tags' | 'submittedAt'
        >
      >
    | undefined;
}

/** The result of `runHandler()`. */
export interface HandlerRun<Result = unknown> {
  readonly outcome: 'succeeded' | 'failed' | 'cancelled';
  /** The handler's return value as a caller would receive it. */
  readonly result?: AsStored<Result>;
  /** The error as a worker would record it. */
  readonly error?: TaskError;
  /** The original value that the last attempt threw. */
  readonly thrown?: unknown;
  /** Number of attempts made. */
  readonly attempts: number;
  /** The delay and key of each `RetryAfter` that deferred the task, if any. The next attempt starts without waiting. */
  readonly deferrals?: readonly { readonly delayMs?: number; readonly key?: string }[];
  /** All progress updates, in order. */
  readonly progress: readonly { readonly fraction: number; readonly note?: string }[];
  /** The submitted child tasks, in order. A child that a retry submits again is listed once. */
  readonly children: readonly SubmittedChild[];
  /** The events of `context.emit()`, in order and each once. Present if there are any. Their subscribers do not run. */
  readonly emitted?: readonly EmittedEvent[];
  /** The output of `context.log` and `context.logger`. */
  readonly log: string;
  /** The chunks of each stream, without void ones. Present if the handler has streamed or published. */
  readonly streams?: Readonly<Record<string, readonly unknown[]>>;
  /** All published states, in order, without those that a replay repeats. Present with `streams`. */
  readonly published?: readonly unknown[];
  /** The latest checkpoint. */
  readonly saved?: unknown;
}
