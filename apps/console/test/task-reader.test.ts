import { expect, test } from '@jest/globals';
import { restMsAfter } from '../src/cache/task-reader.ts';

test.each([
  [40, 40],
  [250, 250],
  [30_000, 250],
])('restMsAfter(%d) is %d', (tookMs, restMs) => {
  expect(restMsAfter(tookMs)).toBe(restMs);
});
