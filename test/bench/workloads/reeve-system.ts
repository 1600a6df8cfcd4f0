import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ConnectOptions, RunContext, SubmitHandlerOptions } from '@reeve/library';
import { fourLetterWord, freePort } from '@reeve/testkit';
import { apacheZooKeeper } from '../engine.ts';
import type { EngineName } from './engines.ts';
import { GeneratedCluster, readConnection } from './generated-cluster.ts';
import type { ProcessGroup } from './process-group.ts';
import { type BenchTask, PAYLOAD, type Producer, RETRY_BACKOFF_MS, type System, type WorkerOptions } from './system.ts';

/** Reeve as users install it: the bundle of a built checkout, with `runWorker()`. */
export class ReeveSystem implements System {
  readonly #checkout: string;
  readonly #engine: EngineName;

  constructor(checkout: string, engine: EngineName) {
    this.#checkout = checkout;
    this.#engine = engine;
  }

  /** The address of a generated cluster is its directory. */
  async serve(group: ProcessGroup): Promise<string> {
    const address = await (this.#isGenerated ? this.#serveGenerated(group) : this.#servePlain(group));
    const reeve = await (await this.#load()).connect(this.#toConnection(address, 'submitter'));
    try {
      await group.until('the master', async () => (await reeve.masters().catch(() => [])).length > 0);
    } finally {
      await reeve.close();
    }
    return address;
  }

  get #isGenerated(): boolean {
    return this.#engine === 'init' || this.#engine === 'init-serve';
  }

  async #serveGenerated(group: ProcessGroup): Promise<string> {
    const cluster = await GeneratedCluster.generate(this.#checkout, group);
    await (this.#engine === 'init' ? cluster.startUnits() : cluster.startServe());
    return cluster.directory;
  }

  async #servePlain(group: ProcessGroup): Promise<string> {
    const address = await this.startCoordinators(group);
    group.spawn('master', this.#toCommand(['master', '--connect', address]));
    return address;
  }

  /** Returns their address. */
  async startCoordinators(group: ProcessGroup): Promise<string> {
    const members: Member[] = [];
    for (const id of this.#engine === 'three' ? [1, 2, 3] : [1]) {
      members.push({ id, port: await freePort(), peerPorts: `${await freePort()}:${await freePort()}` });
    }
    for (const member of members) group.spawn('server', this.#toServerCommand(writeConfig(group, member, members)));
    for (const { port } of members) {
      await group.until('a coordinator', async () => (await fourLetterWord(port, 'srvr')).includes('Mode: '));
    }
    return members.map(({ port }) => `127.0.0.1:${port}`).join();
  }

  async connect(address: string): Promise<Producer> {
    const reeve = await (await this.#load()).connect(this.#toConnection(address, 'submitter'));
    return {
      add: (task) => reeve.submit(task.handler, task.payload, toOptions(task)),
      addAll: (tasks) =>
        reeve.submitAll(tasks.map((task) => ({ handler: task.handler, payload: task.payload, ...toOptions(task) }))),
      fanOut: (count) => reeve.submit('fanOut', count),
      chain: (length) => reeve.submit('chain', length),
      close: () => reeve.close(),
    };
  }

  async loadWorker({
    address,
    concurrency,
    handlers: common,
    batchSize,
  }: WorkerOptions): Promise<() => Promise<unknown>> {
    const { runWorker, batchHandler } = await this.#load();
    const runChild = async ({ submit }: RunContext) => (await submit('noop', PAYLOAD)).result();
    const handlers = {
      ...common,
      ...(batchSize && { noop: batchHandler({ size: batchSize, run: (payloads) => payloads.forEach(common.noop) }) }),
      flaky: (_: unknown, { attempt }: RunContext) => common.flaky(attempt),
      fanOut: async (count: number, context: RunContext) => {
        await Promise.all(Array.from({ length: count }, () => runChild(context)));
        common.noop();
      },
      chain: async (length: number, context: RunContext) => {
        for (let link = 1; link < length; link += 1) await runChild(context);
        common.noop();
      },
    };
    const connection = this.#toConnection(address, 'worker');
    return () => runWorker({ ...connection, handlers, concurrency, signals: [], onError: () => {} });
  }

  #toConnection(address: string, role: 'submitter' | 'worker'): Pick<ConnectOptions, 'connect' | 'auth' | 'tls'> {
    return this.#isGenerated ? readConnection(address, role) : { connect: address };
  }

  #load(): Promise<typeof import('@reeve/library')> {
    return import(pathToFileURL(join(this.#checkout, 'dist/index.js')).href);
  }

  #toServerCommand(configFile: string): readonly string[] {
    if (this.#engine === 'zookeeper') return apacheZooKeeper(['-Xms1g', '-Xmx1g']).command(configFile);
    return this.#toCommand(['coordinator', '--config', configFile]);
  }

  #toCommand(args: readonly string[]): readonly string[] {
    return [process.execPath, join(this.#checkout, 'bin/reeve.js'), ...args, '--log-level', 'silent'];
  }
}

interface Member {
  readonly id: number;
  readonly port: number;
  readonly peerPorts: string;
}

function writeConfig({ directory }: ProcessGroup, { id, port }: Member, members: readonly Member[]): string {
  const data = join(directory, `member-${id}`);
  mkdirSync(data);
  writeFileSync(join(data, 'myid'), String(id));
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${data}`,
    `clientPort=${port}`,
    'clientPortAddress=127.0.0.1',
    'maxClientCnxns=0',
    'admin.enableServer=false',
    ...(members.length === 1 ? [] : members.map((member) => `server.${member.id}=127.0.0.1:${member.peerPorts}`)),
  ];
  writeFileSync(`${data}.cfg`, `${lines.join('\n')}\n`);
  return `${data}.cfg`;
}

function toOptions({ isUrgent, hasRetry, unique, delayMs }: BenchTask): SubmitHandlerOptions {
  if (isUrgent) return { priority: 100 };
  if (hasRetry) return { retries: 1, backoffMs: RETRY_BACKOFF_MS };
  if (unique !== undefined) return { unique };
  return delayMs === undefined ? {} : { delayMs };
}
