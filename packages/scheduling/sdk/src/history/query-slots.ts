import { setTimeout } from '@reeve/base/timers';

/** A quarter of what a history process runs at once. */
const SLOTS = 16;
const WAITING_MAX = 10_000;
const WAIT_MS_MAX = 30_000;

/** Queues the history queries of one client, so that a burst does not open a connection for each at once. */
export class QuerySlots {
  #free = SLOTS;
  readonly #waiting = new Set<(hasSlot: boolean) => void>();

  /** Runs the query in its turn. Returns undefined if the queue is full or the turn does not come in time. */
  async run<T>(query: () => Promise<T>): Promise<T | undefined> {
    if (this.#free > 0) this.#free -= 1;
    else if (this.#waiting.size >= WAITING_MAX || !(await this.#wait())) return undefined;
    try {
      return await query();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free += 1;
      else next(true);
    }
  }

  #wait(): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasSlot: boolean) => {
        clearTimeout(timer);
        this.#waiting.delete(end);
        resolve(hasSlot);
      };
      const timer = setTimeout(() => end(false), WAIT_MS_MAX);
      this.#waiting.add(end);
    });
  }
}
