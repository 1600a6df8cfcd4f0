import type { BatchRecord, TaskId } from '@reeve/tasks';

/** A batch and its location. */
export interface GivenBatch extends BatchRecord {
  readonly workerId: string;
  readonly name: string;
  /** When it was assigned, or found by a new primary. */
  readonly since: number;
}

/** The primary's record of tasks that are assigned only through a batch. */
export class OpenBatches {
  /** The remaining tasks of each batch, oldest batch first. */
  readonly #left = new Map<GivenBatch, Set<TaskId>>();
  readonly #batchOf = new Map<TaskId, GivenBatch>();

  /** Registers a batch. Add its tasks with `put`. */
  add(batch: GivenBatch): GivenBatch {
    this.#left.set(batch, new Set());
    return batch;
  }

  put(taskId: TaskId, batch: GivenBatch): void {
    this.#left.get(batch)?.add(taskId);
    this.#batchOf.set(taskId, batch);
  }

  /** Removes a task that has finished or has its own assignment. Returns its batch. */
  take(taskId: TaskId): GivenBatch | undefined {
    if (this.#batchOf.size === 0) return undefined;
    const batch = this.#batchOf.get(taskId);
    if (batch === undefined) return undefined;
    this.#batchOf.delete(taskId);
    this.#left.get(batch)?.delete(taskId);
    return batch;
  }

  /** Removes a batch and returns its remaining tasks. */
  remove(batch: GivenBatch): Iterable<TaskId> {
    const left = this.#left.get(batch) ?? [];
    this.#left.delete(batch);
    for (const taskId of left) this.#batchOf.delete(taskId);
    return left;
  }

  all(): Iterable<GivenBatch> {
    return this.#left.keys();
  }

  /** Returns the remaining tasks of a batch. */
  leftOf(batch: GivenBatch): readonly TaskId[] {
    return [...(this.#left.get(batch) ?? [])];
  }

  /** Returns the distinct batches of these tasks. */
  of(taskIds: Iterable<TaskId>): readonly GivenBatch[] {
    const found = new Set<GivenBatch>();
    for (const taskId of taskIds) {
      const batch = this.#batchOf.get(taskId);
      if (batch !== undefined) found.add(batch);
    }
    return [...found];
  }

  /** Returns the batches assigned before `time`. */
  before(time: number): readonly GivenBatch[] {
    const found: GivenBatch[] = [];
    for (const batch of this.#left.keys()) {
      if (batch.since >= time) break;
      found.push(batch);
    }
    return found;
  }
}
