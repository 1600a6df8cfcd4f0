import { BaseController, type BeforeDelete, type Controller, type TermParts, type Work } from './controller.ts';

const TASKS_PER_SWEEP = 500;
/** Lets the tasks that are due at about the same time share a write. */
const LINGER_MS = 200;

export interface ExpiryControllerOptions extends TermParts<'store' | 'state' | 'clock'> {
  readonly beforeDelete: BeforeDelete;
}

/** Deletes finished tasks whose own retention time has passed. */
export class ExpiryController extends BaseController<ExpiryControllerOptions> implements Controller {
  #isStopped = false;

  get dueAt(): number | undefined {
    const { dueAt } = this.options.state.expiringTasks;
    return this.isBusy || dueAt === undefined ? undefined : dueAt + LINGER_MS;
  }

  stop(): void {
    this.#isStopped = true;
  }

  work(): Work | undefined {
    const { state, store, beforeDelete, clock } = this.options;
    if ((this.dueAt ?? Infinity) > clock.now()) return undefined;
    return this.whileBusy(async () => {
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
    });
  }
}
