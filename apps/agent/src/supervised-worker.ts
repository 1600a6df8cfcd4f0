import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Backoff, backoffMs, type Logger, messageOf } from '@reeve/base';
import {
  FIRST_ATTEMPTS,
  type FleetSpec,
  type PlannedWorker,
  type WorkerPhase,
  type WorkerProcess,
} from '@reeve/fleets';
import { lastLines, rotate } from './log-file.ts';
import { identityOf, isAlive, type ProcessIdentity } from './process-identity.ts';
import { removeWorkerNote, type WorkerNote, writeWorkerNote } from './worker-state-file.ts';
import { readWorkerStatus, type WorkerStatus, waitsForOnce } from './worker-status.ts';

/** A worker is started again after a second, later after a minute at most; it is never given up. */
const restartBackoff: Backoff = { baseMs: 1_000, factor: 2, ceilingMs: 60_000, jitter: 0.5 };
/** After so long in health, its earlier ends are forgotten. */
const FORGIVEN_MS = 60_000;
/** So many ends before it was healthy once, or in a row later, are a bad sign. */
const EARLY_EXITS_MAX = 3;
const EXITS_MAX = 5;
/** What a worker may take beyond its drain, for its last writes. */
const STOP_MS_MAX = 20_000;
/** A worker that is told to stop says so soon after that whether it has a task that may run only once. */
const HEARD_MS = 2_000;
/** So many of its last lines tell why a worker ended. */
const REASON_LINES = 50;
const REASON_CHARS_MAX = 4_000;

/** What a worker is started with. */
export interface Launch {
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** How long a worker that is stopped may take, whatever its fleet allows. */
export interface StopLimits {
  readonly withinMs: number;
  /** The same while a task runs that may run only once. */
  readonly onceWithinMs: number;
}

/** What a supervised worker works with. */
export interface SupervisedParts {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  /** Its own, for its log and what is known of its process. */
  readonly directory: string;
  /** The process that an earlier agent has started for it, which lives. */
  readonly found?: WorkerNote | undefined;
  /** Prepares a start; rejects where that is not possible now. */
  readonly prepare: (statusFile: string) => Promise<Launch>;
  /** Called when the process is dead: its session is nobody's any more. */
  readonly onDead: (status: WorkerStatus) => void;
  readonly logger: Logger;
  /** Milliseconds that never jump. */
  readonly now: () => number;
}

/** Where it keeps what it is, in its directory. */
export const STATUS_FILE = 'status.json';

/** One worker of a fleet on this machine: started, started again when it ends, and stopped when it is not wanted any more. */
export class SupervisedWorker {
  readonly #parts: SupervisedParts;
  readonly #since: number;
  #process: ProcessIdentity | undefined;
  /** The process, where this agent has started it itself. */
  #child: ChildProcess | undefined;
  #state: 'waiting' | 'preparing' | 'running' | 'stopping' | 'stopped' = 'waiting';
  #status: WorkerStatus | undefined;
  #readyAt: number | undefined;
  #wasHealthy = false;
  #exits = 0;
  #exitsInRow = 0;
  #startAt = 0;
  /** Then it is ended, whatever it runs. */
  #killAt = Number.POSITIVE_INFINITY;
  /** Then its drain is over: it is ended unless it waits for a task that may run only once. */
  #lateAt = Number.POSITIVE_INFINITY;
  #attempts: WorkerProcess['attempts'];
  #reason: string | undefined;
  /** Where in its log the present process began. */
  #logStart = 0;

  constructor(parts: SupervisedParts) {
    this.#parts = parts;
    this.#since = parts.now();
    mkdirSync(parts.directory, { recursive: true });
    if (parts.found !== undefined) this.#adopt(parts.found);
  }

  get isStopped(): boolean {
    return this.#state === 'stopped';
  }

  get logFile(): string {
    return join(this.#parts.directory, 'log');
  }

  /** What the primary is told of it. */
  report(): WorkerProcess {
    const phase = this.#phase();
    const once = this.#status?.once;
    const reason = phase === 'stopping' && once ? 'it waits for a task that may run only once' : this.#reason;
    return {
      ...this.#parts.worker,
      phase,
      exits: this.#exits,
      ...(this.#process && { pid: this.#process.pid }),
      ...(this.#attempts && { attempts: this.#attempts }),
      ...(once && { once }),
      ...(reason !== undefined && phase !== 'healthy' && { reason }),
    };
  }

  /** Has it take nothing new, and end when its tasks have ended, or within these limits. */
  stop(limits?: StopLimits): void {
    if (limits !== undefined) this.#limit(limits);
    if (this.#state === 'stopping' || this.#state === 'stopped') return;
    // One that is just being prepared is not started any more.
    if (this.#process === undefined) return this.#finish();
    const { worker, spec, directory, now } = this.#parts;
    this.#state = 'stopping';
    this.#lateAt = Math.min(this.#lateAt, now() + spec.drainMs + STOP_MS_MAX);
    writeWorkerNote(directory, { worker, spec, process: this.#process, stoppedAt: Date.now() });
    this.#signal('SIGTERM');
  }

  #limit({ withinMs, onceWithinMs }: StopLimits): void {
    const now = this.#parts.now();
    this.#lateAt = Math.min(this.#lateAt, now + Math.max(withinMs, HEARD_MS));
    this.#killAt = now + Math.max(withinMs, onceWithinMs);
  }

  /** Looks after it: to be called again and again. */
  look(): void {
    if (this.#state === 'stopped' || this.#state === 'preparing') return;
    if (this.#process !== undefined && !isAlive(this.#process)) this.#ended();
    if (this.#state === 'waiting' && this.#parts.now() >= this.#startAt) void this.#start();
    if (this.#process !== undefined) this.#readStatus();
    const now = this.#parts.now();
    if (now >= this.#killAt || (now >= this.#lateAt && !waitsForOnce(this.#statusFile))) this.#signal('SIGKILL');
    rotate(this.logFile);
  }

  #phase(): WorkerPhase {
    if (this.#state === 'stopping' || this.#state === 'stopped') return 'stopping';
    const { healthyMs, deadlineMs } = this.#parts.spec.roll;
    const now = this.#parts.now();
    if (this.#readyAt !== undefined && now - this.#readyAt >= healthyMs) {
      this.#wasHealthy = true;
      if (now - this.#readyAt >= FORGIVEN_MS) this.#exitsInRow = 0;
      return 'healthy';
    }
    if (this.#exitsInRow >= (this.#wasHealthy ? EXITS_MAX : EARLY_EXITS_MAX)) return 'failing';
    if (this.#wasHealthy || now - this.#since < deadlineMs) return 'starting';
    this.#reason ??= this.#whyNotReady();
    return 'failing';
  }

  #whyNotReady(): string {
    const missing = this.#missingHandlers();
    if (missing.length > 0) return `it has no handler ${missing.join(', ')}`;
    return withLastLines(`it was not ready within ${this.#parts.spec.roll.deadlineMs} ms`, this.#lastWords());
  }

  #missingHandlers(): readonly string[] {
    const { handlers } = this.#status ?? {};
    return handlers === undefined ? [] : this.#parts.spec.offers.filter((name) => !handlers.includes(name));
  }

  async #start(): Promise<void> {
    this.#state = 'preparing';
    try {
      rmSync(this.#statusFile, { force: true });
      const launch = await this.#parts.prepare(this.#statusFile);
      // It may have been stopped meanwhile.
      if ((this.#state as string) !== 'preparing') return;
      this.#launch(launch);
    } catch (error) {
      this.#failed(messageOf(error));
    }
  }

  #launch({ argv: [program = '', ...args], cwd, env }: Launch): void {
    const log = openSync(this.logFile, 'a');
    this.#logStart = fstatSync(log).size;
    try {
      // A process group of its own, and no pipe: it outlives this agent, and the next one takes it over.
      const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', log, log] });
      child.once('error', (error) => this.#failed(messageOf(error)));
      child.once('exit', () => this.look());
      child.unref();
      this.#child = child;
      this.#process = child.pid === undefined ? undefined : identityOf(child.pid);
    } finally {
      closeSync(log);
    }
    this.#state = 'running';
    const { worker, spec, directory, logger } = this.#parts;
    if (this.#process !== undefined) writeWorkerNote(directory, { worker, spec, process: this.#process });
    logger.info(
      { event: 'fleet_worker_started', ...worker, workerPid: this.#process?.pid },
      'worker of a fleet started',
    );
  }

  #adopt({ process: found, spec, stoppedAt }: WorkerNote): void {
    this.#process = found;
    this.#state = stoppedAt === undefined ? 'running' : 'stopping';
    if (stoppedAt !== undefined) this.#lateAt = this.#parts.now() + stoppedAt - Date.now() + spec.drainMs + STOP_MS_MAX;
    this.#readStatus();
  }

  #readStatus(): void {
    this.#status = readWorkerStatus(this.#statusFile) ?? this.#status;
    this.#countAttempts();
    if (this.#readyAt === undefined && this.#status !== undefined && this.#missingHandlers().length === 0) {
      this.#readyAt = this.#parts.now();
    }
  }

  /** The first ones tell whether a release works; the primary need not hear of all that follow. */
  #countAttempts(): void {
    const { succeeded = 0, failed = 0 } = this.#attempts ?? {};
    const isOpen = this.#parts.spec.roll.failuresMax !== undefined && succeeded + failed < FIRST_ATTEMPTS;
    if (isOpen) this.#attempts = this.#status?.attempts;
  }

  #ended(): void {
    const { worker, logger } = this.#parts;
    const { pid } = this.#process ?? {};
    this.#closeSession();
    this.#process = undefined;
    if (this.#state === 'stopping') return this.#finish();
    const exit = exitOf(this.#child);
    this.#failed(withLastLines(`it ended ${exit}`.trimEnd(), this.#lastWords()));
    const facts = { ...worker, workerPid: pid, exit, exits: this.#exits };
    logger.warn(
      { event: 'fleet_worker_ended', ...facts },
      'a worker of a fleet has ended by itself; starting it again',
    );
  }

  /** Its tasks are to move on at once, not when its session is over. */
  #closeSession(): void {
    const status = readWorkerStatus(this.#statusFile);
    rmSync(this.#statusFile, { force: true });
    if (status !== undefined) this.#parts.onDead(status);
  }

  #failed(reason: string): void {
    if (this.#state === 'stopped') return;
    this.#reason = reason;
    this.#readyAt = undefined;
    this.#status = undefined;
    this.#exits += 1;
    this.#exitsInRow += 1;
    this.#startAt = this.#parts.now() + backoffMs(restartBackoff, this.#exitsInRow, Math.random);
    this.#state = 'waiting';
  }

  #finish(): void {
    this.#state = 'stopped';
    const { worker, directory, logger } = this.#parts;
    removeWorkerNote(directory);
    rmSync(this.#statusFile, { force: true });
    logger.info({ event: 'fleet_worker_stopped', ...worker }, 'worker of a fleet stopped');
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#process === undefined || !isAlive(this.#process)) return;
    const { pid } = this.#process;
    try {
      process.kill(signal === 'SIGKILL' ? -pid : pid, signal);
    } catch {
      // It has ended in this moment.
    }
  }

  #lastWords(): readonly string[] {
    return lastLines(this.logFile, { count: REASON_LINES, from: this.#logStart });
  }

  get #statusFile(): string {
    return join(this.#parts.directory, STATUS_FILE);
  }
}

/** Of many lines the last ones: they say why. */
function withLastLines(what: string, lines: readonly string[]): string {
  const kept = [...lines];
  while (kept.length > 1 && kept.join('\n').length > REASON_CHARS_MAX) kept.shift();
  return [what, ...kept].join('\n').slice(0, 2 * REASON_CHARS_MAX);
}

function exitOf(child: ChildProcess | undefined): string {
  if (child?.signalCode != null) return `by ${child.signalCode}`;
  return child?.exitCode == null ? '' : `with exit code ${child.exitCode}`;
}
