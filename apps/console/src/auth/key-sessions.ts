import { randomUUID } from 'node:crypto';
import type { Caller } from './caller.ts';
import type { Cookies } from './cookies.ts';
import type { LinkKind } from './links/links.ts';
import { READ_ONLY_RIGHTS, RIGHTS, toRights } from './rights.ts';
import { LINK_USER_NAME, type Person, VISITOR_NAME } from './users/person.ts';
import { KEY_SESSION_MS } from './users/session-lifetime.ts';
import { isRemoved, isSignedOut } from './users/sign-outs.ts';
import type { Directory } from './users/user-directory.ts';

/** The callers for link sessions, by cookie claim. The audit log has these names for links without an owner. */
const LINK_CALLERS: Readonly<Record<LinkKind, Caller>> = {
  read: { kind: 'link', id: VISITOR_NAME, name: VISITOR_NAME, rights: toRights(READ_ONLY_RIGHTS) },
  operate: { kind: 'link', id: LINK_USER_NAME, name: LINK_USER_NAME, rights: toRights(RIGHTS) },
};

/** An authenticated caller and its cookie claim. */
export interface Principal {
  readonly caller: Caller;
  /** Identifies the caller in a cookie without revealing the key: the hash of an API key, or the kind of a link. */
  readonly claim: string;
}

/** A new session, with its `Set-Cookie` header. */
export interface SignedIn {
  readonly caller: Caller;
  readonly cookie: string;
}

export function findLinkCaller(kind: string, person: Person | undefined): Principal | undefined {
  if (!Object.hasOwn(LINK_CALLERS, kind)) return undefined;
  return {
    caller: { ...LINK_CALLERS[kind as LinkKind], ...(person?.[0] !== undefined && { person, name: person[0] }) },
    claim: kind,
  };
}

/** The content of a cookie. */
interface KeySession {
  readonly claim: string;
  /** Sign out ends the sessions with this name. Those of one API key share it, so a key cannot fill the list. */
  readonly name: string;
  readonly person?: Person | undefined;
  readonly expiresAt: number;
  /** The latest sign-out before the sign-in. */
  readonly stamp: number;
}

type FindPrincipal = (claim: string, person: Person | undefined) => Promise<Principal | undefined>;

/** The sessions that begin with a link or an API key. They are valid only in the namespace that has their sign-outs. */
export class KeySessions {
  readonly #cookies: Cookies;
  readonly #directory: Directory;
  readonly #audience: string;

  constructor(cookies: Cookies, directory: Directory, namespace: string) {
    this.#cookies = cookies;
    this.#directory = directory;
    this.#audience = `keys of ${namespace}`;
  }

  /** @param check authenticates the link or the API key */
  async start(check: () => Promise<Principal>, now: number): Promise<SignedIn> {
    const { latest } = await this.#directory.getSignOuts();
    const { claim, caller } = await check();
    // A link is not checked again, so a sign-out during its check must end the session. A key may have just signed out.
    const stamp = caller.kind === 'link' ? latest : await this.#directory.readStamp();
    const expiresAt = Math.min(now + KEY_SESSION_MS, caller.expiresAt ?? Number.POSITIVE_INFINITY);
    const name = caller.kind === 'key' ? `key:${caller.name}` : `link:${randomUUID()}`;
    const session: KeySession = { claim, name, person: caller.person, expiresAt, stamp };
    const encoded = Buffer.from(JSON.stringify(session)).toString('base64url');
    return { caller, cookie: this.#cookies.issue(encoded, { audience: this.#audience, lifetimeMs: expiresAt - now }) };
  }

  /** Returns the caller of a valid session cookie. */
  async authenticate(header: string, find: FindPrincipal, now: number): Promise<Caller | undefined> {
    const encoded = this.#cookies.read(header, this.#audience);
    if (encoded === undefined) return undefined;
    const { claim, name, person, expiresAt, stamp }: KeySession = JSON.parse(
      Buffer.from(encoded, 'base64url').toString(),
    );
    const caller = expiresAt > now ? (await find(claim, person))?.caller : undefined;
    if (caller === undefined) return undefined;
    const signOuts = await this.#directory.getSignOuts();
    if (isSignedOut(signOuts, [name, caller.id, ...(person ?? [])], stamp)) return undefined;
    return isRemoved(signOuts, person ?? []) ? undefined : { ...caller, expiresAt, sessionNames: [name] };
  }
}
