import { type Clock, chunk, type Logger } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import type { ClusterState, Decision } from '@reeve/scheduler';
import { type PrimaryStore, readAll, readOutlines } from '@reeve/task-store';
import {
  decodeHistoryRecord,
  encodeHistoryRecord,
  encodeStatus,
  type Layout,
  type Refusal,
  type TaskId,
  type TaskStatus,
  taskIdTime,
} from '@reeve/tasks';
import { type PrimaryCount, toCountedTask } from '../election/master-count.ts';
import type { Preloader } from '../scheduling/preloader.ts';
import { type Doubt, findDoubt, mayPredate, type Restore, type StoredTask, toStoredTask } from './doubt.ts';

const TASKS_PER_READ = 500;
/** A task with a longer line of ancestors is in doubt. */
const ANCESTORS_MAX = 100;

const ERROR = {
  code: 'restored',
  message:
    'the cluster was restored from a backup, and this at-most-once task may have run after that backup was made; ' +
    'check its side effects, then retry or delete it',
} as const;

export interface RestoreGuardOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  readonly store: PrimaryStore;
  /** Defined if the master was a standby, as it is until the session of the backup's primary has timed out. */
  readonly preloader: Preloader | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onCount: (count: PrimaryCount) => void;
}

/** The decisions that may be assigned, and the others. A refusal means that the task changed while it was being finished. */
interface Screened {
  readonly allowed: readonly Decision[];
  readonly withheld: readonly { readonly decision: Decision; readonly refusal: Refusal | undefined }[];
}

/** The write that finishes a task as `lost`. */
interface Loss extends Pick<StoredTask, 'taskId' | 'spec'> {
  readonly parts: readonly TransactionPart[];
}

/**
 * Keeps invariant I5 in a cluster that was restored from a backup: an at-most-once task that may have run since the
 * backup finishes as `lost` instead of starting (docs/internals/adr/0046).
 */
export class RestoreGuard {
  readonly #options: RestoreGuardOptions;
  readonly #restore: Restore;

  private constructor(options: RestoreGuardOptions, restore: Restore) {
    this.#options = options;
    this.#restore = restore;
  }

  /**
   * Call at the start of a term. Returns undefined if the namespace was never restored. The first term after a restore
   * finishes the tasks of the backup, so that the operator sees them all at once, and then records the restore.
   */
  static async open(options: RestoreGuardOptions): Promise<RestoreGuard | undefined> {
    const path = options.layout.restored;
    const [notice] = await readAll(options.client, [path]);
    if (notice === undefined || !('data' in notice)) return undefined;
    // A restore leaves the znode empty.
    const recorded = decodeHistoryRecord('restore', notice.data);
    const restore = recorded ?? { zxid: notice.stat.mzxid, at: notice.stat.mtime };
    const guard = new RestoreGuard(options, restore);
    if (recorded !== undefined) return guard;
    const finish = () => guard.#finishUnfinished();
    await (options.preloader?.yieldTo(finish) ?? finish());
    const data = encodeHistoryRecord(restore);
    await options.store.write({ items: [path], toParts: () => [{ op: 'setData', path, data }] });
    return guard;
  }

  /** Whether a znode came with the backup. The time matters once the tree is migrated to coordinators with lower zxids. */
  isFromBackup({ czxid, ctime }: { readonly czxid: number; readonly ctime: number }): boolean {
    return czxid < this.#restore.zxid && ctime <= this.#restore.at;
  }

  /** Whether `screen` must see these decisions. */
  suspects(decisions: readonly Decision[]): boolean {
    return decisions.some((decision) => this.#isSuspect(decision));
  }

  /** Finishes the tasks that are in doubt, instead of letting them be assigned. */
  async screen(decisions: readonly Decision[]): Promise<Screened> {
    const suspects = decisions.filter((decision) => this.#isSuspect(decision));
    const refusals = await this.#finishDoubtful([...(await this.#read(suspects.map(({ taskId }) => taskId))).values()]);
    return {
      allowed: decisions.filter(({ taskId }) => !refusals.has(taskId)),
      withheld: suspects.flatMap((decision) => {
        const refusal = refusals.get(decision.taskId);
        return refusals.has(decision.taskId) ? [{ decision, refusal: refusal && { ...refusal, part: 0 } }] : [];
      }),
    };
  }

  #isSuspect({ taskId, assignment }: Decision): boolean {
    return assignment.repeat === 'once' && mayPredate(taskId, this.#restore);
  }

  async #finishUnfinished(): Promise<void> {
    const { cluster, preloader, logger, store } = this.#options;
    // A preloaded at-most-once task is read again, because the decision needs its znode's stat.
    const views = [...cluster.tasks()].filter(
      (view) => view.hasSpec && !view.finished && preloader?.findSpec(view)?.repeat !== 'repeatable',
    );
    const taskIds = [...views.map(({ taskId }) => taskId), ...cluster.index.listIds()];
    logger.info(
      { event: 'restored_tasks_checking', count: taskIds.length, epoch: store.epoch },
      'the cluster was restored; checking unfinished tasks for at-most-once ones before assigning any',
    );
    for (const some of chunk(taskIds, TASKS_PER_READ)) {
      const tasks = await this.#read(some);
      await this.#finishDoubtful([...tasks.values()].filter(({ spec }) => spec.repeat === 'once'));
    }
  }

  /** Returns those of the at-most-once tasks that are in doubt, each with the refusal of its status, if any. */
  async #finishDoubtful(once: readonly StoredTask[]): Promise<ReadonlyMap<TaskId, Refusal | undefined>> {
    const { logger, store, onCount } = this.#options;
    const losses = await this.#planLosses(await this.#selectDoubtful(once));
    if (losses.length === 0) return new Map();
    const refusals = await store.write({ items: losses, toParts: ({ parts }) => parts });
    const lost = losses.filter((_, at) => refusals[at] === undefined);
    for (const { spec } of lost)
      onCount({ kind: 'finished', outcome: 'lost', ...toCountedTask(undefined, []), queue: spec.queue });
    logger.warn(
      { event: 'restored_tasks_lost', count: lost.length, epoch: store.epoch },
      'at-most-once tasks may have run since the restored backup; marking them as lost',
    );
    return new Map(losses.map(({ taskId }, at) => [taskId, refusals[at]]));
  }

  /** Follows each task's ancestors until one decides, reading one generation at a time. */
  async #selectDoubtful(tasks: readonly StoredTask[]): Promise<readonly StoredTask[]> {
    const restore = this.#restore;
    let doubts: readonly Doubt[] = tasks.map((task) => findDoubt(task, restore));
    for (let generation = 0; generation < ANCESTORS_MAX; generation += 1) {
      const parentIds = new Set(doubts.flatMap((doubt) => (typeof doubt === 'boolean' ? [] : [doubt.parent])));
      if (parentIds.size === 0) break;
      const parents = await this.#read([...parentIds]);
      doubts = doubts.map((doubt) => {
        if (typeof doubt === 'boolean') return doubt;
        const parent = parents.get(doubt.parent);
        return parent === undefined ? taskIdTime(doubt.parent) <= restore.at : findDoubt(parent, restore);
      });
    }
    return tasks.filter((_, at) => doubts[at] !== false);
  }

  async #planLosses(tasks: readonly StoredTask[]): Promise<readonly Loss[]> {
    const { client, cluster, layout, clock } = this.#options;
    const assigned = tasks.flatMap(({ taskId }) => {
      const workerId = cluster.task(taskId)?.workerId;
      return workerId === undefined ? [] : [{ taskId, workerId, path: layout.assignment(workerId, taskId) }];
    });
    const results = await readAll(
      client,
      assigned.map(({ path }) => path),
    );
    const attempts = new Map(assigned.map((attempt, at) => [attempt.taskId, { ...attempt, result: results[at] }]));
    return tasks.flatMap(({ taskId, znode, spec }): Loss[] => {
      const attempt = attempts.get(taskId);
      // A task in a batch has a worker, but no assignment of its own.
      const assignedZxid =
        attempt?.result !== undefined && 'data' in attempt.result ? attempt.result.stat.czxid : undefined;
      // It has been assigned since the restore. Its worker reports the outcome.
      if (assignedZxid !== undefined && assignedZxid > this.#restore.zxid) return [];
      const status: TaskStatus = {
        outcome: 'lost',
        error: ERROR,
        ...(attempt === undefined ? { attempts: 0 } : { attempts: 1, workerId: attempt.workerId }),
        finishedAt: clock.now(),
        ...(spec.parent && { parent: spec.parent }),
      };
      const parts: TransactionPart[] = [
        { op: 'check', path: layout.task(taskId), version: znode.stat.version },
        { op: 'create', path: layout.status(taskId), data: encodeStatus(status) },
      ];
      if (attempt !== undefined && assignedZxid !== undefined) parts.push({ op: 'delete', path: attempt.path });
      return [{ taskId, spec, parts }];
    });
  }

  /** Omits tasks that are deleted or unreadable. */
  async #read(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, StoredTask>> {
    const { client, layout } = this.#options;
    const results = await readOutlines(
      client,
      taskIds.map((taskId) => layout.task(taskId)),
    );
    const tasks = taskIds.flatMap((taskId, at) => {
      const result = results[at];
      return (result !== undefined && 'data' in result && toStoredTask(taskId, result)) || [];
    });
    return new Map(tasks.map((task) => [task.taskId, task]));
  }
}
