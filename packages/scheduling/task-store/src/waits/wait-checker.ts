/*
 * Finds waits for a task that needs a serial key of the waiter, or of an ancestor that waits for the waiter.
 *
 * The waits of a running task are known only to its worker. So a waiter that depends on an ancestor's key follows its
 * suspended ancestors upwards, and leaves a marker on the last one. A running parent finds that marker when it checks its own
 * wait, and continues from there. A family that shares no key writes nothing.
 */

import type { Coordination, RequestOptions } from '@reeve/client';
import {
  findKeyDeadlock,
  isSerialKey,
  isTaskId,
  type KeyDeadlock,
  type Layout,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { readSpecOutlines } from '../reads/read-pages.ts';
import { existAll, findRecord, listSmall, readAll, toSpecResult } from '../reads/read-records.ts';
import { toMarkerFolders } from '../tasks/markers.ts';

const ANCESTORS_MAX = 100;

export interface CheckedWaits {
  /** By the awaited task. */
  readonly deadlocks: ReadonlyMap<TaskId, KeyDeadlock>;
  /** Whether the waiter or an ancestor has a serial key, so that a later check may find more. */
  readonly mayDeadlock: boolean;
  /** Set if a task has needed the key of an ancestor since this time. It is a deadlock once that ancestor waits. */
  readonly blockedSince?: number;
}

/** The waiter or one of its unfinished ancestors. */
interface Member {
  readonly taskId: TaskId;
  readonly keys: readonly string[];
  /** Whether a task can take its deduplication key, and then starts after it. */
  readonly isUnique: boolean;
  /** The tasks for which it is suspended. */
  readonly awaited: readonly TaskId[];
}

interface Unfinished {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly ctime: number;
}

/** Checks waits for deadlocks over keys. It caches ancestors, so use one instance per round of checks. */
export class WaitChecker {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #request: RequestOptions | undefined;
  readonly #lineages = new Map<TaskId, readonly Member[]>();

  constructor(client: Coordination, layout: Layout, request?: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#request = request;
  }

  /** Whether the task or one of its unfinished ancestors has a serial key. */
  async hasSerialKey(taskId: TaskId): Promise<boolean> {
    return (await this.#readLineage(taskId, ANCESTORS_MAX)).some(({ keys }) => keys.some(isSerialKey));
  }

  /** Returns an awaited task that is an unfinished ancestor of the waiter. */
  async findAwaitedAncestor(waiter: TaskId, awaited: readonly TaskId[]): Promise<TaskId | undefined> {
    return (await this.#readLineage(waiter, ANCESTORS_MAX)).find(({ taskId }) => awaited.includes(taskId))?.taskId;
  }

  /** @param cleared the awaited tasks that need no key themselves, according to an earlier check */
  async check(waiter: TaskId, awaited: readonly TaskId[], cleared?: ReadonlySet<TaskId>): Promise<CheckedWaits> {
    const lineage = await this.#readLineage(waiter, ANCESTORS_MAX);
    const mayDeadlock = await this.hasSerialKey(waiter);
    if (!mayDeadlock && !lineage.some(({ isUnique }) => isUnique)) return { deadlocks: new Map(), mayDeadlock };
    const markers = mayDeadlock ? await this.#readMarkers(awaited) : [];
    const suspects = awaited.filter((taskId, at) => !cleared?.has(taskId) || markers[at]?.length);
    const unfinished = await this.#readUnfinished([...suspects, ...markers.flat()]);
    // The members up to this one are known to wait.
    const top = lineage.findIndex(({ taskId }, at) => lineage[at + 1]?.awaited.includes(taskId) !== true);
    const deadlocks = new Map<TaskId, KeyDeadlock>();
    const blocked = new Map<Member, Unfinished>();
    for (const [at, taskId] of awaited.entries()) {
      const needed = unfinished.has(taskId) ? [taskId, ...(markers[at] ?? [])] : [];
      for (const task of needed.flatMap((id) => unfinished.get(id) ?? [])) {
        for (const [level, holder] of lineage.entries()) {
          const deadlock = findKeyDeadlock(holder, task);
          if (deadlock !== undefined && level <= top) deadlocks.set(taskId, deadlock);
          else if (deadlock !== undefined) blocked.set(holder, task);
        }
      }
    }
    if (blocked.size === 0) return { deadlocks, mayDeadlock };
    const tasks = [...new Set(blocked.values())];
    await this.#mark((lineage[top] as Member).taskId, tasks);
    return { deadlocks, mayDeadlock, blockedSince: Math.max(...tasks.map(({ ctime }) => ctime)) };
  }

  /** The task, then its parent and so on, as far as they are unfinished. */
  async #readLineage(taskId: TaskId | undefined, depth: number): Promise<readonly Member[]> {
    if (taskId === undefined || depth < 0) return [];
    const known = this.#lineages.get(taskId);
    if (known !== undefined) return known;
    const layout = this.#layout;
    const paths = [layout.task(taskId), layout.retry(taskId), layout.status(taskId)];
    const [task, record, status] = await readAll(this.#client, paths, this.#request);
    const spec = toSpecResult(task);
    if (spec.kind !== 'found' || status?.ok === true) return [];
    const { anyOf = [], allOf = [] } = findRecord('retry', record)?.suspended ?? {};
    const { keys = [], unique } = spec.value;
    const member = { taskId, keys, isUnique: unique !== undefined, awaited: [...anyOf, ...allOf] };
    const lineage = [member, ...(await this.#readLineage(spec.value.parent, depth - 1))];
    this.#lineages.set(taskId, lineage);
    return lineage;
  }

  async #readMarkers(taskIds: readonly TaskId[]): Promise<readonly (readonly TaskId[])[]> {
    const layout = this.#layout;
    const listings = await listSmall(this.#client, taskIds.map(layout.signalsOf), this.#request);
    return taskIds.map((taskId, at) => {
      const names = listings[at] ?? [];
      return names
        .map((name) => `${layout.signalsOf(taskId)}/${name}`.replace(layout.blockedBy(taskId), ''))
        .filter(isTaskId);
    });
  }

  async #readUnfinished(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, Unfinished>> {
    const specs = await readSpecOutlines({ client: this.#client, layout: this.#layout }, taskIds, this.#request);
    const isFinished = await existAll(this.#client, taskIds.map(this.#layout.status), this.#request);
    const unfinished = new Map<TaskId, Unfinished>();
    for (const [at, taskId] of taskIds.entries()) {
      const spec = specs[at];
      if (spec?.kind === 'found' && !isFinished[at])
        unfinished.set(taskId, { taskId, spec: spec.value, ctime: spec.ctime });
    }
    return unfinished;
  }

  async #mark(taskId: TaskId, needed: readonly Unfinished[]): Promise<void> {
    const layout = this.#layout;
    const markers = needed.map((task) => layout.blockedBy(taskId) + task.taskId);
    // A refused write must not fail the wait. The next check repeats it.
    await addPlainFolders(this.#client, [...toMarkerFolders(layout, taskId), ...markers]).catch(() => {});
  }
}
