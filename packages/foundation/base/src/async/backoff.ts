import type { Random } from '../system/ports.ts';

/** Exponential backoff with a ceiling and jitter. */
export interface Backoff {
  /** The wait after the first failure. */
  readonly baseMs: number;
  /** Growth per failure; 1 keeps the wait constant. */
  readonly factor: number;
  /** The maximum wait. */
  readonly ceilingMs: number;
  /** The fraction of the wait that is randomly subtracted, from 0 to 1. */
  readonly jitter: number;
}

/**
 * Returns the wait before the next attempt.
 *
 * @param failures the number of failed attempts so far, at least 1
 */
export function backoffMs(backoff: Backoff, failures: number, random: Random): number {
  const full = Math.min(backoff.ceilingMs, backoff.baseMs * backoff.factor ** (failures - 1));
  return Math.round(full * (1 - backoff.jitter * random()));
}
