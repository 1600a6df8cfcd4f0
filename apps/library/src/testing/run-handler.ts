import { silent } from '@reeve/base';
import {
  AttemptPool,
  type AttemptResult,
  type AttemptSpec,
  InProcessExecutor,
  type PoolEvents,
} from '@reeve/execution/pool';
import {
  type AsJson,
  type AttemptContext,
  checkTask,
  handler as declare,
  type Handler,
  type HandlerFunction,
  newTaskId,
  type TaskError,
  type TaskId,
} from '@reeve/sdk';
import { ChildAnswers, type ChildHandlers } from './child-answers.ts';

/** Options of `runHandler()`. */
export interface RunHandlerOptions {
  /** Number of retries after a failure. They start without a backoff. Default: 0. */
  readonly retries?: number | undefined;
  /** Timeout of each attempt. Default: none. */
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
   */
  readonly children?: ChildHandlers | undefined;
  /** Overrides fields of the handler's context. */
  readonly context?: Partial<Pick<AttemptContext, 'taskId' | 'queue' | 'workerId' | 'fence' | 'schedule'>> | undefined;
}

/** The result of `runHandler()`. */
export interface HandlerRun<Result = unknown> {
  readonly outcome: 'succeeded' | 'failed' | 'cancelled';
  /** The handler's return value after a round trip through JSON. */
  readonly result?: AsJson<Result>;
  /** The error as a worker would record it. */
  readonly error?: TaskError;
  /** The original value that the last attempt threw. */
  readonly thrown?: unknown;
  /** Number of attempts made. */
  readonly attempts: number;
  /** All progress updates, in order. */
  readonly progress: readonly { readonly fraction: number; readonly note?: string }[];
  /** The output of `context.log`. */
  readonly log: string;
  /** The latest checkpoint. */
  readonly saved?: unknown;
}

const NAME = 'handler';
const GRACE_MS = 2_000;
const RESULT_BYTES_MAX = 256 * 1024;

/**
 * Runs a handler as a worker would, but in this process and without a server. The payload and the result pass through
 * JSON and the handler's schemas, and timeouts, cancellation and retries apply.
 *
 * @example
 * expect(await runHandler(resize, { file: 'a.png' }, { timeoutMs: 100 })).toMatchObject({ outcome: 'succeeded' });
 */
export async function runHandler<Input, Payload, Result>(
  handler: Handler<Input, Payload, Result>,
  payload: Input,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler<Payload, Result>(
  handler: (payload: Payload, context: AttemptContext) => Result | Promise<Result>,
  payload: Payload,
  options?: RunHandlerOptions,
): Promise<HandlerRun<Result>>;
export async function runHandler(
  handler: Handler | HandlerFunction,
  payload: unknown,
  options: RunHandlerOptions = {},
): Promise<HandlerRun> {
  // Rejects a payload that could not be submitted.
  checkTask({ handler: NAME, payload });
  return new TestRun(handler, options).run(payload);
}

/** Runs all attempts of one task. */
class TestRun {
  readonly #options: RunHandlerOptions;
  readonly #pool: AttemptPool;
  readonly #progress: { fraction: number; note?: string }[] = [];
  #thrown: { readonly thrown: unknown } | undefined;
  #saved: { state: unknown };
  #log = '';
  #onEnd: (end: AttemptResult) => void = () => {};

  constructor(handler: Handler | HandlerFunction, options: RunHandlerOptions) {
    this.#options = options;
    this.#saved = { state: options.saved };
    const children = new ChildAnswers(options.children ?? {});
    const handlers = new Map([
      [NAME, this.#observed(typeof handler === 'function' ? declare({ run: handler }) : handler)],
    ]);
    const events: PoolEvents = {
      onEnd: (_, end) => this.#onEnd(end),
      onSlots: () => {},
      onHandlers: () => {},
      announceStart: async () => 'announced',
      requests: {
        child: (_, request) => children.answer(request),
        save: async (_, state) => {
          this.#saved = { state };
          return 'saved';
        },
        output: (_, pieces) => {
          for (const { text } of pieces) this.#log += text;
        },
        progress: () => {},
      },
    };
    const limits = { graceMs: options.graceMs ?? GRACE_MS, resultBytesMax: RESULT_BYTES_MAX };
    this.#pool = new AttemptPool({
      slots: 1,
      events,
      createExecutors: (host) => ({
        executors: [new InProcessExecutor({ ...limits, handlers, logger: silent }, host)],
      }),
    });
  }

  async run(payload: unknown): Promise<HandlerRun> {
    const { attempt: first = 1, retries = 0 } = this.#options;
    for (let attempts = 1; ; attempts += 1) {
      const end = await this.#attempt(payload, first + attempts - 1);
      if (end.kind === 'succeeded') return { outcome: 'succeeded', result: end.result, ...this.#summary(attempts) };
      const { error } = end;
      if (error.code === 'cancelled') return { outcome: 'cancelled', error, ...this.#summary(attempts) };
      if (end.retry === 'never' || attempts > retries) return { outcome: 'failed', error, ...this.#summary(attempts) };
    }
  }

  #summary(attempts: number) {
    const { state } = this.#saved;
    const summary = { attempts, progress: this.#progress, log: this.#log, ...this.#thrown };
    return state === undefined ? summary : { ...summary, saved: state };
  }

  async #attempt(payload: unknown, attempt: number): Promise<AttemptResult> {
    const { signal } = this.#options;
    const spec = this.#buildSpec(payload, attempt);
    const cancel = () => this.#pool.abort(spec, 'cancelled');
    this.#thrown = undefined;
    const ended = new Promise<AttemptResult>((resolve) => {
      this.#onEnd = resolve;
    });
    this.#pool.add(spec);
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    return ended.finally(() => signal?.removeEventListener('abort', cancel));
  }

  #buildSpec(payload: unknown, attempt: number): AttemptSpec {
    const { timeoutMs = 0, context = {} } = this.#options;
    return {
      taskId: newTaskId() as TaskId,
      workerId: 'test',
      queue: 'default',
      fence: attempt,
      ...context,
      attempt,
      timeoutMs,
      // Each attempt gets its own copy, as it would on a worker.
      work: { kind: 'handler', handler: NAME, payload: JSON.parse(JSON.stringify(payload ?? null)) as unknown },
      repeat: 'repeatable',
      redriven: 0,
      checkpoint: this.#saved,
      queuedMs: 0,
    };
  }

  /** Wraps the handler to record what it throws and every progress update. */
  #observed(handler: Handler): Handler {
    const run: HandlerFunction = async (payload, context) => {
      const { taskId, queue, attempt, workerId, fence, schedule, saved, save, log, submit, signal } = context;
      const progress: AttemptContext['progress'] = (fraction, note) => {
        this.#progress.push({ fraction, ...(note === undefined ? {} : { note }) });
      };
      const observedContext = {
        taskId,
        queue,
        attempt,
        workerId,
        fence,
        schedule,
        saved,
        save,
        log,
        submit,
        progress,
        signal,
      };
      try {
        return await handler.run(payload, observedContext);
      } catch (thrown) {
        this.#thrown = { thrown };
        throw thrown;
      }
    };
    return declare({ ...handler, run });
  }
}
