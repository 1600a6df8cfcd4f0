import { invariant } from '../assert.ts';

const FIRST_SLOTS = 16;
/** A larger buffer shrinks when the queue becomes empty. */
const KEPT_SLOTS_MAX = 4096;

/** A FIFO queue with a capacity of `limit` items. A ring buffer, so steady use does not allocate. */
export class BoundedQueue<T> {
  readonly limit: number;
  /** The length is zero or a power of two. */
  #slots: (T | undefined)[] = [];
  #head = 0;
  #length = 0;

  constructor(limit: number) {
    invariant(limit > 0, 'a queue holds at least one item');
    this.limit = limit;
  }

  get length(): number {
    return this.#length;
  }

  /** Adds `item`. Returns false if the queue is full. */
  offer(item: T): boolean {
    if (this.#length >= this.limit) return false;
    if (this.#length === this.#slots.length) this.#resize(Math.max(FIRST_SLOTS, this.#length * 2));
    this.#slots[(this.#head + this.#length) & (this.#slots.length - 1)] = item;
    this.#length += 1;
    return true;
  }

  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#slots[this.#head];
  }

  take(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#slots[this.#head];
    this.#slots[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#slots.length - 1);
    this.#length -= 1;
    if (this.#length === 0 && this.#slots.length > KEPT_SLOTS_MAX) this.#resize(FIRST_SLOTS);
    return item;
  }

  /** Removes and returns the newest item. */
  takeLast(): T | undefined {
    if (this.#length === 0) return undefined;
    this.#length -= 1;
    const slot = (this.#head + this.#length) & (this.#slots.length - 1);
    const item = this.#slots[slot];
    this.#slots[slot] = undefined;
    return item;
  }

  /** Returns all items, oldest first, without removing them. */
  toArray(): T[] {
    const mask = this.#slots.length - 1;
    return Array.from({ length: this.#length }, (_, at) => this.#slots[(this.#head + at) & mask] as T);
  }

  /** Removes and returns all items, oldest first. */
  takeAll(): T[] {
    const all = this.toArray();
    this.#length = 0;
    this.#resize(0);
    return all;
  }

  #resize(slots: number): void {
    const from = this.#slots;
    this.#slots = new Array<T | undefined>(slots).fill(undefined);
    for (let at = 0; at < this.#length; at += 1) this.#slots[at] = from[(this.#head + at) & (from.length - 1)];
    this.#head = 0;
  }
}
