import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@reeve/client';
import type { DatabaseOptions } from '@reeve/history';
import { HistoryStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { FaultProxy, freePort } from '@reeve/testkit';
import { Fleet } from './fleet.ts';
import { fillHistory, toCustomer } from './history-fill.ts';
import { drain } from './load/drain.ts';
import { Measured } from './processes.ts';

const LOOKUPS = 20;
const PAGE = 50;
const HOUR_MS = 3_600_000;
const ARCHIVE_MS_MAX = 600_000;

type Say = (line: string) => void;
type Call = (name: string, body: object) => Promise<Reply>;

/** The fields of history's replies that are read here. */
interface Reply {
  readonly runs?: number | readonly unknown[];
  readonly next?: TaskId;
  readonly aggregates?: readonly unknown[];
  readonly lag?: { readonly runs: number };
}

export interface HistoryBench {
  /** The tasks that run through the cluster. */
  readonly tasks: number;
  /** The runs that the database holds before that. */
  readonly rows: number;
  readonly reps: number;
  /** A directory for SQLite, or the URL of a PostgreSQL database on this machine. Default: a temporary directory. */
  readonly database: string | undefined;
  /** Some of `archiving`, `lookups` and `outage`. Default: all. */
  readonly only: readonly string[] | undefined;
}

/** Measures how fast history archives a backlog into a full database, its lookups, and scheduling during an outage. */
export async function benchHistory({ tasks, rows, reps, database, only }: HistoryBench, say: Say): Promise<void> {
  const place = database ?? mkdtempSync(join(tmpdir(), 'reeve-bench-'));
  const options: DatabaseOptions = /^postgres(ql)?:/.test(place)
    ? { kind: 'postgres', url: place }
    : { kind: 'sqlite', directory: place };
  const isWanted = (part: string) => only?.includes(part) ?? true;
  try {
    const sample = await fillHistory(options, { rows, samples: LOOKUPS });
    if (isWanted('lookups')) {
      await withFleet(tasks, (fleet) => withHistory(fleet, options, (_, call) => measureLookups(call, sample, say)));
    }
    for (let rep = 0; rep < reps && isWanted('archiving'); rep += 1) say(await measureArchiving(options, tasks));
    for (let rep = 0; rep < reps && isWanted('outage'); rep += 1) say(await measureOutage(options, tasks));
  } finally {
    if (database === undefined) rmSync(place, { recursive: true, force: true });
  }
}

async function withFleet<T>(retainMax: number, work: (fleet: Fleet) => Promise<T>): Promise<T> {
  const fleet = await Fleet.start({ masters: 1, slots: 500, worker: 'shared', retainMax });
  return work(fleet).finally(() => fleet.stop());
}

async function withHistory<T>(
  fleet: Fleet,
  options: DatabaseOptions,
  work: (history: Measured, call: Call) => Promise<T>,
): Promise<T> {
  const database = options.kind === 'sqlite' ? ['--data-dir', options.directory] : ['--database', options.url];
  const words = ['history', '--connect', fleet.connect, '--port', '0', '--retain-size', '100G', ...database];
  const history = new Measured('history', words);
  try {
    await history.logged(/History started/);
    return await work(history, await openApi(fleet));
  } finally {
    await history.stop();
  }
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
    return (await response.json()) as Reply;
  };
}

/** History starts after the tasks have finished, and archives them as one backlog. */
function measureArchiving(options: DatabaseOptions, tasks: number): Promise<string> {
  return withFleet(tasks, async (fleet) => {
    await drain(fleet, tasks);
    return withHistory(fleet, options, async (history, call) => {
      const [started, cpuBefore] = [performance.now(), history.cpuS];
      const before = (await call('status', {})).runs as number;
      for (;;) {
        const { runs, lag } = await call('status', {});
        const [count, seconds] = [(runs as number) - before, (performance.now() - started) / 1_000];
        if (count > 0 && lag?.runs === 0) {
          const costs = `${Math.round(((history.cpuS - cpuBefore) / count) * 1e6)} µs of CPU each, ${Math.round(history.peakMb)} MiB`;
          return `archived ${count} tasks beside ${before}: ${Math.round(count / seconds)} per second, ${costs} at the peak`;
        }
        if (seconds * 1_000 > ARCHIVE_MS_MAX) throw new RangeError('history did not catch up');
        await sleep(100);
      }
    });
  });
}

/** Drains the same backlog without history, and with a history process whose database is down. */
async function measureOutage(options: DatabaseOptions, tasks: number): Promise<string> {
  const measure = async (fleet: Fleet) => (await drain(fleet, tasks)).finishedPerS;
  const without = await withFleet(tasks, measure);
  const during = await withFleet(tasks, async (fleet) => {
    let rate = 0;
    if (options.kind === 'sqlite') {
      // An embedded database fails together with its process.
      await withHistory(fleet, options, (history) => history.frozen(async () => (rate = await measure(fleet))));
      return rate;
    }
    const url = new URL(options.url);
    const proxy = new FaultProxy(Number(url.port || 5432), { host: '127.0.0.1', port: await freePort() });
    await proxy.accept();
    url.host = proxy.address;
    const work = () => proxy.refuse().then(() => measure(fleet));
    return withHistory(fleet, { ...options, url: url.href }, work).finally(() => proxy.refuse());
  });
  const rates = `${Math.round(during)} tasks/s during an outage, ${Math.round(without)} without history`;
  return `scheduling: ${rates}, ratio ${(during / without).toFixed(2)}`;
}

/** Returns the queries of `tasks get`, `tasks list` and the console about the `n`th sampled task. */
function listLookups(taskId: TaskId, n: number): Readonly<Record<string, readonly [call: string, body: object]>> {
  const list = (filter: object) => ['list', { limit: PAGE, filter, ...(n % 2 === 1 && { before: taskId }) }] as const;
  const chart = (hours: number, stepMs: number) =>
    ['statistics', { from: Date.now() - hours * HOUR_MS, to: Date.now(), stepMs, by: 'handler' }] as const;
  const [customer, plan] = [[toCustomer(n * 350)], ['free']];
  return {
    id: ['get', { taskIds: [taskId] }],
    'rare tag': list({ tag: { customer } }),
    'common tag': list({ tag: { plan } }),
    'common and rare tag': list({ tag: { plan, customer } }),
    'two common tags': list({ tag: { plan, region: ['eu'] } }),
    'common tag and rare state': list({ tag: { plan }, state: ['failed'] }),
    'rare tag and common state': list({ tag: { customer }, state: ['succeeded'] }),
    'no filter': list({}),
    'queue and handler': list({ queue: ['queue-1'], handler: ['handler-3'] }),
    'submitted a week ago': list({ until: Date.now() - 168 * HOUR_MS }),
    'two common tags, no match': list({ tag: { plan, region: ['us'] } }),
    'queue and rare state, no match': list({ queue: ['queue-0'], state: ['failed'] }),
    'payload text, no match': list({ text: ['absent'] }),
    'chart of 24 hours': chart(24, HOUR_MS / 4),
    'chart of 30 days': chart(720, 6 * HOUR_MS),
  };
}

/** Returns the number of results. With `follows`, it continues a short page until it is full or the last. */
async function lookUp(
  call: Call,
  [name, body]: readonly [string, object],
  { follows }: { follows: boolean },
): Promise<number> {
  let found = 0;
  let before: TaskId | undefined;
  do {
    const { runs, aggregates, next }: Reply = await call(name, { ...body, ...(before && { before }) });
    found += ((runs ?? aggregates) as readonly unknown[]).length;
    before = next;
  } while (follows && before !== undefined && found < PAGE);
  return found;
}

async function measureLookups(call: Call, sample: readonly TaskId[], say: Say): Promise<void> {
  say(`lookups among ${(await call('status', {})).runs} runs:`);
  const times = new Map<string, number[]>();
  for (const [n, taskId] of sample.entries()) {
    for (const [name, request] of Object.entries(listLookups(taskId, n))) {
      const started = performance.now();
      const found = await lookUp(call, request, { follows: !name.endsWith('no match') });
      times.set(name, [...(times.get(name) ?? []), performance.now() - started]);
      if ((found === 0) !== name.endsWith('no match') && !name.includes('week'))
        throw new RangeError(`wrong result: ${name}`);
    }
  }
  for (const [name, all] of times) {
    all.sort((a, b) => a - b);
    say(`  ${name}: median ${all[all.length >> 1]?.toFixed(1)} ms, slowest ${all.at(-1)?.toFixed(1)} ms`);
  }
}
