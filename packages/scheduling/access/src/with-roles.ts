import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import { decodeAccess } from './access-record.ts';
import { AccessRules } from './access-rules.ts';
import { readAccess } from './read-access.ts';
import type { RoleHolders } from './rights.ts';

/** Wraps a client for creating the namespace `to`, whose znodes get the ACLs of the roles that it is to inherit. */
export async function inNewNamespace(
  client: Coordination,
  { from, to }: { readonly from: string; readonly to: string },
  options?: RequestOptions,
): Promise<Coordination> {
  const parent = await readRolesInEffect(client, from, options);
  if (parent === undefined) return client;
  const { master = [], operator = [] } = parent;
  return withRoles(withRoles(client, from, parent), to, { master, operator });
}

/**
 * Wraps a client so that it creates the znodes of the namespace at `root` with that namespace's current ACLs. A session
 * follows only its own namespace, and would leave them open.
 */
export async function inNamespace(client: Coordination, root: string, options?: RequestOptions): Promise<Coordination> {
  const roles = await readRolesInEffect(client, root, options);
  return roles === undefined ? client : withRoles(client, root, roles);
}

async function readRolesInEffect(
  client: Coordination,
  root: string,
  options: RequestOptions | undefined,
): Promise<RoleHolders | undefined> {
  const found = await readAccess(client, root, options);
  const record = found && decodeAccess(found.data);
  return record?.state === 'in effect' ? record.roles : undefined;
}

function withRoles(client: Coordination, root: string, roles: RoleHolders): Coordination {
  const { aclOf } = AccessRules.of(root, roles);
  const aclOption = (path: string) => {
    const acl = aclOf(path);
    return acl && { acl };
  };
  const close = (part: TransactionPart): TransactionPart =>
    part.op === 'create' ? { ...aclOption(part.path), ...part } : part;
  const partBytes = client.partBytes?.bind(client);
  const overrides: Partial<Coordination> = {
    create: (path, data, options) => client.create(path, data, { ...aclOption(path), ...options }),
    multi: (parts, options) => client.multi(parts.map(close), options),
    ...(partBytes && { partBytes: (part) => partBytes(close(part)) }),
  };
  return new Proxy(client, {
    get(target, name) {
      const member: unknown = Reflect.get(Object.hasOwn(overrides, name) ? overrides : target, name, target);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
