import { setImmediate as nextTurn } from 'node:timers/promises';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';

/** As long as a worker waits for a branch that is busy outside steps. */
const BRANCH_MS = 2_000;
const CONFIRMED_MS = 20;
/** After this many full waits without progress, replays that stop at the same place get only `CONFIRMED_MS`. */
const CONFIRMATIONS = 5;
const PLACES_MAX = 10_000;

interface Place {
  waitsInVain: number;
  hasProgressed: boolean;
}

/**
 * Decides how long a replay waits for code outside steps, which may be awaiting I/O that nothing reports. It learns from the
 * other replays that have stopped at the same place, so that one renamed step does not cost seconds for every task.
 */
export class Patience {
  readonly #timeoutMs: number;
  readonly #places = new Map<string, Place>();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Resolves to whether `progress` came in time. @param isBusy whether the handler has no open call, and so awaits something else */
  async wait(progress: Promise<void>, { key, isBusy }: { key: string; isBusy: boolean }): Promise<boolean> {
    const place = this.#places.get(key) ?? { waitsInVain: 0, hasProgressed: false };
    if (this.#places.size < PLACES_MAX) this.#places.set(key, place);
    for (let waitedMs = 0; ;) {
      const limitMs = this.#findLimitMs(place, { isBusy });
      if (waitedMs >= limitMs) break;
      // After a stall of the event loop, timers fire before the replies that have arrived are read.
      const isLate = (await withTimeout(progress, limitMs - waitedMs)) === TIMED_OUT;
      if (!isLate || (await Promise.race([progress, nextTurn(TIMED_OUT)])) !== TIMED_OUT) {
        place.hasProgressed = true;
        return true;
      }
      waitedMs = limitMs;
    }
    place.waitsInVain += 1;
    return false;
  }

  #findLimitMs({ hasProgressed, waitsInVain }: Place, { isBusy }: { isBusy: boolean }): number {
    if (hasProgressed) return this.#timeoutMs;
    if (waitsInVain >= CONFIRMATIONS) return CONFIRMED_MS;
    return isBusy ? this.#timeoutMs : Math.min(BRANCH_MS, this.#timeoutMs);
  }
}
