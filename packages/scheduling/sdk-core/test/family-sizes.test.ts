import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { FamilySizes } from '../src/children/family-sizes.ts';

const CAPACITY_BYTES = 1_000_000;
const MINUTE = 60_000;

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Starts an attempt whose children take this share of the capacity. `isWaiting` reports a refused submit. */
function startFamily(share: number) {
  const sizes = new FamilySizes({ run: async () => ({ capacityBytes: CAPACITY_BYTES }) } as never, '/reeve');
  const { signal } = new AbortController();
  sizes.add(signal, undefined, share * CAPACITY_BYTES);
  const isWaiting = () =>
    sizes.requireFit(signal).then(
      () => true,
      ({ code }) => code !== 'coordinator_full',
    );
  return { isWaiting, progress: () => sizes.noteProgress(signal) };
}

describe('FamilySizes.requireFit()', () => {
  test('fails the parents that fill the coordinator together, the largest first', async () => {
    const families = [0.8, 0.55, 0.25, 0.001].map(startFamily);
    const check = () => Promise.all(families.map(({ isWaiting }) => isWaiting()));
    expect(await check()).toEqual([false, true, true, true]);
    jest.advanceTimersByTime(MINUTE);
    expect(await check()).toEqual([false, false, true, true]);
    jest.advanceTimersByTime(10 * MINUTE);
    expect(await check()).toEqual([false, false, false, true]);
  });

  test('lets a parent wait as long as its children make progress', async () => {
    const { isWaiting, progress } = startFamily(0.55);
    await isWaiting();
    jest.advanceTimersByTime(MINUTE);
    progress();
    expect(await isWaiting()).toBe(true);
  });
});
