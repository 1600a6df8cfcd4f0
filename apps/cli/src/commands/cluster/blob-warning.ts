import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { HistoryStore, readBackupRecord } from '@reeve/task-store';
import { decodeHistoryRecord, type Layout } from '@reeve/tasks';
import { parseMembership } from '../../cluster/membership.ts';

/** Returns a warning if tasks depend on blobs that have no second copy. Backups that fail are reported on their own. */
export function findBlobWarning(reeve: Reeve, signal: AbortSignal): Promise<string | undefined> {
  const { connection, layout } = getSession(reeve);
  return connection.run((client, request) => readBlobWarning(client, layout, request), { signal });
}

export async function readBlobWarning(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<string | undefined> {
  const read = async (path: string) =>
    (await client.getData(path, request).catch(ignoreCodes('no_node', 'no_auth')))?.data ?? null;
  if (!decodeHistoryRecord('blobs', await read(layout.blobs))?.bytes) return undefined;
  if (parseMembership(String(await read('/zookeeper/config'))).members.length < 2) return undefined;
  if ((await readBackupRecord(client, layout.root, request)).schedule !== undefined) return undefined;
  const server = (await new HistoryStore(client, layout.root).read(request))?.servers.find(
    ({ blobs }) => blobs === 'files',
  );
  return (
    server &&
    `Warning: the coordinators are replicated, but large values are on one disk of ${server.host}, without scheduled backups. Set backup.to or history.blobs in the file of "reeve serve", or start "reeve history" with --blobs.`
  );
}
