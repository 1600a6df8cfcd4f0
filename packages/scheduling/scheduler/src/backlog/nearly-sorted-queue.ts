import { Heap } from '@reeve/base';

const COMPACT_AT = 1_024;

/**
 * A priority queue for items that mostly arrive in order. Those cost O(1) to push and pop, and so does a second
 * ordered stream that is interleaved with them. The others go into a heap. Equal items that arrive in order leave in order.
 */
export class NearlySortedQueue<T> {
  readonly #before: (a: T, b: T) => boolean;
  /** The items that arrived in order, starting at `#head`. */
  #run: T[] = [];
  #head = 0;
  #strays: NearlySortedQueue<T> | Heap<T> | undefined = undefined;
  readonly #runs: number;

  /** @param runs the number of ordered streams that stay out of the heap */
  constructor(before: (a: T, b: T) => boolean, runs = 2) {
    this.#before = before;
    this.#runs = runs;
  }

  get size(): number {
    return this.#run.length - this.#head + (this.#strays?.size ?? 0);
  }

  /** Yields all items in arbitrary order. */
  *items(): Iterable<T> {
    for (let at = this.#head; at < this.#run.length; at += 1) yield this.#run[at] as T;
    yield* this.#strays?.items() ?? [];
  }

  push(item: T): void {
    const last = this.#run.at(-1);
    // A push would reserve room for 17 items, and many queues only ever hold one.
    if (last === undefined) this.#run = [item];
    else if (!this.#before(item, last)) this.#run.push(item);
    else {
      this.#strays ??= this.#runs > 1 ? new NearlySortedQueue(this.#before, this.#runs - 1) : new Heap(this.#before);
      this.#strays.push(item);
    }
  }

  peek(): T | undefined {
    return this.#isStrayFirst() ? this.#strays?.peek() : this.#run[this.#head];
  }

  pop(): T | undefined {
    if (this.#isStrayFirst()) return this.#strays?.pop();
    const first = this.#run[this.#head];
    if (first === undefined) return undefined;
    this.#head += 1;
    if (this.#head === this.#run.length || (this.#head >= COMPACT_AT && this.#head * 2 > this.#run.length)) {
      this.#run = this.#run.slice(this.#head);
      this.#head = 0;
    }
    return first;
  }

  #isStrayFirst(): boolean {
    const stray = this.#strays?.peek();
    const first = this.#run[this.#head];
    return stray !== undefined && (first === undefined || this.#before(stray, first));
  }
}
