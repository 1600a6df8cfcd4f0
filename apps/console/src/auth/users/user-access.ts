import { invariant } from '@reeve/base';
import type { Session } from '../../api/schemas/responses.ts';
import type { Caller } from '../caller.ts';
import type { Cookies } from '../cookies.ts';
import { listRights, mergeRights, READ_ONLY_RIGHTS, type Rights, toRights } from '../rights.ts';
import type { GrantList } from './grant-list.ts';
import { isSignedOut } from './sign-outs.ts';
import { listAliases, toUserId, toUserName, type User } from './user.ts';
import type { UserDirectory } from './user-directory.ts';
import { decodeSession, encodeSession } from './user-session.ts';

const GROUPS_SHOWN_MAX = 50;

export interface UserAccessOptions {
  readonly cookies: Cookies;
  readonly directory: Pick<UserDirectory, 'getSignOuts' | 'readStamp' | 'signOut' | 'noteSeen'>;
  /** Without grants, every user may read. */
  readonly grants: GrantList | undefined;
  /** Present with OpenID Connect. A session is valid only on consoles with the same `audience`. */
  readonly sessions?: { readonly audience: string; readonly lifetimeMs: number } | undefined;
}

/** Gives users the rights of the current grants, until their session expires or they are signed out. */
export class UserAccess {
  readonly #options: UserAccessOptions;
  /** The latest sign-out when each request through a proxy began. */
  readonly #stamps = new WeakMap<object, number>();

  constructor(options: UserAccessOptions) {
    this.#options = options;
  }

  /** Starts a session, also without a grant, so that the pages can say what to ask for. @throws SignInError */
  async startSession(user: User, now: number): Promise<{ readonly caller: Caller; readonly cookie: string }> {
    const { cookies, directory, grants, sessions } = this.#options;
    invariant(grants !== undefined && sessions !== undefined, 'OpenID Connect has grants and sessions');
    const session = { user, signedInAt: now, expiresAt: now + sessions.lifetimeMs, stamp: await directory.readStamp() };
    const cookie = cookies.issueUser(encodeSession(session, grants), sessions);
    return { caller: this.#toCaller(user, {}, now), cookie };
  }

  /** Returns the user of a valid session cookie. */
  async authenticateSession(header: string, now: number): Promise<Caller | 'signed_out' | undefined> {
    const { cookies, directory, sessions } = this.#options;
    const encoded = sessions && cookies.readUser(header, sessions.audience);
    if (sessions === undefined || encoded === undefined) return undefined;
    const { user, signedInAt, stamp, ...session } = decodeSession(encoded);
    // A shortened lifetime also applies to open sessions.
    const expiresAt = Math.min(session.expiresAt, signedInAt + sessions.lifetimeMs);
    if (expiresAt <= now) return undefined;
    if (isSignedOut(await directory.getSignOuts(), listAliases(user), stamp)) return 'signed_out';
    return { ...this.#toCaller(user, {}, now), expiresAt };
  }

  /**
   * The proxy owns its sessions, so a sign-out ends only the requests that are open.
   *
   * @param options.link the caller of a session cookie, whose rights the user also gets
   */
  async authenticateProxied(
    user: User,
    { request, link, now }: { readonly request: object; readonly link: Caller | undefined; readonly now: number },
  ): Promise<Caller | 'signed_out'> {
    const signOuts = await this.#options.directory.getSignOuts();
    const stamp = this.#stamps.get(request) ?? signOuts.latest;
    this.#stamps.set(request, stamp);
    if (isSignedOut(signOuts, listAliases(user), stamp)) return 'signed_out';
    const caller = this.#toCaller(user, link?.rights ?? {}, now);
    return link?.expiresAt === undefined ? caller : { ...caller, expiresAt: link.expiresAt };
  }

  /** Ends all sessions of the caller. Returns whether that reached the other consoles. */
  async endSessions({ user, rights }: Caller, now: number): Promise<boolean> {
    // Store no sign-out for a user without rights, or anyone with an account at the provider could fill the list.
    if (user?.via !== 'oidc' || listRights(rights).length === 0) return true;
    return this.#options.directory.signOut(user, now);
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
      notes: [...(grants?.explain(user) ?? [])],
      ...(keptFor !== undefined && keptFor !== grants?.groupsDigest && { renew: true }),
    };
  }

  #toCaller(user: User, added: Rights, now: number): Caller {
    const { grants, directory } = this.#options;
    const rights = mergeRights([grants?.findRights(user) ?? toRights(READ_ONLY_RIGHTS), added]);
    if (listRights(rights).length > 0) directory.noteSeen(user, now);
    return { kind: 'user', id: toUserId(user), name: toUserName(user), rights, user };
  }
}
