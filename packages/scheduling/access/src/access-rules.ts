import { ignoreCodes } from '@reeve/base';
import type { Acl, Coordination } from '@reeve/client';
import { accessPath, summaryPath } from './access-path.ts';
import { decodeAccess } from './access-record.ts';
import { readAccess } from './read-access.ts';
import { buildAcl, classifyPath, type RoleHolders } from './rights.ts';
import { withRoleCheck } from './role-check.ts';

const INNER = /^namespaces\/[^/]+\//;

/**
 * Computes the ACLs for new znodes. Pass `aclOf` to the client that creates them. Until roles are in effect it returns
 * undefined, and znodes are open.
 */
export class AccessRules {
  readonly #known = new Map<string, Rules>();

  /** Returns rules for fixed roles. */
  static of(root: string, roles: RoleHolders): AccessRules {
    const rules = new AccessRules();
    rules.#known.set(root, new Rules(roles));
    return rules;
  }

  /** Returns the ACL for a new znode, or undefined if no roles are in effect. */
  readonly aclOf = (path: string): readonly Acl[] | undefined => {
    for (const [root, rules] of this.#known) {
      const below = path.slice(root.length + 1);
      // A nested namespace has its own roles.
      const isOurs = (path === root || path.startsWith(`${root}/`)) && !INNER.test(below);
      if (isOurs) return rules.aclOf(below);
    }
    return undefined;
  };

  /** Whether roles are in effect in the namespace at `root`. */
  areInEffect(root: string): boolean {
    return this.#known.has(root);
  }

  /** Like `follow`, in the background, for a client that may not be connected yet. */
  followSoon(client: Coordination, root: string): void {
    this.follow(client, root).catch(() => this.#followLater(client, root));
  }

  /** Loads the roles of the namespace at `root`, and watches them for the rest of the session. */
  async follow(client: Coordination, root: string): Promise<void> {
    let hasChanged = false;
    const watch = () => {
      if (!hasChanged) this.followSoon(client, root);
      hasChanged = true;
    };
    const isAbsent = (path: string) => client.exists(path, { watch }).then((stat) => !stat, ignoreCodes('no_auth'));
    if (await isAbsent(accessPath(root))) return void this.#known.delete(root);
    // A viewer gets no events of the record, so only the summary tells it that it has gained a role that writes.
    const [, found] = await Promise.all([isAbsent(summaryPath(root)), readAccess(client, root)]);
    if (found === undefined || found.isSummary) return;
    const { roles, state } = decodeAccess(found.data);
    if (state === 'planned') this.#known.delete(root);
    else this.#known.set(root, new Rules(roles));
  }

  /** Retries on reconnect. If the session has ended instead, it creates no more znodes. */
  #followLater(client: Coordination, root: string): void {
    const stop = client.onSession(({ to }) => {
      if (to !== 'connected') return;
      stop();
      this.followSoon(client, root);
    });
  }
}

/**
 * Opens a session that creates znodes with the ACLs of the namespace at `root`.
 *
 * @example
 * const client = await openAt('/reeve', (aclOf) => connect({ servers, aclOf }));
 */
export async function openAt<Session extends Coordination & { close(): Promise<void> }>(
  root: string,
  open: (aclOf: AccessRules['aclOf']) => Promise<Session>,
): Promise<Session> {
  const access = new AccessRules();
  const client = await open(access.aclOf);
  try {
    await access.follow(client, root);
    return withRoleCheck(client, root);
  } catch (error) {
    await client.close();
    throw error;
  }
}

/** Caches the ACLs of one namespace. */
class Rules {
  readonly #holders: RoleHolders;
  readonly #lists = new Map<string, readonly Acl[]>();

  constructor(holders: RoleHolders) {
    this.#holders = holders;
  }

  aclOf(path: string): readonly Acl[] {
    const kind = classifyPath(path);
    return this.#lists.getOrInsertComputed(kind, () => freeze(buildAcl(this.#holders, kind)));
  }
}

/** The client encodes a deeply frozen ACL only once. */
function freeze(acl: readonly Acl[]): readonly Acl[] {
  return Object.freeze(acl.map(({ perms, id }) => Object.freeze({ perms, id: Object.freeze(id) })));
}
