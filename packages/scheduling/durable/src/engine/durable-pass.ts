import { abortError, toAbortReason, toFailure } from '@reeve/attempts/attempt/attempt-result';
import { LazyAbort, type LazySignal } from '@reeve/attempts/attempt/lazy-abort';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import type { AttemptHost } from '@reeve/attempts/handler/running-attempt';
import { CallPromise } from '@reeve/attempts/journal/call-promise';
import type { Journal } from '@reeve/attempts/journal/journal';
import { MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import { Rejections } from '@reeve/attempts/journal/rejections';
import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { StepFailedError } from '@reeve/sdk-core/handlers';
import { quoteValue, ReeveError } from '@reeve/sdk-core/in-handler';
import type { JournalEntry, ReplayPosition, TaskError, WakeConditions } from '@reeve/tasks';
import { toNextPosition } from '@reeve/tasks/journal';
import type { Call } from '../calls/call.ts';
import { ABORTED, DurableWaits, dropOnError } from '../calls/durable-waits.ts';
import { SignalBranches } from '../calls/signal-branches.ts';
import type { JournalEntries } from '../journal/journal-entries.ts';
import { JournalTable } from '../journal/journal-table.ts';
import { NamedFailures } from '../steps/named-failures.ts';
import { StepAdmission } from '../steps/step-admission.ts';
import { type StepEnd, StepExecution } from '../steps/step-execution.ts';
import { DiscardedCalls } from './discarded-calls.ts';
import { Interruption } from './interruption.ts';
import { type Admission, OutcomeOrder } from './outcome-order.ts';
import { ReplayBarrier } from './replay-barrier.ts';
import { runThen } from './run-then.ts';
import { Suspender } from './suspender.ts';

/** How one pass through a durable handler ended. `failed`: with an error that the handler did not get to catch. */
export type PassEnd =
  | { readonly kind: 'returned'; readonly value: unknown }
  | { readonly kind: 'threw' | 'failed'; readonly error: unknown }
  | { readonly kind: 'suspended'; readonly conditions: WakeConditions };

/** How a pass waits for the handler's own code. */
export interface Pace {
  /** Calls back when all pending promise callbacks have run, and those that they cause. */
  afterMicrotasks(callback: () => void): void;
  /** Gives code outside steps up to `ms` to make progress. Resolves early if `signal` is aborted. */
  pause(ms: number, signal: AbortSignal): Promise<void>;
  /** Wraps the function of each step, so that a virtual clock can tell when it is busy. */
  runStep?(step: Pick<StepExecution, 'name' | 'ended'>, run: () => unknown): unknown;
}

export interface DurablePassOptions {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly host: AttemptHost;
  readonly pace: Pace;
  /** Aborted when the attempt has to stop without recording anything further about its running steps. */
  readonly attemptSignal: AbortSignal;
  readonly timeoutAt: number | undefined;
  readonly onCall: ((name: string) => void) | undefined;
  /** Writes to the task's log. */
  readonly warn: (message: string) => void;
  /** Frees the attempt's slot until the returned function is called. */
  readonly onIdle: (() => () => void) | undefined;
  /** Whether no attempt would follow this error of the handler. */
  readonly isFinal: (error: unknown) => boolean;
  /** Set if this pass runs the `undo` functions that the other one has collected. */
  readonly undoesFor?: DurablePass | undefined;
  /** Set if the pass only collects `undo` functions. It starts nothing, and outlasts the handler until it is stopped. */
  readonly collectsUndos?: boolean | undefined;
}

/** The share of the grace period for a step that the task's timeout cuts off. The rest is for recording its failure. */
const CUT_OFF_GRACE_SHARE = 0.5;

export const STUCK_STEP_MS = 30_000;

/** How long a replay may await something outside steps on its way to a recorded call. */
const OUTSIDE_STEPS_MS = 60_000;

export const ABANDONED_NOTE =
  ' (its handler was abandoned outside a step, so any catch or finally block did not complete)';

/**
 * One pass through a durable handler, from the top until it returns or is suspended. It holds the rules that all calls of
 * the context share.
 */
export class DurablePass {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly host: AttemptHost;
  readonly pace: Pace;
  readonly onCall: DurablePassOptions['onCall'];
  readonly warn: DurablePassOptions['warn'];
  readonly suspender: Suspender;
  /** The numbers of the outcomes of calls about children, by the hash of their key. */
  readonly orderLog: JournalTable<number>;
  readonly order: OutcomeOrder;
  readonly waits: DurableWaits;
  readonly branches: SignalBranches;
  readonly barrier: ReplayBarrier;
  readonly discarded: DiscardedCalls;
  readonly undoesFor: DurablePass | undefined;
  readonly collectsUndos: boolean;
  readonly failures = new NamedFailures();
  /** The sleeps that have not ended. */
  readonly sleeps = new Map<string, { readonly promise: CallPromise<unknown>; readonly after: number }>();
  /** The outcome that the latest call follows. */
  lastCallAfter = 0;
  /** Whether a branch may have lost a race: the handler has called `race()`, or a call has ended while another was open. */
  hasRaced = false;
  /** The latest failure that the handler has received, unless a recorded step that stays in place follows it. */
  unfollowedFailure: number | undefined;
  /** The subject of `leaveToOtherCode`. */
  unsupportedChange: string | undefined;
  readonly interruption: Interruption = new Interruption(this);
  readonly admission: StepAdmission = new StepAdmission(this);
  readonly runningSteps = new Set<StepExecution>();
  /** The names of the steps that a cancellation does not interrupt, while they run or wait for a retry. */
  readonly protectedSteps = new Set<string>();
  readonly #options: DurablePassOptions;
  readonly #names = new Set<string>();
  readonly #rejections = new Rejections();
  readonly #end = deferred<PassEnd>();
  readonly #over = new LazyAbort();
  readonly #overOrHalted = new LazyAbort();
  readonly #handlerAbort = new LazyAbort();
  readonly #closed = new LazyAbort();
  #handlerEnd: PassEnd | undefined;
  #stuckStep: Promise<void> | undefined;
  #output: ReplayPosition = { outcome: 0, write: 0 };
  #calls = 0;
  #openCalls = 0;
  #openWaits = 0;
  /** The open calls that have to finish before the task can succeed. */
  #requiredCalls = 0;
  /** Those of them that are waits. One that has lost a race may never end. */
  readonly #requiredSignalWaits = new Set<CallPromise<unknown>>();
  #requiresWaits = false;
  #isHandingOver = false;
  #deferral: { readonly end: PassEnd; readonly dueAt: number } | undefined;
  #isDeferred = false;
  #isCancelled = false;
  #isAbandoned = false;
  /** Whether a call was a misuse, or has ended after the pass. The handler waits for its outcome for ever, as for an open call. */
  #hasWithheldOutcome = false;
  #limits = { dueMs: Number.POSITIVE_INFINITY, isExempt: false };

  constructor(options: DurablePassOptions) {
    const { journal, entries, timeoutAt, pace, onIdle } = options;
    this.#options = options;
    this.journal = journal;
    this.entries = entries;
    this.host = options.host;
    this.pace = pace;
    this.onCall = options.onCall;
    this.warn = options.warn;
    this.undoesFor = options.undoesFor;
    this.collectsUndos = options.collectsUndos === true;
    this.orderLog = new JournalTable(entries, journal, 'outcomes');
    const numbers = entries.all.flatMap(({ order, undoes }) => (undoes === undefined ? (order ?? []) : []));
    this.order = new OutcomeOrder({
      recorded: [...numbers, ...this.orderLog.values.values()],
      afterMicrotasks: pace.afterMicrotasks,
      pause: (signal) => this.suspender.work(() => pace.pause(this.suspender.idleMs, signal)),
    });
    this.suspender = new Suspender({
      journal,
      timeoutAt,
      onSuspend: (conditions) => this.#suspend(conditions),
      runsUserCode: true,
      onIdle,
      permits: this.admission,
    });
    this.waits = new DurableWaits(this);
    this.branches = new SignalBranches(this.order);
    this.barrier = new ReplayBarrier(this);
    this.discarded = new DiscardedCalls(this);
  }

  /** Aborted when the pass has ended. */
  get over(): LazySignal {
    return this.#over;
  }

  /** Aborted when no cancellable call may start any more. */
  get overOrHalted(): LazySignal {
    return this.#overOrHalted;
  }

  /** `context.signal`. A cancellation aborts it at the same point of every replay. */
  get handlerSignal(): LazySignal {
    return this.#handlerAbort;
  }

  get openCalls(): number {
    return this.#openCalls;
  }

  /** The number of open calls, without sleeps and signal waits. */
  get openWork(): number {
    return this.#openCalls - this.#openWaits;
  }

  /** Whether the worker is draining or the task is being deferred, so that no further step may start here. */
  get isHandingOver(): boolean {
    return this.#isHandingOver;
  }

  /** Whether the handler was left running outside its steps. */
  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  /** Whether the pass has ended with a deferral. */
  get isDeferred(): boolean {
    return this.#isDeferred;
  }

  /** Whether the task is cancelled or has reached a limit. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Whether the handler has returned, and has no open call that the task has to finish. */
  get isComplete(): boolean {
    return this.#handlerEnd?.kind === 'returned' && this.#unfinishedCalls === 0;
  }

  get #unfinishedCalls(): number {
    let count = this.#requiredCalls;
    for (const { isLost } of this.#requiredSignalWaits) if (isLost) count -= 1;
    return count;
  }

  get isCleaningUp(): boolean {
    return this.interruption.delivered.aborted || this.undoesFor !== undefined;
  }

  /** A change of which the task has taken a branch that this code does not have, or has not reached yet. */
  get missingChange(): string | undefined {
    return this.unsupportedChange ?? this.barrier.missingChange;
  }

  hasClaimed(name: string): boolean {
    return this.#names.has(name);
  }

  /** Resolves when the pass has ended and the steps in flight are recorded. */
  async run(handler: () => unknown): Promise<PassEnd> {
    const { attemptSignal } = this.#options;
    const { cancellation } = this.journal;
    if (attemptSignal.aborted) return this.#toDueSuspension();
    if (cancellation.aborted || this.interruption.isRecorded || this.interruption.limit !== undefined) this.#cancel();
    const aborted = deferred<void>();
    const subscriptions = [
      onAbort(cancellation, () => this.#cancel()),
      onAbort(attemptSignal, () => {
        // The handler is abandoned, because its `catch` blocks would mistake a deployment for a failure.
        this.stop();
        const error = { code: 'aborted', message: (attemptSignal.reason as Error).message };
        const stopped = Promise.all([...this.runningSteps].map(({ ended }) => ended));
        // A step that returned just before the abort sends its record first.
        void stopped.then(() => this.pace.afterMicrotasks(aborted.resolve));
        for (const step of this.runningSteps) step.stop(error, Number.POSITIVE_INFINITY);
        this.#handlerAbort.abort(attemptSignal.reason);
      }),
    ];
    void (async () => handler())().then(
      (value) => this.#onHandlerEnd({ kind: 'returned', value }),
      (error: unknown) => this.#onHandlerEnd({ kind: 'threw', error }),
    );
    const end = await this.#end.promise;
    const leavesProtectedStep = end.kind === 'threw' && !this.#isCancelled && this.protectedSteps.size > 0;
    // An aborted attempt waits only for its running steps, because its writes never settle if it has lost its task.
    await Promise.race([this.suspender.close(), aborted.promise]);
    for (const unsubscribe of subscriptions) unsubscribe();
    if (this.#stuckStep !== undefined) this.#closed.abort();
    // The handler threw while a step with `cancellable: false` was unfinished, and the task has been cancelled since.
    // No retry will follow, so run another pass to let that step use its remaining tries.
    if (leavesProtectedStep && cancellation.aborted) return this.#toDueSuspension();
    return this.#isDeferred ? (this.#deferral?.end ?? end) : end;
  }

  #suspend(conditions: WakeConditions): void {
    const isIdle = this.#handlerEnd === undefined && !this.#isHandingOver && !this.collectsUndos;
    const missed = isIdle ? this.branches.findMissed(this.waits) : undefined;
    if (missed !== undefined) return this.fail(missed);
    if (!this.#isHandingOver && !this.barrier.isBehind && this.missingChange === undefined)
      void this.waits.closeUnreached();
    // A call at the barrier is missing from `conditions`, so nothing would wake the task for it.
    if (this.#isHandingOver && (!this.barrier.isOpen || this.discarded.isHolding)) return this.stop();
    this.#finish({ kind: 'suspended', conditions });
  }

  #cancel(): void {
    this.#isCancelled = true;
    this.#overOrHalted.abort();
    this.interruption.stopSteps();
    this.interruption.begin();
  }

  /** Interrupts the handler as a cancellation does, so that it cleans up. The task then fails with `error`. */
  reachLimit(error: TaskError): void {
    if (this.isCleaningUp || this.over.aborted) return;
    this.inBackground(() => this.interruption.recordLimit(error));
    this.#cancel();
  }

  /** Runs a write that no call awaits. */
  inBackground(write: () => Promise<void>): void {
    this.suspender.work(write).catch((error: unknown) => this.fail(error));
  }

  /**
   * Runs one call of the context. The task cannot succeed while `work` is open. A `wait` that is open at the end is dropped,
   * because it may have lost a race.
   */
  track<T>(kind: 'work' | 'wait', run: (call: Call) => Promise<T>, interest?: CallPromise<unknown>): Promise<T> {
    const required = kind === 'work' || this.#requiresWaits ? 1 : 0;
    this.#calls += 1;
    this.#openCalls += 1;
    this.#requiredCalls += required;
    this.lastCallAfter = this.order.lastDelivered;
    const opened = { index: this.#calls, after: this.lastCallAfter, isLate: this.isCleaningUp };
    const runWithinLimits = () => runThen(() => run(opened), ignore).catch((error) => this.#holdAtLimit(opened, error));
    const close = required === 0 ? this.#closeCall : this.#closeRequiredCall;
    if (interest === undefined) return runThen(runWithinLimits, close);
    this.#openWaits += 1;
    if (required === 1) this.#requiredSignalWaits.add(interest);
    return runThen(runWithinLimits, () => {
      this.#openWaits -= 1;
      this.#requiredSignalWaits.delete(interest);
      close();
    });
  }

  #holdAtLimit(call: Call, error: unknown): Promise<never> {
    if (!(error instanceof MisuseError && error.code === 'step_limit' && !call.isLate)) throw error;
    this.reachLimit({ code: error.code, message: error.message });
    return this.interruption.hold(call);
  }

  readonly #closeCall = (): void => {
    this.#openCalls -= 1;
    this.#hasWithheldOutcome ||= this.over.aborted;
    this.hasRaced ||= this.#openCalls > 0;
    this.order.notify();
  };

  readonly #closeRequiredCall = (): void => {
    this.#requiredCalls -= 1;
    this.#closeCall();
  };

  /** The promise that the handler gets for an outcome. Misuse ends the pass, and the promise never settles. */
  expose<T>(outcome: Promise<T>): CallPromise<T> {
    let isAwaitedByStep = false;
    let withheld: (() => void) | undefined;
    // Once the pass has ended, outcomes are no longer ordered, so they are withheld from the handler. A running step
    // that awaits one still gets it, because the pass waits for that step.
    const deliver = (settle: () => void) => {
      promise.isOpen = false;
      this.branches.noteOutcome(promise.isLost ? undefined : promise.awaitedAfter);
      if (!this.over.aborted || isAwaitedByStep) return settle();
      withheld = settle;
      if (this.runningSteps.size > 0) void this.#awaitStuckStep().then(() => this.runningSteps.size > 0 && settle());
    };
    const promise: CallPromise<T> = new CallPromise((resolve, reject) => {
      const fail = (error: unknown) => {
        this.#rejections.add(promise, error);
        reject(error);
      };
      outcome.then(
        (value) => deliver(() => resolve(value)),
        (error: unknown) => {
          this.#hasWithheldOutcome ||= error instanceof MisuseError;
          if (error instanceof MisuseError) this.fail(error);
          else if (!this.over.aborted || error instanceof StepFailedError) deliver(() => fail(error));
        },
      );
    });
    promise.onObserve = () => {
      promise.awaitedAfter = this.order.lastDelivered;
      this.branches.noteAwait();
      const step = StepExecution.findCaller(this);
      if (step === undefined) return;
      step.awaitedCall = promise;
      isAwaitedByStep = true;
      withheld?.();
    };
    return promise;
  }

  /**
   * Resolves when steps have run so long after the end of the pass that they may be stuck on a withheld outcome.
   * `onObserve` misses a step that awaits it through an `async` function or a combinator.
   */
  #awaitStuckStep(): Promise<void> {
    this.#stuckStep ??= this.pace.pause(STUCK_STEP_MS, this.#closed.signal);
    return this.#stuckStep;
  }

  async runStep(execution: StepExecution, run: () => unknown): Promise<StepEnd> {
    const { pace, runningSteps } = this;
    runningSteps.add(execution);
    this.reportLimits();
    const end = await execution.run(() => (pace.runStep === undefined ? run() : pace.runStep(execution, run)));
    runningSteps.delete(execution);
    this.reportLimits();
    if (end.kind === 'abandoned') this.host.onAbandon(execution);
    this.#endIfDeferred();
    return end;
  }

  /** Reports only changes, so that a step with the default options causes no message. */
  reportLimits(): void {
    if (this.host.onStepLimits === undefined) return;
    const steps = [...this.runningSteps];
    const dueMs = Math.min(...steps.map((step) => step.dueMs));
    const isExempt = this.isCleaningUp || steps.some(({ isCancellable }) => !isCancellable);
    if (dueMs === this.#limits.dueMs && isExempt === this.#limits.isExempt) return;
    this.#limits = { dueMs, isExempt };
    this.host.onStepLimits({ timeoutInMs: Number.isFinite(dueMs) ? dueMs - performance.now() : undefined, isExempt });
  }

  /** Resolves to whether the handler has made a call, `isDone` holds or the pass has ended before its time is up. */
  async awaitNextCall(minMs = 0, isDone = () => false): Promise<boolean> {
    const { suspender, order, over } = this;
    if (over.aborted) return true;
    const calls = this.#calls;
    const isOnItsWay = this.isOutsideSteps && (this.barrier.isBehind || this.collectsUndos);
    const pause = new AbortController();
    const unsubscribe = onAbort(over.signal, () => pause.abort());
    void order.until(() => pause.signal.aborted || this.#calls > calls || isDone()).then(() => pause.abort());
    await this.pace.pause(
      Math.max(minMs, isOnItsWay ? suspender.limit(OUTSIDE_STEPS_MS) : suspender.idleMs),
      pause.signal,
    );
    const isEarly = pause.signal.aborted || this.#calls > calls;
    unsubscribe();
    pause.abort();
    return isEarly;
  }

  /** Resolves when the handler has received the recorded outcomes that it has reached, and `isDone` holds or it is stuck. */
  async awaitReplayed(isDone: () => boolean): Promise<void> {
    const { order, suspender } = this;
    for (let isQuiet = false; !this.over.aborted;) {
      const calls = this.#calls;
      await order.until(() => order.isCaughtUp);
      if (isDone() || (isQuiet && calls === this.#calls)) return;
      isQuiet = !(await suspender.work(() => this.awaitNextCall(0, isDone)));
    }
  }

  /** Gives an outcome that a manual retry has kept its place in this run. */
  async place({ after }: Call, { kept: _, ...entry }: JournalEntry): Promise<JournalEntry> {
    const { turn } = (await this.order.arrive({ at: entry.finishedAt ?? entry.startedAt })) as Admission;
    const placed = { ...entry, after, order: turn.order };
    await dropOnError(
      turn,
      this.suspender.work(() => this.entries.record(placed)),
    );
    await turn.wait();
    return placed;
  }

  /** Call it when the handler receives a failure or a timeout, with the `error` that it gets. */
  noteFailure(error?: unknown): void {
    this.unfollowedFailure = this.order.lastDelivered;
    this.failures.add(error, [this.order.lastDelivered]);
    this.discarded.noteFailure(this.order.lastDelivered);
  }

  /** Claims a name for the rest of the pass. @throws MisuseError */
  claim(name: string): void {
    if (StepExecution.findCaller(this) !== undefined) this.refuseInsideStep(`Step ${quoteValue(name)}`);
    if (this.#names.has(name)) {
      throw misuse(
        'step_duplicate',
        `The step name ${quoteValue(name)} is used twice. Give each step and wait its own name; in a loop, include the item's id.`,
      );
    }
    this.reach(name);
    this.onCall?.(name);
  }

  reach(name: string): void {
    this.#names.add(name);
    this.barrier.reachCall(name);
    this.discarded.reach(name);
  }

  /** @throws MisuseError */
  refuseInsideStep(subject: string): void {
    const outer = StepExecution.findCaller(this);
    if (outer === undefined) return;
    const error = misuse(
      'step_nested',
      `${subject} is called inside step ${quoteValue(outer.name)}, which a replay skips. Move the call out of that step.`,
    );
    outer.fail(error);
    throw error;
  }

  placeOutput(text: string): ReplayPosition | undefined {
    const step = StepExecution.findCaller(this);
    step?.keepOutput(text);
    if (step !== undefined) return undefined;
    this.#output = toNextPosition(this.#output, this.order.lastDelivered);
    return this.#output;
  }

  /** Ends the pass with an error that the handler does not get to catch. */
  fail(error: unknown): void {
    // Another branch may still reach a step to undo.
    if (error instanceof MisuseError && this.collectsUndos) this.#hasWithheldOutcome = true;
    else this.#finish({ kind: 'failed', error });
  }

  /**
   * Ends the pass with a deferral as soon as no step is running. Until then no step starts, but waits still end. A
   * running step would otherwise win a race against a signal or timer that came first.
   *
   * @param dueAt of several deferrals, the latest one counts
   */
  defer(error: unknown, dueAt = Number.NEGATIVE_INFINITY): void {
    if (this.#deferral === undefined || dueAt > this.#deferral.dueAt)
      this.#deferral = { end: { kind: 'failed', error }, dueAt };
    this.#endIfDeferred();
    if (!this.over.aborted) this.handOver();
  }

  #endIfDeferred(): void {
    if (this.#deferral !== undefined && this.runningSteps.size === 0) this.stop();
  }

  /** Ends the pass, and leaves the handler where it is. Another pass may continue at `until`. */
  stop(until = this.journal.now()): void {
    this.#finish({ kind: 'suspended', conditions: { until } });
  }

  /** Ends the pass, because the worker lacks the key of a value that an earlier pass has received. */
  awaitKey(missingKeyId: string): void {
    this.#finish({ kind: 'suspended', conditions: { until: this.journal.now(), missingKeyId } });
  }

  #toDueSuspension(): PassEnd {
    return { kind: 'suspended', conditions: { until: this.journal.now() } };
  }

  /** Ends the pass, because this code lacks a recorded call or the task's branch of a change, or cannot read a recorded value. */
  leaveToOtherCode(change: string): void {
    this.unsupportedChange = change;
    this.stop();
  }

  abortHandler(error: TaskError): void {
    this.#handlerAbort.abort(toAbortReason(error));
  }

  /** Call it after the pass has ended. A handler that misses the deadline for its next call costs its process. */
  leaveHandler(): void {
    if (!this.isOutsideSteps) return;
    const waitMs = this.suspender.limit(OUTSIDE_STEPS_MS) + this.host.graceMs;
    setTimeout(() => this.isOutsideSteps && this.host.onAbandon(), waitMs).unref();
  }

  /** Whether the handler has not ended, and awaits something other than a call. */
  get isOutsideSteps(): boolean {
    return this.#handlerEnd === undefined && this.#openCalls === 0 && !this.#hasWithheldOutcome;
  }

  /** Ends the pass of a cancelled task whose handler hangs outside its steps. */
  abandonHandler(): void {
    if (this.collectsUndos) return;
    if (this.#handlerEnd !== undefined) return this.#finish(this.#handlerEnd);
    this.#isAbandoned = this.isOutsideSteps;
    if (this.#isAbandoned) this.host.onAbandon();
    this.#finish({ kind: 'threw', error: new AttemptError(toFailure(abortError('cancelled'))) });
  }

  /** Starts no further step, and suspends the task as soon as the running ones are recorded. */
  handOver(): void {
    this.#isHandingOver = true;
    this.admission.handOver();
    this.suspender.hurry();
  }

  /**
   * Fails the running steps with the task's timeout, and has the next pass continue from there. Returns false if that pass
   * would get no further, so that the attempt has to fail.
   */
  timeOut(error: TaskError): boolean {
    const isProgressing = this.runningSteps.size > 0 || (this.#openCalls > 0 && this.entries.hasChanged);
    if (!isProgressing) return false;
    this.stop();
    for (const step of this.runningSteps) step.stop(error, this.host.graceMs * CUT_OFF_GRACE_SHARE);
    this.abortHandler(error);
    return true;
  }

  /** Adds to the error of a timeout that fails the attempt, because the handler's further calls then never run. */
  explainTimeout(error: TaskError): TaskError {
    const isUndoing = this.undoesFor !== undefined || this.collectsUndos;
    if (isUndoing || this.#handlerEnd !== undefined) return error;
    return { ...error, message: error.message + ABANDONED_NOTE };
  }

  /** Lets the branches that the handler has not awaited finish their work, or their clean-up. */
  async #onHandlerEnd(end: PassEnd): Promise<void> {
    const { journal, order } = this;
    this.#handlerEnd = end;
    if (this.collectsUndos) return;
    if (end.kind === 'threw' && !this.#isCancelled) {
      if (this.#openCalls === 0 || !this.#options.isFinal(end.error)) return this.#finish(end);
      this.#overOrHalted.abort();
      this.interruption.begin();
    }
    const dropped = end.kind === 'returned' && !this.#isCancelled ? this.#findDroppedSleep() : undefined;
    if (dropped !== undefined) return this.fail(dropped);
    this.#requiresWaits = !this.hasRaced;
    if (end.kind === 'returned' && !this.barrier.isOpen) await this.barrier.enter(this.over);
    // A cancellation that the handler has not noticed does not count: the task succeeds without its remaining open
    // waits.
    const isInterrupted = () => end.kind === 'threw' || this.interruption.isNoticeable;
    const isDone = () => (isInterrupted() ? this.#openCalls : this.#unfinishedCalls) === 0;
    do {
      await order.until(isDone);
      if (this.#rejections.hasAny) await this.suspender.work(() => journal.wait({ until: journal.now() }));
    } while (!isDone());
    const unobserved = end.kind === 'returned' ? this.#rejections.findUnobserved(isFailure) : undefined;
    this.#finish(unobserved === undefined ? end : { kind: 'threw', error: unobserved.error });
  }

  /** A sleep that code awaits, and that no outcome can have beaten, belongs to a branch that the handler has forgotten. */
  #findDroppedSleep(): MisuseError | undefined {
    for (const [name, { promise, after }] of this.sleeps) {
      if (!promise.isObserved || promise.isRaced || after < this.order.lastDelivered) continue;
      const advice = 'Await that branch. If the sleep is a time limit, use context.race().';
      return misuse(
        'step_invalid',
        `The handler has returned while a branch awaits the sleep ${quoteValue(name)}. ${advice}`,
      );
    }
    return undefined;
  }

  #finish(end: PassEnd): void {
    // An aborted attempt reports the abort, so its deferral never takes effect.
    if (!this.over.aborted && !this.#options.attemptSignal.aborted)
      this.#isDeferred = end.kind === 'suspended' && this.#deferral !== undefined;
    this.#end.resolve(end);
    this.#over.abort();
    this.#overOrHalted.abort();
    this.order.close();
  }
}

function ignore(): void {}

/**
 * Whether an error that the handler never awaited fails the task. A cancelled call does not, and neither does a failed
 * child, whose own status reports the failure.
 */
function isFailure(error: unknown): boolean {
  return !(error instanceof ReeveError && (error.code === ABORTED.code || error.facts.status !== undefined));
}
