import { chunk } from '@reeve/base';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import type { RetryFlags } from '@reeve/sdk-core/results/task-handle';
import { readKeys } from '@reeve/task-store';
import { decodeRetried, isDebounced, isSerialKey, type TaskId, taskIdTime } from '@reeve/tasks';
import { readTaskOutlines, slices, TASKS_PER_READ, type TaskIdSequence } from './queued-tasks.ts';

/** A task's place in the order of submits. */
interface Submit {
  readonly taskId: TaskId;
  readonly zxid: number;
  readonly position: number;
}

/**
 * The order of a bulk retry: newest first, except that the tasks with a `serial` key swap places so that they come in
 * the order of their submits. In a retry from a step, so do those with a deduplication key. It keeps nothing in memory about a task without keys that was never retried.
 */
export class RetryOrder implements TaskIdSequence {
  readonly #selected: TaskIdSequence;
  readonly #serial = new Map<TaskId, Submit & { readonly keys: readonly string[] }>();
  /** For each serial task, the one that takes its place. */
  readonly #substitutes = new Map<TaskId, TaskId>();
  readonly #retriedAt = new Map<TaskId, number>();
  /** The selected tasks of each debounce key, by the key's hash. */
  readonly #debounced = new Map<string, Submit[]>();
  readonly #superseded = new Set<TaskId>();

  readonly #prefersOldest: boolean;

  private constructor(selected: TaskIdSequence, { from, fromRelease }: RetryFlags) {
    // The first holder of a deduplication key has the state, such as the history of a chat, that its successors lack.
    this.#prefersOldest = (from ?? fromRelease) !== undefined;
    this.#selected = selected;
  }

  static async read(
    session: ReeveSession,
    selected: TaskIdSequence,
    { signal, ...start }: RetryFlags & { readonly signal: AbortSignal },
  ): Promise<RetryOrder> {
    const order = new RetryOrder(selected, start);
    for (const taskIds of slices(selected)) await order.#readSpecs(session, taskIds, signal);
    await order.#findSuperseded(session, signal);
    const places = [...order.#serial.keys()];
    for (const [at, { taskId }] of [...order.#serial.values()].sort(compareSubmits).entries())
      order.#substitutes.set(places[at] as TaskId, taskId);
    return order;
  }

  get length(): number {
    return this.#selected.length;
  }

  slice(start: number, end: number): readonly TaskId[] {
    return this.#selected.slice(start, end).map((taskId) => this.#substitutes.get(taskId) ?? taskId);
  }

  /** Yields the tasks that were never retried, and then the others by the time of their last retry. */
  *leastRecentlyRetried(): Iterable<TaskId> {
    const retried: TaskId[] = [];
    for (const taskIds of slices(this)) {
      for (const taskId of taskIds) {
        if (this.#retriedAt.has(taskId)) retried.push(taskId);
        else yield taskId;
      }
    }
    yield* retried.sort((a, b) => (this.#retriedAt.get(a) ?? 0) - (this.#retriedAt.get(b) ?? 0));
  }

  listSerialKeys(taskId: TaskId): readonly string[] {
    return this.#serial.get(taskId)?.keys ?? [];
  }

  /** Whether a newer task has its debounce key. Its payload would overwrite the work of that task. */
  isSuperseded(taskId: TaskId): boolean {
    return this.#superseded.has(taskId);
  }

  async #readSpecs(session: ReeveSession, taskIds: readonly TaskId[], signal: AbortSignal) {
    for (const { taskId, spec, znode } of await readTaskOutlines(session, taskIds, signal)) {
      if (spec.kind !== 'found' || znode === undefined) continue;
      const submit = { taskId, zxid: spec.czxid, position: spec.value.position ?? 0 };
      const retried = spec.version > 0 ? decodeRetried(znode.data) : undefined;
      if (retried !== undefined) this.#retriedAt.set(taskId, retried.at);
      if (isDebounced(spec.value)) this.#debounced.getOrInsert(spec.value.unique.hash, []).push(submit);
      const keys = spec.value.keys?.filter(isSerialKey) ?? [];
      if (this.#prefersOldest && spec.value.unique !== undefined) keys.push(spec.value.unique.hash);
      if (keys.length > 0) this.#serial.set(taskId, { ...submit, keys });
    }
  }

  async #findSuperseded({ connection, layout }: ReeveSession, signal: AbortSignal): Promise<void> {
    for (const hashes of chunk([...this.#debounced.keys()], TASKS_PER_READ)) {
      const holders = await connection.run((client, request) => readKeys(client, { layout, hashes }, request), {
        signal,
      });
      for (const hash of hashes) {
        const taskIds = (this.#debounced.get(hash) ?? []).sort(compareSubmits).map(({ taskId }) => taskId);
        const [newest, holder] = [taskIds.at(-1) as TaskId, holders.get(hash)?.taskId];
        // A retry by id can have given the key back to an older task.
        const hasNewer = holder !== undefined && !taskIds.includes(holder) && taskIdTime(holder) >= taskIdTime(newest);
        for (const taskId of taskIds) if (hasNewer || taskId !== newest) this.#superseded.add(taskId);
      }
    }
  }
}

function compareSubmits(a: Submit, b: Submit): number {
  return a.zxid - b.zxid || a.position - b.position || (a.taskId < b.taskId ? -1 : 1);
}
