import { expect, test } from '@jest/globals';
import { FakeCluster, fleetSpec } from './fake-cluster.ts';

const WORKERS = 1_000;
const hosts = Array.from({ length: 50 }, (_, n) => `h${n}`);
const ROLL = { parallel: 50, surge: 50, healthyMs: 1_000, deadlineMs: 10_000, onFailure: 'back' } as const;

test('a rollout of 1,000 workers on 50 hosts never drops below the desired count', () => {
  const cluster = new FakeCluster(hosts, 22_000);
  const spec = fleetSpec({ count: WORKERS, memoryMb: 1_000, roll: ROLL });
  cluster.apply('f', spec);
  expect(cluster.settle()).toBe(true);
  cluster.apply('f', { ...spec, release: 'next' });
  while (cluster.stateOf('f').good !== 2) {
    cluster.step();
    expect(cluster.workers('healthy').length).toBeGreaterThanOrEqual(WORKERS);
  }
  expect(cluster.settle()).toBe(true);
  const perHost = hosts.map((host) => cluster.workers().filter((worker) => worker.host === host).length);
  expect(new Set(perHost)).toEqual(new Set([WORKERS / hosts.length]));
});
