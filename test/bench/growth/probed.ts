import { setTimeout as sleep } from 'node:timers/promises';
import { chunk, eachLimited } from '@reeve/base';
import { median } from '../median.ts';
import { type Cluster, type Dimension, type Figures, range, timeMs } from './cluster.ts';

/** Runs no-op tasks one at a time, which shows the cost of a pass. Under heavy traffic, many tasks would share it. */
async function probe(cluster: Cluster): Promise<Figures> {
  const tookMs: number[] = [];
  const run = async (count: number) => {
    tookMs.length = 0;
    const endMs = performance.now() + 50 * count;
    while (tookMs.length < count && performance.now() < endMs)
      tookMs.push(await timeMs(() => cluster.run({ handler: 'noop' })));
  };
  await cluster.settle();
  await run(150);
  const used = await cluster.measureCpuMs(() => run(300), process);
  const idle = await cluster.measureCpuMs(() => sleep(2_000));
  return {
    'master ms/task': used.master / tookMs.length,
    'coordinator ms/task': used.coordinator / tookMs.length,
    'clients ms/task': used.other / tookMs.length,
    'median ms': median(tookMs),
    'idle master %': idle.master / 20,
    'idle coordinator %': idle.coordinator / 20,
    ...cluster.readMemory(),
  };
}

function defineWaiters(sizes: readonly number[], waits: number): Dimension {
  return {
    sizes,
    counts: `connections that each wait for ${waits} of their own tasks`,
    async measure(cluster, size) {
      await cluster.startWorkers();
      await eachLimited(range(size), 50, async () => {
        const client = await cluster.connect();
        const tasks = await client.submitAll(range(waits).map(() => ({ handler: 'noop', delay: '1d' })));
        for (const task of tasks) task.result().catch(() => {});
      });
      const figures = await probe(cluster);
      return { 'coordinator ms/task': figures['coordinator ms/task'] as number, ...figures };
    },
  };
}

/** The dimensions that measure an unrelated task beside something large. */
export const PROBED: Readonly<Record<string, Dimension>> = {
  workers: {
    sizes: [100, 1_000],
    counts: 'idle workers',
    async measure(cluster, count) {
      await cluster.startWorkers({ count });
      return probe(cluster);
    },
  },
  'busy-fleet': {
    sizes: [100, 1_000],
    counts: 'full workers with a backlog over 100 handlers',
    async measure(cluster, count) {
      await cluster.startWorkers({ count, aliases: 100, aliasOf: 'hang', concurrency: 1, queues: ['bulk'] });
      await cluster.startWorkers();
      await cluster.submit(count + 1_000, (n) => ({ handler: `jobs.handler${n % 100}`, queue: 'bulk' }));
      return probe(cluster);
    },
  },
  queues: {
    sizes: [100, 10_000],
    counts: 'queues with one delayed task each',
    async measure(cluster, size) {
      await cluster.startWorkers();
      await cluster.submit(size, (n) => ({ handler: 'noop', queue: `q${n}`, delay: '1d' }));
      return probe(cluster);
    },
  },
  'queues-ready': {
    sizes: [100, 10_000],
    counts: 'queues with one ready task each and no worker',
    async measure(cluster, size) {
      await cluster.startWorkers();
      await cluster.submit(size, (n) => ({ handler: 'noop', queue: `q${n}` }));
      return probe(cluster);
    },
  },
  'queues-limited': {
    sizes: [100, 2_000],
    counts: 'empty queues with a concurrency limit',
    async measure(cluster, size) {
      await cluster.startWorkers();
      for (const some of chunk(range(size), 100))
        await cluster.cli('config', 'set', ...some.map((n) => `queues/q${n}/limit=5`));
      return probe(cluster);
    },
  },
  handlers: {
    sizes: [20, 2_000],
    counts: 'handlers with one delayed task each, on 10 workers',
    async measure(cluster, aliases) {
      await cluster.startWorkers({ count: 10, aliases });
      await cluster.submit(aliases, (n) => ({ handler: `jobs.handler${n}`, delay: '1d' }));
      return probe(cluster);
    },
  },
  'concurrency-keys': {
    sizes: [10_000, 200_000],
    counts: 'blocked tasks, each with its own key and a shared full key',
    async measure(cluster, size) {
      await cluster.cli('keys', 'set', 'customer', 'database', '--limit', '1');
      await cluster.startWorkers();
      await cluster.submit(size, (n) => ({ handler: 'hang', keys: [`customer:${n}`, 'database:main'] }));
      return probe(cluster);
    },
  },
  'serial-keys': {
    sizes: [10_000, 200_000],
    counts: 'serial keys with one task each, in a paused queue',
    async measure(cluster, size) {
      await cluster.cli('queues', 'pause', 'bulk');
      await cluster.startWorkers({ queues: ['default', 'bulk'] });
      await cluster.submit(size, (n) => ({ handler: 'noop', queue: 'bulk', keys: [`serial:${n}`] }));
      return probe(cluster);
    },
  },
  'rate-keys': {
    sizes: [10_000, 100_000],
    counts: 'rate keys with an empty bucket and one blocked task each',
    async measure(cluster, size) {
      await cluster.reeve.rates.set({ key: 'partner' }, '1/d');
      await cluster.startWorkers({ concurrency: 500 });
      const fill = await cluster.measureCpuMs(async () => {
        await cluster.submit(2 * size, (n) => ({ handler: 'noop', keys: [`partner:${n % size}`] }));
        await cluster.settle();
      });
      return { ...(await probe(cluster)), 'master ms/key to fill': fill.master / size };
    },
  },
  'fairness-keys': {
    sizes: [10_000, 200_000],
    counts: 'tenants with one task each, behind a queue limit',
    async measure(cluster, size) {
      await cluster.cli('queues', 'set', 'bulk', '--limit', '2');
      await cluster.startWorkers({ queues: ['default', 'bulk'] });
      await cluster.submit(size, (n) => ({ handler: 'hang', queue: 'bulk', fairnessKey: `tenant${n}` }));
      const figures = await probe(cluster);
      const host = await cluster.startWorkers({ count: 0 });
      const queues = range(5).map((n) => `host${n}`);
      const restarts = await cluster.measureCpuMs(async () => {
        for (const queue of queues) {
          await host.start({ queues: [queue] });
          await cluster.run({ handler: 'noop', queue });
          await host.drain(1);
          await cluster.run({ handler: 'noop' });
        }
      });
      return { ...figures, 'master ms/worker restart': restarts.master / queues.length };
    },
  },
  schedules: {
    sizes: [1_000, 50_000],
    counts: 'idle schedules',
    async measure(cluster, size) {
      await cluster.startWorkers();
      const entries = range(size).map(
        (n) => [`s${n}`, { cron: `${n % 60} 3 29 2 *`, task: { handler: 'noop' } }] as const,
      );
      const fill = await cluster.measureCpuMs(() => cluster.reeve.schedules.apply(Object.fromEntries(entries)));
      return { ...(await probe(cluster)), 'server ms/schedule to add': fill.total / size };
    },
  },
  waiters: defineWaiters([1_000, 10_000], 1),
  'busy-waiters': defineWaiters([20, 200], 10),
};
