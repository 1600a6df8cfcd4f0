/** A binary heap ordered by `before`. Not stable, so `before` should break every tie. */
export class Heap<T> {
  protected readonly slots: T[] = [];
  readonly #before: (a: T, b: T) => boolean;

  constructor(before: (a: T, b: T) => boolean) {
    this.#before = before;
  }

  get size(): number {
    return this.slots.length;
  }

  /** Returns all items in arbitrary order. */
  items(): Iterable<T> {
    return this.slots.values();
  }

  peek(): T | undefined {
    return this.slots[0];
  }

  push(item: T): void {
    this.siftUp(item, this.slots.length);
  }

  pop(): T | undefined {
    const first = this.slots[0];
    const last = this.slots.pop();
    if (this.slots.length > 0) this.siftDown(last as T, 0);
    return first;
  }

  /** Places `item` at or above the slot `from`. */
  protected siftUp(item: T, from: number): void {
    let at = from;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = this.slots[parent] as T;
      if (!this.#before(item, above)) break;
      this.place(above, at);
      at = parent;
    }
    this.place(item, at);
  }

  /** Places `item` at or below the slot `from`. */
  protected siftDown(item: T, from: number): void {
    const { slots } = this;
    const half = slots.length >> 1;
    let at = from;
    while (at < half) {
      let child = 2 * at + 1;
      const right = child + 1;
      if (right < slots.length && this.#before(slots[right] as T, slots[child] as T)) child = right;
      if (!this.#before(slots[child] as T, item)) break;
      this.place(slots[child] as T, at);
      at = child;
    }
    this.place(item, at);
  }

  protected place(item: T, at: number): void {
    this.slots[at] = item;
  }
}

/** An item that remembers its place in an `IndexedHeap`. It can be in one heap at a time. */
export interface Indexed {
  heapIndex: number;
}

/** A heap in which any item can be reordered or removed in O(log n). */
export class IndexedHeap<T extends Indexed> extends Heap<T> {
  remove(item: T): void {
    const last = this.slots.pop() as T;
    if (last === item) return;
    last.heapIndex = item.heapIndex;
    this.reorder(last);
  }

  /** Restores the order after the key of one item has changed. */
  reorder(item: T): void {
    this.siftUp(item, item.heapIndex);
    this.siftDown(item, item.heapIndex);
  }

  protected override place(item: T, at: number): void {
    this.slots[at] = item;
    item.heapIndex = at;
  }
}
