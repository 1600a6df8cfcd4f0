import type { RequestOptions } from '@reeve/client';
import { findValue, type TaskId } from '@reeve/tasks';
import { readStatusOutlines } from '../reads/read-pages.ts';
import { selectExisting } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { addMarkers, listMarkedIds } from './markers.ts';

const MARKER_PREFIX = '~rerun-';
/** A task with this many reruns counts as replaced, whatever their outcomes. */
const MARKERS_MAX = 16;

/** So does one with a longer chain of cancelled reruns. */
const CHAIN_MAX = 8;

export interface Rerun {
  readonly taskId: TaskId;
  readonly original: TaskId;
}

/**
 * Records with tasks that they were rerun as new tasks, because a rerun is usually deleted first. Idempotent. A refusal is no
 * error, because the reruns are already submitted, and their specs name the originals.
 */
export async function markReruns(target: Target, reruns: readonly Rerun[], options?: RequestOptions): Promise<void> {
  const { client, layout } = target;
  const originals = [...new Set(reruns.map(({ original }) => original))];
  const retained = await selectExisting(client, { items: originals, toPath: layout.task }, options);
  const marked = await listMarkedIds(target, { taskIds: [...retained], prefix: MARKER_PREFIX }, options);
  const markers = reruns.flatMap(({ taskId, original }) => {
    const known = marked.get(original);
    if (known === undefined || known.push(taskId) > MARKERS_MAX) return [];
    return [{ taskId: original, path: `${layout.signalsOf(original)}/${MARKER_PREFIX}${taskId}` }];
  });
  await addMarkers(target, markers);
}

/** Returns the tasks that have a rerun which is not known to be cancelled, or is itself replaced. */
export function findReplaced(target: Target, originals: readonly TaskId[], options?: RequestOptions) {
  const find = async (taskIds: readonly TaskId[], depth: number): Promise<readonly TaskId[]> => {
    if (taskIds.length === 0 || depth > CHAIN_MAX) return taskIds;
    const marked = await listMarkedIds(target, { taskIds, prefix: MARKER_PREFIX }, options);
    const reruns = [...marked.values()].flat();
    const statuses = await readStatusOutlines(target, reruns, options);
    const cancelled = new Set(reruns.filter((_, at) => findValue(statuses[at])?.outcome === 'cancelled'));
    for (const taskId of await find([...cancelled], depth + 1)) cancelled.delete(taskId);
    return [...marked]
      .filter(([, own]) => own.length >= MARKERS_MAX || own.some((taskId) => !cancelled.has(taskId)))
      .map(([original]) => original);
  };
  return find(originals, 0);
}
