import { createHash } from 'node:crypto';
import { mergeRights, type Rights, toRights } from '../rights.ts';
import { foldAddress, type Grant } from './grants.ts';
import type { ClaimGap, User } from './user.ts';

const GAP_NOTES: Readonly<Record<ClaimGap, string>> = {
  groups_overflow:
    'The provider left out the groups because there are too many (groups overage in Microsoft Entra). Send only the groups that are assigned to the application, or use app roles with --oidc-groups-claim roles.',
  groups_missing: 'The provider sent no groups. Check its groups claim, --oidc-groups-claim and --oidc-scopes.',
  email_unverified:
    'The provider has not marked the address as verified (email_verified), so it matches no grant. Microsoft Entra never does. Grant a group or user:SUBJECT.',
  email_unmanaged:
    'The domain of the address does not manage this Google account (hd), so the address matches no grant. Sign in with the account of the organization, or grant user:SUBJECT.',
};
const NOTES_MAX = 5;

/** The grants that apply in one namespace. */
export class GrantList {
  readonly #grants: readonly Grant[];
  /** The groups that grants name. */
  readonly groups: ReadonlySet<string>;
  /** Changes with `groups`. */
  readonly groupsDigest: string;

  constructor(grants: readonly Grant[], namespace: string) {
    this.#grants = grants.filter(({ namespaces }) => namespaces?.includes(namespace) ?? true);
    this.groups = new Set(this.#grants.filter(({ kind }) => kind === 'group').map(({ name }) => name));
    const sorted = JSON.stringify([...this.groups].toSorted());
    this.groupsDigest = createHash('sha256').update(sorted).digest('base64url').slice(0, 11);
  }

  get isEmpty(): boolean {
    return this.#grants.length === 0;
  }

  findRights(user: User): Rights {
    const matching = this.#grants.filter((grant) => isGrantee(user, grant));
    return mergeRights(matching.map(({ may, queues }) => toRights(may, queues)));
  }

  /** Explains why grants that were probably meant for the user do not match. */
  explain({ gaps = [], groups }: User): readonly string[] {
    const used = (gap: ClaimGap) => this.#grants.some(({ kind }) => gap.startsWith(kind));
    const granted = new Map([...this.groups].map((name) => [simplify(name), name]));
    const misses = groups.flatMap((group) => {
      const similar = this.groups.has(group) ? undefined : granted.get(simplify(group));
      return similar === undefined ? [] : [`A grant names the group "${similar}", but this user's is "${group}".`];
    });
    return [...gaps.filter(used).map((gap) => GAP_NOTES[gap]), ...misses].slice(0, NOTES_MAX);
  }
}

/** Groups and user names match exactly: where users can create groups, "Admins" must not pass for "admins". */
function isGrantee({ subject, email, groups }: User, { kind, name }: Grant): boolean {
  if (kind === 'group') return groups.includes(name);
  if (kind === 'user') return subject === name;
  if (email === undefined) return false;
  const address = foldAddress(email);
  return name === address || name === `*${address.slice(address.indexOf('@'))}`;
}

/** Reduces a group to what people call it: without case, a path, or the rest of an LDAP name. */
function simplify(group: string): string {
  return group
    .toLowerCase()
    .replace(/^cn=([^,]*),.*/, '$1')
    .replace(/^.*\//, '');
}
