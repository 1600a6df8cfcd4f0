import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { type RequestOptions, waitPatiently } from '@reeve/client';
import { ReeveError } from '../reeve-error.ts';
import { requireMilliseconds, requireSignal } from '../submit/argument-checks.ts';

/** The timeout and abort signal of an operation. */
export interface CallOptions {
  /** Aborts the operation, which then rejects with `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** The operation rejects with `deadline_exceeded` after this many milliseconds. */
  readonly timeoutMs?: number | undefined;
}

/** The options of a request that lasts as long as the attempt with this signal. */
export function untilAborted(signal: AbortSignal): CallOptions {
  return { signal, timeoutMs: Number.POSITIVE_INFINITY };
}

/** The last failure of an operation, for its timeout message. */
export interface Obstacle {
  readonly what: string;
  readonly cause?: unknown;
}

/** The minimum request timeout. Detecting the deadline takes about this long anyway. */
const REQUEST_MS_MIN = 50;

/**
 * A running operation. It ends on its deadline, its abort signal or `close()`.
 *
 * If the event loop stalls past the deadline, pending replies are processed before the timeout fires.
 */
export class Call {
  readonly #timeoutMs: number;
  readonly #dueAt: number;
  readonly #caller: AbortSignal | undefined;
  readonly #closed: AbortSignal;
  readonly #release: readonly (() => void)[];
  /** The callbacks that end the current waits. */
  readonly #waits = new Set<() => void>();
  #isExpired = false;
  /** The first explained timeout. A check further out knows less about the cause. */
  #timeout: ReeveError | undefined;

  constructor({ signal, timeoutMs = Number.POSITIVE_INFINITY }: CallOptions, closed: AbortSignal) {
    requireSignal(signal);
    requireMilliseconds(timeoutMs, 'timeoutMs');
    this.#timeoutMs = timeoutMs;
    this.#dueAt = performance.now() + timeoutMs;
    this.#caller = signal;
    this.#closed = closed;
    const endWaits = () => {
      for (const end of this.#waits) end();
    };
    const expire = () => {
      this.#isExpired = true;
      endWaits();
    };
    this.#release = [
      ...(timeoutMs === Number.POSITIVE_INFINITY ? [] : [waitPatiently(timeoutMs, expire)]),
      ...[closed, ...(signal === undefined ? [] : [signal])].map((ending) => onAbort(ending, endWaits)),
    ];
  }

  /** The options for the next request of this operation. */
  get request(): RequestOptions {
    const signal = this.#caller;
    const timeoutMs = Math.max(REQUEST_MS_MIN, this.#dueAt - performance.now());
    if (!Number.isFinite(timeoutMs)) return signal === undefined ? {} : { signal };
    return signal === undefined ? { timeoutMs } : { signal, timeoutMs };
  }

  /** Throws if the operation was closed, aborted or has timed out. `obstacle` becomes the cause. */
  check(obstacle?: Obstacle): void {
    const options = obstacle?.cause === undefined ? {} : { cause: obstacle.cause };
    if (this.#closed.aborted) throw new ReeveError({ code: 'closed' }, 'The connection to Reeve was closed.', options);
    if (this.#caller?.aborted === true)
      throw new ReeveError({ code: 'aborted' }, 'The operation was aborted.', options);
    if (!this.#isExpired) return;
    if (this.#timeout !== undefined) throw this.#timeout;
    const why = obstacle === undefined ? '' : `: ${obstacle.what}`;
    const error = new ReeveError({ code: 'deadline_exceeded' }, `Timed out after ${this.#timeoutMs} ms${why}`, options);
    if (obstacle !== undefined) this.#timeout = error;
    throw error;
  }

  /**
   * Resolves with the promise's value, or with `undefined` if the operation ends first; `check` then throws. Racing
   * against one shared promise would leak a reaction per wait, and a watch waits millions of times.
   */
  until<T>(promise: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const end = (value?: T) => {
        this.#waits.delete(end);
        resolve(value);
      };
      promise.then(end, (error: unknown) => {
        this.#waits.delete(end);
        reject(error);
      });
      const isOver = this.#isExpired || this.#closed.aborted || this.#caller?.aborted;
      // A promise that has already settled still wins.
      if (isOver === true) void Promise.resolve().then(() => end());
      else this.#waits.add(end);
    });
  }

  /** Sleeps until `ms` have passed or the operation ends. */
  async pause(ms: number): Promise<void> {
    const { promise, resolve } = deferred();
    const timer = setTimeout(resolve, ms);
    await this.until(promise);
    clearTimeout(timer);
  }

  /** Releases the timer and the signal listeners. Call it at the end of every operation. */
  dispose(): void {
    for (const release of this.#release) release();
  }
}
