import { hostname } from 'node:os';
import { isAbsolute, resolve } from 'node:path';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { OutputPiece } from '@reeve/attempts/attempt/messages';
import { CodedError, type Logger, silent } from '@reeve/base';
import type { AuthInfo, ClientTls, Coordination, SessionKey } from '@reeve/client';
import { START_TIMEOUT_MS } from '@reeve/client/retry-start';
import type { ConnectOptions } from '@reeve/sdk/reeve';
import { type EncryptionOptions, type NodeKeyring, openKeyring } from '@reeve/sdk-core/encryption';
import {
  hasStrayBlank,
  isQueueName,
  type Outcome,
  parseOffer,
  QUEUE_NAME_RULE,
  RELEASE_LABEL,
  type ResourceOffer,
  VALUE_BYTES_MAX,
  type WorkerLiveSettings,
} from '@reeve/tasks';
import type { WorkerRunSettings } from '../in-process/program-worker-options.ts';
import { findReleaseProblem, withReleaseVariable } from './worker-release.ts';

/** An attempt whose result was recorded. */
export interface AttemptReport {
  readonly queue: string;
  /** Undefined for a command. */
  readonly handler?: string | undefined;
  readonly result: 'succeeded' | 'failed' | 'cancelled';
  /** The error code. */
  readonly error?: string | undefined;
  /** The outcome of the task. Undefined if it will be retried. */
  readonly outcome?: Outcome | undefined;
  /** Undefined if the attempt never started. */
  readonly ranMs?: number | undefined;
  /** Queue latency: the time from when the task was due until it started. Only for first attempts. */
  readonly waitedMs?: number | undefined;
  /** Present for a task with a journal. `isResumed`: an earlier attempt began the journal. */
  readonly durable?: { readonly isResumed: boolean; readonly submittedAt: number } | undefined;
}

export interface Registration {
  readonly workerId: string;
  /** Lets a supervisor end the session at once if the worker dies. */
  readonly session: SessionKey;
  readonly handlers: readonly string[];
}

/** The operating system user that tasks run as. */
export interface RunnerUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Receives the output of attempts. */
export interface AttemptLogSink {
  write(spec: AttemptSpec, pieces: readonly OutputPiece[]): void;
  ended(spec: AttemptSpec, result: AttemptResult): void;
}

/** Task logs, and the address that serves them. */
export interface ServedTaskLogs {
  readonly logs: AttemptLogSink;
  /** The worker registers after this has resolved. */
  readonly served: Promise<unknown>;
  /** `http://host:port`, or undefined if the logs are not served. */
  readonly address: string | undefined;
  /** Receives each session of the worker before it registers. */
  useSession?(client: Coordination): void;
}

type SharedOptions = Omit<WorkerRunSettings, keyof ConnectOptions | 'concurrency' | 'graceMs' | 'signals' | 'onError'>;

/** The options that mean the same for `runWorker()`. */
type CommonOptions = { [Option in keyof SharedOptions]: NonNullable<SharedOptions[Option]> };

/** Only `connect` is required. */
export interface WorkerOptions extends CommonOptions {
  /** The coordinators, as `host:port,host:port/chroot`. */
  readonly connect: string;
  /** The root znode. Default: `/reeve`. */
  readonly root?: string;
  /** Credentials for the coordinator. */
  readonly auth?: readonly AuthInfo[];
  /** Default: no TLS. */
  readonly tls?: ClientTls;
  /** The keys of encrypted tasks. Default: `REEVE_ENCRYPTION_KEY_FILE` and `REEVE_ENCRYPTION_KEY_ID`. */
  readonly encryption?: EncryptionOptions | undefined;
  /** Maximum number of concurrent attempts, each alone in a process. Default: 4. */
  readonly slots?: number;
  /** An alternative to `slots` for I/O-bound handlers, whose attempts then share a few processes. */
  readonly concurrency?: number;
  /** Paths of handler modules, in JavaScript or TypeScript. */
  readonly handlers?: readonly string[];
  /** `files`: reloads handlers as soon as their files change, instead of when the next process starts. */
  readonly watch?: 'files';
  /** A handler to run once at startup, without a payload. If it fails, the worker does not start. */
  readonly check?: string;
  /** Whether the worker runs commands. Default: `refused`. */
  readonly commands?: 'allowed' | 'refused';
  /**
   * The heap limit of each handler process in MiB, and the memory that the worker offers to each task. Default: Node's
   * limit.
   */
  readonly memoryMaxMb?: number;
  /** Number of attempts after which a handler process is replaced. Default: 1,000,000. */
  readonly recycleTasks?: number;
  /**
   * Resident memory in MiB above which a handler process is replaced after its current attempts. Regardless of this option, a
   * process is replaced once it has leaked about half of its free heap.
   */
  readonly recycleMemoryMb?: number;
  /** The user that tasks run as. Requires root. Default: the worker's user. */
  readonly runAs?: RunnerUser;
  /** Time between aborting an attempt and killing its process. Default: 2 s. */
  readonly graceMs?: number;
  /** `stopped`: `drain()` aborts at-most-once tasks after `drainMs` too, so they end as `lost`. Default: `finished`. */
  readonly once?: 'stopped' | 'finished';
  readonly logger?: Logger;
  /** Called before the registration of each session, after which the worker may have tasks. Throw to prevent it. */
  readonly onRegistering?: () => void;
  /** Called after the registration of each session. */
  readonly onRegistered?: (registration: Registration) => void;
  /** Receives each line that handlers print. Default: the log, at level `debug`. */
  readonly onOutput?: (line: string) => void;
  /** Receives the pids of all runner processes whenever one starts or exits. */
  readonly onRunners?: (pids: readonly number[]) => void;
  /** Stores the full output of tasks. Without it, only the tail is stored, with the task. */
  readonly taskLogs?: ServedTaskLogs;
  /** Called for each attempt whose result was recorded. */
  readonly onAttempt?: (attempt: AttemptReport) => void;
  /** Called when the configuration changes the log level. Undefined restores the initial level. */
  readonly setLogLevel?: (level: WorkerLiveSettings['logLevel']) => void;
}

type WithoutDefault = 'tls' | 'runAs' | 'onOutput' | 'watch' | 'taskLogs' | 'check' | 'recycleMemoryMb';

/** Validated worker options with the defaults filled in. */
export type WorkerSettings = Required<
  Omit<WorkerOptions, WithoutDefault | keyof ResourceOffer | 'memoryMaxMb' | 'concurrency' | 'release' | 'encryption'>
> &
  ResourceOffer &
  Pick<WorkerOptions, WithoutDefault> & {
    readonly memoryMaxMb: number | undefined;
    /** Whether attempts of handlers share processes. */
    readonly processes: 'own' | 'shared';
    /** Whether the worker also serves its handlers' default queues, which it does unless queues were given. */
    readonly servesHandlerQueues: boolean;
    /** Absent in the session of an HTTP worker, which keeps its keys to itself. */
    readonly keyring?: NodeKeyring | undefined;
  };

export interface WorkerOptionFacts {
  readonly code: 'worker_options_invalid';
  readonly option: keyof WorkerOptions;
}

export class WorkerOptionsError extends CodedError<WorkerOptionFacts> {}

const NAME = /^[A-Za-z0-9._-]{1,64}$/;

/** Validates the options and fills in the defaults. @throws WorkerOptionsError */
export function completeOptions(options: WorkerOptions): WorkerSettings {
  const settings = completeSettings(withReleaseVariable(options));
  if (settings.handlers.length === 0 && settings.commands === 'refused') {
    throw invalid('handlers', 'must list at least one module, unless commands are allowed');
  }
  return { ...settings, keyring: openKeyring(options.encryption) };
}

/** Like `completeOptions`, for a worker whose handlers do not come from modules. @throws WorkerOptionsError */
export function completeSettings({
  memoryMaxMb,
  handlers = [],
  concurrency,
  resources,
  devices,
  release,
  encryption: _,
  ...options
}: WorkerOptions): WorkerSettings {
  if (concurrency !== undefined && options.slots !== undefined) {
    throw invalid('concurrency', 'cannot be combined with `slots`');
  }
  const releaseProblem = findReleaseProblem({ release, labels: options.labels });
  if (releaseProblem !== undefined) throw invalid('release', releaseProblem);
  const offer = parseOffer(resources, devices);
  if ('problem' in offer)
    throw new WorkerOptionsError({ code: 'worker_options_invalid', option: 'resources' }, offer.problem);
  const settings = {
    root: '/reeve',
    auth: [],
    name: hostname().slice(0, 64),
    slots: concurrency ?? 4,
    processes: concurrency === undefined ? ('own' as const) : ('shared' as const),
    queues: ['default'],
    servesHandlerQueues: options.queues === undefined,
    commands: 'refused' as const,
    fleet: 'default',
    pinnedOnly: false,
    sessionTimeoutMs: 10_000,
    startTimeoutMs: START_TIMEOUT_MS,
    graceMs: 2_000,
    drainMs: 30_000,
    once: 'finished' as const,
    recycleTasks: 1_000_000,
    resultBytesMax: VALUE_BYTES_MAX,
    logger: silent,
    onRegistering: () => {},
    onRegistered: () => {},
    onRunners: () => {},
    onAttempt: () => {},
    setLogLevel: () => {},
    ...options,
    ...offer.value,
    labels: { ...options.labels, ...(release !== undefined && { [RELEASE_LABEL]: release }) },
    handlers: handlers.map((module) => (isAbsolute(module) ? module : resolve(module))),
    memoryMaxMb,
  };
  check(settings);
  return settings;
}

function check(settings: WorkerSettings): void {
  const integers = [
    'slots',
    'sessionTimeoutMs',
    'graceMs',
    'drainMs',
    'resultBytesMax',
    'memoryMaxMb',
    'recycleTasks',
    'recycleMemoryMb',
  ] as const;
  for (const option of integers) {
    const value = settings[option];
    if (value === undefined || (Number.isSafeInteger(value) && value > 0)) continue;
    throw invalid(option, `must be a positive integer; got ${String(value).slice(0, 200)}`);
  }
  const { startTimeoutMs } = settings;
  if (typeof startTimeoutMs !== 'number' || !(startTimeoutMs >= 0))
    throw invalid('startTimeoutMs', `must be 0 or a positive number; got ${String(startTimeoutMs).slice(0, 200)}`);
  for (const option of ['name', 'fleet'] as const) {
    if (!NAME.test(settings[option]))
      throw invalid(
        option,
        `must be 1 to 64 characters from A-Z a-z 0-9 . _ -, such as "web-1"; got "${String(settings[option]).slice(0, 200)}"`,
      );
  }
  if (typeof settings.pinnedOnly !== 'boolean')
    throw invalid('pinnedOnly', `must be true or false; got ${JSON.stringify(settings.pinnedOnly)?.slice(0, 200)}`);
  if (settings.pinnedOnly && !settings.labels[RELEASE_LABEL])
    throw invalid('pinnedOnly', 'requires a release. Name it with --release, the option `release` or REEVE_RELEASE');
  const untrimmed = Object.entries(settings.labels).flat().find(hasStrayBlank);
  // A stored fleet may have such a label, and must keep its workers. Fleet files and agents check their own.
  if (untrimmed !== undefined && settings.fleet === 'default')
    throw invalid('labels', `contains "${untrimmed.slice(0, 200)}", which starts or ends with a blank. Remove it`);
  if (settings.queues.length === 0) throw invalid('queues', 'must list at least one queue');
  // Masters cannot read the record of a worker with an invalid queue name.
  const illegal = settings.queues.find((queue) => !isQueueName(queue));
  if (illegal !== undefined)
    throw invalid('queues', `contains the invalid queue name "${String(illegal).slice(0, 200)}": ${QUEUE_NAME_RULE}`);
}

function invalid(option: keyof WorkerOptions, rule: string): WorkerOptionsError {
  return new WorkerOptionsError({ code: 'worker_options_invalid', option }, `The option ${option} ${rule}`);
}
