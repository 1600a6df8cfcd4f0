import { availableParallelism, hostname } from 'node:os';
import { resolve } from 'node:path';
import { type Logger, silent } from '@reeve/base';
import { memoryLimitBytes } from '@reeve/base/platform';
import type { AuthInfo, ClientTls } from '@reeve/client';
import { type DeviceIds, hasStrayBlank, parseOffer, type ResourceAmounts, type ResourceOffer } from '@reeve/tasks';
import { AgentError } from './agent-error.ts';
import type { ListenSecurity } from './listen-security.ts';

export interface AgentOptions extends Pick<ListenSecurity, 'listenCertificate'> {
  /** `host:port,host:port/chroot` of the coordinators. */
  readonly connect: string;
  /** The root znode. Defaults to `/reeve`. */
  readonly root?: string;
  readonly auth?: readonly AuthInfo[];
  readonly tls?: ClientTls;
  /** The program and leading arguments that run `reeve`. */
  readonly command: readonly string[];
  /** Extra environment variables for workers, such as their credentials. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The name of this host. Defaults to the system host name. */
  readonly host?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Total memory for workers in MiB. Defaults to 75% of system memory. */
  readonly memoryMb?: number;
  /** The counted resources to divide among workers. `cpu` defaults to all CPUs, and `memory` to `memoryMb`. */
  readonly resources?: ResourceAmounts;
  readonly devices?: DeviceIds;
  /** The directory for releases, logs and worker state. */
  readonly directory: string;
  /** The address for serving releases and logs. Defaults to the address used to reach the coordinators. */
  readonly listenHost?: string;
  readonly listenPort?: number;
  /** On shutdown, stop the workers within this time. By default they keep running and the next agent adopts them. */
  readonly stopWorkersMs?: number;
  /** With `stopWorkersMs`, how long running at-most-once tasks may take. Defaults to one hour. */
  readonly finishOnceMs?: number;
  /** Whether workers keep metrics, for `RunningAgent.metrics()`. */
  readonly workerMetrics?: boolean;
  readonly sessionTimeoutMs?: number;
  readonly logger?: Logger;
}

type Optional = 'tls' | 'listenCertificate' | 'listenHost' | 'stopWorkersMs';

/** Validated options with defaults applied. */
export type AgentSettings = Required<Omit<AgentOptions, Optional | keyof ResourceOffer>> &
  ResourceOffer &
  Pick<AgentOptions, Optional>;

const NAME = /^[A-Za-z0-9._-]{1,64}$/;
const WORKERS_SHARE = 0.75;
/** The default of `finishOnceMs`. */
export const FINISH_ONCE_MS = 3_600_000;

/** Applies defaults and validates the options. @throws AgentError `agent_options_invalid` */
export function completeOptions({ resources, devices, ...options }: AgentOptions): AgentSettings {
  const settings = {
    root: '/reeve',
    auth: [],
    env: {},
    host: hostname().slice(0, 64),
    labels: {},
    memoryMb: Math.floor((memoryLimitBytes() / 1024 / 1024) * WORKERS_SHARE),
    listenPort: 0,
    finishOnceMs: FINISH_ONCE_MS,
    workerMetrics: false,
    sessionTimeoutMs: 10_000,
    logger: silent,
    ...options,
    directory: resolve(options.directory),
  };
  if (!NAME.test(settings.host)) {
    const rule = `Invalid host name "${settings.host.slice(0, 200)}": expected 1 to 64 of A-Z a-z 0-9 . _ -`;
    throw new AgentError({ code: 'agent_options_invalid', option: 'host' }, rule);
  }
  const untrimmed = Object.entries({ ...settings.labels })
    .flat()
    .find(hasStrayBlank);
  if (untrimmed !== undefined) {
    const message = `The label "${untrimmed.slice(0, 200)}" starts or ends with a blank. Remove it.`;
    throw new AgentError({ code: 'agent_options_invalid', option: 'labels' }, message);
  }
  const defaults = {
    cpu: availableParallelism(),
    memory: settings.memoryMb || Math.floor(memoryLimitBytes() / 1024 / 1024),
  };
  const counted = Object.entries(defaults).filter(([name]) => devices?.[name] === undefined);
  const offer = parseOffer({ ...Object.fromEntries(counted), ...resources }, devices);
  if ('problem' in offer) throw new AgentError({ code: 'agent_options_invalid', option: 'resources' }, offer.problem);
  return { ...settings, ...offer.value };
}
