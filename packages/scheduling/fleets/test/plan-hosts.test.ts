import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { FakeCluster, fleetSpec, type Release } from './fake-cluster.ts';

const hosts = ['h1', 'h2', 'h3', 'h4'];
const next = (release: Release) => fleetSpec({ release, env: { NEXT: 'yes' } });

function running(count = 2, cluster = new FakeCluster(hosts)): FakeCluster {
  cluster.apply('f', fleetSpec({ count }));
  expect(cluster.settle()).toBe(true);
  return cluster;
}

describe('planHosts()', () => {
  test('spreads workers over the hosts', () => {
    const cluster = running(6);
    expect(cluster.workers('healthy')).toHaveLength(6);
    const perHost = hosts.map((host) => cluster.workers().filter((worker) => worker.host === host).length);
    expect(perHost.toSorted()).toEqual([1, 1, 2, 2]);
    expect(cluster.stateOf('f')).toEqual({ good: 1 });
  });

  test('never oversubscribes the resources of a host, also while it replaces the workers of a full one', () => {
    const cluster = new FakeCluster(hosts);
    cluster.resources.set('h2', { gpu: 2, cpu: 8 });
    cluster.apply('f', fleetSpec({ count: 3, resources: { gpu: 1, cpu: 2 } }));
    cluster.settle();
    expect(cluster.stateOf('f').problem).toContain('gpu=1');
    cluster.apply('f', fleetSpec({ count: 2, resources: { gpu: 1, cpu: 4 } }));
    for (let step = 0; step < 40; step += 1) {
      cluster.step();
      expect(cluster.workers().length).toBeLessThanOrEqual(2);
    }
    expect(cluster.workers('healthy')).toMatchObject(Array(2).fill({ host: 'h2', revision: 2 }));
  });

  test('runs a per-host fleet on each host with matching labels', () => {
    const cluster = new FakeCluster(hosts);
    cluster.apply('f', fleetSpec({ count: 1, per: 'host', hosts: { host: ['h2', 'h3'] } }));
    cluster.settle();
    expect(cluster.workers('healthy').map(({ host }) => host)).toEqual(['h2', 'h3']);
  });

  test('replaces the workers of a lost host, but not of a host whose agent is offline', () => {
    const cluster = running(4);
    cluster.away.add('h1');
    cluster.settle();
    expect(cluster.workers()).toHaveLength(4);
    cluster.lose('h1');
    cluster.settle();
    expect(cluster.workers('healthy').map(({ host }) => host)).not.toContain('h1');
    expect(cluster.workers('healthy')).toHaveLength(4);
  });

  test('names the drain, not the labels, when every host is drained', () => {
    const cluster = new FakeCluster(hosts);
    for (const host of hosts) cluster.drained.add(host);
    cluster.apply('f', fleetSpec({ count: 2 }));
    cluster.settle();
    expect(cluster.stateOf('f').problem).toContain('reeve hosts resume');
  });

  test('stops workers on a drained host only after their replacements are healthy', () => {
    const cluster = running(2);
    cluster.drained.add('h1').add('h2');
    while (cluster.workers().some(({ host }) => host < 'h3')) {
      cluster.step();
      expect(cluster.workers('healthy').length).toBeGreaterThanOrEqual(2);
    }
    expect(cluster.settle()).toBe(true);
    expect(cluster.workers()).toHaveLength(2);
  });

  test('reports why a fleet is below its desired count', () => {
    const cluster = new FakeCluster(['h1'], 1_000);
    cluster.apply('f', fleetSpec({ count: 3, memoryMb: 400 }));
    cluster.settle();
    expect(cluster.workers()).toHaveLength(2);
    expect(cluster.stateOf('f').problem).toBe('no host has 400 MiB free for another worker');
    cluster.apply('f', fleetSpec({ hosts: { host: ['h9'] } }));
    cluster.settle();
    expect(cluster.stateOf('f').problem).toMatch(/labels/);
  });

  test('stops the workers of a deleted fleet', () => {
    const cluster = running(2);
    cluster.delete('f');
    cluster.settle();
    expect(cluster.workers()).toEqual([]);
  });
});

describe('a rollout', () => {
  test('replaces all workers without dropping below the desired count', () => {
    const cluster = running(6);
    cluster.apply('f', next('good'));
    const spec = { ...next('good'), count: 6 };
    cluster.apply('f', spec);
    while (cluster.stateOf('f').good !== 3) {
      cluster.step();
      expect(cluster.workers('healthy').length).toBeGreaterThanOrEqual(6);
      expect(cluster.workers().filter(({ phase }) => phase !== 'stopping').length).toBeLessThanOrEqual(7);
    }
  });

  test('keeps existing workers if only the count changes', () => {
    const cluster = running(2);
    const before = cluster.workers().map(({ name }) => name);
    cluster.apply('f', fleetSpec({ count: 3 }));
    cluster.settle();
    expect(cluster.workers().map(({ name }) => name)).toEqual(expect.arrayContaining(before));
    expect(cluster.workers()).toHaveLength(3);
  });

  test.each([1, 4])('of a bad release rolls back on %d hosts', (count) => {
    const cluster = running(3, new FakeCluster(hosts.slice(0, count)));
    const before = cluster.workers().map(({ name }) => name);
    cluster.apply('f', { ...next('never healthy'), count: 3 });
    expect(cluster.settle()).toBe(true);
    expect(cluster.releaseOf('f')).toBe('good');
    expect(cluster.workers().map(({ name }) => name)).toEqual(before);
    expect(cluster.stateOf('f')).toEqual({ good: 3 });
  });

  test('continues when only one host fails', () => {
    const cluster = running(3);
    cluster.apply('f', { ...next('bad on h1'), count: 3 });
    expect(cluster.settle()).toBe(true);
    expect(cluster.releaseOf('f')).toBe('bad on h1');
    expect(cluster.workers('healthy').map(({ host }) => host)).not.toContain('h1');
    expect(cluster.workers('healthy')).toHaveLength(3);
  });

  test('stops and keeps the old workers with onFailure: stop', () => {
    const cluster = running(3);
    const spec = next('never healthy');
    cluster.apply('f', { ...spec, count: 3, roll: { ...spec.roll, onFailure: 'stop' } });
    cluster.settle();
    expect(cluster.workers('healthy')).toHaveLength(3);
    expect(cluster.stateOf('f')).toMatchObject({ good: 1, failed: { revision: 2, reason: 'it exits at once' } });
  });

  test('is not blocked by workers that run at-most-once tasks', () => {
    const cluster = running(3);
    for (const { name } of cluster.workers().slice(0, 2)) cluster.once.add(name);
    const spec = { ...next('good'), count: 3 };
    cluster.apply('f', { ...spec, roll: { ...spec.roll, surge: 0 } });
    expect(cluster.settle()).toBe(true);
    expect(cluster.stateOf('f')).toEqual({ good: 2 });
    expect(cluster.workers('stopping')).toHaveLength(2);
    cluster.once.clear();
    cluster.settle();
    expect(cluster.workers()).toHaveLength(3);
  });

  test('frees capacity first when new workers do not fit', () => {
    const cluster = new FakeCluster(['h1', 'h2'], 1_000);
    cluster.apply('f', fleetSpec({ count: 4, memoryMb: 500 }));
    cluster.settle();
    cluster.apply('f', { ...next('good'), count: 4, memoryMb: 500 });
    while (cluster.stateOf('f').good !== 2) {
      cluster.step();
      expect(cluster.workers('healthy').length).toBeGreaterThanOrEqual(3);
    }
  });
});

describe('a rollout of a per-host fleet', () => {
  function roll(release: Release, limits: { parallel: number; surge: number }, memoryMb = 0) {
    const cluster = new FakeCluster(hosts, memoryMb);
    const size = { per: 'host', count: 2, memoryMb: memoryMb / 2 } as const;
    cluster.apply('f', fleetSpec(size));
    cluster.settle();
    const spec = next(release);
    cluster.apply('f', { ...spec, ...size, roll: { ...spec.roll, ...limits } });
    const seen = { starting: 0, extra: 0, unavailable: 0 };
    const problems = new Set<string | undefined>();
    let stopped = 0;
    for (let step = 0; step < 400; step += 1) {
      cluster.step();
      problems.add(cluster.stateOf('f').problem);
      const running = cluster.workers().filter(({ phase }) => phase !== 'stopping' && phase !== 'failing');
      const healthy = cluster.workers('healthy').length;
      seen.starting = Math.max(seen.starting, running.length - healthy);
      seen.extra = Math.max(seen.extra, running.length - 8);
      seen.unavailable = Math.max(seen.unavailable, 8 - healthy);
      if (cluster.releaseOf('f') === release)
        stopped = 8 - cluster.workers('healthy').filter(({ revision }) => revision === 1).length;
    }
    return { cluster, seen, problems, stopped };
  }

  test.each([
    [{ parallel: 1, surge: 1 }, 0, { starting: 1, extra: 1, unavailable: 0 }],
    [{ parallel: 3, surge: 3 }, 0, { starting: 3, extra: 3, unavailable: 0 }],
    [{ parallel: 3, surge: 1 }, 0, { starting: 1, extra: 1, unavailable: 0 }],
    [{ parallel: 1, surge: 0 }, 0, { starting: 1, extra: 0, unavailable: 1 }],
    [{ parallel: 3, surge: 0 }, 0, { starting: 3, extra: 0, unavailable: 3 }],
    [{ parallel: 1, surge: 1 }, 1_000, { starting: 1, extra: 0, unavailable: 1 }],
  ])('applies %j to the whole fleet, on hosts with a memory limit of %i', (limits, memoryMb, most) => {
    const { cluster, seen, problems } = roll('good', limits, memoryMb);
    expect(seen).toEqual(most);
    expect([...problems]).toEqual([undefined]);
    expect(cluster.workers()).toMatchObject(Array(8).fill({ revision: 2, phase: 'healthy' }));
  });

  test('rolls a bad release back without stopping an old worker', () => {
    const { cluster, seen } = roll('never healthy', { parallel: 1, surge: 1 });
    expect(seen).toEqual({ starting: 1, extra: 1, unavailable: 0 });
    expect(cluster.releaseOf('f')).toBe('good');
  });

  test.each([
    [{ parallel: 1, surge: 0 }, 0],
    [{ parallel: 2, surge: 0 }, 0],
    [{ parallel: 3, surge: 0 }, 0],
    [{ parallel: 1, surge: 1 }, 1_000],
  ])('stops at most `parallel` workers for a bad release, with %j and a memory limit of %i', (limits, memoryMb) => {
    const { cluster, stopped } = roll('never healthy', limits, memoryMb);
    expect(stopped).toBe(limits.parallel);
    expect(cluster.releaseOf('f')).toBe('good');
    expect(cluster.workers('healthy')).toHaveLength(8);
  });

  test('restores the good release on the other hosts when it fails on one, with surge 0', () => {
    const cluster = new FakeCluster(hosts);
    const size = { per: 'host', count: 1, roll: { ...fleetSpec().roll, surge: 0 } } as const;
    const good = fleetSpec({ ...size, release: 'bad on h1' });
    cluster.drained.add('h1');
    cluster.apply('f', good);
    cluster.settle();
    cluster.apply('f', { ...next('good'), ...size });
    while (cluster.workers('healthy').every(({ revision }) => revision === 1)) cluster.step();
    cluster.drained.clear();
    cluster.apply('f', good);
    expect(cluster.settle()).toBe(true);
    expect(cluster.workers('healthy')).toMatchObject(Array(3).fill({ release: 'bad on h1' }));
  });

  test('continues on the other hosts when one fails', () => {
    const { cluster } = roll('bad on h1', { parallel: 1, surge: 1 });
    const outdated = cluster.workers('healthy').filter(({ revision }) => revision === 1);
    expect(outdated.map(({ host }) => host)).toEqual(['h1', 'h1']);
  });
});

describe.each([
  { per: 'host', count: 1, surge: 1 },
  { per: 'host', count: 1, surge: 0 },
  { per: 'fleet', count: 4, surge: 1 },
  { per: 'fleet', count: 4, surge: 0 },
] as const)('a worker of %j whose agent is offline', ({ surge, ...size }) => {
  function offline(): FakeCluster {
    const cluster = new FakeCluster(hosts);
    cluster.apply('f', fleetSpec(size));
    cluster.settle();
    cluster.away.add('h2');
    return cluster;
  }
  function roll(release: Release): FakeCluster {
    const [cluster, spec] = [offline(), next(release)];
    cluster.apply('f', { ...spec, ...size, roll: { ...spec.roll, surge } });
    expect(cluster.settle()).toBe(true);
    return cluster;
  }
  const servingOnH2 = (cluster: FakeCluster) => cluster.serving().filter(({ host }) => host === 'h2');

  test('is retired by a rollout, which completes', () => {
    const cluster = roll('good');
    expect(cluster.stateOf('f')).toEqual({ good: 2 });
    expect(cluster.planOf('h2')).toMatchObject({ workers: [], retired: [{ revision: 1 }] });
    expect(servingOnH2(cluster)).toEqual([]);
  });

  test.each<[string, (cluster: FakeCluster) => unknown]>([
    ['its agent returns', (cluster) => cluster.away.clear()],
    ['it exits', (cluster) => cluster.lose('h2')],
  ])('is forgotten after that rollout when %s', (_, end) => {
    const cluster = roll('good');
    end(cluster);
    expect(cluster.settle()).toBe(true);
    expect(cluster.planOf('h2')?.retired).toBeUndefined();
    expect(cluster.workers().filter(({ revision }) => revision === 1)).toEqual([]);
  });

  test('leaves the fleet at full strength after a failed rollout', () => {
    expect(roll('never healthy').serving()).toMatchObject(Array(4).fill({ release: 'good' }));
  });

  test.each<[string, (cluster: FakeCluster) => unknown]>([
    ['its host is drained', (cluster) => cluster.drained.add('h2')],
    ['the fleet is scaled to zero', (cluster) => cluster.apply('f', fleetSpec({ ...size, count: 0 }))],
    ['the fleet is deleted', (cluster) => cluster.delete('f')],
  ])('is retired for good when %s', (_, change) => {
    const cluster = offline();
    change(cluster);
    cluster.settle();
    cluster.drained.clear();
    cluster.apply('f', fleetSpec(size));
    expect(cluster.settle()).toBe(true);
    expect(servingOnH2(cluster)).toEqual([]);
    expect(cluster.serving()).toHaveLength(size.per === 'host' ? 3 : 4);
  });
});

test('planHosts() converges after any sequence of events', async () => {
  const event = fc.oneof(
    fc.record({
      kind: fc.constant('apply' as const),
      count: fc.nat(5),
      per: fc.constantFrom('fleet' as const, 'host' as const),
      release: fc.constantFrom<Release>('good', 'never healthy', 'bad on h1'),
    }),
    fc.record({
      kind: fc.constantFrom('away' as const, 'back' as const, 'drain' as const, 'resume' as const),
      host: fc.constantFrom(...hosts),
    }),
  );
  const run = fc.array(fc.tuple(event, fc.nat(12)), { maxLength: 12 });
  await fc.assert(
    fc.property(run, (events) => {
      const cluster = running(2);
      for (const [happens, steps] of events) {
        if (happens.kind === 'apply')
          cluster.apply('f', { ...next(happens.release), count: happens.count, per: happens.per });
        else if (happens.kind === 'away') cluster.away.add(happens.host);
        else if (happens.kind === 'back') cluster.away.delete(happens.host);
        else if (happens.kind === 'drain') cluster.drained.add(happens.host);
        else cluster.drained.delete(happens.host);
        for (let step = 0; step < steps; step += 1) cluster.step();
      }
      cluster.away.clear();
      cluster.drained.clear();
      cluster.apply('f', fleetSpec({ count: 3 }));
      expect(cluster.settle()).toBe(true);
      expect(cluster.workers()).toHaveLength(3);
      expect(cluster.workers('healthy')).toHaveLength(3);
    }),
    { numRuns: 60 },
  );
});
