import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Contender, loadSystem } from './contender.ts';
import { ProcessGroup, ROLES, type Role } from './process-group.ts';
import type { BenchTask, Producer } from './system.ts';

const WORKER_SCRIPT = fileURLToPath(new URL('./worker-main.js', import.meta.url));
const TICKS_PER_S = 100;
const BULK_TASKS = 1_000;
/** Lets the work of the previous phase end. */
const SETTLE_MS = 500;

export interface WorkerRequest {
  readonly contender: Contender;
  readonly address: string;
  readonly concurrency: number;
  /** The number of workers in the process. */
  readonly workers: number;
  readonly batchSize?: number | undefined;
}

export type WorkerMessage =
  | { readonly kind: 'loaded' | 'started' }
  | { readonly kind: 'done'; readonly count: number }
  | { readonly kind: 'timed'; readonly latencyMs: number };

/** The result of one workload on one system. */
export interface Measurement {
  readonly value: number;
  /** CPU microseconds per task, by role. Only for a rate. */
  readonly cpuUs?: Readonly<Record<Role, number>>;
}

/** Runs a workload on fresh servers. `foreignCores` is the average CPU use of all other programs meanwhile. */
export async function measure(
  contender: Contender,
  workload: (rig: Rig) => Promise<Measurement>,
): Promise<Measurement & { readonly foreignCores: number }> {
  const system = await loadSystem(contender);
  const group = new ProcessGroup();
  const readForeignS = () => readMachineCpuS() - Object.values(group.readCpuS()).reduce((sum, s) => sum + s);
  let producer: Producer | undefined;
  try {
    const [foreignS, startedMs] = [readForeignS(), performance.now()];
    const address = await system.serve(group);
    producer = await system.connect(address);
    const measurement = await workload(new Rig({ contender, address, group, producer }));
    const foreignCores = Math.max(0, readForeignS() - foreignS) / ((performance.now() - startedMs) / 1_000);
    return { ...measurement, foreignCores };
  } finally {
    await group.kill(['worker']);
    await Promise.race([producer?.close().catch(() => {}), sleep(3_000, undefined, { ref: false })]);
    await group.stop();
  }
}

/** Includes the time that the host of a virtual machine has given to other guests. */
function readMachineCpuS(): number {
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number);
  const [user = 0, nice = 0, system = 0, , , , , stolen = 0] = ticks;
  return (user + nice + system + stolen) / TICKS_PER_S;
}

interface RigOptions extends Pick<WorkerRequest, 'contender' | 'address'> {
  readonly group: ProcessGroup;
  readonly producer: Producer;
}

/** The steps that workloads are made of. */
export class Rig {
  readonly producer: Producer;
  readonly group: ProcessGroup;
  /** The time from submit to start of each `timed` task. */
  readonly latenciesMs: number[] = [];
  readonly #options: RigOptions;
  #done = 0;

  constructor(options: RigOptions) {
    this.#options = options;
    this.producer = options.producer;
    this.group = options.group;
  }

  /** Starts a worker process without connecting it. Returns a function that starts its workers. */
  async loadWorkers(concurrency: number, workers = 1, batchSize?: number): Promise<() => Promise<void>> {
    const { contender, address } = this.#options;
    const request: WorkerRequest = { contender, address, concurrency, workers, batchSize };
    const child = this.group.fork('worker', WORKER_SCRIPT, [JSON.stringify(request)]);
    let phase = 'loading';
    child.on('message', (message: WorkerMessage) => {
      if (message.kind === 'done') this.#done += message.count;
      else if (message.kind === 'timed') this.latenciesMs.push(message.latencyMs);
      else phase = message.kind;
    });
    await this.group.until('a worker process', () => phase === 'loaded');
    return async () => {
      child.send('start');
      await this.group.until('the workers', () => phase === 'started');
    };
  }

  async startWorkers(concurrency: number, workers = 1): Promise<void> {
    await (await this.loadWorkers(concurrency, workers))();
    await sleep(SETTLE_MS);
  }

  /** Submits tasks in bulk, one call at a time. */
  async fill(count: number, toTask: (index: number) => BenchTask): Promise<void> {
    for (let from = 0; from < count; from += BULK_TASKS) {
      const length = Math.min(BULK_TASKS, count - from);
      await this.producer.addAll(Array.from({ length }, (_, at) => toTask(from + at)));
    }
  }

  /** Submits tasks one by one, with `inFlight` calls at a time. */
  async submitEach(count: number, inFlight: number, task: BenchTask): Promise<void> {
    let left = count;
    const submitInTurn = async () => {
      while (left > 0) {
        left -= 1;
        await this.producer.add(task);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, submitInTurn));
  }

  /** Tasks per second, for `count` tasks that take as long as `work`. */
  async time(count: number, work: () => Promise<unknown>): Promise<Measurement> {
    const before = this.group.readCpuS();
    const startedMs = performance.now();
    await work();
    const value = (count / (performance.now() - startedMs)) * 1_000;
    const cpuUs = this.group.readCpuS();
    for (const role of ROLES) cpuUs[role] = ((cpuUs[role] - before[role]) / count) * 1e6;
    return { value, cpuUs };
  }

  /** Tasks per second, from the call of `begin` until `count` handlers have returned. */
  rate(count: number, begin: () => Promise<unknown>): Promise<Measurement> {
    this.#done = 0;
    return this.time(count, async () => {
      await begin();
      await this.group.until(`${count} tasks`, () => this.#done >= count);
    });
  }

  /** Like `rate`, after a first round that lets the processes compile their hot code. */
  async warmRate(count: number, begin: () => Promise<unknown>): Promise<Measurement> {
    await this.rate(count, begin);
    await sleep(SETTLE_MS);
    return await this.rate(count, begin);
  }
}
