import { readFile } from 'node:fs/promises';
import { decodeText, messageOf } from '@reeve/base';
import {
  ADMIN_DEFAULTS,
  type Coordinator,
  type CoordinatorConfig,
  coordinatorConfig,
  createServer,
  parseZooCfg,
  parseZooCfgFiles,
  type ZooCfg,
  type ZooCfgFiles,
} from '@reeve/server';
import type { Logger } from 'pino';
import { type AuditLog, openAuditLog } from './audit-log.ts';
import { classifyWrite } from './classify-write.ts';
import { endpointConfig, type TlsFiles } from './client-endpoint.ts';
import { parseConfigText, type TextOptions } from './config-text.ts';
import { CoordinatorError } from './coordinator-error.ts';
import { type OperatorServices, serveOperators } from './operator-services.ts';
import { waitForOwnNames } from './wait-for-own-name.ts';

/** Runs a coordinator from a ZooKeeper configuration file. */
export interface FileOptions {
  /** Path of a zoo.cfg. */
  readonly configFile: string;
  /** The JAAS file with the SASL users. Overrides the one in zoo.cfg. */
  readonly jaasFile?: string | undefined;
  /** Admits clients and members without a credential. */
  readonly allowAnonymous?: true | undefined;
}

/** Runs a standalone coordinator without a configuration file. */
export interface StandaloneOptions {
  /** The directory for snapshots and the transaction log. Created if missing. */
  readonly dataDir: string;
  /** The client port, or 0 for any free port. Default: 2181. */
  readonly port?: number | undefined;
  /** The address to listen on, or `*` for all interfaces. Default: 127.0.0.1. */
  readonly host?: string | undefined;
  /** ZooKeeper's `tickTime`, the unit of session timeouts, in milliseconds. Default: 2000. */
  readonly tickMs?: number | undefined;
  /** The admin server's port, or 0 for any free port. Default: disabled. */
  readonly adminPort?: number | undefined;
  /** The Prometheus metrics port, or 0 for any free port. Default: disabled. */
  readonly metricsPort?: number | undefined;
  /** A memory limit in MiB. Default: that of the machine, the container or `ulimit`, whichever is lowest. */
  readonly memoryLimitMb?: number | undefined;
  /** Accepts only TLS connections on the client port. */
  readonly tls?: TlsFiles | undefined;
  /** The JAAS file with the SASL users. Default: a generated credential for the owner of `dataDir`. */
  readonly jaasFile?: string | undefined;
  /** Admits clients without a credential. */
  readonly allowAnonymous?: true | undefined;
}

export type RunOptions = (FileOptions | TextOptions | StandaloneOptions) & { readonly logger: Logger };

export type RunningCoordinator = Pick<Coordinator, 'port' | 'securePort' | 'credentialFile' | 'stop'> &
  Pick<OperatorServices, 'adminPort' | 'metricsPort' | 'findProblem' | 'readMetrics'> & {
    readonly config: CoordinatorConfig;
    /** Aborted with a `CoordinatorError` on a fatal failure. The caller must then call `stop`. */
    readonly failed: AbortSignal;
  };

/**
 * Starts a coordinator. It installs no signal handlers, so call `stop` on SIGTERM.
 *
 * @throws CoordinatorError, ConfigError, AccessError, StorageError, SecurityError or ListenError
 *
 * @example
 * const coordinator = await runCoordinator({ dataDir: './data', port: 0, logger: pino() });
 * process.once('SIGTERM', () => coordinator.stop());
 */
export async function runCoordinator(options: RunOptions): Promise<RunningCoordinator> {
  const { logger } = options;
  const config = await loadConfig(options);
  await waitForOwnNames(config, { logger });
  const { auditFile } = config;
  const audit = auditFile === undefined ? undefined : await openAuditLog(auditFile, logger);
  try {
    return await serve(config, logger, audit);
  } catch (error) {
    await audit?.close();
    throw error;
  }
}

async function loadConfig(options: RunOptions): Promise<CoordinatorConfig> {
  if ('configFile' in options) return configOfFile(options.configFile, options.logger, options);
  return 'text' in options
    ? logWarnings(parseConfigText(options), options.name, options.logger)
    : standaloneConfig(options);
}

async function serve(
  config: CoordinatorConfig,
  logger: Logger,
  audit: AuditLog | undefined,
): Promise<RunningCoordinator> {
  const failure = new AbortController();
  const onFailed = (error: unknown) => failure.abort(restartFailed(config, error));
  const options = { logger, onFailed, classifyWrite, ...(audit === undefined ? {} : { audit: audit.write }) };
  const coordinator = await createServer(config, options);
  const { port, securePort, credentialFile, recovered } = coordinator;
  const services = await startServices(config, coordinator, logger);
  const { adminPort, metricsPort } = services;
  const { dataDirectory, host } = config;
  const endpoints = { host, port, securePort, adminPort, metricsPort, dataDirectory, credentialFile };
  logger.info({ event: 'coordinator_started', ...endpoints, ...recovered }, 'coordinator started');
  return {
    config,
    port,
    securePort,
    credentialFile,
    adminPort,
    metricsPort,
    findProblem: services.findProblem,
    readMetrics: services.readMetrics,
    failed: failure.signal,
    async stop() {
      logger.info({ event: 'coordinator_stopping', port }, 'coordinator stopping');
      await services.stop();
      await coordinator.stop();
      await audit?.close();
      logger.info({ event: 'coordinator_stopped', port }, 'coordinator stopped');
    },
  };
}

function restartFailed({ dataDirectory }: CoordinatorConfig, error: unknown): CoordinatorError {
  const facts = { code: 'restart_failed', dataDirectory, reason: messageOf(error) } as const;
  return new CoordinatorError(facts, { cause: error });
}

async function startServices(
  config: CoordinatorConfig,
  coordinator: Coordinator,
  logger: Logger,
): Promise<OperatorServices> {
  try {
    return await serveOperators(config, coordinator, logger);
  } catch (error) {
    await coordinator.stop();
    throw error;
  }
}

/**
 * Reads and parses a zoo.cfg, and logs its warnings.
 *
 * @throws CoordinatorError or ConfigError
 */
export async function configOfFile(
  file: string,
  logger: Logger,
  overrides: Pick<FileOptions, 'jaasFile' | 'allowAnonymous'> = {},
): Promise<CoordinatorConfig> {
  return logWarnings(parseZooCfg(await readConfigText(file), file, overrides), file, logger);
}

function logWarnings({ config, warnings }: ZooCfg, file: string, logger: Logger): CoordinatorConfig {
  for (const { message, ...facts } of warnings) logger.warn({ event: 'config_questionable', file, ...facts }, message);
  return config;
}

/** Reads the locations of a coordinator's files from its configuration file. */
export async function readConfiguredFiles(file: string): Promise<ZooCfgFiles> {
  return parseZooCfgFiles(await readConfigText(file), file);
}

async function readConfigText(file: string): Promise<string> {
  try {
    // Java reads properties files as Latin-1, so fall back to it.
    return decodeText(await readFile(file), { source: file });
  } catch (error) {
    throw new CoordinatorError({ code: 'config_unreadable', file, reason: messageOf(error) }, { cause: error });
  }
}

function standaloneConfig({ dataDir, host = '127.0.0.1', tickMs, ...options }: StandaloneOptions): CoordinatorConfig {
  const { adminPort, metricsPort, memoryLimitMb, allowAnonymous } = options;
  const adminHost = allowAnonymous ? host : '127.0.0.1';
  return coordinatorConfig({
    allowAnonymous,
    dataDirectory: dataDir,
    ...endpointConfig({ host, ...options }),
    tickMs,
    memoryLimitBytes: memoryLimitMb === undefined ? undefined : memoryLimitMb * 1024 * 1024,
    fourLetterWords: 'all',
    extendedTypes: 'enabled',
    connectionsPerAddressMax: 0,
    admin: adminPort === undefined ? undefined : { ...ADMIN_DEFAULTS, host: adminHost, port: adminPort },
    metrics: metricsPort === undefined ? undefined : { host, port: metricsPort, ofProcess: 'exported' },
  });
}
