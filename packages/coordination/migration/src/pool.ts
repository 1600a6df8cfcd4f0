/**
 * Processes items with bounded concurrency in LIFO order, which walks a tree depth-first and keeps the queue short.
 * `work` may add more items. No new item is started after a failure.
 */
export class Pool<T> {
  readonly #limit: number;
  readonly #work: (item: T) => Promise<void>;
  readonly #waiting: T[] = [];
  #running = 0;
  #failure: { readonly error: unknown } | undefined;
  #idle: (() => void) | undefined;

  constructor(limit: number, work: (item: T) => Promise<void>) {
    this.#limit = limit;
    this.#work = work;
  }

  add(item: T): void {
    this.#waiting.push(item);
    this.#begin();
  }

  /** Waits until all items are processed. @throws the first error of `work` */
  async done(): Promise<void> {
    if (this.#running > 0) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #begin(): void {
    while (this.#running < this.#limit && this.#failure === undefined) {
      const item = this.#waiting.pop();
      if (item === undefined) return;
      this.#running += 1;
      void this.#run(item);
    }
  }

  async #run(item: T): Promise<void> {
    try {
      await this.#work(item);
    } catch (error) {
      this.#failure ??= { error };
    }
    this.#running -= 1;
    this.#begin();
    if (this.#running === 0) this.#idle?.();
  }
}

/** Runs `work` for each item with bounded concurrency. @throws the first error of `work` */
export async function forEach<T>(items: Iterable<T>, limit: number, work: (item: T) => Promise<void>): Promise<void> {
  const iterator = items[Symbol.iterator]();
  let failed = false;
  const lane = async () => {
    for (let next = iterator.next(); next.done !== true && !failed; next = iterator.next()) {
      try {
        await work(next.value);
      } catch (error) {
        failed = true;
        throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: limit }, lane));
}
