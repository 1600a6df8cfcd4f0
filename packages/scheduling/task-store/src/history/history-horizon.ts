/*
 * A task id begins with a time. The horizon bounds the times of the ids that retention has deleted from a namespace with
 * history, so a later id that is missing from the tree has never been used, and needs no query.
 */
import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { decodeHistoryRecord, encodeHistoryRecord, HistoryLayout, type TaskId, taskIdTime } from '@reeve/tasks';
import { readAll } from '../reads/read-records.ts';

/** The horizon is at most this far in the future, so that one id with a wrong time does not put all others behind it. */
const LEAD_MS_MAX = 60_000;

/** The paths to read for `toHorizon`. Read them after the tasks, because the horizon moves before a deletion. */
export function listHorizonPaths(root: string): readonly string[] {
  const { servers, horizon } = new HistoryLayout(root);
  return [servers, horizon];
}

/** Returns undefined if the namespace has no history. */
export function toHorizon([servers, horizon]: readonly ReadResult[]): number | undefined {
  return servers?.ok === true ? (readTime(horizon) ?? Number.POSITIVE_INFINITY) : undefined;
}

/** Whether retention may have deleted a task with this id. */
export function mayBeArchived(
  taskId: TaskId,
  { horizon, now }: { readonly horizon: number; readonly now: number },
): boolean {
  const time = taskIdTime(taskId);
  return time <= horizon || time > now + LEAD_MS_MAX;
}

/** Plans the write that has to precede the deletion of these tasks, if any. Only the primary writes the horizon. */
export async function planHorizon(
  client: Coordination,
  { root, taskIds, now }: { readonly root: string; readonly taskIds: readonly TaskId[]; readonly now: number },
  options?: RequestOptions,
): Promise<readonly TransactionPart[]> {
  const path = new HistoryLayout(root).horizon;
  const [stored] = await readAll(client, [path], options);
  const latest = taskIds.reduce((time, taskId) => Math.max(time, taskIdTime(taskId)), 0);
  const idTime = Math.min(latest, now + LEAD_MS_MAX);
  return idTime > (readTime(stored) ?? idTime) ? [{ op: 'setData', path, data: encodeHistoryRecord({ idTime }) }] : [];
}

/** The znode's creation time covers the tasks that were deleted before it existed. */
function readTime(result: ReadResult | undefined): number | undefined {
  if (result === undefined || !('data' in result)) return undefined;
  return Math.max(result.stat.ctime, decodeHistoryRecord('horizon', result.data)?.idTime ?? 0);
}
