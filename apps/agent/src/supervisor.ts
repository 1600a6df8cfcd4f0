import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Logger } from '@reeve/base';
import { PRIVATE_DIRECTORY } from '@reeve/base/private-files';
import {
  type FleetSpec,
  type HostPlan,
  type PlannedWorker,
  specKey,
  type WorkerProcess,
  workerLabels,
} from '@reeve/fleets';
import { type Devices, HOST_LABEL, toGivenResources } from '@reeve/tasks';
import { buildEnvironment } from './fleet-environment.ts';
import { isAlive } from './process-identity.ts';
import { type Launch, STATUS_FILE, type StopLimits, SupervisedWorker } from './supervised-worker.ts';
import { WorkerDevices } from './worker-devices.ts';
import type { MetricsTarget } from './worker-metrics.ts';
import { readWorkerState, removeWorkerState, type WorkerState } from './worker-state-file.ts';
import type { WorkerStatus } from './worker-status.ts';

/** The number of directories of removed workers to keep for their logs. */
const REMOVED_DIRECTORIES_MAX = 20;

export interface SupervisorOptions {
  /** Contains one directory per worker. */
  readonly directory: string;
  /** The program and leading arguments that run `reeve`. */
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly host: string;
  readonly devices?: Devices | undefined;
  /** The host's labels, which its workers inherit. */
  readonly labels: Readonly<Record<string, string>>;
  readonly workerMetrics: boolean;
  /** Returns the directory of the fleet's release. */
  readonly releaseDirectory: (spec: FleetSpec) => Promise<string>;
  readonly onDead: (status: WorkerStatus, cause: 'exited' | 'killed') => void;
  readonly logger: Logger;
}

/** Reconciles the fleet workers on this host with the host plan. */
export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #workers = new Map<string, SupervisedWorker>();
  readonly #devices: WorkerDevices;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#devices = new WorkerDevices(options.directory, options.devices);
    mkdirSync(options.directory, PRIVATE_DIRECTORY);
    for (const name of readdirSync(options.directory)) {
      const state = readWorkerState(join(options.directory, name));
      if (state !== undefined) this.#adopt(state);
    }
  }

  /**
   * Adopts a live worker. A dead one is restarted if it is still planned; its session is left to time out, because its
   * runners' pids may have been reused.
   */
  #adopt(state: WorkerState): void {
    if (isAlive(state.process)) {
      this.#devices.adopt(state.worker.name);
      return this.#supervise(state.worker, state.spec, state);
    }
    const workerDirectory = join(this.#options.directory, state.worker.name);
    rmSync(join(workerDirectory, STATUS_FILE), { force: true });
    removeWorkerState(workerDirectory);
  }

  /** Starts planned workers and stops the others. */
  follow({ workers, specs }: HostPlan): void {
    const planned = new Set(workers.map(({ name }) => name));
    for (const [name, worker] of this.#workers) if (!planned.has(name)) worker.stop();
    for (const worker of workers) {
      const spec = specs[specKey(worker)];
      if (spec !== undefined && !this.#workers.has(worker.name)) this.#supervise(worker, spec);
    }
    this.poll();
  }

  /** Polls all workers. Call it periodically. */
  poll(): void {
    for (const [name, worker] of this.#workers) {
      worker.poll();
      if (!worker.isStopped) continue;
      this.#workers.delete(name);
      this.#devices.release(name);
      this.#pruneDirectories();
    }
  }

  #pruneDirectories(): void {
    const { directory } = this.#options;
    const gone = readdirSync(directory).filter((name) => !this.#workers.has(name));
    const changedAt = (name: string) => statSync(join(directory, name)).mtimeMs;
    if (gone.length <= REMOVED_DIRECTORIES_MAX) return;
    const oldest = gone.toSorted((a, b) => changedAt(b) - changedAt(a)).slice(REMOVED_DIRECTORIES_MAX);
    for (const name of oldest) rmSync(join(directory, name), { recursive: true, force: true });
  }

  report(): readonly WorkerProcess[] {
    return [...this.#workers.values()].map((worker) => worker.report()).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  listMetricsTargets(): readonly MetricsTarget[] {
    return [...this.#workers.values()].flatMap((worker) => {
      const { fleet, name } = worker.report();
      return worker.metricsPort === undefined ? [] : { fleet, name, port: worker.metricsPort };
    });
  }

  /** Stops all workers within the limits. */
  stopAll(limits: StopLimits): void {
    for (const worker of this.#workers.values()) worker.stop(limits);
  }

  get isEmpty(): boolean {
    return this.#workers.size === 0;
  }

  /** Returns the log path of a current or removed worker, or undefined for an invalid name. */
  logPath(name: string): string | undefined {
    return /^[\w.-]+$/.test(name) && !name.startsWith('.') ? join(this.#options.directory, name, 'log') : undefined;
  }

  #supervise(worker: PlannedWorker, spec: FleetSpec, found?: WorkerState): void {
    const { directory, onDead, logger } = this.#options;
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
    // Before any wait, during which the worker may be removed and its devices released.
    const devices = spec.resources === undefined ? {} : this.#devices.acquire(worker.name, spec.resources);
    const cwd = await this.#options.releaseDirectory(spec);
    const env = buildEnvironment(spec, this.#options.env);
    const { host } = this.#options;
    const labels = { ...(host !== hostname() && { [HOST_LABEL]: host }), ...workerLabels(spec, this.#options) };
    return {
      argv: [
        ...this.#options.command,
        ...workerArgs({ worker, spec, statusFile }, labels),
        ...resourceArgs(spec, devices),
        ...(this.#options.workerMetrics ? ['--metrics-port', '0'] : []),
      ],
      cwd,
      env,
    };
  }
}

interface Start {
  readonly worker: PlannedWorker;
  readonly spec: FleetSpec;
  readonly statusFile: string;
}

function workerArgs({ worker, spec, statusFile }: Start, labels: SupervisorOptions['labels']): readonly string[] {
  const labelled = Object.entries(labels).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
  return [
    ...['worker', '--name', worker.name, '--fleet', worker.fleet],
    ...[spec.processes === 'shared' ? '--concurrency' : '--slots', String(spec.slots)],
    ...['--queues', ...spec.queues, '--drain', `${spec.drainMs}ms`, '--show-output'],
    ...['--status-file', statusFile],
    ...(spec.handlers.length > 0 ? ['--handlers', ...spec.handlers] : []),
    ...(spec.check === undefined ? [] : ['--check', spec.check]),
    ...(spec.commands === 'allowed' ? ['--commands'] : []),
    ...(spec.memoryMb > 0 ? ['--memory', String(spec.memoryMb)] : []),
    ...(worker.pinnedOnly ? ['--pinned-only'] : []),
    ...labelled,
  ];
}

function resourceArgs({ resources = {} }: FleetSpec, devices: Devices): readonly string[] {
  return Object.entries(toGivenResources(resources)).flatMap(([name, amount]) =>
    Object.hasOwn(devices, name)
      ? ['--devices', `${name}=${devices[name]?.join(',')}`]
      : ['--resource', `${name}=${amount}`],
  );
}
