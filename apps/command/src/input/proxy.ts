import { quote, usageError } from '../cli-error.ts';
import { isNetwork } from './notify-host.ts';
import { optionValue } from './option-value.ts';

const parseNetwork = optionValue((text) => {
  if (isNetwork(text)) return text;
  throw usageError(
    `Invalid proxy address ${quote(text)}`,
    'Use the source address of the proxy, such as 10.0.0.5 or 10.0.0.0/24.',
  );
});

/** Parser for the repeatable `--behind-proxy` option. */
export function proxyAddress(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, parseNetwork(text)];
}

/** Parser for an HTTP header name. */
export const headerName = optionValue((text) => {
  if (/^[a-z][\w-]{0,63}$/i.test(text)) return text;
  throw usageError(`Invalid header name ${quote(text)}`, 'Example: X-Forwarded-Email.');
});
