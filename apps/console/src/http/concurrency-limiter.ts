import { ApiError } from '../api/api-error.ts';

/**
 * Limits concurrent operations to protect the coordinators. Unlike a rate limit, it never slows a sequential client.
 */
export class ConcurrencyLimiter {
  readonly #max: number;
  readonly #label: string;
  #count = 0;

  constructor(label: string, max: number) {
    this.#label = label;
    this.#max = max;
  }

  get isIdle(): boolean {
    return this.#count === 0;
  }

  /** Acquires a slot and returns the function that releases it. @throws ApiError `too_many_requests` */
  acquire(): () => void {
    if (this.#count >= this.#max)
      throw new ApiError(
        { code: 'too_many_requests', retryAfter: 1 },
        `Too many concurrent ${this.#label}. The limit is ${this.#max}.`,
      );
    return this.#take();
  }

  /** Takes a slot for an operation that was already admitted, even above the limit. */
  reacquire(): () => void {
    return this.#take();
  }

  #take(): () => void {
    this.#count += 1;
    let isReleased = false;
    return () => {
      if (!isReleased) this.#count -= 1;
      isReleased = true;
    };
  }
}

/** One limiter per name, so that a busy client cannot starve the others. */
export class KeyedLimiter {
  readonly #max: number;
  readonly #label: string;
  readonly #active = new Map<string, ConcurrencyLimiter>();

  constructor(label: string, max: number) {
    this.#label = label;
    this.#max = max;
  }

  of(name: string): ConcurrencyLimiter {
    for (const [known, limiter] of this.#active) if (limiter.isIdle) this.#active.delete(known);
    const limiter = this.#active.get(name) ?? new ConcurrencyLimiter(this.#label, this.#max);
    this.#active.set(name, limiter);
    return limiter;
  }
}

/** Acquires a slot in all limiters or in none. Returns the release function. @throws ApiError `too_many_requests` */
export function acquireAll(limiters: readonly ConcurrencyLimiter[]): () => void {
  const releases: (() => void)[] = [];
  const releaseAll = () => {
    for (const end of releases) end();
  };
  try {
    for (const limiter of limiters) releases.push(limiter.acquire());
  } catch (error) {
    releaseAll();
    throw error;
  }
  return releaseAll;
}

/** The slot of one request. The request gives it up while it waits, for example during a long poll. */
export class RequestSlot {
  readonly #working: ConcurrencyLimiter;
  readonly #waiting: ConcurrencyLimiter;
  #release: () => void;
  #isEnded = false;

  /** @throws ApiError `too_many_requests` */
  constructor(working: ConcurrencyLimiter, waiting: ConcurrencyLimiter) {
    this.#working = working;
    this.#waiting = waiting;
    this.#release = working.acquire();
  }

  /** @throws ApiError `too_many_requests` */
  async whileWaiting<T>(wait: () => Promise<T>): Promise<T> {
    const endWait = this.#waiting.acquire();
    this.#release();
    try {
      return await wait();
    } finally {
      endWait();
      if (!this.#isEnded) this.#release = this.#working.reacquire();
    }
  }

  end(): void {
    this.#isEnded = true;
    this.#release();
  }
}
