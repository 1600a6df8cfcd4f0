import { MEBIBYTE } from '@reeve/base/units';
import { ApiError } from '../api/api-error.ts';

/** A limit for all tasks together, and one for each. */
export interface Limit {
  readonly total: number;
  readonly perTask: number;
}

/** What the holders of task tokens may use of one console. API keys share none of it. */
export const BROWSER_LIMITS = {
  streams: { total: 5_000, perTask: 250 },
  /** Signals, cancellations, and streams that are reading their backlog. */
  requests: { total: 128, perTask: 16 },
  requestsPerSecond: { total: 2_000, perTask: 100 },
  /** Large responses that their readers have not taken yet. */
  unsentBytes: { total: 128 * MEBIBYTE, perTask: 16 * MEBIBYTE },
} as const satisfies Record<string, Limit>;

/** Counts the use of a resource by task. */
export class TaskQuota {
  readonly #label: string;
  readonly #limit: Limit;
  readonly #used = new Map<string, number>();
  #total = 0;

  constructor(label: string, limit: Limit) {
    this.#label = label;
    this.#limit = limit;
  }

  /**
   * Takes an amount, and returns the function that gives it back. A task that holds nothing may exceed its own limit.
   *
   * @throws ApiError `too_many_requests`
   */
  take(taskId: string, amount = 1): () => void {
    const { total, perTask } = this.#limit;
    const used = this.#used.get(taskId) ?? 0;
    if (used > 0 && used + amount > perTask) throw this.#refusal('for this task', perTask);
    if (this.#total + amount > total) throw this.#refusal('from browsers', total);
    this.#add(taskId, amount);
    let isReturned = false;
    return () => {
      if (!isReturned) this.#add(taskId, -amount);
      isReturned = true;
    };
  }

  #add(taskId: string, amount: number): void {
    const used = (this.#used.get(taskId) ?? 0) + amount;
    this.#total += amount;
    if (used === 0) this.#used.delete(taskId);
    else this.#used.set(taskId, used);
  }

  #refusal(scope: string, max: number): ApiError {
    const message = `Too many ${this.#label} ${scope}. The limit is ${max}.`;
    return new ApiError({ code: 'too_many_requests', retryAfter: 1 }, message);
  }
}

/** The use of `BROWSER_LIMITS`. */
export class BrowserBudget {
  readonly streams = new TaskQuota('open streams', BROWSER_LIMITS.streams);
  readonly requests = new TaskQuota('concurrent requests', BROWSER_LIMITS.requests);
  readonly unsentBytes = new TaskQuota('unsent bytes', BROWSER_LIMITS.unsentBytes);
  #window: { readonly second: number; readonly quota: TaskQuota } | undefined;

  /** @throws ApiError `too_many_requests` */
  countRequest(taskId: string, now: number): void {
    const second = Math.floor(now / 1_000);
    if (this.#window?.second !== second)
      this.#window = { second, quota: new TaskQuota('requests per second', BROWSER_LIMITS.requestsPerSecond) };
    this.#window.quota.take(taskId);
  }
}
