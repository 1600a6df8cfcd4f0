import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { chunk, eachLimited } from '@reeve/base';
import { cpuOf } from '../processes.ts';
import { type Cluster, type Dimension, type Figures, range, readPeakMiB, type Server, timeMs } from './cluster.ts';

/** This many writes make a snapshot due. */
const SNAPSHOT_WRITES = 101_000;
const PROBE = { handler: 'now', queue: 'other' };

async function kill({ child }: Server, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
  child.kill(signal);
  await once(child, 'exit');
}

/** Submits tasks that no worker takes, and returns the servers' CPU time for each. */
async function fill(cluster: Cluster, size: number, toBytes: (n: number) => number): Promise<Figures> {
  await cluster.startWorkers({ queues: [PROBE.queue] });
  const used = await cluster.measureCpuMs(async () => {
    await cluster.submit(size, (n) => ({ handler: 'noop', payload: 'x'.repeat(toBytes(n)) }));
    await cluster.settle();
  });
  return { 'server ms/task': used.total / size, ...cluster.readMemory(), 'disk MiB': cluster.readDiskMiB() };
}

async function crashCoordinator(cluster: Cluster, label: string): Promise<Figures> {
  await kill(cluster.coordinator);
  const startMs = await timeMs(() => cluster.startCoordinator());
  const taskMs = await timeMs(() => cluster.run(PROBE));
  await cluster.settle();
  return { [`${label}: ms`]: startMs, [`${label}: next task ms`]: startMs + taskMs };
}

async function takeSnapshot(cluster: Cluster): Promise<Figures> {
  const list = () => cluster.listFiles().filter((path) => /snapshot\.[0-9a-f]+$/.test(path));
  const before = list();
  const path = await cluster.raw.create('/growth', null);
  const write = async () => void (await cluster.raw.setData(path, null));
  await eachLimited(range(SNAPSHOT_WRITES), 500, write);
  let slowestMs = 0;
  const tookMs = await timeMs(async () => {
    while (list().every((file) => before.includes(file))) {
      slowestMs = Math.max(slowestMs, await timeMs(write));
      await sleep(50);
    }
  });
  return { 'snapshot: ms': tookMs, 'snapshot: slowest write ms': slowestMs };
}

/** The dimensions in which a server is killed. */
export const RESTARTS: Readonly<Record<string, Dimension>> = {
  takeover: {
    sizes: [100_000, 1_000_000],
    counts: 'waiting tasks of 2 KB, when the primary is killed beside a standby',
    async measure(cluster, size) {
      const standby = await cluster.startMaster();
      const filled = await fill(cluster, size, () => 2_000);
      const lagMs = await timeMs(async () => {
        while ((await standby.readMetric('reeve_master_tasks_preloaded')) < size) await sleep(500);
      });
      const standbyMiB = readPeakMiB(standby);
      const sent = await cluster.coordinator.readMetric('response_bytes');
      await kill(cluster.master);
      cluster.master = standby;
      const kinds = Object.entries({ plain: {}, urgent: { priority: 100 }, serial: { keys: ['serial:one'] } });
      let startedAt: unknown[] = [];
      const first = await cluster.measureCpuMs(async () => {
        startedAt = await Promise.all(kinds.map(([, options]) => cluster.run({ ...PROBE, ...options })));
      });
      const rest = await cluster.measureCpuMs(() => cluster.settle());
      const { since, count } = await cluster.readTerm();
      return {
        ...filled,
        'standby peak MiB': standbyMiB,
        'standby ready after s': lagMs / 1_000,
        ...Object.fromEntries(
          kinds.map(([kind], at) => [`election to ${kind} task ms`, Number(startedAt[at]) - since]),
        ),
        'master CPU ms until then': first.master,
        'master CPU ms afterwards': rest.master,
        'MiB read': ((await cluster.coordinator.readMetric('response_bytes')) - sent) / 2 ** 20,
        elections: count - 1,
      };
    },
  },
  backlog: {
    sizes: [20_000, 200_000],
    counts: 'waiting tasks of 2 to 5 KB, through a snapshot and coordinator crashes',
    measure: async (cluster, size) => ({
      ...(await fill(cluster, size, (n) => 2_000 + ((n * 37) % 3_000))),
      ...(await crashCoordinator(cluster, 'restart from log')),
      ...(await takeSnapshot(cluster)),
      ...(await crashCoordinator(cluster, 'restart from snapshot')),
    }),
  },
  throughput: {
    sizes: [10_000, 100_000],
    counts: 'tasks of 10 KB that are run and deleted before a restart',
    masterArgs: ['--retain-max', '1000'],
    async measure(cluster, size) {
      await cluster.startWorkers({ concurrency: 100 });
      const request = { handler: 'noop', payload: 'x'.repeat(10_000) };
      for (const { length } of chunk(range(size), 2_000)) {
        await cluster.submit(length - 1, () => request);
        await cluster.run(request);
      }
      await cluster.settle();
      const diskMiB = cluster.readDiskMiB();
      const liveMiB = (await cluster.coordinator.readMetric('approximate_data_size')) / 2 ** 20;
      await kill(cluster.coordinator, 'SIGTERM');
      await cluster.startCoordinator();
      return {
        'disk MiB': diskMiB,
        'live MiB': liveMiB,
        'restart CPU ms': cpuOf(cluster.coordinator.pid ?? 0) * 1_000,
      };
    },
  },
};
