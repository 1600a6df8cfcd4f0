import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { SignInError } from '../oidc/sign-in-error.ts';
import type { GrantList } from './grant-list.ts';
import type { User } from './user.ts';

/** The content of a user's cookie. It holds no rights and no token of the provider. */
export interface UserSession {
  readonly user: User;
  readonly signedInAt: number;
  readonly expiresAt: number;
  /** The latest sign-out before the sign-in. */
  readonly stamp: number;
}

/** Browsers allow 4 KiB for a cookie, and nginx as much for all headers of a response. */
const ENCODED_LENGTH_MAX = 2_400;

/**
 * Encodes a session with as many groups as fit, so that a grant that is added later applies to it. The groups that
 * have a grant are always kept.
 *
 * @throws SignInError `too_many_groups`
 */
export function encodeSession(session: UserSession, grants: GrantList): string {
  const { user } = session;
  const granted = user.groups.filter((group) => grants.groups.has(group));
  const others = user.groups.filter((group) => !grants.groups.has(group));
  for (let count = others.length; ; count = Math.floor(count * 0.75)) {
    const groups = [...granted, ...others.slice(0, count)];
    const kept = count === others.length ? user : { ...user, groups, keptFor: grants.groupsDigest };
    const encoded = deflateRawSync(JSON.stringify({ ...session, user: kept })).toString('base64url');
    if (encoded.length <= ENCODED_LENGTH_MAX) return encoded;
    if (count > 0) continue;
    const message = `This user is in ${granted.length} groups that have grants, which do not fit into a cookie. Grant the rights to fewer groups.`;
    throw new SignInError({ code: 'too_many_groups' }, message);
  }
}

/** Decodes a session whose signature is valid. */
export function decodeSession(encoded: string): UserSession {
  return JSON.parse(inflateRawSync(Buffer.from(encoded, 'base64url')).toString());
}
