import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Backoff, backoffMs, type Logger, messageOf } from '@reeve/base';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from '@reeve/base/private-files';
import {
  type AttemptSummary,
  type FleetSpec,
  type PlannedWorker,
  sumAttempts,
  toPublishedAttempts,
  type WorkerPhase,
  type WorkerProcess,
} from '@reeve/fleets';
import { lastLines, rotate } from './log-file.ts';
import { identifyProcess, isAlive, type ProcessIdentity } from './process-identity.ts';
import { removeWorkerState, type WorkerState, writeWorkerState } from './worker-state-file.ts';
import { readWorkerStatus, type WorkerStatus, waitsForOnce } from './worker-status.ts';

/** Restart backoff. The agent never gives up on a worker. */
const restartBackoff: Backoff = { baseMs: 1_000, factor: 2, ceilingMs: 60_000, jitter: 0.5 };
/** After this long without a crash, the count of consecutive exits resets. */
const STABLE_MS = 60_000;
/** Consecutive exits that mark a worker as failing: before it was ever healthy, and afterwards. */
const EARLY_EXITS_MAX = 3;
const EXITS_MAX = 5;
/** Extra time after the drain timeout for the worker's last writes. */
const STOP_MS_MAX = 20_000;
/** Time for a stopping worker to report whether it runs an at-most-once task. */
const STATUS_DELAY_MS = 2_000;
/** The number of log lines to include in the failure reason. */
const REASON_LINES = 50;
const REASON_CHARS_MAX = 4_000;

/** How to start a worker process. */
export interface Launch {
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Limits on the shutdown time that override the fleet's drain timeout. */
export interface StopLimits {
  readonly withinMs: number;
  /** The limit while an at-most-once task is running. */
  readonly onceWithinMs: number;
}

export interface SupervisedWorkerOptions {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  /** The worker's own directory, for its log and state files. */
  readonly directory: string;
  /** A running process to adopt from a previous agent. */
  readonly found?: WorkerState | undefined;
  /** Prepares a start. Rejects if the worker cannot be started now. */
  readonly prepare: (statusFile: string) => Promise<Launch>;
  /** Called after the process has died, so that its session can be expired. `killed`: it exceeded a stop limit. */
  readonly onDead: (status: WorkerStatus, cause: 'exited' | 'killed') => void;
  readonly logger: Logger;
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
}

/** The status file that the worker writes in its directory. */
export const STATUS_FILE = 'status.json';

/** Starts one fleet worker, restarts it when it exits, and stops it when it is removed from the plan. */
export class SupervisedWorker {
  readonly #options: SupervisedWorkerOptions;
  readonly #since: number;
  #process: ProcessIdentity | undefined;
  /** Set only if this agent started the process. */
  #child: ChildProcess | undefined;
  #state: 'waiting' | 'preparing' | 'running' | 'stopping' | 'stopped' = 'waiting';
  #status: WorkerStatus | undefined;
  #readyAt: number | undefined;
  #wasHealthy = false;
  #exits = 0;
  #exitsInRow = 0;
  #startAt = 0;
  #isKilled = false;
  /** When to kill the worker regardless of its tasks. */
  #killAt = Number.POSITIVE_INFINITY;
  /** When to kill the worker unless it is running an at-most-once task. */
  #drainDeadline = Number.POSITIVE_INFINITY;
  #attempts: AttemptSummary | undefined;
  /** The attempts of the worker's earlier processes. */
  #earlierAttempts: AttemptSummary = { succeeded: 0, failed: 0 };
  #reason: string | undefined;
  /** The log offset at which the current process started. */
  #logStart = 0;

  constructor(options: SupervisedWorkerOptions) {
    this.#options = options;
    this.#since = options.now();
    mkdirSync(options.directory, PRIVATE_DIRECTORY);
    if (options.found !== undefined) this.#adopt(options.found);
  }

  get isStopped(): boolean {
    return this.#state === 'stopped';
  }

  get metricsPort(): number | undefined {
    return this.#status?.metricsPort;
  }

  get logFile(): string {
    return join(this.#options.directory, 'log');
  }

  /** The worker's entry in the agent record. */
  report(): WorkerProcess {
    const phase = this.#phase();
    const once = this.#status?.once;
    const reason = phase === 'stopping' && once ? 'waiting for an at-most-once task to finish' : this.#reason;
    return {
      ...this.#options.worker,
      phase,
      exits: this.#exits,
      ...(this.#process && { pid: this.#process.pid }),
      ...(this.#attempts && { attempts: this.#attempts }),
      ...(once && { once }),
      ...(reason !== undefined && phase !== 'healthy' && { reason }),
    };
  }

  /** Starts a graceful shutdown, optionally with tighter limits. */
  stop(limits?: StopLimits): void {
    if (limits !== undefined) this.#limit(limits);
    if (this.#state === 'stopping' || this.#state === 'stopped') return;
    // A worker that is still being prepared is never started.
    if (this.#process === undefined) return this.#finish();
    const { worker, spec, directory, now } = this.#options;
    this.#state = 'stopping';
    this.#drainDeadline = Math.min(this.#drainDeadline, now() + spec.drainMs + STOP_MS_MAX);
    writeWorkerState(directory, { worker, spec, process: this.#process, stoppedAt: Date.now() });
    this.#signal('SIGTERM');
  }

  #limit({ withinMs, onceWithinMs }: StopLimits): void {
    const now = this.#options.now();
    this.#drainDeadline = Math.min(this.#drainDeadline, now + Math.max(withinMs, STATUS_DELAY_MS));
    this.#killAt = now + Math.max(withinMs, onceWithinMs);
  }

  /** Polls the process and advances the state machine. Call it periodically. */
  poll(): void {
    if (this.#state === 'stopped' || this.#state === 'preparing') return;
    if (this.#process !== undefined && !isAlive(this.#process)) this.#onExit();
    if (this.#state === 'waiting' && this.#options.now() >= this.#startAt) void this.#start();
    if (this.#process !== undefined) this.#readStatus();
    const now = this.#options.now();
    if (now >= this.#killAt || (now >= this.#drainDeadline && !waitsForOnce(this.#statusFile))) {
      this.#isKilled = true;
      this.#signal('SIGKILL');
    }
    rotate(this.logFile);
  }

  #phase(): WorkerPhase {
    if (this.#state === 'stopping' || this.#state === 'stopped') return 'stopping';
    const { healthyMs, deadlineMs } = this.#options.spec.roll;
    const now = this.#options.now();
    if (this.#readyAt !== undefined && now - this.#readyAt >= healthyMs) {
      this.#wasHealthy = true;
      if (now - this.#readyAt >= STABLE_MS) this.#exitsInRow = 0;
      return 'healthy';
    }
    if (this.#exitsInRow >= (this.#wasHealthy ? EXITS_MAX : EARLY_EXITS_MAX)) return 'failing';
    if (this.#wasHealthy || now - this.#since < deadlineMs) return 'starting';
    this.#reason ??= this.#whyNotReady();
    return 'failing';
  }

  #whyNotReady(): string {
    const missing = this.#missingHandlers();
    if (missing.length > 0) return `missing handlers: ${missing.join(', ')}`;
    return withLastLines(`not ready within ${this.#options.spec.roll.deadlineMs} ms`, this.#logTail());
  }

  #missingHandlers(): readonly string[] {
    const { handlers } = this.#status ?? {};
    return handlers === undefined ? [] : this.#options.spec.offers.filter((name) => !handlers.includes(name));
  }

  async #start(): Promise<void> {
    this.#state = 'preparing';
    try {
      rmSync(this.#statusFile, { force: true });
      const launch = await this.#options.prepare(this.#statusFile);
      // `stop` may have been called in the meantime.
      if ((this.#state as string) !== 'preparing') return;
      this.#launch(launch);
    } catch (error) {
      this.#recordFailure(messageOf(error));
    }
  }

  #launch({ argv: [program = '', ...args], cwd, env }: Launch): void {
    const log = openSync(this.logFile, 'a', PRIVATE_FILE.mode);
    this.#logStart = fstatSync(log).size;
    try {
      // With its own process group and no pipes, the worker outlives this agent and can be adopted by the next one.
      const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', log, log] });
      child.once('error', (error) => this.#recordFailure(messageOf(error)));
      child.once('exit', () => this.poll());
      child.unref();
      this.#child = child;
      this.#process = child.pid === undefined ? undefined : identifyProcess(child.pid);
    } finally {
      closeSync(log);
    }
    this.#state = 'running';
    const { worker, spec, directory, logger } = this.#options;
    if (this.#process !== undefined) writeWorkerState(directory, { worker, spec, process: this.#process });
    logger.info({ event: 'fleet_worker_started', ...worker, workerPid: this.#process?.pid }, 'Fleet worker started');
  }

  #adopt({ process: found, spec, stoppedAt }: WorkerState): void {
    this.#process = found;
    this.#state = stoppedAt === undefined ? 'running' : 'stopping';
    if (stoppedAt !== undefined)
      this.#drainDeadline = this.#options.now() + stoppedAt - Date.now() + spec.drainMs + STOP_MS_MAX;
    this.#readStatus();
  }

  #readStatus(): void {
    this.#status = readWorkerStatus(this.#statusFile) ?? this.#status;
    this.#countAttempts();
    if (this.#readyAt === undefined && this.#status !== undefined && this.#missingHandlers().length === 0) {
      this.#readyAt = this.#options.now();
    }
  }

  #countAttempts(): void {
    if (this.#options.spec.roll.failuresMax === undefined || this.#status === undefined) return;
    this.#attempts = toPublishedAttempts(sumAttempts([this.#earlierAttempts, this.#status.attempts]), this.#attempts);
  }

  #onExit(): void {
    const { worker, logger } = this.#options;
    const { pid } = this.#process ?? {};
    this.#closeSession();
    this.#process = undefined;
    if (this.#state === 'stopping') return this.#finish();
    const exit = describeExit(this.#child);
    this.#recordFailure(withLastLines(`exited ${exit}`.trimEnd(), this.#logTail()));
    const facts = { ...worker, workerPid: pid, exit, exits: this.#exits };
    logger.warn({ event: 'fleet_worker_ended', ...facts }, 'Fleet worker exited unexpectedly; restarting it');
  }

  /** Expires the session, so that the worker's tasks are reassigned without waiting for the timeout. */
  #closeSession(): void {
    const status = readWorkerStatus(this.#statusFile);
    rmSync(this.#statusFile, { force: true });
    if (status !== undefined) this.#options.onDead(status, this.#isKilled ? 'killed' : 'exited');
  }

  #recordFailure(reason: string): void {
    if (this.#state === 'stopped') return;
    this.#reason = reason;
    this.#readyAt = undefined;
    if (this.#status !== undefined) this.#earlierAttempts = sumAttempts([this.#earlierAttempts, this.#status.attempts]);
    this.#status = undefined;
    this.#exits += 1;
    this.#exitsInRow += 1;
    this.#startAt = this.#options.now() + backoffMs(restartBackoff, this.#exitsInRow, Math.random);
    this.#state = 'waiting';
  }

  #finish(): void {
    this.#state = 'stopped';
    const { worker, directory, logger } = this.#options;
    removeWorkerState(directory);
    rmSync(this.#statusFile, { force: true });
    logger.info({ event: 'fleet_worker_stopped', ...worker }, 'Fleet worker stopped');
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#process === undefined || !isAlive(this.#process)) return;
    const { pid } = this.#process;
    try {
      process.kill(signal === 'SIGKILL' ? -pid : pid, signal);
    } catch {
      // The process has just exited.
    }
  }

  #logTail(): readonly string[] {
    return lastLines(this.logFile, { count: REASON_LINES, from: this.#logStart });
  }

  get #statusFile(): string {
    return join(this.#options.directory, STATUS_FILE);
  }
}

/** Appends the last log lines, which usually contain the cause. */
function withLastLines(what: string, lines: readonly string[]): string {
  const kept = [...lines];
  while (kept.length > 1 && kept.join('\n').length > REASON_CHARS_MAX) kept.shift();
  return [what, ...kept].join('\n').slice(0, 2 * REASON_CHARS_MAX);
}

function describeExit(child: ChildProcess | undefined): string {
  if (child?.signalCode != null) return `on ${child.signalCode}`;
  return child?.exitCode == null ? '' : `with exit code ${child.exitCode}`;
}
