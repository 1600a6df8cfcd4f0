import type { Clock, Logger } from '@reeve/base';
import type { Retention, SchedulerState, TaskView } from '@reeve/scheduler';
import type { PrimaryStore } from '@reeve/task-store';
import type { KeySweeper } from './key-sweeper.ts';

const SWEEP_TASKS_MAX = 500;
/** Above this multiple of the retention limit, deletion takes priority over scheduling. */
const SURPLUS_FACTOR = 2;
/** The sample for measuring newly finished tasks: this many, or one in fifty if that is more. */
const MEASURED_MIN = 200;
const MEASURED_PART = 1 / 50;

export interface JanitorOptions {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retention: Retention;
  readonly keys: KeySweeper;
}

/** Deletes finished tasks past their retention, and the folders of departed workers. */
export class Janitor {
  readonly #options: JanitorOptions;
  #isBusy = false;

  constructor(options: JanitorOptions) {
    this.#options = options;
  }

  /** Whether a run is in progress. Runs never overlap. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Deletes overdue tasks in batches until more urgent work is waiting. */
  async run(): Promise<void> {
    this.#isBusy = true;
    const { state, store, keys } = this.#options;
    const folders = state.emptyFolders();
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

  /** Returns the number of tasks examined. */
  async #deleteBatch(): Promise<number> {
    const { state, store, clock, retention } = this.#options;
    const tasks = state.finishedTasks.take(clock.now(), retention, SWEEP_TASKS_MAX);
    if (tasks.length === 0) return 0;
    // Without the lock, a task could be retried, finish again, and be deleted for the age of its earlier status.
    const taskIds = tasks.map(({ view }) => view.taskId);
    state.lock(taskIds);
    const statuses = await store.readStatuses(taskIds);
    const overdue = tasks.filter((task, i) => {
      const status = statuses[i];
      return status !== undefined && state.finishedTasks.settle(task, status) === 'delete';
    });
    await this.#delete(overdue.map(({ view }) => view));
    state.unlock(taskIds);
    return tasks.length;
  }

  /** Waiting tasks take priority, unless retention is far exceeded. */
  #mayContinue(): boolean {
    const { state, retention } = this.#options;
    const { ready, unread } = state.counts;
    return ready + unread === 0 || state.finishedTasks.share(retention) > SURPLUS_FACTOR;
  }

  async #delete(overdue: readonly TaskView[]): Promise<void> {
    if (overdue.length === 0) return;
    const { store, logger } = this.#options;
    await store.sweep(overdue);
    logger.debug({ count: overdue.length, epoch: store.epoch }, 'finished tasks deleted');
  }
}
