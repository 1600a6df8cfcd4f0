import { decodeValue } from '@reeve/base/values';
import {
  type AttemptRequests,
  type AttemptResult,
  type AttemptSpec,
  abortError,
  limitDeferral,
  MemoryStreams,
  toFailure,
} from '@reeve/execution/pool';
import {
  type HandlerDefaults,
  type Middleware,
  newTaskId,
  type RunContext,
  type TaskId,
  type WorkerDefinition,
} from '@reeve/sdk';
import { toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { ChildAnswers } from './child-answers.ts';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';
import { TestExecutor } from './test-executor.ts';
import type { VirtualTask } from './virtual-task.ts';

/** The state of a durable task, which outlives a run when a crash test replays it. */
interface DurableParts {
  readonly taskId: TaskId;
  readonly childAnswers: ChildAnswers;
  readonly task: VirtualTask;
}

/** Runs all attempts of one task. */
export class TestRun {
  readonly #options: RunHandlerOptions;
  readonly #name: string;
  readonly #defaults: HandlerDefaults;
  readonly #taskId: TaskId;
  readonly #task: VirtualTask | undefined;
  readonly #worker: TestExecutor;
  readonly #children: ChildAnswers;
  readonly #progress: { fraction: number; note?: string }[] = [];
  readonly #deferrals: { delayMs?: number; key?: string }[] = [];
  readonly #streams = new MemoryStreams();
  readonly #submittedAt = Date.now();
  #thrown: { readonly thrown: unknown } | undefined;
  #saved: { state: unknown };
  #failures = 0;

  /** @param definition lists only the handler under test */
  constructor(definition: WorkerDefinition, options: RunHandlerOptions, durable?: DurableParts) {
    this.#taskId = durable?.taskId ?? (newTaskId() as TaskId);
    this.#task = durable?.task;
    this.#options = options;
    this.#name = Object.keys(definition.handlers)[0] as string;
    this.#defaults = definition.handlers[this.#name]?.defaults ?? {};
    this.#saved = { state: options.saved };
    this.#children = durable?.childAnswers ?? new ChildAnswers(options.children ?? {}, this.#taskId);
    this.#worker = new TestExecutor(
      { ...definition, middleware: [this.#observe, ...(definition.middleware ?? [])] },
      { requests: this.#buildRequests(), graceMs: options.graceMs, replayHooks: durable?.task },
    );
  }

  /** @param payload a stored form */
  async run(payload: unknown): Promise<HandlerRun> {
    for (let attempts = 1; ; attempts += 1) {
      const restarts = this.#task?.restarts ?? [];
      const spec = this.#buildSpec(restarts.length === 0 ? payload : restarts.at(-1), attempts - 1);
      const ended = await this.#attempt(spec);
      await this.#worker.hooks.settled();
      const before = restarts.length;
      if (this.#task !== undefined && (await this.#task.resume())) {
        if (restarts.length > before) this.#failures = 0;
        continue;
      }
      const end = this.#task === undefined ? ended : this.#task.undoFirst(ended, { isFinal: isFinal(ended, spec) });
      if (end === undefined) continue;
      if (end.kind === 'succeeded')
        return { outcome: 'succeeded', result: decodeValue(end.result, 'result'), ...this.#summary(attempts) };
      const limited = limitDeferral(end, { repeat: spec.repeat, deferrals: this.#deferrals.length });
      const { error, retry, tryAfterMs: delayMs, holdKey: key } = limited;
      if (retry === 'later') {
        this.#deferrals.push({ ...(delayMs !== undefined && { delayMs }), ...(key !== undefined && { key }) });
        continue;
      }
      if (error.code === 'cancelled') return { outcome: 'cancelled', error, ...this.#summary(attempts) };
      if (retry === 'never' || !spec.retriesLeft) return { outcome: 'failed', error, ...this.#summary(attempts) };
      this.#failures += 1;
    }
  }

  #summary(attempts: number): Omit<HandlerRun, 'outcome'> {
    const { state } = this.#saved;
    const children = this.#children.submitted;
    const deferrals = this.#deferrals.length === 0 ? {} : { deferrals: this.#deferrals };
    const streamed = this.#streams.isUsed && { streams: this.#streams.read(), published: this.#streams.published };
    const summary = {
      attempts,
      ...streamed,
      ...deferrals,
      progress: this.#progress,
      log: this.#worker.log,
      children,
      ...(this.#children.emitted.length > 0 && { emitted: this.#children.emitted }),
      ...this.#thrown,
    };
    return state === undefined ? summary : { ...summary, saved: decodeValue(state, 'state') };
  }

  async #attempt(spec: AttemptSpec): Promise<AttemptResult> {
    const { signal } = this.#options;
    if (this.#task?.isUndoing !== true) this.#thrown = undefined;
    const cancel = () =>
      this.#task === undefined ? this.#worker.executor.abort(spec, 'cancelled') : this.#task.cancel();
    if (signal?.aborted) {
      // A durable handler runs once more, to clean up.
      if (this.#task === undefined) return toFailure(abortError('cancelled'));
      cancel();
    }
    signal?.addEventListener('abort', cancel, { once: true });
    return this.#worker.run(spec).finally(() => signal?.removeEventListener('abort', cancel));
  }

  #buildSpec(payload: unknown, earlierAttempts: number): AttemptSpec {
    const defaults = toAttemptOptions(this.#defaults);
    const { attempt: first = 1, context = {} } = this.#options;
    const { retries = defaults.retries ?? 0, timeoutMs = defaults.timeoutMs ?? 0 } = this.#options;
    const attempt = first + earlierAttempts;
    const deferrals = this.#deferrals.length;
    return {
      taskId: this.#taskId,
      workerId: 'test',
      queue: this.#defaults.queue ?? 'default',
      fence: attempt,
      submittedAt: this.#submittedAt,
      ...context,
      attempt,
      timeoutMs,
      // Each attempt gets its own copy, as it would on a worker.
      work: { kind: 'handler', handler: this.#name, payload: JSON.parse(JSON.stringify(payload ?? null)) as unknown },
      repeat: 'repeatable',
      retriesLeft: Math.max(0, retries - this.#failures),
      deferrals,
      run: 0,
      checkpoint: this.#saved,
      hasStreams: this.#streams.isUsed,
      queuedMs: 0,
    };
  }

  #buildRequests(): Partial<AttemptRequests> {
    return {
      child: (_, request) => this.#children.answer(request),
      // A durable handler gets its journal from `VirtualTask` instead.
      journal: async () => ({ kind: 'taken' }),
      save: async ({ checkpoint }, state) => {
        this.#saved = { ...checkpoint, state };
        return 'saved';
      },
      stream: (_, write) => this.#streams.write(write),
      flush: async () => this.#streams.failure,
    };
  }

  /** Records what the attempt throws, and every progress update; a worker keeps only the latest. */
  readonly #observe: Middleware = async (context, next) => {
    const report = context.progress;
    const progress: RunContext['progress'] = (fraction, note) => {
      report(fraction, note);
      this.#progress.push({ fraction, ...(note === undefined ? {} : { note }) });
    };
    Object.defineProperty(context, 'progress', { value: progress });
    const { publish } = context as Partial<RunContext>;
    // A worker skips states that follow each other quickly.
    const publishEach = (state: unknown) => {
      publish?.(state);
      void this.#worker.executor.findCaller()?.streams?.flush();
    };
    Object.defineProperty(context, 'publish', { value: publishEach });
    try {
      return await next();
    } catch (thrown) {
      if (this.#task?.isUndoing !== true) this.#thrown = { thrown };
      throw thrown;
    }
  };
}

function isFinal(result: AttemptResult, { repeat, deferrals = 0, retriesLeft }: AttemptSpec): boolean {
  if (result.kind === 'succeeded') return true;
  const { error, retry } = limitDeferral(result, { repeat, deferrals });
  return retry !== 'later' && (error.code === 'cancelled' || retry === 'never' || !retriesLeft);
}
