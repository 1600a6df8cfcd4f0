import { expect, test } from '@jest/globals';
import { readInSizedBatches } from '../src/sized-batches.ts';

test.each([
  [100, 64],
  [1_000_000, 4],
])('readInSizedBatches() reads items of %i bytes in order, at most %i at a time', async (bytes, expected) => {
  const items = Array.from({ length: 200 }, (_, at) => at);
  let [inFlight, peak] = [0, 0];
  const read = async (item: number) => {
    inFlight += 1;
    peak = Math.max(peak, inFlight);
    await Promise.resolve();
    inFlight -= 1;
    return item;
  };
  const results: number[] = [];
  for await (const item of readInSizedBatches(items, { read, measure: () => bytes })) results.push(item);
  expect([results, peak]).toEqual([items, expected]);
});
