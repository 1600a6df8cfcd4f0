import { readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Cluster, type Dimension, range, timeMs } from './cluster.ts';

const HANDLERS = 200;
const TICK_MS = 50;
/** One-second tasks per worker and second. */
const LOAD = 0.25;

/** Submits load and probes at a fixed rate until `signal` is aborted. Returns each probe's time to start, ascending. */
async function runLoad(cluster: Cluster, workers: number, signal: AbortSignal): Promise<readonly number[]> {
  const perTick = Math.ceil((workers * LOAD * TICK_MS) / 1_000);
  const runTick = async (tick: number) => {
    const submittedAt = Date.now();
    const [startedAt] = await Promise.all([
      cluster.run({ handler: 'now', queue: 'other' }),
      cluster.submit(perTick, (n) => ({ handler: `jobs.handler${(tick * perTick + n) % HANDLERS}` })),
    ]);
    return Number(startedAt) - submittedAt;
  };
  const ticks: Promise<number>[] = [];
  while (!signal.aborted) {
    ticks.push(runTick(ticks.length));
    await sleep(TICK_MS);
  }
  return (await Promise.all(ticks)).sort((a, b) => a - b);
}

/** A real fleet has its own machines, and takes no CPU time from the servers. On Linux, each thread has a priority. */
function yieldToServers(pid: number | undefined): void {
  for (const thread of readdirSync(`/proc/${pid}/task`))
    setPriority(Number(thread), constants.priority.PRIORITY_BELOW_NORMAL);
}

/** The dimensions in which workers come and go. */
export const ROLLOUTS: Readonly<Record<string, Dimension>> = {
  rollout: {
    sizes: [100, 1_000],
    counts: `workers with ${HANDLERS} handlers, of which a quarter drain at once`,
    async measure(cluster, count) {
      const host = await cluster.startWorkers({ count, aliases: HANDLERS });
      await cluster.startWorkers({ queues: ['other'] });
      await cluster.submit(HANDLERS, (n) => ({ handler: `jobs.handler${n}`, delay: '1d' }));
      await cluster.settle();
      const drained = Math.ceil(count / 4);
      let waitedMs = 0;
      const used = await cluster.measureCpuMs(async () => {
        await host.drain(drained);
        waitedMs = await timeMs(() => cluster.run({ handler: 'noop', queue: 'other' }));
        await cluster.settle();
      });
      const elections = (await cluster.readTerm()).count - 1;
      return { 'master ms/worker': used.master / drained, 'other queue waits ms': waitedMs, elections };
    },
  },
  replacement: {
    sizes: [200, 2_000],
    counts: `worker sessions with ${HANDLERS} handlers, all replaced under load, a tenth at a time`,
    async measure(cluster, count) {
      const options = { aliases: HANDLERS, aliasOf: 'work', concurrency: 1 } as const;
      await cluster.startMaster();
      const old = await cluster.startWorkers({ ...options, count });
      const next = await cluster.startWorkers({ count: 0 });
      await cluster.startWorkers({ queues: ['other'] });
      await cluster.settle();
      for (const { pid } of [old, next]) yieldToServers(pid);
      const done = new AbortController();
      const load = runLoad(cluster, count, done.signal);
      const startedMs = performance.now();
      const replace = async () => {
        for (const wave of range(10)) {
          const size = Math.floor((count + wave) / 10);
          await next.start({ ...options, count: size });
          await old.drain(size);
        }
      };
      const used = await cluster.measureCpuMs(replace).finally(() => done.abort());
      const tookMs = performance.now() - startedMs;
      const waitsMs = await load;
      return {
        'master ms/worker': used.master / count,
        'replaced after s': tookMs / 1_000,
        'other queue p99 ms': waitsMs[Math.floor(waitsMs.length * 0.99)] as number,
        elections: (await cluster.readTerm()).count - 1,
      };
    },
  },
};
