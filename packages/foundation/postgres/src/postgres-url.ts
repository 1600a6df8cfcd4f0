import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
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
const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;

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

/** The parameters that are read, and the variables of libpq that they default to. */
const PARAMETERS = {
  ...{ host: 'PGHOST', hostaddr: 'PGHOSTADDR', port: 'PGPORT', dbname: 'PGDATABASE', user: 'PGUSER' },
  ...{ password: 'PGPASSWORD', options: 'PGOPTIONS', application_name: 'PGAPPNAME' },
  ...{ connect_timeout: 'PGCONNECT_TIMEOUT', target_session_attrs: 'PGTARGETSESSIONATTRS' },
  ...{ channel_binding: 'PGCHANNELBINDING', sslmode: 'PGSSLMODE', sslnegotiation: 'PGSSLNEGOTIATION' },
  ...{ sslrootcert: 'PGSSLROOTCERT', sslcert: 'PGSSLCERT', sslkey: 'PGSSLKEY', sslcrl: 'PGSSLCRL' },
  ...{ ssl_min_protocol_version: 'PGSSLMINPROTOCOLVERSION', ssl_max_protocol_version: 'PGSSLMAXPROTOCOLVERSION' },
  ...{ ssl: undefined, sslpassword: undefined, uselibpqcompat: undefined },
};

/** Parameters with which libpq refuses some servers. To ignore them would connect to those. */
const UNSUPPORTED_CHECKS = [
  { name: 'require_auth', variable: 'PGREQUIREAUTH', values: /./, instead: 'channel_binding=require' },
  { name: 'gssencmode', variable: 'PGGSSENCMODE', values: /^require$/, instead: 'sslmode=verify-full' },
  { name: 'sslcertmode', variable: 'PGSSLCERTMODE', values: /^require$/, instead: 'sslmode=verify-full' },
  { name: 'sslcrldir', variable: 'PGSSLCRLDIR', values: /./, instead: 'sslcrl' },
  { name: 'requirepeer', variable: 'PGREQUIREPEER', values: /./, instead: "the permissions of the socket's directory" },
];

type Parameters = Readonly<Partial<Record<keyof typeof PARAMETERS, string>>>;

export interface PostgresTargets {
  /** The servers in the order in which to try them, each with its transports in that order. */
  readonly servers: readonly (readonly pg.PoolConfig[])[];
  /** Whether to skip a server that is read-only. */
  readonly needsPrimary: boolean;
  /** The names of the parameters that have no effect on a connection. */
  readonly ignored: readonly string[];
  /** Prisma's parameter for the schema of the application's tables. */
  readonly schema?: string | undefined;
}

/**
 * Reads a URL as `psql` does, with a stricter default for TLS. No error quotes it, because it may hold a password.
 *
 * @throws PostgresError
 */
export function parsePostgresUrl(url: string, env: NodeJS.ProcessEnv): PostgresTargets {
  const given = splitUrl(url);
  const parameters = readParameters(given, env);
  const { user, password, dbname, options, application_name, target_session_attrs: session } = parameters;
  const binding = choose(parameters, 'channel_binding', BINDINGS) ?? 'disable';
  const negotiation = choose(parameters, 'sslnegotiation', ['postgres', 'direct']) ?? 'postgres';
  const needsBinding = binding === 'require';
  const shared = {
    ...{ user, password, database: dbname, options, application_name },
    enableChannelBinding: binding !== 'disable',
    ...(needsBinding && { Client: ChannelBoundClient }),
    connectionTimeoutMillis: 1_000 * toConnectSeconds(parameters.connect_timeout),
  };
  const servers = listAddresses(parameters).map(({ name, ...address }) => {
    const mode = chooseSslMode(parameters, address.host);
    const transports = listTransports(mode, address.host);
    if (negotiation === 'direct' && TRANSPORTS.get(mode)?.includes('plain'))
      throw invalidUrl('sslnegotiation=direct needs TLS', 'Remove it, or use sslmode=require or verify-full.');
    return transports
      .filter((one) => !needsBinding || one === 'tls')
      .map(
        (one): pg.PoolConfig => ({
          ...{ ...shared, ...address, ssl: one === 'tls' && toTlsOptions(parameters, mode, name) },
          sslnegotiation: one === 'tls' ? negotiation : 'postgres',
        }),
      );
  });
  if (servers.every((transports) => transports.length === 0))
    throw invalidUrl('channel_binding=require needs TLS', 'Remove it, or connect over TCP without sslmode=disable.');
  const asksForPrimary = session === 'read-write' || session === 'primary';
  const isUsed = (name: string) =>
    name === 'target_session_attrs' ? asksForPrimary || session === 'any' : Object.hasOwn(PARAMETERS, name);
  return {
    servers,
    needsPrimary: asksForPrimary || servers.length > 1,
    ignored: [...given.keys()].filter((name) => !isUsed(name)),
    schema: given.get('schema') || undefined,
  };
}

function readParameters(given: ReadonlyMap<string, string>, env: NodeJS.ProcessEnv): Parameters {
  const read = (name: string, variable: string | undefined) =>
    given.get(name) || (variable && env[variable]) || undefined;
  if (given.has('service') || (env.PGSERVICE && !(given.get('host') && given.get('dbname'))))
    throw invalidUrl('service files (service, PGSERVICE) are not supported', 'Name the host and database in the URL.');
  for (const { name, variable, values, instead } of UNSUPPORTED_CHECKS) {
    if (values.test(read(name, variable) ?? ''))
      throw invalidUrl(`${name} (${variable}) cannot be enforced`, `Remove it, and use ${instead}.`);
  }
  // `ssl` is another spelling of `sslmode`, so it overrides that variable too.
  const variables = { ...PARAMETERS, ...(given.get('ssl') && { sslmode: undefined }) };
  return Object.fromEntries(Object.entries(variables).map(([name, variable]) => [name, read(name, variable)]));
}

function choose<const Value extends string>(
  parameters: Parameters,
  name: keyof Parameters,
  values: readonly Value[],
): Value | undefined {
  const given = parameters[name]?.toLowerCase();
  const value = values.find((one) => one.toLowerCase() === given);
  if (given !== undefined && value === undefined)
    throw invalidUrl(`unknown ${name}`, `Use one of: ${values.join(', ')}.`);
  return value;
}

/** `host` is what to connect to, and `name` is what the certificate must have. */
function listAddresses({ host, hostaddr, port = '' }: Parameters) {
  const [addresses, ports] = [hostaddr?.split(','), port.split(',')];
  const names = host?.split(',') ?? addresses ?? DEFAULT_HOSTS;
  if ((addresses ?? names).length !== names.length || (ports.length > 1 && ports.length !== names.length))
    throw invalidUrl(
      'the lists of host, hostaddr and port differ in length',
      'Give one of each per host, or one port.',
    );
  return names.map((name, at) => {
    const address = addresses?.[at] || name || 'localhost';
    return { name: name || address, host: address, port: toPort(ports[at] ?? ports[0]) };
  });
}

/** For libpq, zero means no limit. Here every wait has one. */
function toConnectSeconds(text = '0'): number {
  if (!Number.isFinite(Number(text))) throw invalidUrl('connect_timeout is not a number', 'Give seconds, such as 10.');
  return Math.max(0, Number(text)) || CONNECT_SECONDS;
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
  return wantsTls || !isLoopback(host) ? 'verify-full' : 'prefer';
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
    // With `hostaddr`, `pg` would send no name, and hosted databases route by it.
    ...(isIP(host) === 0 && { servername: host }),
    minVersion: choose(parameters, 'ssl_min_protocol_version', TLS_VERSIONS),
    maxVersion: choose(parameters, 'ssl_max_protocol_version', TLS_VERSIONS),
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
