/** Writes items one batch at a time. Items that arrive during a write share the next one. */
export class GroupCommit<Item, Result> {
  readonly #write: (items: readonly Item[]) => Promise<Result>;
  #next: { readonly items: Item[]; readonly written: Promise<Result> } | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(write: (items: readonly Item[]) => Promise<Result>) {
    this.#write = write;
  }

  /** Settles like the write of the batch that has these items. A failure does not affect later batches. */
  add(added: readonly Item[]): Promise<Result> {
    if (this.#next === undefined) {
      const items: Item[] = [];
      const written = this.#last.then(() => {
        this.#next = undefined;
        return this.#write(items);
      });
      this.#next = { items, written };
      this.#last = written.catch(() => undefined);
    }
    this.#next.items.push(...added);
    return this.#next.written;
  }
}
