import type { Clock } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type PrimaryStore, sweepKeys } from '@reeve/task-store';
import { buckets, type Layout, type TaskId } from '@reeve/tasks';

/** So many keys are looked at for each task that was deleted: then there are never many more old keys than others. */
const KEYS_PER_TASK = 2;
/** What listing a bucket costs, in keys: an installation without unique tasks pays next to nothing. */
const BUCKET_COST = 100;

/** What a sweeper of keys works with. */
export interface KeySweeperParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly isGone: (taskId: TaskId) => boolean;
}

/**
 * Deletes unique keys whose tasks are gone, whoever deleted those: bucket after bucket, as many as the number of deleted
 * tasks pays for.
 */
export class KeySweeper {
  readonly #parts: KeySweeperParts;
  /** Where it begins differs from term to term, so that all have their turn where terms are short. */
  #next: number;
  #credit = 0;

  constructor(parts: KeySweeperParts) {
    this.#parts = parts;
    this.#next = parts.store.epoch * 101;
  }

  /** Finished tasks were deleted. */
  async tasksDeleted(count: number): Promise<void> {
    const { clock, ...parts } = this.#parts;
    this.#credit += count * KEYS_PER_TASK;
    while (this.#credit > 0) {
      const bucket = buckets[this.#next % buckets.length] as string;
      this.#next += 1;
      this.#credit -= BUCKET_COST + (await sweepKeys({ ...parts, bucket, now: clock.now() }));
    }
  }
}
