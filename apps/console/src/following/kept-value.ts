import { messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';

/** What was read last, and whether it can be read now. */
export interface Kept<T> {
  readonly value: T;
  /** When it was read, milliseconds since the epoch. */
  readonly at: number;
  /** Present while it cannot be read anew. */
  readonly away?: { readonly since: number; readonly reason: string };
}

/** How to read a value, and how often. */
export interface KeptOptions<T> {
  readonly read: () => Promise<T>;
  /** What is older is read again when somebody asks. */
  readonly ageMsMax: number;
  /** `steady`: read at this pace as long as people ask, so that many of them cost what one costs. */
  readonly pace?: 'steady';
}

/** So long after the last question nobody looks any more. */
const ASKED_MS = 6_000;
/** What cannot be read is tried again so soon. */
const AWAY_MS = 500;
/** Whoever asks gets what there is after so long, and the new value next time. */
const PATIENCE_MS = 400;

/** A value that many ask for and that is read once for all of them. While it cannot be read, the last one stands. */
export class KeptValue<T> {
  readonly #options: KeptOptions<T>;
  #kept: Kept<T> | undefined;
  #away: Kept<T>['away'];
  #error: unknown;
  #reading: Promise<void> | undefined;
  #readAt = 0;
  /** Whether it has changed since the last read began. */
  #isExpired = false;
  #askedAt = 0;
  #next: NodeJS.Timeout | undefined;

  constructor(options: KeptOptions<T>) {
    this.#options = options;
  }

  /** Rejects only when it could never be read. */
  async get(): Promise<Kept<T>> {
    this.#askedAt = Date.now();
    const isOld = this.#askedAt - this.#readAt > this.#options.ageMsMax;
    if (this.#reading === undefined && this.#next === undefined && isOld) this.#reading = this.#read();
    if (this.#kept === undefined) await this.#reading;
    else if (this.#reading !== undefined) await Promise.race([this.#reading, pause(PATIENCE_MS)]);
    if (this.#kept === undefined) throw this.#error;
    return { ...this.#kept, ...(this.#away && { away: this.#away }) };
  }

  /** What was read last, without waiting for more; it is read again as long as somebody asks. */
  latest(): T | undefined {
    this.get().catch(() => {});
    return this.#kept?.value;
  }

  /** What is asked for next is read anew, also where a read is under way: that may have come too early. */
  expire(): void {
    clearTimeout(this.#next);
    this.#next = undefined;
    this.#readAt = 0;
    this.#isExpired = true;
  }

  async #read(): Promise<void> {
    do await this.#readOnce();
    while (this.#isExpired && this.#away === undefined);
    this.#readAt = Date.now();
    this.#reading = undefined;
    if (this.#options.pace === 'steady') this.#readLater();
  }

  async #readOnce(): Promise<void> {
    const startedAt = Date.now();
    this.#isExpired = false;
    try {
      this.#kept = { value: await this.#options.read(), at: startedAt };
      this.#away = undefined;
    } catch (error) {
      this.#error = error;
      this.#away = { since: this.#away?.since ?? startedAt, reason: messageOf(error) };
    }
  }

  #readLater(): void {
    const next = () => {
      this.#next = undefined;
      if (Date.now() - this.#askedAt < ASKED_MS) this.#reading ??= this.#read();
    };
    this.#next = setTimeout(next, this.#away === undefined ? this.#options.ageMsMax : AWAY_MS);
    this.#next.unref();
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms).unref();
  });
}
