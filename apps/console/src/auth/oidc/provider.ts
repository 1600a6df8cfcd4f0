import { messageOf } from '@reeve/base';
import * as oidc from 'openid-client';
import { excerpt } from '../../api/excerpt.ts';
import type { User } from '../users/user.ts';
import { type Claims, isGoogleIssuer, readUser } from './claims.ts';
import type { ProviderFetchOptions } from './provider-fetch.ts';
import { createProviderFetch } from './provider-fetch.ts';
import { SignInError } from './sign-in-error.ts';

/** An OpenID Connect provider, and the console's client there. */
export interface OidcOptions extends ProviderFetchOptions {
  readonly issuer: URL;
  readonly clientId: string;
  /** Absent for a public client. */
  readonly clientSecret?: string | undefined;
  /** Default: `openid`, `email`, `profile`, and `groups` if a grant needs it and the provider lists it. */
  readonly scopes?: readonly string[] | undefined;
  /** Default: `groups`. */
  readonly groupsClaim?: string | undefined;
  /** Whether to query UserInfo. Default: if the ID token lacks `email_verified` or the groups. */
  readonly userInfo?: boolean | undefined;
  /** The lifetime of a session. Default: 8 hours. */
  readonly sessionMs?: number | undefined;
}

/** Sign-ins within this time share one discovery, or its failure. */
const DISCOVERY_MS = 1_000;
const SCOPES = ['openid', 'email', 'profile'];

/** The secrets that tie a provider's response to the browser that asked for it. */
export interface Challenge {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

export interface AuthorizationOptions {
  /** Whether the provider must not reuse its own session without asking the user. */
  readonly asksAgain: boolean;
  /** Whether to leave out the `groups` scope that the console adds by default. */
  readonly skipsGroups: boolean;
}

export interface ProviderOptions extends OidcOptions {
  readonly redirectUri: string;
  /** Whether any grant names a group. */
  readonly needsGroups: boolean;
}

/**
 * The authorization code flow with PKCE. Each sign-in fetches the provider's metadata and keys anew, so an outage is
 * reported before the browser leaves, and a rotated key works at once.
 */
export class Provider {
  readonly #options: ProviderOptions;
  readonly #fetch: oidc.CustomFetch;
  #discovery: { readonly metadata: Promise<oidc.ServerMetadata>; until: number } | undefined;

  constructor(options: ProviderOptions) {
    this.#options = options;
    this.#fetch = createProviderFetch(options);
  }

  /** @throws SignInError if the provider is unusable */
  async check(): Promise<void> {
    await this.#explaining(() => this.#discover());
  }

  /** Whether the console asks for the `groups` scope on its own, if the provider lists it. */
  get addsGroupsScope(): boolean {
    return this.#options.needsGroups && this.#options.scopes === undefined;
  }

  /** Returns the address of the provider's sign-in page. @throws SignInError */
  buildUrl({ state, nonce, verifier }: Challenge, { asksAgain, skipsGroups }: AuthorizationOptions): Promise<URL> {
    return this.#explaining(async () => {
      const metadata = await this.#discover();
      // Some providers reject a scope that they do not know.
      const hasGroups = this.addsGroupsScope && !skipsGroups && metadata.scopes_supported?.includes('groups') === true;
      const { redirectUri, scopes = hasGroups ? [...SCOPES, 'groups'] : SCOPES } = this.#options;
      return oidc.buildAuthorizationUrl(this.#configure(metadata, oidc.None()), {
        redirect_uri: redirectUri,
        scope: [...new Set(['openid', ...scopes])].join(' '),
        state,
        nonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        // Google does not have `login`.
        ...(asksAgain && { prompt: isGoogleIssuer(metadata.issuer) ? 'select_account' : 'login' }),
      });
    });
  }

  /** Redeems the code in the query of the callback. @throws SignInError */
  redeem(query: URLSearchParams, challenge: Challenge): Promise<User> {
    return this.#explaining(async () => {
      const { redirectUri, groupsClaim = 'groups', needsGroups, userInfo } = this.#options;
      const metadata = await this.#discover();
      const { configuration, tokens } = await this.#exchange(metadata, new URL(`${redirectUri}?${query}`), challenge);
      const claims = tokens.claims() as Claims;
      const user = readUser([claims], groupsClaim);
      const isIncomplete =
        claims.email_verified === undefined || (needsGroups && user.gaps?.includes('groups_missing'));
      if (!(userInfo ?? (isIncomplete && metadata.userinfo_endpoint !== undefined))) return user;
      const more = await oidc
        .fetchUserInfo(configuration, tokens.access_token, user.subject)
        .catch((error: unknown) => {
          const message = `The provider's UserInfo is unusable (${messageOf(error)}). To rely on the ID token, set --no-oidc-userinfo.`;
          throw findSignInError(error) ?? new SignInError({ code: 'provider_error' }, message);
        });
      return readUser([claims, more], groupsClaim);
    });
  }

  /** The metadata does not say which way of sending the secret is registered for this client, so try each. */
  async #exchange(metadata: oidc.ServerMetadata, url: URL, { state, nonce, verifier }: Challenge) {
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier, idTokenExpected: true };
    const exchange = async (authentication: oidc.ClientAuth) => {
      const configuration = this.#configure(metadata, authentication);
      return { configuration, tokens: await oidc.authorizationCodeGrant(configuration, url, checks) };
    };
    const { clientSecret: secret } = this.#options;
    if (secret === undefined) return exchange(oidc.None());
    const methods = metadata.token_endpoint_auth_methods_supported ?? [];
    if (!methods.includes('client_secret_post')) return exchange(sendAsBasic(secret));
    if (!methods.includes('client_secret_basic')) return exchange(oidc.ClientSecretPost(secret));
    return exchange(sendAsBasic(secret)).catch((error: unknown) => {
      if (!isClientRejected(error)) throw error;
      return exchange(oidc.ClientSecretPost(secret));
    });
  }

  #configure(metadata: oidc.ServerMetadata, authentication: oidc.ClientAuth): oidc.Configuration {
    const configuration = new oidc.Configuration(metadata, this.#options.clientId, undefined, authentication);
    configuration[oidc.customFetch] = this.#fetch;
    for (const extend of [...this.#extensions, oidc.enableNonRepudiationChecks]) extend(configuration);
    return configuration;
  }

  get #extensions() {
    return this.#options.issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [];
  }

  #discover(): Promise<oidc.ServerMetadata> {
    if (this.#discovery !== undefined && Date.now() < this.#discovery.until) return this.#discovery.metadata;
    const metadata = this.#fetchMetadata().finally(() => {
      discovery.until = Date.now() + DISCOVERY_MS;
    });
    const discovery = { metadata, until: Number.POSITIVE_INFINITY };
    this.#discovery = discovery;
    return metadata;
  }

  async #fetchMetadata(): Promise<oidc.ServerMetadata> {
    const { issuer, clientId } = this.#options;
    // Pass the document's own URL, so that the library skips its issuer check, which fails on a trailing slash. It is
    // done below.
    const url = new URL(`${trimSlash(issuer.href)}/.well-known/openid-configuration`);
    const options = { [oidc.customFetch]: this.#fetch, execute: this.#extensions };
    const found = await oidc.discovery(url, clientId, undefined, oidc.None(), options).catch((error: unknown) => {
      const message = `${url} is not an OpenID Connect discovery document. Check --oidc-issuer.`;
      throw findSignInError(error) ?? new SignInError({ code: 'provider_error' }, message);
    });
    const metadata: oidc.ServerMetadata = structuredClone({ ...found.serverMetadata(), supportsPKCE: undefined });
    if (URL.canParse(metadata.issuer) && trimSlash(new URL(metadata.issuer).href) === trimSlash(issuer.href))
      return metadata;
    // Microsoft Entra has this placeholder at its addresses for all tenants.
    const advice = metadata.issuer.includes('{tenantid}') ? ' Use that address with the id of your tenant.' : '';
    const message = `The identity provider calls itself "${excerpt(metadata.issuer)}", but --oidc-issuer is ${issuer}.${advice}`;
    throw new SignInError({ code: 'provider_error' }, message);
  }

  async #explaining<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const { clientSecret: secret } = this.#options;
      // A provider may quote the request in its error.
      const hide = (text: string) =>
        excerpt(secret ? text.replaceAll(secret, '***').replaceAll(encodeURIComponent(secret), '***') : text);
      throw findSignInError(error) ?? explain(error, hide);
    }
  }
}

/**
 * Replaces the library's Basic authentication, which also escapes `-`, `_` and `.`. Providers that do not decode the
 * credentials reject those escapes.
 */
function sendAsBasic(secret: string): oidc.ClientAuth {
  return (_server, { client_id: id }, _body, headers) =>
    headers.set('authorization', `Basic ${btoa(`${encodeURIComponent(id)}:${encodeURIComponent(secret)}`)}`);
}

function isClientRejected(error: unknown): boolean {
  if (error instanceof oidc.ResponseBodyError) return ['invalid_client', 'unauthorized_client'].includes(error.error);
  const response = error instanceof Error && 'response' in error ? error.response : (error as Error).cause;
  return response instanceof Response && [401, 403].includes(response.status);
}

function findSignInError(error: unknown): SignInError | undefined {
  if (error instanceof SignInError) return error;
  return error instanceof Error ? findSignInError(error.cause) : undefined;
}

function explain(error: unknown, quote: (text: string) => string): SignInError {
  const isAnswer = error instanceof oidc.AuthorizationResponseError || error instanceof oidc.ResponseBodyError;
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  const reason = quote(isAnswer ? [error.error, error.error_description].filter(Boolean).join(': ') : messageOf(cause));
  if (isAnswer && error.error === 'invalid_scope') {
    const message = `The identity provider refused the scopes (${reason}). Allow them for the client, or set --oidc-scopes.`;
    return new SignInError({ code: 'provider_error' }, message);
  }
  if (error instanceof oidc.AuthorizationResponseError)
    return new SignInError({ code: 'provider_refused' }, `The identity provider refused the sign-in (${reason}).`);
  if (isClientRejected(error)) {
    const message = `The identity provider rejected the console (${reason}). Check --oidc-client and REEVE_OIDC_SECRET.`;
    return new SignInError({ code: 'provider_error' }, message);
  }
  if (isAnswer)
    return new SignInError({ code: 'provider_error' }, `The identity provider rejected the code (${reason}).`);
  const advice = /"(exp|nbf|iat)"/.test(reason) ? ' Check the clocks of the console and the provider.' : '';
  return new SignInError(
    { code: 'invalid_token' },
    `The identity provider's response is invalid (${reason}).${advice}`,
  );
}

function trimSlash(url: string): string {
  return url.replace(/\/$/, '');
}
