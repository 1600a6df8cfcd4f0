import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { type RequestOptions, waitPatiently } from '@reeve/client';
import { ReeveError } from '../reeve-error.ts';
import { requireMilliseconds, requireSignal } from '../submit/argument-checks.ts';

/** How long an operation may take, and who may call it off. */
export interface CallOptions {
  /** Fires to give up: the operation rejects with `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** Milliseconds until it rejects with `deadline_exceeded`. */
  readonly timeoutMs?: number | undefined;
}

/** What kept an operation from being done: in words, and the error that said so. */
export interface Obstacle {
  readonly what: string;
  readonly cause: unknown;
}

/** Less is not worth a request: it takes about as long to notice that the time is up. */
const REQUEST_MS_MIN = 50;

/**
 * One operation under way, and what ends it: its deadline, its caller, or `close()`.
 *
 * The deadline is kept by a timer that is patient: what came while this process was held up is read first.
 */
export class Call {
  readonly #timeoutMs: number;
  readonly #dueAt: number;
  readonly #caller: AbortSignal | undefined;
  readonly #closed: AbortSignal;
  readonly #release: readonly (() => void)[];
  /** Ends each wait that is under way. */
  readonly #waits = new Set<() => void>();
  #time: 'left' | 'up' = 'left';
  #failure: ReeveError | undefined;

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
      this.#time = 'up';
      endWaits();
    };
    this.#release = [
      ...(timeoutMs === Number.POSITIVE_INFINITY ? [] : [waitPatiently(timeoutMs, expire)]),
      ...[closed, ...(signal === undefined ? [] : [signal])].map((ending) => onAbort(ending, endWaits)),
    ];
  }

  /** What a request of this operation is told. */
  get request(): RequestOptions {
    const leftMs = Math.max(REQUEST_MS_MIN, this.#dueAt - performance.now());
    return {
      ...(this.#caller === undefined ? {} : { signal: this.#caller }),
      ...(Number.isFinite(leftMs) ? { timeoutMs: leftMs } : {}),
    };
  }

  /** Throws when the operation is over: closed, called off, or out of time; then with what was in its way. */
  check(obstacle?: Obstacle): void {
    const options = obstacle === undefined ? {} : { cause: obstacle.cause };
    if (this.#closed.aborted) throw new ReeveError({ code: 'closed' }, 'the connection to Reeve was closed', options);
    if (this.#caller?.aborted === true) throw new ReeveError({ code: 'aborted' }, 'it was called off', options);
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#time === 'left') return;
    const why = obstacle === undefined ? '' : `: ${obstacle.what}`;
    throw new ReeveError(
      { code: 'deadline_exceeded' },
      `it did not happen within ${this.#timeoutMs} ms${why}`,
      options,
    );
  }

  /** Ends the operation: its waits return, and `check` throws the error. */
  fail(error: ReeveError): void {
    this.#failure = error;
    for (const end of this.#waits) end();
  }

  /**
   * What `promise` gives, or `undefined` when the operation is over first; `check` then throws. A race with one promise for the
   * end of the operation would leave something on that each time, and a watch waits millions of times.
   */
  async until<T>(promise: Promise<T>): Promise<T | undefined> {
    const over = deferred<undefined>();
    const end = () => over.resolve(undefined);
    if (this.#time === 'up' || this.#failure !== undefined || this.#closed.aborted || this.#caller?.aborted === true)
      end();
    this.#waits.add(end);
    try {
      return await Promise.race([promise, over.promise]);
    } finally {
      this.#waits.delete(end);
    }
  }

  /** Waits `ms`, or until the operation is over. */
  async pause(ms: number): Promise<void> {
    const { promise, resolve } = deferred();
    const timer = setTimeout(resolve, ms);
    await this.until(promise);
    clearTimeout(timer);
  }

  /** Lets go of timer and signals; for the end of every operation. */
  dispose(): void {
    for (const release of this.#release) release();
  }
}
