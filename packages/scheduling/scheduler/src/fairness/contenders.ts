import { type Indexed, IndexedHeap } from '@reeve/base';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { Pool, Tenant } from './pool.ts';
import type { Standing } from './standing.ts';
import { startsBefore } from './start-order.ts';

/** Waiting tasks of one queue. */
interface Source {
  peek(): PendingTask | undefined;
}

interface Entry<T> extends Indexed {
  readonly source: T;
  readonly rivals: Rivals<T>;
  head: PendingTask;
  standing: Standing;
}

/** The sources of one pool. */
interface Rivals<T> extends Indexed {
  readonly entries: IndexedHeap<Entry<T>>;
}

/**
 * Merges several sources of tasks into one start order, for the length of a plan. The standings of different pools are
 * not comparable, so the first tasks of the pools are compared by priority and age.
 */
export class Contenders<T extends Source> {
  readonly #entries = new Map<T, Entry<T>>();
  readonly #byPool = new Map<Pool, Rivals<T>>();
  readonly #pools = new IndexedHeap<Rivals<T>>((a, b) => goesFirst(firstHead(a), firstHead(b)));

  constructor(sources: Iterable<T> = []) {
    for (const source of sources) this.add(source);
  }

  /** The source of the next task. Taking or starting a task only moves sources back, so each is refreshed at the top. */
  get first(): T | undefined {
    for (;;) {
      const entry = this.#pools.peek()?.entries.peek();
      if (entry === undefined || !this.#refresh(entry)) return entry?.source;
    }
  }

  sources(): Iterable<T> {
    return this.#entries.keys();
  }

  /** Adds a source, or reorders one that has gained tasks. */
  add(source: T): void {
    const known = this.#entries.get(source);
    if (known !== undefined) return void this.#refresh(known);
    const head = source.peek();
    if (head === undefined) return;
    const { pool, standing } = (head.tenant as Tenant).account;
    const rivals = this.#byPool.get(pool) ?? { entries: new IndexedHeap<Entry<T>>(startsBefore), heapIndex: 0 };
    const wasEmpty = rivals.entries.peek() === undefined;
    const entry = { source, rivals, head, standing, heapIndex: 0 };
    this.#byPool.set(pool, rivals);
    this.#entries.set(source, entry);
    rivals.entries.push(entry);
    if (wasEmpty) this.#pools.push(rivals);
    else this.#pools.reorder(rivals);
  }

  /** Leaves out the remaining tasks of a source. */
  remove(source: T): void {
    const entry = this.#entries.get(source);
    if (entry === undefined) return;
    const { rivals } = entry;
    this.#entries.delete(source);
    rivals.entries.remove(entry);
    if (rivals.entries.peek() === undefined) this.#pools.remove(rivals);
    else this.#pools.reorder(rivals);
  }

  /** Returns whether the entry was out of date. */
  #refresh(entry: Entry<T>): boolean {
    const head = entry.source.peek();
    const standing = head?.tenant?.account.standing;
    if (head === entry.head && standing === entry.standing) return false;
    if (head === undefined || standing === undefined) this.remove(entry.source);
    else {
      entry.head = head;
      entry.standing = standing;
      entry.rivals.entries.reorder(entry);
      this.#pools.reorder(entry.rivals);
    }
    return true;
  }
}

function firstHead<T>({ entries }: Rivals<T>): PendingTask {
  return (entries.peek() as Entry<T>).head;
}
