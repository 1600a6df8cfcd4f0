import { existsSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { type Logger, messageOf } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { isLoopback } from '@reeve/command/input/listen-host';
import { readTextSync } from '@reeve/command/input/text-input';
import { runnerUser } from '@reeve/command/input/user';
import { untilAborted } from '@reeve/command/processes/interruptible';
import { createFile, makeDataDirectory } from '@reeve/command/processes/make-data-directory';
import { shrinkWhenIdle } from '@reeve/command/processes/shrink-when-idle';
import type { RunnerUser } from '@reeve/worker';
import { type LoadedConfig, loadConfig, type RawServe } from './config/load-config.ts';
import type { ServeConfig } from './config/schema.ts';
import { locateData } from './data-layout.ts';
import { formatAddress, locateHttp } from './endpoints.ts';
import { type HttpServer, startHttpServer } from './http-server.ts';
import { ServiceLog } from './service-log.ts';
import { StateDirectory } from './state-directory.ts';
import { Supervisor, type SupervisorOptions } from './supervisor.ts';

/** Runs `reeve serve` until a stop signal. */
export async function runServe(context: Context, raw: RawServe): Promise<ExitCode> {
  const loaded = await loadConfig(raw, context.settings, process.env);
  if (raw.check) return reportValid(context, loaded);
  const { config } = loaded;
  const { dataDir } = locateData(config);
  const users = findUsers(config);
  makeDataDirectory(dataDir, users.get(config.user));
  const state = await StateDirectory.lock(dataDir);
  const log = new ServiceLog(config.logLevel ?? 'info');
  try {
    await state.endOrphans(log.logger);
    claimMemberId(config, users.get(config.user));
    warnAboutRisks(config, log.logger);
    await supervise(context, { ...loaded, users, state, log, stop: context.stop });
  } finally {
    await Promise.all([state.release(), log.flush()]);
  }
  return EXIT_CODES.ok;
}

async function reportValid({ output }: Context, { file }: LoadedConfig): Promise<ExitCode> {
  await output.show({ valid: true, file }, () => `${file ?? 'The configuration'} is valid`);
  return EXIT_CODES.ok;
}

async function supervise(context: Context, options: SupervisorOptions): Promise<void> {
  const { config, state, log, stop } = options;
  const supervisor = new Supervisor(options);
  const server = await startHttpServer({
    ...locateHttp(config),
    service: supervisor,
    hasConsole: config.console !== false,
    metricsToken: chooseMetricsToken(config, state),
    logger: log.logger,
  });
  const killAll = () => supervisor.kill();
  process.once('exit', killAll);
  const stopped = untilAborted(stop);
  try {
    await Promise.race([stopped, supervisor.start(server.gateway)]);
    if (!stop.aborted) await announce(context, { ...options, supervisor, server });
    shrinkWhenIdle({ releasesStartup: true });
    await stopped;
    log.logger.info({ event: 'serve_stopping' }, 'stopping the components; a second signal kills them');
  } finally {
    await supervisor.stop();
    await server.stop();
    process.off('exit', killAll);
  }
}

/** Metrics name queues, handlers and tenants, so they need a token, except on an open server's own machine. */
function chooseMetricsToken(config: ServeConfig, state: StateDirectory): string | undefined {
  const { publicUrl, behindProxy } = config.console || {};
  const isLocal = isLoopback(locateHttp(config).host) && (publicUrl ?? behindProxy) === undefined;
  const { token, public: isPublic = isLocal && config.allowAnonymous } = config.metrics ?? {};
  return token ?? (isPublic ? undefined : state.readMetricsToken());
}

async function announce(
  { output }: Context,
  {
    config,
    log,
    supervisor,
    server,
  }: SupervisorOptions & { readonly supervisor: Supervisor; readonly server: HttpServer },
): Promise<void> {
  const { gateway } = server;
  const url = `${gateway.protocol}//${formatAddress(gateway)}`;
  const facts = { connect: supervisor.connect, url, httpPort: gateway.port, dataDirectory: locateData(config).dataDir };
  log.logger.info({ event: 'serve_ready', ...facts }, 'all components are ready');
  // Print the text banner only on a terminal. Elsewhere, standard output is part of the log, which has one format and
  // whose readers must not get the sign-in link.
  if (output.format === 'text' && !process.stdout.isTTY) return;
  await log.flush();
  const { consoleLink } = supervisor;
  const lines = [
    `Reeve is serving at ${facts.connect} and ${url}`,
    ...(consoleLink ? [`Sign in: ${consoleLink}`] : []),
  ];
  await output.show({ ...facts, pid: process.pid }, () => lines.join('\n'));
}

function findUsers({ user, agent, handlers }: ServeConfig): SupervisorOptions['users'] {
  const names = [user, (agent || undefined)?.user, (handlers || undefined)?.user].filter((name) => name !== undefined);
  try {
    return new Map(names.map((name) => [name, runnerUser(name)]));
  } catch (error) {
    throw usageError(`Cannot run as ${names.join(' and ')}: ${messageOf(error)}`);
  }
}

/** Writes `myid`, so that `reeve coordinator` opens the directory too, and so that no member starts on another's data. */
function claimMemberId(config: ServeConfig, owner: RunnerUser | undefined): void {
  const { id, coordinator } = config;
  const file = join(locateData(config).dataDir, 'myid');
  if (coordinator === false) return;
  if (id !== undefined) createFile(file, `${id}\n`, owner);
  else if (coordinator?.config !== undefined || !existsSync(file)) return;
  const found = readTextSync(file).trim();
  if (Number(found) === id) return;
  const advice =
    id === undefined
      ? 'Set "id" and "members", or coordinator.config. If it never was part of an ensemble, delete the file.'
      : `Correct "id", which is ${id}, or "dataDir".`;
  throw usageError(`${file} says that this directory belongs to member ${found.slice(0, 20)} of an ensemble`, advice);
}

function warnAboutRisks(config: ServeConfig, logger: Logger): void {
  const { agent } = config;
  const { dataDir, agentDir } = locateData(config);
  const destination = (config.backup || undefined)?.to;
  if (`${destination}${sep}`.startsWith(`${dataDir}${sep}`)) {
    logger.warn(
      { event: 'backup_in_data_directory', destination },
      'the backups are inside the data directory, and would be lost with it',
    );
  }
  const releases = join(agentDir, 'releases');
  if (agent === undefined && existsSync(releases) && readdirSync(releases).length > 0) {
    logger.warn({ event: 'agent_missing', releases }, 'the data directory has fleet releases, but no agent runs them');
  }
}
