import { type TaskId, taskIdTime } from '@reeve/tasks';
import { childTime } from '../children/child-id.ts';

export type Folder = 'tasks' | 'statuses';

type ListFolder = (folder: Folder) => Promise<Iterable<TaskId>>;

/** Task ids by the time in them. */
type Listing = ReadonlyMap<number, ReadonlySet<TaskId>>;

/** Finds the possible children of finished parents. It lists again only for a parent that has finished since the last time. */
export class ChildListings {
  /** `tasks` is listed after `statuses`, so it has all children of the parents in that. */
  #listings: Partial<Record<Folder, Promise<Listing>>> = {};

  async find(parent: TaskId, folder: Folder, list: ListFolder): Promise<readonly TaskId[]> {
    const known = this.#listings;
    const isStale = known.statuses !== undefined && !(await known.statuses).get(taskIdTime(parent))?.has(parent);
    if (isStale && this.#listings === known) this.#listings = {};
    const listings = this.#listings;
    listings.statuses ??= list('statuses').then(groupByTime);
    listings[folder] ??= listings.statuses.then(() => list(folder)).then(groupByTime);
    return [...((await listings[folder]).get(childTime(parent)) ?? [])];
  }
}

function groupByTime(taskIds: Iterable<TaskId>): Listing {
  const byTime = new Map<number, Set<TaskId>>();
  for (const taskId of taskIds) {
    const time = taskIdTime(taskId);
    byTime.set(time, (byTime.get(time) ?? new Set<TaskId>()).add(taskId));
  }
  return byTime;
}
