import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { chunk } from '@reeve/base';
import { formatSchema } from '@reeve/relay/schema';
import { outboxRow } from '@reeve/sdk-core/outbox';
import pg from 'pg';
import { CHECKOUT, loadBundle } from './bundle.ts';
import { parseCount } from './flags.ts';
import { Fleet } from './fleet.ts';
import { median } from './median.ts';
import { servePostgres } from './workloads/postgres-server.ts';
import { ProcessGroup } from './workloads/process-group.ts';

const PG_BOSS = 'pg-boss@12';
const COMMITS = 60;
/** Not a divisor of any polling interval, so that the commits are spread evenly over it. */
const COMMIT_EVERY_MS = 37;
const INSERT = 'INSERT INTO reeve_outbox (id, request) SELECT * FROM unnest($1::text[], $2::text[])';

interface Flags {
  readonly tasks: string;
  readonly reps: string;
  readonly peers?: string | undefined;
}

interface Stage {
  readonly group: ProcessGroup;
  readonly pool: pg.Pool;
  readonly database: string;
  readonly connect: string;
}

interface Sample {
  readonly at: number;
}

/** The part of pg-boss that the benchmark uses. */
interface Boss {
  start(): Promise<unknown>;
  stop(options: object): Promise<void>;
  createQueue(name: string): Promise<void>;
  work(
    name: string,
    options: object,
    run: (jobs: readonly { readonly data: Sample }[]) => Promise<void>,
  ): Promise<string>;
  send(name: string, data: Sample, options: object): Promise<unknown>;
}

function loadRelay(): Promise<typeof import('@reeve/library/relay')> {
  return import(join(CHECKOUT, 'dist/relay.js'));
}

/** Measures how fast a relay drains a backlog, and the time from a commit to the start of its task. */
export async function benchOutbox(flags: Flags, say: (line: string) => void): Promise<void> {
  const [tasks, reps] = [parseCount('--tasks', flags.tasks), parseCount('--reps', flags.reps)];
  const group = new ProcessGroup();
  const database = await servePostgres(group);
  const pool = new pg.Pool({ connectionString: database });
  const withStage = async <T>(measure: (stage: Stage) => Promise<T>) => {
    await pool.query(`DROP TABLE IF EXISTS reeve_outbox, reeve_outbox_owner; ${formatSchema('postgres')}`);
    const fleet = await Fleet.start({ masters: 1, slots: 1 });
    return measure({ group, pool, database, connect: fleet.connect }).finally(() => fleet.stop());
  };
  try {
    const [direct, relayed]: [number[], number[]] = [[], []];
    for (let rep = 0; rep < reps; rep += 1) {
      direct.push(await withStage((stage) => measureSubmitAll(stage, tasks)));
      relayed.push(await withStage((stage) => measureDrain(stage, tasks)));
    }
    const ratio = median(relayed.map((rate, at) => rate / (direct[at] as number)));
    say(
      `${tasks} tasks: submitAll() ${Math.round(median(direct))}/s, relay ${Math.round(median(relayed))}/s, ratio ${ratio.toFixed(2)}`,
    );
    await withStage(async (stage) => {
      say(`commit to start, relay that polls every 100 ms: ${await measureRelay(stage, { wakes: false })}`);
      say(`commit to start, relay with wake(): ${await measureRelay(stage, { wakes: true })}`);
      await measureBoss(stage, resolve(flags.peers ?? join(CHECKOUT, 'tmp/peers')), say);
    });
  } finally {
    await pool.end();
    await group.stop();
  }
}

async function measureSubmitAll({ connect }: Stage, tasks: number): Promise<number> {
  const reeve = await (await loadBundle()).connect({ connect });
  const requests = Array.from({ length: tasks }, (_, at) => ({ handler: 'noop', payload: { at } }));
  const startMs = performance.now();
  await reeve.submitAll(requests);
  const rate = (1_000 * tasks) / (performance.now() - startMs);
  await reeve.close();
  return rate;
}

/** The time includes the relay's start and election. */
async function measureDrain({ group, pool, database, connect }: Stage, tasks: number): Promise<number> {
  const rows = await Promise.all(Array.from({ length: tasks }, (_, at) => outboxRow('noop', { at })));
  for (const some of chunk(rows, 10_000))
    await pool.query(INSERT, [some.map(({ id }) => id), some.map(({ request }) => request)]);
  const { runOutbox } = await loadRelay();
  const startMs = performance.now();
  const relay = await runOutbox({ name: 'bench', database, connect });
  await group.until('the last row', async () => {
    await sleep(10);
    return (await pool.query('SELECT FROM reeve_outbox WHERE seq = $1', [tasks])).rowCount === 0;
  });
  const rate = (1_000 * tasks) / (performance.now() - startMs);
  await relay.stop();
  return rate;
}

async function measureRelay(stage: Stage, { wakes }: { readonly wakes: boolean }): Promise<string> {
  const { group, database, connect } = stage;
  const starts = new Map<number, number>();
  const handlers = { sample: ({ at }: Sample) => void starts.set(at, performance.now()) };
  const worker = await (await loadBundle()).runWorker({ connect, handlers, concurrency: COMMITS, signals: [] });
  const relay = await (await loadRelay()).runOutbox({ name: 'bench', database, connect });
  await group.until('the election', () => relay.role === 'active');
  const enqueue = async (client: pg.PoolClient, sample: Sample) => {
    const { id, request } = await outboxRow('sample', sample);
    await client.query(INSERT, [[id], [request]]);
  };
  const figures = await measureLatency(stage, { starts, enqueue, afterCommit: () => wakes && relay.wake() });
  await Promise.all([relay.stop(), worker.stop()]);
  return figures;
}

async function measureBoss(stage: Stage, peers: string, say: (line: string) => void): Promise<void> {
  const directory = resolve(peers, 'node_modules/pg-boss');
  if (!existsSync(directory)) return say(`pg-boss is not installed. Run: npm install --prefix ${peers} ${PG_BOSS}`);
  const require = createRequire(import.meta.url);
  const loaded = require(directory);
  // Its default interval, and the shortest that it allows.
  for (const seconds of [2, 0.5]) {
    const [starts, queue] = [new Map<number, number>(), `sample-${1_000 * seconds}`];
    const boss: Boss = new (loaded.PgBoss ?? loaded)(stage.database);
    await boss.start();
    await boss.createQueue(queue);
    await boss.work(queue, { pollingIntervalSeconds: seconds, batchSize: COMMITS }, async (jobs) => {
      for (const { data } of jobs) starts.set(data.at, performance.now());
    });
    const enqueue = (client: pg.PoolClient, sample: Sample) =>
      boss.send(queue, sample, { db: { executeSql: (text: string, values: unknown[]) => client.query(text, values) } });
    const figures = await measureLatency(stage, { starts, enqueue, afterCommit: () => {} });
    await boss.stop({ graceful: false });
    say(
      `commit to start, pg-boss ${require(join(directory, 'package.json')).version} that polls every ${seconds} s: ${figures}`,
    );
  }
}

interface Producer {
  readonly starts: ReadonlyMap<number, number>;
  enqueue(client: pg.PoolClient, sample: Sample): Promise<unknown>;
  afterCommit(): unknown;
}

async function measureLatency({ group, pool }: Stage, { starts, enqueue, afterCommit }: Producer): Promise<string> {
  const client = await pool.connect();
  const commits: number[] = [];
  for (let at = 0; at < COMMITS; at += 1) {
    await client.query('BEGIN');
    await enqueue(client, { at });
    await client.query('COMMIT');
    commits.push(performance.now());
    afterCommit();
    await sleep(COMMIT_EVERY_MS);
  }
  client.release();
  await group.until('all tasks', () => starts.size === COMMITS);
  const delays = commits.map((committedMs, at) => (starts.get(at) as number) - committedMs);
  return `median ${median(delays).toFixed(1)} ms, maximum ${Math.max(...delays).toFixed(1)} ms`;
}
