import { afterEach, expect, jest, test } from '@jest/globals';
import { shrinkWhenIdle } from '../src/processes/shrink-when-idle.ts';

const MIB = 1024 * 1024;

afterEach(() => {
  jest.useRealTimers();
});

test('shrinkWhenIdle() collects only while the process is idle and its young generation is large', () => {
  jest.useFakeTimers();
  const state = { utilization: 0.5, bytes: 32 * MIB };
  const collect = jest.fn();
  const stop = shrinkWhenIdle({ takeUtilization: () => state.utilization, measureBytes: () => state.bytes, collect });
  const collectionsAfter = (change: Partial<typeof state>) => {
    Object.assign(state, change);
    collect.mockClear();
    jest.advanceTimersByTime(3_000);
    return collect.mock.calls.length;
  };
  expect(collectionsAfter({})).toBe(0);
  expect(collectionsAfter({ utilization: 0 })).toBe(3);
  expect(collectionsAfter({ bytes: 2 * MIB })).toBe(0);
  stop();
  expect(collectionsAfter({ bytes: 32 * MIB })).toBe(0);
});
