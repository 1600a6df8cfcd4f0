import { setTimeout } from '@reeve/base/timers';

/** A quarter of what a history process runs at once. */
const SLOTS = 16;
const WAITING_MAX = 10_000;
const WAIT_MS_MAX = 30_000;

type WaitOutcome = 'granted' | 'timed_out';

/** Queues the history queries of one client, so that a burst does not open a connection for each at once. */
export class QuerySlots {
  #free = SLOTS;
  readonly #waiting = new Set<(outcome: WaitOutcome) => void>();

  /** Runs the query in its turn. Returns undefined if the queue is full or the turn does not come in time. */
  async run<T>(query: () => Promise<T>): Promise<T | undefined> {
    if (this.#free > 0) this.#free -= 1;
    else if (this.#waiting.size >= WAITING_MAX || (await this.#wait()) === 'timed_out') return undefined;
    try {
      return await query();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free += 1;
      else next('granted');
    }
  }

  #wait(): Promise<WaitOutcome> {
    return new Promise((resolve) => {
      const end = (outcome: WaitOutcome) => {
        clearTimeout(timer);
        this.#waiting.delete(end);
        resolve(outcome);
      };
      const timer = setTimeout(() => end('timed_out'), WAIT_MS_MAX);
      this.#waiting.add(end);
    });
  }
}
