import { createHmac, timingSafeEqual } from 'node:crypto';
import { type Caller, LINK_USER_NAME } from './caller.ts';
import type { LinkKind } from './links/links.ts';
import { READ_ONLY_RIGHTS, RIGHTS, toRights } from './rights.ts';

/** Lifetime of a session cookie. */
const COOKIE_MS = 30 * 24 * 3_600_000;
/** The callers for link sessions, by cookie claim. The names are stored in the audit log. */
const LINK_CALLERS: Readonly<Record<LinkKind, Caller>> = {
  read: { kind: 'link', id: 'a visitor', name: 'a visitor', rights: toRights(READ_ONLY_RIGHTS) },
  operate: { kind: 'link', id: LINK_USER_NAME, name: LINK_USER_NAME, rights: toRights(RIGHTS) },
};

/** An authenticated caller and its cookie claim. */
export interface Principal {
  readonly caller: Caller;
  /** Identifies the caller in a cookie without revealing the key. Letters and digits only. */
  readonly claim: string;
}

export function findLinkCaller(kind: string): Principal | undefined {
  return Object.hasOwn(LINK_CALLERS, kind) ? { caller: LINK_CALLERS[kind as LinkKind], claim: kind } : undefined;
}

/**
 * Cookie name prefix and attributes. Browsers accept a `__Host-` cookie only from this exact host over TLS, so neither
 * a sibling subdomain nor a network attacker can replace it.
 */
const KINDS = {
  tls: { prefix: '__Host-', attributes: 'Path=/; Secure; HttpOnly; SameSite=Strict' },
  plain: { prefix: '', attributes: 'Path=/api/v1; HttpOnly; SameSite=Strict' },
} as const;

/** Issues and verifies signed session cookies. */
export class Cookies {
  readonly #secret: Buffer;
  readonly #attributes: string;
  /** Cookies are not scoped by port, so each console on a machine needs its own cookie name. */
  readonly #name: string;

  constructor(secret: Buffer, transport: keyof typeof KINDS) {
    const { prefix, attributes } = KINDS[transport];
    this.#secret = secret;
    this.#attributes = attributes;
    this.#name = `${prefix}reeve-${this.#sign('name').replaceAll(/\W/g, '').slice(0, 8)}`;
  }

  /** Returns a `Set-Cookie` header that starts a session. */
  issue({ claim, caller }: Principal, now: number): string {
    const until = Math.min(now + COOKIE_MS, caller.expiresAt ?? Number.POSITIVE_INFINITY);
    const text = `${claim}.${until}`;
    return this.#header(`${text}.${this.#sign(`cookie ${text}`)}`, Math.floor((until - now) / 1_000));
  }

  /** Returns a `Set-Cookie` header that ends the session. */
  clear(): string {
    return this.#header('', 0);
  }

  #header(value: string, maxAgeS: number): string {
    return `${this.#name}=${value}; ${this.#attributes}; Max-Age=${maxAgeS}`;
  }

  /** Returns the claim of a valid, unexpired session cookie in a `Cookie` header. */
  readClaim(cookies: string, now: number): { readonly claim: string; readonly until: number } | undefined {
    const [claim = '', until = '', signature = ''] = readCookie(cookies, this.#name).split('.');
    const isValid = isSame(signature, this.#sign(`cookie ${claim}.${until}`)) && Number(until) > now;
    return isValid ? { claim, until: Number(until) } : undefined;
  }

  #sign(text: string): string {
    return createHmac('sha256', this.#secret).update(text).digest('base64url');
  }
}

function readCookie(cookies: string, name: string): string {
  const found = cookies.split(';').find((cookie) => cookie.trim().startsWith(`${name}=`));
  return found === undefined ? '' : found.trim().slice(name.length + 1);
}

/** Compares in constant time. */
function isSame(given: string, wanted: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(wanted)];
  return a.length === b.length && timingSafeEqual(a, b);
}
