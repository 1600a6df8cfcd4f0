import type { RequestOptions } from '@reeve/client';
import { buckets, isTaskId, type TaskId, taskIdTime } from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import { childTime } from './child-id.ts';
import type { Target } from './family-task.ts';

type TaskGroups<Key> = ReadonlyMap<Key, readonly TaskId[]>;

export type ListTasks = (options?: RequestOptions) => Promise<Iterable<TaskId>>;

/**
 * Finds the children that no record has, those of plain tasks and of steps, by the time in their ids. It lists all tasks once,
 * so use one instance per operation.
 */
export class IdScan {
  readonly #listTasks: ListTasks;
  #byTime: Promise<TaskGroups<number>> | undefined;

  constructor(listTasks: ListTasks) {
    this.#listTasks = listTasks;
  }

  /** Returns a superset of the parent's children with derived ids. */
  async listCandidates(parent: TaskId, options?: RequestOptions): Promise<readonly TaskId[]> {
    return (await this.#list(options)).get(childTime(parent)) ?? [];
  }

  #list(options?: RequestOptions): Promise<TaskGroups<number>> {
    this.#byTime ??= this.#listTasks(options).then(groupByTime, (error: unknown) => {
      this.#byTime = undefined;
      throw error;
    });
    return this.#byTime;
  }
}

/** What the stores of families work with. */
export interface FamilyTarget extends Target {
  readonly scan: IdScan;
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
