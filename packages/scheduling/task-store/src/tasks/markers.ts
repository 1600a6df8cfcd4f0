import { ignoreCodes } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { bucketOf, isTaskId, type Layout, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { listFolders } from '../journals/journal-folders.ts';
import type { Target } from '../target.ts';

/* A marker is a znode among a task's signals, so submitters and workers may create it, and every release deletes it with the task. */

/** Returns the folders that a task's markers need, outermost first. */
export function toMarkerFolders(layout: Layout, taskId: TaskId): readonly string[] {
  return [layout.signals, `${layout.signals}/${bucketOf(taskId)}`, layout.signalsOf(taskId)];
}

/** Creates empty markers in order. Idempotent. A refusal is no error. */
export async function addMarkers(
  { client, layout }: Target,
  markers: readonly { readonly taskId: TaskId; readonly path: string }[],
): Promise<void> {
  const paths = markers.flatMap(({ taskId, path }) => [...toMarkerFolders(layout, taskId), path]);
  await addPlainFolders(client, [...new Set(paths)]).catch(ignoreCodes('no_auth', 'quota_exceeded', 'no_node'));
}

/** Returns, for each task, the ids that follow `prefix` in the names of its markers. */
export async function listMarkedIds(
  { client, layout }: Target,
  { taskIds, prefix }: { readonly taskIds: readonly TaskId[]; readonly prefix: string },
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, TaskId[]>> {
  const listings = await listFolders(client, taskIds.map(layout.signalsOf), options);
  const toIds = (names: readonly string[] = []) =>
    names.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : [])).filter(isTaskId);
  return new Map(taskIds.map((taskId, at) => [taskId, toIds(listings[at])]));
}
