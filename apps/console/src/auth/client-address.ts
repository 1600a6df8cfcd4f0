import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import type { Networks } from '../http/networks.ts';

/**
 * Returns the client's IP address. Each proxy appends its peer to `X-Forwarded-For`, and a client can send any
 * beginning, so the header is read from the end and only as far as the proxies are trusted.
 */
export function findClientAddress(
  { headers, ip = '' }: { readonly headers: IncomingHttpHeaders; readonly ip?: string },
  proxies: Networks | undefined,
): string {
  let address = toPlainAddress(ip);
  if (proxies === undefined) return address;
  const hops = String(headers['x-forwarded-for'] ?? '').split(',');
  while (proxies.has(address)) {
    const next = toPlainAddress(hops.pop()?.trim() ?? '');
    if (isIP(next) === 0) break;
    address = next;
  }
  return address;
}

/** Removes the port that some load balancers add, a zone, and the prefix of an IPv4-mapped address. */
function toPlainAddress(text: string): string {
  const [, bracketed, dotted] = /^\[(.+)\](?::\d+)?$|^([\d.]+):\d+$/.exec(text) ?? [];
  return (bracketed ?? dotted ?? text).replace(/%.*/, '').replace(/^::ffff:(?=\d+\.)/i, '');
}
