import { AccessStore } from '@reeve/access';
import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';

/** Whether the namespace needs `reeve access apply`, because an earlier release has applied its roles. */
export function readOutdatedRights(reeve: Reeve, options: CallOptions): Promise<boolean> {
  const { connection, layout } = getSession(reeve);
  return connection.run((client, request) => new AccessStore(client, layout.root).hasOutdatedRights(request), options);
}
