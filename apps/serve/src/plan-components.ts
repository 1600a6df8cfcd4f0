import { isAbsolute } from 'node:path';
import { memoryLimitBytes } from '@reeve/base/platform';
import { parseDuration } from '@reeve/command/input/duration';
import type { Instructions } from '@reeve/command/processes/parent';
import type { Gateway } from '@reeve/console';
import type { Section, ServeConfig } from './config/schema.ts';
import { locateData } from './data-layout.ts';
import { findOwnMember, LOOPBACK_HOST, locateHistory, locateHttp } from './endpoints.ts';
import { generateZooCfg } from './zoo-cfg.ts';

/** In shutdown order: a component stops before those that it needs. */
export const STAGES = ['tasks', 'clients', 'servers', 'coordinator'] as const;

/** A child process of `reeve serve`. */
export interface ComponentPlan {
  readonly name: string;
  /** A long-running `reeve` command. Secrets go in `env`, because every user can read a command line. */
  readonly args: readonly string[];
  readonly stage: (typeof STAGES)[number];
  /** Time for a graceful shutdown. */
  readonly graceMs: number;
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Default: the top-level `auth`. */
  readonly auth?: string | undefined;
  /** Default: the top-level `user`. */
  readonly user?: string | undefined;
  readonly namespace?: string | undefined;
  /** Directories that are created for its user. */
  readonly directories?: readonly string[];
  readonly instructions?: Instructions;
  /** `low` yields the CPU to the coordinator and the master. */
  readonly priority?: 'low';
}

const DRAIN = '30s';
const FINISH_ONCE = '1h';
/** Time for a worker's or an agent's last writes. */
const LAST_WRITES_MS = 20_000;
/** A member waits for a quorum, however long that takes. */
const NO_START_TIMEOUT = ['--start-timeout=0'];

/**
 * Makes glibc return the compiler's scratch memory, a few MiB per process, at the price of more system calls. The
 * coordinator does not pay that, and tasks must not inherit it.
 */
const SMALL_FOOTPRINT = { MALLOC_MMAP_THRESHOLD_: '16384', MALLOC_ARENA_MAX: '2' };

/** Lists the components that connect to a coordinator. */
export function planClients(config: ServeConfig, gateway: Gateway): readonly ComponentPlan[] {
  const { master = {}, history = {}, console: web = {}, backup = false } = config;
  const { outbox = false, agent = false, handlers = false } = config;
  return [
    master && planMaster(master),
    history && planHistory(history, config),
    web && planConsole(web, config, gateway),
    backup && planBackup(backup, config),
    outbox && planOutbox(outbox, config),
    agent && planAgent(agent, config),
    handlers && planHandlers(handlers),
  ].filter((plan) => plan !== false);
}

export function planCoordinator(config: ServeConfig): ComponentPlan {
  const { config: file, logDir } = config.coordinator || {};
  return {
    name: 'coordinator',
    args: ['coordinator', ...toFlags({ config: file, allowAnonymous: file !== undefined && config.allowAnonymous })],
    instructions: file === undefined ? { zooCfg: generateZooCfg(config, memoryLimitBytes()) } : {},
    directories: logDir === undefined ? [] : [logDir],
    stage: 'coordinator',
    graceMs: 12_000,
  };
}

function planMaster({ auth, ...flags }: Section<'master'>): ComponentPlan {
  const args = ['master', ...toFlags(flags), ...NO_START_TIMEOUT];
  return { name: 'master', args, auth, env: SMALL_FOOTPRINT, stage: 'servers', graceMs: 6_000 };
}

function planHistory({ auth, env, database, blobs, ...flags }: Section<'history'>, config: ServeConfig): ComponentPlan {
  const { host, port, certificate } = locateHistory(config);
  const dataDir = database === undefined ? locateData(config).historyDir : undefined;
  const security = certificate ? { certFile: certificate.cert, keyFile: certificate.key } : { plain: true };
  const advertise = flags.advertise ?? (host === '*' ? findOwnMember(config)?.host : undefined);
  return {
    name: 'history',
    args: ['history', ...toFlags({ ...flags, dataDir, host, port, advertise, ...security }), ...NO_START_TIMEOUT],
    auth,
    env: { ...SMALL_FOOTPRINT, ...env, REEVE_HISTORY_DATABASE: database, REEVE_HISTORY_BLOBS: blobs },
    directories: dataDir === undefined ? [] : [dataDir],
    priority: 'low',
    stage: 'servers',
    graceMs: 11_000,
  };
}

function planConsole(section: Section<'console'>, config: ServeConfig, gateway: Gateway): ComponentPlan {
  const { auth, namespace, sharedKey = config.members !== undefined && !section.keyFile, ...rest } = section;
  const { oidcSecret, links, ...flags } = rest;
  const negated = { noLinks: links === false, noOidcUserinfo: flags.oidcUserinfo === false };
  const key = sharedKey ? { sharedKey } : { keyFile: locateData(config).consoleKey };
  const watchCertificate = [locateHttp(config).certificate?.cert ?? [], flags.watchCertificate ?? []].flat();
  const isPlain = flags.apiHost !== undefined && (config.plain || config.http?.plain);
  return {
    name: 'console',
    args: [
      'console',
      ...toFlags({
        ...flags,
        ...negated,
        ...key,
        watchCertificate,
        host: LOOPBACK_HOST,
        port: 0,
        ...(isPlain && { plain: true }),
      }),
      ...NO_START_TIMEOUT,
    ],
    auth,
    namespace,
    // In the variable, a single "@" names a file.
    env: { ...SMALL_FOOTPRINT, REEVE_OIDC_SECRET: oidcSecret?.replace(/^@/, '@@') },
    instructions: { gateway },
    priority: 'low',
    stage: 'clients',
    graceMs: 14_000,
  };
}

function planBackup({ auth, env, history, ...flags }: Section<'backup'>, config: ServeConfig): ComponentPlan {
  const { to = '', every = '1h' } = flags;
  return {
    name: 'backup',
    args: ['backup', ...toFlags({ ...flags, every, noHistory: history === false })],
    auth: auth ?? (config.console || undefined)?.auth,
    env,
    directories: isAbsolute(to) ? [to] : [],
    priority: 'low',
    stage: 'clients',
    graceMs: 11_000,
  };
}

function planOutbox(
  { auth, namespace, name = '', database, ...flags }: Section<'outbox'>,
  config: ServeConfig,
): ComponentPlan {
  return {
    name: 'outbox',
    args: ['outbox', 'run', ...toFlags(flags), ...NO_START_TIMEOUT, name],
    auth: auth ?? (config.console || undefined)?.auth,
    namespace,
    env: { ...SMALL_FOOTPRINT, REEVE_OUTBOX_DATABASE: database },
    stage: 'clients',
    graceMs: 21_000,
  };
}

function planAgent(section: Section<'agent'>, config: ServeConfig): ComponentPlan {
  const { auth, env, user, namespace, labels, resources, keepWorkers, ...flags } = section;
  const { stopWorkers = DRAIN, finishOnce = FINISH_ONCE } = flags;
  const { agentDir: dataDir } = locateData(config);
  const own = { dataDir, label: labels, resource: resources, ...(!keepWorkers && { stopWorkers, finishOnce }) };
  const workersMs = keepWorkers ? 0 : Math.max(parseDuration(stopWorkers), parseDuration(finishOnce));
  return {
    ...{ name: 'agent', auth, env, user, namespace },
    args: ['agent', ...toFlags({ ...flags, ...own }), ...NO_START_TIMEOUT],
    directories: [dataDir],
    stage: 'tasks',
    graceMs: workersMs + LAST_WRITES_MS,
  };
}

function planHandlers(section: Section<'handlers'>): ComponentPlan {
  const { auth, env, user, namespace, files, labels, resources, drain = DRAIN, finishOnce = true, ...flags } = section;
  const own = { handlers: files, label: labels, resource: resources, drain, nice: flags.nice ?? 5 };
  return {
    ...{ name: 'handlers', auth, env, user, namespace },
    args: ['worker', ...toFlags({ ...flags, ...own, noFinishOnce: !finishOnce }), ...NO_START_TIMEOUT],
    stage: 'tasks',
    graceMs: finishOnce ? Number.POSITIVE_INFINITY : parseDuration(drain) + LAST_WRITES_MS,
  };
}

type FlagValue = string | number | boolean | readonly string[] | Readonly<Record<string, unknown>> | undefined;

/** Turns `{ retainMax: 5, label: { a: 1 } }` into `--retain-max=5 --label=a=1`. A list repeats its flag. */
function toFlags(values: Readonly<Record<string, FlagValue>>): readonly string[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const flag = `--${key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    if (value === undefined || typeof value === 'boolean') return value ? [flag] : [];
    if (typeof value !== 'object') return [`${flag}=${value}`];
    const items = Array.isArray(value) ? value : Object.entries(value).map(([name, item]) => `${name}=${item}`);
    return items.map((item) => `${flag}=${item}`);
  });
}
