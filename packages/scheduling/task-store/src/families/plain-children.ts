/* A plain handler has no family record. Its children are found by their ids, which derive from its own. */

import type { RequestOptions } from '@reeve/client';
import type { Layout, TaskId } from '@reeve/tasks';
import { existAll } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { addMarkers } from '../tasks/markers.ts';
import { childId } from './child-id.ts';
import { type FamilyTask, readFamilyOutlines } from './family-task.ts';
import type { FamilyTarget } from './id-scan.ts';

const GAP_MAX = 1_000;

const toMarkerPath = (layout: Layout, taskId: TaskId) => `${layout.signalsOf(taskId)}/~parent`;

/** Marks a parent that its first child does not give away, because that has a key or has joined another task. Idempotent. */
export function markPlainParent(target: Target, taskId: TaskId): Promise<void> {
  return addMarkers(target, [{ taskId, path: toMarkerPath(target.layout, taskId) }]);
}

/** Returns those of the tasks that have submitted children. Finding the children themselves takes a listing of all tasks. */
export async function selectPlainParents(
  { client, layout }: Target,
  tasks: readonly FamilyTask[],
  options: RequestOptions,
): Promise<ReadonlySet<FamilyTask>> {
  const handlers = tasks.filter(({ kind, spec }) => kind === 'plain' && spec.work.kind === 'handler');
  const paths = handlers.flatMap(({ taskId, run, retried }) => [
    layout.task(childId({ taskId, run: retried?.childRun ?? run }, { nth: 1 })),
    toMarkerPath(layout, taskId),
  ]);
  const exists = await existAll(client, paths, options);
  return new Set(handlers.filter((_, at) => exists[2 * at] || exists[2 * at + 1]));
}

/** Reads the children that the next run of a plain parent finds again, each with a name. */
export async function readPlainChildren(
  target: FamilyTarget,
  { taskId, run, retried }: FamilyTask,
  options: RequestOptions,
): Promise<ReadonlyMap<FamilyTask, string>> {
  const parent = { taskId, run: retried?.childRun ?? run };
  const candidates = await readFamilyOutlines(target, await target.scan.listCandidates(taskId, options), options);
  const own = candidates.filter(({ spec }) => spec.parent === taskId);
  // Children that were deleted, or have joined other tasks, leave gaps in the numbers.
  const numbers = new Map(
    Array.from({ length: 2 * own.length + GAP_MAX }, (_, at) => [childId(parent, { nth: at + 1 }), at + 1]),
  );
  const named = own.flatMap((child) => {
    const { childKey: key } = child.spec;
    // A long key is stored in part, so it cannot confirm the id. All children belong to the first run, unless it was replaced.
    const isCurrent = key !== undefined && (parent.run === 0 || childId(parent, { key }) === child.taskId);
    const name = isCurrent ? key : numbers.get(child.taskId);
    return name === undefined ? [] : [[child, `${name}`] as const];
  });
  return new Map(named.sort(([a], [b]) => a.znode.stat.czxid - b.znode.stat.czxid));
}
