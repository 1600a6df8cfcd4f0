import { chunk } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { buckets, findValue, isTaskId, type TaskId, taskIdTime } from '@reeve/tasks';
import { listFolders } from '../journal-folders.ts';
import { readOutlines } from '../read-pages.ts';
import { toSpecResult } from '../read-records.ts';
import { childTime, hasOwnId } from './child-id.ts';
import type { Target } from './family-task.ts';

const SPECS_PER_READ = 5_000;

type TaskGroups<Key> = ReadonlyMap<Key, readonly TaskId[]>;

export type ListTasks = (options?: RequestOptions) => Promise<Iterable<TaskId>>;

/**
 * Finds children that are in no record by the time in their ids. It lists all tasks once, so use one instance per
 * operation.
 */
export class IdScan {
  readonly #listTasks: ListTasks;
  #byTime: Promise<TaskGroups<number>> | undefined;
  #byParent: Promise<TaskGroups<TaskId>> | undefined;

  constructor(listTasks: ListTasks) {
    this.#listTasks = listTasks;
  }

  /** Returns a superset of the parent's children with derived ids. */
  async listCandidates(parent: TaskId, options?: RequestOptions): Promise<readonly TaskId[]> {
    return (await this.#list(options)).get(childTime(parent)) ?? [];
  }

  /** Returns the parent's attached children that have their own id. The first call reads the spec of every task. */
  async listOwnIds(target: Target, parent: TaskId, options?: RequestOptions): Promise<readonly TaskId[]> {
    this.#byParent ??= this.#list(options)
      .then((byTime) => groupOwnIds(target, [...byTime.values()].flat(), options))
      .catch((error: unknown) => {
        this.#byParent = undefined;
        throw error;
      });
    return (await this.#byParent).get(parent) ?? [];
  }

  #list(options?: RequestOptions): Promise<TaskGroups<number>> {
    this.#byTime ??= this.#listTasks(options).then(groupByTime, (error: unknown) => {
      this.#byTime = undefined;
      throw error;
    });
    return this.#byTime;
  }
}

/** Lists the ids of all tasks of a namespace. */
export async function listAllTasks({ client, layout }: Target, options?: RequestOptions): Promise<Iterable<TaskId>> {
  const folders = buckets.map((bucket) => `${layout.tasks}/${bucket}`);
  return (await listFolders(client, folders, options)).flatMap((names) => names?.filter(isTaskId) ?? []);
}

function groupByTime(taskIds: Iterable<TaskId>): TaskGroups<number> {
  const byTime = new Map<number, TaskId[]>();
  for (const taskId of taskIds) {
    const time = taskIdTime(taskId);
    if (byTime.get(time)?.push(taskId) === undefined) byTime.set(time, [taskId]);
  }
  return byTime;
}

async function groupOwnIds(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  options?: RequestOptions,
): Promise<TaskGroups<TaskId>> {
  const byParent = new Map<TaskId, TaskId[]>();
  for (const some of chunk(taskIds, SPECS_PER_READ)) {
    const results = await readOutlines(
      client,
      some.map((taskId) => layout.task(taskId)),
      options,
    );
    for (const [at, taskId] of some.entries()) {
      const { parent, attached } = findValue(toSpecResult(results[at])) ?? {};
      if (parent === undefined || attached !== true || !hasOwnId(taskId, parent)) continue;
      if (byParent.get(parent)?.push(taskId) === undefined) byParent.set(parent, [taskId]);
    }
  }
  return byParent;
}
