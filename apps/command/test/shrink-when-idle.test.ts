import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { type Collection, shrinkWhenIdle } from '../src/processes/shrink-when-idle.ts';

const MIB = 1024 * 1024;

afterEach(() => {
  jest.useRealTimers();
});

function start({ releasesStartup = false } = {}) {
  jest.useFakeTimers();
  const state = { utilization: 0, youngBytes: MIB, heapBytes: 20 * MIB, liveBytes: 20 * MIB, residentBytes: 90 * MIB };
  const collections: Collection[] = [];
  const collect = (collection: Collection) => {
    collections.push(collection);
    if (collection !== 'minor') state.heapBytes = state.liveBytes;
  };
  const memory = { takeUtilization: () => state.utilization, measure: () => state, collect };
  const stop = shrinkWhenIdle({ releasesStartup, memory });
  const collectionsIn = (seconds: number, change: Partial<typeof state> = {}) => {
    Object.assign(state, change);
    jest.advanceTimersByTime(seconds * 1_000);
    return collections.splice(0);
  };
  return { collectionsIn, stop };
}

describe('shrinkWhenIdle()', () => {
  test('runs minor collections only while the process is idle and its young generation is large', () => {
    const { collectionsIn, stop } = start();
    expect(collectionsIn(3, { utilization: 0.5, youngBytes: 32 * MIB })).toEqual([]);
    expect(collectionsIn(2, { utilization: 0 })).toEqual(['minor', 'minor']);
    expect(collectionsIn(3, { youngBytes: 2 * MIB })).toEqual([]);
    stop();
    expect(collectionsIn(3, { youngBytes: 32 * MIB })).toEqual([]);
  });

  test('releases memory once after a burst, and not again within 30 seconds', () => {
    const { collectionsIn } = start();
    expect(collectionsIn(5, { utilization: 0.5, residentBytes: 200 * MIB })).toEqual([]);
    expect(collectionsIn(2, { utilization: 0 })).toEqual([]);
    expect(collectionsIn(1)).toEqual(['release']);
    expect(collectionsIn(29, { residentBytes: 300 * MIB })).toEqual([]);
    expect(collectionsIn(100)).toEqual(['release']);
  });

  test.each([
    ['mostly garbage', 100, 20, ['major', 'release']],
    ['mostly live', 100, 90, ['major']],
    ['large', 500, 20, []],
  ])('limits the pause for a heap that is %s', (_, heap, live, expected) => {
    const change = { heapBytes: heap * MIB, liveBytes: live * MIB, residentBytes: 600 * MIB };
    expect(start().collectionsIn(100, change)).toEqual(expected);
  });

  test('releases the garbage of the start on request', () => {
    expect(start({ releasesStartup: true }).collectionsIn(100)).toEqual(['release']);
  });
});
