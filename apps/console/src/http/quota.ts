import { ApiError } from '../api/api-error.ts';

/** A limit for all holders together, and one for each, so that a busy one cannot starve the others. */
export interface Limit {
  readonly total?: number;
  readonly each?: number;
}

/** How a refusal names the two limits. */
type Scopes = Readonly<Record<keyof Limit, string>>;

/** Limits the concurrent use of a resource. Unlike a rate limit, it never slows a sequential client. */
export class Quota {
  readonly #label: string;
  readonly #limit: Limit;
  readonly #scopes: Scopes;
  readonly #used = new Map<string, number>();
  #total = 0;

  constructor(label: string, limit: Limit, scopes: Scopes = { total: '', each: ' for one API key' }) {
    this.#label = label;
    this.#limit = limit;
    this.#scopes = scopes;
  }

  /**
   * Takes an amount, and returns the function that gives it back. A holder that has nothing may exceed its own limit.
   *
   * @throws ApiError `too_many_requests`
   */
  take(holder: string, amount = 1): () => void {
    const { total = Number.POSITIVE_INFINITY, each = Number.POSITIVE_INFINITY } = this.#limit;
    const used = this.#used.get(holder) ?? 0;
    if (used > 0 && used + amount > each) throw this.#refusal('each');
    if (this.#total + amount > total) throw this.#refusal('total');
    return this.takeAnyway(holder, amount);
  }

  /** Like `take`, even above the limits, for an operation that was already admitted. */
  takeAnyway(holder: string, amount = 1): () => void {
    this.#add(holder, amount);
    let isReturned = false;
    return () => {
      if (!isReturned) this.#add(holder, -amount);
      isReturned = true;
    };
  }

  #add(holder: string, amount: number): void {
    const used = (this.#used.get(holder) ?? 0) + amount;
    this.#total += amount;
    if (used === 0) this.#used.delete(holder);
    else this.#used.set(holder, used);
  }

  #refusal(of: keyof Limit): ApiError {
    const message = `Too many ${this.#label}${this.#scopes[of]}. The limit is ${this.#limit[of]}.`;
    return new ApiError({ code: 'too_many_requests', retryAfter: 1 }, message);
  }
}
