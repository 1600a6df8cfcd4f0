import type { PrimaryFailure } from '@reeve/tasks';

/** A term that lasts this long shows that the primary works. */
export const STABLE_TERM_MS = 10_000;
/** The primary is unhealthy after this many consecutive failed terms. */
const FAILED_TERMS_MIN = 3;
const REASON_LENGTH_MAX = 300;

/** Counts consecutive terms that failed soon after they started. */
export class TermHealth {
  #failures = 0;
  #reason = '';

  get failures(): number {
    return this.#failures;
  }

  /** What the master publishes when it takes over, for `reeve status`. */
  get failure(): PrimaryFailure | undefined {
    return this.#failures < FAILED_TERMS_MIN ? undefined : { terms: this.#failures, reason: this.#reason };
  }

  failed(reason: string): void {
    this.#failures += 1;
    this.#reason = reason.slice(0, REASON_LENGTH_MAX);
  }

  reset(): void {
    this.#failures = 0;
  }
}
