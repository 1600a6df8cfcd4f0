import { expect, test } from '@jest/globals';
import type { CheckOutcome, FleetSpec } from '@reeve/fleets';
import { FakeCluster, fleetSpec } from './fake-cluster.ts';

const specOf = (release: string, onFailure: FleetSpec['roll']['onFailure'] = 'back') =>
  fleetSpec({ release, roll: { ...fleetSpec().roll, checkRelease: true, onFailure } });
const listReleases = (cluster: FakeCluster) => cluster.workers().map(({ release }) => release);

/** Release v1 runs, and the check of v2 has begun. */
function checking(onFailure?: FleetSpec['roll']['onFailure']): FakeCluster {
  const cluster = new FakeCluster(['h1', 'h2']);
  cluster.checkOutcomes.set('v1', 'passed');
  for (const release of ['v1', 'v2']) {
    cluster.apply('f', specOf(release, onFailure));
    expect(cluster.settle()).toBe(true);
  }
  expect(listReleases(cluster)).toEqual(['v1', 'v1']);
  return cluster;
}

test('a rollout begins when its check has passed, on another host if the first is lost', () => {
  const cluster = checking();
  expect(cluster.planOf('h1')?.checks).toEqual([{ fleet: 'f', revision: 2 }]);
  cluster.lose('h1');
  cluster.checkOutcomes.set('v2', 'passed');
  cluster.settle();
  expect(cluster.stateOf('f')).toMatchObject({ good: 2, check: { host: 'h2', outcome: 'passed' } });
  expect(cluster.planOf('h2')?.checks).toBeUndefined();
});

test.each<CheckOutcome>(['findings', 'incomplete', 'error'])('the outcome %s restores the good revision', (outcome) => {
  const cluster = checking();
  const before = cluster.workers().map(({ name }) => name);
  cluster.checkOutcomes.set('v2', outcome);
  for (let step = 0; step < 5; step += 1) {
    cluster.step();
    expect(cluster.workers().map(({ name }) => name)).toEqual(before);
  }
  expect(cluster.stateOf('f')).toMatchObject({ good: 3, check: { revision: 2, lines: ['order: 4 would fail'] } });
  cluster.checkOutcomes.set('v2', 'passed');
  cluster.apply('f', specOf('v2'));
  cluster.settle();
  expect(listReleases(cluster)).toEqual(['v2', 'v2']);
});

test.each([{ skipsCheck: true }, { isRollback: true }] as const)('%j overrides the findings', (flags) => {
  const cluster = checking('stop');
  cluster.checkOutcomes.set('v2', 'findings');
  expect(cluster.settle()).toBe(true);
  expect(cluster.stateOf('f').problem).toContain('order: 4 would fail');
  cluster.apply('f', specOf('v2'), flags);
  cluster.apply('f', { ...specOf('v2'), count: 1 });
  cluster.settle();
  expect(cluster.stateOf('f')).toEqual({ good: 4 });
});
