import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { ReeveError } from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskError } from '@reeve/tasks';
import { INTERRUPTION_ENTRY as INTERRUPTION, ORDER_PREFIX } from '@reeve/tasks/journal';
import { abortError } from '../attempt/attempt-result.ts';
import { LazyAbort, type LazySignal } from '../attempt/lazy-abort.ts';
import type { AttemptHost } from '../handler/running-attempt.ts';
import type { Call } from './call.ts';
import type { CallHistory } from './call-history.ts';
import { ABORTED, toInterrupted } from './durable-waits.ts';
import { pauseUntil } from './gate.ts';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import { type OutcomeOrder, UNNUMBERED } from './outcome-order.ts';
import { awaitNextCall } from './outside-steps.ts';
import type { PastCall } from './past-call.ts';
import type { StepExecution } from './step-execution.ts';
import { pauseForRepeatedTimers, pauseWhile, type TimedPass } from './timer-pauses.ts';

/** The members of `Replay` that an interruption uses. */
export interface InterruptedPass extends TimedPass {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly history: CallHistory;
  readonly order: OutcomeOrder;
  readonly host: AttemptHost;
  readonly runningSteps: ReadonlySet<StepExecution>;
  readonly over: LazySignal;
  readonly handlerSignal: LazySignal;
  readonly calls: number;
  readonly openCalls: number;
  readonly isComplete: boolean;
  readonly isBehindJournal: boolean;
  readonly missingChange: string | undefined;
  readonly betweenCallsSince: number | undefined;
  pause(signal: AbortSignal, minMs?: number): Promise<void>;
  reportLimits(): void;
  abortHandler(error: TaskError): void;
  abandonHandler(): void;
  fail(error: unknown): void;
}

/** The entry that records when `context.signal` was aborted among the outcomes, if that was before the interruption. */
const ABORT = `${ORDER_PREFIX}of the abort`;
/** The entry that holds the error of a limit, if that and not a cancellation is what interrupts the handler. */
const LIMIT = `${ORDER_PREFIX}of the limit`;

/**
 * Delivers a cancellation to a handler, once, and at the same point of every replay. Each branch first runs up to its first
 * unfinished call and is held there. Then all of these calls reject, and later steps are clean-up steps. A task
 * that reaches a limit is interrupted in the same way.
 */
export class Interruption {
  readonly #replay: InterruptedPass;
  readonly #delivered = new LazyAbort();
  /** Resolves to the number of the interruption in the order of outcomes. */
  readonly #order = deferred<number>();
  #held = 0;
  #isBegun = false;
  #aborting: Promise<void> | undefined;
  /** The number of the abort of `context.signal` in the order of outcomes, if that preceded the interruption. */
  #abortOrder: number | undefined;

  constructor(replay: InterruptedPass) {
    this.#replay = replay;
  }

  get delivered(): LazySignal {
    return this.#delivered;
  }

  /** Whether an earlier pass has delivered it. */
  get isRecorded(): boolean {
    return this.#replay.entries.find(INTERRUPTION) !== undefined;
  }

  /** Whether the handler has noticed it, or is about to. Until then, the task can still succeed. */
  get isNoticeable(): boolean {
    return this.isRecorded || this.#replay.entries.find(ABORT) !== undefined;
  }

  /** The error with which the task fails after its clean-up, because it has reached a limit. */
  get limit(): TaskError | undefined {
    return this.#replay.entries.find(LIMIT)?.error;
  }

  /** The entry is `failed`, so that a manual retry deletes it. */
  async recordLimit(error: TaskError): Promise<void> {
    const { entries, journal } = this.#replay;
    const entry = { name: LIMIT, kind: 'step', state: 'failed', error, startedAt: journal.now() } as const;
    if (this.limit === undefined) await entries.record(entry);
  }

  /** Call it when the task is cancelled. */
  begin(): void {
    if (this.#isBegun) return;
    this.#isBegun = true;
    const replay = this.#replay;
    const running = [...replay.runningSteps].filter(({ isCancellable }) => isCancellable);
    for (const step of running) step.stop(this.#reason, replay.host.graceMs);
    // Abort `context.signal` now if steps are running. The interruption waits for them, and they may listen to that
    // signal instead of their own.
    const abortsEarly = running.length > 0 || replay.entries.find(ABORT) !== undefined;
    const jobs = [abortsEarly && this.#abortSignal(), this.#interrupt(), this.#endWhenStuck()];
    Promise.all(jobs).catch((error: unknown) => replay.fail(error));
  }

  /** Ends a call that the cancellation or the end of the pass has interrupted. Records that in `entry`. */
  async hold(call: Call, entry?: JournalEntry): Promise<never> {
    const { over, order, suspender, entries, journal, missingChange } = this.#replay;
    if (over.aborted) return new Promise(() => {});
    if (call.isCancellable) {
      this.begin();
      // While a change is missing, a new call may be its old branch. An entry would let a retry run it.
      if (entry?.state === 'pending' && (missingChange === undefined || entries.find(entry.name) !== undefined))
        await suspender.work(() => entries.record(toInterrupted(entry, journal.now())));
      await this.#awaitDelivery(call);
    } else await order.claim(UNNUMBERED, call.index).wait();
    throw new ReeveError({ code: ABORTED.code }, this.limit?.message ?? ABORTED.message);
  }

  /**
   * Wraps a step or submit that the handler is calling now, between the abort of `context.signal` and the interruption.
   * If the abort has just thrown its branch into a `catch` or `finally` block, the call waits for the interruption, and runs as
   * a clean-up. A later call in a `finally` block runs at once, because its branch may continue, and is then interrupted.
   */
  sparingCleanUp<T>(past: PastCall, run: (call: Call) => Promise<T>): (call: Call) => Promise<T> {
    const { order, history } = this.#replay;
    if (this.#abortOrder === undefined || this.#delivered.aborted || !history.isInBlock(past)) return run;
    const spare = (call: Call) => run({ ...call, isCancellable: false });
    const followsAbort = order.isReacting && order.lastDelivered === this.#abortOrder;
    if (followsAbort) return (call) => this.#awaitDelivery(call).then(() => spare(call));
    return history.findPlace(past) === 'clean-up' ? spare : run;
  }

  async #awaitDelivery({ index }: Call): Promise<void> {
    const { order } = this.#replay;
    this.#held += 1;
    order.notify();
    await order.claim(await this.#order.promise, index).wait();
  }

  get #reason(): TaskError {
    return this.limit ?? abortError('cancelled');
  }

  /** Whether the handler has open calls, and none of them can end before the cancellation is delivered. */
  get #isBlocked(): boolean {
    const { order, openCalls } = this.#replay;
    return openCalls > 0 && this.#held + order.ready + order.arrived >= openCalls;
  }

  /** Whether the handler may be cleaning up, after an error or the cancellation. Each call after the latter is a clean-up. */
  get #mayBeCleaningUp(): boolean {
    const { entries, calls, history } = this.#replay;
    const hasCalledSince = this.#delivered.aborted && calls > Number(entries.find(INTERRUPTION)?.value ?? calls);
    return hasCalledSince || history.mayBeCleaningUp;
  }

  #abortSignal(): Promise<void> {
    const { order: recorded, value: calls = 0 } = this.#replay.entries.find(ABORT) ?? {};
    const takeTurn = () => (recorded === undefined ? this.#recordAbort() : this.#replayAbort(recorded, Number(calls)));
    this.#aborting ??= takeTurn().then(() => {
      this.#abortOrder = this.#replay.order.lastDelivered;
      this.#replay.timers.noteAbort();
      this.#replay.abortHandler(this.#reason);
    });
    return this.#aborting;
  }

  /** A replay first gets past its timers. They may listen to the signal, and stand before a step that has to be undone. */
  async #recordAbort(): Promise<void> {
    const replay = this.#replay;
    const { timers, over } = replay;
    const isRetracing = () => (timers.isDelayPending || timers.isRepeatPending) && replay.isBehindJournal;
    if (isRetracing()) await pauseWhile(replay, over.signal, isRetracing);
    if (!over.aborted) await this.#takeTurn(ABORT);
  }

  /**
   * Resolves when the handler has made the `calls` that preceded the recorded abort. A timer or request in front of one of
   * them may listen to the signal, and the replay would then miss that call and its undo.
   */
  async #replayAbort(recorded: number, calls: number): Promise<void> {
    const replay = this.#replay;
    const { order, suspender } = replay;
    // An unrecorded number before it belongs to an inferred outcome, which comes first, or to a write that was lost.
    await order.until(() => order.lastDelivered >= recorded - 1 || this.#isBlocked || order.isHeldUpBy(recorded));
    const turn = order.claim(recorded);
    if (replay.calls < calls) await turn.reach();
    const pause = (signal: AbortSignal) => pauseForRepeatedTimers(replay, signal);
    for (let made = -1; made < replay.calls && replay.calls < calls;) {
      made = replay.calls;
      if (replay.openCalls === 0) await awaitNextCall(replay);
      else await suspender.work(() => pauseUntil(replay, () => replay.calls > made, pause));
    }
    await turn.wait();
  }

  async #interrupt(): Promise<void> {
    const { order } = this.#replay;
    const { isRecorded } = this;
    // On a replay, a wait whose child has finished since the recorded interruption counts as held too, because it must
    // be interrupted as it was the first time.
    const isNeeded = () => this.isNoticeable || !this.#replay.isComplete;
    const isHeld = () => isNeeded() && this.#isBlocked && this.#held + (isRecorded ? order.arrived : 0) > 0;
    await order.until(isHeld);
    while (this.#mayCallAgain && (await this.#awaitProgress())) await order.until(isHeld);
    const number = await this.#takeTurn(INTERRUPTION);
    void this.#replay.journal.reportCleanUp?.();
    this.#replay.history.markInterruption();
    this.#delivered.abort();
    this.#replay.reportLimits();
    this.#replay.abortHandler(this.#reason);
    this.#order.resolve(number);
  }

  /**
   * Whether the handler may be about to make another call, because a branch awaits something outside steps. After the
   * interruption, that call would count as a clean-up, and would run.
   */
  get #mayCallAgain(): boolean {
    const { entries, calls, betweenCallsSince, timers } = this.#replay;
    const recorded = entries.find(INTERRUPTION);
    const isBetweenCalls = betweenCallsSince !== undefined || timers.isDelayPending;
    return isBetweenCalls && (recorded === undefined || calls < Number(recorded.value ?? 0));
  }

  /** Resolves to false if the handler makes no call in time, so that the branch has probably ended. */
  async #awaitProgress(): Promise<boolean> {
    const replay = this.#replay;
    const { betweenCallsSince: since = 0, calls, suspender, host, journal, order, pace, over, timers } = replay;
    if (timers.isDelayPending) return this.#awaitDelays().then(() => true);
    const limitMs = Math.min(suspender.idleMs, host.graceMs);
    const hasProgressed = () => replay.calls > calls || replay.betweenCallsSince !== since || timers.isDelayPending;
    const pause = new AbortController();
    const unsubscribe = onAbort(over.signal, () => pause.abort());
    let isOverdue = false;
    void pace.pause(Math.max(0, Math.min(limitMs, since + limitMs - journal.now())), pause.signal).then(() => {
      isOverdue = true;
      order.notify();
    });
    await order.until(() => isOverdue || hasProgressed());
    unsubscribe();
    pause.abort();
    return hasProgressed();
  }

  /** Lets each branch that awaits a delay reach its next call. The abort ends the delays that listen to it. */
  async #awaitDelays(): Promise<void> {
    const replay = this.#replay;
    if (!this.isRecorded) await this.#abortSignal();
    await pauseWhile(replay, replay.over.signal, () => replay.timers.isDelayPending);
  }

  /** The entry is `failed`, so that a manual retry deletes it. */
  async #takeTurn(name: string): Promise<number> {
    const { entries, order, suspender, journal, calls } = this.#replay;
    const recorded = entries.find(name)?.order;
    const turn = recorded === undefined ? order.reserve() : order.claim(recorded);
    if (recorded === undefined) {
      const entry = { name, kind: 'step', state: 'pending', order: turn.order, startedAt: journal.now() } as const;
      await suspender.work(() => entries.record(toInterrupted({ ...entry, value: calls }, entry.startedAt)));
    }
    await turn.wait();
    return turn.order;
  }

  /**
   * Ends a cancelled handler that has no open call to reject, because it awaits something outside steps. First aborts
   * `context.signal`, and abandons the handler if it makes no call within the grace period. A handler that is on its way
   * to a recorded call gets more time before the abort, and one that is cleaning up gets it after the abort.
   */
  async #endWhenStuck(): Promise<void> {
    const replay = this.#replay;
    for (let awaitedAt = -1; !replay.over.aborted;) {
      await replay.order.until(() => replay.openCalls === 0);
      const { calls } = replay;
      const isAborted = replay.handlerSignal.aborted;
      if (calls > awaitedAt && (replay.isBehindJournal || (isAborted && this.#mayBeCleaningUp))) {
        awaitedAt = calls;
        await awaitNextCall(replay);
      } else await replay.pause(replay.over.signal, isAborted ? replay.host.graceMs : 0);
      if (replay.calls > calls || replay.over.aborted) continue;
      if (!isAborted) await this.#abortSignal();
      else if (replay.timers.isDelayPending) await this.#awaitDelays();
      else return replay.abandonHandler();
    }
  }
}
