import { eachLimited } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { type DeletedRun, decideStop, decodeDeletionRequest, type TaskId } from '@reeve/tasks';
import { readZnode } from '../reads/read-records.ts';
import { runNumber, type TaskRun, type WriteTarget } from '../tasks/run-guard.ts';
import { TaskChangesStore } from '../tasks/task-changes-store.ts';
import { type FamilyTask, readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';
import { planStop } from './stop-plan.ts';

const PARENTS_IN_FLIGHT = 16;
/** A round can conflict with the cancellation controller, which may be writing the same requests. */
const CASCADE_ROUNDS_MAX = 3;

export interface DeletionStoreOptions extends FamilyTarget, WriteTarget {}

/** Carries out the deletions of families. Every write is conditional, so a new primary simply repeats the call. */
export class DeletionStore {
  readonly #options: DeletionStoreOptions;

  constructor(options: DeletionStoreOptions) {
    this.#options = options;
  }

  /** Deletes the runs that a request names, except those that an unfinished task needs, and then the request. */
  async carryOut(path: string, options?: RequestOptions): Promise<void> {
    const { client, layout, write } = this.#options;
    const stored = await readZnode(client, path, options);
    if (stored === undefined) return;
    const runs = new Map(decodeDeletionRequest(stored.data)?.runs.map((run) => [run.taskId, run]));
    const isNamed = (task: TaskRun) => isRun(task, runs.get(task.taskId));
    const tasks = await readFamilyOutlines(this.#options, [...runs.keys()], options);
    const parents = tasks.filter((task) => isNamed(task) && cancelsChildren(task));
    await eachLimited(parents, PARENTS_IN_FLIGHT, async (parent) => {
      if (!(await this.#completeCascade(parent, options))) runs.delete(parent.taskId);
    });
    const taskIds: readonly TaskId[] = [...runs.keys()];
    await new TaskChangesStore(client, layout, write).remove(taskIds, { ...options, isSelected: isNamed });
    await this.drop(path, options);
  }

  async drop(path: string, options?: RequestOptions): Promise<void> {
    await this.#options.write({ items: [path], toParts: () => [{ op: 'delete', path }], skipsDenied: true }, options);
  }

  /**
   * Passes a parent's cancellation on to its children before the parent is deleted, because only its znodes record
   * that cancellation. Returns whether it has reached all children.
   */
  async #completeCascade(parent: FamilyTask, options?: RequestOptions): Promise<boolean> {
    const stop = decideStop(parent);
    for (let round = 0; stop !== undefined && round < CASCADE_ROUNDS_MAX; round += 1) {
      const { writes } = await planStop(this.#options, { parent, stop }, options);
      const refusals = await this.#options.write({ items: writes, toParts: (parts) => parts }, options);
      if (refusals.every((refusal) => refusal === undefined)) return true;
    }
    return false;
  }
}

/** Whether the deletion of a task concerns other tasks. A plain task does not record whether it has children. */
export function hasRelatives(task: FamilyTask): boolean {
  return task.spec.parent !== undefined || task.kind !== 'plain' || cancelsChildren(task);
}

function cancelsChildren({ kind, status, cancelRequest, pendingStop }: FamilyTask): boolean {
  if (pendingStop !== undefined || cancelRequest !== undefined) return true;
  return status?.outcome === 'cancelled' && (kind !== 'plain' || status.cancellation?.cascade === true);
}

function isRun({ znode, spec }: TaskRun, named: DeletedRun | undefined): boolean {
  return named?.run === runNumber(znode.stat.version, spec) && named.submittedAt === spec?.submittedAt;
}
