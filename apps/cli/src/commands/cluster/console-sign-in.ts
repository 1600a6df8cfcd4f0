import { messageOf } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { repeatable } from '@reeve/command/input/option-value';
import { headerName, proxyAddress } from '@reeve/command/input/proxy';
import {
  findSignInConflicts,
  groupsSeparator,
  issuerUrl,
  readClientSecret,
  scopeList,
  sessionLifetime,
} from '@reeve/command/input/sign-in';
import { readPem } from '@reeve/command/input/tls-files';
import type { ConsoleOptions } from '@reeve/console';
import type { Command } from 'commander';

/** The parsed options of `withSignIn`. */
export interface RawSignIn {
  readonly publicUrl?: URL;
  readonly behindProxy?: readonly string[];
  readonly userHeader?: string;
  readonly groupsHeader?: string;
  readonly groupsSeparator?: string;
  readonly grant?: readonly string[];
  readonly oidcIssuer?: URL;
  readonly oidcClient?: string;
  readonly oidcScopes?: readonly string[];
  readonly oidcGroupsClaim?: string;
  readonly oidcUserinfo?: boolean;
  readonly oidcCa?: string;
  readonly sessionLifetime?: number;
  readonly links: boolean;
}

/** Adds the options of `reeve console` that say who may sign in, and with which rights. */
export function withSignIn(command: Command): Command {
  return command
    .option(
      '--grant <grant>',
      'Rights of users, such as "group:on-call=read,operate queues:mail", "email:ADDRESS=read" or "user:NAME=read"; can be repeated',
      repeatable(String),
    )
    .option('--oidc-issuer <url>', 'Sign users in through this OpenID Connect provider', issuerUrl)
    .option('--oidc-client <id>', 'Client id at the provider; its secret is $REEVE_OIDC_SECRET, which may be @FILE')
    .option(
      '--oidc-scopes <scopes>',
      'Scopes to request (default: openid email profile, and groups if offered)',
      scopeList,
    )
    .option('--oidc-groups-claim <name>', 'Claim with the groups, such as realm_access.roles (default: groups)')
    .option('--oidc-userinfo', 'Always query UserInfo (default: if the ID token lacks email_verified or the groups)')
    .option('--no-oidc-userinfo', 'Never query UserInfo')
    .option('--oidc-ca <file>', "CA certificates of the provider, PEM (default: the system's)")
    .option(
      '--session-lifetime <duration>',
      'Time until a user of the provider signs in again (default: 8h)',
      sessionLifetime,
    )
    .option(
      '--behind-proxy <addresses...>',
      'Addresses of a trusted proxy, which reports the addresses of clients in X-Forwarded-For',
      proxyAddress,
    )
    .option(
      '--user-header <name>',
      'Header in which the proxy sends the user that it has authenticated, such as X-Forwarded-Email',
      headerName,
    )
    .option('--groups-header <name>', 'Header in which the proxy sends groups, such as X-Forwarded-Groups', headerName)
    .option('--groups-separator <character>', 'Separator of those groups (default: a comma)', groupsSeparator)
    .option('--no-links', 'Refuse sign-in links, and end the sessions that began with one');
}

/** @throws CliError `usage` */
export async function parseSignIn(
  raw: RawSignIn,
): Promise<Pick<ConsoleOptions, 'proxy' | 'oidc' | 'grants' | 'links'>> {
  const [conflict] = findSignInConflicts(raw, (key) => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()}`);
  if (conflict !== undefined) throw usageError(conflict.message, 'Run "reeve console --help" for the options.');
  const { behindProxy: addresses, userHeader: header, groupsHeader, groupsSeparator: separator } = raw;
  const oidc = parseOidc(raw);
  const { parseGrant } = await import('@reeve/console/grants');
  try {
    return {
      proxy: addresses && { addresses, header, groupsHeader, groupsSeparator: separator },
      oidc,
      grants: raw.grant?.map(parseGrant),
      links: raw.links,
    };
  } catch (error) {
    throw usageError(messageOf(error));
  }
}

function parseOidc({ oidcIssuer: issuer, oidcClient = '', oidcCa, ...raw }: RawSignIn): ConsoleOptions['oidc'] {
  if (issuer === undefined) return undefined;
  const clientId = oidcClient.trim();
  if (clientId === '') throw usageError('--oidc-client is empty', 'Give the client id that the provider shows.');
  const ca = oidcCa === undefined ? undefined : readPem('--oidc-ca', oidcCa);
  if (ca?.includes('-----BEGIN CERTIFICATE-----') === false)
    throw usageError(`--oidc-ca ${oidcCa} holds no certificate in PEM format`);
  return {
    issuer,
    clientId,
    clientSecret: readClientSecret(process.env),
    ca,
    scopes: raw.oidcScopes,
    groupsClaim: raw.oidcGroupsClaim?.trim() || undefined,
    userInfo: raw.oidcUserinfo,
    sessionMs: raw.sessionLifetime,
  };
}
