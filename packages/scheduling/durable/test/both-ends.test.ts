import { expect, test } from '@jest/globals';
import { mapFromBothEnds } from '../src/children/both-ends.ts';

test('mapFromBothEnds() starts at both ends, maps each item once, and keeps their order', async () => {
  const started: number[] = [];
  const results = mapFromBothEnds([1, 2, 3, 4, 5, 6, 7], 4, async (n) => {
    started.push(n);
    return -n;
  });
  expect(started).toEqual([1, 2, 7, 6]);
  expect(await results).toEqual([-1, -2, -3, -4, -5, -6, -7]);
  expect(started).toHaveLength(7);
});
