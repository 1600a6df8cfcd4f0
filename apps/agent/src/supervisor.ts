import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '@reeve/base';
import {
  type FleetSpec,
  type HostPlan,
  type PlannedWorker,
  specKey,
  type WorkerProcess,
  workerLabels,
} from '@reeve/fleets';
import { AgentError } from './agent-error.ts';
import { isAlive } from './process-identity.ts';
import { type Launch, STATUS_FILE, type StopLimits, SupervisedWorker } from './supervised-worker.ts';
import { readWorkerNote, removeWorkerNote, type WorkerNote } from './worker-state-file.ts';
import type { WorkerStatus } from './worker-status.ts';

/** So many folders of workers are kept that are not there any more, for their logs. */
const GONE_KEPT = 20;

/** What a supervisor works with. */
export interface SupervisorParts {
  /** Has a folder for each worker. */
  readonly directory: string;
  /** What starts a `reeve` command. */
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Those of this machine, which its workers have too. */
  readonly labels: Readonly<Record<string, string>>;
  /** The folder with the files of a release. */
  readonly folderOf: (spec: FleetSpec) => Promise<string>;
  readonly onDead: (status: WorkerStatus) => void;
  readonly logger: Logger;
}

/** The workers of fleets on this machine: those that are planned run, all others end. */
export class Supervisor {
  readonly #parts: SupervisorParts;
  readonly #workers = new Map<string, SupervisedWorker>();

  constructor(parts: SupervisorParts) {
    this.#parts = parts;
    mkdirSync(parts.directory, { recursive: true });
    for (const name of readdirSync(parts.directory)) {
      const note = readWorkerNote(join(parts.directory, name));
      if (note !== undefined) this.#takeOver(note);
    }
  }

  /**
   * One that has died meanwhile is started again when it is still planned. Its session ends by itself: nobody knows
   * whether the ids of its processes are still theirs.
   */
  #takeOver(note: WorkerNote): void {
    if (isAlive(note.process)) return this.#supervise(note.worker, note.spec, note);
    const folder = join(this.#parts.directory, note.worker.name);
    rmSync(join(folder, STATUS_FILE), { force: true });
    removeWorkerNote(folder);
  }

  /** Runs what is planned, and stops what is not. */
  follow({ workers, specs }: HostPlan): void {
    const planned = new Set(workers.map(({ name }) => name));
    for (const [name, worker] of this.#workers) if (!planned.has(name)) worker.stop();
    for (const worker of workers) {
      const spec = specs[specKey(worker)];
      if (spec !== undefined && !this.#workers.has(worker.name)) this.#supervise(worker, spec);
    }
    this.look();
  }

  /** Looks after all of them: to be called again and again. */
  look(): void {
    for (const [name, worker] of this.#workers) {
      worker.look();
      if (!worker.isStopped) continue;
      this.#workers.delete(name);
      this.#forgetOldest();
    }
  }

  #forgetOldest(): void {
    const { directory } = this.#parts;
    const gone = readdirSync(directory).filter((name) => !this.#workers.has(name));
    const changedAt = (name: string) => statSync(join(directory, name)).mtimeMs;
    const oldest =
      gone.length <= GONE_KEPT ? [] : gone.toSorted((a, b) => changedAt(b) - changedAt(a)).slice(GONE_KEPT);
    for (const name of oldest) rmSync(join(directory, name), { recursive: true, force: true });
  }

  report(): readonly WorkerProcess[] {
    return [...this.#workers.values()].map((worker) => worker.report()).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Has all of them end, within these limits. */
  stopAll(limits: StopLimits): void {
    for (const worker of this.#workers.values()) worker.stop(limits);
  }

  get isEmpty(): boolean {
    return this.#workers.size === 0;
  }

  /** The log of a worker that is or was here. */
  logOf(name: string): string | undefined {
    return /^[\w.-]+$/.test(name) && !name.startsWith('.') ? join(this.#parts.directory, name, 'log') : undefined;
  }

  #supervise(worker: PlannedWorker, spec: FleetSpec, found?: WorkerNote): void {
    const { directory, onDead, logger } = this.#parts;
    const supervised = new SupervisedWorker({
      worker,
      spec,
      directory: join(directory, worker.name),
      found,
      prepare: (statusFile) => this.#prepare({ worker, spec, statusFile }),
      onDead,
      logger,
      now: () => performance.now(),
    });
    this.#workers.set(worker.name, supervised);
  }

  async #prepare({ worker, spec, statusFile }: Start): Promise<Launch> {
    const cwd = await this.#parts.folderOf(spec);
    const secrets = Object.entries(spec.secrets).map(([variable, file]) => [variable, secretIn(variable, file)]);
    const env = { ...process.env, ...spec.env, ...Object.fromEntries(secrets), ...this.#parts.env };
    const labels = workerLabels(spec, this.#parts);
    return { argv: [...this.#parts.command, ...workerArgs({ worker, spec, statusFile, labels })], cwd, env };
  }
}

interface Start {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  readonly statusFile: string;
}

function workerArgs({ worker, spec, statusFile, labels }: Start & Pick<SupervisorParts, 'labels'>): readonly string[] {
  const labelled = Object.entries(labels).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
  return [
    ...['worker', '--name', worker.name, '--fleet', worker.fleet],
    ...[spec.processes === 'shared' ? '--concurrency' : '--slots', String(spec.slots)],
    ...['--queues', ...spec.queues, '--drain', `${spec.drainMs}ms`, '--finish-once', '--show-output'],
    ...['--status-file', statusFile],
    ...(spec.handlers.length > 0 ? ['--handlers', ...spec.handlers] : []),
    ...(spec.check === undefined ? [] : ['--check', spec.check]),
    ...(spec.commands === 'allowed' ? ['--commands'] : []),
    ...(spec.memoryMb > 0 ? ['--memory', String(spec.memoryMb)] : []),
    ...labelled,
  ];
}

function secretIn(variable: string, file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '');
  } catch (cause) {
    const message = `the file ${file} for ${variable} cannot be read on this host`;
    throw new AgentError({ code: 'secret_missing', variable, file }, message, { cause });
  }
}
