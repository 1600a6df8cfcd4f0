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

/** What a handler is run with, as a worker would. */
export interface RunHandlerOptions {
  /** How many further attempts follow one that fails, without a wait; 0. */
  readonly retries?: number | undefined;
  /** The time-out of each attempt, milliseconds; none unless given. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the task when it fires. */
  readonly signal?: AbortSignal | undefined;
  /** An attempt that does not heed its signal is over after so long, milliseconds; 2,000. */
  readonly graceMs?: number | undefined;
  /** The number of the first attempt; 1. */
  readonly attempt?: number | undefined;
  /** What an earlier attempt has saved. */
  readonly saved?: unknown;
  /**
   * What comes of the tasks that the handler submits, by the names of their handlers: `{ resize: ({ file }) => ({ bytes: 5 }) }`.
   * One whose function throws fails.
   */
  readonly children?: ChildHandlers | undefined;
  /** Further parts of the context that the handler gets. */
  readonly context?: Partial<Pick<AttemptContext, 'taskId' | 'queue' | 'workerId' | 'fence' | 'schedule'>> | undefined;
}

/** What came of running a handler. */
export interface HandlerRun<Result = unknown> {
  readonly outcome: 'succeeded' | 'failed' | 'cancelled';
  /** What the handler returned, as JSON brings it back. */
  readonly result?: AsJson<Result>;
  /** Why it did not succeed, as it is recorded. */
  readonly error?: TaskError;
  /** What the handler threw last, itself. */
  readonly thrown?: unknown;
  /** How many attempts there were. */
  readonly attempts: number;
  /** What it said of its progress, in order. */
  readonly progress: readonly { readonly fraction: number; readonly note?: string }[];
  /** What it wrote by `context.log`. */
  readonly log: string;
  /** What it saved last. */
  readonly saved?: unknown;
}

const NAME = 'handler';
const GRACE_MS = 2_000;
const RESULT_BYTES_MAX = 256 * 1024;

/**
 * Runs a handler as a worker would, in this process and without a server: payload and result pass through JSON and schemas,
 * attempts have their time-out, signal and retries.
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
  // What cannot be submitted cannot be run either.
  checkTask({ handler: NAME, payload });
  return new Trial(handler, options).run(payload);
}

/** One task of a handler, from its first attempt to its end. */
class Trial {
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
      if (end.kind === 'succeeded') return { outcome: 'succeeded', result: end.result, ...this.#told(attempts) };
      const { error } = end;
      if (error.code === 'cancelled') return { outcome: 'cancelled', error, ...this.#told(attempts) };
      if (end.retry === 'never' || attempts > retries) return { outcome: 'failed', error, ...this.#told(attempts) };
    }
  }

  #told(attempts: number) {
    const { state } = this.#saved;
    const told = { attempts, progress: this.#progress, log: this.#log, ...this.#thrown };
    return state === undefined ? told : { ...told, saved: state };
  }

  async #attempt(payload: unknown, attempt: number): Promise<AttemptResult> {
    const { signal } = this.#options;
    const execution = this.#execution(payload, attempt);
    const cancel = () => this.#pool.abort(execution, 'cancelled');
    this.#thrown = undefined;
    const ended = new Promise<AttemptResult>((resolve) => {
      this.#onEnd = resolve;
    });
    this.#pool.add(execution);
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    return ended.finally(() => signal?.removeEventListener('abort', cancel));
  }

  #execution(payload: unknown, attempt: number): AttemptSpec {
    const { timeoutMs = 0, context = {} } = this.#options;
    return {
      taskId: newTaskId() as TaskId,
      workerId: 'test',
      queue: 'default',
      fence: attempt,
      ...context,
      attempt,
      timeoutMs,
      // A copy for each attempt, as each reads it anew.
      work: { kind: 'handler', handler: NAME, payload: JSON.parse(JSON.stringify(payload ?? null)) as unknown },
      repeat: 'repeatable',
      redriven: 0,
      checkpoint: this.#saved,
      queuedMs: 0,
    };
  }

  /** The same handler; what it throws, and all that it says of its progress, is kept. */
  #observed(handler: Handler): Handler {
    const run: HandlerFunction = async (payload, context) => {
      const { taskId, queue, attempt, workerId, fence, schedule, saved, save, log, submit, signal } = context;
      const progress: AttemptContext['progress'] = (fraction, note) => {
        this.#progress.push({ fraction, ...(note === undefined ? {} : { note }) });
      };
      const parts = { taskId, queue, attempt, workerId, fence, schedule, saved, save, log, submit, progress, signal };
      try {
        return await handler.run(payload, parts);
      } catch (thrown) {
        this.#thrown = { thrown };
        throw thrown;
      }
    };
    return declare({ ...handler, run });
  }
}
