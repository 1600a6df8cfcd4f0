import type { RequestOptions } from '@reeve/client';
import { buckets, isTaskId, type TaskId, taskIdTime } from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import type { Target } from '../target.ts';
import { childTime } from './child-id.ts';

type TasksByTime = ReadonlyMap<number, readonly TaskId[]>;

export type ListTasks = (options?: RequestOptions) => Promise<Iterable<TaskId>>;

/**
 * Finds the children that no record has, those of plain tasks and of steps, by the time in their ids. It lists all tasks once,
 * so use one instance per operation.
 */
export class IdScan {
  readonly #listTasks: ListTasks;
  #byTime: Promise<TasksByTime> | undefined;

  constructor(listTasks: ListTasks) {
    this.#listTasks = listTasks;
  }

  /** Returns a superset of the parent's children with derived ids. */
  async listCandidates(parent: TaskId, options?: RequestOptions): Promise<readonly TaskId[]> {
    return (await this.#list(options)).get(childTime(parent)) ?? [];
  }

  #list(options?: RequestOptions): Promise<TasksByTime> {
    this.#byTime ??= this.#listTasks(options).then(
      (taskIds) => Map.groupBy(taskIds, taskIdTime),
      (error: unknown) => {
        this.#byTime = undefined;
        throw error;
      },
    );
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
