import { AccessStore } from '@reeve/access';
import { type Coordination, OWNER_USER, type RequestOptions } from '@reeve/client';

/** Whether a client needs no identity of its own for full access: roles are off, or `client` has none itself. */
export async function isAccessShared(client: Coordination, root: string, options?: RequestOptions): Promise<boolean> {
  if ((await new AccessStore(client, root).read(options)).state !== 'in effect') return true;
  const isOwner = (user: string) => user === OWNER_USER || (user.startsWith(`${OWNER_USER}@`) && /:\d+$/.test(user));
  const identities = (await client.whoAmI?.(options)) ?? [];
  return identities.every(({ scheme, user }) => scheme === 'ip' || isOwner(user));
}
