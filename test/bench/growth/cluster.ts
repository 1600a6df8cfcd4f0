import { type ChildProcess, execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { eachLimited } from '@reeve/base';
import { type Client, connect as openClient } from '@reeve/client';
import type { Reeve, TaskRequest } from '@reeve/library';
import { freePort } from '@reeve/testkit';
import { CHECKOUT, loadBundle } from '../bundle.ts';
import { cpuOf } from '../processes.ts';
import { ProcessGroup } from '../workloads/process-group.ts';

const CLI = join(CHECKOUT, 'bin/reeve.js');
const WORKER_HOST = join(CHECKOUT, 'test/bench/fixtures/worker-host.mjs');
const SETTLE_S_MAX = 120;
const IDLE_MS_PER_S = 30;

/** Measurements by name. The first is the cost that the benchmark compares between sizes. */
export type Figures = Readonly<Record<string, number>>;

export interface Dimension {
  readonly sizes: readonly number[];
  /** What a size counts. */
  readonly counts: string;
  readonly masterArgs?: readonly string[];
  measure(cluster: Cluster, size: number): Promise<Figures>;
}

interface Running {
  readonly pid?: number | undefined;
}

export interface Server extends Running {
  readonly child: ChildProcess;
  readMetric(name: string): Promise<number>;
}

interface WorkerOptions {
  readonly count?: number;
  readonly concurrency?: number;
  readonly queues?: readonly string[];
  /** Adds this many handlers, from `jobs.handler0` on, that all run `aliasOf`. */
  readonly aliases?: number;
  readonly aliasOf?: 'hang' | 'work';
}

interface WorkerHost extends Running {
  start(options: WorkerOptions): Promise<unknown>;
  /** Drains the oldest workers. */
  drain(count: number): Promise<unknown>;
}

/** One coordinator, with masters, workers and clients. Its fields are set by `start`. */
export class Cluster {
  coordinator!: Server;
  master!: Server;
  reeve!: Reeve;
  raw!: Client;
  readonly #group = new ProcessGroup();
  readonly #clients: { close(): Promise<unknown> }[] = [];
  #port = 0;

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  async start(masterArgs: readonly string[] = []): Promise<void> {
    this.#port = await freePort();
    await this.startCoordinator();
    this.master = await this.startMaster(masterArgs);
    this.reeve = await this.connect();
    this.raw = await openClient({ servers: this.address, sessionTimeoutMs: 40_000 });
    this.#clients.push(this.raw);
  }

  async startCoordinator(): Promise<void> {
    this.coordinator = await this.#serve([
      'coordinator',
      '--data-dir',
      this.#group.directory,
      '--port',
      `${this.#port}`,
    ]);
  }

  startMaster(args: readonly string[] = []): Promise<Server> {
    return this.#serve(['master', '--connect', this.address, ...args]);
  }

  async startWorkers(first: WorkerOptions = {}): Promise<WorkerHost> {
    const child = this.#group.fork('worker', WORKER_HOST, []);
    const exit = rejectOnExit(child);
    const reply = () => Promise.race([once(child, 'message'), exit]);
    const call = (message: object) => {
      child.send(message);
      return reply();
    };
    const start = (options: WorkerOptions) => call({ command: 'start', connect: this.address, ...options });
    await reply();
    await start(first);
    return { pid: child.pid, start, drain: (count) => call({ command: 'drain', count }) };
  }

  async connect(): Promise<Reeve> {
    const { connect } = await loadBundle();
    const client = await connect({ connect: this.address, connectTimeoutMs: 40_000, timeoutMs: 240_000 });
    this.#clients.push(client);
    return client;
  }

  async cli(...args: readonly string[]): Promise<void> {
    await promisify(execFile)(process.execPath, [CLI, ...args, '--connect', this.address]);
  }

  async submit(count: number, toRequest: (n: number) => TaskRequest): Promise<void> {
    function* requests() {
      for (let n = 0; n < count; n += 1) yield toRequest(n);
    }
    for await (const _ of this.reeve.submitMany(requests()));
  }

  /** Returns the result of one task. */
  async run(request: TaskRequest): Promise<unknown> {
    const [task] = await this.reeve.submitAll([request]);
    return task?.result();
  }

  /** Returns the number of terms so far, and when the last one began. */
  async readTerm(): Promise<{ readonly count: number; readonly since: number }> {
    const { stat } = await this.raw.getData('/reeve/primary');
    return { count: stat.version, since: stat.mtime };
  }

  /** Waits until the primary is idle, or gives up. */
  async settle(): Promise<void> {
    for (let seconds = 0; seconds < SETTLE_S_MAX; seconds += 1) {
      if ((await this.measureCpuMs(() => sleep(1_000))).master <= IDLE_MS_PER_S) return;
    }
  }

  /** Returns the CPU time that the servers and one other process use during `run`. */
  async measureCpuMs(run: () => Promise<unknown>, other: Running = {}) {
    const read = () => [this.master, this.coordinator, other].map(({ pid = 0 }) => cpuOf(pid) * 1_000);
    const before = read();
    await run();
    const [master = 0, coordinator = 0, rest = 0] = read().map((ms, at) => ms - (before[at] ?? 0));
    return { master, coordinator, other: rest, total: master + coordinator + rest };
  }

  readMemory(): Figures {
    return { 'master peak MiB': readPeakMiB(this.master), 'coordinator peak MiB': readPeakMiB(this.coordinator) };
  }

  listFiles(): readonly string[] {
    const { directory } = this.#group;
    return readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name));
  }

  readDiskMiB(): number {
    return (
      this.listFiles().reduce((sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0) / 2 ** 20
    );
  }

  async stop(): Promise<void> {
    await eachLimited(this.#clients, 100, async (client) => void (await client.close().catch(() => {})));
    await this.#group.stop();
  }

  async #serve(args: readonly string[]): Promise<Server> {
    const port = await freePort();
    const argv = [process.execPath, CLI, ...args, '--metrics-port', `${port}`, '--log-level', 'error', '--json'];
    const child = this.#group.spawn('server', argv, { stdio: ['ignore', 'pipe', 'inherit'] });
    await Promise.race([child.stdout && once(child.stdout, 'data'), rejectOnExit(child)]);
    const readMetric = async (name: string) => {
      const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      const value = new RegExp(`^${name}(?:_total)?(?:\\{.*\\})? (.*)$`, 'm').exec(text)?.[1];
      if (value === undefined) throw new RangeError(`The ${args[0]} has no metric ${name}`);
      return Number(value);
    };
    return { child, pid: child.pid, readMetric };
  }
}

async function rejectOnExit(child: ChildProcess): Promise<never> {
  const [code, signal] = await once(child, 'exit');
  throw new RangeError(`A process exited with ${code ?? signal}: ${child.spawnargs.join(' ').slice(0, 200)}`);
}

export function readPeakMiB({ pid }: Running): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}

export async function timeMs(run: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await run();
  return performance.now() - startedMs;
}

export function range(length: number): number[] {
  return Array.from({ length }, (_, n) => n);
}
