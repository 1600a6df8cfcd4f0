import type { Coordination } from '@reeve/client';
import { SpecTrimmer, type TaskRecords } from '@reeve/scheduler';
import {
  BYTES_PER_READ,
  countTasksPerRead,
  estimateTaskBytes,
  readWaitingTasks,
  type UnreadTask,
} from '@reeve/task-store';
import type { Layout, RecordResult, TaskId, TaskSpec } from '@reeve/tasks';

/** Smaller specs are read again, which costs about as much as checking their versions. */
const KEPT_BYTES_MIN = 2_048;
const KEPT_MAX = 100_000;

type FoundSpec = Extract<RecordResult<TaskSpec>, { readonly kind: 'found' }>;

/**
 * Reads the waiting tasks of a namespace in batches of bounded size. It keeps large specs without their payloads, across
 * terms and connections. Where a server cannot tell which specs changed during a disconnection, it then only checks their versions.
 */
export class SpecReader {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #trimmer = new SpecTrimmer();
  readonly #kept = new Map<TaskId, FoundSpec>();

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** The number of tasks to pass to one read. */
  get batchSize(): number {
    return countTasksPerRead(this.#client, this.#layout.tasks);
  }

  /** The expected size of a spec; 0 until some have been read. */
  get taskBytes(): number {
    return estimateTaskBytes(this.#client, this.#layout.tasks);
  }

  /** Drops the spec of a task that has finished or was deleted, given the path of its status or spec. */
  forget(path: string): void {
    if (this.#kept.size > 0) this.#kept.delete(path.slice(path.lastIndexOf('/') + 1) as TaskId);
  }

  /** Reads the unread records of tasks. If they are larger than expected, the last tasks get none. */
  async readTasks(tasks: readonly UnreadTask[]): Promise<readonly TaskRecords[]> {
    const kept = tasks.filter((task) => task.requirements === undefined && this.#kept.has(task.taskId));
    const unchanged = kept.length === 0 ? undefined : await this.#findUnchanged(kept.map(({ taskId }) => taskId));
    const hasSpec = (taskId: TaskId) => unchanged?.has(taskId) === true;
    const found = await readWaitingTasks({ client: this.#client, layout: this.#layout }, tasks, {
      bytesMax: BYTES_PER_READ,
      hasSpec,
    });
    if (unchanged === undefined && this.taskBytes < KEPT_BYTES_MIN) return found;
    return tasks.map(({ taskId }, at) => {
      const records = found[at] as TaskRecords;
      const spec = unchanged?.get(taskId);
      if (spec !== undefined) return { ...records, spec };
      this.#keep(taskId, records.spec);
      return records;
    });
  }

  /** Returns the kept specs that have not been written since. Events about them may have been missed. */
  async #findUnchanged(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, FoundSpec>> {
    const unchanged = new Map<TaskId, FoundSpec>();
    const check = async (taskId: TaskId) => {
      const kept = this.#kept.get(taskId);
      const stat = await this.#client.exists(this.#layout.task(taskId));
      if (kept !== undefined && stat?.czxid === kept.czxid && stat.version === kept.version)
        unchanged.set(taskId, kept);
      else this.#kept.delete(taskId);
    };
    await Promise.all(taskIds.filter((taskId) => this.#kept.has(taskId)).map(check));
    return unchanged;
  }

  #keep(taskId: TaskId, found: RecordResult<TaskSpec> | undefined): void {
    if (found?.kind !== 'found') return;
    // Tasks that finished during a disconnection are never forgotten, so a full map must not be final.
    if (this.#kept.size === KEPT_MAX) this.#kept.clear();
    const { value, requirements } = this.#trimmer.trim(found);
    const spec = { ...found, value, requirements };
    this.#kept.set(taskId, spec);
  }
}
