import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** Help text of `--allow-origin`. */
export const ALLOW_ORIGIN =
  'CORS origins that may call the HTTP API with their own API key, such as https://app.example.com';

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

const parseOrigin = optionValue((text) => {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isSafe = url?.protocol === 'https:' || (url?.protocol === 'http:' && LOOPBACK.test(url.hostname));
  if (url !== undefined && isSafe && url.href === `${url.origin}/`) return url.origin;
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
    'Use a URL without a path, such as https://reeve.example.com.',
  );
});
