import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { isOlder, type PendingTask } from './pending-task.ts';

/** `background` reads inherited tasks only in alternation with new ones. */
export type ReadPace = 'full' | 'background';

/** From this many unread new tasks on, reading lags behind submissions. */
const LAG_MIN = 10_000;
/** The number of latest arrivals that may be read out of order while reading lags. */
const LATEST_MAX = 500;

/**
 * The waiting tasks whose spec or retry record must be read. New submissions and retries do not queue behind the tasks
 * that this primary inherited: while both kinds wait, batches alternate between them. Each kind is read oldest first.
 * A bulk submit can outrun the reads. Every other batch of new tasks then holds the latest arrivals, so that a task does
 * not queue behind that backlog either.
 */
export class UnreadTasks {
  readonly #fresh = new NearlySortedQueue<PendingTask>(isOlder);
  readonly #inherited = new NearlySortedQueue<PendingTask>(isOlder);
  #turn: 'fresh' | 'inherited' = 'inherited';
  /** Entries of `#fresh`, in order of arrival. */
  #latest: PendingTask[] = [];
  #end: 'oldest' | 'latest' = 'oldest';
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(task: PendingTask): void {
    task.stage = 'unread';
    this.#count += 1;
    const isInherited = task.arrivedAs === 0 && task.requirements === undefined;
    if (isInherited) return this.#inherited.push(task);
    this.#fresh.push(task);
    if (this.#fresh.size < LAG_MIN) return;
    if (this.#latest.length === 2 * LATEST_MAX) this.#latest = this.#latest.slice(LATEST_MAX);
    this.#latest.push(task);
  }

  /** Marks a task as no longer unread. Its entry is removed lazily. */
  drop(task: PendingTask): void {
    task.stage = 'away';
    this.#count -= 1;
  }

  /** Takes the next batch and puts its tasks in the `reading` stage. */
  take(countMax: number, pace: ReadPace): readonly PendingTask[] {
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
    // The rest is read in its turn. The tasks of both ends thus reach their ready queues in order, which is cheapest.
    if (this.#end === 'latest') this.#latest = [];
    return latest.length > 0 ? latest.toReversed() : this.#takeFrom(this.#fresh, countMax);
  }

  #takeInherited(countMax: number): readonly PendingTask[] {
    this.#turn = 'fresh';
    return this.#takeFrom(this.#inherited, countMax);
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
