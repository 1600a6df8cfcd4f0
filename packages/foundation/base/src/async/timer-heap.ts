const PURGE_SIZE_MIN = 1_024;

/**
 * Items ordered by the time at which they are due. Entries are not removed: they become stale, and are dropped at the top or
 * when the heap has doubled. It does not build on `Heap`, which would need an object per entry: with times and items in
 * parallel arrays, an entry takes 16 bytes.
 */
export class TimerHeap<T> {
  readonly #isCurrent: (item: T, dueAt: number) => boolean;
  #times: number[] = [];
  #items: T[] = [];
  #purgeAt = PURGE_SIZE_MIN;

  /** @param isCurrent whether an entry still applies */
  constructor(isCurrent: (item: T, dueAt: number) => boolean) {
    this.#isCurrent = isCurrent;
  }

  /** Number of entries, including stale ones. */
  get size(): number {
    return this.#items.length;
  }

  /** When the first current entry is due. */
  get dueAt(): number | undefined {
    while (this.size > 0 && !this.#isCurrent(this.#items[0] as T, this.#times[0] as number)) this.#pop();
    return this.#times[0];
  }

  push(item: T, dueAt: number): void {
    if (this.size >= this.#purgeAt) this.#purge();
    this.#insert(item, dueAt);
  }

  /** Removes and returns the first item, if it is due at `now`. */
  takeDue(now: number): T | undefined {
    const { dueAt } = this;
    return dueAt === undefined || dueAt > now ? undefined : this.#pop();
  }

  #purge(): void {
    const [times, items] = [this.#times, this.#items];
    this.#times = [];
    this.#items = [];
    for (const [at, item] of items.entries()) {
      const dueAt = times[at] as number;
      if (this.#isCurrent(item, dueAt)) this.#insert(item, dueAt);
    }
    this.#purgeAt = Math.max(PURGE_SIZE_MIN, 2 * this.size);
  }

  #insert(item: T, dueAt: number): void {
    let at = this.size;
    this.#set(at, item, dueAt);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if ((this.#times[parent] as number) <= dueAt) break;
      this.#move(parent, at);
      at = parent;
    }
    this.#set(at, item, dueAt);
  }

  #pop(): T {
    const times = this.#times;
    const first = this.#items[0] as T;
    const item = this.#items.pop() as T;
    const dueAt = times.pop() as number;
    if (times.length === 0) return first;
    let at = 0;
    for (let child = 1; child < times.length; child = 2 * at + 1) {
      if (child + 1 < times.length && (times[child + 1] as number) < (times[child] as number)) child += 1;
      if ((times[child] as number) >= dueAt) break;
      this.#move(child, at);
      at = child;
    }
    this.#set(at, item, dueAt);
    return first;
  }

  #move(from: number, to: number): void {
    this.#set(to, this.#items[from] as T, this.#times[from] as number);
  }

  #set(at: number, item: T, dueAt: number): void {
    this.#items[at] = item;
    this.#times[at] = dueAt;
  }
}
