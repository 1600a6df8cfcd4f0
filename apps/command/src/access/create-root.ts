import { AccessStore, type RoleHolders } from '@reeve/access';
import type { Client } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import { parentPath } from '@reeve/wire';

/** Creates the root znode with its roles in effect, unless it exists. @throws AccessError */
export async function createRootWithRoles(
  client: Client,
  { root, roles, signal }: { readonly root: string; readonly roles: RoleHolders; readonly signal: AbortSignal },
): Promise<'created' | 'exists'> {
  if ((await client.exists(root, { signal })) !== undefined) return 'exists';
  if (parentPath(root) !== '/') await ensurePath(client, parentPath(root));
  return new AccessStore(client, root).create(roles, { signal });
}
