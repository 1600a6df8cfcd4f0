import { createHash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { invariant } from '@reeve/base';
import type { Session } from '../../api/schemas/responses.ts';
import type { Caller } from '../caller.ts';
import type { Cookies } from '../cookies.ts';
import type { SignedIn } from '../key-sessions.ts';
import { SignInError } from '../oidc/sign-in-error.ts';
import { listRights, mergeRights, type Rights } from '../rights.ts';
import type { GrantList } from './grant-list.ts';
import { KEY_SESSION_MS } from './session-lifetime.ts';
import { isRemoved, isSignedOut, type SignOuts } from './sign-outs.ts';
import { listAliases, toUserId, toUserName, type User } from './user.ts';
import type { Directory } from './user-directory.ts';

const GROUPS_SHOWN_MAX = 50;
/** The cookie with the stamp of a proxy's user. */
const PROXY_STAMP = 'in';

/** Why an authenticated user has no session. */
export type Ending = 'signed_out' | 'removed';

export interface UserAccessOptions {
  readonly cookies: Cookies;
  readonly directory: Directory;
  readonly grants: GrantList;
  /** Present with OpenID Connect. A session is valid only on consoles with the same `audience`. */
  readonly sessions?: { readonly audience: string; readonly lifetimeMs: number } | undefined;
}

/** Gives users the rights of the current grants, until their session expires or they are signed out. */
export class UserAccess {
  readonly #options: UserAccessOptions;

  constructor(options: UserAccessOptions) {
    this.#options = options;
  }

  /** Starts a session, also without a grant, so that the pages can say what to ask for. @throws SignInError */
  async startSession(user: User, now: number): Promise<SignedIn> {
    const { cookies, directory, grants, sessions } = this.#options;
    invariant(sessions !== undefined, 'OpenID Connect has sessions');
    const session = { user, signedInAt: now, expiresAt: now + sessions.lifetimeMs, stamp: await directory.readStamp() };
    if (isRemoved(await directory.getSignOuts(), listAliases(user)))
      throw new SignInError({ code: 'user_removed' }, 'An administrator has removed this user.');
    const cookie = cookies.issue(encodeSession(session, grants), sessions);
    return { caller: this.#toCaller(user, {}, now), cookie };
  }

  /** Returns the user of a valid session cookie. */
  async authenticateSession(header: string, now: number): Promise<Caller | Ending | undefined> {
    const { cookies, directory, sessions } = this.#options;
    const encoded = sessions && cookies.read(header, sessions.audience);
    if (sessions === undefined || encoded === undefined) return undefined;
    const { user, signedInAt, stamp, ...session } = decodeSession(encoded);
    // A shortened lifetime also applies to open sessions.
    const expiresAt = Math.min(session.expiresAt, signedInAt + sessions.lifetimeMs);
    if (expiresAt <= now) return undefined;
    return findEnding(await directory.getSignOuts(), user, stamp) ?? { ...this.#toCaller(user, {}, now), expiresAt };
  }

  /**
   * A proxy names its user in every request, so there is no sign-in to date the session. After a sign-out, the user
   * is refused until `startProxied` has given the browser a later stamp.
   *
   * @param options.link the caller of a session cookie, whose rights the user also gets
   */
  async authenticateProxied(
    user: User,
    { cookie, link, now }: { readonly cookie: string; readonly link: Caller | undefined; readonly now: number },
  ): Promise<Caller | Ending> {
    const { cookies, directory } = this.#options;
    const [stamp, holder] = cookies.readLax(cookie, PROXY_STAMP)?.split('-', 2) ?? [];
    const own = holder === hashUser(user) ? Number(stamp) : 0;
    const ending = findEnding(await directory.getSignOuts(), user, own);
    if (ending !== undefined) return ending;
    const caller = this.#toCaller(user, link?.rights ?? {}, now);
    if (link?.expiresAt === undefined) return caller;
    return { ...caller, expiresAt: link.expiresAt, sessionNames: [toUserId(user), ...(link.sessionNames ?? [])] };
  }

  /** Returns the `Set-Cookie` header with which a proxy's user signs in again after a sign-out. */
  async startProxied(user: User): Promise<string> {
    const { cookies, directory } = this.#options;
    return cookies.issueLax(PROXY_STAMP, `${await directory.readStamp()}-${hashUser(user)}`, KEY_SESSION_MS);
  }

  /** What a user needs to ask for a grant. */
  describe(user: User): NonNullable<Session['user']> {
    const { grants } = this.#options;
    const { via, email, subject, groups, keptFor } = user;
    return {
      via,
      ...(email !== undefined && { email }),
      groups: groups.slice(0, GROUPS_SHOWN_MAX),
      grantee: email === undefined ? `user:${subject}` : `email:${email}`,
      notes: [...grants.explain(user)],
      ...(keptFor !== undefined && keptFor !== grants.groupsDigest && { renew: true }),
    };
  }

  #toCaller(user: User, added: Rights, now: number): Caller {
    const { grants, directory } = this.#options;
    const rights = mergeRights([grants.findRights(user), added]);
    if (listRights(rights).length > 0) directory.noteSeen(user, now);
    return {
      kind: 'user',
      id: toUserId(user),
      name: toUserName(user),
      rights,
      user,
      person: listAliases(user),
      sessionNames: [toUserId(user)],
    };
  }
}

function findEnding(signOuts: SignOuts, user: User, stamp: number): Ending | undefined {
  const person = listAliases(user);
  if (isRemoved(signOuts, person)) return 'removed';
  return isSignedOut(signOuts, person, stamp) ? 'signed_out' : undefined;
}

function hashUser(user: User): string {
  return createHash('sha256').update(toUserId(user)).digest('hex');
}

/** The content of a user's cookie. It holds no rights and no token of the provider. */
interface UserSession {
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
function encodeSession(session: UserSession, grants: GrantList): string {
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
function decodeSession(encoded: string): UserSession {
  return JSON.parse(inflateRawSync(Buffer.from(encoded, 'base64url')).toString());
}
