import { chunk } from '@reeve/base';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { TaskIdList } from '@reeve/task-index';
import { decodeRetried, findValue, type TaskId, type TaskSpec } from '@reeve/tasks';
import { readTaskOutlines } from './queued-tasks.ts';

const READ_MAX = 1_000;

interface Member {
  readonly parent: TaskId | undefined;
  readonly attached: TaskSpec['attached'] | undefined;
  /** When it was last retried, by the coordinator's clock, or 0. */
  readonly retriedAt: number;
}

/** The ancestors of the tasks of a bulk change. A task that was not read counts as having none. */
export class Ancestry {
  readonly #session: ReeveSession;
  /** Undefined for a deleted task. */
  readonly #members = new Map<TaskId, Member | undefined>();

  constructor(session: ReeveSession) {
    this.#session = session;
  }

  async read(taskIds: readonly TaskId[], signal: AbortSignal): Promise<void> {
    for (let unread = taskIds; unread.length > 0;) {
      for (const some of chunk(unread, READ_MAX)) {
        for (const { taskId, spec: found, znode } of await readTaskOutlines(this.#session, some, signal)) {
          const spec = findValue(found);
          const retriedAt = znode && decodeRetried(znode.data) ? znode.stat.mtime : 0;
          this.#members.set(taskId, spec && { parent: spec.parent, attached: spec.attached, retriedAt });
        }
      }
      const parents = new Set(unread.flatMap((taskId) => this.findParent(taskId) ?? []));
      unread = [...parents.difference(this.#members)];
    }
  }

  has(taskId: TaskId): boolean {
    return this.#members.has(taskId);
  }

  findParent(taskId: TaskId): TaskId | undefined {
    return this.#members.get(taskId)?.parent;
  }

  findRetriedAt(taskId: TaskId): number {
    return this.#members.get(taskId)?.retriedAt ?? 0;
  }

  isDetached(taskId: TaskId): boolean {
    return this.#members.get(taskId)?.attached === false;
  }

  /** Whether the task, or an ancestor, is a step or an attached child of a deleted task. */
  isOrphaned(taskId: TaskId): boolean {
    const { parent, attached } = this.#members.get(this.listLine(taskId).at(-1) as TaskId) ?? {};
    return attached === true && parent !== undefined && this.#members.get(parent) === undefined;
  }

  /** Returns the task and its ancestors, up to the first that is deleted. */
  listLine(taskId: TaskId): readonly TaskId[] {
    // Deleting and resubmitting ids can form a cycle.
    const line = new Set([taskId]);
    for (const one of line) {
      const parent = this.findParent(one);
      if (parent !== undefined && this.#members.get(parent) !== undefined) line.add(parent);
    }
    return [...line];
  }

  /** Like `listLine`, up to the first task that is no step or attached child. */
  listAttachedLine(taskId: TaskId): readonly TaskId[] {
    const line = this.listLine(taskId);
    const top = line.findIndex((one) => this.#members.get(one)?.attached !== true);
    return top === -1 ? line : line.slice(0, top + 1);
  }

  /** Groups tasks by their number of ancestors, the fewest first. */
  splitGenerations(taskIds: Iterable<TaskId>): readonly Iterable<TaskId>[] {
    const generations = new Map<number, TaskIdList>();
    for (const taskId of taskIds)
      generations.getOrInsertComputed(this.listLine(taskId).length, () => new TaskIdList()).add(taskId);
    return [...generations].sort(([a], [b]) => a - b).map(([, generation]) => generation);
  }
}
