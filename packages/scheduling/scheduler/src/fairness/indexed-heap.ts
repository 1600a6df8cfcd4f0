/** An item that remembers its place in an `IndexedHeap`. It can be in one heap at a time. */
export interface Indexed {
  heapIndex: number;
}

/** A binary heap in which any item can be reordered or removed in O(log n). */
export class IndexedHeap<T extends Indexed> {
  readonly #items: T[] = [];
  readonly #before: (a: T, b: T) => boolean;

  constructor(before: (a: T, b: T) => boolean) {
    this.#before = before;
  }

  peek(): T | undefined {
    return this.#items[0];
  }

  push(item: T): void {
    this.#place(item, this.#items.length);
    this.reorder(item);
  }

  remove(item: T): void {
    const last = this.#items.pop() as T;
    if (last === item) return;
    this.#place(last, item.heapIndex);
    this.reorder(last);
  }

  /** Restores the order after the key of one item has changed. */
  reorder(item: T): void {
    while (item.heapIndex > 0) {
      const parent = this.#items[(item.heapIndex - 1) >> 1] as T;
      if (!this.#before(item, parent)) break;
      this.#swap(item, parent);
    }
    for (;;) {
      const left = this.#items[2 * item.heapIndex + 1];
      if (left === undefined) return;
      const right = this.#items[2 * item.heapIndex + 2];
      const child = right !== undefined && this.#before(right, left) ? right : left;
      if (!this.#before(child, item)) return;
      this.#swap(item, child);
    }
  }

  #swap(a: T, b: T): void {
    const at = a.heapIndex;
    this.#place(a, b.heapIndex);
    this.#place(b, at);
  }

  #place(item: T, at: number): void {
    this.#items[at] = item;
    item.heapIndex = at;
  }
}
