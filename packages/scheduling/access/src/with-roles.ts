import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import { accessPath } from './access-path.ts';
import { decodeAccess, encodeAccess } from './access-record.ts';
import { AccessRules } from './access-rules.ts';
import { readAccess } from './read-access.ts';
import type { RoleHolders } from './rights.ts';

/** How to create a namespace that is closed from its first znode. */
export interface NewNamespace {
  readonly client: Coordination;
  /** To be created together with the namespace's root. */
  readonly znodes: readonly { readonly path: string; readonly data: Buffer }[];
}

/** Prepares the namespace `to`, which inherits the operators and masters of `from` if roles are in effect there. */
export async function prepareNamespace(
  client: Coordination,
  { from, to }: { readonly from: string; readonly to: string },
  options?: RequestOptions,
): Promise<NewNamespace> {
  const parent = await readRolesInEffect(client, from, options);
  if (parent === undefined) return { client, znodes: [] };
  const { master, operator } = parent;
  const roles = { ...(master && { master }), ...(operator && { operator }) };
  return {
    client: withRoles(withRoles(client, from, parent), to, roles),
    znodes: [{ path: accessPath(to), data: encodeAccess({ roles, state: 'in effect' }) }],
  };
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
