import { describe, expect, test } from '@jest/globals';
import { applyOffers, isAbandonedSubscription, type Subscriber } from '../src/index.ts';

const HOUR_MS = 3_600_000;
const offer = (queue: string) => ({ handler: 'welcome', options: { queue }, sensitive: [] });
const stored: readonly Subscriber[] = [{ ...offer('old'), workerId: 'w1', since: 5, offeredAt: 10 }];
const worker = { workerId: 'w2', now: 20, isNew: false, gone: new Set<string>() };
const moved = [{ ...offer('new'), workerId: 'w2', since: 5, offeredAt: 20 }];

describe('applyOffers()', () => {
  test('writes nothing for an offer that is stored, or that differs from that of a live worker', () => {
    expect(applyOffers(stored, [offer('old')], { ...worker, isNew: true })).toBe(stored);
    expect(applyOffers(stored, [offer('new')], worker)).toBe(stored);
  });

  test('takes the options of a worker that starts, and replaces those of one that is gone', () => {
    expect(applyOffers(stored, [offer('new')], { ...worker, isNew: true })).toEqual(moved);
    expect(applyOffers(stored, [offer('new')], { ...worker, gone: new Set(['w1']) })).toEqual(moved);
  });

  test('renews only the time after an hour', () => {
    const now = 10 + HOUR_MS;
    expect(applyOffers(stored, [offer('new')], { ...worker, now })).toEqual([{ ...stored[0], offeredAt: now }]);
  });
});

test.each([
  [0, 24 * HOUR_MS, false],
  [0, 24 * HOUR_MS + 1, true],
  [1, 24 * HOUR_MS + 1, false],
])('isAbandonedSubscription() with %i workers after %i ms is %s', (workers, now, expected) => {
  expect(isAbandonedSubscription({ event: 'e', handler: 'h', queue: 'q', since: 0, offeredAt: 0, workers }, now)).toBe(
    expected,
  );
});
