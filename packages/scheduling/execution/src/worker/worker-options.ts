import { hostname } from 'node:os';
import { isAbsolute, resolve } from 'node:path';
import { CodedError, type Logger, silent } from '@reeve/base';
import type { AuthInfo, ClientTls, SessionKey } from '@reeve/client';
import { isQueueName, type Outcome, QUEUE_NAME_RULE, type WorkerLiveSettings } from '@reeve/tasks';
import type { AttemptResult } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { OutputPiece } from '../attempt/messages.ts';

/** An attempt whose end is written. */
export interface AttemptReport {
  readonly queue: string;
  /** The handler; undefined for a command. */
  readonly handler?: string | undefined;
  readonly result: 'succeeded' | 'failed' | 'cancelled';
  /** The code of its error. */
  readonly error?: string | undefined;
  /** How its task has ended with it; none when the task runs again. */
  readonly outcome?: Outcome | undefined;
  /** How long it ran, milliseconds; none when it never started. */
  readonly ranMs?: number | undefined;
  /** How long the task waited from when it was due until it first started, milliseconds; of first attempts alone. */
  readonly waitedMs?: number | undefined;
}

/** A worker as its present session knows it. */
export interface Registration {
  readonly workerId: string;
  /** Whoever has it can end the session on behalf of the worker, should that have died. */
  readonly session: SessionKey;
  readonly handlers: readonly string[];
}

/** A user of this machine, as whom tasks run. */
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

/** What tasks write, and where others can ask for it. */
export interface ServedTaskLogs {
  readonly logs: AttemptLogSink;
  /** Resolves when they can be asked for, or cannot: the worker does not register before. */
  readonly served: Promise<unknown>;
  /** `http://host:port`; undefined where they are not served. */
  readonly address: string | undefined;
}

/** What a worker is started with. Only `connect` must be given. */
export interface WorkerOptions {
  /** `host:port,host:port/chroot` of the coordinators. */
  readonly connect: string;
  /** The znode under which the platform lives; `/reeve` unless given. */
  readonly root?: string;
  /** Identities that its sessions present. */
  readonly auth?: readonly AuthInfo[];
  /** Connects with TLS; plainly unless given. */
  readonly tls?: ClientTls;
  /** The first part of its workerIds; the name of the host unless given. */
  readonly name?: string;
  /** How many attempts it runs at the same time; 4. */
  readonly slots?: number;
  /** The same, in place of `slots`, for handlers that mostly wait: their attempts share a few processes. */
  readonly concurrency?: number;
  /** The queues that it serves; `default`. */
  readonly queues?: readonly string[];
  /** Handler modules, JavaScript or TypeScript. */
  readonly handlers?: readonly string[];
  /** `files`: loads handlers again as soon as their files change, rather than when it starts its next process. */
  readonly watch?: 'files';
  /** A handler that it runs once, without a payload, before it takes tasks: when that fails, so does its start. */
  readonly check?: string;
  /** Whether it runs commands; `refused` unless given. */
  readonly commands?: 'allowed' | 'refused';
  /** The fleet that it belongs to; `default`. */
  readonly fleet?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The session time-out asked for, milliseconds: so long after its death its tasks move on. 10 s. */
  readonly sessionTimeoutMs?: number;
  /**
   * Limit of the JavaScript heap of each runner, mebibytes; that of Node unless given. It is also what the worker offers to
   * tasks that ask for memory.
   */
  readonly memoryMaxMb?: number;
  /** Number of attempts after which a handler process is replaced. Default: 1,000,000. */
  readonly recycleTasks?: number;
  /**
   * Resident memory in MiB above which a handler process is replaced after its current attempts. Regardless of this option, a
   * process is replaced once it has leaked about half of its free heap.
   */
  readonly recycleMemoryMb?: number;
  /** The user as whom tasks run; that of the worker unless given. Only root can choose another one. */
  readonly runAs?: RunnerUser;
  /** Milliseconds between asking an attempt to stop (time-out, cancel) and ending its process. 2 s. */
  readonly graceMs?: number;
  /** Milliseconds that `drain` waits for what runs. 30 s. */
  readonly drainMs?: number;
  /** What `drain` does after that with tasks that may run only once: `finished` waits, however long they take; `stopped`. */
  readonly once?: 'stopped' | 'finished';
  /** The most bytes of a result as JSON. 256 KiB. */
  readonly resultBytesMax?: number;
  readonly logger?: Logger;
  /** Called when it is registered, in each session anew. */
  readonly onRegistered?: (registration: Registration) => void;
  /** Called for each line that handlers write, to standard output or error; unless given, the log has them at `debug`. */
  readonly onOutput?: (line: string) => void;
  /** Called when a process in which tasks run has started, or is gone: with the ids of all of them. */
  readonly onRunners?: (pids: readonly number[]) => void;
  /** Keeps what tasks write, and says where that can be asked for; unless given, only its end is kept, with the task. */
  readonly taskLogs?: ServedTaskLogs;
  /** Called for each attempt whose end is written. */
  readonly onAttempt?: (attempt: AttemptReport) => void;
  /** Called when the configuration wants the log at another level; undefined: at the one it was started with. */
  readonly setLogLevel?: (level: WorkerLiveSettings['logLevel']) => void;
}

type WithoutDefault = 'tls' | 'runAs' | 'onOutput' | 'watch' | 'taskLogs' | 'check' | 'recycleMemoryMb';

/** Validated worker options with the defaults filled in. */
export type WorkerSettings = Required<Omit<WorkerOptions, WithoutDefault | 'memoryMaxMb' | 'concurrency'>> &
  Pick<WorkerOptions, WithoutDefault> & {
    readonly memoryMaxMb: number | undefined;
    /** Whether attempts of handlers share processes. */
    readonly processes: 'own' | 'shared';
  };

/** Facts of options that cannot be used. */
export interface WorkerOptionFacts {
  readonly code: 'worker_options_invalid';
  readonly option: keyof WorkerOptions;
}

/** A worker cannot be started with these options. */
export class WorkerOptionsError extends CodedError<WorkerOptionFacts> {}

const NAME = /^[A-Za-z0-9._-]{1,64}$/;

/** Fills in the defaults and checks every option. @throws WorkerOptionsError */
export function completeOptions(options: WorkerOptions): WorkerSettings {
  const settings = completeSettings(options);
  if (settings.handlers.length === 0 && settings.commands === 'refused') {
    throw invalid('handlers', 'must name at least one module, or commands be allowed: there is nothing it could run');
  }
  return settings;
}

/** The same for a worker that has its handlers from elsewhere. @throws WorkerOptionsError */
export function completeSettings({
  memoryMaxMb,
  handlers = [],
  concurrency,
  ...options
}: WorkerOptions): WorkerSettings {
  if (concurrency !== undefined && options.slots !== undefined) {
    throw invalid('concurrency', 'is another way to say `slots`: choose one');
  }
  const settings = {
    root: '/reeve',
    auth: [],
    name: hostname().slice(0, 64),
    slots: concurrency ?? 4,
    processes: concurrency === undefined ? ('own' as const) : ('shared' as const),
    queues: ['default'],
    commands: 'refused' as const,
    fleet: 'default',
    labels: {},
    sessionTimeoutMs: 10_000,
    graceMs: 2_000,
    drainMs: 30_000,
    once: 'stopped' as const,
    recycleTasks: 1_000_000,
    resultBytesMax: 256 * 1024,
    logger: silent,
    onRegistered: () => {},
    onRunners: () => {},
    onAttempt: () => {},
    setLogLevel: () => {},
    ...options,
    handlers: handlers.map((module) => (isAbsolute(module) ? module : resolve(module))),
    memoryMaxMb,
  };
  check(settings);
  return settings;
}

function check(settings: WorkerSettings): void {
  const wholes = [
    'slots',
    'sessionTimeoutMs',
    'graceMs',
    'drainMs',
    'resultBytesMax',
    'memoryMaxMb',
    'recycleTasks',
    'recycleMemoryMb',
  ] as const;
  for (const option of wholes) {
    const value = settings[option];
    if (value === undefined || (Number.isSafeInteger(value) && value > 0)) continue;
    throw invalid(option, `must be a whole number above 0, not ${value}`);
  }
  for (const option of ['name', 'fleet'] as const) {
    if (!NAME.test(settings[option]))
      throw invalid(option, `must be 1 to 64 of A-Z a-z 0-9 . _ -, not ${settings[option]}`);
  }
  if (settings.queues.length === 0) throw invalid('queues', 'must name at least one queue');
  // No master could read the record of a worker with another.
  const illegal = settings.queues.find((queue) => !isQueueName(queue));
  if (illegal !== undefined) throw invalid('queues', `must name queues: ${QUEUE_NAME_RULE}, not "${illegal}"`);
}

function invalid(option: keyof WorkerOptions, rule: string): WorkerOptionsError {
  return new WorkerOptionsError({ code: 'worker_options_invalid', option }, `the option ${option} ${rule}`);
}
