import type { ProviderFetchOptions } from './provider-fetch.ts';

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
