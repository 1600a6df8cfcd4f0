import { type Acl, type ErrorName, type Identity, OPEN_ACL, PERMISSIONS } from '@reeve/wire';
import { type AccessList, isWorld, openList, RECURRING_LISTS_MAX, sharedList } from './access-list.ts';
import { parseNetwork } from './networks.ts';
import { isDistinguishedName, isSaslName } from './principals.ts';

/** The superuser scheme (superDigest). */
const SUPER = 'super';

/** A marker identity that bypasses all ACLs (skipACL). It does not count as authentication and is never reported. */
export const aclBypass: Identity = { scheme: '', id: '' };

/** The optional ACL schemes. `world`, `auth`, `digest` and `ip` are always available. */
export interface AccessRules {
  /** Whether certificate subjects are valid identities. */
  readonly x509: 'accepted' | 'refused';
  /** Whether SASL user names are valid identities. */
  readonly sasl: 'accepted' | 'refused';
}

/** Maximum entries per ACL, both in the request and after `auth` is expanded. */
const ENTRIES_MAX = 1000;
/** Maximum size of the expansion of `auth` in one ACL. The log repeats it for every znode created with that ACL. */
const AUTH_EXPANSION_BYTES_MAX = 16 * 1024;
/** Size of one client's permission cache. */
const CACHED_ACLS_MAX = 64;

/** Caches the permissions that recently checked ACLs grant to each client. */
const permissionCaches = new WeakMap<readonly Identity[], Map<AccessList, number>>();
/** The requested ACLs that were found valid. One with `auth` is not among them, because its meaning depends on the client. */
const validated = new Map<readonly Acl[], { readonly rules: AccessRules; readonly list: AccessList }>();

/**
 * Whether `acl` grants `identities` any of `perms`, a bit mask. Results are cached by array identity, so the array must
 * not be mutated.
 */
export function permits(acl: AccessList, perms: number, identities: readonly Identity[]): boolean {
  if ((acl.worldPerms & perms) !== 0 || acl.entries.length === 0) return true;
  return (granted(acl, identities) & perms) !== 0;
}

/** Returns the permissions that an ACL grants. Cached, because a multi may check one ACL ten thousand times. */
function granted(acl: AccessList, identities: readonly Identity[]): number {
  const cache = permissionCaches.getOrInsertComputed(identities, newPermissionCache);
  const known = cache.get(acl);
  if (known !== undefined) return known;
  const perms = isUnrestricted(identities) ? PERMISSIONS.all : acl.grants.of(identities);
  if (cache.size >= CACHED_ACLS_MAX) cache.clear();
  cache.set(acl, perms);
  return perms;
}

function newPermissionCache(): Map<AccessList, number> {
  return new Map();
}

/** Whether no ACL binds a client with these identities. */
export function isUnrestricted(identities: readonly Identity[]): boolean {
  return identities.some((identity) => identity.scheme === SUPER || identity === aclBypass);
}

/**
 * Validates a requested ACL and returns the list to store, with `auth` expanded to the client's identities and
 * duplicates removed.
 */
export function resolveAcl(
  requested: readonly Acl[],
  identities: readonly Identity[],
  rules: AccessRules,
): AccessList | ErrorName {
  if (requested === OPEN_ACL) return openList;
  const known = validated.get(requested);
  if (known?.rules === rules) return known.list;
  if (requested.length === 0 || requested.length > ENTRIES_MAX) return 'invalid_acl';
  if (!requested.every((entry) => isAuth(entry) || isLegal(entry, rules))) return 'invalid_acl';
  if (!requested.some(isAuth)) {
    const list = sharedList(distinct(requested));
    if (validated.size >= RECURRING_LISTS_MAX) validated.clear();
    validated.set(requested, { rules, list });
    return list;
  }
  const resolved = replaceAuth(requested, identities.filter(isAuthenticated));
  return resolved === undefined ? 'invalid_acl' : sharedList(resolved);
}

/** Expands `auth` to every identity. Returns undefined if there are none, or the result is too large. */
function replaceAuth(requested: readonly Acl[], proved: readonly Identity[]): readonly Acl[] | undefined {
  if (proved.length === 0) return undefined;
  // `auth` entries with the same permissions count once.
  const once = distinct(
    requested.map((entry) => (isAuth(entry) ? { ...entry, id: { scheme: 'auth', id: '' } } : entry)),
  );
  const bytes = once.filter(isAuth).length * proved.reduce((sum, { scheme, id }) => sum + scheme.length + id.length, 0);
  if (bytes > AUTH_EXPANSION_BYTES_MAX) return undefined;
  const resolved = distinct(
    once.flatMap((entry) => (isAuth(entry) ? proved.map((id) => ({ perms: entry.perms, id })) : [entry])),
  );
  return resolved.length > ENTRIES_MAX ? undefined : resolved;
}

/** Masks digest hashes, as shown to a client without ADMIN permission. */
export function maskedAcl(entries: readonly Acl[]): readonly Acl[] {
  return entries.map((entry) => {
    if (entry.id.scheme !== 'digest') return entry;
    return { perms: entry.perms, id: { scheme: 'digest', id: entry.id.id.replace(/:.*/, ':x') } };
  });
}

/** The user name that whoAmI reports for an identity. */
export function userName(identity: Identity): string {
  if (identity.scheme === SUPER) return '';
  return identity.scheme === 'digest' ? (identity.id.split(':')[0] ?? '') : identity.id;
}

function distinct(entries: readonly Acl[]): readonly Acl[] {
  if (entries.length < 2) return entries;
  const seen = new Map(entries.map((entry) => [`${entry.perms} ${entry.id.scheme} ${entry.id.id}`, entry] as const));
  return [...seen.values()];
}

function isAuth({ id }: Acl): boolean {
  return id.scheme === 'auth';
}

/** Whether an identity is an authenticated user. `auth` does not expand to IP addresses. */
function isAuthenticated(identity: Identity): boolean {
  return identity.scheme === 'digest' || identity.scheme === 'x509' || identity.scheme === 'sasl';
}

function isLegal(entry: Acl, rules: AccessRules): boolean {
  const { scheme, id } = entry.id;
  switch (scheme) {
    case 'world':
      return isWorld(entry);
    case 'digest':
      return isDigestId(id);
    case 'ip':
      return parseNetwork(id) !== undefined;
    case 'x509':
      return rules.x509 === 'accepted' && isDistinguishedName(id);
    case 'sasl':
      return rules.sasl === 'accepted' && isSaslName(id);
    default:
      return false;
  }
}

/** `user:digest`. As in DigestAuthenticationProvider, trailing colons are ignored. */
function isDigestId(id: string): boolean {
  return id.replace(/(?<!:):+$/, '').split(':').length === 2;
}
