import { invariant, type Logger } from '@reeve/base';
import type { Cookies } from './cookies.ts';
import { CALLBACK_PATH, OidcLogin } from './oidc/oidc-login.ts';
import type { OidcOptions } from './oidc/provider.ts';
import { ProxyLogin, type ProxyOptions } from './proxy-login.ts';
import { GrantList } from './users/grant-list.ts';
import type { Grant } from './users/grants.ts';
import { SESSION_MS } from './users/session-lifetime.ts';
import { UserAccess } from './users/user-access.ts';
import type { Directory } from './users/user-directory.ts';

export interface SignInOptions {
  readonly namespace?: string | undefined;
  /** The external URL, when the console is behind a proxy or a port mapping. */
  readonly publicUrl?: URL | undefined;
  /** A trusted reverse proxy. */
  readonly proxy?: ProxyOptions | undefined;
  /** Requires `publicUrl` and `grants`. */
  readonly oidc?: OidcOptions | undefined;
  /** The rights of users. A user without a matching grant has no access. */
  readonly grants?: readonly Grant[] | undefined;
  readonly logger: Logger;
}

/** The ways in which users sign in. Empty if there are only API keys and links. */
export interface SignIn {
  readonly users?: UserAccess | undefined;
  readonly proxyLogin?: ProxyLogin | undefined;
  readonly oidc?: OidcLogin | undefined;
}

export async function setUpSignIn(directory: Directory, cookies: Cookies, options: SignInOptions): Promise<SignIn> {
  const { namespace = 'default', publicUrl, proxy, oidc, logger } = options;
  if (oidc === undefined && proxy?.header === undefined) return {};
  const grants = new GrantList(options.grants ?? [], namespace);
  if (grants.isEmpty)
    logger.warn({ event: 'console_no_grants', namespace }, 'no grant applies in this namespace, so no user has access');
  const sessions = oidc && {
    audience: JSON.stringify([oidc.issuer.href.replace(/\/$/, ''), oidc.clientId, namespace]),
    lifetimeMs: oidc.sessionMs ?? SESSION_MS,
  };
  const users = new UserAccess({ cookies, directory, grants, sessions });
  if (oidc === undefined) return { users, proxyLogin: proxy && new ProxyLogin(proxy, grants.groups) };
  invariant(publicUrl !== undefined, 'OpenID Connect has a public URL');
  // Imported lazily, so that consoles without OpenID Connect do not load its library.
  const { Provider } = await import('./oidc/provider.ts');
  const redirectUri = `${publicUrl.origin}${CALLBACK_PATH}`;
  const provider = new Provider({ ...oidc, redirectUri, needsGroups: grants.groups.size > 0 });
  const login = new OidcLogin({ provider, issuer: oidc.issuer, publicUrl, cookies, users });
  void login.check(logger);
  return { users, oidc: login };
}
