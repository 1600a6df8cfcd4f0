import { randomBytes } from 'node:crypto';
import { excerpt } from '../../api/excerpt.ts';
import type { Cookies } from '../cookies.ts';
import type { Challenge } from './provider.ts';
import { SignInError } from './sign-in-error.ts';

/** Time to sign in at the provider. */
const ATTEMPT_MS = 30 * 60_000;
const PATH_LENGTH_MAX = 1_500;
/** Proxies refuse a `Cookie` header of 8 KiB. */
const PENDING_LENGTH_MAX = 4_000;
const PREFIX = 'in-';
const ID_LENGTH = 8;
const BASE = 'http://console.invalid';

/** What a sign-in remembers while the browser is at the provider. */
export interface SignInRequest {
  /** Where the user wants to go. */
  readonly path: string;
  /** Whether the provider has refused the `groups` scope in an earlier attempt. */
  readonly skipsGroups: boolean;
}

export interface FinishedAttempt extends SignInRequest {
  readonly challenge: Challenge;
  /** A `Set-Cookie` header that removes the attempt. */
  readonly cookie: string;
}

/**
 * Keeps each unfinished sign-in in a cookie of its own, so that tabs do not disturb each other, and any console with
 * the same secret can finish it.
 */
export class SignInAttempts {
  readonly #cookies: Cookies;

  constructor(cookies: Cookies) {
    this.#cookies = cookies;
  }

  /** Returns `Set-Cookie` headers, which also drop the oldest attempts if there are too many. */
  start(
    header: string,
    { path, skipsGroups }: SignInRequest,
    now: number,
  ): { readonly challenge: Challenge; readonly cookies: string[] } {
    const seed = randomBytes(16).toString('base64url');
    const challenge = this.#derive(seed);
    const text = `${seed}.${now + ATTEMPT_MS}.${Buffer.from(path).toString('base64url')}.${Number(skipsGroups)}`;
    const cookie = this.#cookies.issueLax(toName(challenge.state), text, ATTEMPT_MS);
    let length = cookie.length;
    // Browsers send the oldest cookie first.
    const surplus = this.#cookies
      .listLax(header, PREFIX)
      .toReversed()
      .filter((pending) => {
        length += pending.length;
        return length > PENDING_LENGTH_MAX;
      });
    return { challenge, cookies: [cookie, ...surplus.map(({ name }) => this.#cookies.clearLax(name))] };
  }

  /** Finds the attempt that a callback belongs to. @throws SignInError `wrong_state` */
  finish(header: string, state: string, now: number): FinishedAttempt {
    const [seed = '', until, path = '', skips] = this.#cookies.readLax(header, toName(state))?.split('.') ?? [];
    const challenge = this.#derive(seed);
    if (Number(until) > now && challenge.state === state) {
      const cookie = this.#cookies.clearLax(toName(state));
      return { challenge, path: Buffer.from(path, 'base64url').toString(), skipsGroups: skips === '1', cookie };
    }
    throw new SignInError(
      { code: 'wrong_state' },
      'This sign-in has expired, was already used, or began in another browser. If that keeps happening, allow cookies, and check that all consoles share --key-file or --shared-key.',
    );
  }

  #derive(seed: string): Challenge {
    const derive = (purpose: string) => this.#cookies.sign(`sign-in ${purpose} ${seed}`);
    return { state: derive('state'), nonce: derive('nonce'), verifier: derive('verifier') };
  }
}

function toName(state: string): string {
  return `${PREFIX}${state.slice(0, ID_LENGTH)}`;
}

/** Returns the path, query and fragment to open after a sign-in. @throws SignInError `foreign_return` */
export function parseReturnPath(given: string): string {
  const url = given.startsWith('/') && URL.canParse(given, BASE) ? new URL(given, BASE) : undefined;
  // "/.//host" resolves to a local path that a browser would read as another host.
  if (url?.origin !== BASE || url.pathname.startsWith('//')) {
    const message = `The return address "${excerpt(given)}" is not a path of this console, such as /tasks.`;
    throw new SignInError({ code: 'foreign_return' }, message);
  }
  // Returning to the sign-in would loop.
  if (url.pathname.startsWith('/api/v1/oidc/')) return '/';
  const candidates = [url.pathname + url.search + url.hash, url.pathname];
  return candidates.find((path) => path.length <= PATH_LENGTH_MAX) ?? '/';
}
