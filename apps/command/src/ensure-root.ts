import { AccessStore, type RoleHolders } from '@reeve/access';
import { codeOf } from '@reeve/base';
import type { Client } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import { TaskStoreError } from '@reeve/task-store';
import { parentPath } from '@reeve/wire';

/** Creates the root znode of a cluster that has no roles yet. @throws TaskStoreError `roles_required` */
export async function ensureRoot(client: Client, root: string): Promise<void> {
  try {
    await ensurePath(client, root);
  } catch (error) {
    throw codeOf(error) === 'invalid_acl' ? new TaskStoreError({ code: 'roles_required', root }) : error;
  }
}

/** Creates the root znode with its roles in effect, unless it exists. @throws AccessError */
export async function createRootWithRoles(
  client: Client,
  { root, roles, signal }: { readonly root: string; readonly roles: RoleHolders; readonly signal: AbortSignal },
): Promise<'created' | 'exists'> {
  if ((await client.exists(root, { signal })) !== undefined) return 'exists';
  if (parentPath(root) !== '/') await ensurePath(client, parentPath(root));
  return new AccessStore(client, root).create(roles, { signal });
}
