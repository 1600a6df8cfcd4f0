import { type SleepOptions, setTimeout } from '@reeve/base/timers';

/** Timer lag below this is normal. */
const LATE_MS = 20;
const GRACE_MS_MAX = 2_000;

/** The grace period after a stall of `lateMs`: the length of the stall, up to 2 s. */
function gracePeriodMs(lateMs: number): number {
  return lateMs < LATE_MS ? 0 : Math.min(lateMs, GRACE_MS_MAX);
}

/**
 * Calls `onTimeout` after `ms`. Returns a function that cancels the timer.
 *
 * If the event loop was blocked or the process was suspended, the timeout is extended so that the process can first
 * read the data that arrived in the meantime.
 */
export function waitPatiently(
  ms: number,
  onTimeout: () => void,
  { ref = true }: Pick<SleepOptions, 'ref'> = {},
): () => void {
  const dueAt = performance.now() + ms;
  const wait = (waitMs: number, then: () => void) => {
    const started = setTimeout(then, waitMs);
    return ref ? started : started.unref();
  };
  const check = () => {
    const extraMs = gracePeriodMs(performance.now() - dueAt);
    if (extraMs > 0) timer = wait(extraMs, onTimeout);
    else onTimeout();
  };
  let timer = wait(ms, check);
  return () => clearTimeout(timer);
}

/** Detects event loop stalls from the lag of a periodic timer, and grants a grace period after each. */
export class StallDetector {
  #nextAt = Number.POSITIVE_INFINITY;
  /** The end of the current grace period, or 0 if there is none. */
  #graceUntil = 0;

  /** Call when the timer is started. */
  begin(now: number, everyMs: number): void {
    this.#nextAt = now + everyMs;
  }

  /** Call on every tick. A timer that always lags gets a grace period on every other tick, so timeouts still fire. */
  inGracePeriod(now: number, everyMs: number): boolean {
    const extraMs = gracePeriodMs(now - this.#nextAt);
    if (this.#graceUntil > 0 && now >= this.#graceUntil) this.#graceUntil = 0;
    else if (this.#graceUntil === 0 && extraMs > 0) this.#graceUntil = now + extraMs;
    this.begin(now, everyMs);
    return now < this.#graceUntil;
  }
}
