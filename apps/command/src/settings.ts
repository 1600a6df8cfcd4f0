import type { AuthInfo } from '@reeve/client';
import {
  isNamespaceName,
  NAMESPACE_DEFAULT,
  NAMESPACE_NAME_RULE,
  type NamespaceLocation,
  namespaceRoot,
} from '@reeve/tasks/namespace-name';
import type { Command, Option } from 'commander';
import { quote, usageError } from './cli-error.ts';
import { addIdentity, parseIdentities } from './input/identities.ts';
import type { TlsFiles } from './input/tls-files.ts';
import { nameOption } from './name-kinds.ts';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The connection and output settings shared by all commands. */
export interface Settings {
  /** A connect string: `host:port[,host:port…]`. */
  readonly connect: string;
  /** The root znode of the selected namespace. For the default namespace, this is the cluster root. */
  readonly root: string;
  /** The cluster root and the namespace name. */
  readonly place: NamespaceLocation;
  /** Whether the user has selected the namespace, even if it is the default one. */
  readonly isNamespaceNamed: boolean;
  /** Credentials for the coordinator. */
  readonly auth: readonly AuthInfo[];
  /** Undefined for an unencrypted connection. */
  readonly tls: TlsFiles | undefined;
  readonly format: 'text' | 'json';
  readonly logLevel: LogLevel;
}

/** Parsed global options. */
export interface RawSettings {
  readonly connect?: string;
  readonly root?: string;
  readonly namespace?: string;
  readonly auth?: readonly AuthInfo[];
  readonly tls?: true;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsServername?: string;
  readonly json?: true;
  readonly logLevel?: string;
}

export const DEFAULT_CONNECT = '127.0.0.1:2181';
const DEFAULT_ROOT = '/reeve';

/** Adds `--json` and `--log-level`. */
export function withOutputOptions(command: Command): Command {
  return command
    .option('--json', 'Print JSON, one value per line')
    .option('--log-level <level>', `Log level: ${LOG_LEVELS.join(', ')} (default: $REEVE_LOG_LEVEL or info)`);
}

/** Adds `--connect`, `--root`, `--namespace` and the output options. */
export function withConnectionOptions(command: Command): Command {
  command
    .option(
      '-c, --connect <hosts>',
      `Coordinators as host:port[,host:port…] (default: $REEVE_CONNECT or ${DEFAULT_CONNECT})`,
    )
    .option('--root <path>', `Root znode of the cluster (default: $REEVE_ROOT or ${DEFAULT_ROOT})`)
    .addOption(namespaceOption(command));
  return withOutputOptions(command);
}

/** Before the command name, `-n` always means the namespace. After it, only if the command has no `-n` of its own. */
function namespaceOption({ parent, options }: Command): Option {
  const about = `Namespace to use (default: $REEVE_NAMESPACE or ${NAMESPACE_DEFAULT})`;
  const isTaken = options.some(({ short }) => short === '-n');
  const option = nameOption('namespace', isTaken ? '--namespace <name>' : '-n, --namespace <name>', about);
  // A global `-n` would shadow the subcommands' own, so `buildProgram` expands it instead.
  if (parent === null) Reflect.deleteProperty(option, 'short');
  return option;
}

/** Adds all options of a command that connects to a coordinator. */
export function withSettings(command: Command): Command {
  return withIdentity(withConnectionOptions(command));
}

/** Adds the authentication and TLS options. */
export function withIdentity(command: Command): Command {
  return command
    .option(
      '--auth <identity>',
      'Credentials: digest:user:password, sasl:user:password, or @FILE with one per line (default: $REEVE_AUTH)',
      addIdentity,
    )
    .option('--tls', 'Connect with TLS; implied by any --tls-* option or $REEVE_TLS=1')
    .option('--tls-ca <file>', 'Trusted CA certificates, PEM (default: $REEVE_TLS_CA)')
    .option('--tls-cert <file>', 'Client certificate, PEM (default: $REEVE_TLS_CERT)')
    .option('--tls-key <file>', 'Private key of the client certificate, PEM (default: $REEVE_TLS_KEY)')
    .option(
      '--tls-servername <name>',
      "Server name to verify in the coordinators' certificates (default: $REEVE_TLS_SERVERNAME)",
    );
}

/** Environment variables that give a child exactly these credentials and TLS settings. */
export function identityEnvironment({ auth, tls }: Pick<Settings, 'auth' | 'tls'>): Environment {
  const lines = auth.map(({ scheme, auth: credentials }) => `${scheme}:${Buffer.from(credentials)}`);
  return {
    REEVE_AUTH: lines.length === 0 ? undefined : lines.join('\n'),
    REEVE_TLS: tls === undefined ? undefined : '1',
    REEVE_TLS_CA: tls?.ca,
    REEVE_TLS_CERT: tls?.cert,
    REEVE_TLS_KEY: tls?.key,
    REEVE_TLS_SERVERNAME: tls?.servername,
  };
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Resolves each setting from the options, then the environment, then the default. */
export function resolveSettings(raw: RawSettings, env: Environment): Settings {
  // An empty variable counts as unset.
  const named = raw.namespace ?? (env.REEVE_NAMESPACE || undefined);
  const place = {
    root: checkedRoot(raw.root ?? env.REEVE_ROOT ?? DEFAULT_ROOT),
    namespace: checkedNamespace(named ?? NAMESPACE_DEFAULT),
  };
  return {
    connect: raw.connect ?? env.REEVE_CONNECT ?? DEFAULT_CONNECT,
    root: namespaceRoot(place),
    place,
    isNamespaceNamed: named !== undefined,
    auth: raw.auth ?? parseIdentities(env.REEVE_AUTH ?? '', 'REEVE_AUTH'),
    tls: tlsFiles(raw, env),
    format: raw.json === true ? 'json' : 'text',
    logLevel: checkedLevel(raw.logLevel ?? env.REEVE_LOG_LEVEL ?? 'info'),
  };
}

function tlsFiles(raw: RawSettings, env: Environment): TlsFiles | undefined {
  const files = {
    ca: raw.tlsCa ?? (env.REEVE_TLS_CA || undefined),
    cert: raw.tlsCert ?? (env.REEVE_TLS_CERT || undefined),
    key: raw.tlsKey ?? (env.REEVE_TLS_KEY || undefined),
    servername: raw.tlsServername ?? (env.REEVE_TLS_SERVERNAME || undefined),
  };
  if ((files.cert === undefined) !== (files.key === undefined)) {
    throw usageError(
      'A TLS certificate and its private key must be set together',
      'Pass both --tls-cert and --tls-key.',
    );
  }
  const isWanted = raw.tls === true || env.REEVE_TLS === '1';
  return isWanted || Object.values(files).some((file) => file !== undefined) ? files : undefined;
}

/** @throws CliError `usage` */
export function checkedRoot(root: string): string {
  if (/^(\/[^/\s]+)+$/.test(root)) return root;
  throw usageError(`Invalid root ${quote(root)}`, 'Use an absolute znode path, such as /reeve.');
}

function checkedNamespace(name: string): string {
  if (isNamespaceName(name)) return name;
  throw usageError(`Invalid namespace name ${quote(name)}`, `Use ${NAMESPACE_NAME_RULE}.`);
}

function checkedLevel(level: string): LogLevel {
  const found = LOG_LEVELS.find((known) => known === level);
  if (found !== undefined) return found;
  throw usageError(`Invalid log level ${quote(level)}`, `Valid levels: ${LOG_LEVELS.join(', ')}.`);
}
