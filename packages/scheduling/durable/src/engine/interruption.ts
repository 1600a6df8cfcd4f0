import { abortError } from '@reeve/attempts/attempt/attempt-result';
import { LazyAbort, type LazySignal } from '@reeve/attempts/attempt/lazy-abort';
import type { AttemptHost } from '@reeve/attempts/handler/running-attempt';
import { deferred } from '@reeve/base';
import { ABORT_ENTRY, LIMIT_ENTRY } from '@reeve/run-log';
import { ReeveError } from '@reeve/sdk-core/in-handler';
import type { JournalEntry, TaskError } from '@reeve/tasks';
import { INTERRUPTION_ENTRY } from '@reeve/tasks/journal';
import type { Call } from '../calls/call.ts';
import { ABORTED, toInterrupted } from '../calls/durable-waits.ts';
import type { StepExecution } from '../steps/step-execution.ts';
import { type OutcomeOrder, UNNUMBERED } from './outcome-order.ts';
import type { BarrierPass, ReplayBarrier } from './replay-barrier.ts';

/** The part of a `DurablePass` that its interruption uses. */
interface InterruptedPass extends BarrierPass {
  readonly host: AttemptHost;
  readonly order: OutcomeOrder;
  readonly barrier: ReplayBarrier;
  readonly handlerSignal: LazySignal;
  readonly runningSteps: ReadonlySet<StepExecution>;
  readonly openCalls: number;
  readonly isComplete: boolean;
  awaitNextCall(minMs: number): Promise<boolean>;
  abortHandler(error: TaskError): void;
  abandonHandler(): void;
  reportLimits(): void;
}

/**
 * Delivers a cancellation to a handler, once, and at the same point of every replay. Each branch first runs up to its first
 * unfinished call and is held there. Then all of these calls reject, and so do later ones. A task that reaches a limit is
 * interrupted in the same way, and so are the other branches of a handler that has thrown its final error.
 */
export class Interruption {
  /** The steps and children that the handler has called afterwards in vain, by the name of their entry. */
  readonly refused: string[] = [];
  readonly #pass: InterruptedPass;
  readonly #delivered = new LazyAbort();
  /** Resolves to the number of the interruption in the order of outcomes. */
  readonly #order = deferred<number>();
  #held = 0;
  #isBegun = false;
  #aborting: Promise<void> | undefined;

  constructor(pass: InterruptedPass) {
    this.#pass = pass;
  }

  get delivered(): LazySignal {
    return this.#delivered;
  }

  /** Whether an earlier pass has delivered it. */
  get isRecorded(): boolean {
    return this.#pass.entries.find(INTERRUPTION_ENTRY) !== undefined;
  }

  /** Whether the handler has noticed it, or is about to. Until then, the task can still succeed. */
  get isNoticeable(): boolean {
    return this.isRecorded || this.#pass.entries.find(ABORT_ENTRY) !== undefined;
  }

  /** The error with which the task fails after its clean-up, because it has reached a limit. */
  get limit(): TaskError | undefined {
    return this.#pass.entries.find(LIMIT_ENTRY)?.error;
  }

  /** The entry is `failed`, so that a manual retry deletes it. */
  async recordLimit(error: TaskError): Promise<void> {
    if (this.limit === undefined) await this.#pass.entries.note({ name: LIMIT_ENTRY, state: 'failed', error });
  }

  /** Stops the running steps. It aborts `context.signal` too, because they may listen to that instead of their own. */
  stopSteps(): void {
    const pass = this.#pass;
    const running = [...pass.runningSteps].filter(({ isCancellable }) => isCancellable);
    for (const step of running) step.stop(this.#reason, pass.host.graceMs);
    if (running.length > 0 || pass.entries.find(ABORT_ENTRY) !== undefined)
      this.#abortSignal().catch((error: unknown) => pass.fail(error));
  }

  begin(): void {
    if (this.#isBegun) return;
    this.#isBegun = true;
    Promise.all([this.#interrupt(), this.#endWhenStuck()]).catch((error: unknown) => this.#pass.fail(error));
  }

  /** Ends a call that the cancellation or the end of the pass has interrupted. Records that in `entry`. */
  async hold(call: Call, entry?: JournalEntry): Promise<never> {
    const { over, order, suspender, entries, journal, barrier } = this.#pass;
    if (over.aborted) return new Promise(() => {});
    if (call.isLate) await order.claim(UNNUMBERED, call.index).wait();
    else {
      this.begin();
      // A new call in front of unreached work belongs to other code than the task's.
      if (entry?.state === 'pending' && (!barrier.isBehind || entries.find(entry.name) !== undefined))
        await suspender.work(() => entries.record(toInterrupted(entry, journal.now())));
      this.#held += 1;
      order.notify();
      await order.claim(await this.#order.promise, call.index).wait();
    }
    throw new ReeveError({ code: ABORTED.code }, this.limit?.message ?? ABORTED.message);
  }

  get #reason(): TaskError {
    return this.limit ?? abortError('cancelled');
  }

  /** Whether the handler has open calls, and none of them can end before the cancellation is delivered. */
  get #isBlocked(): boolean {
    const { order, openCalls } = this.#pass;
    return openCalls > 0 && this.#held + order.ready + order.arrived >= openCalls;
  }

  #abortSignal(): Promise<void> {
    const { entries, order } = this.#pass;
    const recorded = entries.find(ABORT_ENTRY)?.order;
    const abort = async () => {
      // An unrecorded number before it belongs to an inferred outcome, which comes first, or to a write that was lost.
      if (recorded !== undefined)
        await order.until(() => order.lastDelivered >= recorded - 1 || this.#isBlocked || order.isHeldUpBy(recorded));
      await this.#takeTurn(ABORT_ENTRY);
      this.#pass.abortHandler(this.#reason);
    };
    this.#aborting ??= abort();
    return this.#aborting;
  }

  async #interrupt(): Promise<void> {
    const pass = this.#pass;
    const { order } = pass;
    const { isRecorded } = this;
    // On a replay, a wait whose child has finished since the recorded interruption counts as held too, because it must
    // be interrupted as it was the first time.
    const isNeeded = () => this.isNoticeable || !pass.isComplete;
    await order.until(() => isNeeded() && this.#isBlocked && this.#held + (isRecorded ? order.arrived : 0) > 0);
    const number = await this.#takeTurn(INTERRUPTION_ENTRY);
    if (pass.isCancelled) void pass.journal.reportCleanUp?.();
    this.#delivered.abort();
    pass.reportLimits();
    pass.abortHandler(this.#reason);
    this.#order.resolve(number);
  }

  async #takeTurn(name: string): Promise<number> {
    const { entries, order, suspender, journal } = this.#pass;
    const recorded = entries.find(name)?.order;
    const turn = recorded === undefined ? order.reserve() : order.claim(recorded);
    if (recorded === undefined) {
      const entry = { name, kind: 'step', state: 'pending', order: turn.order, startedAt: journal.now() } as const;
      await suspender.work(() => entries.record(toInterrupted(entry, entry.startedAt)));
    }
    await turn.wait();
    return turn.order;
  }

  /**
   * Ends a cancelled handler that has no open call to reject, because it awaits something outside steps. First aborts
   * `context.signal`, and abandons the handler if it makes no call within the grace period.
   */
  async #endWhenStuck(): Promise<void> {
    const pass = this.#pass;
    while (!pass.over.aborted) {
      await pass.order.until(() => pass.openCalls === 0);
      const isAborted = pass.handlerSignal.aborted;
      if (await pass.awaitNextCall(isAborted ? pass.host.graceMs : 0)) continue;
      if (isAborted) return pass.abandonHandler();
      await this.#abortSignal();
    }
  }
}
