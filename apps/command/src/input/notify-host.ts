import { isIP } from 'node:net';
import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** Help text of `--notify-to`. */
export const NOTIFY_TO = 'Private hosts or networks that webhooks may call, such as 10.0.0.0/8';

const HOST = /^[a-z0-9_]([a-z0-9_.-]{0,251}[a-z0-9_])?$/i;

const parseHosts = optionValue((text) => {
  const hosts = text.split(',').map((host) => host.trim());
  const wrong = hosts.find((host) => !isHostOrNetwork(host));
  if (wrong === undefined) return hosts;
  throw usageError(`Invalid host or network ${quote(wrong)}`, 'Examples: hooks.internal, 10.1.2.3, 10.0.0.0/8.');
});

/** Parser for a repeatable, comma-separated list of hosts and networks. */
export function notifyHost(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...parseHosts(text)];
}

function isHostOrNetwork(text: string): boolean {
  return isNetwork(text) || HOST.test(text);
}

/** Whether the text is an IP address or a CIDR range such as `10.0.0.0/8`. */
export function isNetwork(text: string): boolean {
  const [host = '', bits, ...more] = text.split('/');
  const family = isIP(host);
  if (family === 0 || bits === undefined) return family !== 0;
  return more.length === 0 && /^\d{1,3}$/.test(bits) && Number(bits) <= (family === 4 ? 32 : 128);
}
