import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { readTokenTaskId } from '@reeve/sdk/following';
import { ApiError } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { rememberCaller } from '../audit/audit.ts';
import { Networks } from '../http/networks.ts';
import { type Caller, narrowTo } from './caller.ts';
import { findClientAddress } from './client-address.ts';
import type { Cookies } from './cookies.ts';
import type { SignedIn } from './key-sessions.ts';
import { findLinkCaller, type KeySessions, type Principal } from './key-sessions.ts';
import { isLinkKey, type Redemption } from './links/links.ts';
import type { ProxyOptions } from './proxy-login.ts';
import type { Right } from './rights.ts';
import type { SignIn } from './set-up-sign-in.ts';

/** Host names that a web page cannot take over by DNS rebinding. */
const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|\[::1\])$/;
/** Wildcard listen addresses. */
export const WILDCARD_HOSTS: ReadonlySet<string> = new Set(['*', '::', '0.0.0.0']);
const BEARER = /^Bearer +(\S+)$/i;
const WRONG_KEYS_MAX = 10;
const MINUTE_MS = 60_000;

/** The parts of a request that authentication uses. */
export interface Request {
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  /** The peer's IP address. */
  readonly ip?: string;
}

/** Looks up API keys by secret or by cookie claim. */
interface Tokens {
  authenticateKey(key: string, now: number): Promise<Principal | undefined>;
  authenticateClaim(claim: string, now: number): Promise<Principal | undefined>;
}

export interface GuardOptions extends SignIn {
  readonly cookies: Cookies;
  readonly keySessions: KeySessions;
  /** Single-use sign-in links. Without them, the sessions of earlier links are also invalid. */
  readonly links?: { open(key: string, now: number): Promise<Redemption> } | undefined;
  readonly tokens?: Tokens;
  /** The listen address. */
  readonly host: string;
  /** The external URL, if it differs from the listen address. */
  readonly publicUrl?: URL | undefined;
  /** Origins whose pages may call the API with their own API key (CORS). */
  readonly allowOrigins?: readonly string[] | undefined;
  /** A trusted reverse proxy. */
  readonly proxy?: ProxyOptions | undefined;
  /** Accepts only API keys. A browser never sends one by itself, so any host name is safe. */
  readonly keysOnly?: boolean;
}

/**
 * Authenticates and authorizes requests. Reeve runs commands, and any web page or local user can reach localhost. So
 * every request needs credentials, and cookies are accepted only from the console's own pages.
 */
export class Guard {
  readonly #options: GuardOptions;
  readonly #proxies: Networks | undefined;
  #invalidKeyTimes: readonly number[] = [];

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#proxies = options.proxy && new Networks(options.proxy.addresses);
  }

  /** Guards against DNS rebinding. @throws ApiError `host_refused` for an unknown `Host` header */
  checkHost({ headers }: Request): void {
    const { host = '' } = headers;
    const name = host.replace(/:\d+$/, '').toLowerCase();
    if (this.#options.keysOnly === true || LOOPBACK.test(name) || this.#isKnownHost(name, headers)) return;
    const advice = 'If this address is correct, start the console with --public-url set to it.';
    throw new ApiError({ code: 'host_refused', advice }, `Unknown host name "${excerpt(host)}".`);
  }

  #isKnownHost(name: string, { authorization = '' }: IncomingHttpHeaders): boolean {
    const { host, publicUrl } = this.#options;
    const address = name.replace(/^\[(.*)\]$/, '$1');
    if (name === publicUrl?.hostname || address === host.toLowerCase()) return true;
    // DNS rebinding needs a name, so an IP address is safe.
    if (isIP(address) === 0 || LOOPBACK.test(host) || host === '::1') return false;
    // Browsers must use the public URL. A client with an API key, such as Prometheus, may address an instance directly.
    return BEARER.test(authorization) || (publicUrl === undefined && WILDCARD_HOSTS.has(host));
  }

  /** Guards against cross-site requests. @throws ApiError `other_origin` */
  checkOrigin({ headers }: Request): void {
    const { host = '', origin } = headers;
    const site = headers['sec-fetch-site'];
    // "none" is a typed URL. "same-site" is not enough, because it includes every other port of localhost.
    const isSameOrigin =
      site === undefined
        ? origin === undefined || this.#isOwnOrigin(origin, host)
        : site === 'same-origin' || site === 'none';
    if (isSameOrigin) return;
    const advice = 'To allow it, start the console with --allow-origin set to the origin of the page.';
    throw new ApiError({ code: 'other_origin', advice }, 'Cross-origin requests are not allowed.');
  }

  /** Returns the origin of an allowed cross-origin request. */
  otherOrigin({ headers: { origin, host = '' } }: Request): string | undefined {
    const isAllowed = origin !== undefined && this.#options.allowOrigins?.includes(origin) === true;
    return isAllowed && !this.#isOwnOrigin(origin, host) ? origin : undefined;
  }

  /** A proxy may replace the `Host` header, as nginx does by default. */
  #isOwnOrigin(origin: string, host: string): boolean {
    return [`http://${host}`, `https://${host}`, this.#options.publicUrl?.origin].includes(origin);
  }

  get acceptsLinks(): boolean {
    return this.#options.links !== undefined;
  }

  /** Returns the caller, restricted to the queues in which it holds the right. @throws ApiError `not_allowed`, or as `identify` */
  async admit(request: Request, may: Right, now: number): Promise<Caller> {
    return narrowTo(await this.identify(request, now), may);
  }

  /** @throws ApiError `no_key`, `other_origin` or `too_many_requests` */
  async identify(request: Request, now: number): Promise<Caller> {
    this.checkHost(request);
    if (this.otherOrigin(request) === undefined) this.checkOrigin(request);
    const caller = { ...(await this.#authenticate(request, now)), address: this.findAddress(request) };
    rememberCaller(request, caller);
    return caller;
  }

  /** Returns the client's IP address. */
  findAddress(request: Request): string {
    return findClientAddress(request, this.#proxies);
  }

  /** Exchanges a link key or API key for a session cookie. @throws ApiError as for `admit` */
  async enter(request: Request, key: string, now: number): Promise<SignedIn> {
    this.checkOrigin(request);
    const check = () => (isLinkKey(key) ? this.#openLink(key, now) : this.#authenticateKey(key, now));
    const { caller, cookie } = await this.#options.keySessions.start(check, now);
    return { caller: { ...caller, address: this.findAddress(request) }, cookie };
  }

  /** Signs the user of a proxy in again after a sign-out. @throws ApiError as for `identify` */
  async enterThroughProxy(request: Request, now: number): Promise<SignedIn> {
    const { proxyLogin, users } = this.#options;
    const user = proxyLogin?.readUser(request);
    if (user === undefined || users === undefined) throw this.#unauthenticated('No key was sent.');
    const cookie = await users.startProxied(user);
    const { method, headers, ip = '' } = request;
    return { caller: await this.identify({ method, headers: { ...headers, cookie }, ip }, now), cookie };
  }

  /** A `Set-Cookie` header that ends the session. */
  get noCookie(): string {
    return this.#options.cookies.clear();
  }

  async #openLink(key: string, now: number): Promise<Principal> {
    const opened = await this.#options.links?.open(key, now);
    if (opened === undefined) throw this.#unauthenticated('Sign-in links are switched off on this console.');
    const holder = opened.is === 'open' ? findLinkCaller(opened.kind, opened.owner) : undefined;
    if (holder !== undefined) return holder;
    if (opened.is === 'used')
      throw this.#unauthenticated('This link has already been used. Each link signs in one browser.');
    if (opened.is === 'over') throw this.#unauthenticated('This link has expired. Links are valid for 24 hours.');
    throw this.#invalidKeyError(now);
  }

  async #authenticateKey(key: string, now: number): Promise<Principal> {
    if (isLinkKey(key)) {
      const advice = 'Create an API key with "reeve token create".';
      throw new ApiError({ code: 'no_key', advice }, 'This is the key of a sign-in link, not an API key.');
    }
    if (readTokenTaskId(key) !== undefined) {
      const advice = 'A task token works only on the routes under /api/v1/browser.';
      throw new ApiError({ code: 'no_key', advice }, 'This is a task token, not an API key.');
    }
    const holder = await this.#options.tokens?.authenticateKey(key, now);
    if (holder === undefined) throw this.#invalidKeyError(now);
    return holder;
  }

  #invalidKeyError(now: number): ApiError {
    this.#invalidKeyTimes = [...this.#invalidKeyTimes.filter((at) => at > now - MINUTE_MS), now].slice(
      -WRONG_KEYS_MAX - 1,
    );
    if (this.#invalidKeyTimes.length > WRONG_KEYS_MAX)
      return new ApiError(
        { code: 'too_many_requests', retryAfter: 60 },
        'Too many invalid keys. Try again in a minute.',
      );
    return this.#unauthenticated('The key is invalid, expired or revoked.');
  }

  async #authenticate(request: Request, now: number): Promise<Caller> {
    const { authorization, cookie = '' } = request.headers;
    const key = readBearer(request.headers);
    if (key !== undefined) return (await this.#authenticateKey(key, now)).caller;
    if (this.#options.keysOnly === true)
      throw new ApiError({ code: 'no_key', advice: 'Send "Authorization: Bearer KEY".' }, 'No API key was sent.');
    const user = this.#options.proxyLogin?.readUser(request);
    // A proxy may forward its own `Authorization` header.
    if (authorization !== undefined && user === undefined)
      throw this.#unauthenticated('Unsupported authorization scheme. Use "Authorization: Bearer KEY".');
    // Browsers attach cookies automatically, so accept them only from the console's own pages.
    if (this.otherOrigin(request) !== undefined)
      throw this.#unauthenticated('A cross-origin request requires an API key.');
    const { users } = this.#options;
    const link = await this.#authenticateCookie(cookie, now);
    const known = user
      ? await users?.authenticateProxied(user, { cookie, link, now })
      : (link ?? (await users?.authenticateSession(cookie, now)));
    if (known === 'signed_out') throw this.#unauthenticated('This user was signed out.');
    if (known === 'removed') throw this.#unauthenticated('An administrator has removed this user.');
    if (known === undefined) throw this.#unauthenticated('No API key was sent, or the session has ended.');
    this.#checkCsrf(request);
    return known;
  }

  /** Returns the caller of a session that began with a link or an API key. */
  #authenticateCookie(cookie: string, now: number): Promise<Caller | undefined> {
    const { keySessions, tokens } = this.#options;
    return keySessions.authenticate(
      cookie,
      async (claim, person) => {
        const link = findLinkCaller(claim, person);
        if (link === undefined) return tokens?.authenticateClaim(claim, now);
        return this.acceptsLinks ? link : undefined;
      },
      now,
    );
  }

  #unauthenticated(message: string): ApiError {
    const usesLinks = this.acceptsLinks && this.#options.oidc === undefined;
    const browser = usesLinks ? 'open the link from "reeve console link"' : 'open the console and sign in';
    const advice = `In a browser, ${browser}. In an application, send "Authorization: Bearer KEY".`;
    return new ApiError({ code: 'no_key', advice }, message);
  }

  /** CSRF check: a write with a cookie must show that it comes from the console's own page. */
  #checkCsrf({ method, headers }: Request): void {
    const isRead = method === 'GET' || method === 'HEAD';
    if (isRead || headers['sec-fetch-site'] === 'same-origin') return;
    if (headers['sec-fetch-site'] === undefined && headers.origin !== undefined) return;
    throw new ApiError(
      { code: 'other_origin' },
      'A write with a session cookie requires an Origin or Sec-Fetch-Site header from the console.',
    );
  }
}

/** Returns the API key or task token of a request. */
export function readBearer({ authorization = '' }: IncomingHttpHeaders): string | undefined {
  return BEARER.exec(authorization)?.[1];
}
