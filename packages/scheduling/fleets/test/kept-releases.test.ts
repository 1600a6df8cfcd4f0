import { expect, test } from '@jest/globals';
import type { FleetSpec } from '@reeve/fleets';
import * as fc from 'fast-check';
import { FakeCluster, fleetSpec } from './fake-cluster.ts';

const hosts = ['h1', 'h2', 'h3'];
const pin = (release: string, queue = 'default') => ({ release, queue, handler: 'order', tasks: 7 });
const listKept = (cluster: FakeCluster) => cluster.workers('healthy').filter(({ pinnedOnly }) => pinnedOnly);
const keptReleases = (cluster: FakeCluster) =>
  listKept(cluster)
    .map(({ release }) => release)
    .toSorted();

function deploy(cluster: FakeCluster, release: string, different: Partial<FleetSpec> = {}): void {
  cluster.apply('f', fleetSpec({ release, ...different }));
  expect(cluster.settle()).toBe(true);
}

/** Release v2 runs, and tasks are pinned to v1. */
function keeping(different: Partial<FleetSpec> = {}, cluster = new FakeCluster(hosts)): FakeCluster {
  deploy(cluster, 'v1', different);
  cluster.pins = [pin('v1')];
  deploy(cluster, 'v2', different);
  return cluster;
}

test.each([1, 5])('a rollout of %d workers never leaves pinned tasks without one, and stops it afterwards', (count) => {
  const cluster = new FakeCluster(hosts);
  deploy(cluster, 'v1', { count });
  cluster.pins = [pin('v1'), pin('v2')];
  cluster.apply('f', fleetSpec({ release: 'v2', count }));
  for (let step = 0; step < 60; step += 1) {
    cluster.step();
    expect(cluster.workers('healthy').map(({ release }) => release)).toContain('v1');
  }
  expect(cluster.stateOf('f')).toEqual({ good: 2, kept: [{ release: 'v1', revision: 1, tasks: 7, workers: 1 }] });
  expect(cluster.workers()).toHaveLength(count + 1);
  cluster.pins = [pin('v2')];
  cluster.settle();
  expect(cluster.workers()).toHaveLength(count);
  expect(cluster.stateOf('f')).toEqual({ good: 2 });
});

test('a rollback keeps the release that it replaces', () => {
  const cluster = keeping();
  cluster.pins = [pin('v1'), pin('v2')];
  cluster.apply('f', fleetSpec({ release: 'v1' }), { isRollback: true });
  cluster.settle();
  expect(keptReleases(cluster)).toEqual(['v2']);
});

test('a new primary that has not counted the pinned tasks changes nothing', () => {
  const cluster = keeping();
  const { writes } = cluster;
  cluster.pins = undefined;
  cluster.settle();
  expect(cluster.writes).toBe(writes);
});

test('a kept release outlasts many rollouts and the loss of its host', () => {
  const cluster = keeping({ pinned: { workers: 2, releasesMax: 1 } });
  for (let n = 3; n < 16; n += 1) deploy(cluster, `v${n}`);
  expect(hosts.map((host) => cluster.planOf(host)?.releases)).toEqual(Array(3).fill(['v1']));
  cluster.lose(listKept(cluster)[0]?.host ?? '');
  cluster.settle();
  expect(keptReleases(cluster)).toEqual(['v1']);
});

test('a kept worker leaves a drained host once its replacement is healthy', () => {
  const cluster = keeping();
  const { host = '' } = listKept(cluster)[0] ?? {};
  cluster.drained.add(host);
  for (let step = 0; step < 20; step += 1) {
    cluster.step();
    expect(keptReleases(cluster)).toContain('v1');
  }
  expect(cluster.workers().map((worker) => worker.host)).not.toContain(host);
});

test('releases beyond releasesMax take turns when their tasks wake', () => {
  const pinned = { workers: 1, releasesMax: 1 };
  const cluster = keeping({ pinned });
  cluster.pins = [pin('v1'), pin('v2')];
  deploy(cluster, 'v3', { pinned });
  expect(keptReleases(cluster)).toEqual(['v1']);
  expect(cluster.stateOf('f').problem).toBeUndefined();
  cluster.ready.add('v2');
  cluster.settle();
  expect(keptReleases(cluster)).toEqual(['v2']);
  cluster.ready.add('v1');
  cluster.settle();
  expect(keptReleases(cluster)).toEqual(['v2']);
  expect(cluster.stateOf('f').problem).toMatch(/release v1 .*pinned.releasesMax/);
});

test('only the fleet that serves the queue of a pinned task keeps its release', () => {
  const cluster = new FakeCluster(hosts);
  for (const release of ['v1', 'v2']) {
    cluster.apply('gpu', fleetSpec({ release, queues: ['gpu'] }));
    deploy(cluster, release);
    cluster.pins = [pin('v1', 'gpu')];
  }
  expect(listKept(cluster).map(({ fleet }) => fleet)).toEqual(['gpu']);
});

test('a kept worker gives way to a rollout that needs its memory', () => {
  const cluster = keeping({ count: 1, memoryMb: 400 }, new FakeCluster(['h1'], 1_000));
  expect(keptReleases(cluster)).toEqual(['v1']);
  deploy(cluster, 'v3', { count: 1, memoryMb: 800 });
  expect(cluster.stateOf('f')).toMatchObject({ good: 3, problem: expect.stringMatching(/v1 .*no host has room/) });
});

test.each<[string, Partial<FleetSpec>, RegExp]>([
  ['is scaled to zero', { count: 0 }, /scaled to zero/],
  ['keeps no workers', { pinned: { workers: 0, releasesMax: 1 } }, /pinned.workers/],
])('a fleet that %s names the release that it strands', (_, different, problem) => {
  const cluster = keeping();
  deploy(cluster, 'v2', different);
  expect(listKept(cluster)).toEqual([]);
  expect(cluster.stateOf('f').kept).toMatchObject([{ release: 'v1', problem: expect.stringMatching(problem) }]);
});

test('a release is not kept if the files on the hosts are those of its successor', () => {
  const cluster = new FakeCluster(hosts);
  const { release: _, ...spec } = fleetSpec();
  for (const release of ['v1', 'v2']) {
    cluster.apply('f', { ...spec, labels: { release } });
    cluster.settle();
    cluster.pins = [pin('v1')];
  }
  expect(listKept(cluster)).toEqual([]);
  expect(cluster.stateOf('f').problem).toMatch(/same files/);
});

test('after any events, the rollout completes and exactly the needed releases have a worker', async () => {
  const release = fc.constantFrom('v1', 'v2', 'v3', 'never healthy');
  const event = fc.oneof(
    fc.record({ kind: fc.constant('apply' as const), release, count: fc.nat(3), memoryMb: fc.constantFrom(200, 900) }),
    fc.record({ kind: fc.constantFrom('pin' as const, 'finish' as const), release }),
    fc.record({ kind: fc.constantFrom('away' as const, 'drained' as const), host: fc.constantFrom(...hosts) }),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(event, fc.nat(12)), { maxLength: 9 }), (events) => {
      const cluster = new FakeCluster(hosts, 1_800);
      deploy(cluster, 'v1');
      const [deployed, pinned] = [new Set(['v1']), new Set<string>()];
      for (const [happens, steps] of events) {
        if (happens.kind === 'apply') {
          const { release, count, memoryMb } = happens;
          cluster.apply('f', fleetSpec({ release, count, memoryMb }));
          if (release !== 'never healthy') deployed.add(release);
        } else if ('host' in happens) cluster[happens.kind].add(happens.host);
        else if (happens.kind === 'finish') pinned.delete(happens.release);
        else if (deployed.has(happens.release)) pinned.add(happens.release);
        cluster.pins = [...pinned].map((one) => pin(one));
        for (let step = 0; step <= steps; step += 1) cluster.step();
      }
      cluster.away.clear();
      cluster.drained.clear();
      deploy(cluster, 'last', { count: 3, memoryMb: 900 });
      expect(cluster.workers('healthy').filter((worker) => worker.release === 'last')).toHaveLength(3);
      deploy(cluster, 'small', { count: 1 });
      expect(keptReleases(cluster)).toEqual([...pinned].toSorted());
      expect(cluster.workers()).toHaveLength(1 + pinned.size);
    }),
    { numRuns: 40 },
  );
});
