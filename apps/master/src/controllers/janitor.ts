import type { Clock, Logger } from '@reeve/base';
import type { Retention, SchedulerState, TaskView } from '@reeve/scheduler';
import type { PrimaryStore } from '@reeve/task-store';
import type { KeySweeper } from './key-sweeper.ts';

const SWEEP_TASKS_MAX = 500;
/** Beyond so many times what is to be kept of finished tasks they are deleted before anything else is done. */
const SURPLUS_FACTOR = 2;
/** Of the tasks that have finished lately so many are measured, or every fiftieth where that is more. */
const MEASURED_MIN = 200;
const MEASURED_PART = 1 / 50;

/** What the janitor works with. */
export interface JanitorParts {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retention: Retention;
  readonly keys: KeySweeper;
}

/** Deletes finished tasks whose time is over, and the folders of workers that are gone. */
export class Janitor {
  readonly #parts: JanitorParts;
  #isBusy = false;

  constructor(parts: JanitorParts) {
    this.#parts = parts;
  }

  /** Whether a run is under way; there is one at a time. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Deletes what is overdue, batch after batch as long as nothing more urgent waits. */
  async run(): Promise<void> {
    this.#isBusy = true;
    const { state, store, keys } = this.#parts;
    const folders = state.emptyFolders();
    if (folders.length > 0) await store.removeFolders(folders);
    do {
      await this.#measure();
      if ((await this.#deleteSome()) === 0) break;
    } while (this.#mayGoOn());
    // People delete some, too.
    const deleted = state.finishedTasks.takeDeleted();
    if (deleted > 0) await keys.tasksDeleted(deleted);
    this.#isBusy = false;
  }

  /** Finds out how large finished tasks are; of many at once each tells for its neighbours. */
  async #measure(): Promise<void> {
    const { state, store } = this.#parts;
    const tasks = state.finishedTasks.takeUnmeasured();
    if (tasks.length === 0) return;
    const step = Math.ceil(tasks.length / Math.max(MEASURED_MIN, tasks.length * MEASURED_PART));
    const measured = tasks.filter((_, i) => i % step === 0);
    const bytes = await store.readSizes(measured.map(({ view }) => view.taskId));
    for (const [i, task] of tasks.entries()) {
      state.finishedTasks.learnBytes(task, bytes[Math.floor(i / step)] as number);
    }
  }

  /** Gives how many tasks were looked at. */
  async #deleteSome(): Promise<number> {
    const { state, store, clock, retention } = this.#parts;
    const tasks = state.finishedTasks.take(clock.now(), retention, SWEEP_TASKS_MAX);
    if (tasks.length === 0) return 0;
    // Otherwise a task could be retried and finish again, and be deleted for the age of its earlier status.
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

  /** Tasks that wait come first, unless far too much is kept. */
  #mayGoOn(): boolean {
    const { state, retention } = this.#parts;
    const { ready, unread } = state.counts;
    return ready + unread === 0 || state.finishedTasks.share(retention) > SURPLUS_FACTOR;
  }

  async #delete(overdue: readonly TaskView[]): Promise<void> {
    if (overdue.length === 0) return;
    const { store, logger } = this.#parts;
    await store.sweep(overdue);
    logger.debug({ count: overdue.length, epoch: store.epoch }, 'finished tasks deleted');
  }
}
