/** A read is shared for so long at most, seconds. */
export const SHARED_SECONDS = 2;
/** So many things are kept at a time: a task may be half a megabyte. */
const READS_MAX = 100;

/**
 * Reads each thing once in a period for all who ask. The periods are the clock's and not the first asker's, so that many who ask
 * at other moments cause no more reads than one.
 */
export class SharedReads {
  readonly #reads = new Map<string, Promise<unknown>>();
  #period = 0;

  /** What `read` gives, or has given in this period under the same name; its failure, too. */
  get<T>(name: string, read: () => Promise<T>, now: number): Promise<T> {
    const period = Math.floor(now / (SHARED_SECONDS * 1_000));
    if (period !== this.#period) this.clear();
    this.#period = period;
    const reading = (this.#reads.get(name) as Promise<T> | undefined) ?? read();
    if (this.#reads.size < READS_MAX) this.#reads.set(name, reading);
    return reading;
  }

  /** It has changed. */
  forget(name: string): void {
    this.#reads.delete(name);
  }

  /** Anything may have changed. */
  clear(): void {
    this.#reads.clear();
  }
}
