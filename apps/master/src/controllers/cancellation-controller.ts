import type { CancelledTask, CascadeStore } from '@reeve/task-store';
import { isStopRequest, type TaskId } from '@reeve/tasks';
import { BaseController, type Controller, type EventType, type TermParts, type Work } from './controller.ts';

const TASKS_PER_RUN = 500;

export interface CancellationControllerOptions extends TermParts<'layout' | 'state' | 'logger'> {
  readonly store: CascadeStore;
}

/** Passes cancellations on to children, and applies `force` to waiting tasks. Needs no worker. */
export class CancellationController extends BaseController<CancellationControllerOptions> implements Controller {
  /** A repeated request may add `force` or `cascade`. */
  changed(path: string, type: EventType): void {
    const { layout, state } = this.options;
    const location = type === 'data_changed' ? layout.locate(path) : undefined;
    if (location?.kind === 'cancel') state.cancellations.check(location.taskId);
  }

  work(): Work | undefined {
    const taskIds = this.isBusy ? [] : this.options.state.cancellations.takeUnchecked(TASKS_PER_RUN);
    return taskIds.length === 0 ? undefined : this.whileBusy(() => this.#check(taskIds));
  }

  async #check(taskIds: readonly TaskId[]): Promise<void> {
    const { state, store, logger } = this.options;
    const { cancelled, finishedChildren } = await store.readParents(taskIds);
    for (const { taskId, cancellation } of cancelled) if (cancellation.force === true) state.learnForced(taskId);
    // Without clean-up steps, a paused workflow needs no worker to end.
    const paused = cancelled.flatMap(({ taskId }) => (state.isPausedWorkflow(taskId) ? taskId : []));
    for (const taskId of await store.dropWithCleanUps(paused)) state.learnForced(taskId);
    const { count, changed } = await store.cancelChildren(cancelled.flatMap((parent) => this.#findReached(parent)));
    for (const taskId of changed) state.cancellations.check(taskId);
    const unlinked = finishedChildren.filter((taskId) => state.cancellations.needsLink(taskId));
    for (const link of await store.readLinks(unlinked)) state.cancellations.learnLink(link);
    state.cancellations.endCheck(new Set(cancelled.map(({ taskId }) => taskId)));
    if (count > 0) logger.info({ event: 'children_cancelled', count }, 'cancelled the children of cancelled tasks');
  }

  #findReached(parent: CancelledTask): readonly { readonly parent: CancelledTask; readonly taskId: TaskId }[] {
    if (parent.finishedZxid === undefined && isStopRequest(parent.cancellation)) return [];
    return this.options.state.cancellations
      .listReached(parent.taskId, parent.cancellation, parent.finishedZxid)
      .map((taskId) => ({ parent, taskId }));
  }
}
