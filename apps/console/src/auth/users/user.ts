/** A person whom an identity provider or a proxy has authenticated. */
export interface User {
  readonly via: 'oidc' | 'proxy';
  /** The provider's `sub`, or the name that the proxy sends. */
  readonly subject: string;
  /** A verified address. */
  readonly email?: string;
  /** An address or a user name that the user may have chosen. It matches no grant. */
  readonly label?: string;
  readonly groups: readonly string[];
  /** Why `groups` or `email` is missing. */
  readonly gaps?: readonly ClaimGap[];
  /** Present if the cookie holds only some of the groups: identifies the granted groups that were kept. */
  readonly keptFor?: string;
}

export type ClaimGap = 'groups_overflow' | 'groups_missing' | 'email_unverified' | 'email_unmanaged';

/** Leaves room in the author fields of tasks and signals. */
const PART_LENGTH_MAX = 100;

export function toUserId({ via, subject }: User): string {
  return `${via}:${subject}`;
}

/** An unverified name is followed by the subject, so that nobody can appear as somebody else in the audit log. */
export function toUserName({ via, subject, email, label }: User): string {
  if (via === 'proxy') return subject;
  return email ?? `${label?.slice(0, PART_LENGTH_MAX) ?? 'user'} (${subject.slice(0, PART_LENGTH_MAX)})`;
}

/** Every name by which an operator can sign the user out. */
export function listAliases(user: User): readonly string[] {
  const aliases = [toUserName(user), toUserId(user), user.subject, user.email, user.label];
  return [...new Set(aliases.filter((alias) => alias !== undefined))];
}
