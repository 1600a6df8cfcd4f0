import { parseRetryAfterMs } from '@reeve/base';

/** A longer `Retry-After` is shortened to this, so that a faulty receiver cannot postpone a message for ever. */
const DELAY_MS_MAX = 24 * 3_600_000;
const URLS_MAX = 1_000;

/** Converts a `Retry-After` header, in seconds or as an HTTP date, to milliseconds. Returns 0 if it is absent or invalid. */
export function parseRetryAfter(header: string | undefined, now: number): number {
  return Math.min(parseRetryAfterMs(header ?? '', now) ?? 0, DELAY_MS_MAX);
}

/** The webhook URLs that have sent `Retry-After`. It applies to all messages for the URL, not only the rejected one. */
export class Throttles {
  readonly #until = new Map<string, number>();

  add(url: string, until: number): void {
    const latest = Math.max(until, this.#until.get(url) ?? 0);
    this.#until.delete(url);
    this.#until.set(url, latest);
    const [oldest = ''] = this.#until.keys();
    if (this.#until.size > URLS_MAX) this.#until.delete(oldest);
  }

  remainingMs(url: string, now: number): number {
    return Math.max(0, (this.#until.get(url) ?? 0) - now);
  }
}
