import { type Indexed, IndexedHeap } from '@reeve/base';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import type { Pool, Tenant } from './pool.ts';
import { type QueueUsage, UNUSED } from './queue-usage.ts';
import type { Standing } from './standing.ts';
import { type QueueContender, queueStartsBefore, startsBefore } from './start-order.ts';

/** Waiting tasks of one queue. */
interface Source {
  peek(): PendingTask | undefined;
}

interface Entry<T> extends Indexed {
  readonly source: T;
  readonly queue: QueueEntry<T>;
  head: PendingTask;
  standing: Standing;
}

/** The sources of one queue, with a copy of the figures of its first task. */
interface QueueEntry<T> extends Indexed, QueueContender {
  readonly entries: IndexedHeap<Entry<T>>;
  readonly pool: PoolEntry<T>;
  head: PendingTask;
  standing: Standing;
  assigned: number;
  servedAs: number;
}

/** The queues of one pool. */
interface PoolEntry<T> extends Indexed {
  readonly queues: IndexedHeap<QueueEntry<T>>;
}

/**
 * Merges several sources of tasks into one start order, for the length of a plan. The standings of different pools are
 * not comparable, so the first tasks of the pools are compared by priority and age.
 */
export class Contenders<T extends Source> {
  readonly #entries = new Map<T, Entry<T>>();
  readonly #byQueue = new Map<string, QueueEntry<T>>();
  readonly #byPool = new Map<Pool, PoolEntry<T>>();
  readonly #pools = new IndexedHeap<PoolEntry<T>>((a, b) => goesFirst(firstHead(a), firstHead(b)));
  readonly #findUsage: (head: PendingTask) => QueueUsage;

  /** @param findUsage ranks the first task of a queue. Without it, queues compete by age. */
  constructor(sources: Iterable<T>, findUsage: (head: PendingTask) => QueueUsage = () => UNUSED) {
    this.#findUsage = findUsage;
    for (const source of sources) this.add(source);
  }

  /** The source of the next task. Taking or starting a task only moves sources back, so each is refreshed at the top. */
  get first(): T | undefined {
    for (;;) {
      const entry = this.#pools.peek()?.queues.peek()?.entries.peek();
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
    const { queue: name, account } = head.tenant as Tenant;
    const queue = this.#byQueue.get(name) ?? this.#openQueue(head);
    const entry = { source, queue, head, standing: account.standing, heapIndex: 0 };
    this.#entries.set(source, entry);
    queue.entries.push(entry);
    this.#reorder(queue);
  }

  /** Leaves out the remaining tasks of a source. */
  remove(source: T): void {
    const entry = this.#entries.get(source);
    if (entry === undefined) return;
    this.#entries.delete(source);
    entry.queue.entries.remove(entry);
    if (entry.queue.entries.peek() === undefined) this.#closeQueue(entry.queue);
    else this.#reorder(entry.queue);
  }

  #openQueue(head: PendingTask): QueueEntry<T> {
    const { queue: name, account } = head.tenant as Tenant;
    const pool = this.#byPool.get(account.pool) ?? {
      queues: new IndexedHeap<QueueEntry<T>>(queueStartsBefore),
      heapIndex: 0,
    };
    const wasEmpty = pool.queues.peek() === undefined;
    const entries = new IndexedHeap<Entry<T>>(startsBefore);
    const queue = { entries, pool, head, standing: account.standing, assigned: 0, servedAs: 0, heapIndex: 0 };
    this.#byPool.set(account.pool, pool);
    this.#byQueue.set(name, queue);
    pool.queues.push(queue);
    if (wasEmpty) this.#pools.push(pool);
    return queue;
  }

  #closeQueue(queue: QueueEntry<T>): void {
    const { pool, head } = queue;
    this.#byQueue.delete((head.tenant as Tenant).queue);
    pool.queues.remove(queue);
    if (pool.queues.peek() === undefined) this.#pools.remove(pool);
    else this.#pools.reorder(pool);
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
      entry.queue.entries.reorder(entry);
      this.#reorder(entry.queue);
    }
    return true;
  }

  #reorder(queue: QueueEntry<T>): void {
    const { head, standing } = queue.entries.peek() as Entry<T>;
    const { assigned, servedAs } = this.#findUsage(head);
    queue.head = head;
    queue.standing = standing;
    queue.assigned = assigned;
    queue.servedAs = servedAs;
    queue.pool.queues.reorder(queue);
    this.#pools.reorder(queue.pool);
  }
}

function firstHead<T>({ queues }: PoolEntry<T>): PendingTask {
  return (queues.peek() as QueueEntry<T>).head;
}
