import { resolve } from 'node:path';
import { usageError } from '@reeve/command/cli-error';
import { readableFiles } from '@reeve/command/input/files';
import { readClientSecret } from '@reeve/command/input/sign-in';
import type { Settings } from '@reeve/command/settings';
import { findConflicts, findZooCfgProblems } from './conflicts.ts';
import type { ConfigFile } from './read-config.ts';
import type { ServeConfig } from './schema.ts';

/** The parsed options of `reeve serve`. */
export interface RawServe {
  readonly config?: string;
  readonly check?: true;
  readonly dataDir?: string;
  readonly host?: string;
  readonly port?: number;
  readonly httpHost?: string;
  readonly httpPort?: number;
  readonly publicUrl?: URL;
  readonly plain?: true;
  readonly allowAnonymous?: true;
  readonly handlers?: readonly string[];
  readonly commands?: true;
  readonly agent?: true;
  readonly connect?: string;
  readonly root?: string;
  readonly namespace?: string;
  readonly logLevel?: string;
}

/** A valid configuration. */
export interface LoadedConfig extends Pick<ConfigFile, 'config' | 'variables'> {
  readonly file: string | undefined;
}

/** Combines the options, the file and the environment, in that order of precedence. @throws CliError `usage` */
export async function loadConfig(raw: RawServe, settings: Settings, env: NodeJS.ProcessEnv): Promise<LoadedConfig> {
  const file = raw.config ?? (env.REEVE_CONFIG || undefined);
  // The parsers cost start-up time and memory, which a server without a file does not spend.
  const read = file === undefined ? undefined : await (await import('./read-config.ts')).readConfigFile(file);
  const config = applyEnvironment(applyOptions(read?.config ?? {}, raw, settings), settings, env);
  const conflicts = findConflicts(config);
  const problems = conflicts.length > 0 ? conflicts : await findZooCfgProblems(config);
  if (problems.length === 0) return { config, file, variables: read?.variables ?? new Set() };
  const lines = problems.map(({ path, message }) =>
    read === undefined ? message : `${read.locate(path)}: ${message}`,
  );
  throw usageError(lines.join('\n'));
}

function applyOptions(config: ServeConfig, raw: RawServe, settings: Settings): ServeConfig {
  if (raw.namespace !== undefined) {
    throw usageError(
      'A server serves all namespaces',
      'Set "namespace" under console, outbox, agent or handlers in the file.',
    );
  }
  if (raw.dataDir?.trim() === '') throw usageError('--data-dir is empty', 'Example: --data-dir /var/lib/reeve.');
  const files = raw.handlers && [...readableFiles(raw.handlers)];
  return override(config, {
    dataDir: raw.dataDir && resolve(raw.dataDir),
    host: raw.host,
    plain: raw.plain,
    allowAnonymous: raw.allowAnonymous,
    connect: raw.connect,
    root: raw.root,
    logLevel: raw.logLevel === undefined ? undefined : settings.logLevel,
    http: override(config.http ?? {}, { host: raw.httpHost, port: raw.httpPort }),
    coordinator: overrideSection(config.coordinator, { port: raw.port }),
    console: overrideSection(config.console, { publicUrl: raw.publicUrl?.origin }),
    handlers: overrideSection(config.handlers, { files, commands: raw.commands }),
    agent: raw.agent && (config.agent || {}),
  });
}

function applyEnvironment(config: ServeConfig, settings: Settings, env: NodeJS.ProcessEnv): ServeConfig {
  const { http = {}, history = {}, coordinator, console: web } = config;
  const isGenerated = coordinator !== false && coordinator?.config === undefined;
  // The client settings of the separate units apply to a coordinator that is configured elsewhere.
  const client = isGenerated ? undefined : settings.tls;
  const tls = config.tls ?? (client && { ...client, clientCertificates: client.cert !== undefined });
  const isPlain = env.REEVE_HTTP_PLAIN === '1' && (http.cert ?? tls?.cert) === undefined;
  const inherited = {
    database: history && history.dataDir === undefined ? env.REEVE_HISTORY_DATABASE?.trim() || undefined : undefined,
    blobs: env.REEVE_HISTORY_BLOBS || undefined,
  };
  return {
    // $REEVE_CONNECT usually points clients at this very server, so it counts only without a coordinator.
    connect: config.coordinator === false ? env.REEVE_CONNECT || undefined : undefined,
    root: settings.place.root,
    auth: env.REEVE_AUTH || undefined,
    logLevel: settings.logLevel,
    ...config,
    tls,
    http: { host: env.REEVE_HTTP_HOST || undefined, ...(isPlain && { plain: true }), ...http },
    history: history && { ...inherited, ...history },
    ...(web !== false &&
      web?.oidcIssuer && { console: { ...web, oidcSecret: web.oidcSecret ?? readClientSecret(env) } }),
    ...(config.outbox && { outbox: { database: env.REEVE_OUTBOX_DATABASE?.trim() || undefined, ...config.outbox } }),
  };
}

function override<T extends object>(base: T, changes: Partial<T>): T {
  return { ...base, ...Object.fromEntries(Object.entries(changes).filter(([, value]) => value !== undefined)) };
}

/** The settings of a component, which may be turned off or left out. */
type Optional<T> = T | false | undefined;

/** An option turns its component on. */
function overrideSection<T extends object>(section: Optional<T>, changes: Partial<T>): Optional<T> {
  if (Object.values(changes).every((value) => value === undefined)) return section;
  return override(section || ({} as T), changes);
}
