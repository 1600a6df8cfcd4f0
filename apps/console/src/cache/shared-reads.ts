/** Length of a sharing period. */
export const SHARED_SECONDS = 2;
/** Maximum cached reads. A task can take half a megabyte. */
const READS_MAX = 100;

/**
 * Performs each read at most once per period. Periods are aligned to the clock rather than to the first request, so any
 * number of clients cause as many reads as one.
 */
export class SharedReads {
  readonly #reads = new Map<string, Promise<unknown>>();
  #period = 0;

  /** Returns this period's result for the name, including a failure, or starts the read. */
  get<T>(name: string, read: () => Promise<T>, now: number): Promise<T> {
    const period = Math.floor(now / (SHARED_SECONDS * 1_000));
    if (period !== this.#period) this.clear();
    this.#period = period;
    const reading = (this.#reads.get(name) as Promise<T> | undefined) ?? read();
    if (this.#reads.size < READS_MAX) this.#reads.set(name, reading);
    return reading;
  }

  forget(name: string): void {
    this.#reads.delete(name);
  }

  clear(): void {
    this.#reads.clear();
  }
}
