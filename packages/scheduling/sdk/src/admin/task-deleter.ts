import { eachLimited } from '@reeve/base';
import { existAll, isRetriedSince, readOutlines, TaskChangesStore, TaskStore, toSpecResult } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReeveSession } from '../connection/session-access.ts';
import { ChildListings } from '../durable/child-listings.ts';
import { listTaskIds } from '../query/task-records.ts';

const PARENTS_IN_FLIGHT = 16;

interface CancelledParent {
  readonly taskId: TaskId;
  readonly finishedZxid: number;
  readonly isCascading: boolean;
}

/**
 * Deletes finished tasks. It skips a cancelled task until its cancellation has reached its children, because the primary
 * reads that cancellation from the task's status. Listings are cached, so use one instance per operation.
 */
export class TaskDeleter {
  readonly #session: Pick<ReeveSession, 'connection' | 'layout'>;
  readonly #listings = new ChildListings();

  constructor(session: Pick<ReeveSession, 'connection' | 'layout'>) {
    this.#session = session;
  }

  /** Returns the tasks that it has deleted. */
  async delete(
    taskIds: readonly TaskId[],
    { finishedUntil, ...options }: CallOptions & { readonly finishedUntil?: number | undefined },
  ): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const unneeded = await this.#dropUnreaching(taskIds, options);
    return connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).remove(unneeded, { ...request, finishedUntil }),
      options,
    );
  }

  /** Returns the tasks that `delete` would not keep. */
  async findDeletable(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const candidates = await this.#dropUnreaching(taskIds, options);
    const needed = await connection.run(
      (client, request) => new TaskChangesStore(client, layout).findNeeded(candidates, request),
      options,
    );
    return candidates.filter((taskId) => !needed.includes(taskId));
  }

  /** Drops the cancelled parents whose cancellation has yet to reach a child. */
  async #dropUnreaching(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly TaskId[]> {
    const unneeded = new Set(taskIds);
    await eachLimited(await this.#findCancelledParents(taskIds, options), PARENTS_IN_FLIGHT, async (parent) => {
      if (await this.#hasUnreachedChild(parent, options)) unneeded.delete(parent.taskId);
    });
    return [...unneeded];
  }

  #findCancelledParents(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly CancelledParent[]> {
    const { connection, layout } = this.#session;
    const journals = taskIds.map((taskId) => layout.stepsOf(taskId));
    return connection.run(async (client, request) => {
      const [, statuses, isDurable] = await Promise.all([
        client.sync(layout.root, request),
        new TaskStore(client, layout).readStatusOutlines(taskIds, request),
        existAll(client, journals, request),
      ]);
      return taskIds.flatMap((taskId, at) => {
        const status = statuses[at];
        if (status?.kind !== 'found' || status.value.outcome !== 'cancelled') return [];
        const isCascading = status.value.cancellation?.cascade === true;
        return isCascading || isDurable[at] ? [{ taskId, finishedZxid: status.czxid, isCascading }] : [];
      });
    }, options);
  }

  async #hasUnreachedChild(parent: CancelledParent, options: CallOptions): Promise<boolean> {
    const { connection, layout } = this.#session;
    const candidates = await this.#listings.find(parent.taskId, 'tasks', (folder) =>
      connection.run((client, request) => listTaskIds(client, { layout, request }, layout[folder]), options),
    );
    return connection.run(async (client, request) => {
      const ends = candidates.flatMap((taskId) => [layout.cancel(taskId), layout.status(taskId)]);
      const exists = await existAll(client, ends, request);
      const open = candidates.filter((_, at) => !exists[2 * at] && !exists[2 * at + 1]).map((id) => layout.task(id));
      return (await readOutlines(client, open, request)).some((task) => {
        const spec = toSpecResult(task);
        if (spec.kind !== 'found' || spec.value.parent !== parent.taskId) return false;
        return (parent.isCascading || spec.value.attached === true) && !isRetriedSince(task, parent.finishedZxid);
      });
    }, options);
  }
}
