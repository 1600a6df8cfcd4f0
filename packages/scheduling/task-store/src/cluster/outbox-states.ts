import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeOutboxZnode, type Layout, type OutboxState, type TaskId, toOutboxPaths } from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import { findRecord, readAll, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

/** Reads what the relays of a namespace have reported, by name. */
export async function readOutboxes(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<readonly OutboxState[]> {
  const [listed = []] = await listFolders(client, [layout.outboxes], options);
  if (listed.length === 0) return [];
  const names = listed.toSorted();
  const paths = names.map((name) => toOutboxPaths(layout, name)).flatMap((one) => [one.lease, one.report, one.failure]);
  const found = (await readAll(client, paths, options)).map((result) => toZnode(result)?.data);
  return names.map((name, at) => ({
    name,
    relay: found[3 * at]?.toString(),
    report: decodeOutboxZnode('report', found[3 * at + 1]),
    failure: decodeOutboxZnode('failure', found[3 * at + 2]),
  }));
}

/** Returns, for the id of each outbox row, the task that it has joined instead of creating its own. */
export async function readOutboxJoins(
  { client, layout }: Target,
  rowIds: readonly TaskId[],
  options?: RequestOptions,
): Promise<readonly (TaskId | undefined)[]> {
  const paths = rowIds.map((rowId) => layout.outboxJoin(rowId));
  const results = await readAll(client, paths, options);
  return results.map((result) => findRecord('unique', result)?.taskId);
}
