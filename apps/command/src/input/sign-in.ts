import { SESSION_MS_MAX } from '@reeve/console/session-lifetime';
import { quote, usageError } from '../cli-error.ts';
import { parseDuration } from './duration.ts';
import { optionValue } from './option-value.ts';
import { isSecureUrl } from './origin.ts';
import { readTextSync } from './text-input.ts';

/** Parser for an OpenID Connect issuer. It also accepts the URL of its discovery document. */
export const issuerUrl = optionValue((given) => {
  const text = given.trim().replace(/\/\.well-known\/openid-configuration\/?$/, '');
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && isSecureUrl(url) && url.href === url.origin + url.pathname) return url;
  throw usageError(
    'Invalid issuer',
    'Use a URL without credentials or a query, such as https://id.example.com/realms/staff. Plain http is allowed only for localhost.',
  );
});

/** Parser for the repeatable `--oidc-scopes` option. */
export function scopeList(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...text.split(/[\s,]+/).filter((scope) => scope !== '')];
}

export const sessionLifetime = optionValue((text) => {
  const ms = parseDuration(text);
  if (ms >= 1_000 && ms <= SESSION_MS_MAX) return ms;
  throw usageError(`Invalid session lifetime ${quote(text)}`, 'Use a duration from 1s to 7d, such as 8h.');
});

export const groupsSeparator = optionValue((text) => {
  if (/^[^\p{L}\p{N}\p{Cc}]$/u.test(text)) return text;
  throw usageError(`Invalid separator ${quote(text)}`, 'Use one character, such as "|".');
});

/** There is no option for the secret, because every user of the machine can read a command line. */
export function readClientSecret(env: NodeJS.ProcessEnv): string | undefined {
  const given = env.REEVE_OIDC_SECRET?.trim() || undefined;
  if (!given?.startsWith('@')) return given;
  if (given.startsWith('@@')) return given.slice(1);
  const secret = tryRead(given.slice(1));
  if (secret) return secret;
  // The value may be the secret itself, so the error does not quote it.
  throw usageError(
    `The file that REEVE_OIDC_SECRET names is ${secret === undefined ? 'missing or unreadable' : 'empty'}`,
    'If the secret itself starts with "@", write "@@".',
  );
}

function tryRead(file: string): string | undefined {
  try {
    return readTextSync(file).trim();
  } catch {
    return undefined;
  }
}

/** The settings for signing users in, under the names of their options. */
export interface SignInSettings {
  readonly publicUrl?: unknown;
  readonly behindProxy?: unknown;
  readonly userHeader?: unknown;
  readonly groupsHeader?: unknown;
  readonly groupsSeparator?: unknown;
  readonly grant?: readonly string[] | undefined;
  readonly oidcIssuer?: unknown;
  readonly oidcClient?: unknown;
  readonly oidcScopes?: unknown;
  readonly oidcGroupsClaim?: unknown;
  readonly oidcUserinfo?: unknown;
  readonly oidcCa?: unknown;
  readonly sessionLifetime?: unknown;
}

type Key = keyof SignInSettings;
/** A setting, the condition under which it is wrong, and why. */
type Rule = readonly [key: Key, isBroken: boolean, text: string];

const OIDC_KEYS = ['oidcClient', 'oidcScopes', 'oidcGroupsClaim', 'oidcUserinfo', 'oidcCa', 'sessionLifetime'] as const;

/**
 * Finds the settings that would be ignored or unsafe together.
 *
 * @param name formats a setting as a flag or as a key of a file
 */
export function findSignInConflicts(
  settings: SignInSettings,
  name: (key: Key) => string,
): readonly { readonly key: Key; readonly message: string }[] {
  const has = (key: Key) => settings[key] !== undefined;
  const requires = (needed: Key, keys: readonly Key[]) =>
    keys.map((key): Rule => [key, !has(needed), `requires ${name(needed)}`]);
  const namesGroups = settings.grant?.some((grant) => /^[\s"']*group\s*:/i.test(grant)) === true;
  const [isOidc, isProxied] = [has('oidcIssuer'), has('userHeader')];
  const rules: readonly Rule[] = [
    ...requires('oidcIssuer', OIDC_KEYS),
    ...(['oidcClient', 'publicUrl', 'grant'] as const).flatMap((needed) => requires(needed, ['oidcIssuer'])),
    // A load balancer that does not authenticate passes on whatever a client sends in these headers.
    ['userHeader', isOidc, `cannot be used with ${name('oidcIssuer')}`],
    ['groupsHeader', isOidc, `cannot be used with ${name('oidcIssuer')}`],
    ...requires('behindProxy', ['userHeader']),
    ...requires('userHeader', ['groupsHeader']),
    ...requires('groupsHeader', ['groupsSeparator']),
    ...requires('grant', ['userHeader']),
    ['grant', !isOidc && !isProxied, `requires ${name('oidcIssuer')} or ${name('userHeader')}`],
    [
      'grant',
      namesGroups && !isOidc && isProxied && !has('groupsHeader'),
      `names a group, which requires ${name('groupsHeader')}`,
    ],
  ];
  return rules
    .filter(([key, isBroken]) => has(key) && isBroken)
    .map(([key, , text]) => ({ key, message: `${name(key)} ${text}` }));
}
