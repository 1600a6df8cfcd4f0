export const DELAY_MS_MAX = 60_000;
const DELAY_MS_MIN = 500;
/** Bounds how long a task still waits once the store is back, unless many are waiting. */
const PROMPT_MS_MAX = 5_000;
/** Each try costs writes to the coordinators, so a worker aims at one try in this time. */
const SPACING_MS = 50;

/** Decides when a task whose download has failed is tried again: after about as long as the outage has lasted. */
export class DownloadDelays {
  /** When the tasks that were deferred so far would all have had their try, at `SPACING_MS` each. */
  #lineEndsAt = 0;

  /** For a task that keeps its assignment meanwhile. */
  hold(outageMs: number): number {
    return toDelayMs(outageMs, PROMPT_MS_MAX);
  }

  /** For a task that returns to its queue, so that any number of them may be waiting. */
  defer(outageMs: number, now: number): number {
    const lineMs = Math.min(DELAY_MS_MAX, Math.max(0, this.#lineEndsAt - now) + SPACING_MS);
    this.#lineEndsAt = now + lineMs;
    return toDelayMs(outageMs, Math.max(PROMPT_MS_MAX, lineMs));
  }
}

function toDelayMs(outageMs: number, delayMsMax: number): number {
  return Math.ceil(Math.min(delayMsMax, Math.max(DELAY_MS_MIN, outageMs)) * (1 - Math.random() / 2));
}
