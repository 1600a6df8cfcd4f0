import { expect, test } from '@jest/globals';
import { readInSizedBatches } from '../src/sized-batches.ts';

test.each<[string, number, (at: number) => number, number]>([
  ['small items', 200, () => 100, 64 * 100],
  ['large items', 200, () => 1_000_000, 1_000_000],
  ['large items after small ones', 200, (at) => (at < 100 ? 0 : 200_000), 600_000],
  ['a few large items', 4, () => 1_000_000, 4_000_000],
])('readInSizedBatches() reads %s in order, and bounds the bytes in flight', async (_, length, sizeOf, expected) => {
  const items = Array.from({ length }, (_, at) => at);
  let [inFlight, peak] = [0, 0];
  const read = async (item: number) => {
    inFlight += sizeOf(item);
    peak = Math.max(peak, inFlight);
    await Promise.resolve();
    inFlight -= sizeOf(item);
    return item;
  };
  const results: number[] = [];
  for await (const item of readInSizedBatches(items, { read, measure: async (at) => sizeOf(at) })) results.push(item);
  expect([results, peak]).toEqual([items, expected]);
});
