import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { deferred, findDurationAdvice, toDurationMs } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { WaitConditions } from '@reeve/execution/runtime';
import type { JournalEntry, OpenWait, WakeConditions } from '@reeve/sdk';
import { isSignalName, SIGNAL_NAME_RULE } from '@reeve/sdk-core/in-handler';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { findBareRefusal } from '@reeve/tasks/waits';
import type { RejectedSignal, RunDurableOptions, ScriptedSignal } from './durable-run-types.ts';

/** Captured on import, so that fake timers do not stop virtual time. */
const [realSetImmediate, realSetTimeout, realClearTimeout] = [setImmediate, setTimeout, clearTimeout];
const realNow = performance.now.bind(performance);

/** No test waits this long in real time, and Node.js's timers cannot wait much longer. */
const REAL_WAIT_MS_MAX = 86_400_000;

/** A scripted signal and the time at which it is sent. */
export interface SentSignal {
  readonly name: string;
  readonly payload: unknown;
  readonly wait: string | undefined;
  readonly id: string | undefined;
  /** Undefined for an answer that is sent as soon as its wait is open. */
  readonly at: number | undefined;
}

interface DeliverableSignal {
  readonly signal: SentSignal;
  readonly record: Pick<SentSignal, 'name' | 'payload'>;
  readonly sentAt: number;
}

interface Waiter {
  readonly conditions: WaitConditions;
  readonly resolve: () => void;
}

export interface VirtualTimeOptions extends Pick<RunDurableOptions, 'signals' | 'cancelAfter' | 'stopAfter'> {
  readonly startedAt: number;
  /**
   * Whether a step, a mock or other code under test is running. It takes no virtual time, but an event that is scheduled
   * meanwhile occurs if it runs for that long in real time.
   */
  readonly isBusy: () => boolean;
  /** Whether a pass through the handler has begun and not ended. */
  readonly isRunning: () => boolean;
  readonly onCancel: () => void;
  /** Returns the wait with this name if it is open. Its `startedAt` is when it was last opened. */
  readonly findOpenWait: (name: string) => OpenWait | undefined;
  readonly listEntries: () => Iterable<JournalEntry>;
}

/** The clock of a durable handler under test, and the events that the test has scheduled on it. */
export class VirtualTime {
  readonly #options: VirtualTimeOptions;
  readonly #signals: SentSignal[];
  /** The signals without `wait` whose time has not come, earliest first. */
  readonly #unsent: SentSignal[];
  /** The name and id of each of the others that was accepted. */
  readonly #receipts = new Set<string>();
  readonly #refused: RejectedSignal[] = [];
  readonly #stopAt: number;
  readonly #waiters = new Set<Waiter>();
  readonly #callbacks: (() => void)[] = [];
  readonly #pauses = new Set<() => void>();
  #realTimer: NodeJS.Timeout | undefined;
  #busySinceMs: number | undefined;
  #cancelAt: number;
  #now: number;
  #isTicking = false;

  /** @throws ReeveError `invalid_argument` */
  constructor(options: VirtualTimeOptions) {
    const { startedAt, signals = [], cancelAfter, stopAfter } = options;
    this.#options = options;
    this.#now = startedAt;
    if (!Array.isArray(signals)) throw invalidArgument(`The option signals must be a list. ${SIGNALS_EXAMPLE}`);
    this.#signals = signals.map((signal) => toSentSignal(signal, startedAt));
    this.#cancelAt = startedAt + toMs(cancelAfter, 'cancelAfter');
    this.#stopAt = startedAt + toMs(stopAfter, 'stopAfter');
    this.#unsent = this.#signals.filter(({ wait }) => wait === undefined).sort((a, b) => (a.at ?? 0) - (b.at ?? 0));
    this.#sendDue();
  }

  get now(): number {
    return this.#now;
  }

  /** The time at which the run ends. An attempt may linger past `stopAfter`. */
  get endedAt(): number {
    return Math.min(this.#now, this.#stopAt);
  }

  /** The answer to a wait, and the other signals with one of these names, as far as they have been sent. */
  readInbox(
    wait: string,
    names: readonly string[],
  ): { readonly answer: DeliverableSignal | undefined; readonly signals: readonly DeliverableSignal[] } {
    const sent = this.#listDeliverable({ signals: names, answerTo: wait }).filter(({ sentAt }) => sentAt <= this.#now);
    return {
      answer: sent.find(({ signal }) => signal.wait !== undefined),
      signals: sent.filter(({ signal }) => signal.wait === undefined),
    };
  }

  /** The refused signals, and the answers that no wait has received, except those that are scheduled after `until`. */
  listRejected(until: number): readonly RejectedSignal[] {
    const answers = this.#signals.flatMap(({ name, wait, at = 0 }) =>
      wait === undefined || at > until ? [] : { name, wait },
    );
    return [...this.#refused, ...answers];
  }

  consume(signal: SentSignal): void {
    this.#signals.splice(this.#signals.indexOf(signal), 1);
  }

  /** Waits within an attempt. Resolves in a later turn of the event loop, unless `signal` is aborted. */
  wait(conditions: WaitConditions, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const waiter = {
        conditions,
        resolve: () => {
          unsubscribe?.();
          this.#waiters.delete(waiter);
          resolve();
        },
      };
      const unsubscribe = signal && onAbort(signal, waiter.resolve);
      this.#waiters.add(waiter);
      this.tick();
    });
  }

  /** Drops the waits of an attempt that has ended. */
  clearWaits(): void {
    this.#waiters.clear();
    this.#busySinceMs = undefined;
    realClearTimeout(this.#realTimer);
  }

  /** Whether anything but a child can resume a task with these conditions. */
  isScheduled(conditions: WakeConditions): boolean {
    return Number.isFinite(Math.min(this.#findDueTime(conditions), this.#cancelAt, this.#stopAt));
  }

  /** Skips to the time at which a suspended task resumes. Returns false if that is never, or after `stopAfter`. */
  skipTo(conditions: WakeConditions): boolean {
    const at = Math.min(this.#findDueTime(conditions), this.#cancelAt);
    const resumes = Number.isFinite(at) && at <= this.#stopAt;
    if (resumes || Number.isFinite(this.#stopAt)) this.#advance(Math.min(at, this.#stopAt));
    return resumes;
  }

  /** Calls back in the next turn of the event loop. The clock stands still until then. */
  afterTurn(callback: () => void): void {
    this.#callbacks.push(callback);
    this.tick();
  }

  /** Resolves when the code under test is idle, after `ms` of real time at the latest. Takes no virtual time. */
  async pause(ms: number, signal: AbortSignal): Promise<void> {
    const { promise, resolve } = deferred();
    const timer = realSetTimeout(resolve, ms);
    const unsubscribe = onAbort(signal, resolve);
    this.#pauses.add(resolve);
    this.tick();
    await promise;
    this.#pauses.delete(resolve);
    realClearTimeout(timer);
    unsubscribe();
  }

  /** Ends the next wait in the next turn of the event loop. An attempt that only waits has a timer for its suspension. */
  tick(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    realSetImmediate(() => this.#onTick());
  }

  #onTick(): void {
    this.#isTicking = false;
    realClearTimeout(this.#realTimer);
    const { isBusy } = this.#options;
    const callbacks = this.#callbacks.splice(0);
    if (callbacks.length === 0 && !isBusy()) callbacks.push(...this.#pauses);
    for (const callback of callbacks) callback();
    if (callbacks.length > 0) return this.tick();
    const due = [...this.#waiters].map((waiter) => ({ waiter, at: this.#findDueTime(waiter.conditions) }));
    const [next] = due.sort((a, b) => a.at - b.at);
    const at = Math.min(next?.at ?? Number.POSITIVE_INFINITY, this.#cancelAt);
    const fire = () => {
      this.#busySinceMs = undefined;
      this.#advance(at);
      if (next !== undefined && next.at <= this.#now) next.waiter.resolve();
      this.tick();
    };
    // A handler that waits for nothing durable may be waiting for real I/O.
    if (at > this.#now && this.#options.isRunning() && (next === undefined || isBusy())) {
      this.#busySinceMs ??= realNow();
      const leftMs = at - this.#now - (realNow() - this.#busySinceMs);
      if (leftMs < REAL_WAIT_MS_MAX) this.#realTimer = realSetTimeout(fire, Math.max(0, leftMs));
    } else if (next !== undefined && Number.isFinite(next.at)) fire();
    else this.#busySinceMs = undefined;
  }

  #findDueTime({ until = Number.POSITIVE_INFINITY, ...conditions }: WaitConditions): number {
    return Math.min(until, this.#listDeliverable(conditions)[0]?.sentAt ?? until);
  }

  /** The signals that would end a wait with these conditions, oldest first, including those that are yet to be sent. */
  #listDeliverable({ signals = [], answerTo }: WaitConditions): readonly DeliverableSignal[] {
    const deliverable = this.#signals.flatMap((signal): DeliverableSignal[] => {
      const { name, payload, wait } = signal;
      const isWanted = wait === undefined || answerTo === undefined ? signals.includes(name) : wait === answerTo;
      const sentAt = isWanted ? this.#findAcceptTime(signal) : undefined;
      return sentAt === undefined ? [] : [{ signal, record: { name, payload }, sentAt }];
    });
    return deliverable.sort((a, b) => a.sentAt - b.sentAt);
  }

  /** Returns undefined for an answer whose wait is not open at its time. */
  #findAcceptTime({ name, wait, at }: SentSignal): number | undefined {
    if (wait === undefined) return at;
    const open = this.#options.findOpenWait(wait);
    if (open === undefined || !open.signals.includes(name)) return undefined;
    const { startedAt, timeoutAt = Number.POSITIVE_INFINITY } = open;
    const sentAt = at ?? startedAt;
    return startedAt <= sentAt && sentAt < timeoutAt ? sentAt : undefined;
  }

  /** The journal does not change while the clock advances, so it shows what each sender would have found. */
  #sendDue(): void {
    while ((this.#unsent[0]?.at ?? Number.POSITIVE_INFINITY) <= this.#now) {
      const signal = this.#unsent[0] as SentSignal;
      const { name, id } = signal;
      const receipt = JSON.stringify([name, id]);
      const isAccepted = !this.#receipts.has(receipt) && (id !== undefined || !this.#isLate(signal));
      this.#unsent.shift();
      if (isAccepted) this.#receipts.add(receipt);
      else this.consume(signal);
      if (!isAccepted && id === undefined) this.#refused.push({ name });
    }
  }

  #isLate({ name, at = 0 }: SentSignal): boolean {
    const isAnswered = ({ name: wait }: JournalEntry) => (this.readInbox(wait, []).answer?.sentAt ?? at + 1) <= at;
    const requests = [...this.#options.listEntries()]
      .filter(({ kind }) => kind === 'signal')
      .map((entry) => ({ entry, isOver: entry.state !== 'pending' || isAnswered(entry) }));
    const unsent = new Set(this.#unsent);
    const pending = this.#signals.flatMap((one) => (one.wait === undefined && !unsent.has(one) ? one.name : []));
    return findBareRefusal(name, { requests, pending }) !== undefined;
  }

  #advance(to: number): void {
    this.#now = Math.max(this.#now, to);
    this.#sendDue();
    if (this.#cancelAt > this.#now) return;
    this.#cancelAt = Number.POSITIVE_INFINITY;
    this.#options.onCancel();
  }
}

/** Waits until `Date.now()` has another value, so that a clock read outside steps shows. */
export function awaitClockChange(): Promise<void> {
  return new Promise((resolve) => realSetTimeout(resolve, 2));
}

const SIGNALS_EXAMPLE = "Example: signals: [{ name: 'approve', payload: { by: 'ada' }, after: '2d' }].";

function toSentSignal(signal: ScriptedSignal, startedAt: number): SentSignal {
  const { name, payload, wait, id, after = wait === undefined ? 0 : undefined } = signal;
  if (!isSignalName(name)) {
    throw invalidArgument(`Invalid signal name ${quoteValue(name)}. Use ${SIGNAL_NAME_RULE}. ${SIGNALS_EXAMPLE}`);
  }
  if (wait !== undefined && (typeof wait !== 'string' || wait === ''))
    throw invalidArgument(
      `Invalid wait ${quoteValue(wait)} in signal "${name}". Use the name of a waitForSignal() call.`,
    );
  if (id !== undefined && (typeof id !== 'string' || id === ''))
    throw invalidArgument(`Invalid id ${quoteValue(id)} in signal "${name}". Use a non-empty string.`);
  const at = after === undefined ? undefined : startedAt + toMs(after, `"after" of signal "${name}"`);
  return { name, payload, wait, id, at };
}

function toMs(duration: unknown, name: string): number {
  if (duration === undefined) return Number.POSITIVE_INFINITY;
  const ms = toDurationMs(duration);
  if (ms !== undefined && ms >= 0) return ms;
  const advice = findDurationAdvice(duration) ?? "Use milliseconds, or a duration such as '30s' or '3d'.";
  throw invalidArgument(`Invalid ${name}: ${quoteValue(duration)}. ${advice}`);
}
