import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { StepFailedError } from '@reeve/sdk/handlers';
import { quoteValue, ReeveError } from '@reeve/sdk/in-handler';
import type { JournalEntry, ReplayPosition, TaskError, WakeConditions } from '@reeve/tasks';
import { type EarlierRuns, findEarlierRuns, isInherited, toNextPosition } from '@reeve/tasks/journal';
import { abortError, toAbortReason, toFailure } from '../attempt/attempt-result.ts';
import { LazyAbort, type LazySignal } from '../attempt/lazy-abort.ts';
import { AttemptError } from '../handler/failed-attempt.ts';
import type { AttemptHost } from '../handler/running-attempt.ts';
import { ABANDONED_NOTE, describeCleanUpCause } from './abandonment.ts';
import { RESERVED_PREFIX } from './arguments.ts';
import type { Call } from './call.ts';
import { CallHistory } from './call-history.ts';
import type { CodeIdentity } from './code-identity.ts';
import { ABORTED, DurableWaits } from './durable-waits.ts';
import { FiredTimers } from './fired-timers.ts';
import type { Gate } from './gate.ts';
import { HandlerTimers } from './handler-timers.ts';
import { Interruption } from './interruption.ts';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import { LooseOutcomes } from './loose-outcomes.ts';
import { MisuseError, misuse } from './misuse-error.ts';
import { OpenBlock } from './open-block.ts';
import { OrderLog } from './order-log.ts';
import { OutcomeOrder } from './outcome-order.ts';
import type { PastCall } from './past-call.ts';
import { PendingChanges } from './pending-changes.ts';
import { Rejections, WatchedPromise } from './rejections.ts';
import { RepeatedCleanUps } from './repeated-clean-ups.ts';
import { runThen } from './run-then.ts';
import { listSkipped, recordSkipped } from './skipped-outcomes.ts';
import { StepAdmission } from './step-admission.ts';
import { type StepEnd, StepExecution } from './step-execution.ts';
import { Suspender } from './suspender.ts';
import { pauseForRepeatedTimers } from './timer-pauses.ts';
import type { Interest } from './wait-promise.ts';

/** How one pass through a durable handler ended. `failed`: with an error that the handler did not get to catch. */
export type ReplayEnd =
  | { readonly kind: 'returned'; readonly value: unknown }
  | { readonly kind: 'threw' | 'failed'; readonly error: unknown }
  | { readonly kind: 'suspended'; readonly conditions: WakeConditions };

/** How a pass waits for the handler's own code. */
export interface Pace {
  /** Calls back when all pending promise callbacks have run, and those that they cause. */
  afterMicrotasks(callback: () => void): void;
  /** Gives code outside steps up to `ms` to make progress. Resolves early if `signal` is aborted. */
  pause(ms: number, signal: AbortSignal): Promise<void>;
  /** Whether a timer that the attempt sets now, outside steps, may be the handler's. Without it, no timer is watched. */
  readonly isHandlerCode?: (() => boolean) | undefined;
  /** Wrap the handler and the function of each step, so that a virtual clock can tell when they are busy. */
  runHandler?(run: () => unknown): unknown;
  runStep?(step: Pick<StepExecution, 'name' | 'ended'>, run: () => unknown): unknown;
}

export interface ReplayOptions {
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
  readonly createGate?: ((replay: Replay) => Gate | undefined) | undefined;
  readonly identity: CodeIdentity;
  /** Set if this pass runs the `undo` functions that the other one has collected. */
  readonly undoesFor?: Replay | undefined;
  /** Set if the pass retraces a cancelled task, whose other branches continue after the handler has thrown. */
  readonly wasCancelled?: boolean | undefined;
  /** Set if the pass collects `undo` functions. It requires a closed gate, which ends the pass. */
  readonly undoSearch?: UndoSearch | undefined;
}

/** Recorded steps take no time in a replay, but timers and I/O do. One branch may thus end before another has reached its step. */
interface UndoSearch {
  /** Whether the handler has yet to reach a step that has to be undone. */
  readonly isOpen: () => boolean;
  /** How long the pass waits for those steps, in addition to its usual pauses. */
  readonly waitMs: number;
}

/** The share of the grace period for a step that the task's timeout cuts off. The rest is for recording its failure. */
const CUT_OFF_GRACE_SHARE = 0.5;

const STUCK_STEP_MS = 30_000;

const LONG_TIMER_WARNING =
  'The task is suspended while a timer that its handler has set outside steps is pending. That timer does not wake the task, and starts again in the next replay. Use context.sleep() for the delay, or clear the timer if nothing awaits it.';

/**
 * One pass through a durable handler, from the top until it returns or is suspended. It holds the rules that all calls of
 * the context share.
 */
export class Replay {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly host: AttemptHost;
  readonly pace: Pace;
  readonly onCall: ReplayOptions['onCall'];
  readonly warn: ReplayOptions['warn'];
  readonly timers: HandlerTimers;
  readonly suspender: Suspender;
  readonly orderLog: OrderLog;
  readonly order: OutcomeOrder;
  readonly waits: DurableWaits;
  readonly gate: Gate | undefined;
  readonly pendingChanges: PendingChanges | undefined;
  readonly undoesFor: Replay | undefined;
  /** Present after a manual retry that has inherited a clean-up, a caught failure, a step to undo or outcomes that followed an undone one. */
  readonly earlierRuns: EarlierRuns | undefined;
  readonly repeatedCleanUps: RepeatedCleanUps | undefined;
  readonly history = new CallHistory();
  readonly interruption: Interruption = new Interruption(this);
  readonly admission: StepAdmission = new StepAdmission(this);
  readonly openBlock: OpenBlock = new OpenBlock(this);
  readonly runningSteps = new Set<StepExecution>();
  /** The names of the steps that a cancellation does not interrupt, while they run or wait for a retry. */
  readonly protectedSteps = new Set<string>();
  readonly #options: ReplayOptions;
  readonly #firedTimers: FiredTimers;
  readonly #names = new Set<string>();
  readonly #rejections = new Rejections();
  readonly #end = deferred<ReplayEnd>();
  readonly #over = new LazyAbort();
  readonly #overOrCancelled = new LazyAbort();
  readonly #handlerAbort = new LazyAbort();
  readonly #closed = new LazyAbort();
  readonly #searchUntil: number;
  #handlerEnd: ReplayEnd | undefined;
  /** The error with which the pass ends once it has stopped looking for steps to undo. */
  #postponedEnd: ReplayEnd | undefined;
  #stuckStep: Promise<void> | undefined;
  #output: ReplayPosition = { outcome: 0, write: 0 };
  #calls = 0;
  #openCalls = 0;
  /** The open calls that have to finish before the task can succeed. */
  #requiredCalls = 0;
  /** Those of them that are signal waits. One that has lost a race never ends. */
  readonly #requiredSignalWaits = new Set<Interest>();
  /** Whether a call has ended while another was open. Until then, no branch can have lost a race. */
  #hasRaced = false;
  #betweenCallsSince: number | undefined;
  #requiresWaits = false;
  #isHandingOver = false;
  #deferral: { readonly end: ReplayEnd; readonly dueAt: number } | undefined;
  #isDeferred = false;
  #unsupportedChange: string | undefined;
  #isCancelled = false;
  #isAbandoned = false;
  /** Whether a call was a misuse, or has ended after the pass. The handler waits for its outcome for ever, as for an open call. */
  #hasWithheldOutcome = false;
  #leaveTimer: NodeJS.Timeout | undefined;
  #limits = { dueMs: Number.POSITIVE_INFINITY, isExempt: false };

  constructor(options: ReplayOptions) {
    const { journal, entries, timeoutAt, pace, onIdle } = options;
    this.#options = options;
    this.journal = journal;
    this.entries = entries;
    this.host = options.host;
    this.pace = pace;
    this.onCall = options.onCall;
    this.warn = options.warn;
    this.orderLog = new OrderLog(entries, journal);
    this.undoesFor = options.undoesFor;
    this.earlierRuns = findEarlierRuns(entries.all);
    this.repeatedCleanUps = this.earlierRuns && new RepeatedCleanUps(this, this.earlierRuns);
    this.order = new OutcomeOrder({
      recorded: [...entries.all.flatMap(({ order }) => order ?? []), ...this.orderLog.numbers],
      skipped: listSkipped(entries),
      loose: this.earlierRuns && new LooseOutcomes(entries, journal, this.earlierRuns),
      inBackground: (write) => this.#inBackground(write),
      onSkip: (numbers) => this.#recordSkipped(numbers),
      afterMicrotasks: pace.afterMicrotasks,
      pause: (signal) => this.suspender.work(() => pauseForRepeatedTimers(this, signal)),
    });
    this.#firedTimers = new FiredTimers(entries);
    const hasOpenCalls = () => this.#openCalls > 0;
    this.timers = new HandlerTimers({ journal, timeoutAt, fired: this.#firedTimers, order: this.order, hasOpenCalls });
    this.suspender = new Suspender({
      journal,
      timeoutAt,
      onSuspend: (conditions) => this.#suspend(conditions),
      timers: this.timers,
      runsUserCode: true,
      onIdle,
      permits: this.admission,
    });
    this.#searchUntil = options.undoSearch ? journal.now() + this.suspender.limit(options.undoSearch.waitMs) : 0;
    this.waits = new DurableWaits(this);
    this.gate = options.createGate?.(this);
    this.pendingChanges = PendingChanges.create(this, options.identity);
  }

  /** Aborted when the pass has ended. */
  get over(): LazySignal {
    return this.#over;
  }

  get overOrCancelled(): LazySignal {
    return this.#overOrCancelled;
  }

  /** `context.signal`. A cancellation aborts it at the same point of every replay. */
  get handlerSignal(): LazySignal {
    return this.#handlerAbort;
  }

  get calls(): number {
    return this.#calls;
  }

  get openCalls(): number {
    return this.#openCalls;
  }

  /** When the handler received its last outcome, if other calls are open and it has neither made a new one nor ended. */
  get betweenCallsSince(): number | undefined {
    return this.#handlerEnd === undefined ? this.#betweenCallsSince : undefined;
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
    return this.#unsupportedChange ?? this.gate?.missingChange;
  }

  /** Whether the handler is still running, and has yet to repeat a step or wait of this run. */
  get isBehindJournal(): boolean {
    const isAhead = (entry: JournalEntry) =>
      !entry.name.startsWith(RESERVED_PREFIX) && !this.hasClaimed(entry.name) && !isInherited(entry, this.earlierRuns);
    return this.#handlerEnd === undefined && this.entries.all.some(isAhead);
  }

  hasClaimed(name: string): boolean {
    return this.#names.has(name);
  }

  /** Resolves when the pass has ended and the steps in flight are recorded. */
  async run(handler: () => unknown): Promise<ReplayEnd> {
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
    void (async () => (this.pace.runHandler ?? call)(handler))().then(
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
    if (!this.#isHandingOver && this.missingChange === undefined) void this.waits.closeUnreached();
    this.openBlock.close();
    // When a draining worker suspends a pass with a closed gate or a pending timer, resume at once: the call behind
    // either is missing from `conditions`, so nothing would wake the task for it.
    if (this.#isHandingOver && (this.gate?.isOpen === false || this.timers.isPending)) return this.stop();
    if (this.timers.hasAny) this.warn(LONG_TIMER_WARNING);
    this.#finish({ kind: 'suspended', conditions });
  }

  #cancel(): void {
    this.#isCancelled = true;
    this.#overOrCancelled.abort();
    this.interruption.begin();
  }

  /** Interrupts the handler as a cancellation does, so that it cleans up. The task then fails with `error`. */
  reachLimit(error: TaskError): void {
    if (this.isCleaningUp || this.over.aborted) return;
    this.#inBackground(() => this.interruption.recordLimit(error));
    this.#cancel();
  }

  /**
   * Records the outcomes that this code never reaches. While a `changed()` call is missing it waits, because old code
   * skips the steps of the new branch although they still exist.
   */
  #recordSkipped(numbers: readonly number[]): void {
    const record = () => this.#inBackground(() => recordSkipped(this.entries, { numbers, now: this.journal.now() }));
    if (this.gate?.missingChange === undefined) record();
    else void this.gate.confirmed?.then(record);
  }

  /** Records the timers that have led to a call, before its outcome. In a drain, they may be the timeouts of held steps. */
  #recordTimers(): void {
    this.timers.noteCall();
    if (this.#firedTimers.hasChanged && !this.over.aborted && !this.#isHandingOver)
      this.#inBackground(() => this.#firedTimers.record(this.journal.now()));
  }

  #inBackground(write: () => Promise<void>): void {
    this.suspender.work(write).catch((error: unknown) => this.fail(error));
  }

  /**
   * Runs one call of the context. The task cannot succeed while `work` is open. A `wait` that is open at the end is dropped,
   * because it may have lost a race.
   */
  track<T>(kind: 'work' | 'wait', run: (call: Call) => Promise<T>, interest?: Interest): Promise<T> {
    const required = kind === 'work' || this.#requiresWaits ? 1 : 0;
    clearTimeout(this.#leaveTimer);
    this.#recordTimers();
    this.#calls += 1;
    this.#openCalls += 1;
    this.#requiredCalls += required;
    this.#betweenCallsSince = undefined;
    const opened = { index: this.#calls, isCancellable: !this.isCleaningUp };
    const runWithinLimits = () => runThen(() => run(opened), ignore).catch((error) => this.#holdAtLimit(opened, error));
    if (required === 0) return runThen(runWithinLimits, this.#closeCall);
    if (interest === undefined) return runThen(runWithinLimits, this.#closeRequiredCall);
    this.#requiredSignalWaits.add(interest);
    return runThen(runWithinLimits, () => {
      this.#requiredSignalWaits.delete(interest);
      this.#closeRequiredCall();
    });
  }

  #holdAtLimit(call: Call, error: unknown): Promise<never> {
    if (!(error instanceof MisuseError && error.code === 'step_limit' && call.isCancellable)) throw error;
    this.reachLimit({ code: error.code, message: error.message });
    return this.interruption.hold(call);
  }

  readonly #closeCall = (): void => {
    this.#openCalls -= 1;
    this.#hasWithheldOutcome ||= this.over.aborted;
    this.#hasRaced ||= this.#openCalls > 0;
    this.#betweenCallsSince = this.#openCalls > 0 ? this.journal.now() : undefined;
    this.timers.noteOutcome();
    this.waits.losers.schedule();
    this.order.notify();
  };

  readonly #closeRequiredCall = (): void => {
    this.#requiredCalls -= 1;
    this.#closeCall();
  };

  /** The promise that the handler gets for an outcome. Misuse ends the pass, and the promise never settles. */
  expose<T>(outcome: Promise<T>, past: PastCall = this.history.begin(), Exposed = WatchedPromise<T>): Promise<T> {
    let isAwaitedByStep = false;
    let withheld: (() => void) | undefined;
    // Once the pass has ended, outcomes are no longer ordered, so they are withheld from the handler. A running step
    // that awaits one still gets it, because the pass waits for that step.
    const deliver = (settle: () => void) => {
      if (!this.over.aborted || isAwaitedByStep) return settle();
      withheld = settle;
      if (this.runningSteps.size > 0) void this.#awaitStuckStep().then(() => this.runningSteps.size > 0 && settle());
    };
    const promise: WatchedPromise<T> = new Exposed((resolve, reject) => {
      const fail = (error: unknown) => {
        this.history.end(past, { error, isAwaited: promise.isAwaited });
        this.#rejections.add(promise, error);
        reject(error);
      };
      const succeed = (value: T) => {
        this.history.end(past);
        resolve(value);
      };
      outcome.then(
        (value) => deliver(() => succeed(value)),
        (error: unknown) => {
          this.#hasWithheldOutcome ||= error instanceof MisuseError;
          if (error instanceof MisuseError) this.fail(error);
          else if (!this.over.aborted || error instanceof StepFailedError) deliver(() => fail(error));
        },
      );
    });
    promise.onObserve = () => {
      if (StepExecution.findCaller(this) === undefined) return;
      isAwaitedByStep = true;
      withheld?.();
    };
    return promise;
  }

  /**
   * Resolves when steps have run so long after the end of the pass that they may be stuck on a withheld outcome.
   * `onObserve` misses a step that awaits it through a promise that the handler has derived.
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

  /** Gives the handler's code outside steps a moment, and at least `minMs`. */
  pause(signal: AbortSignal, minMs = 0): Promise<void> {
    const searchMs = this.#options.undoSearch?.isOpen() === true ? this.#searchUntil - this.journal.now() : 0;
    return this.pace.pause(Math.max(minMs, searchMs, this.suspender.idleMs), signal);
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
    this.#names.add(name);
    this.onCall?.(name);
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
    if (error instanceof MisuseError) this.#finishAfterSearch({ kind: 'failed', error });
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
    if (this.#postponedEnd !== undefined) return this.#finish(this.#postponedEnd);
    this.#finish({ kind: 'suspended', conditions: { until } });
  }

  #toDueSuspension(): ReplayEnd {
    return { kind: 'suspended', conditions: { until: this.journal.now() } };
  }

  /** Ends the pass, because this code has deleted the task's branch of a change, or cannot read a recorded value. */
  leaveToOtherCode(change: string): void {
    this.#unsupportedChange = change;
    this.stop();
  }

  abortHandler(error: TaskError): void {
    this.#handlerAbort.abort(toAbortReason(error));
  }

  /**
   * Call it after the pass has ended. The handler may be in a timer or I/O, and will then stop at its next call. So it is
   * abandoned only if it misses the deadline for that call. The attempt does not wait for that.
   */
  leaveHandler(): void {
    // An HTTP worker reports a hang itself, and the timer would only keep the pass in memory.
    if (!this.#isOutsideSteps || this.pace.isHandlerCode === undefined) return;
    const waitMs = Math.max(0, this.timers.leftMs) + this.host.graceMs;
    this.#leaveTimer = setTimeout(() => this.#reportAbandoned(), waitMs).unref();
  }

  get #isOutsideSteps(): boolean {
    return this.#handlerEnd === undefined && this.#openCalls === 0 && !this.#hasWithheldOutcome;
  }

  /** Reports a handler that is still running outside its steps, so that its process is not used again. */
  #reportAbandoned(): void {
    if (this.#isAbandoned || !this.#isOutsideSteps) return;
    this.#isAbandoned = true;
    this.host.onAbandon();
  }

  /** Ends the pass of a cancelled task whose handler hangs outside its steps. */
  abandonHandler(): void {
    const end = this.#postponedEnd ?? this.#handlerEnd;
    if (end !== undefined) return this.#finish(end);
    this.#reportAbandoned();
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
    const isUndoing = this.undoesFor !== undefined || this.#options.undoSearch !== undefined;
    if (isUndoing || this.#handlerEnd !== undefined) return error;
    return { ...error, message: error.message + describeCleanUpCause(this.history) + ABANDONED_NOTE };
  }

  /** Lets the branches that the handler has not awaited finish their work, or their clean-up. */
  async #onHandlerEnd(end: ReplayEnd): Promise<void> {
    const { journal, order } = this;
    this.#handlerEnd = end;
    clearTimeout(this.#leaveTimer);
    if (end.kind === 'threw' && !this.#isCancelled && this.#options.wasCancelled !== true)
      return this.#finishAfterSearch(end);
    this.#requiresWaits = !this.#hasRaced;
    if (end.kind === 'returned' && this.gate?.isOpen === false) await this.gate.enter();
    // A cancellation that the handler has not noticed does not count: the task succeeds without its remaining open
    // waits.
    const isInterrupted = () => end.kind === 'threw' || this.interruption.isNoticeable;
    const isDone = () => (isInterrupted() ? this.#openCalls : this.#unfinishedCalls) === 0;
    do {
      await order.until(isDone);
      if (this.#rejections.hasAny) await this.suspender.work(() => journal.wait({ until: journal.now() }));
    } while (!isDone());
    const unobserved = end.kind === 'returned' ? this.#rejections.findUnobserved(isFailure) : undefined;
    this.#finishAfterSearch(unobserved === undefined ? end : { kind: 'threw', error: unobserved.error });
  }

  /** Ends the pass. If another branch may still reach a step to undo, the gate does so when it has, or is stuck. */
  #finishAfterSearch(end: ReplayEnd): void {
    if (this.over.aborted || this.#options.undoSearch?.isOpen() !== true) return this.#finish(end);
    this.#postponedEnd ??= end;
    void this.gate?.enter();
  }

  #finish(end: ReplayEnd): void {
    // An aborted attempt reports the abort, so its deferral never takes effect.
    if (!this.over.aborted && !this.#options.attemptSignal.aborted)
      this.#isDeferred = end.kind === 'suspended' && this.#deferral !== undefined;
    this.#end.resolve(end);
    this.#over.abort();
    this.#overOrCancelled.abort();
    this.order.close();
    this.timers.close();
  }
}

function ignore(): void {}

function call(run: () => unknown): unknown {
  return run();
}

/**
 * Whether an error that the handler never awaited fails the task. A cancelled call does not, and neither does a failed
 * child, whose own status reports the failure.
 */
function isFailure(error: unknown): boolean {
  return !(error instanceof ReeveError && (error.code === ABORTED.code || error.facts.status !== undefined));
}
