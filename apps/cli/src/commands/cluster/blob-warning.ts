import { ignoreCodes } from '@reeve/base';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { HistoryStore } from '@reeve/task-store';
import { decodeHistoryRecord } from '@reeve/tasks';
import { parseMembership } from '../../cluster/membership.ts';

/** Returns a warning if tasks depend on blobs that are less durable than the tasks themselves. */
export function findBlobWarning(reeve: Reeve, signal: AbortSignal): Promise<string | undefined> {
  const { connection, layout } = getSession(reeve);
  return connection.run(
    async (client, request) => {
      const read = async (path: string) =>
        (await client.getData(path, request).catch(ignoreCodes('no_node', 'no_auth')))?.data ?? null;
      if (!decodeHistoryRecord('blobs', await read(layout.blobs))?.bytes) return undefined;
      if (parseMembership(String(await read('/zookeeper/config'))).members.length < 2) return undefined;
      const server = (await new HistoryStore(client, layout.root).read(request))?.servers.find(
        ({ blobs }) => blobs === 'files',
      );
      return (
        server &&
        `Warning: the coordinators are replicated, but large values are on one disk of ${server.host}. Start "reeve history" with --blobs.`
      );
    },
    { signal },
  );
}
