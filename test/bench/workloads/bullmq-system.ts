import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { servePostgres } from './postgres-server.ts';
import type { ProcessGroup } from './process-group.ts';
import { serveRedis } from './redis-server.ts';
import { createReplicatedProducer, type RedisConnection } from './replicated-producer.ts';
import { type BenchTask, PAYLOAD, type Producer, RETRY_BACKOFF_MS, type System, type WorkerOptions } from './system.ts';

/** The versions behind the published figures. */
export const BULLMQ_PACKAGES = 'bullmq@6.9.14 ioredis@6.2.0 pg@8.23.1';

/** `replicated-redis` is a primary and two replicas. */
export type Backend = 'redis' | 'replicated-redis' | 'postgres';

const QUEUE = 'bench';
/** The default retention of a Reeve master. */
const FINISHED_TASKS_KEPT = 100_000;
const REPLICAS = 2;

/** The part of BullMQ that the benchmark uses. BullMQ is an optional install, so its own types are not available. */
interface BullMq {
  readonly createPostgresBackend: unknown;
  setDefaultBackendFactory(factory: unknown): void;
  readonly Queue: new (name: string, options: object) => Queue;
  readonly FlowProducer: new (
    options: object,
  ) => Startable & { add(flow: Flow): Promise<unknown>; close(): Promise<void> };
  readonly Worker: new (name: string, run: (job: Job) => Promise<unknown>, options: object) => Startable;
}

/** The part of an ioredis client that the benchmark uses. */
interface Redis extends RedisConnection {
  set(key: string, value: string): Promise<unknown>;
}

interface Startable {
  on(event: 'error', listener: () => void): this;
  waitUntilReady(): Promise<unknown>;
}

interface Queue extends Startable {
  add(name: string, data: object, options: object): Promise<unknown>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
  close(): Promise<void>;
}

interface Job {
  readonly name: BenchTask['handler'];
  readonly data: never;
  readonly attemptsMade: number;
}

interface Flow {
  readonly name: string;
  readonly queueName: string;
  readonly data: object;
  readonly children: readonly Flow[] | undefined;
}

export function isBullMqInstalled(directory: string): boolean {
  return existsSync(join(directory, 'node_modules/bullmq'));
}

/** BullMQ on a Redis or PostgreSQL that syncs every write before it replies, as Reeve does. */
export class BullMqSystem implements System {
  readonly #directory: string;
  readonly #backend: Backend;

  /** @param directory where BullMQ is installed */
  constructor(directory: string, backend: Backend) {
    this.#backend = backend;
    this.#directory = directory;
  }

  async serve(group: ProcessGroup): Promise<string> {
    if (this.#backend === 'postgres') return servePostgres(group);
    const port = await serveRedis(group);
    if (this.#backend === 'replicated-redis') await this.#serveReplicas(group, port);
    return String(port);
  }

  async connect(address: string): Promise<Producer> {
    if (this.#backend !== 'replicated-redis') return this.#createProducer(this.#toConnection(address));
    const redis = this.#openRedis(address);
    return createReplicatedProducer(await this.#createProducer(redis), redis);
  }

  async #serveReplicas(group: ProcessGroup, primaryPort: number): Promise<void> {
    const primary = this.#openRedis(String(primaryPort));
    try {
      for (let replicas = 1; replicas <= REPLICAS; replicas += 1) {
        await serveRedis(group, primaryPort);
        await primary.set('replicas', String(replicas));
        await group.until('a Redis replica', async () => (await primary.wait(replicas, 100)) === replicas);
      }
    } finally {
      primary.disconnect();
    }
  }

  /** @param connection options, or a client that all submits share */
  async #createProducer(connection: object): Promise<Producer> {
    const { Queue, FlowProducer } = this.#load();
    const [queue, flows] = [new Queue(QUEUE, { connection }), new FlowProducer({ connection })];
    await Promise.all([queue.waitUntilReady(), flows.waitUntilReady()]);
    return {
      add: (task) => queue.add(task.handler, task.payload, toOptions(task)),
      addAll: (tasks) =>
        queue.addBulk(tasks.map((task) => ({ name: task.handler, data: task.payload, opts: toOptions(task) }))),
      fanOut: (count) => flows.add(toFlow(Array.from({ length: count }, () => toFlow()))),
      chain: (length) => flows.add(Array.from({ length: length - 1 }).reduce<Flow>((last) => toFlow([last]), toFlow())),
      close: () => Promise.all([queue.close(), flows.close()]),
    };
  }

  async loadWorker({ address, concurrency, handlers }: WorkerOptions): Promise<() => Promise<unknown>> {
    const { Worker } = this.#load();
    const run = async ({ name, data, attemptsMade }: Job) =>
      name === 'flaky' ? handlers.flaky(attemptsMade + 1) : handlers[name](data);
    const options = {
      connection: this.#toConnection(address),
      concurrency,
      // On PostgreSQL, this limit scans all finished jobs after each one. No workload reaches it.
      ...(this.#backend !== 'postgres' && { removeOnComplete: { count: FINISHED_TASKS_KEPT } }),
    };
    return () => new Worker(QUEUE, run, options).on('error', () => {}).waitUntilReady();
  }

  #load(): BullMq {
    const bullmq = this.#require('bullmq') as BullMq;
    if (this.#backend === 'postgres') bullmq.setDefaultBackendFactory(bullmq.createPostgresBackend);
    return bullmq;
  }

  #openRedis(address: string): Redis {
    const { Redis } = this.#require('ioredis') as { readonly Redis: new (options: object) => Redis };
    return new Redis(this.#toConnection(address));
  }

  #require(name: string): unknown {
    return createRequire(join(this.#directory, 'package.json'))(name);
  }

  #toConnection(address: string): object {
    if (this.#backend === 'postgres') return { connectionString: address, migrate: true };
    return { host: '127.0.0.1', port: Number(address) };
  }
}

function toFlow(children?: readonly Flow[]): Flow {
  return { name: 'noop', queueName: QUEUE, data: PAYLOAD, children };
}

function toOptions({ isUrgent, hasRetry, unique, delayMs }: BenchTask): object {
  // BullMQ starts jobs with a priority after all jobs without one.
  if (isUrgent) return { lifo: true };
  if (hasRetry) return { attempts: 2, backoff: RETRY_BACKOFF_MS };
  if (unique !== undefined) return { deduplication: { id: unique } };
  return delayMs === undefined ? {} : { delay: delayMs };
}
