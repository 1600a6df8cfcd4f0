import { AccessStore, hasOutdatedRights } from '@reeve/access';
import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';

/** Whether the namespace needs `reeve access apply` after an upgrade. */
export async function readOutdatedRights(reeve: Reeve, options: CallOptions): Promise<boolean> {
  const { connection, layout } = getSession(reeve);
  return hasOutdatedRights(
    await connection.run((client, request) => new AccessStore(client, layout.root).read(request), options),
  );
}
