import { NearlySortedQueue } from './nearly-sorted-queue.ts';
import { isOlder, type PendingTask } from './pending-task.ts';

/** `background` reads inherited tasks only in alternation with new ones. */
export type ReadPace = 'full' | 'background';

/**
 * The waiting tasks whose spec or retry record must be read. New submissions and retries do not queue behind the tasks
 * that this primary inherited: while both kinds wait, batches alternate between them. Each kind is read oldest first.
 */
export class UnreadTasks {
  readonly #fresh = new NearlySortedQueue<PendingTask>(isOlder);
  readonly #inherited = new NearlySortedQueue<PendingTask>(isOlder);
  #turn: 'fresh' | 'inherited' = 'inherited';
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(task: PendingTask): void {
    task.stage = 'unread';
    this.#count += 1;
    const isInherited = task.arrivedAs === 0 && task.requirements === undefined;
    (isInherited ? this.#inherited : this.#fresh).push(task);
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
    const fresh = this.#takeFrom(this.#fresh, countMax);
    if (fresh.length === 0) return pace === 'full' ? this.#takeInherited(countMax) : fresh;
    this.#turn = 'inherited';
    return fresh;
  }

  #takeInherited(countMax: number): readonly PendingTask[] {
    this.#turn = 'fresh';
    return this.#takeFrom(this.#inherited, countMax);
  }

  #takeFrom(tasks: NearlySortedQueue<PendingTask>, countMax: number): readonly PendingTask[] {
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
