import type { Clock } from '@reeve/base';
import { type Coordination, MULTI_BYTES_TARGET, type TransactionPart } from '@reeve/client';
import { recipeError } from '../recipe/recipe-error.ts';
import { type Retrying, retrying } from '../recipe/retrying.ts';
import { duringSession, type WaitOptions } from '../recipe/waiting.ts';
import { Batcher, countFitting, type Pending } from '../shared/batcher.ts';
import { failedAt, OnceWriter } from '../shared/once-writer.ts';
import { delayedPrefix, entryPrefix, type QueueLayout } from './queue-layout.ts';
import { unwrapData } from './read-results.ts';
import { WaiterQueue } from './waiter-queue.ts';

/** Maximum items per transaction. */
const PUT_MAX = 256;

/** An item to enqueue. */
export interface PutRequest {
  readonly data: Uint8Array;
  readonly priority: number;
  /** When the item becomes available, in milliseconds since the epoch. Undefined means immediately. */
  readonly dueMs: number | undefined;
}

export interface ProducerOptions {
  readonly layout: QueueLayout;
  readonly producer: string;
  /** Maximum number of items, including claimed and delayed ones. Undefined means unbounded. */
  readonly limit: number | undefined;
  readonly whenFull: 'refuse' | 'wait';
  readonly clock: Clock;
}

/** Enqueues items exactly once, batching concurrent puts into transactions. */
export class Producer {
  readonly #options: ProducerOptions;
  readonly #context: Required<Retrying>;
  readonly #writer: OnceWriter;
  readonly #pending: Batcher<PutRequest, void>;
  readonly #waiters: WaiterQueue;

  constructor(client: Coordination, options: ProducerOptions, stopped: AbortSignal) {
    const { layout, producer } = options;
    this.#options = options;
    this.#context = { client, path: layout.path, stopped };
    this.#writer = new OnceWriter(client, layout.marks);
    this.#waiters = new WaiterQueue(client, {
      parent: layout.putters,
      data: Buffer.from(producer),
      lists: [layout.delayed, layout.entries],
    });
    this.#pending = new Batcher(layout.path, (pending) => this.#work(pending), this.#waiters.notify);
  }

  put(request: PutRequest, options: WaitOptions): Promise<void> {
    return this.#pending.request(request, options);
  }

  /** Fails pending puts and cleans up. Call it after `stopped` has been aborted. */
  async stop(): Promise<void> {
    this.#pending.end(this.#context.stopped.reason);
    await this.#writer.stop();
    await this.#waiters.leave();
  }

  /** Writes as many pending puts as fit in one transaction and within the queue's limit. */
  async #work(pending: Pending<PutRequest, void>[]): Promise<void> {
    try {
      for (;;) {
        const capacity = await this.#awaitCapacity(pending);
        if (pending.length === 0) return;
        if (capacity === 'full') {
          for (const { reject } of pending.splice(0)) reject(recipeError('full', this.#options.layout.path));
          return;
        }
        if ((await this.#write(pending, capacity)) === 'written') return;
      }
    } catch (error) {
      // These puts were never sent. `#write` settles those that were.
      for (const { reject } of pending.splice(0, PUT_MAX)) reject(error);
    }
  }

  async #write(pending: Pending<PutRequest, void>[], { freeSlots, parts }: Capacity): Promise<'written' | 'conflict'> {
    const sizes = pending.slice(0, Math.min(PUT_MAX, freeSlots)).map(({ request }) => request.data.length);
    const batch = pending.splice(0, countFitting(sizes, MULTI_BYTES_TARGET));
    try {
      await this.#writer.write([...parts, ...batch.map(({ request }) => this.#part(request))]);
      for (const { resolve } of batch) resolve();
    } catch (error) {
      if (parts.length > 0 && failedAt(error, 'bad_version') === 0) {
        pending.unshift(...batch);
        return 'conflict';
      }
      for (const { reject } of batch) reject(error);
    }
    return 'written';
  }

  #part({ data, priority, dueMs }: PutRequest): TransactionPart {
    const { layout, clock } = this.#options;
    const isDue = dueMs === undefined || dueMs <= clock.now();
    const name = isDue
      ? `${layout.entries}/${entryPrefix(priority)}`
      : `${layout.delayed}/${delayedPrefix(dueMs, priority)}`;
    return { op: 'create', path: name, data, mode: 'persistent_sequential' };
  }

  /** For a bounded queue, waits until there is capacity or no put is pending. */
  async #awaitCapacity(pending: readonly unknown[]): Promise<Capacity | 'full'> {
    const { limit, whenFull } = this.#options;
    if (limit === undefined) return { freeSlots: PUT_MAX, parts: [] };
    const capacity = await this.#count(limit);
    if (capacity.freeSlots > 0) return capacity;
    if (whenFull === 'refuse') return 'full';
    const waited = duringSession(this.#context, (wanted) => this.#waitForFreeSlots(pending, limit, wanted));
    return waited.finally(() => this.#waiters.leave());
  }

  async #waitForFreeSlots(pending: readonly unknown[], limit: number, wanted: AbortSignal): Promise<Capacity> {
    wanted.addEventListener('abort', this.#waiters.notify, { once: true });
    for (;;) {
      wanted.throwIfAborted();
      this.#waiters.reset();
      if (this.#waiters.phase === 'first') await retrying(this.#context, () => this.#waiters.readLists());
      const capacity = this.#waiters.phase === 'first' ? await this.#count(limit) : FULL;
      if (capacity.freeSlots > 0 || pending.length === 0) return capacity;
      if (this.#waiters.phase === 'away') await this.#waiters.enter(wanted);
      else await this.#waiters.untilNotified();
    }
  }

  /**
   * Computes the remaining capacity. Every bounded put increments the version of `entries`, so a write based on a stale
   * count fails. Concurrent consumers can only increase the capacity.
   */
  async #count(limit: number): Promise<Capacity> {
    const { delayed, entries } = this.#options.layout;
    const paths = [delayed, entries];
    const reads = await retrying(this.#context, () =>
      this.#context.client.multiRead(paths.map((path) => ({ op: 'getData', path }) as const)),
    );
    const [later, now] = paths.map((path, at) => unwrapData(reads[at], path)?.stat);
    const freeSlots = limit - (later?.numChildren ?? 0) - (now?.numChildren ?? 0);
    return { freeSlots, parts: [{ op: 'setData', path: entries, data: null, version: now?.version ?? 0 }] };
  }
}

/** The remaining capacity, and the operations that fail a write if another producer has used it. */
interface Capacity {
  readonly freeSlots: number;
  readonly parts: readonly TransactionPart[];
}

const FULL: Capacity = { freeSlots: 0, parts: [] };
