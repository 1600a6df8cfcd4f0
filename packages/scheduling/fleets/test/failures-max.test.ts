import { expect, test } from '@jest/globals';
import { type AttemptSummary, type FleetSpec, toPublishedAttempts } from '@reeve/fleets';
import { FakeCluster, fleetSpec } from './fake-cluster.ts';

const WATCH_MS = 60_000;
const specOf = (release: string, roll: Partial<FleetSpec['roll']> = {}) =>
  fleetSpec({ release, roll: { ...fleetSpec().roll, failuresMax: 0.5, watchMs: WATCH_MS, ...roll } });

/** The rollout of v2, which lacks the handler `refund`, has just completed. */
function rolledOut(roll: Partial<FleetSpec['roll']> = {}): FakeCluster {
  const cluster = new FakeCluster(['h1', 'h2']);
  cluster.handlers.set('v1', ['order', 'refund']).set('v2', ['order']);
  for (const release of ['v1', 'v2']) {
    cluster.apply('f', specOf(release, roll));
    expect(cluster.settle()).toBe(true);
  }
  expect(cluster.stateOf('f').good).toBe(2);
  return cluster;
}

const inherited = (handler: string, failed: number) => ({ handler, isInherited: true as const, succeeded: 0, failed });
/** For each of two workers. */
const FAILING: AttemptSummary = {
  succeeded: 9_000,
  failed: 10,
  durable: [{ handler: 'order', succeeded: 1_000, failed: 0 }, inherited('order', 10)],
};

test.each<[string, AttemptSummary, string]>([
  ['resumptions fail among many successes', FAILING, 'v1'],
  ['the resumptions of several handlers fail', { ...FAILING, durable: [inherited('a', 5), inherited('b', 5)] }, 'v1'],
  ['a durable handler fails', { ...FAILING, durable: [{ handler: 'order', succeeded: 1, failed: 10 }] }, 'v1'],
  ['most tasks fail', { succeeded: 4, failed: 6 }, 'v1'],
  ['half of the tasks fail', { succeeded: 5, failed: 5 }, 'v2'],
  ['too few resumptions fail to judge by', { ...FAILING, durable: [inherited('order', 9)] }, 'v2'],
])('failuresMax judges a completed rollout when %s', (_, attempts, release) => {
  const cluster = rolledOut();
  cluster.attempts.set('v2', attempts);
  expect(cluster.settle()).toBe(true);
  expect(cluster.workers().map((worker) => worker.release)).toEqual([release, release]);
});

test.each<[string, AttemptSummary, string]>([
  ['resumptions', FAILING, 'v1'],
  ['new tasks', { succeeded: 0, failed: 50, durable: [{ handler: 'order', succeeded: 0, failed: 20 }] }, 'v2'],
])('without watchMs, only resumptions can fail a completed rollout: %s', (_, attempts, release) => {
  const cluster = rolledOut({ watchMs: undefined as never });
  cluster.attempts.set('v2', attempts);
  expect(cluster.settle()).toBe(true);
  expect(cluster.releaseOf('f')).toBe(release);
});

test('a late failure with onFailure: stop leaves the fleet unhealthy', () => {
  const cluster = rolledOut({ onFailure: 'stop' });
  cluster.attempts.set('v2', FAILING);
  expect(cluster.settle()).toBe(true);
  const reason = expect.stringMatching(/^20 of 20 attempts .* order/);
  expect(cluster.stateOf('f')).toMatchObject({ good: 1, failed: { revision: 2, reason } });
});

test('scaling neither ends nor extends the watch', () => {
  const cluster = rolledOut();
  cluster.now = WATCH_MS - 1;
  for (let n = 0; n < 12; n += 1) {
    cluster.apply('f', { ...specOf('v2'), count: 2 + (n % 2) });
    cluster.settle();
  }
  expect(cluster.stateOf('f').watch).toMatchObject({ from: 1, until: WATCH_MS });
  cluster.attempts.set('v2', FAILING);
  cluster.settle();
  expect(cluster.releaseOf('f')).toBe('v1');
});

test('failures after watchMs roll nothing back', () => {
  const cluster = rolledOut();
  cluster.now = WATCH_MS;
  cluster.attempts.set('v2', FAILING);
  cluster.settle();
  expect(cluster.stateOf('f')).toEqual({ good: 2 });
});

test('failures after a manual rollback do not bring the bad release back', () => {
  const cluster = rolledOut();
  cluster.attempts.set('v1', FAILING);
  cluster.apply('f', specOf('v1'), { isRollback: true });
  cluster.settle();
  expect(cluster.stateOf('f')).toEqual({ good: 3 });
});

test.each([
  ['refund', 'v1'],
  ['misspelled', 'v2'],
])('tasks that wait for the handler %s leave the fleet on %s', (handler, release) => {
  const cluster = rolledOut();
  cluster.unserved.set(handler, 20);
  cluster.settle();
  expect(cluster.releaseOf('f')).toBe(release);
});

test('an agent publishes the counts of a busy worker rarely, but its failures at once', () => {
  const published = new Set<AttemptSummary>();
  let last: AttemptSummary | undefined;
  for (let succeeded = 0; succeeded < 10_000; succeeded += 1) {
    last = toPublishedAttempts({ succeeded, failed: 0 }, last);
    published.add(last);
  }
  expect(published.size).toBeLessThan(100);
  expect(toPublishedAttempts({ succeeded: 10_000, failed: 1 }, last).failed).toBe(1);
});
