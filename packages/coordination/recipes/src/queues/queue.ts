import { type Clock, codeOf, copyArgument, invariant } from '@reeve/base';
import { type Coordination, monotonicClock } from '@reeve/client';
import type { SafetyOptions } from '../contenders/contender.ts';
import { waitForCleanup } from '../recipe/cleanup.ts';
import { ensurePath } from '../recipe/ensure-path.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { retrying, retryOrAbort } from '../recipe/retrying.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { Acknowledger } from './acknowledger.ts';
import { Consumer, defaultConsumerName } from './consumer.ts';
import { HeldItems } from './held-items.ts';
import { Producer } from './producer.ts';
import { type AckKind, type ItemOwner, QueueItem, type TakenItem } from './queue-item.ts';
import { PRIORITY_DEFAULT, PRIORITY_MAX, type QueueLayout, queueLayout } from './queue-layout.ts';
import { listItems, type QueueItemView, type QueueStats, readStats } from './queue-report.ts';

/** Maximum item size in bytes. It leaves room for paths within the 1 MiB request limit. */
export const ITEM_BYTES_MAX = 1_000_000;
const LIST_DEFAULT = 1_000;

/** Options of `Queue`. */
export interface QueueOptions extends SafetyOptions {
  /** The queue's root znode. Created if missing. */
  readonly path: string;
  /**
   * Maximum number of items, including claimed and delayed ones. Enforced exactly, but only by producers that set it.
   * Default: unbounded.
   */
  readonly limit?: number | undefined;
  /** Whether a put on a full queue waits or fails with `full`. Default: `wait`. */
  readonly whenFull?: 'refuse' | 'wait';
  /** This client's display name in queue listings, without whitespace. Default: `host:pid`. */
  readonly consumer?: string;
}

/** Options of `put`. */
export interface PutOptions extends WaitOptions {
  /** From 0 (highest) to 999 (lowest). Items of equal priority are delivered in FIFO order. Default: 100. */
  readonly priority?: number | undefined;
  /** Delays delivery by this many milliseconds. Relies on the clocks of the producer and the consumers. */
  readonly delayMs?: number | undefined;
}

/**
 * A distributed priority queue with at-least-once delivery. An item stays in the queue until it is acknowledged, and is
 * redelivered if its consumer returns it, dies or loses its session.
 *
 * A put wakes only one waiting consumer. Compatible with kazoo's `LockingQueue`.
 *
 * @example
 * const mails = new Queue(client, { path: '/mails' });
 * await mails.put(Buffer.from('hello'));
 * const item = await mails.take({ timeoutMs: 10_000 });
 * await send(item.data);
 * await item.done();
 * await mails.stop();
 */
export class Queue {
  readonly #client: Coordination;
  readonly #layout: QueueLayout;
  readonly #clock: Clock;
  readonly #stopped = new AbortController();
  readonly #producer: Producer;
  readonly #consumer: Consumer;
  readonly #acknowledger: Acknowledger;
  readonly #held: HeldItems;
  readonly #itemOwner: ItemOwner;
  #ready: Promise<void> | undefined;

  constructor(client: Coordination, options: QueueOptions) {
    requireKnownOptions(options, 'Queue', {
      path: true,
      limit: true,
      whenFull: true,
      consumer: true,
      safetyMs: true,
      clock: true,
    });
    const { path, limit, whenFull = 'wait', consumer = defaultConsumerName(), clock = monotonicClock } = options;
    invariant(limit === undefined || (Number.isInteger(limit) && limit > 0), 'limit must be a positive integer');
    invariant(!/\s/.test(consumer), 'consumer must not contain whitespace');
    const layout = queueLayout(path);
    const stopped = this.#stopped.signal;
    this.#client = client;
    this.#layout = layout;
    this.#clock = clock;
    this.#producer = new Producer(client, { layout, producer: consumer, limit, whenFull, clock }, stopped);
    const onSurplus = (item: TakenItem) => this.#giveBack(this.#hold(item));
    this.#consumer = new Consumer(client, { layout, consumer, clock, onSurplus }, stopped);
    this.#acknowledger = new Acknowledger(client, path);
    this.#held = new HeldItems(client, { safetyMs: options.safetyMs, clock }, (item) => this.#abandon(item));
    this.#itemOwner = { check: () => this.#held.check(), end: (item, ackKind) => this.#end(item, ackKind) };
  }

  get path(): string {
    return this.#layout.path;
  }

  /**
   * Enqueues an item exactly once, even across connection loss.
   *
   * @throws RecipeError `too_large` above 1,000,000 bytes, or `in_doubt` if the session ended before the response
   * @throws RecipeError `full`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async put(data: Uint8Array, options: PutOptions = {}): Promise<void> {
    const { priority = PRIORITY_DEFAULT, delayMs, ...wait } = options;
    const isPriority = Number.isInteger(priority) && priority >= 0 && priority <= PRIORITY_MAX;
    invariant(isPriority, `priority must be an integer from 0 to ${PRIORITY_MAX}`);
    invariant(delayMs === undefined || delayMs >= 0, 'delayMs must not be negative');
    if (data.length > ITEM_BYTES_MAX) throw recipeError('too_large', this.path);
    const dueMs = delayMs === undefined ? undefined : this.#clock.now() + delayMs;
    const item = { data: copyArgument(data), priority, dueMs };
    await this.#inQueue(wait, () => this.#producer.put(item, wait));
  }

  /**
   * Enqueues items in order, in batches. It is not atomic: after a failure, some items may have been enqueued.
   *
   * @throws the same errors as `put`
   */
  async putMany(items: readonly Uint8Array[], options: PutOptions = {}): Promise<void> {
    const put = await Promise.allSettled(items.map((data) => this.put(data, options)));
    const failed = put.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /**
   * Claims the oldest item of the highest priority, and waits if the queue is empty. `timeoutMs: 0` tries once. No
   * other consumer receives the item until it is returned or lost.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async take(options: WaitOptions = {}): Promise<QueueItem> {
    return this.#hold(await this.#inQueue(options, () => this.#consumer.take(options)));
  }

  /** Counts the items and waiting clients. Throws the same errors as `take`. */
  stats(options: WaitOptions = {}): Promise<QueueStats> {
    return this.#reading(options, () => readStats(this.#client, this.#layout));
  }

  /** Describes the first `count` items (default 1,000) without claiming them. Throws the same errors as `take`. */
  list({ count = LIST_DEFAULT, ...options }: WaitOptions & { readonly count?: number } = {}) {
    return this.#reading<readonly QueueItemView[]>(options, () => listItems(this.#client, this.#layout, count));
  }

  /**
   * Fails pending calls and requeues held items. Takes at most two seconds. Any remaining cleanup happens on reconnect
   * or session expiry. Idempotent.
   */
  async stop(): Promise<void> {
    if (this.#stopped.signal.aborted) return;
    this.#stopped.abort(recipeError('stopped', this.path));
    const given = [...this.#held].map((item) => this.#giveBack(item));
    await Promise.all([this.#producer.stop(), this.#consumer.stop(), waitForCleanup(this.#client, Promise.all(given))]);
    this.#held.stop();
  }

  #hold(taken: TakenItem): QueueItem {
    const item = new QueueItem(taken, this.#itemOwner);
    this.#held.add(item);
    return item;
  }

  async #end(item: QueueItem, ackKind: AckKind): Promise<void> {
    const ended = await this.#acknowledger.end(item, ackKind);
    this.#held.delete(item);
    if (ended === 'ended') return;
    item.lose('removed');
    if (ackKind === 'done') throw recipeError('lost', item.path);
  }

  /** Releases a lost item, because the session may still be alive and holding its claim. */
  #abandon(item: QueueItem): void {
    this.#acknowledger.end(item, 'given_back').catch(() => undefined);
  }

  async #giveBack(item: QueueItem): Promise<void> {
    await item.giveBack().catch(() => undefined);
  }

  /** Runs a queue operation. If the queue's znodes were deleted, recreates them and retries once. */
  async #inQueue<T>(options: WaitOptions, work: () => Promise<T>): Promise<T> {
    await this.#ensureCreated(options);
    try {
      return await work();
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
    }
    this.#ready = undefined;
    await this.#ensureCreated(options);
    return work();
  }

  /** Creates the queue's znodes on first use. */
  #ensureCreated(options: WaitOptions): Promise<void> {
    const { path, entries, taken, delayed } = this.#layout;
    const stopped = this.#stopped.signal;
    this.#ready ??= retrying({ client: this.#client, path, stopped }, async () => {
      await ensurePath(this.#client, path);
      await Promise.all([entries, taken, delayed].map((each) => ensurePath(this.#client, each)));
    }).catch((error) => {
      this.#ready = undefined;
      throw error;
    });
    // A timeout of 0 applies to waiting for an item, not to this setup.
    const wait = { signal: options.signal, timeoutMs: options.timeoutMs === 0 ? undefined : options.timeoutMs };
    if (wait.signal === undefined && wait.timeoutMs === undefined) return this.#ready;
    return raceWithAbort(toAbortSignal(wait), path, this.#ready);
  }

  #reading<T>(options: WaitOptions, step: () => Promise<T>): Promise<T> {
    const stopped = toAbortSignal(options, this.#stopped.signal);
    return retryOrAbort({ client: this.#client, path: this.path, stopped }, step);
  }
}
