import { MEBIBYTE } from '@reeve/base/units';
import type { Limit } from '../http/quota.ts';
import { Quota } from '../http/quota.ts';

/** What the holders of task tokens may use of one console. API keys share none of it. */
export const BROWSER_LIMITS = {
  streams: { total: 5_000, each: 250 },
  /** Signals, cancellations, and streams that are reading their backlog. */
  requests: { total: 128, each: 16 },
  requestsPerSecond: { total: 2_000, each: 100 },
  /** Large responses that their readers have not taken yet. */
  unsentBytes: { total: 128 * MEBIBYTE, each: 16 * MEBIBYTE },
} as const satisfies Record<string, Limit>;

const SCOPES = { total: ' from browsers', each: ' for this task' };

/** The use of `BROWSER_LIMITS`. */
export class BrowserBudget {
  readonly streams = new Quota('open streams', BROWSER_LIMITS.streams, SCOPES);
  readonly requests = new Quota('concurrent requests', BROWSER_LIMITS.requests, SCOPES);
  readonly unsentBytes = new Quota('unsent bytes', BROWSER_LIMITS.unsentBytes, SCOPES);
  #window: { readonly second: number; readonly quota: Quota } | undefined;

  /** @throws ApiError `too_many_requests` */
  countRequest(taskId: string, now: number): void {
    const second = Math.floor(now / 1_000);
    if (this.#window?.second !== second)
      this.#window = { second, quota: new Quota('requests per second', BROWSER_LIMITS.requestsPerSecond, SCOPES) };
    this.#window.quota.take(taskId);
  }
}
