import { messageOf } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { setTimeout } from '@reeve/base/timers';

/** The last value that was read successfully. */
export interface Cached<T> {
  readonly value: T;
  /** Start time of that read, in milliseconds since the epoch. */
  readonly at: number;
  /** Present while refreshes fail. */
  readonly away?: { readonly since: number; readonly reason: string };
}

export interface CachedValueOptions<T> {
  readonly read: () => Promise<T>;
  /** An older value is refreshed on the next request. */
  readonly ageMsMax: number;
  /** Refresh on a timer while requests keep coming, so that many clients cost as much as one. */
  readonly keepWarm?: boolean;
}

/** Timed refreshes stop this long after the last request. */
const IDLE_MS = 6_000;
/** Delay before a failed timed refresh is retried. */
const RETRY_MS = 500;
/** A request waits this long for a refresh, then gets the stale value. */
const WAIT_MS_MAX = 400;

/** A cache of one value with single-flight refresh. It serves the stale value while refreshes fail. */
export class CachedValue<T> {
  readonly #options: CachedValueOptions<T>;
  #cached: Cached<T> | undefined;
  #away: Cached<T>['away'];
  #error: unknown;
  #reading: Promise<void> | undefined;
  #readAt = 0;
  /** Whether the value was invalidated after the current read began. */
  #isExpired = false;
  #requestedAt = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: CachedValueOptions<T>) {
    this.#options = options;
  }

  /** Rejects only if no read has ever succeeded. */
  async get(): Promise<Cached<T>> {
    this.#requestedAt = Date.now();
    const isStale = this.#requestedAt - this.#readAt > this.#options.ageMsMax;
    if (this.#reading === undefined && this.#timer === undefined && isStale) this.#reading = this.#read();
    if (this.#cached === undefined) await this.#reading;
    else if (this.#reading !== undefined) await withTimeout(this.#reading, WAIT_MS_MAX);
    if (this.#cached === undefined) throw this.#error;
    return { ...this.#cached, ...(this.#away && { away: this.#away }) };
  }

  /** Returns the cached value without waiting, and starts a refresh if it is stale. */
  latest(): T | undefined {
    this.get().catch(() => {});
    return this.#cached?.value;
  }

  /** Reads a stale value again, without keeping it warm afterwards. */
  refresh(): void {
    if (this.#timer === undefined && Date.now() - this.#readAt > this.#options.ageMsMax) this.#reading ??= this.#read();
  }

  /** Invalidates the value. A read in flight is repeated, because it may have started before the change. */
  expire(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#readAt = 0;
    this.#isExpired = true;
  }

  async #read(): Promise<void> {
    do await this.#readOnce();
    while (this.#isExpired && this.#away === undefined);
    this.#readAt = Date.now();
    this.#reading = undefined;
    if (this.#options.keepWarm === true) this.#scheduleRefresh();
  }

  async #readOnce(): Promise<void> {
    const startedAt = Date.now();
    this.#isExpired = false;
    try {
      this.#cached = { value: await this.#options.read(), at: startedAt };
      this.#away = undefined;
    } catch (error) {
      this.#error = error;
      this.#away = { since: this.#away?.since ?? startedAt, reason: messageOf(error) };
    }
  }

  #scheduleRefresh(): void {
    const next = () => {
      this.#timer = undefined;
      if (Date.now() - this.#requestedAt < IDLE_MS) this.#reading ??= this.#read();
    };
    this.#timer = setTimeout(next, this.#away === undefined ? this.#options.ageMsMax : RETRY_MS);
    this.#timer.unref();
  }
}
