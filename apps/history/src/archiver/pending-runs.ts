import type { TaskId } from '@reeve/tasks';

/** A status that is not archived yet. */
export interface PendingRun {
  readonly taskId: TaskId;
  readonly position: number;
  /** When the archiver learned of it. */
  readonly at: number;
}

/**
 * The queue of statuses to archive, and the cursor that follows from it.
 *
 * A client receives every watch event up to a zxid before any reply that shows that zxid. So once a read has returned a
 * status, all older ones are in the queue. When the queue has drained up to that point, the cursor may move there.
 */
export class PendingRuns {
  readonly #runs = new Map<TaskId, PendingRun>();
  #checkpoints: { readonly zxid: number; readonly position: number }[] = [];
  #position = 0;
  #cursor: number;

  constructor(cursor: number) {
    this.#cursor = cursor;
  }

  get size(): number {
    return this.#runs.size;
  }

  /** Every status that was created at or before this zxid is archived. */
  get cursor(): number {
    return this.#cursor;
  }

  /** Adds a task. One that is being archived stays pending, because it may have finished again. */
  add(taskId: TaskId, now: number): void {
    this.#position += 1;
    this.#runs.delete(taskId);
    this.#runs.set(taskId, { taskId, position: this.#position, at: now });
  }

  /** Adds a task from a listing. A pending one keeps its place, or a checkpoint could pass it. */
  addListed(taskId: TaskId, now: number): void {
    if (!this.#runs.has(taskId)) this.add(taskId, now);
  }

  /** Returns the oldest runs without removing them. */
  peek(countMax: number): readonly PendingRun[] {
    const runs: PendingRun[] = [];
    for (const run of this.#runs.values()) if (runs.push(run) === countMax) break;
    return runs;
  }

  /** Records that every status up to `zxid` has been added. */
  checkpoint(zxid: number): void {
    if (zxid <= (this.#checkpoints.at(-1)?.zxid ?? this.#cursor)) return;
    this.#checkpoints.push({ zxid, position: this.#position });
  }

  /** Removes runs after their commit, and advances the cursor. */
  remove(runs: readonly PendingRun[]): void {
    for (const run of runs) if (this.#runs.get(run.taskId) === run) this.#runs.delete(run.taskId);
    const oldest = this.peek(1)[0]?.position ?? Number.POSITIVE_INFINITY;
    this.#cursor = this.#checkpoints.findLast(({ position }) => position < oldest)?.zxid ?? this.#cursor;
    this.#checkpoints = this.#checkpoints.filter(({ position }) => position >= oldest);
  }
}
