import type { Clock } from '@reeve/base';
import type { SchedulerState } from '@reeve/scheduler';
import type { PrimaryStore } from '@reeve/task-store';
import type { BeforeDelete, Controller } from './controller.ts';

const TASKS_PER_SWEEP = 500;
/** Lets the tasks that are due at about the same time share a write. */
const LINGER_MS = 200;

export interface ExpiryControllerOptions {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly beforeDelete: BeforeDelete;
  readonly clock: Clock;
}

/** Deletes finished tasks whose own retention time has passed. */
export class ExpiryController implements Controller {
  readonly #options: ExpiryControllerOptions;
  #isBusy = false;
  #isStopped = false;

  constructor(options: ExpiryControllerOptions) {
    this.#options = options;
  }

  get dueAt(): number | undefined {
    const { dueAt } = this.#options.state.expiringTasks;
    return this.#isBusy || dueAt === undefined ? undefined : dueAt + LINGER_MS;
  }

  stop(): void {
    this.#isStopped = true;
  }

  work(): (() => Promise<void>) | undefined {
    const { state, store, beforeDelete, clock } = this.#options;
    if ((this.dueAt ?? Infinity) > clock.now()) return undefined;
    this.#isBusy = true;
    return async () => {
      const archivedZxid = await store.readArchivedZxid();
      // The state of an ended term misses retries.
      if (this.#isStopped) return;
      const views = state.expiringTasks.take(clock.now(), { countMax: TASKS_PER_SWEEP, archivedZxid });
      // Without the lock, a task could be retried and finish again before the write.
      const expired = views.map(({ taskId }) => taskId);
      state.lock(expired);
      await beforeDelete(expired);
      const joiners = await store.readJoiners(views);
      if (this.#isStopped) return;
      const unneeded = views.filter((view) => !state.expiringTasks.keepFor(view, joiners.get(view.taskId) ?? []));
      if (unneeded.length > 0) await store.sweep(unneeded);
      if (!this.#isStopped) state.unlock(expired);
      this.#isBusy = false;
    };
  }
}
