import { expect, test } from '@jest/globals';
import { toGrowthPercent } from '../../src/processes/limit-heap-growth.ts';

test.each([
  [0, 300],
  [20, 300],
  [96, 100],
  [2_000, 20],
])('a heap of %i MiB may grow by %i percent', (mebibytes, percent) => {
  expect(toGrowthPercent(mebibytes * 2 ** 20)).toBe(percent);
});
