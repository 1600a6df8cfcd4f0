import { planUndoneMarkers, sweepKeys } from '@reeve/task-store';
import { buckets, findValue, type TaskId } from '@reeve/tasks';
import type { TermParts } from './controller.ts';

/** Keys checked per deleted task. This keeps the number of stale keys proportional to the live ones. */
const KEYS_PER_TASK = 2;
/** The cost of listing a bucket, in keys. It keeps sweeping cheap when there are no unique tasks. */
const BUCKET_COST = 100;

export interface KeySweeperOptions extends TermParts<'client' | 'layout' | 'store' | 'clock'> {
  readonly isGone: (taskId: TaskId) => boolean;
}

/** Deletes the deduplication keys of deleted tasks, one bucket at a time, at a rate set by task deletions. */
export class KeySweeper {
  readonly #options: KeySweeperOptions;
  /** Starts at a different bucket each term, so that short terms still cover all buckets. */
  #next: number;
  #credit = 0;

  constructor(options: KeySweeperOptions) {
    this.#options = options;
    this.#next = options.store.epoch * 101;
  }

  /** Call it before deleting tasks that have failed, were cancelled or have expired, so that their throttles stay ended. */
  async markUndone(taskIds: readonly TaskId[]): Promise<void> {
    const { client, layout, store } = this.#options;
    const specs = (await store.readSpecs(taskIds)).map(findValue);
    await store.write(await planUndoneMarkers(client, { layout, specs }));
  }

  /** Sweeps in proportion to `count` deleted tasks. */
  async tasksDeleted(count: number): Promise<void> {
    const { clock, ...options } = this.#options;
    this.#credit += count * KEYS_PER_TASK;
    while (this.#credit > 0) {
      const bucket = buckets[this.#next % buckets.length] as string;
      this.#next += 1;
      const { checked, deleted } = await sweepKeys({ ...options, bucket, now: clock.now() });
      // One task can leave the receipts of any number of joins behind, so a sweep that finds mostly stale entries continues.
      this.#credit += deleted * KEYS_PER_TASK - checked - BUCKET_COST;
    }
  }
}
