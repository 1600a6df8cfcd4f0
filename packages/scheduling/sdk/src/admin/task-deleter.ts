import { chunk, eachLimited } from '@reeve/base';
import { FamilyStore, type FamilyTask, readFamilyOutlines, TaskChangesStore, writeMulti } from '@reeve/task-store';
import { decideStop, type TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import { type FamilySession, shareScan } from '../families/family-session.ts';

const PARENTS_IN_FLIGHT = 16;
const TASKS_PER_READ = 1_000;
/** The primary may be writing the same requests. */
const CASCADE_ROUNDS_MAX = 3;

/** Deletes finished tasks, each in one conditional write. Use one instance per operation. */
export class TaskDeleter {
  readonly #session: FamilySession;
  readonly #toTarget: ReturnType<typeof shareScan>;

  constructor(session: FamilySession) {
    this.#session = session;
    this.#toTarget = shareScan(session);
  }

  /** Returns the tasks that it has deleted. */
  async delete(
    taskIds: readonly TaskId[],
    { finishedUntil, ...options }: CallOptions & { readonly finishedUntil?: number | undefined },
  ): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const unneeded = new Set(taskIds);
    await eachLimited(await this.#findCancelledParents(taskIds, options), PARENTS_IN_FLIGHT, async (parent) => {
      if (!(await this.#completeCascade(parent, options))) unneeded.delete(parent.taskId);
    });
    return connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).remove([...unneeded], { ...request, finishedUntil }),
      options,
    );
  }

  /** Returns the tasks that `delete` would not keep. */
  async findDeletable(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const needed = await connection.run(
      (client, request) => new TaskChangesStore(client, layout).findNeeded(taskIds, request),
      options,
    );
    return taskIds.filter((taskId) => !needed.includes(taskId));
  }

  async #findCancelledParents(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly FamilyTask[]> {
    const { connection, layout } = this.#session;
    const parents: FamilyTask[] = [];
    for (const some of chunk(taskIds, TASKS_PER_READ)) {
      const [, tasks] = await connection.run(
        (client, request) =>
          Promise.all([client.sync(layout.root, request), readFamilyOutlines({ client, layout }, some, request)]),
        options,
      );
      parents.push(
        ...tasks.filter(
          ({ kind, status }) => status?.outcome === 'cancelled' && (kind !== 'plain' || status.cancellation?.cascade),
        ),
      );
    }
    return parents;
  }

  /**
   * The primary reads the cancellation of a parent from its status. If it has yet to pass that on, as during a failover, the
   * deletion does so first. Returns whether the cancellation has reached all children.
   */
  #completeCascade(parent: FamilyTask, options: CallOptions): Promise<boolean> {
    const { status, finishedZxid = 0 } = parent;
    const stop = status && decideStop(status, { finishedZxid });
    return this.#session.connection.run(async (client, request) => {
      for (let round = 0; stop !== undefined && round < CASCADE_ROUNDS_MAX; round += 1) {
        const { writes } = await new FamilyStore(this.#toTarget(client)).planStop(parent, stop, request);
        const refusals = await writeMulti(client, { items: writes, toParts: (parts) => parts }, request);
        if (refusals.every((refusal) => refusal === undefined)) return true;
      }
      return false;
    }, options);
  }
}
