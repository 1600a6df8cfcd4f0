import { setTimeout as sleep } from 'node:timers/promises';
import { median } from '../median.ts';
import type { Measurement, Rig } from './rig.ts';
import { type BenchTask, PAYLOAD, preciseNow } from './system.ts';
import type { Unit } from './table.ts';

export interface Workload {
  readonly unit: Unit;
  /** Whether it submits one task at a time, which the floor can do too. */
  readonly hasFloor?: boolean;
  run(rig: Rig): Promise<Measurement>;
}

const CONCURRENCY = 100;
const NOOP: BenchTask = { handler: 'noop', payload: PAYLOAD };
const DAY_MS = 86_400_000;
const URGENT_TASKS = 25;

/** The warm rate of `count` tasks that are submitted to a running worker. */
function defineRate(count: number, submit: (rig: Rig, count: number) => Promise<unknown>): Workload {
  return {
    unit: '/s',
    async run(rig) {
      await rig.startWorkers(CONCURRENCY);
      return await rig.warmRate(count, () => submit(rig, count));
    },
  };
}

/** Each workload is described in docs/internals/performance.md. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  drain: {
    unit: '/s',
    async run(rig) {
      await rig.fill(50_000, () => NOOP);
      return await rig.rate(50_000, await rig.loadWorkers(CONCURRENCY));
    },
  },
  'drain-batches': {
    unit: '/s',
    async run(rig) {
      await rig.fill(50_000, () => NOOP);
      return await rig.rate(50_000, await rig.loadWorkers(CONCURRENCY, 1, 100));
    },
  },
  steady: defineRate(30_000, (rig, count) => rig.submitEach(count, 50, NOOP)),
  'payload-10k': defineRate(10_000, (rig, count) =>
    rig.fill(count, () => ({ handler: 'noop', payload: { p: 'x'.repeat(10_000) } })),
  ),
  'workers-300': {
    unit: '/s',
    async run(rig) {
      await rig.startWorkers(5, 150);
      await rig.startWorkers(5, 150);
      return await rig.rate(30_000, () => rig.fill(30_000, () => NOOP));
    },
  },
  retries: defineRate(10_000, (rig, count) =>
    rig.fill(count, () => ({ handler: 'flaky', payload: PAYLOAD, hasRetry: true })),
  ),
  unique: defineRate(20_000, (rig, count) =>
    rig.fill(count, (index) => ({ handler: 'noop', payload: PAYLOAD, unique: `k${index}` })),
  ),
  'mixed-lengths': defineMixedLengths('rate'),
  'mixed-warm': defineMixedLengths('warmRate'),
  'fan-out': defineRate(5_001, (rig, count) => rig.producer.fanOut(count - 1)),
  'one-by-one': { ...defineRate(4_000, (rig, count) => rig.submitEach(count, 1, NOOP)), hasFloor: true },
  chain: {
    unit: '/s',
    hasFloor: true,
    async run(rig) {
      await rig.startWorkers(CONCURRENCY);
      const begin = () => rig.producer.chain(300);
      for (let round = 0; round < 4; round += 1) await rig.rate(300, begin);
      return await rig.warmRate(300, begin);
    },
  },
  'start-latency': {
    unit: 'ms',
    hasFloor: true,
    async run(rig) {
      await rig.startWorkers(CONCURRENCY);
      await rig.rate(4_000, () => rig.submitEach(4_000, 1, NOOP));
      for (let sent = 0; sent < 400; sent += 1) {
        await Promise.all([rig.producer.add({ handler: 'timed', payload: { at: preciseNow() } }), sleep(20)]);
      }
      await rig.group.until('the timed tasks', () => rig.latenciesMs.length === 400);
      return { value: median(rig.latenciesMs.slice(100)) };
    },
  },
  'urgent-behind-300k': {
    unit: 'ms',
    async run(rig) {
      await rig.startWorkers(10);
      await rig.fill(300_000, () => ({ handler: 'wait', payload: { ms: 250 } }));
      await sleep(3_000);
      for (let sent = 1; sent <= URGENT_TASKS; sent += 1) {
        await rig.producer.add({ handler: 'timed', payload: { at: preciseNow() }, isUrgent: true });
        await rig.group.until('an urgent task', () => rig.latenciesMs.length === sent);
        // All slots become free at about the same time, so the submits are spread over the length of a task.
        await sleep((250 * sent) / URGENT_TASKS);
      }
      return { value: median(rig.latenciesMs) };
    },
  },
  'delayed-300k': {
    unit: 'MiB',
    async run(rig) {
      await rig.startWorkers(10);
      await rig.fill(300_000, () => ({ handler: 'noop', payload: PAYLOAD, delayMs: DAY_MS }));
      await sleep(8_000);
      return { value: rig.group.readServerMiB() };
    },
  },
};

function defineMixedLengths(method: 'rate' | 'warmRate'): Workload {
  const toTask = (index: number): BenchTask => ({ handler: 'wait', payload: { ms: index % 100 === 0 ? 500 : 5 } });
  return {
    unit: '/s',
    async run(rig) {
      await rig.startWorkers(50);
      return await rig[method](10_000, () => rig.fill(10_000, toTask));
    },
  };
}
