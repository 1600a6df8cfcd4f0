import { Heap } from '@reeve/base';
import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { isOlder, type PendingTask } from './pending-task.ts';

/** `background` reads inherited tasks only in alternation with new ones. */
export type ReadPace = 'full' | 'background';

/** From this many unread new tasks or bytes on, reading lags behind submissions. */
const LAG_MIN = 10_000;
const LAG_BYTES_MIN = 32 * 1024 * 1024;
/** The number of latest arrivals that may be read out of order while reading lags. */
const LATEST_MAX = 500;
/** The number and size of the inherited tasks that are read out of order while reading lags. */
const NEWEST_MAX = 4_000;
const NEWEST_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The waiting tasks whose spec or retry record must be read. New submissions and retries do not queue behind the tasks
 * that this primary inherited: while both kinds wait, batches alternate between them. Each kind is read oldest first.
 * A bulk submit can outrun the reads. Every other batch of new tasks then holds the latest arrivals, so that a task does
 * not queue behind that backlog either. Likewise, the newest inherited tasks, which include those submitted during the
 * failover, alternate with the oldest.
 */
export class UnreadTasks {
  /** The expected size of a task's records. */
  taskBytes = 0;
  readonly #fresh = new NearlySortedQueue<PendingTask>(isOlder);
  readonly #inherited = new NearlySortedQueue<PendingTask>(isOlder);
  /** Entries of `#inherited`. */
  #newest = new Heap<PendingTask>(isOlder);
  #inheritedEnd: 'oldest' | 'newest' = 'newest';
  #turn: 'fresh' | 'inherited' = 'inherited';
  /** Entries of `#fresh`, in order of arrival. */
  #latest: PendingTask[] = [];
  #end: 'oldest' | 'latest' = 'oldest';
  /** Entries of either kind that a task is waiting for. */
  readonly #urgent: PendingTask[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(task: PendingTask): void {
    task.stage = 'unread';
    this.#count += 1;
    if (task.isInherited) return this.#addInherited(task);
    this.#fresh.push(task);
    if (!this.#lags(this.#fresh)) return;
    if (this.#latest.length === 2 * LATEST_MAX) this.#latest = this.#latest.slice(LATEST_MAX);
    this.#latest.push(task);
  }

  #addInherited(task: PendingTask): void {
    this.#inherited.push(task);
    if (this.#newest.size === NEWEST_MAX) {
      if (!isOlder(this.#newest.peek() as PendingTask, task)) return;
      this.#newest.pop();
    }
    this.#newest.push(task);
  }

  /** Has an unread task read next. */
  expedite(task: PendingTask): void {
    if (task.stage === 'unread') this.#urgent.push(task);
  }

  /** Marks a task as no longer unread. Its entry is removed lazily. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.#count -= 1;
  }

  /** Takes the next batch and puts its tasks in the `reading` stage. */
  take(countMax: number, pace: ReadPace): readonly PendingTask[] {
    const urgent = this.#urgent.length === 0 ? undefined : this.#takeFrom(this.#urgent, countMax);
    if (urgent !== undefined && urgent.length > 0) return urgent;
    if (this.#turn === 'inherited' && this.#fresh.size > 0) {
      const inherited = this.#takeInherited(countMax);
      if (inherited.length > 0) return inherited;
    }
    const fresh = this.#takeFresh(countMax);
    if (fresh.length === 0) return pace === 'full' ? this.#takeInherited(countMax) : fresh;
    this.#turn = 'inherited';
    return fresh;
  }

  #takeFresh(countMax: number): readonly PendingTask[] {
    this.#end = this.#end === 'oldest' && this.#latest.length > 0 ? 'latest' : 'oldest';
    const latest = this.#end === 'latest' ? this.#takeFrom(this.#latest, countMax) : [];
    // Forget the remaining latest arrivals, which `#fresh` yields in their turn. Both ends then reach their ready
    // queues in order, which is cheapest.
    if (this.#end === 'latest') this.#latest = [];
    return latest.length > 0 ? latest.toReversed() : this.#takeFrom(this.#fresh, countMax);
  }

  #takeInherited(countMax: number): readonly PendingTask[] {
    this.#turn = 'fresh';
    const lags = this.#lags(this.#inherited);
    if (this.#inherited.size === 0 && this.#newest.size > 0) this.#newest = new Heap(isOlder);
    while (lags && this.#newest.size * this.taskBytes > NEWEST_BYTES_MAX) this.#newest.pop();
    this.#inheritedEnd = this.#inheritedEnd === 'oldest' ? 'newest' : 'oldest';
    const newest = lags && this.#inheritedEnd === 'newest' ? this.#takeFrom(this.#newest, countMax) : [];
    return newest.length > 0 ? newest : this.#takeFrom(this.#inherited, countMax);
  }

  #lags({ size }: { readonly size: number }): boolean {
    return size >= LAG_MIN || size * this.taskBytes >= LAG_BYTES_MIN;
  }

  #takeFrom(tasks: { pop(): PendingTask | undefined }, countMax: number): readonly PendingTask[] {
    const taken: PendingTask[] = [];
    while (taken.length < countMax) {
      const task = tasks.pop();
      if (task === undefined) break;
      if (task.stage !== 'unread') continue;
      task.beginReading();
      taken.push(task);
    }
    this.#count -= taken.length;
    return taken;
  }
}
