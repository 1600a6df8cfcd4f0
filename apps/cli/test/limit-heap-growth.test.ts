import { afterEach, expect, jest, test } from '@jest/globals';
import { limitHeapGrowth } from '../src/processes/limit-heap-growth.ts';

const MIB = 1024 * 1024;

afterEach(() => {
  jest.useRealTimers();
});

test('limitHeapGrowth() lets only a small heap double, and sets the flag only when that changes', () => {
  jest.useFakeTimers();
  let bytes = 20 * MIB;
  const flags: string[] = [];
  const stop = limitHeapGrowth({ measureBytes: () => bytes, setFlags: (flag) => void flags.push(flag) });
  for (bytes of [40 * MIB, 200 * MIB, 900 * MIB, 30 * MIB]) jest.advanceTimersByTime(2_000);
  stop();
  bytes = 200 * MIB;
  jest.advanceTimersByTime(2_000);
  expect(flags).toEqual([100, 20, 100].map((percent) => `--heap-growing-percent=${percent}`));
});
