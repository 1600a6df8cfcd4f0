const nothing: ReadonlyMap<string, number> = new Map();

/** Counts events per queue between collections. */
export class QueueTally {
  #counts = new Map<string, number>();

  add(queue: string): void {
    this.#counts.set(queue, (this.#counts.get(queue) ?? 0) + 1);
  }

  /** Returns the counts since the last call. */
  take(): ReadonlyMap<string, number> {
    if (this.#counts.size === 0) return nothing;
    const taken = this.#counts;
    this.#counts = new Map();
    return taken;
  }
}
