/*
 * The id of a child has the time of its parent's, so a listing does not show when the child was submitted. But Reeve's
 * coordinators list znodes in the order of their creation, which puts the late ones at the end of each bucket.
 */

import type { Coordination } from '@reeve/client';
import type { ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import { hasServerFeature } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';

/** How far a submitter's clock may be ahead of the coordinators'. */
const CLOCK_SKEW_MS = 1_000;

interface LateQuery extends ScanOptions {
  /** Ids from before `since`: one list per bucket, in the order of the bucket's listing. */
  readonly lists: readonly (readonly TaskId[])[];
  readonly since: number;
}

/** Returns the tasks that may have been submitted since a time, although their ids are older. */
export async function findLateTasks(client: Coordination, query: LateQuery): Promise<readonly TaskId[]> {
  const lists = query.lists.filter((taskIds) => taskIds.length > 0);
  if (lists.length === 0) return [];
  const [isOrdered, ...tails] = await Promise.all([
    hasServerFeature(client, 'ordered-children', query.request),
    ...lists.map((taskIds) => findTail(client, taskIds, query)),
  ]);
  return (isOrdered ? tails : lists).flat();
}

/** Steps back from the end in doubling strides. A bucket without a late task costs one read. */
async function findTail(
  client: Coordination,
  taskIds: readonly TaskId[],
  { layout, request, since }: LateQuery,
): Promise<readonly TaskId[]> {
  for (let back = 1; back <= taskIds.length; back *= 2) {
    const at = taskIds.length - back;
    const stat = await client.exists(layout.task(taskIds[at] as TaskId), request);
    if (stat && stat.ctime < since - CLOCK_SKEW_MS) return taskIds.slice(at + 1);
  }
  return taskIds;
}
