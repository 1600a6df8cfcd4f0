import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { readTokenTaskId } from '@reeve/sdk/following';
import { ApiError } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import { Networks } from '../http/networks.ts';
import { type Caller, narrowTo } from './caller.ts';
import { findClientAddress } from './client-address.ts';
import { type Cookies, findLinkCaller, type Principal } from './cookies.ts';
import { isLinkKey, type Redemption } from './links/links.ts';
import { ProxyLogin, type ProxyOptions } from './proxy-login.ts';
import { mergeRights, READ_ONLY_RIGHTS, type Right, toRights } from './rights.ts';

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

export interface GuardOptions {
  readonly cookies: Cookies;
  /** Single-use sign-in links. */
  readonly links?: { open(key: string, now: number): Promise<Redemption> };
  readonly tokens?: Tokens;
  /** The listen address. */
  readonly host: string;
  /** The external URL, if it differs from the listen address. */
  readonly publicUrl?: URL | undefined;
  /** Origins whose pages may call the API with their own API key (CORS). */
  readonly allowOrigins?: readonly string[] | undefined;
  /** An authenticating reverse proxy. */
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
  readonly #proxyLogin: ProxyLogin | undefined;
  readonly #proxies: Networks | undefined;
  #invalidKeyTimes: readonly number[] = [];

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#proxyLogin = options.proxy && new ProxyLogin(options.proxy);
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

  /** @throws ApiError `no_key`, `not_allowed`, `other_origin` or `too_many_requests` */
  async admit(request: Request, may: Right, now: number): Promise<Caller> {
    this.checkHost(request);
    if (this.otherOrigin(request) === undefined) this.checkOrigin(request);
    const caller = await this.#authenticate(request, now);
    return narrowTo({ ...caller, address: this.findAddress(request) }, may);
  }

  /** Returns the client's IP address. */
  findAddress(request: Request): string {
    return findClientAddress(request, this.#proxies);
  }

  /** Exchanges a link key or API key for a session cookie. @throws ApiError as for `admit` */
  async enter(
    request: Request,
    key: string,
    now: number,
  ): Promise<{ readonly caller: Caller; readonly cookie: string }> {
    this.checkOrigin(request);
    const holder = isLinkKey(key) ? await this.#openLink(key, now) : await this.#authenticateKey(key, now);
    return {
      caller: { ...holder.caller, address: this.findAddress(request) },
      cookie: this.#options.cookies.issue(holder, now),
    };
  }

  /** A `Set-Cookie` header that ends the session. */
  get noCookie(): string {
    return this.#options.cookies.clear();
  }

  async #openLink(key: string, now: number): Promise<Principal> {
    const opened = (await this.#options.links?.open(key, now)) ?? { is: 'unknown' };
    const holder = opened.is === 'open' ? findLinkCaller(opened.kind) : undefined;
    if (holder !== undefined) return holder;
    if (opened.is === 'used') throw unauthenticated('This link has already been used. Each link signs in one browser.');
    if (opened.is === 'over') throw unauthenticated('This link has expired. Links are valid for 24 hours.');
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
    return unauthenticated('The key is invalid, expired or revoked.');
  }

  async #authenticate(request: Request, now: number): Promise<Caller> {
    const { authorization, cookie = '' } = request.headers;
    const key = readBearer(request.headers);
    if (key !== undefined) return (await this.#authenticateKey(key, now)).caller;
    if (this.#options.keysOnly === true)
      throw new ApiError({ code: 'no_key', advice: 'Send "Authorization: Bearer KEY".' }, 'No API key was sent.');
    const user = this.#proxyLogin?.readUser(request);
    // A proxy may forward its own `Authorization` header.
    if (authorization !== undefined && user === undefined)
      throw unauthenticated('Unsupported authorization scheme. Use "Authorization: Bearer KEY".');
    // Browsers attach cookies automatically, so accept them only from the console's own pages.
    if (this.otherOrigin(request) !== undefined) throw unauthenticated('A cross-origin request requires an API key.');
    const { cookies, tokens } = this.#options;
    const claimed = cookies.readClaim(cookie, now);
    const holder = claimed && (findLinkCaller(claimed.claim) ?? (await tokens?.authenticateClaim(claimed.claim, now)));
    const caller = claimed && holder && { ...holder.caller, expiresAt: claimed.until };
    const known = user === undefined ? caller : asProxyUser(user, caller);
    if (known === undefined) throw unauthenticated('No API key was sent, or the session has expired.');
    this.#checkCsrf(request);
    return known;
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

/** A user authenticated by the proxy has read access. A session cookie adds its rights, under the user's name. */
function asProxyUser(name: string, caller: Caller | undefined): Caller {
  const rights = mergeRights([toRights(READ_ONLY_RIGHTS), caller?.rights ?? {}]);
  return { ...caller, kind: 'user', id: `proxy:${name}`, name, rights };
}

function unauthenticated(message: string): ApiError {
  const advice =
    'In a browser, open the link from "reeve console link". In an application, send "Authorization: Bearer KEY".';
  return new ApiError({ code: 'no_key', advice }, message);
}
