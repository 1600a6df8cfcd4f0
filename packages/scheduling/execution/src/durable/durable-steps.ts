import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { backoffMs } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { type StepContext, StepFailedError, type StepOptions } from '@reeve/sdk/handlers';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry, RetryPolicy, StepTry, TaskError, TaskId } from '@reeve/tasks';
import { type RewoundSteps, toReopened, toUndoName, WAIT_MS_MAX } from '@reeve/tasks/journal';
import { DEFERRAL_MS_MAX, limitDeferral, toBackoff } from '@reeve/tasks/retry';
import { asksForDelay, toDeferral, toHandlerFailure } from '../attempt/attempt-result.ts';
import type { RunMessage } from '../attempt/messages.ts';
import { readErrorProperties } from '../attempt/task-error.ts';
import { AttemptError } from '../handler/failed-attempt.ts';
import type { AttemptStreams } from '../streams/attempt-streams.ts';
import { checkName, type StepPolicy, toStepPolicy, toStoredResult } from './arguments.ts';
import type { Call } from './call.ts';
import { ABORTED, dropOnError, isInterrupted } from './durable-waits.ts';
import { addFailedTry, toFailedTry } from './failed-tries.ts';
import type { StepHold } from './journal.ts';
import { MisuseError, misuse } from './misuse-error.ts';
import { toHash } from './order-log.ts';
import { type Turn, UNNUMBERED } from './outcome-order.ts';
import type { PastCall } from './past-call.ts';
import { recordContinuation } from './record-continuation.ts';
import type { Replay } from './replay.ts';
import { pickUndoable } from './run-end.ts';
import { type StepEnd, StepExecution } from './step-execution.ts';
import { StepLogBudget, toTryLog } from './step-logs.ts';

export interface DurableStepsOptions {
  readonly taskId: TaskId;
  /** The run that began the journal. */
  readonly run: number;
  readonly rewound: RewoundSteps | undefined;
  /** The task's retry policy, which is the default of each step. */
  readonly retry: RetryPolicy;
  readonly attempt: {
    readonly streams: AttemptStreams | undefined;
    readonly message: Pick<RunMessage, 'attempt' | 'deferrals'>;
    readonly resuming?: Promise<void> | undefined;
    warnIfEmptied(value: unknown, what: 'step result', root: string): void;
  };
}

/** The arguments of `context.step()`. */
interface StepRequest {
  readonly name: string;
  readonly run: (step: StepContext) => unknown;
  readonly options: StepOptions | undefined;
  readonly past: PastCall;
}

interface Step {
  readonly run: StepRequest['run'];
  readonly policy: StepPolicy;
  /** Whether a cancellation interrupts it. */
  readonly isCancellable: boolean;
  /** Whether it has an `undo`. */
  readonly isUndoable: boolean;
  /** How long the next try has waited for its limits. */
  readonly waitedMs?: number;
}

/** The `undo` option of a step, and the policy that it shares with that step. */
export interface Undo {
  readonly run: NonNullable<StepOptions['undo']>;
  readonly policy: StepPolicy;
}

/** The entry of a step after a try. It has a turn if it is final. */
interface Tried {
  readonly entry: JournalEntry;
  readonly turn?: Turn;
}

interface Thrown {
  readonly thrown: unknown;
  readonly step: Step;
  readonly execution: StepExecution;
  readonly begun: StepTry;
  /** The step's entry before the try marked it as `undoable`. */
  readonly before: JournalEntry;
}

/** Implements `context.step()`. */
export class DurableSteps {
  /** The requests of the steps and children with an `undo` that the handler has reached, by the name of their entry. */
  readonly #undoable = new Map<string, StepOptions>();
  /** The steps with a try in this pass that has recorded no outcome. */
  readonly #openTries = new Set<string>();
  readonly #replay: Replay;
  readonly #options: DurableStepsOptions;
  #logBudget: StepLogBudget | undefined;

  constructor(replay: Replay, options: DurableStepsOptions) {
    this.#replay = replay;
    this.#options = options;
  }

  async run(call: Call, request: StepRequest): Promise<unknown> {
    const replay = this.#replay;
    const { name } = request;
    checkName(name, "step('charge', () => charge(order))");
    replay.claim(name);
    const preparation = replay.repeatedCleanUps?.prepareStep(name);
    if (preparation) await preparation;
    const first = this.#open(call, request);
    if (typeof request.options?.undo === 'function') this.addUndo(name, request.options);
    const mayBeQueued = !call.isCancellable && first.state === 'pending' && request.options?.cancellable !== false;
    if (mayBeQueued && replay.history.continuesBatch(request.past)) return replay.interruption.hold(call);
    const isUnfinishedWork = call.isCancellable && (first.state === 'pending' || isInterrupted(first));
    if (isUnfinishedWork && replay.gate?.skipsCall !== undefined && (await replay.gate.skipsCall())) return undefined;
    const step = first.state === 'pending' ? this.#toStep(call, request) : undefined;
    // Report a clean-up step before it runs, so that the worker can name it as unfinished if it crashes the process.
    if (!call.isCancellable && step !== undefined) await replay.suspender.work(() => this.#reportCleanUp(first));
    if (step !== undefined && !(step.isCancellable && replay.isCancelled) && replay.gate?.isOpen === false)
      await replay.gate.enter(step);
    const admit = replay.pendingChanges?.findAdmission(name, call, request.past);
    if (admit !== undefined && !(await admit(step ?? call))) return replay.interruption.hold(call);
    // A draining worker starts no step. The block may even be that of a timeout on a step that it is holding back.
    const mayBegin = step !== undefined && !replay.overOrCancelled.aborted && !replay.isHandingOver;
    const blockWrite = mayBegin && replay.openBlock.onStep(name, request.past);
    if (blockWrite) await blockWrite;
    const continuationWrite =
      step && recordContinuation(replay, { entryName: name, past: request.past, hasUndo: step.isUndoable });
    if (continuationWrite) await continuationWrite;
    const { entry, turn }: Tried = step === undefined ? { entry: first } : await this.#complete(step, first);
    if (!call.isCancellable) void this.#reportCleanUp(entry);
    if (entry.state === 'pending' && this.#isIdle(entry))
      return replay.interruption.hold(call, { ...entry, wasIdle: true });
    if (entry.state === 'pending' || isInterrupted(entry)) return replay.interruption.hold(call, entry);
    await (turn?.wait() ?? this.#replayOutcome(entry));
    replay.repeatedCleanUps?.onStepOutcome(entry);
    if (entry.state === 'succeeded') return entry.value;
    throw toStepFailedError(entry);
  }

  addUndo(name: string, options: StepOptions): void {
    this.#undoable.set(name, options);
  }

  hasUndo(name: string): boolean {
    return this.#undoable.has(name);
  }

  /** @throws MisuseError */
  findUndo(name: string): Undo | undefined {
    const options = this.#undoable.get(name);
    // An undo shares the step's options except for `cost`, which describes only the step's own call.
    const toPolicy = () => toStepPolicy(name, { ...options, cost: undefined }, this.#options.retry);
    return options?.undo && { run: options.undo, policy: toPolicy() };
  }

  /** Runs the undo of a step until it has succeeded or used up its retries. Its result is not stored. */
  async undo({ name: undoes, state, value, generation }: JournalEntry, { run, policy }: Undo): Promise<void> {
    const { entries, journal, suspender } = this.#replay;
    const name = toUndoName(undoes);
    const begun = { ...toReopened({ name, kind: 'step', state, startedAt: journal.now() }, generation), undoes };
    // Record the undo before it runs. After a forced cancellation, the entry shows that it may have had its effect.
    const first = entries.find(name) ?? (await suspender.work(() => entries.record(begun)));
    const call = async (step: StepContext) => void (await run(state === 'succeeded' ? value : undefined, step));
    const { turn } = await this.#complete({ run: call, policy, isCancellable: false, isUndoable: false }, first);
    await (turn?.wait() ?? new Promise(() => {}));
  }

  /** Returns the entry that the step begins with. @throws MisuseError */
  #open(call: Call, { name, options, past }: StepRequest): JournalEntry {
    const replay = this.#replay;
    const purpose = !call.isCancellable ? 'clean-up' : options?.cancellable === false ? 'protected' : 'work';
    const recorded = replay.entries.open(name, 'step', purpose);
    const fresh = { name, kind: 'step', state: 'pending', startedAt: replay.journal.now() } as const;
    if (recorded === undefined) return fresh;
    const isRedone = recorded.state === 'pending' && options?.undo !== undefined;
    const generation = isRedone ? undefined : replay.repeatedCleanUps?.findGeneration(recorded, past);
    if (generation !== undefined) return toReopened(fresh, generation);
    return recorded.state === 'pending' && recorded.failures === undefined ? { ...recorded, ...fresh } : recorded;
  }

  /**
   * Whether it is certain that no try of this unfinished step was cut off midway. Without an `undo`, a try leaves no
   * record until it ends, so that is certain only in the first attempt.
   */
  #isIdle({ name, undoable }: JournalEntry): boolean {
    if (undoable === true) return false;
    return this.hasUndo(name) || (this.#options.attempt.message.attempt === 1 && !this.#openTries.has(name));
  }

  /** Resolves at the turn of a recorded outcome. If a deployment has given the step an `undo`, that is recorded first. */
  #replayOutcome(entry: JournalEntry): Promise<void> {
    const { entries, order, suspender } = this.#replay;
    if (entry.state !== 'succeeded' || entry.undoable === true || !this.hasUndo(entry.name)) return order.replay(entry);
    const turn = order.claim(entry.order ?? UNNUMBERED, entry.finishedAt);
    const write = suspender.work(() => entries.record({ ...entry, undoable: true }));
    return dropOnError(turn, write).then(turn.wait);
  }

  async #reportCleanUp({ name, state, error }: JournalEntry): Promise<void> {
    await this.#replay.journal.reportCleanUp?.({ name, state, ...(error && { error }) });
  }

  /** @throws MisuseError */
  #toStep(call: Call, { name, run, options = {} }: StepRequest): Step {
    if (typeof run !== 'function') {
      const advice = "Write step('charge', () => charge(order)), not step('charge', charge(order)).";
      throw misuse('step_invalid', `Step ${quoteValue(name)} requires a function. ${advice}`);
    }
    const policy = toStepPolicy(name, options, this.#options.retry);
    return {
      run,
      policy,
      isCancellable: policy.cancellable && call.isCancellable,
      isUndoable: options.undo !== undefined,
    };
  }

  /** Tries the step until it is final. Its entry is still `pending` if a cancellation or the end of the pass came first. */
  async #complete(step: Step, first: JournalEntry): Promise<Tried> {
    const replay = this.#replay;
    const { journal, suspender } = replay;
    const stop = step.isCancellable ? replay.overOrCancelled : replay.over;
    if (!step.isCancellable) replay.protectedSteps.add(first.name);
    const { limits } = step.policy;
    // Let the events that occurred during the backoff or the wait for limits take their places first, or a quick try
    // would be delivered before them.
    if (first.wakeAt !== undefined || limits !== undefined) await replay.order.catchUp();
    let tried: Tried = { entry: first };
    while (tried.entry.state === 'pending' && !stop.aborted) {
      const { entry } = tried;
      if ((entry.wakeAt ?? 0) > journal.now())
        await replay.waits.idle(
          { until: entry.wakeAt, ...(entry.failures !== undefined && { retriesStep: true }) },
          stop.signal,
        );
      else if (replay.isHandingOver)
        await suspender.wait({ until: journal.now() }, new Promise<void>((resolve) => onAbort(stop.signal, resolve)));
      else if (limits === undefined)
        tried = await suspender.work(() => this.#advanceInSlot(step, { entry, stop: stop.signal }));
      else tried = await this.#advanceWithin(limits, { step, entry, stop: stop.signal });
    }
    replay.protectedSteps.delete(first.name);
    return tried;
  }

  /** Waits for the step's limits, and keeps its room until its function has ended, even if that was abandoned. */
  async #advanceWithin(
    limits: NonNullable<StepPolicy['limits']>,
    { step, entry, stop }: { step: Step; entry: JournalEntry; stop: AbortSignal },
  ): Promise<Tried> {
    const { admission, suspender } = this.#replay;
    const admitted = await admission.acquire({ step: entry.name, ...limits }, stop);
    if (admitted === undefined) return { entry };
    const { permit, ...wait } = admitted;
    let hasBegun = false;
    const run = async (context: StepContext) => {
      hasBegun = true;
      let hold: StepHold | undefined;
      try {
        return await step.run(context);
      } catch (error) {
        hold = this.#findHold(error);
        throw error;
      } finally {
        permit.release(hold);
      }
    };
    const advance = () => this.#advanceInSlot({ ...step, ...wait, run }, { entry, stop });
    try {
      return stop.aborted ? { entry } : await suspender.work(advance);
    } finally {
      if (!hasBegun) permit.release();
    }
  }

  /** Defers the task, which may have to wait for other steps. Returns when the delay of `thrown` ends. */
  #defer(deferral: unknown, thrown: unknown): number {
    const { journal } = this.#replay;
    const { tryAfterMs } = toHandlerFailure(thrown);
    const dueAt = tryAfterMs === undefined ? undefined : journal.now() + Math.min(tryAfterMs, DEFERRAL_MS_MAX);
    const hold = this.#findHold(thrown);
    if (hold !== undefined) journal.permits?.hold(hold);
    this.#replay.defer(deferral, dueAt);
    return dueAt ?? journal.now() + this.#drawDeferralMs();
  }

  /**
   * Keeps the delay of a step in its entry, in case a crash or an error ends the attempt instead of the deferral. The
   * deferral takes the delay over, so that `start()` can skip it.
   */
  async #keepDelay(entry: JournalEntry, wakeAt: number): Promise<JournalEntry> {
    const { entries, over } = this.#replay;
    const delayed = await entries.record({ ...entry, wakeAt });
    if (!over.aborted) await once(over.signal, 'abort');
    return this.#replay.isDeferred ? entries.record(entry) : delayed;
  }

  /** Returns the hold that a `RetryAfter` puts on a key, to apply as soon as the step ends. */
  #findHold(thrown: unknown): StepHold | undefined {
    const { holdKey: key, tryAfterMs } = toHandlerFailure(thrown);
    return key === undefined ? undefined : { key, delayMs: tryAfterMs ?? this.#drawDeferralMs() };
  }

  /** The delay of a `RetryAfter` that names none. */
  #drawDeferralMs(): number {
    const { retry, attempt } = this.#options;
    return backoffMs(toBackoff(retry), (attempt.message.deferrals ?? 0) + 1, Math.random);
  }

  /** An attempt that has lent its slot during a wait runs no step until it has one again. */
  #advanceInSlot(step: Step, { entry, stop }: { entry: JournalEntry; stop: AbortSignal }): Promise<Tried> {
    const advance = () => this.#advance(step, entry);
    const isStopped = () => stop.aborted || this.#replay.isHandingOver;
    return this.#options.attempt.resuming?.then(() => (isStopped() ? { entry } : advance())) ?? advance();
  }

  /**
   * A step with an `undo` is marked as `undoable` before each try, so that it is undone even if its worker dies. A try
   * that throws removes the mark only if it set it: an earlier try may have been cut off after its effect.
   */
  async #advance(step: Step, entry: JournalEntry): Promise<Tried> {
    if (!step.isUndoable || entry.undoable === true) return this.#try(step, entry, entry);
    const replay = this.#replay;
    const marked = await replay.entries.record({ ...entry, undoable: true });
    const isStopped = replay.over.aborted || replay.isHandingOver || (step.isCancellable && replay.isCancelled);
    return isStopped ? { entry: await replay.entries.record(entry) } : this.#try(step, marked, entry);
  }

  /** Executes the step once, and records the outcome. Returns `entry` itself if the execution was interrupted. */
  async #try(step: Step, entry: JournalEntry, before: JournalEntry): Promise<Tried> {
    const replay = this.#replay;
    const { journal, host } = replay;
    const { name, failures, failedTries } = entry;
    const { policy, waitedMs } = step;
    const begun = { startedAt: journal.now(), ...(waitedMs !== undefined && { waitedMs }) };
    const execution = new StepExecution({
      owners: [replay, replay.undoesFor],
      name,
      isCancellable: step.isCancellable,
      timeoutMs: policy.timeoutMs,
      graceMs: host.graceMs,
    });
    const { attempt } = this.#options;
    attempt.streams?.beginStep(name);
    this.#openTries.add(name);
    const unwatch = journal.watchStep?.({ name, startedAt: begun.startedAt });
    const end = await this.#execute(execution, { step, entry });
    unwatch?.();
    // An aborted attempt does not defer its task, so the entry keeps the delay. The attempt would not outlast the flush.
    const isAborted = execution.stopError?.code === ABORTED.code;
    if (isAborted && end.kind === 'threw' && asksForDelay(toHandlerFailure(end.error)))
      return { entry: await this.#keepDelay(entry, this.#defer(end.error, end.error)) };
    // A recorded step never runs again, so its chunks are stored first.
    const failure = attempt.streams && (await attempt.streams.flush());
    if (failure !== undefined && failure.error.code !== 'stream_limit') {
      replay.fail(new AttemptError(failure));
      return { entry };
    }
    // A stream has reached its limit. That interrupts the handler, but a clean-up step continues and only loses its
    // chunks.
    if (failure !== undefined && !replay.isCleaningUp) return this.#stopAtLimit(step, entry, failure.error);
    if (end.kind === 'threw' && end.error instanceof MisuseError && entry.undoes === undefined) throw end.error;
    // If the task was cancelled meanwhile, discard the outcome so that this step rejects. Otherwise the cancellation
    // would hit the next step, which may be the clean-up in a `finally` block.
    const { stopError } = execution;
    // A step that had already thrown when the cancellation came has nothing to undo, so it loses its `undoable` mark.
    if (step.isCancellable && replay.isCancelled)
      return { entry: end.kind === 'threw' && stopError === undefined ? before : entry };
    if (stopError?.code === 'timed_out')
      return this.#recordFailure(entry, { thrown: toTimeoutError(stopError), step, execution, begun, before });
    // Discard the result of a step that was told to stop: a streaming client returns partial output when its signal
    // fires.
    if (stopError !== undefined || end.kind === 'abandoned') return { entry };
    if (end.kind === 'threw') return this.#recordFailure(entry, { thrown: end.error, step, execution, begun, before });
    const warn = () => attempt.warnIfEmptied(end.value, 'step result', `step(${quoteValue(name)})`);
    const value = toStoredResult(name, end.value, warn);
    const log = this.#takeLog(execution);
    const hasDetails = log !== undefined || waitedMs !== undefined || failedTries !== undefined;
    const optional = {
      ...(value !== undefined && { value }),
      ...(failures !== undefined && { failures }),
      ...(failedTries && { failedTries }),
      ...(hasDetails && { lastTry: { ...begun, ...(log !== undefined && { log }) } }),
    };
    const succeeded = { ...toIdentity(entry), ...pickUndoable(entry), state: 'succeeded' } as const;
    return this.#recordFinal({ ...succeeded, ...optional, finishedAt: journal.now() });
  }

  #takeLog({ output }: StepExecution): string | undefined {
    if (output === undefined) return undefined;
    this.#logBudget ??= new StepLogBudget(this.#replay.entries.all);
    return this.#logBudget.take(output);
  }

  /** Interrupts the step, even if a cancellation would not. @throws MisuseError */
  #stopAtLimit(step: Step, entry: JournalEntry, limit: TaskError): Tried {
    this.#replay.reachLimit(limit);
    if (step.isCancellable) return { entry };
    throw misuse('step_limit', limit.message);
  }

  #execute(execution: StepExecution, { step, entry }: { step: Step; entry: JournalEntry }): Promise<StepEnd> {
    const { taskId, run: firstRun, rewound } = this.#options;
    const { run } = step;
    const { name, failures = 0, generation = 0 } = entry;
    const rewoundIn = rewound?.[toHash(entry.undoes ?? name)];
    const subject =
      (generation === 0 ? 'step' : `step.${generation}`) + (rewoundIn === undefined ? '' : `@${rewoundIn}`);
    const context: StepContext = {
      get idempotencyKey() {
        return createHash('sha256').update(`${taskId} ${firstRun} ${subject} ${name}`).digest('hex').slice(0, 32);
      },
      attempt: failures + 1,
      get signal() {
        return execution.signal;
      },
    };
    return this.#replay.runStep(execution, () => run(context));
  }

  #recordFinal(final: JournalEntry): Promise<Tried> {
    this.#openTries.delete(final.name);
    const turn = this.#replay.order.reserve();
    return this.#replay.entries.record({ order: turn.order, ...final }).then(
      (entry) => ({ entry, turn }),
      (error: unknown) => {
        turn.drop();
        throw error;
      },
    );
  }

  async #recordFailure(entry: JournalEntry, { thrown, step, execution, begun, before }: Thrown): Promise<Tried> {
    const replay = this.#replay;
    const { policy } = step;
    const failure = toHandlerFailure(thrown);
    if (failure.retry === 'later') {
      const limited = limitDeferral(failure, {
        repeat: 'repeatable',
        deferrals: this.#options.attempt.message.deferrals ?? 0,
      });
      if (limited.retry === 'never' && !replay.isCleaningUp) return this.#stopAtLimit(step, entry, limited.error);
      // A `RetryAfter` defers the whole task, so that its hold and the limit on deferrals apply.
      const dueAt = this.#defer(thrown, thrown);
      if (!replay.isDeferred) return { entry: await this.#keepDelay(before, dueAt) };
      return { entry: before === entry ? entry : await replay.entries.record(before) };
    }
    const now = replay.journal.now();
    const failures = (entry.failures ?? 0) + 1;
    const { message, stack } = failure.error;
    const trace = stack !== undefined && { stack };
    const log = execution.output && { log: toTryLog(execution.output) };
    const latest = toFailedTry(thrown, { attempt: failures, ...begun, finishedAt: now, ...trace, ...log });
    const error = { code: 'step_failed', message, ...trace, cause: latest.error };
    const failedTries = addFailedTry(entry, latest, replay.entries.all);
    const isCutOff = latest.error.code === 'timed_out';
    const tried = { ...toIdentity(entry), ...pickUndoable(isCutOff ? entry : before), error, failures, failedTries };
    if (failure.retry === 'never' || failures >= policy.attemptsMax) {
      const errorProperties = readErrorProperties(thrown);
      return this.#recordFinal({
        ...tried,
        state: 'failed',
        ...(errorProperties && { errorProperties }),
        finishedAt: now,
      });
    }
    this.#openTries.delete(entry.name);
    const backoff = toBackoff(policy);
    const wakeAt = now + Math.min(WAIT_MS_MAX, failure.tryAfterMs ?? backoffMs(backoff, failures, Math.random));
    if (failure.holdKey !== undefined) this.#defer(new AttemptError(toDeferral(failure)), thrown);
    return { entry: await replay.entries.record({ ...tried, state: 'pending', wakeAt }) };
  }
}

/** The fields that every record of a step has in common. */
function toIdentity({ name, kind, generation, undoes, startedAt }: JournalEntry): Omit<JournalEntry, 'state'> {
  return {
    name,
    kind,
    ...(generation !== undefined && { generation }),
    ...(undoes !== undefined && { undoes }),
    startedAt,
  };
}

/** It has no stack, which would show only the timer. */
function toTimeoutError({ code, message }: TaskError): object {
  return { name: 'TimeoutError', code, message };
}

/** Built from the record on the first run too, so that a `catch` block takes the same branch on every replay. */
function toStepFailedError({ name, error, errorProperties }: JournalEntry): StepFailedError {
  const { message = '', stack, cause: detail } = error ?? {};
  const cause = Object.assign(new Error(message), { ...detail, ...errorProperties, message });
  const failed = new StepFailedError(name, cause);
  cause.stack = stack ?? String(cause);
  // Drop the stack frames, which would point into the replay engine and not at the step.
  failed.stack = String(failed);
  return failed;
}
