import { setImmediate } from 'node:timers';
import { parseDurationMs } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { ReeveError, type WakeConditions } from '@reeve/sdk';
import { isSignalName, quoteValue, SIGNAL_NAME_RULE } from '@reeve/sdk/in-handler';
import type { RunDurableOptions, ScriptedSignal } from './durable-run-types.ts';

/** Captured on import, so that fake timers do not stop virtual time. */
const realSetImmediate = setImmediate;

/** A running attempt sees the clock advance by at most this much at once. It suspends before a longer wait. */
const ADVANCE_MS_MAX = 2_000;

/** A scripted signal and the time at which it is sent. */
export interface SentSignal {
  readonly name: string;
  readonly payload: unknown;
  readonly at: number;
}

interface Waiter {
  readonly conditions: WakeConditions;
  readonly resolve: () => void;
}

export interface VirtualTimeOptions extends Pick<RunDurableOptions, 'signals' | 'cancelAfter' | 'stopAfter'> {
  readonly startedAt: number;
  /** The clock stands still while this is true, so that mocks of child tasks take no virtual time. */
  readonly isHeld: () => boolean;
  readonly onCancel: () => void;
}

/** The clock of a durable handler under test, and the events that the test has scheduled on it. */
export class VirtualTime {
  readonly #options: VirtualTimeOptions;
  readonly #signals: SentSignal[];
  readonly #stopAt: number;
  readonly #waiters = new Set<Waiter>();
  #cancelAt: number;
  #now: number;
  #isTicking = false;

  /** @throws ReeveError `invalid_argument` */
  constructor(options: VirtualTimeOptions) {
    const { startedAt, signals = [], cancelAfter, stopAfter } = options;
    this.#options = options;
    this.#now = startedAt;
    if (!Array.isArray(signals)) throw invalid(`The option signals must be a list. ${SIGNALS_EXAMPLE}`);
    this.#signals = signals.map((signal) => toSentSignal(signal, startedAt)).sort((a, b) => a.at - b.at);
    this.#cancelAt = startedAt + toMs(cancelAfter, 'cancelAfter');
    this.#stopAt = startedAt + toMs(stopAfter, 'stopAfter');
  }

  get now(): number {
    return this.#now;
  }

  /** The oldest signal with one of these names that has been sent, and was sent before `timeoutAt`. */
  findSignal(names: readonly string[], timeoutAt: number): SentSignal | undefined {
    return this.#signals.find(({ name, at }) => names.includes(name) && at <= this.#now && at < timeoutAt);
  }

  consume(signal: SentSignal): void {
    this.#signals.splice(this.#signals.indexOf(signal), 1);
  }

  /** Waits within an attempt. Resolves in a later turn of the event loop, unless `signal` is aborted. */
  wait(conditions: WakeConditions, signal: AbortSignal | undefined): Promise<void> {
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
  }

  /** Skips to the time at which a suspended task resumes. Returns false if that is never, or after `stopAfter`. */
  skipTo(conditions: WakeConditions): boolean {
    const at = Math.min(this.#findDueTime(conditions), this.#cancelAt);
    const resumes = Number.isFinite(at) && at <= this.#stopAt;
    if (resumes || Number.isFinite(this.#stopAt)) this.#advance(Math.min(at, this.#stopAt));
    return resumes;
  }

  /** Ends the next wait in the next turn of the event loop, if it is due soon. */
  tick(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    realSetImmediate(() => {
      this.#isTicking = false;
      const due = [...this.#waiters].map((waiter) => ({ waiter, at: this.#findDueTime(waiter.conditions) }));
      const [next] = due.sort((a, b) => a.at - b.at);
      const limit = this.#options.isHeld() ? this.#now : this.#now + ADVANCE_MS_MAX;
      if (next === undefined || next.at > limit) return;
      this.#advance(Math.min(next.at, this.#cancelAt));
      if (next.at <= this.#now) next.waiter.resolve();
      this.tick();
    });
  }

  #findDueTime({ until = Number.POSITIVE_INFINITY, signals = [] }: WakeConditions): number {
    return Math.min(until, this.#signals.find(({ name }) => signals.includes(name))?.at ?? until);
  }

  #advance(to: number): void {
    this.#now = Math.max(this.#now, to);
    if (this.#cancelAt > this.#now) return;
    this.#cancelAt = Number.POSITIVE_INFINITY;
    this.#options.onCancel();
  }
}

const SIGNALS_EXAMPLE = "Example: signals: [{ name: 'approve', payload: { by: 'ada' }, after: '2d' }].";

function toSentSignal(signal: ScriptedSignal, startedAt: number): SentSignal {
  const { name, payload, after = 0, ...others } = typeof signal === 'object' ? { ...signal } : { name: undefined };
  if (!isSignalName(name)) {
    throw invalid(`Invalid signal name ${quoteValue(name)}. Use ${SIGNAL_NAME_RULE}. ${SIGNALS_EXAMPLE}`);
  }
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw invalid(`Unknown key ${quoteValue(unknown)} in signal "${name}". ${SIGNALS_EXAMPLE}`);
  return { name, payload, at: startedAt + toMs(after, `"after" of signal "${name}"`) };
}

function toMs(duration: unknown, name: string): number {
  if (duration === undefined) return Number.POSITIVE_INFINITY;
  const ms = typeof duration === 'string' ? parseDurationMs(duration) : duration;
  if (typeof ms === 'number' && ms >= 0) return ms;
  throw invalid(`Invalid ${name}: ${quoteValue(duration)}. Use milliseconds, or a duration such as '30s' or '3d'.`);
}

function invalid(message: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument' }, message);
}
