import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { asksForDelay, toDeferral, toFailure, toHandlerFailure } from '@reeve/attempts/attempt/attempt-result';
import type { RunMessage } from '@reeve/attempts/attempt/messages';
import { readErrorProperties } from '@reeve/attempts/attempt/task-error';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import type { StepHold } from '@reeve/attempts/journal/journal';
import { type MisuseCode, MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import { toHash } from '@reeve/attempts/journal/short-hash';
import type { AttemptStreams } from '@reeve/attempts/streams/attempt-streams';
import { backoffMs, measureJson } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { ValueCodec } from '@reeve/base/values';
import { type StepContext, StepFailedError, type StepOptions, type UndoContext } from '@reeve/sdk-core/handlers';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { Guard, JournalEntry, RetryPolicy, StepTry, TaskError, TaskId, TrialEnd } from '@reeve/tasks';
import { addFailure, describeStep, isCountedFailure, toUndoName, WAIT_MS_MAX } from '@reeve/tasks/journal';
import { DEFERRAL_MS_MAX, limitDeferral, toBackoff } from '@reeve/tasks/retry';
import { checkName, type StepPolicy, toStepPolicy, toStoredResult } from '../calls/arguments.ts';
import type { Call } from '../calls/call.ts';
import { ABORTED, dropOnError, isInterrupted } from '../calls/durable-waits.ts';
import type { DurablePass } from '../engine/durable-pass.ts';
import { type Turn, UNNUMBERED } from '../engine/outcome-order.ts';
import { addFailedTry, toFailedTry } from './failed-tries.ts';
import { type StepEnd, StepExecution } from './step-execution.ts';
import { StepLogBudget, toTryLog } from './step-logs.ts';

const LATE_RESULT_BYTES_MAX = 64 * 1024;

export interface DurableStepsOptions {
  readonly taskId: TaskId;
  /** The run that began the journal. */
  readonly run: number;
  /** See `REWIND_ENTRY`. */
  readonly rewound: Readonly<Record<string, number>> | undefined;
  /** The task's retry policy, which is the default of each step. */
  readonly retry: RetryPolicy;
  readonly attempt: {
    readonly streams: AttemptStreams | undefined;
    readonly message: Pick<RunMessage, 'deferrals'>;
    readonly resuming?: Promise<void> | undefined;
    readonly codec: ValueCodec;
  };
}

/** The arguments of `context.step()`. */
interface StepRequest {
  readonly name: string;
  readonly run: (step: StepContext) => unknown;
  readonly options: StepOptions | undefined;
}

interface Step {
  readonly run: StepRequest['run'];
  readonly policy: StepPolicy;
  /** Whether a cancellation interrupts it. */
  readonly isCancellable: boolean;
  /** Whether it has an `undo`. */
  readonly isUndoable: boolean;
  /** Whether a rule needs to know that it has begun, even if the run is cut off. */
  readonly isAnnounced: boolean;
  /** How long the next try has waited for its limits. */
  readonly waitedMs?: number;
  /** The circuit breakers of the next try. */
  readonly guard?: Guard | undefined;
}

/** The `undo` option of a step, and the policy that it shares with that step. */
export interface Undo {
  readonly run: NonNullable<StepOptions['undo']>;
  readonly policy: StepPolicy;
}

/** The entry of a step after a try. It has a turn if it is final. */
interface Tried {
  readonly entry: JournalEntry;
  readonly turn?: Turn | undefined;
  /** What its function has returned, if the entry could not record that. */
  readonly unstored?: unknown;
}

interface UndoInput extends Pick<Tried, 'unstored'> {
  /** A stored form. */
  readonly result: unknown;
  readonly stepKey?: string;
}

interface Thrown {
  readonly thrown: unknown;
  readonly step: Step;
  readonly execution: StepExecution;
  readonly begun: StepTry;
}

/** Implements `context.step()`. */
export class DurableSteps {
  /** The requests of the steps and children with an `undo` that the handler has reached, by the name of their entry. */
  readonly #undoable = new Map<string, StepOptions>();
  /** The steps whose function this pass has called. */
  readonly #tried = new Set<string>();
  readonly #pass: DurablePass;
  readonly #options: DurableStepsOptions;
  #logBudget: StepLogBudget | undefined;

  constructor(pass: DurablePass, options: DurableStepsOptions) {
    this.#pass = pass;
    this.#options = options;
  }

  async run(call: Call, request: StepRequest): Promise<unknown> {
    const pass = this.#pass;
    const { name } = request;
    checkName(name, "step('charge', () => charge(order))");
    pass.claim(name);
    const recorded = this.#open(call, request);
    if (typeof request.options?.undo === 'function') this.addUndo(name, request.options);
    const isNew = recorded?.after === undefined;
    const isFinal = recorded !== undefined && recorded.state !== 'pending';
    const { entry, turn, unstored } = isFinal ? { entry: recorded } : await this.#start(call, request, recorded);
    if (entry.state === 'pending' || isInterrupted(entry)) {
      if (call.isLate) pass.interruption.refused.push(name);
      const isIdle = isNew && !this.#tried.has(name) && entry.failures === undefined;
      return pass.interruption.hold(call, isIdle ? { ...entry, wasIdle: true } : entry);
    }
    const place = entry.kept ? undefined : (turn ?? pass.order.claim(entry.order ?? UNNUMBERED, entry.finishedAt));
    const settling = this.#settleUndo(entry, unstored);
    if (settling !== undefined) await dropOnError(place, settling);
    await (place?.wait() ?? pass.place(call, pass.entries.find(name) ?? entry));
    this.#noteRecorded(call, entry);
    if (entry.state === 'succeeded') return this.#options.attempt.codec.decode(entry.value, 'result');
    const { code = 'step_failed', message = '' } = entry.error ?? {};
    if (code !== 'step_failed') throw misuse(code as MisuseCode, message);
    const error = toStepFailedError(entry);
    pass.noteFailure(error);
    throw error;
  }

  async #start(call: Call, request: StepRequest, recorded: JournalEntry | undefined): Promise<Tried> {
    const pass = this.#pass;
    const step = this.#toStep(request);
    const { repeatable: _, ...stored }: Partial<JournalEntry> = recorded ?? {};
    const first: JournalEntry = {
      name: request.name,
      kind: 'step',
      state: 'pending',
      after: call.after,
      ...stored,
      ...(request.options?.repeatable === true && { repeatable: true }),
      startedAt: recorded?.failures === undefined ? pass.journal.now() : recorded.startedAt,
    };
    const stop = step.isCancellable ? pass.overOrHalted : pass.over;
    if (!pass.barrier.isOpen) await pass.barrier.enter(stop);
    if (pass.discarded.isAhead && !call.isLate && !first.repeatable && isUntried(recorded))
      await pass.discarded.admit(first.name, stop);
    if (!call.isLate || step.isCancellable) return this.#complete(step, first);
    // Report a clean-up step before it runs, so that the worker can name it as unfinished if it crashes the process.
    await pass.suspender.work(() => this.#reportCleanUp(first));
    const tried = await this.#complete(step, first);
    void this.#reportCleanUp(tried.entry);
    return tried;
  }

  /** Before the handler gets an outcome, undoes a failure, or records that a deployment has given a success an `undo`. */
  #settleUndo(entry: JournalEntry, unstored: unknown): Promise<unknown> | undefined {
    const { entries, suspender, collectsUndos } = this.#pass;
    if (!this.hasUndo(entry.name) || collectsUndos) return undefined;
    if (entry.state === 'succeeded')
      return entry.undoable ? undefined : suspender.work(() => entries.record({ ...entry, undoable: true }));
    // The step may have failed before it had an `undo`, and the handler has built on that failure since.
    if (entry.undoable !== true) return undefined;
    const undoing = this.undo(entry, this.findUndo(entry.name) as Undo, { result: entry.value, unstored });
    return undoing.then((undone) => this.requireUndone(undone, entry.name, entry.error));
  }

  /** Fails the run, and never settles, unless the undo of a failed call has succeeded. */
  async requireUndone({ state }: JournalEntry, name: string, error: TaskError | undefined): Promise<void> {
    if (state === 'succeeded') return;
    const message = `The ${describeStep(name)} failed${error === undefined ? '' : `: ${error.message}`}`;
    this.#pass.fail(new AttemptError(toFailure({ ...error, code: 'step_failed', message }, 'never')));
    await new Promise(() => {});
  }

  /** Spares later steps their first write, if this one shows for good that the handler has built on the latest failure. */
  #noteRecorded({ after }: Call, { undoable, repeatable }: JournalEntry): void {
    const pass = this.#pass;
    if (!undoable && !repeatable && after >= (pass.unfollowedFailure ?? 0)) pass.unfollowedFailure = undefined;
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

  /** Runs an undo until it has succeeded or used up its retries, and returns its entry. Its result is not stored. */
  async undo(
    done: JournalEntry,
    { run, policy }: Undo,
    { result, unstored, stepKey = this.#toKey(done) }: UndoInput,
  ): Promise<JournalEntry> {
    const { entries, journal } = this.#pass;
    const { name: undoes, generation } = done;
    const name = toUndoName(undoes);
    const fresh = { name, kind: 'step', state: 'pending', undoes, ...(generation && { generation }) } as const;
    const read = () => unstored ?? this.#options.attempt.codec.decode(result, 'result');
    const call = async (step: StepContext) => void (await run(read(), Object.assign(step, { stepKey }) as UndoContext));
    const step = { run: call, policy, isCancellable: false, isUndoable: false, isAnnounced: true };
    const { entry } = await this.#complete(step, entries.find(name) ?? { ...fresh, startedAt: journal.now() });
    return entry.state === 'pending' ? new Promise(() => {}) : entry;
  }

  /** @throws MisuseError */
  #open(call: Call, { name, options }: StepRequest): JournalEntry | undefined {
    const purpose = call.isLate ? 'clean-up' : options?.cancellable === false ? 'protected' : 'work';
    return this.#pass.entries.open(name, 'step', purpose);
  }

  async #reportCleanUp({ name, state, error }: JournalEntry): Promise<void> {
    await this.#pass.journal.reportCleanUp?.({ name, state, ...(error && { error }) });
  }

  /** @throws MisuseError */
  #toStep({ name, run, options = {} }: StepRequest): Step {
    if (typeof run !== 'function') {
      const advice = "Write step('charge', () => charge(order)), not step('charge', charge(order)).";
      throw misuse('step_invalid', `Step ${quoteValue(name)} requires a function. ${advice}`);
    }
    const policy = toStepPolicy(name, options, this.#options.retry);
    const isUndoable = options.undo !== undefined;
    const mayBeReaction = !policy.cancellable || this.#pass.unfollowedFailure !== undefined;
    const isAnnounced = isUndoable || (mayBeReaction && options.repeatable !== true);
    return { run, policy, isCancellable: policy.cancellable, isUndoable, isAnnounced };
  }

  /** Tries the step until it is final. Its entry is still `pending` if a cancellation or the end of the pass came first. */
  async #complete(step: Step, first: JournalEntry): Promise<Tried> {
    const pass = this.#pass;
    const { journal, suspender } = pass;
    const stop = step.isCancellable ? pass.overOrHalted : pass.over;
    if (!step.isCancellable) pass.protectedSteps.add(first.name);
    const { limits } = step.policy;
    // Let the events that occurred during the backoff or the wait for limits take their places first, or a quick try
    // would be delivered before them.
    if (first.wakeAt !== undefined || limits !== undefined) await pass.order.catchUp();
    let tried: Tried = { entry: first };
    while (tried.entry.state === 'pending' && !stop.aborted) {
      const { entry } = tried;
      if ((entry.wakeAt ?? 0) > journal.now())
        await pass.waits.idle(
          { until: entry.wakeAt, ...(entry.failures !== undefined && { retriesStep: true }) },
          stop.signal,
        );
      else if (pass.isHandingOver)
        await suspender.wait({ until: journal.now() }, new Promise<void>((resolve) => onAbort(stop.signal, resolve)));
      else if (limits === undefined)
        tried = await suspender.work(() => this.#advanceInSlot(step, { entry, stop: stop.signal }));
      else tried = await this.#advanceWithin(limits, { step, entry, stop: stop.signal });
    }
    pass.protectedSteps.delete(first.name);
    return tried;
  }

  /** Waits for the step's limits, and keeps its room until its function has ended, even if that was abandoned. */
  async #advanceWithin(
    limits: NonNullable<StepPolicy['limits']>,
    { step, entry, stop }: { step: Step; entry: JournalEntry; stop: AbortSignal },
  ): Promise<Tried> {
    const { admission, suspender } = this.#pass;
    const admitted = await admission.acquire({ step: entry.name, ...limits }, stop);
    if (admitted === undefined) return { entry };
    const { permit, ...wait } = admitted;
    let hasBegun = false;
    const run = async (context: StepContext) => {
      hasBegun = true;
      let hold: StepHold | undefined;
      let end: TrialEnd | undefined = 'passed';
      try {
        return await step.run(context);
      } catch (error) {
        hold = this.#findHold(error);
        end = isCountedFailure(toHandlerFailure(error)) ? 'failed' : undefined;
        throw error;
      } finally {
        permit.release({ hold, end: wait.guard && toTrialEnd(end, context.signal) });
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
    const { journal } = this.#pass;
    const { tryAfterMs } = toHandlerFailure(thrown);
    const dueAt = tryAfterMs === undefined ? undefined : journal.now() + Math.min(tryAfterMs, DEFERRAL_MS_MAX);
    this.#holdKey(thrown);
    this.#pass.defer(deferral, dueAt);
    return dueAt ?? journal.now() + this.#drawDeferralMs();
  }

  /**
   * Keeps the delay of a step in its entry, in case a crash or an error ends the attempt instead of the deferral. The
   * deferral takes the delay over, so that `start()` can skip it.
   */
  async #keepDelay(entry: JournalEntry, wakeAt: number): Promise<JournalEntry> {
    const { entries, over } = this.#pass;
    const delayed = await entries.record({ ...entry, wakeAt });
    if (!over.aborted) await once(over.signal, 'abort');
    return this.#pass.isDeferred ? entries.record(entry) : delayed;
  }

  #holdKey(thrown: unknown): void {
    const hold = this.#findHold(thrown);
    if (hold !== undefined) this.#pass.journal.permits?.hold(hold);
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
    const isStopped = () => stop.aborted || this.#pass.isHandingOver;
    return this.#options.attempt.resuming?.then(() => (isStopped() ? { entry } : advance())) ?? advance();
  }

  async #advance(step: Step, entry: JournalEntry): Promise<Tried> {
    const pass = this.#pass;
    const stored = step.isAnnounced ? pass.entries.find(entry.name) : entry;
    const isStored = stored !== undefined && stored.after === entry.after && (!step.isUndoable || stored.undoable);
    if (isStored) return this.#try(step, entry);
    const begun = await pass.entries.record(step.isUndoable ? { ...entry, undoable: true } : entry);
    const stop = step.isCancellable ? pass.overOrHalted : pass.over;
    if (!stop.aborted && !pass.isHandingOver) return this.#try(step, begun);
    return { entry: step.isUndoable ? await pass.entries.record(entry) : begun };
  }

  /** Executes the step once, and records the outcome. Its entry stays `pending` if the execution was interrupted. */
  async #try(step: Step, entry: JournalEntry): Promise<Tried> {
    const pass = this.#pass;
    const { journal, host } = pass;
    const { name } = entry;
    const { policy, waitedMs } = step;
    const begun = { startedAt: journal.now(), ...(waitedMs !== undefined && { waitedMs }) };
    const execution = new StepExecution({
      owners: [pass, pass.undoesFor],
      name,
      isCancellable: step.isCancellable,
      timeoutMs: policy.timeoutMs,
      graceMs: host.graceMs,
    });
    const { attempt } = this.#options;
    attempt.streams?.beginStep(name);
    this.#tried.add(name);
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
      pass.fail(new AttemptError(failure));
      return { entry };
    }
    // A stream has reached its limit. That interrupts the handler, but a clean-up step continues and only loses its
    // chunks.
    if (failure !== undefined && !pass.isCleaningUp) return this.#stopAtLimit(step, entry, failure.error);
    if (end.kind === 'threw' && end.error instanceof MisuseError && entry.undoes === undefined) throw end.error;
    const { stopError } = execution;
    const returned = end.kind === 'returned' && step.isUndoable ? end.value : undefined;
    // A step that was told to stop has no result: a streaming client returns partial output then. Only its undo gets that.
    if (step.isCancellable && pass.isCancelled) return { entry: withUndoResult(entry, returned, attempt.codec) };
    if (stopError?.code === 'timed_out') {
      const timeout = { thrown: toTimeoutError(stopError), step, execution, begun };
      return {
        ...(await this.#recordFailure(withUndoResult(entry, returned, attempt.codec), timeout)),
        unstored: returned,
      };
    }
    if (stopError !== undefined || end.kind === 'abandoned') return { entry };
    if (end.kind === 'threw') return this.#recordFailure(entry, { thrown: end.error, step, execution, begun });
    try {
      return await this.#recordSuccess(entry, end.value, { execution, begun });
    } catch (error) {
      if (!(error instanceof MisuseError) || !step.isUndoable) throw error;
      // The result cannot be stored, so only an undo in this pass can get it.
      const refusal = { code: error.code, message: error.message };
      const failed = { ...toIdentity(entry), state: 'failed', error: refusal, finishedAt: journal.now() } as const;
      return { ...(await this.#recordFinal(failed)), unstored: returned };
    }
  }

  /** @throws MisuseError */
  #recordSuccess(entry: JournalEntry, result: unknown, { execution, begun }: Pick<Thrown, 'execution' | 'begun'>) {
    const { name, failures, failedTries } = entry;
    const value = toStoredResult(name, result, this.#options.attempt.codec);
    const log = this.#takeLog(execution);
    const hasDetails = log !== undefined || begun.waitedMs !== undefined || failedTries !== undefined;
    return this.#recordFinal({
      ...toIdentity(entry),
      state: 'succeeded',
      ...(value !== undefined && { value }),
      ...(failures !== undefined && { failures }),
      ...(failedTries && { failedTries }),
      ...(hasDetails && { lastTry: { ...begun, ...(log !== undefined && { log }) } }),
      finishedAt: this.#pass.journal.now(),
    });
  }

  #takeLog({ output }: StepExecution): string | undefined {
    if (output === undefined) return undefined;
    this.#logBudget ??= new StepLogBudget(this.#pass.entries.all);
    return this.#logBudget.take(output);
  }

  /** Interrupts the step, even if a cancellation would not. @throws MisuseError */
  #stopAtLimit(step: Step, entry: JournalEntry, limit: TaskError): Tried {
    this.#pass.reachLimit(limit);
    if (step.isCancellable) return { entry };
    throw misuse('step_limit', limit.message);
  }

  #execute(execution: StepExecution, { step, entry }: { step: Step; entry: JournalEntry }): Promise<StepEnd> {
    const toKey = () => this.#toKey(entry);
    const context: StepContext = {
      get idempotencyKey() {
        return toKey();
      },
      attempt: (entry.failures ?? 0) + 1,
      get signal() {
        return execution.signal;
      },
    };
    return this.#pass.runStep(execution, () => step.run(context));
  }

  #toKey({ name, undoes = name, generation = 0 }: JournalEntry): string {
    const { taskId, run, rewound } = this.#options;
    const rewoundIn = rewound?.[toHash(undoes)];
    const subject =
      (generation === 0 ? 'step' : `step.${generation}`) + (rewoundIn === undefined ? '' : `@${rewoundIn}`);
    return createHash('sha256').update(`${taskId} ${run} ${subject} ${name}`).digest('hex').slice(0, 32);
  }

  /** The handler never receives the outcome of an undo, so that has no number. */
  #recordFinal(final: JournalEntry): Promise<Tried> {
    const { order, entries } = this.#pass;
    const turn = final.undoes === undefined ? order.reserve() : undefined;
    return dropOnError(turn, entries.record(turn ? { order: turn.order, ...final } : final)).then((entry) => ({
      entry,
      turn,
    }));
  }

  async #recordFailure(entry: JournalEntry, { thrown, step, execution, begun }: Thrown): Promise<Tried> {
    const pass = this.#pass;
    const { policy } = step;
    const failure = toHandlerFailure(thrown);
    // After the handler's final error no try follows. A deferral would end the attempt, and its replay would start one.
    const isLastTry = step.isCancellable && pass.overOrHalted.aborted && !pass.over.aborted;
    if (isLastTry) this.#holdKey(thrown);
    if (failure.retry === 'later') {
      if (isLastTry) return { entry };
      const limited = limitDeferral(failure, {
        repeat: 'repeatable',
        deferrals: this.#options.attempt.message.deferrals ?? 0,
      });
      if (limited.retry === 'never' && !pass.isCleaningUp) return this.#stopAtLimit(step, entry, limited.error);
      // A `RetryAfter` defers the whole task, so that its hold and the limit on deferrals apply.
      const dueAt = this.#defer(thrown, thrown);
      return { entry: pass.isDeferred ? entry : await this.#keepDelay(entry, dueAt) };
    }
    const now = pass.journal.now();
    const failures = (entry.failures ?? 0) + 1;
    const { message, stack } = failure.error;
    const trace = stack !== undefined && { stack };
    const log = execution.output && { log: toTryLog(execution.output) };
    const latest = toFailedTry(thrown, { attempt: failures, ...begun, finishedAt: now, ...trace, ...log });
    const error = { code: 'step_failed', message, ...trace, cause: latest.error };
    const failedTries = addFailedTry(entry, latest, pass.entries.all);
    const result = entry.value !== undefined && { value: entry.value };
    const spares = step.guard && isCountedFailure(failure) ? addFailure(step.guard, entry.spares, now) : entry.spares;
    const tried = { ...toIdentity(entry), ...result, error, failures, failedTries, ...(spares && { spares }) };
    if (failure.retry === 'never' || failures - (spares?.used ?? 0) >= policy.attemptsMax) {
      const errorProperties = readErrorProperties(thrown);
      return this.#recordFinal({
        ...tried,
        state: 'failed',
        ...(errorProperties && { errorProperties }),
        finishedAt: now,
      });
    }
    const backoff = toBackoff(policy);
    const wakeAt = now + Math.min(WAIT_MS_MAX, failure.tryAfterMs ?? backoffMs(backoff, failures, Math.random));
    if (failure.holdKey !== undefined && !isLastTry) this.#defer(new AttemptError(toDeferral(failure)), thrown);
    return { entry: await pass.entries.record({ ...tried, state: 'pending', wakeAt }) };
  }
}

/** What a try that was told to stop has returned or thrown says nothing about its service. A timeout does. */
function toTrialEnd(end: TrialEnd | undefined, signal: AbortSignal): TrialEnd | undefined {
  if (!signal.aborted) return end;
  return (signal.reason as DOMException).name === 'TimeoutError' ? 'failed' : undefined;
}

/** A cancellation also leaves an entry for a step that has not begun. */
function isUntried(entry: JournalEntry | undefined): boolean {
  return (entry?.after ?? entry?.triedAfter ?? entry?.generation ?? entry?.undoable) === undefined;
}

/** The fields that every record of a step has in common. */
function toIdentity(entry: JournalEntry): Omit<JournalEntry, 'state'> {
  const { name, kind, after, generation, undoable, repeatable, undoes, startedAt } = entry;
  return {
    name,
    kind,
    ...(after !== undefined && { after }),
    ...(undoable && { undoable }),
    ...(repeatable && { repeatable }),
    ...(generation !== undefined && { generation }),
    ...(undoes !== undefined && { undoes }),
    startedAt,
  };
}

/** Keeps what a stopped step has returned for its undo, if that is small and can be stored. */
function withUndoResult(entry: JournalEntry, result: unknown, codec: ValueCodec): JournalEntry {
  try {
    const value = toStoredResult(entry.name, result, codec);
    return value === undefined || measureJson(value) > LATE_RESULT_BYTES_MAX ? entry : { ...entry, value };
  } catch {
    return entry;
  }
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
