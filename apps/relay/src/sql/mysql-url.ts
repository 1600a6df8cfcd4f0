import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import querystring from 'node:querystring';
import { isLoopback, messageOf } from '@reeve/base';
import type { PoolOptions } from 'mysql2/promise';
import { OutboxError } from '../outbox-error.ts';

const MODES = ['disabled', 'required', 'verify_ca', 'verify_identity'];
/** The names of the `mysql` client, without their hyphens. */
const KNOWN = ['socket', 'sslmode', 'sslca', 'sslcert', 'sslkey'];

/** No error quotes the URL, which may hold a password. @throws OutboxError `invalid_argument` */
export function parseMysqlUrl(text: string): { readonly config: PoolOptions; readonly ignored: readonly string[] } {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || url.hash !== '' || `${url.pathname}${url.search}`.includes('@'))
    throw invalidUrl('it is malformed', 'In a password, write "/" as %2F, "?" as %3F and "#" as %23.');
  const given = new Map([...url.searchParams].map(([name, value]) => [name.toLowerCase().replace(/[-_]/g, ''), value]));
  const ignored = [...given.keys()].filter((name) => !KNOWN.includes(name));
  // Ignoring one of these could send the rows unencrypted.
  if (ignored.some((name) => /ssl|tls/.test(name)))
    throw invalidUrl('it has an unknown TLS parameter', 'Use ssl-mode, ssl-ca, ssl-cert and ssl-key.');
  const socketPath = given.get('socket');
  const host = url.hostname.replace(/^\[|\]$/g, '') || 'localhost';
  const config = {
    host,
    port: Number(url.port || 3306),
    // Unlike `decodeURIComponent`, it keeps a `%` that starts no escape.
    user: querystring.unescape(url.username),
    password: querystring.unescape(url.password),
    database: querystring.unescape(url.pathname.slice(1)),
    ...(socketPath && { socketPath }),
    ...toTls(given, socketPath ? 'localhost' : host),
  };
  return { config, ignored };
}

/** Without `ssl-mode`, the server is verified, unless it is on this machine and the URL has no other TLS parameter. */
function toTls(given: ReadonlyMap<string, string>, host: string): Pick<PoolOptions, 'ssl'> {
  const files = (['ca', 'cert', 'key'] as const).filter((name) => given.has(`ssl${name}`));
  const isLocal = isLoopback(host);
  const fallback = isLocal && files.length === 0 ? 'disabled' : 'verify_identity';
  const mode = given.get('sslmode')?.toLowerCase().replace('-', '_') ?? fallback;
  if (!MODES.includes(mode)) throw invalidUrl('unknown ssl-mode', `Use one of: ${MODES.join(', ')}.`);
  if (mode === 'disabled') return {};
  // mysql2 would compare the certificate with the name localhost.
  if (mode === 'verify_identity' && !isLocal && isIP(host) !== 0) {
    const advice = 'Use a host name, or ssl-mode=VERIFY_CA with ssl-ca. In a trusted network, use ssl-mode=DISABLED.';
    throw invalidUrl('a certificate cannot be verified against an IP address', advice);
  }
  try {
    const pems = Object.fromEntries(
      files.map((name) => [name, readFileSync(given.get(`ssl${name}`) as string, 'utf8')]),
    );
    return { ssl: { ...pems, rejectUnauthorized: mode !== 'required', verifyIdentity: mode === 'verify_identity' } };
  } catch (error) {
    throw invalidUrl(messageOf(error), 'Check the path and its permissions.');
  }
}

function invalidUrl(reason: string, advice: string): OutboxError {
  return new OutboxError({ code: 'invalid_argument', advice }, `Cannot use the MySQL URL: ${reason}`);
}
