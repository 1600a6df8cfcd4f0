import { type Deferred, deferred } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import type { TaskId } from '@reeve/tasks';

/** A retry reaches the owner after a few reads, unless the owner is skipped or has to wait for other steps. */
const OWNER_WAIT_MS = 10_000;

/** A step with a deduplication key, in the current run. */
export interface StepRun<T> {
  readonly outcome: Promise<T>;
  /** Whether it shares the outcome of another step. */
  isFollowing: boolean;
}

/**
 * Lets a step that had joined the task of another step share that step's retry. A submit of its own would start the work
 * again, beside the owner that resumes it.
 */
export class StepOwners<T> {
  readonly #byTask = new Map<TaskId, Deferred<StepRun<T>>>();

  /** @param taskIds the ids of the step's tasks in earlier runs */
  add(step: StepRun<T>, taskIds: readonly TaskId[]): void {
    for (const taskId of taskIds) this.#ensure(taskId).resolve(step);
  }

  /** Resolves to the outcome of the step that submitted the task, or to undefined if that step does not run. */
  async follow(joiner: StepRun<T>, taskId: TaskId): Promise<T | undefined> {
    const owner = await withTimeout(this.#ensure(taskId).promise, OWNER_WAIT_MS);
    if (owner === TIMED_OUT || owner === joiner || owner.isFollowing) return undefined;
    joiner.isFollowing = true;
    return owner.outcome;
  }

  #ensure(taskId: TaskId): Deferred<StepRun<T>> {
    const owner = this.#byTask.get(taskId) ?? deferred<StepRun<T>>();
    this.#byTask.set(taskId, owner);
    return owner;
  }
}
