import type { FinishedParent, RetainedTask, Retention, TaskView } from '@reeve/scheduler';
import { runNumber } from '@reeve/task-store';
import { isUndone, isWorkflow, type RecordResult, type TaskId, type TaskStatus } from '@reeve/tasks';
import type { BeforeDelete, TermParts } from './controller.ts';
import type { KeySweeper } from './key-sweeper.ts';

/**
 * The tasks per batch, by what the batch does with unarchived tasks. `delete` applies above the hard limits. Its batches
 * are larger, because each must delete more tasks than finish while it runs, or the surplus would keep growing.
 */
const SWEEP_TASKS_MAX = { hold: 500, delete: 5_000 } as const;
/** Above this multiple of the retention limit, deletion takes priority over scheduling. */
const SURPLUS_FACTOR = 2;
/** Tasks wait for history until this multiple of the retention is used. */
const UNARCHIVED_FACTOR = 2;
/** A smaller batch is quick to delete, even from a server that sends each record whole. */
const SLOW_BATCH_BYTES = 16 * 1024 * 1024;
const GAP_WARNING_INTERVAL_MS = 60_000;
/** The sample for measuring newly finished tasks: this many, or one in fifty if that is more. */
const MEASURED_MIN = 200;
const MEASURED_PART = 1 / 50;

type Unarchived = keyof typeof SWEEP_TASKS_MAX;

export interface JanitorOptions extends TermParts<'store' | 'state' | 'clock' | 'logger'> {
  readonly retention: Retention;
  readonly keys: KeySweeper;
  readonly beforeDelete: BeforeDelete;
  /** Called when `isOutpaced` becomes false. */
  readonly onCaughtUp: () => void;
}

/** Deletes finished tasks past their retention once history has archived them, and the folders of departed workers. */
export class Janitor {
  readonly #options: JanitorOptions;
  #isBusy = false;
  #isOutpaced = false;
  /** The lowest use of the retention in this term. A surplus that the term began with pauses nothing while it shrinks. */
  #lowestShare = Number.POSITIVE_INFINITY;
  /** The history cursor that held back the oldest tasks. They are not read again until it moves. */
  #heldAt: number | undefined;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(options: JanitorOptions) {
    this.#options = options;
  }

  /** Whether a run is in progress. Runs never overlap. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /**
   * Whether no task may be assigned until the current batch is deleted. Deleting a task takes a download of its records from
   * Apache ZooKeeper, so many workers can finish large tasks faster than one primary deletes them.
   */
  get isOutpaced(): boolean {
    return this.#isOutpaced;
  }

  /** Deletes overdue tasks in batches until more urgent work is waiting. */
  async run(): Promise<void> {
    this.#isBusy = true;
    const { state, store, keys } = this.#options;
    const folders = state.workers.emptyFolders();
    if (folders.length > 0) await store.removeFolders(folders);
    do {
      await this.#measure();
      if ((await this.#deleteBatch()) === 0) break;
    } while (this.#mayContinue());
    // Includes tasks that users deleted.
    const deleted = state.finishedTasks.takeDeleted();
    if (deleted > 0) await keys.tasksDeleted(deleted);
    this.#isBusy = false;
  }

  /** Measures the size of finished tasks. In a large group, each sample stands for its neighbours. */
  async #measure(): Promise<void> {
    const { state, store } = this.#options;
    const tasks = state.finishedTasks.takeUnmeasured();
    if (tasks.length === 0) return;
    const step = Math.ceil(tasks.length / Math.max(MEASURED_MIN, tasks.length * MEASURED_PART));
    const measured = tasks.filter((_, i) => i % step === 0);
    const bytes = await store.readSizes(measured.map(({ view }) => view));
    for (const [i, task] of tasks.entries()) {
      state.finishedTasks.learnBytes(task, bytes[Math.floor(i / step)] as number);
    }
  }

  /** Returns the number of tasks examined, without those that wait for history. */
  async #deleteBatch(): Promise<number> {
    const { state, store, retention } = this.#options;
    const share = state.finishedTasks.share(retention);
    this.#lowestShare = Math.min(this.#lowestShare, share);
    let examined = 0;
    if (this.#heldAt === undefined || this.#heldAt !== (await store.readArchivedZxid())) {
      this.#heldAt = undefined;
      examined += await this.#sweep(this.#take(retention, 'hold'), 'hold');
    }
    // Neither a database outage nor a high load must exhaust the coordinators' memory.
    if (this.#heldAt !== undefined || state.finishedTasks.share(retention) > UNARCHIVED_FACTOR)
      examined += await this.#sweepSurplus({ hasGrown: share > this.#lowestShare });
    return examined;
  }

  /** Deletes a batch of the tasks above the hard limits. */
  async #sweepSurplus({ hasGrown }: { readonly hasGrown: boolean }): Promise<number> {
    const tasks = this.#take(toHardLimits(this.#options.retention), 'delete');
    this.#isOutpaced = hasGrown && tasks.reduce((sum, { bytes = 0 }) => sum + bytes, 0) > SLOW_BATCH_BYTES;
    const examined = await this.#sweep(tasks, 'delete');
    if (this.#isOutpaced) {
      this.#isOutpaced = false;
      this.#options.onCaughtUp();
    }
    return examined;
  }

  #take(limits: Retention, unarchived: Unarchived): readonly RetainedTask[] {
    const { state, clock } = this.#options;
    return state.finishedTasks.take(clock.now(), limits, SWEEP_TASKS_MAX[unarchived]);
  }

  async #sweep(tasks: readonly RetainedTask[], unarchived: Unarchived): Promise<number> {
    const { state, store, clock } = this.#options;
    if (tasks.length === 0) return 0;
    // Without the lock, a task could be retried, finish again, and be deleted for the age of its earlier status.
    const taskIds = tasks.map(({ view }) => view.taskId);
    state.lock(taskIds);
    const [stored, archivedZxid, allJoiners] = await Promise.all([
      store.readStatuses(taskIds),
      store.readArchivedZxid(),
      store.readJoiners(tasks.map(({ view }) => view)),
    ]);
    const { statuses, joiners } = await this.#dropFormerReaders(taskIds, stored, allJoiners);
    const ancestors = statuses.flatMap((status, i) =>
      state.finishedTasks.listFinishedAncestors(status, joiners.get(taskIds[i] as TaskId)),
    );
    const parents = await this.#readParents([...new Set(ancestors)]);
    const context = { parents, joiners, retention: this.#options.retention, now: clock.now() };
    const overdue: TaskView[] = [];
    const undone: TaskId[] = [];
    const lost = new Map<TaskId, number>();
    let held = 0;
    for (const [i, task] of tasks.entries()) {
      const status = statuses[i];
      if (status === undefined || state.finishedTasks.settle(task, status, context) === 'keep') continue;
      const isUnarchived = archivedZxid !== undefined && status.kind === 'found' && status.czxid > archivedZxid;
      if (isUnarchived && unarchived === 'hold') {
        state.finishedTasks.putBack(task);
        this.#heldAt = archivedZxid;
        held += 1;
        continue;
      }
      if (isUnarchived) lost.set(task.view.taskId, status.value.finishedAt);
      if (status.kind === 'found' && isUndone(status.value)) undone.push(task.view.taskId);
      overdue.push(task.view);
    }
    await this.#recordGap(lost);
    const overdueIds = overdue.map(({ taskId }) => taskId);
    if (archivedZxid !== undefined && overdue.length > 0) await store.raiseHorizon(overdueIds, context.now);
    if (undone.length > 0) await this.#options.keys.markUndone(undone);
    const refused = await this.#delete(overdue);
    for (const task of tasks) if (refused.has(task.view)) state.finishedTasks.putBack(task);
    state.unlock(taskIds);
    return tasks.length - held - refused.size;
  }

  /** Leaves out the parents and joiners that do not need a candidate, because they have restarted since it finished. */
  async #dropFormerReaders(
    taskIds: readonly TaskId[],
    stored: readonly RecordResult<TaskStatus>[],
    allJoiners: ReadonlyMap<TaskId, readonly TaskId[]>,
  ) {
    const read = taskIds.flatMap((taskId, at) => {
      const status = stored[at];
      if (status?.kind !== 'found' || (status.value.parent === undefined && !allJoiners.has(taskId))) return [];
      const readers = [status.value.parent ?? [], allJoiners.get(taskId) ?? []].flat();
      return [{ taskId, finishedAt: status.ctime, readers, status, at }];
    });
    const [statuses, joiners] = [[...stored], new Map(allJoiners)];
    for (const [i, former] of (await this.#options.store.readFormerReaders(read)).entries()) {
      const { taskId, status, at } = read[i] as (typeof read)[number];
      const { parent, ...value } = status.value;
      if (parent !== undefined && former.includes(parent)) statuses[at] = { ...status, value };
      joiners.set(taskId, joiners.get(taskId)?.filter((joiner) => !former.includes(joiner)) ?? []);
    }
    return { statuses, joiners };
  }

  /** Reads the finished ancestors that may still need a candidate. */
  async #readParents(views: readonly TaskView[]): Promise<ReadonlyMap<TaskId, FinishedParent>> {
    const { store } = this.#options;
    if (views.length === 0) return new Map();
    const taskIds = views.map(({ taskId }) => taskId);
    const [ends, specs] = await Promise.all([store.readStatuses(taskIds), store.readSpecs(taskIds)]);
    return new Map(
      views.map(({ taskId, hasJournal }, i) => {
        const spec = specs[i];
        const isResumable = hasJournal || (spec?.kind === 'found' && isWorkflow(spec.value));
        return [taskId, { isResumable, status: ends[i] as RecordResult<TaskStatus> }];
      }),
    );
  }

  /** Runs before the deletion, so that a crash reports a gap twice rather than never. */
  async #recordGap(finishTimes: ReadonlyMap<TaskId, number>): Promise<void> {
    if (finishTimes.size === 0) return;
    const { store, clock, logger } = this.#options;
    const runs = {
      from: Math.min(...finishTimes.values()),
      to: Math.max(...finishTimes.values()),
      count: finishTimes.size,
    };
    // The earlier runs of a retried task may not be archived either.
    for (const spec of await store.readSpecs([...finishTimes.keys()])) {
      if (spec.kind !== 'found' || runNumber(spec.version, spec.value) <= 0) continue;
      runs.count += runNumber(spec.version, spec.value);
      runs.from = Math.min(runs.from, spec.value.submittedAt);
    }
    const gap = { reason: 'retention', ...runs, at: clock.now() } as const;
    await store.recordGap(gap);
    if (gap.at - this.#warnedAt < GAP_WARNING_INTERVAL_MS) return;
    this.#warnedAt = gap.at;
    logger.warn({ event: 'history_gap', ...gap }, 'history is too far behind; deleting tasks that are not archived');
  }

  /** Waiting tasks take priority, unless retention is far exceeded. */
  #mayContinue(): boolean {
    const { state, retention } = this.#options;
    const { ready, unread } = state.statistics.counts;
    return ready + unread === 0 || state.finishedTasks.share(retention) > SURPLUS_FACTOR;
  }

  /** Returns the tasks that stay for now, because they have a signal to pass on or have just got one. */
  async #delete(overdue: readonly TaskView[]): Promise<ReadonlySet<TaskView>> {
    if (overdue.length === 0) return new Set();
    const { store, beforeDelete, logger } = this.#options;
    await beforeDelete(overdue.map(({ taskId }) => taskId));
    const refusals = await store.sweep(overdue);
    logger.debug({ count: overdue.length, epoch: store.epoch }, 'finished tasks deleted');
    return new Set(overdue.filter((_, at) => refusals[at]?.code === 'not_empty'));
  }
}

/** Returns the limits above which tasks are deleted even if they are not archived. */
function toHardLimits(retention: Retention): Retention {
  return {
    ...retention,
    retainFinishedMs: retention.retainFinishedMs * UNARCHIVED_FACTOR,
    retainFinishedMax: retention.retainFinishedMax * UNARCHIVED_FACTOR,
    retainFinishedBytes: retention.retainFinishedBytes * UNARCHIVED_FACTOR,
    retainFailedMs: retention.retainFailedMs * UNARCHIVED_FACTOR,
  };
}
