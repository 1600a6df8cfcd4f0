import type { SecureContext } from 'node:tls';
import {
  buildOptionsCheck,
  type Clock,
  type Logger,
  messageOf,
  type OptionNames,
  type Random,
  silent,
} from '@reeve/base';
import { type Acl, FRAME_BYTES_MAX, type SessionId } from '@reeve/wire';
import type { SaslCredentials } from './auth/sasl-login.ts';
import { type ClientTls, getSecureContext } from './auth/tls.ts';
import { clientError } from './client-error.ts';
import { type ConnectString, parseConnectString } from './hosts.ts';
import { monotonicClock } from './session/monotonic-clock.ts';
import type { WriteLimit } from './write-limit.ts';

/**
 * Credentials that the client sends on every connection. The `sasl` scheme uses DIGEST-MD5: it runs before any other
 * request and never sends the password.
 */
export interface AuthInfo {
  /** The authentication scheme, such as `digest`. */
  readonly scheme: string;
  /** The credentials as bytes, such as `user:password`. */
  readonly auth: Uint8Array;
}

/** A session id and its password. Keep it secret: it is enough to resume or close the session. */
export interface SessionKey {
  readonly id: SessionId;
  /** Hex-encoded. */
  readonly password: string;
}

/** Options of `connect` and `createClient`. Only `servers` is required. */
export interface ClientOptions {
  /** The connect string: `host:port,host:port/chroot`. The chroot suffix is optional. */
  readonly servers: string;
  /** Resumes an existing session instead of creating one. The client that currently holds it is disconnected. */
  readonly session?: SessionKey;
  /** Requested session timeout in milliseconds. The server may negotiate a different value. Default: 10 s. */
  readonly sessionTimeoutMs?: number;
  /** Request timeout in milliseconds, including time spent waiting for a connection. Default: 15 s. */
  readonly requestTimeoutMs?: number;
  /**
   * Timeout for connecting to one server and completing the handshake, in milliseconds. Default: two thirds of the
   * session timeout divided by the number of server addresses, clamped to between 250 ms and 10 s.
   */
  readonly connectTimeoutMs?: number;
  /** Maximum number of requests in flight. Further requests are queued. Default: 2048. */
  readonly inFlightMax?: number;
  /** Maximum number of queued requests. Further requests fail with `too_many_requests`. Default: 65536. */
  readonly waitingMax?: number;
  /** Maximum request size in bytes. Match the server's `jute.maxbuffer`: it disconnects clients that exceed it. */
  readonly requestBytesMax?: number;
  /** Maximum response size in bytes. Default: 16 MiB. */
  readonly replyBytesMax?: number;
  /** Credentials to send on every connection. */
  readonly auth?: readonly AuthInfo[];
  /** Returns the ACL for znodes created without one, like Curator's `ACLProvider`. Default: open to everyone. */
  readonly aclOf?: (path: string) => readonly Acl[] | undefined;
  /** Refuses writes while the server holds too much. Default: no limit. */
  readonly writeLimit?: WriteLimit;
  /** Enables TLS. `servers` must then list the secure client ports. */
  readonly tls?: ClientTls;
  /** Default: no logging. */
  readonly logger?: Logger;
  /** The time source, in milliseconds since the epoch. Default: `monotonicClock`. */
  readonly clock?: Clock;
  readonly random?: Random;
}

/** Validated client options with defaults applied. */
export type ClientSettings = Required<
  Omit<ClientOptions, 'servers' | 'tls' | 'connectTimeoutMs' | 'session' | 'writeLimit'>
> &
  Pick<ClientOptions, 'session' | 'writeLimit'> &
  ConnectString & {
    /** Default: the result of `defaultConnectTimeoutMs`. */
    readonly connectTimeoutMs?: number;
    readonly tls: TlsSettings | undefined;
    /** SASL authentication runs first on every connection. */
    readonly sasl: SaslCredentials | undefined;
  };

export interface TlsSettings {
  readonly secureContext: SecureContext;
  readonly servername: string | undefined;
}

/**
 * Bounds of the default connect timeout, in milliseconds. The upper bound matters for long sessions: Apache ZooKeeper
 * sometimes never reads from a connection that it accepted during startup.
 */
const connectTimeouts = { min: 250, max: 10_000 };

/** Divides the session timeout between the server addresses, so that each is tried before the session expires. */
export function defaultConnectTimeoutMs({
  sessionTimeoutMs,
  servers,
}: {
  sessionTimeoutMs: number;
  servers: number;
}): number {
  const shareMs = Math.round((sessionTimeoutMs * 2) / 3 / servers);
  return Math.min(connectTimeouts.max, Math.max(connectTimeouts.min, shareMs));
}

const OPTION_NAMES: OptionNames<ClientOptions> = {
  servers: true,
  session: true,
  sessionTimeoutMs: true,
  requestTimeoutMs: true,
  connectTimeoutMs: true,
  inFlightMax: true,
  waitingMax: true,
  requestBytesMax: true,
  replyBytesMax: true,
  auth: true,
  aclOf: true,
  writeLimit: true,
  tls: true,
  logger: true,
  clock: true,
  random: true,
};

const requireKnownOptions = buildOptionsCheck(invalidArgument);

const LIMITS = {
  sessionTimeoutMs: 10_000,
  requestTimeoutMs: 15_000,
  inFlightMax: 2_048,
  waitingMax: 65_536,
  requestBytesMax: FRAME_BYTES_MAX,
  replyBytesMax: 16 * 1024 * 1024,
};

/** Applies defaults and validates the options. @throws ClientError `invalid_argument` */
export function completeOptions(given: ClientOptions): ClientSettings {
  requireKnownOptions(given, 'the client', OPTION_NAMES);
  const { servers, tls, auth = [], ...options } = given;
  const settings = {
    ...LIMITS,
    aclOf: () => undefined,
    logger: silent,
    clock: monotonicClock,
    random: Math.random,
    ...options,
    ...parseConnectString(servers),
    auth: auth.filter(({ scheme }) => scheme !== SASL),
    sasl: saslCredentials(auth),
    tls: tls === undefined ? undefined : tlsSettings(tls),
  };
  for (const name of Object.keys(LIMITS)) requirePositive(name, settings[name as keyof typeof LIMITS]);
  if (settings.connectTimeoutMs !== undefined) requirePositive('connectTimeoutMs', settings.connectTimeoutMs);
  return settings;
}

/** The authentication scheme that uses SASL DIGEST-MD5. */
export const SASL = 'sasl';

function saslCredentials(auth: readonly AuthInfo[]): SaslCredentials | undefined {
  const [first, second] = auth.filter(({ scheme }) => scheme === SASL);
  if (first === undefined) return undefined;
  const [, user, password] = /^([^:]+):([\s\S]*)$/.exec(Buffer.from(first.auth).toString()) ?? [];
  if (second !== undefined) throw invalidArgument('Only one `auth` entry can use the sasl scheme.');
  if (user === undefined || password === undefined)
    throw invalidArgument('SASL credentials must have the form user:password.');
  return { user, password };
}

function tlsSettings(tls: ClientTls): TlsSettings {
  requireKnownOptions(tls, '"tls"', { ca: true, cert: true, key: true, passphrase: true, servername: true });
  try {
    getSecureContext(tls);
  } catch (error) {
    throw invalidArgument(`Invalid TLS key or certificate: ${messageOf(error)}`);
  }
  return {
    get secureContext() {
      return getSecureContext(tls);
    },
    servername: tls.servername,
  };
}

function invalidArgument(detail: string) {
  return clientError({ code: 'invalid_argument', outcome: 'failed' }, detail);
}

function requirePositive(name: string, value: number): void {
  if (Number.isSafeInteger(value) && value > 0) return;
  throw invalidArgument(`Option ${name} must be a positive integer; got ${value}.`);
}
