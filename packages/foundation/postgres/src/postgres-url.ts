import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import { isLoopback, messageOf } from '@reeve/base';
import type pg from 'pg';
import { ChannelBoundClient } from './channel-bound-client.ts';
import { PostgresError } from './postgres-error.ts';

/** libpq's grammar. `URL` rejects lists of hosts, ends a password at `#`, and reads `+` as a space. */
const URL_PARTS = /^postgres(?:ql)?:\/\/(?:([^:/?]*)(?::([^/]*))?@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/;
const HOST_AND_PORT = /^(?:\[(.*)\]|([^:]*))(?::(.*))?$/;
const DEFAULT_HOSTS = ['localhost', '/var/run/postgresql'];
const CONNECT_SECONDS = 5;
const BINDINGS = ['disable', 'prefer', 'require'];

/** The transports that each `sslmode` tries, in order. `no-verify` is node-postgres's name for `require`. */
const TRANSPORTS = new Map<string, readonly ('plain' | 'tls')[]>([
  ['disable', ['plain']],
  ['allow', ['plain', 'tls']],
  ['prefer', ['tls', 'plain']],
  ['require', ['tls']],
  ['no-verify', ['tls']],
  ['verify-ca', ['tls']],
  ['verify-full', ['tls']],
]);

/** The supported parameters. Each defaults to the variable `PG<NAME>`. */
const PARAMETERS = [
  ...(['host', 'hostaddr', 'port', 'dbname', 'user', 'password', 'options', 'application_name'] as const),
  ...(['connect_timeout', 'target_session_attrs', 'channel_binding', 'ssl', 'sslmode', 'sslnegotiation'] as const),
  ...(['sslrootcert', 'sslcert', 'sslkey', 'sslpassword', 'sslcrl', 'uselibpqcompat'] as const),
];

type Parameters = Readonly<Partial<Record<(typeof PARAMETERS)[number], string>>>;

export interface PostgresTargets {
  /** The servers in the order in which to try them, each with its transports in that order. */
  readonly servers: readonly (readonly pg.PoolConfig[])[];
  /** The names of the parameters that have no effect. */
  readonly ignored: readonly string[];
}

/**
 * Reads a URL as `psql` does, with a stricter default for TLS. No error quotes it, because it may hold a password.
 *
 * @throws PostgresError
 */
export function parsePostgresUrl(url: string, env: NodeJS.ProcessEnv): PostgresTargets {
  const given = splitUrl(url);
  if (given.has('service'))
    throw invalidUrl('service files are not supported', 'Name the host and database in the URL.');
  const parameters: Parameters = Object.fromEntries(
    PARAMETERS.map((name) => [name, given.get(name) || env[`PG${name.toUpperCase()}`] || undefined]),
  );
  const { host, hostaddr, port = '', user, password, dbname, options, application_name, sslnegotiation } = parameters;
  const { channel_binding: binding = 'disable' } = parameters;
  if (!BINDINGS.includes(binding)) throw invalidUrl('unknown channel_binding', `Use one of: ${BINDINGS.join(', ')}.`);
  const needsBinding = binding === 'require';
  const shared = {
    ...{ user, password, database: dbname, options, application_name },
    ...(sslnegotiation === 'direct' && ({ sslnegotiation } as const)),
    enableChannelBinding: binding !== 'disable',
    ...(needsBinding && { Client: ChannelBoundClient }),
    connectionTimeoutMillis: 1_000 * (Math.max(0, Number(parameters.connect_timeout)) || CONNECT_SECONDS),
  };
  const ports = port.split(',');
  const servers = ((host ?? hostaddr)?.split(',') ?? DEFAULT_HOSTS).map((name, at) => {
    const server = { ...shared, host: hostaddr?.split(',')[at] || name, port: toPort(ports[at] ?? ports[0]) };
    const mode = chooseSslMode(parameters, server.host);
    const transports = listTransports(mode, server.host).filter((one) => !needsBinding || one === 'tls');
    return transports.map((one) => ({ ...server, ssl: one === 'tls' && toTlsOptions(parameters, mode, name) }));
  });
  if (servers.every((transports) => transports.length === 0))
    throw invalidUrl('channel_binding=require needs TLS', 'Remove it, or connect over TCP without sslmode=disable.');
  return { servers, ignored: [...given.keys()].filter((name) => !Object.hasOwn(parameters, name)) };
}

function splitUrl(url: string): ReadonlyMap<string, string> {
  const [, user = '', password = '', servers, dbname = '', query = ''] = URL_PARTS.exec(url) ?? [];
  if (servers === undefined) throw invalidUrl('it must start with postgres://', 'Example: postgres://db/reeve.');
  const addresses = servers.split(',').map((server) => HOST_AND_PORT.exec(server) ?? []);
  const host = addresses.map(([, ipv6, name]) => ipv6 ?? name).join();
  const port = addresses.map((address) => address[3]).join();
  const pairs = Object.entries({ user, password, host, port, dbname });
  for (const pair of query.split('&').filter(Boolean)) {
    const [name = '', ...rest] = pair.split('=');
    const value = rest.join('=');
    // URL builders write the spaces between options as `+`.
    pairs.push([name, name === 'options' ? value.replaceAll('+', ' ') : value]);
  }
  return new Map(pairs.map(([name, value]) => [name, decodePercents(value)]));
}

/** A `%` that starts no escape stands for itself. */
function decodePercents(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString());
}

function toPort(text: string | undefined): number {
  const port = Number(text || 5432);
  if (Number.isInteger(port) && port > 0 && port < 65_536) return port;
  throw invalidUrl('the port is not a number from 1 to 65535', 'If the password contains "/", write it as %2F.');
}

function listTransports(mode: string, host: string): readonly ('plain' | 'tls')[] {
  const transports = TRANSPORTS.get(mode);
  if (transports === undefined)
    throw invalidUrl('unknown sslmode', `Use one of: ${[...TRANSPORTS.keys()].join(', ')}.`);
  return host.startsWith('/') ? ['plain'] : transports;
}

/** Without `sslmode`, the server is verified, unless it is on this machine and the URL has no other TLS parameter. */
function chooseSslMode({ sslmode, ssl, sslrootcert, sslcert, sslnegotiation }: Parameters, host: string): string {
  if (sslrootcert === 'system') return 'verify-full';
  if (sslmode !== undefined) return sslmode;
  if (ssl === '0' || ssl === 'false') return 'disable';
  if (ssl === 'no-verify') return ssl;
  const wantsTls = ssl || sslrootcert || sslcert || sslnegotiation === 'direct';
  // `pg` reads an empty host as localhost.
  return wantsTls || !isLoopback(host || 'localhost') ? 'verify-full' : 'prefer';
}

function toTlsOptions(parameters: Parameters, mode: string, host: string): tls.ConnectionOptions {
  const read = (name: keyof Parameters) => {
    const file = parameters[name];
    try {
      return file === undefined ? undefined : readFileSync(file, 'utf8');
    } catch (error) {
      throw invalidUrl(`cannot read ${name}: ${messageOf(error)}`, 'Check the path and its permissions.');
    }
  };
  const ca = parameters.sslrootcert === 'system' ? listSystemAuthorities() : read('sslrootcert');
  // A public authority signs for anyone, so only a private one makes the name dispensable.
  const checksName = mode === 'verify-full' || ca === undefined;
  return {
    ...{ ca, cert: read('sslcert'), key: read('sslkey'), crl: read('sslcrl'), passphrase: parameters.sslpassword },
    rejectUnauthorized: mode.startsWith('verify-') || (ca !== undefined && mode !== 'no-verify'),
    checkServerIdentity: (_, certificate) => (checksName ? tls.checkServerIdentity(host, certificate) : undefined),
  };
}

/** The default list has the authorities of Node.js and of `NODE_EXTRA_CA_CERTS`. */
function listSystemAuthorities(): string[] {
  return [...tls.getCACertificates('default'), ...tls.getCACertificates('system')];
}

function invalidUrl(reason: string, advice: string): PostgresError {
  return new PostgresError({ code: 'database_unavailable', advice }, `Cannot use the PostgreSQL URL: ${reason}`);
}
