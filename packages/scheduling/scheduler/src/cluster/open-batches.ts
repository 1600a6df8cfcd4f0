import type { BatchRecord, TaskId } from '@reeve/tasks';

/** A batch, and where it lies. */
export interface GivenBatch extends BatchRecord {
  readonly workerId: string;
  readonly name: string;
  /** When it was given, or found by a new primary. */
  readonly since: number;
}

/** Tasks that their workers have by a batch alone, as a primary knows them. */
export class OpenBatches {
  /** What is left of each, the oldest first. */
  readonly #left = new Map<GivenBatch, Set<TaskId>>();
  readonly #batchOf = new Map<TaskId, GivenBatch>();

  /** Takes a batch that is there; `put` says which of its tasks the worker has. */
  add(batch: GivenBatch): GivenBatch {
    this.#left.set(batch, new Set());
    return batch;
  }

  put(taskId: TaskId, batch: GivenBatch): void {
    this.#left.get(batch)?.add(taskId);
    this.#batchOf.set(taskId, batch);
  }

  /** A task has ended, or has an assignment of its own. Gives the batch that it was in. */
  take(taskId: TaskId): GivenBatch | undefined {
    if (this.#batchOf.size === 0) return undefined;
    const batch = this.#batchOf.get(taskId);
    if (batch === undefined) return undefined;
    this.#batchOf.delete(taskId);
    this.#left.get(batch)?.delete(taskId);
    return batch;
  }

  /** The batch is gone. Gives what its worker still had by it. */
  remove(batch: GivenBatch): Iterable<TaskId> {
    const left = this.#left.get(batch) ?? [];
    this.#left.delete(batch);
    for (const taskId of left) this.#batchOf.delete(taskId);
    return left;
  }

  all(): Iterable<GivenBatch> {
    return this.#left.keys();
  }

  /** What the worker still has of a batch. */
  leftOf(batch: GivenBatch): readonly TaskId[] {
    return [...(this.#left.get(batch) ?? [])];
  }

  /** The batches of these tasks, each once. */
  of(taskIds: Iterable<TaskId>): readonly GivenBatch[] {
    const found = new Set<GivenBatch>();
    for (const taskId of taskIds) {
      const batch = this.#batchOf.get(taskId);
      if (batch !== undefined) found.add(batch);
    }
    return [...found];
  }

  /** Those that were given before a time. */
  before(time: number): readonly GivenBatch[] {
    const found: GivenBatch[] = [];
    for (const batch of this.#left.keys()) {
      if (batch.since >= time) break;
      found.push(batch);
    }
    return found;
  }
}
