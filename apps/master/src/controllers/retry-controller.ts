import { eachLimited } from '@reeve/base';
import type { TaskView } from '@reeve/scheduler';
import { IdScan, type RequestProgress, RetryStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import type { Assigner, Unprepared } from '../scheduling/assigner.ts';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

const REQUESTS_PER_RUN = 200;
const REQUESTS_IN_FLIGHT = 16;
/** Runs may overlap, so that a large family does not hold up the others. */
const RUNS_MAX = 4;

export interface RetryControllerOptions
  extends TermParts<'client' | 'layout' | 'store' | 'cluster' | 'state' | 'clock' | 'logger'> {
  readonly assigner: Assigner;
}

/**
 * Carries out the retries of families. It stops what an earlier run has left running, retries the steps that workflows ask
 * for, and retries the children of a durable task. If that task has concurrency keys, it does so between the decision to
 * assign it and the write.
 */
export class RetryController extends BaseController<RetryControllerOptions> implements Controller {
  #runs = 0;

  work(): Work | undefined {
    if (this.#runs === RUNS_MAX) return undefined;
    const { state, assigner } = this.options;
    const decisions = assigner.takeUnprepared();
    const views = state.requests.takeDue(REQUESTS_PER_RUN);
    if (decisions.length + views.length === 0) return undefined;
    this.#runs += 1;
    return async () => {
      const retries = this.#openStore();
      await Promise.all([
        eachLimited(decisions, REQUESTS_IN_FLIGHT, (decision) => this.#prepareAssignment(retries, decision)),
        eachLimited(views, REQUESTS_IN_FLIGHT, async (view) => this.#finish(view, await retries.examine(view.taskId))),
      ]);
      this.#runs -= 1;
    };
  }

  async #prepareAssignment(retries: RetryStore, unprepared: Unprepared): Promise<void> {
    const { cluster, state, assigner } = this.options;
    const view = cluster.task(unprepared.decision.taskId);
    if (view === undefined || state.requests.holdBack(view)) return assigner.withdraw(unprepared);
    state.requests.begin(view);
    const progress = await retries.resumeChildren(view.taskId);
    this.#finish(view, progress);
    return progress.kind === 'done' ? assigner.assignPrepared(unprepared) : assigner.withdraw(unprepared);
  }

  #finish(view: TaskView, progress: RequestProgress): void {
    const awaited = progress.kind === 'waiting' ? progress.taskIds : [];
    this.options.state.requests.finish(view, progress.kind === 'ready' ? 'ready' : awaited);
  }

  #openStore(): RetryStore {
    const { client, layout, store, cluster, clock, logger } = this.options;
    const scan = new IdScan(async () => cluster.listTaskIds());
    const onSkipped = (taskId: TaskId, reason: string) =>
      logger.warn(
        { event: 'child_not_retried', taskId, reason },
        'cannot retry a child; its parent gets its last outcome',
      );
    return new RetryStore({ client, layout, store, scan, now: () => clock.now(), onSkipped });
  }
}
