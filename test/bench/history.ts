import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@reeve/client';
import { type DatabaseOptions, HistoryWriter, openDatabase } from '@reeve/history';
import { HistoryStore } from '@reeve/task-store';
import { newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { FaultProxy, freePort } from '@reeve/testkit';
import { drain } from './drain.ts';
import { Fleet } from './fleet.ts';
import { Measured } from './processes.ts';

const BATCH = 1_000;
const LOOKUPS = 50;
const ROWS_PER_CUSTOMER = 20;
const FILLED_MS = 20 * 86_400_000;
const ARCHIVE_MS_MAX = 600_000;

type Say = (line: string) => void;
type Call = (name: string, body: object) => Promise<{ readonly runs: number | readonly unknown[] }>;

export interface HistoryBench {
  /** The tasks that run through the cluster. */
  readonly tasks: number;
  /** The runs that the database holds before that. */
  readonly rows: number;
  /** An empty PostgreSQL database on this machine. Default: SQLite. */
  readonly url: string | undefined;
}

/** Measures how fast history archives a backlog into a full database, its lookups, and scheduling during an outage. */
export async function benchHistory({ tasks, rows, url }: HistoryBench, say: Say): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'reeve-bench-'));
  const proxy = url === undefined ? undefined : await openProxy(url);
  const database = proxy === undefined ? ['--data-dir', directory] : ['--database', proxy.url];
  const start = (fleet: Fleet) =>
    new Measured('history', [
      'history',
      '--connect',
      fleet.connect,
      '--port',
      '0',
      '--retain-size',
      '100G',
      ...database,
    ]);
  try {
    const sample = await fill(url === undefined ? { kind: 'sqlite', directory } : { kind: 'postgres', url }, rows, say);
    await withFleet(tasks, async (fleet) => {
      say(`scheduling without history: ${describeDrain(await drain(fleet, tasks))}`);
      await withHistory(start(fleet), async (history) => {
        const call = await openApi(fleet);
        await measureArchiving({ history, call, runs: rows + tasks, tasks }, say);
        await measureLookups(call, sample, say);
        say(`history process: ${Math.round(history.peakMb)} MiB at its peak`);
      });
    });
    await withFleet(tasks, (fleet) =>
      withHistory(start(fleet), async (history) => {
        const measure = async () => say(`scheduling during an outage: ${describeDrain(await drain(fleet, tasks))}`);
        // An embedded database fails together with its process.
        await (proxy === undefined ? history.frozen(measure) : proxy.server.refuse().then(measure));
      }),
    );
  } finally {
    await proxy?.server.refuse();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function openProxy(url: string): Promise<{ readonly server: FaultProxy; readonly url: string }> {
  const target = new URL(url);
  const server = new FaultProxy(Number(target.port || 5432), { host: '127.0.0.1', port: await freePort() });
  await server.accept();
  target.host = server.address;
  return { server, url: target.href };
}

async function withFleet(retainMax: number, work: (fleet: Fleet) => Promise<void>): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 500, worker: 'shared', retainMax });
  await work(fleet).finally(() => fleet.stop());
}

async function withHistory(history: Measured, work: (history: Measured) => Promise<void>): Promise<void> {
  await history
    .logged(/History started/)
    .then(work)
    .finally(() => history.stop());
}

function describeDrain({ finishedPerS, cpuUs }: Awaited<ReturnType<typeof drain>>): string {
  const cpu = [...cpuUs].map(([name, us]) => `${name} ${Math.round(us)} µs`).join(', ');
  return `${Math.round(finishedPerS)} tasks/s; CPU per task: ${cpu}`;
}

/** Stores runs with 200-byte payloads and two tags, spread over 20 days. Returns some of their ids. */
async function fill(options: DatabaseOptions, rows: number, say: Say): Promise<readonly TaskId[]> {
  const { driver } = await openDatabase(options);
  const writer = new HistoryWriter(driver);
  await writer.claim();
  const [started, from] = [performance.now(), Date.now() - FILLED_MS];
  const customers = Math.ceil(rows / ROWS_PER_CUSTOMER);
  const sample: TaskId[] = [];
  for (let first = 0; first < rows; first += BATCH) {
    const runs = Array.from({ length: Math.min(BATCH, rows - first) }, (_, at) => {
      const n = first + at;
      const submittedAt = from + Math.floor((n / rows) * FILLED_MS);
      const taskId = newTaskId(submittedAt, randomBytes(10));
      if (n % Math.ceil(rows / LOOKUPS) === 0) sample.push(taskId);
      const work = { kind: 'handler', handler: `handler-${n % 5}`, payload: { text: 'x'.repeat(180) } } as const;
      const spec = { work, ...SPEC_DEFAULTS, submittedAt, tags: { customer: `${n % customers}`, plan: 'free' } };
      const status = {
        outcome: 'succeeded',
        attempts: 1,
        startedAt: submittedAt,
        finishedAt: submittedAt + 5,
      } as const;
      return { taskId, run: 0, spec, status };
    });
    await writer.insert('default', runs);
  }
  // Autovacuum would have collected the planner's statistics long ago in a database of this age.
  if (options.kind === 'postgres') await driver.query('ANALYZE');
  await driver.close();
  say(`${options.kind}: stored ${rows} runs in ${((performance.now() - started) / 1_000).toFixed(1)} s`);
  return sample;
}

async function openApi(fleet: Fleet): Promise<Call> {
  const client = await connect({ servers: fleet.connect });
  const state = await new HistoryStore(client, '/reeve').read().finally(() => client.close());
  return async (name, body) => {
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${state?.token}` },
      body: JSON.stringify(body),
    };
    const response = await fetch(`${state?.servers[0]?.address}/v1/namespaces/default/${name}`, request);
    if (!response.ok) throw new RangeError(`${name} failed: ${await response.text()}`);
    return (await response.json()) as Awaited<ReturnType<Call>>;
  };
}

async function measureArchiving(
  { history, call, runs, tasks }: { history: Measured; call: Call; runs: number; tasks: number },
  say: Say,
): Promise<void> {
  const [started, cpuBefore] = [performance.now(), history.cpuS];
  while (((await call('status', {})).runs as number) < runs) {
    if (performance.now() - started > ARCHIVE_MS_MAX) throw new RangeError('history did not catch up');
    await sleep(100);
  }
  const [seconds, cpuS] = [(performance.now() - started) / 1_000, history.cpuS - cpuBefore];
  say(
    `archived ${tasks} tasks: ${Math.round(tasks / seconds)} per second, ${Math.round((cpuS / tasks) * 1e6)} µs of CPU each`,
  );
}

async function measureLookups(call: Call, sample: readonly TaskId[], say: Say): Promise<void> {
  const lookups: Readonly<Record<string, (taskId: TaskId, n: number) => ReturnType<Call>>> = {
    id: (taskId) => call('get', { taskIds: [taskId] }),
    'rare tag': (_, n) => call('list', { limit: 50, filter: { tag: { customer: [`${n}`] } } }),
    'common tag': () => call('list', { limit: 50, filter: { tag: { plan: ['free'] } } }),
  };
  for (const [name, lookup] of Object.entries(lookups)) {
    const times: number[] = [];
    for (const [n, taskId] of sample.entries()) {
      const started = performance.now();
      const { runs } = await lookup(taskId, n);
      times.push(performance.now() - started);
      if (!Array.isArray(runs) || runs.length === 0) throw new RangeError(`the lookup by ${name} found nothing`);
    }
    times.sort((a, b) => a - b);
    say(`lookup by ${name}: median ${times[times.length >> 1]?.toFixed(1)} ms, slowest ${times.at(-1)?.toFixed(1)} ms`);
  }
}
