import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Backoff, backoffMs, type Deferred, deferred, type Logger, messageOf } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import { type ExecutorHost, monotonicMs, PoolError, type RunnerUser, type Supervisor } from '@reeve/execution';
import type { Devices } from '@reeve/tasks';
import type { FromRunner, RunnerSettings } from '../protocol/messages.ts';
import { stderrTail } from './exit-error.ts';
import { HandlerFiles } from './handler-files.ts';
import { type RunnerExit, type RunnerHooks, RunnerProcess, spawnOptionsFor } from './runner-process.ts';

/** How often busy runners are checked. This is the precision of forced timeouts. */
const SWEEP_MS = 100;
/** A runner that has not loaded the handlers by then is killed. */
export const LOAD_MS_MAX = 60_000;
const RESTART_BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 10_000, jitter: 0.2 };

export interface SupervisorOptions {
  readonly settings: RunnerSettings;
  /** `files`: reloads handlers as soon as their files change, instead of when the next runner starts. */
  readonly watch?: 'files' | undefined;
  /** The user that runners run as. Default: the worker's. */
  readonly runAs?: RunnerUser | undefined;
  /** The worker's devices. A runner sees only those of its own attempt. */
  readonly devices?: Devices | undefined;
  readonly logger: Logger;
  /** Receives each line that runners print. Default: the log, at level `debug`. */
  readonly onOutput?: ((line: string) => void) | undefined;
  /** Receives the pids of all runners when one exits or starts, before it is sent any work. */
  readonly onRunners?: (pids: readonly number[]) => void;
  /** The directory of the runner scripts. */
  readonly runners?: URL;
}

/** A runner process together with the attempts that it was sent. */
export interface SupervisedRunner {
  readonly process: RunnerProcess;
  readonly length: number;
  readonly state?: 'starting' | 'ready' | 'retired';
  kill(): void;
  /** Called periodically while any runner is busy. */
  sweep?(nowMs: number): void;
  handOver?(): void;
  retireIfOlderThan?(version: number): void;
}

/** The executor that runs most handlers. One of its processes is kept warm. */
export interface DefaultExecutor {
  readonly hasProcess: boolean;
  startProcess(): void;
}

/** Owns the life cycle of all runner processes: loading and reloading handlers, restarts, leases and shutdown. */
export class RunnerSupervisor implements Supervisor {
  readonly options: SupervisorOptions;
  readonly host: ExecutorHost;
  readonly files: HandlerFiles;
  readonly #defaultExecutor: () => DefaultExecutor;
  readonly #directory: URL;
  readonly #runners = new Set<SupervisedRunner>();
  /** The runners that have failed to start since one has succeeded. */
  #startFailures = 0;
  #backoffTimer: NodeJS.Timeout | undefined;
  /** The version of the handler files that new attempts use. */
  #version = 0;
  #leaseMs = Number.MAX_SAFE_INTEGER;
  #sweeper: NodeJS.Timeout | undefined;
  #loading: Deferred<void> | undefined;
  #stopping: Deferred<void> | undefined;

  constructor(options: SupervisorOptions, host: ExecutorHost, defaultExecutor: () => DefaultExecutor) {
    this.options = options;
    this.host = host;
    this.files = new HandlerFiles(options.settings.modules);
    this.#defaultExecutor = defaultExecutor;
    this.#directory = options.runners ?? new URL('.', import.meta.resolve('#runner/watchdog'));
  }

  async start(): Promise<void> {
    const { runAs, watch, settings } = this.options;
    checkUser(runAs, new URL('commands-main.js', this.#directory));
    if (watch === 'files') this.files.watch(() => this.#startProcess(this.#defaultExecutor()));
    if (settings.modules.length === 0) return;
    this.#defaultExecutor().startProcess();
    this.#loading = deferred();
    const deadline = setTimeout(() => this.#killAll(), LOAD_MS_MAX);
    await this.#loading.promise.finally(() => clearTimeout(deadline));
  }

  get isHealthy(): boolean {
    return this.#startFailures === 0;
  }

  get isStarting(): boolean {
    return [...this.#runners].some(({ state }) => state === 'starting');
  }

  flush(): void {
    for (const runner of this.#runners) {
      runner.process.flush();
      if (runner.length > 0) this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS);
    }
  }

  renewLease(deadlineMs: number): void {
    this.#leaseMs = deadlineMs;
    for (const runner of this.#runners) runner.process.renewLease(deadlineMs);
  }

  handOver(): void {
    for (const runner of this.#runners) runner.handOver?.();
  }

  async stop(): Promise<void> {
    this.#stopping ??= deferred();
    this.files.unwatch();
    clearInterval(this.#sweeper);
    clearTimeout(this.#backoffTimer);
    if (this.#runners.size === 0) return;
    for (const runner of this.#runners) {
      if (runner.length > 0) runner.kill();
      else {
        // The session has ended, and its lease must not cut `onStop` short. An idle runner starts no more attempts.
        runner.process.renewLease(monotonicMs() + this.options.settings.graceMs);
        runner.process.release();
      }
    }
    const deadline = setTimeout(() => this.#killAll(), this.options.settings.graceMs);
    await this.#stopping.promise;
    clearTimeout(deadline);
  }

  /** Spawns a process. Its owner calls `add` next, and `remove` after it has exited. */
  spawn(script: 'handlers-main.js' | 'commands-main.js', own: RunnerHooks): RunnerProcess {
    const { runAs, logger, onOutput } = this.options;
    const entry = new URL(script, this.#directory);
    const hidden = Object.fromEntries(Object.keys(this.options.devices ?? {}).map((name) => [name, []]));
    const devices = { ...hidden, ...own.devices };
    return new RunnerProcess({ ...own, devices, entry, runAs, logger, onOutput, leaseMs: this.#leaseMs });
  }

  add(runner: SupervisedRunner): void {
    this.#runners.add(runner);
    this.#reportPids();
  }

  remove(runner: SupervisedRunner): void {
    this.#runners.delete(runner);
    this.#reportPids();
    if (this.#runners.size === 0) this.#stopping?.resolve();
    this.host.wake();
  }

  /** Starts another process for `executor`, unless recent failures call for a pause. */
  scaleUp(executor: Pick<DefaultExecutor, 'startProcess'>): void {
    if (this.#backoffTimer === undefined) this.#startProcess(executor);
  }

  /** Starts a process if none is left, so that the next attempt does not wait for one. */
  keepWarm(): void {
    const executor = this.#defaultExecutor();
    if (!executor.hasProcess && monotonicMs() < this.#leaseMs) this.#startProcess(executor);
  }

  onReady(version: number, { handlers, runOptions = {} }: Extract<FromRunner, { kind: 'ready' }>): void {
    if (version > this.#version) {
      this.#version = version;
      this.host.handlersLoaded(handlers, runOptions);
    }
    // Once an attempt can start with new code, none may start with old code.
    for (const runner of this.#runners) runner.retireIfOlderThan?.(this.#version);
    this.#startFailures = 0;
    this.#loading?.resolve();
    this.#loading = undefined;
    this.host.wake();
  }

  onUnloadable(module: string, message: string): void {
    if (this.#loading === undefined) {
      this.options.logger.error(
        { event: 'handlers_unusable', module, reason: message },
        'a new runner process cannot load the handlers; retrying',
      );
    }
    this.#loading?.reject(new PoolError({ code: 'handlers_unusable', module }, message));
    this.#loading = undefined;
  }

  onStartupFailure({ signal, code, stderr }: RunnerExit): void {
    const message = `A runner process exited during startup (${signal ?? code})${stderrTail(stderr)}`;
    if (this.#loading !== undefined) this.onUnloadable(this.options.settings.modules[0] ?? '', message);
    else if (this.#stopping === undefined) this.#backOff(message);
  }

  #startProcess(executor: Pick<DefaultExecutor, 'startProcess'>): void {
    if (this.#stopping !== undefined) return;
    try {
      executor.startProcess();
    } catch (error) {
      // A full disk or process table may be temporary.
      this.#backOff(messageOf(error));
    }
  }

  #backOff(reason: string): void {
    this.#startFailures += 1;
    const waitMs = backoffMs(RESTART_BACKOFF, this.#startFailures, Math.random);
    const { logger } = this.options;
    logger.error({ event: 'runner_start_failed', waitMs, reason }, 'a runner process failed to start; retrying');
    clearTimeout(this.#backoffTimer);
    this.#backoffTimer = setTimeout(() => {
      this.#backoffTimer = undefined;
      this.host.wake();
    }, waitMs);
  }

  #sweep(): void {
    const nowMs = performance.now();
    for (const runner of this.#runners) runner.sweep?.(nowMs);
    if ([...this.#runners].some(({ length }) => length > 0)) return;
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  #killAll(): void {
    for (const runner of this.#runners) runner.kill();
  }

  #reportPids(): void {
    this.options.onRunners?.([...this.#runners].flatMap((runner) => runner.process.pid ?? []));
  }
}

/** Checks that `user` can read a runner script, which fails if Reeve is installed below /root. @throws PoolError */
function checkUser(user: RunnerUser | undefined, program: URL): void {
  if (user === undefined) return;
  const module = fileURLToPath(program);
  const read = ['-e', 'require("node:fs").readFileSync(process.argv[1])', module];
  const { status, error, stderr } = spawnSync(process.execPath, read, { ...spawnOptionsFor(user), encoding: 'utf8' });
  if (status === 0) return;
  const reason = `User ${user.name} cannot run Reeve: ${error?.message ?? stderrTail(stderr).slice(2)}`;
  throw new PoolError(
    { code: 'handlers_unusable', module },
    `${reason}. Install Reeve in a directory that this user can read`,
  );
}
