import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** Help text of `--allow-origin`. */
export const ALLOW_ORIGIN =
  'CORS origins that may call the HTTP API with their own API key, such as https://app.example.com';

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** Whether nobody on the network can read or change the requests to a URL. */
export function isSecureUrl({ protocol, hostname }: URL): boolean {
  return protocol === 'https:' || (protocol === 'http:' && LOOPBACK.test(hostname));
}

const parseOrigin = optionValue((text) => {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && isSecureUrl(url) && url.href === `${url.origin}/`) return url.origin;
  throw usageError(
    `Invalid origin ${quote(text)}`,
    'Example: https://app.example.com. Plain http is allowed only for localhost.',
  );
});

/** Parser for the repeatable `--allow-origin` option. */
export function allowedOrigin(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, parseOrigin(text)];
}

/** Parser for the external URL of a console. */
export const publicUrl = optionValue((text) => {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.pathname === '/') return url;
  throw usageError(
    `Invalid console URL ${quote(text)}`,
    'The console needs a host name or port of its own. Use a URL without a path, such as https://reeve.example.com.',
  );
});
