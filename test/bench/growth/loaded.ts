import { setTimeout as sleep } from 'node:timers/promises';
import { eachLimited } from '@reeve/base';
import { loadBundle } from '../bundle.ts';
import { type Dimension, range, readPeakMiB, timeMs } from './cluster.ts';

/** The dimensions that measure the work itself. */
export const LOADED: Readonly<Record<string, Dimension>> = {
  sleepers: {
    sizes: [2_000, 20_000],
    counts: 'durable tasks that sleep until the same time',
    async measure(cluster, size) {
      const host = await cluster.startWorkers({ concurrency: 200 });
      const submit = (count: number, payload: number) =>
        cluster.reeve.submitAll(range(count).map(() => ({ handler: 'alarm', payload })));
      const calibrate = async () => Promise.all((await submit(300, Date.now())).map((task) => task.result()));
      await calibrate();
      // The time for putting the tasks to sleep follows the machine's speed.
      const until = Math.round(((await timeMs(calibrate)) * size) / 300) + Date.now() + 4_000;
      const tasks = await submit(size, until);
      await sleep(Math.max(0, until - Date.now() - 300));
      const used = await cluster.measureCpuMs(async () => {
        await tasks.at(-1)?.result();
        await Promise.all(tasks.map((task) => task.result()));
      }, host);
      return { 'ms/wake-up': used.total / size, 'all done after ms': Date.now() - until, ...cluster.readMemory() };
    },
  },
  steps: {
    sizes: [100, 1_000],
    counts: 'steps with 1 KB results in one task, replayed after every second step',
    async measure(cluster, steps) {
      const host = await cluster.startWorkers();
      const run = (payload: object) => cluster.measureCpuMs(() => cluster.run({ handler: 'stepper', payload }), host);
      await run({ steps: 100, replay: true });
      const straight = await run({ steps });
      const sent = await cluster.coordinator.readMetric('response_bytes');
      const replayed = await run({ steps, replay: true });
      return {
        'ms/step': replayed.total / steps,
        'ms/step without replays': straight.total / steps,
        'MiB read': ((await cluster.coordinator.readMetric('response_bytes')) - sent) / 2 ** 20,
      };
    },
  },
  children: {
    sizes: [2_000, 20_000],
    counts: 'children of one durable parent, under all()',
    async measure(cluster, size) {
      const host = await cluster.startWorkers({ concurrency: 100 });
      await cluster.run({ handler: 'parent', payload: 1_000 });
      const used = await cluster.measureCpuMs(() => cluster.run({ handler: 'parent', payload: size }), host);
      return {
        'ms/child': used.total / size,
        'worker ms/child': used.other / size,
        'worker peak MiB': readPeakMiB(host),
      };
    },
  },
  producers: {
    sizes: [500, 5_000],
    counts: 'connections that submit once and close, 20 at a time',
    async measure(cluster, size) {
      const { connect } = await loadBundle();
      await cluster.startWorkers();
      const run = (count: number) =>
        eachLimited(range(count), 20, async () => {
          const client = await connect({ connect: cluster.address });
          await client.submit('noop');
          await client.close();
        });
      await run(300);
      const used = await cluster.measureCpuMs(() => run(size), process);
      return {
        'coordinator ms/task': used.coordinator / size,
        'client ms/task': used.other / size,
        'sessions left': await cluster.coordinator.readMetric('global_sessions'),
      };
    },
  },
};
