import { randomUUID } from 'node:crypto';
import { chunk, ignoreCodes } from '@reeve/base';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { Session } from '@reeve/sdk-core/connection/session-access';
import { awaitPrimary, shareScan } from '@reeve/sdk-core/families/family-session';
import {
  addPlainFolders,
  type FamilyTask,
  readFamilyOutlines,
  requireCurrentData,
  TaskChangesStore,
  writeMulti,
} from '@reeve/task-store';
import { DeletionStore, hasRelatives, type WriteItems } from '@reeve/task-store/families';
import { encodeDeletionRequest, type TaskId } from '@reeve/tasks';

/** A request takes about 100 bytes per task. */
const TASKS_PER_REQUEST = 1_000;

interface DeleteOptions extends CallOptions {
  /** Keeps a task that has finished later. */
  readonly finishedUntil?: number | undefined;
}

/**
 * Deletes finished tasks. For members of families it writes one request, which the primary carries out even if the caller
 * dies. Use one instance per operation.
 */
export class TaskDeleter {
  readonly #session: Session;
  readonly #toTarget: ReturnType<typeof shareScan>;

  constructor(session: Session) {
    this.#session = session;
    this.#toTarget = shareScan(session);
  }

  /** Returns the tasks that it has deleted, once they are gone. */
  async delete(taskIds: readonly TaskId[], options: DeleteOptions): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    await connection.run((client, request) => requireCurrentData(client, layout, request), options);
    const deleted = new Set<TaskId>();
    for (const some of chunk(taskIds, TASKS_PER_REQUEST))
      for (const taskId of await this.#deleteSome(some, options)) deleted.add(taskId);
    return taskIds.filter((taskId) => deleted.has(taskId));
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

  async #deleteSome(
    taskIds: readonly TaskId[],
    { finishedUntil, ...options }: DeleteOptions,
  ): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const tasks = await this.#read(taskIds, options);
    // Only a request names a run by its spec and status, so a task with an unreadable one is deleted directly.
    const readable = tasks.filter(({ status, finishedZxid }) => status !== undefined || finishedZxid === undefined);
    const members = tasks.some(hasRelatives) ? readable : [];
    const finished = members.filter(({ status }) => status && status.finishedAt <= (finishedUntil ?? Infinity));
    const requested = finished.length === 0 ? [] : await this.#request(finished, options);
    const memberIds = new Set(members.map(({ taskId }) => taskId));
    const others = taskIds.filter((taskId) => !memberIds.has(taskId));
    if (others.length === 0) return requested;
    const removed = await connection.runGuarded(
      (client, request) => new TaskChangesStore(client, layout).remove(others, { ...request, finishedUntil }),
      options,
    );
    return [...requested, ...removed];
  }

  /** A request that is repeated after a lost reply is harmless, because it names runs. */
  async #request(tasks: readonly FamilyTask[], options: CallOptions): Promise<readonly TaskId[]> {
    const { connection, layout } = this.#session;
    const path = `${layout.deletions}/${randomUUID()}`;
    const runs = tasks.map(({ taskId, run, spec: { submittedAt } }) => ({ taskId, run, submittedAt }));
    await connection.run(async (client, request, call) => {
      await addPlainFolders(client, [layout.requests, layout.deletions]);
      await client.create(path, encodeDeletionRequest({ runs }), request).catch(ignoreCodes('node_exists'));
      const what = 'the deletion is accepted, but the primary has not completed it yet';
      if ((await awaitPrimary(client, { layout, path, what }, call)) === 'done') return;
      // An operator has to be able to make room in a full coordinator while the masters are down.
      const write: WriteItems = (batch, own) => writeMulti(client, batch, own);
      await new DeletionStore({ ...this.#toTarget(client), write }).carryOut(path, call.request);
    }, options);
    const taskIds = tasks.map(({ taskId }) => taskId);
    const left = new Map((await this.#read(taskIds, options)).map(({ taskId, znode }) => [taskId, znode.stat.czxid]));
    return tasks.flatMap(({ taskId, znode }) => (left.get(taskId) === znode.stat.czxid ? [] : taskId));
  }

  #read(taskIds: readonly TaskId[], options: CallOptions): Promise<readonly FamilyTask[]> {
    const { connection, layout } = this.#session;
    return connection.run(async (client, request) => {
      const [, tasks] = await Promise.all([
        client.sync(layout.root, request),
        readFamilyOutlines({ client, layout }, taskIds, request),
      ]);
      return tasks;
    }, options);
  }
}
