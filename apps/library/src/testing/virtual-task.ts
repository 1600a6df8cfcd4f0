import { type AttemptResult, UndoTracker } from '@reeve/execution/pool';
import type { Journal, LoadedJournal, Pace, ReplayHooks, RunningAttempt } from '@reeve/execution/runtime';
import { type JournalEntry, type OpenWait, ReeveError, type TaskId, type WakeConditions } from '@reeve/sdk';
import { decideWait, isOpenWait, listOutrunWaits, type WaitTerms } from '@reeve/tasks/waits';
import type { ChildAnswers } from './child-answers.ts';
import type { RejectedSignal, RunDurableOptions, StepCharge } from './durable-run-types.ts';
import type { StepProbe } from './step-probe.ts';
import { awaitClockChange, VirtualTime } from './virtual-time.ts';

type Pass = Parameters<NonNullable<ReplayHooks['onPass']>>[0];

/** A handler that loops for ever would hang its test. */
const RESTARTS_MAX = 10_000;

/** One write to the journal: the `nth` for the entry `name`. */
export interface JournalWrite {
  readonly name: string;
  readonly nth: number;
}

/** A crash of the worker, right before or right after a write. */
export interface Crash extends JournalWrite {
  readonly when: 'before' | 'after';
}

export interface VirtualTaskOptions extends Omit<RunDurableOptions, 'crashTest'> {
  readonly taskId: TaskId;
  readonly startedAt: number;
  readonly retry: LoadedJournal['retry'];
  readonly childAnswers: ChildAnswers;
  /** The payloads of the restarts that precede `steps`. */
  readonly restarts?: readonly unknown[] | undefined;
  readonly crash?: Crash | undefined;
  /** Watches the step of `crash`. */
  readonly probe?: StepProbe | undefined;
}

/** The journal of a durable handler under test, in memory and in virtual time. */
export class VirtualTask implements ReplayHooks {
  readonly writes: JournalWrite[] = [];
  readonly charges: StepCharge[] = [];
  /** For each attempt since the last restart, the steps, waits and children that the handler reached. */
  calls: string[][] = [];
  /** The `calls` of each run that has ended with a restart. */
  readonly earlierCalls: string[][][] = [];
  /** The payload of each restart. */
  readonly restarts: unknown[];
  /** Set when the task is suspended and nothing will resume it. */
  waitingFor: WakeConditions | undefined;
  readonly #options: VirtualTaskOptions;
  readonly #entries: Map<string, JournalEntry>;
  readonly #writeCounts = new Map<string, number>();
  /** When each wait was last opened, unless that was in an earlier run. */
  readonly #openedAt = new Map<string, number>();
  readonly #time: VirtualTime;
  readonly #cancellation = new AbortController();
  #pass: Pass | undefined;
  /** The number of running steps. */
  #running = 0;
  #interruption: WakeConditions | 'crash' | undefined;
  #next: { readonly payload: unknown } | undefined;

  constructor(options: VirtualTaskOptions) {
    const { steps = [], childAnswers } = options;
    this.#options = options;
    this.restarts = [...(options.restarts ?? [])];
    this.#entries = new Map(steps.map((entry) => [entry.name, copy(entry)]));
    const isRunning = () => this.#pass !== undefined;
    const isBusy = () => this.#running > 0 || childAnswers.isBusy || this.#pass?.isOutsideSteps === true;
    const findOpenWait = (name: string) => this.#findOpenWait(name);
    const hooks = { isBusy, isRunning, findOpenWait, listEntries: () => this.#entries.values() };
    this.#time = new VirtualTime({ ...options, ...hooks, onCancel: () => this.cancel() });
    childAnswers.onIdle = () => this.#time.tick();
  }

  get now(): number {
    return this.waitingFor === undefined ? this.#time.now : this.#time.endedAt;
  }

  get steps(): readonly JournalEntry[] {
    return copy([...this.#entries.values()]);
  }

  get rejectedSignals(): readonly RejectedSignal[] {
    return this.#time.listRejected(this.waitingFor === undefined ? Number.POSITIVE_INFINITY : this.now);
  }

  get isCancelled(): boolean {
    return this.#cancellation.signal.aborted;
  }

  readonly onCall = (name: string): void => void this.calls.at(-1)?.push(name);

  readonly pace: Pace = {
    afterMicrotasks: (callback) => this.#time.afterTurn(callback),
    pause: (ms, signal) => this.#time.pause(ms, signal),
    runStep: ({ name, ended }, run) => {
      const { crash, probe } = this.#options;
      const pass = this.#pass;
      this.#running += 1;
      this.#time.tick();
      void ended.then(() => {
        if (this.#pass === pass) this.#running -= 1;
        this.#time.tick();
      });
      return crash?.name === name && probe !== undefined ? probe.run(run) : run();
    },
  };

  onPass(pass: Pass): void {
    this.#pass = pass;
    this.#running = 0;
    // A handler may await `context.signal` before its first call, so nothing else would start the clock.
    this.#time.tick();
  }

  cancel(): void {
    this.#cancellation.abort();
    this.#options.childAnswers.cancelRunning();
  }

  openJournal(attempt: RunningAttempt): Journal {
    this.calls.push([]);
    // Given steps may stem from other code.
    const isNew = this.#options.steps === undefined || this.earlierCalls.length > 0;
    const whileOwned = async <T>(call: () => T): Promise<T> => {
      const value = attempt.ended ? undefined : call();
      return attempt.ended ? new Promise<never>(() => {}) : (value as T);
    };
    return {
      cancellation: this.#cancellation.signal,
      now: () => this.now,
      load: async () => ({
        isNew,
        entries: this.steps,
        run: this.restarts.length,
        restarts: this.restarts.length,
        retry: this.#options.retry,
      }),
      record: (entry) => whileOwned(() => this.#write(attempt, entry)),
      receive: (entry, terms = {}) => whileOwned(() => this.#receive(attempt, entry, terms)),
      findSignalTime: async ({ name, signals = [] }) => {
        const { answer, signals: pending } = this.#time.readInbox(name, signals);
        return (answer ?? pending[0])?.sentAt;
      },
      wait: (conditions, signal) => whileOwned(() => this.#time.wait(conditions, signal)).then(() => {}),
      permits: {
        request: (limits) => ({
          id: this.charges.push(limits),
          granted: Promise.resolve(undefined),
          release: () => {},
        }),
        pause: async () => undefined,
        resume: () => {},
        hold: () => {},
      },
      prepareRestart: async (payload) => {
        this.#next = { payload };
      },
      suspend: (conditions) => this.#interrupt(attempt, conditions),
    };
  }

  /** Whether the task has ended, and only undoes its steps. */
  get isUndoing(): boolean {
    return this.#trackUndo().finalFailure !== undefined;
  }

  /** Returns the result that a worker would record for an attempt, or undefined if the task first undoes its steps. */
  undoFirst(ended: AttemptResult, { isFinal }: { readonly isFinal: boolean }): AttemptResult | undefined {
    const { result, entry } = this.#trackUndo().decide(ended, {
      isFinal,
      isCancelled: this.isCancelled,
      now: this.now,
    });
    if (entry === undefined) return result;
    this.#entries.set(entry.name, copy(entry));
    return undefined;
  }

  #trackUndo(): UndoTracker {
    const tracker = new UndoTracker();
    for (const entry of this.#entries.values()) tracker.observe(entry);
    return tracker;
  }

  /** Call it after each attempt. If it crashed or was suspended, advances to the next attempt and returns true. */
  async resume(): Promise<boolean> {
    const [interruption, next] = [this.#interruption, this.#next];
    this.#next = undefined;
    this.#interruption = undefined;
    this.#time.clearWaits();
    this.#pass = undefined;
    if (interruption === undefined) return false;
    if (interruption === 'crash') {
      this.#options.probe?.onCrash();
      await awaitClockChange();
      return true;
    }
    if (next !== undefined) {
      this.#restart(next.payload);
      return true;
    }
    if (interruption.missingChange !== undefined) {
      // No other code will take the task.
      this.waitingFor = interruption;
      return false;
    }
    const { childAnswers } = this.#options;
    const awaitsChild = interruption.anyOf !== undefined || interruption.allOf !== undefined;
    if (awaitsChild && !(childAnswers.hasRunning && this.#time.isScheduled(interruption))) await childAnswers.idle();
    else {
      if (awaitsChild) childAnswers.outwaitRunning();
      if (!this.#time.skipTo(interruption)) this.waitingFor = interruption;
    }
    return this.waitingFor === undefined;
  }

  #restart(payload: unknown): void {
    if (this.restarts.push(payload) > RESTARTS_MAX) {
      const advice = 'To test a loop that never ends, set "stopAfter" or "cancelAfter".';
      throw new ReeveError({ code: 'invalid_argument', advice }, `The handler has restarted ${RESTARTS_MAX} times.`);
    }
    this.#options.probe?.onRestart();
    this.earlierCalls.push(this.calls);
    this.calls = [];
    this.#entries.clear();
    this.#openedAt.clear();
    this.#options.childAnswers.beginRun(this.restarts.length);
  }

  #receive(attempt: RunningAttempt, entry: JournalEntry, { accepts, otherwise }: WaitTerms): JournalEntry | undefined {
    const { name, signals = [] } = entry;
    const decision = decideWait(entry, { ...this.#time.readInbox(name, accepts ?? signals), now: this.now, otherwise });
    if (decision === undefined) return undefined;
    const decided = copy(decision.decided);
    if (decided.state === 'pending' && this.#entries.get(name)?.closed) return decided;
    // A signal is consumed in the same write that records it.
    if (decision.consumed !== undefined && !this.#crashesAt(name, 'before'))
      this.#time.consume(decision.consumed.signal);
    this.#write(attempt, decided);
    return decided;
  }

  #findOpenWait(name: string): OpenWait | undefined {
    const entry = this.#entries.get(name);
    if (entry === undefined || !isOpenWait(entry)) return undefined;
    if (entry.race !== undefined && listOutrunWaits([...this.#entries.values()], () => false).has(name))
      return undefined;
    const { signals = [], wakeAt } = entry;
    const startedAt = this.#openedAt.get(name) ?? this.#options.startedAt;
    return { name, signals, startedAt, ...(wakeAt !== undefined && { timeoutAt: wakeAt }) };
  }

  #write(attempt: RunningAttempt, entry: JournalEntry): void {
    const { name } = entry;
    const [before, after] = [this.#crashesAt(name, 'before'), this.#crashesAt(name, 'after')];
    const nth = (this.#writeCounts.get(name) ?? 0) + 1;
    this.#writeCounts.set(name, nth);
    this.writes.push({ name, nth });
    if (!before && this.#findOpenWait(name) === undefined) this.#openedAt.set(name, this.now);
    if (!before) this.#entries.set(name, copy(entry));
    if (before || after) this.#interrupt(attempt, 'crash');
  }

  #crashesAt(name: string, when: Crash['when']): boolean {
    const { crash } = this.#options;
    return crash?.name === name && crash.when === when && crash.nth === (this.#writeCounts.get(name) ?? 0) + 1;
  }

  #interrupt(attempt: RunningAttempt, interruption: WakeConditions | 'crash'): void {
    // An attempt that has timed out fails with that error instead.
    if (!attempt.ended && !attempt.signal.aborted) this.#interruption = interruption;
    attempt.end({ kind: 'succeeded', result: undefined });
  }
}

function copy<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T;
}
