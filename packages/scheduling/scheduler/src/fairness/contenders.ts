import { Heap } from '@reeve/base';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { Pool, Tenant } from './pool.ts';
import type { Standing } from './standing.ts';
import { startsBefore } from './start-order.ts';

/** Waiting tasks of one queue. */
interface Source {
  peek(): PendingTask | undefined;
}

interface Entry<T> {
  readonly source: T;
  head: PendingTask;
  standing: Standing;
}

/**
 * Merges several sources of tasks into one start order, for the length of a plan. The standings of different pools are
 * not comparable, so the first tasks of the pools are compared by priority and age.
 */
export class Contenders<T extends Source> {
  readonly #pools = new Heap<Heap<Entry<T>>>((a, b) => goesFirst(firstHead(a), firstHead(b)));

  constructor(sources: Iterable<T>) {
    const byPool = new Map<Pool, Heap<Entry<T>>>();
    for (const source of sources) {
      const head = source.peek();
      if (head === undefined) continue;
      const { pool, standing } = (head.tenant as Tenant).account;
      const entries = byPool.get(pool) ?? new Heap<Entry<T>>(startsBefore);
      byPool.set(pool, entries);
      entries.push({ source, head, standing });
    }
    for (const entries of byPool.values()) this.#pools.push(entries);
  }

  /** The source of the next task to start. */
  get first(): T | undefined {
    return this.#pools.peek()?.peek()?.source;
  }

  /** Leaves out the remaining tasks of the first source. */
  skipFirst(): void {
    this.#pools.peek()?.pop();
    this.settle();
  }

  /**
   * Restores the order after a task of the first source was taken. A start only worsens a standing, so the other
   * sources of that tenant can be refreshed when they reach the top.
   */
  settle(): void {
    const entries = this.#pools.peek();
    for (let first = entries?.peek(); entries !== undefined && first !== undefined; first = entries.peek()) {
      const head = first.source.peek();
      const standing = head?.tenant?.account.standing;
      if (head === first.head && standing === first.standing) return this.#pools.settleFirst();
      if (head === undefined || standing === undefined) entries.pop();
      else {
        first.head = head;
        first.standing = standing;
        entries.settleFirst();
      }
    }
    this.#pools.pop();
  }
}

function firstHead<T>(entries: Heap<Entry<T>>): PendingTask {
  return (entries.peek() as Entry<T>).head;
}
