import { type Logger, messageOf } from '@reeve/base';
import type { Caller } from '../caller.ts';
import type { Cookies } from '../cookies.ts';
import { SESSION_MS_MAX } from '../users/session-lifetime.ts';
import type { UserAccess } from '../users/user-access.ts';
import type { Provider } from './provider.ts';
import { type FinishedAttempt, SignInAttempts, type SignInRequest } from './sign-in-attempts.ts';
import { SignInError } from './sign-in-error.ts';

export const START_PATH = '/api/v1/oidc/start';
export const CALLBACK_PATH = '/api/v1/oidc/callback';

/** Marks a browser whose user has signed out. */
const SIGNED_OUT = 'out';
/** Limits the concurrent callbacks, because any unauthenticated client can make the console call the provider. */
const CALLBACKS_MAX = 100;

export interface OidcLoginOptions {
  readonly provider: Provider;
  readonly issuer: URL;
  readonly publicUrl: URL;
  readonly cookies: Cookies;
  readonly users: UserAccess;
}

/** Signs browsers in through an OpenID Connect provider. Each `cookies` is a list of `Set-Cookie` headers. */
export class OidcLogin {
  readonly issuer: URL;
  readonly publicUrl: URL;
  readonly #options: OidcLoginOptions;
  readonly #attempts: SignInAttempts;
  #callbacks = 0;

  constructor(options: OidcLoginOptions) {
    this.issuer = options.issuer;
    this.publicUrl = options.publicUrl;
    this.#options = options;
    this.#attempts = new SignInAttempts(options.cookies);
  }

  /** Reports an unusable provider. The console runs anyway. */
  async check(logger: Logger): Promise<void> {
    await this.#options.provider.check().catch((error: unknown) => {
      logger.warn(
        { event: 'console_provider_unusable', reason: messageOf(error) },
        'cannot use the identity provider; each sign-in tries again, and API keys and open sessions work',
      );
    });
  }

  /** @throws SignInError */
  async start(
    header: string,
    request: SignInRequest,
    now: number,
  ): Promise<{ readonly url: URL; readonly cookies: string[] }> {
    const { provider, cookies: jar } = this.#options;
    const { challenge, cookies } = this.#attempts.start(header, request, now);
    // After a sign-out, make the provider ask for credentials. Its own session would otherwise sign the next person in
    // as the previous one.
    const asksAgain = jar.readLax(header, SIGNED_OUT) !== undefined;
    return { url: await provider.buildUrl(challenge, { asksAgain, skipsGroups: request.skipsGroups }), cookies };
  }

  /** Finds the attempt of a callback. @throws SignInError `wrong_state` */
  resume(header: string, query: URLSearchParams, now: number): FinishedAttempt {
    return this.#attempts.finish(header, query.get('state') ?? '', now);
  }

  /**
   * Whether to start again without the `groups` scope. Keycloak lists the scopes of all its clients, and refuses one
   * that this client lacks. Its groups can come from a mapper that needs no scope.
   */
  isGroupsScopeRefused(query: URLSearchParams, { skipsGroups }: FinishedAttempt): boolean {
    return query.get('error') === 'invalid_scope' && this.#options.provider.addsGroupsScope && !skipsGroups;
  }

  /** @throws SignInError */
  async finish(
    query: URLSearchParams,
    { challenge }: FinishedAttempt,
  ): Promise<{ readonly caller: Caller; readonly cookies: string[] }> {
    const { provider, users, cookies } = this.#options;
    if (this.#callbacks >= CALLBACKS_MAX)
      throw new SignInError({ code: 'too_many_requests' }, 'Too many sign-ins are waiting for the identity provider.');
    this.#callbacks += 1;
    try {
      const { caller, cookie } = await users.startSession(await provider.redeem(query, challenge), Date.now());
      return { caller, cookies: [cookie, cookies.clearLax(SIGNED_OUT)] };
    } finally {
      this.#callbacks -= 1;
    }
  }

  /** A `Set-Cookie` header that makes the provider ask for credentials at the next sign-in. */
  get signedOutCookie(): string {
    return this.#options.cookies.issueLax(SIGNED_OUT, '1', SESSION_MS_MAX);
  }
}
