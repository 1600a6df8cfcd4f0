import { expect, test } from '@jest/globals';
import { toReadBatches } from '../src/copier.ts';

test.each([
  [100, 300, [256, 44]],
  [1_000_000, 10, [4, 4, 2]],
])('toReadBatches() bounds the reads of znodes of %i bytes', (dataLength, length, expected) => {
  const znodes = Array.from({ length }, () => ({ stat: { dataLength } }));
  expect([...toReadBatches(znodes)].map((batch) => batch.length)).toEqual(expected);
});
