import type { RoleHolders } from '@reeve/access';
import { ignoreCodes } from '@reeve/base';
import type { Client } from '@reeve/client';
import { People } from '@reeve/console/people';
import { toPersonName } from '@reeve/console/person-name';

/**
 * Splits off the holders that are removed in one of the namespaces at `roots`. Callers include the default namespace,
 * because a new namespace starts without removals.
 */
export async function dropRemoved(
  client: Client,
  roots: readonly string[],
  roles: RoleHolders,
): Promise<{ readonly roles: RoleHolders; readonly removed: readonly string[] }> {
  const names = Object.values(roles).flat().map(toPersonName);
  // A caller that may not read a namespace cannot grant a role there either.
  const read = (root: string) => new People(client, root).filterRemoved(names).catch(ignoreCodes('no_auth'));
  const lists = await Promise.all([...new Set(roots)].map(read));
  const removed = new Set(lists.flatMap((list) => list ?? []));
  const kept = Object.entries(roles).map(([role, identities]) => [
    role,
    identities.filter((identity) => !removed.has(toPersonName(identity))),
  ]);
  return { roles: Object.fromEntries(kept), removed: [...removed] };
}
