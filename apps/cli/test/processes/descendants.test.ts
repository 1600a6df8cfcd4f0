import { expect, test } from '@jest/globals';
import { parseDescendants } from '../../src/processes/descendants.ts';

const LIST = `
    1     0
   10     1
   11    10
   12    10
  120    12
   20     1
`;

test('parseDescendants() finds children and grandchildren', () => {
  expect(parseDescendants(LIST, 10)).toEqual([11, 12, 120]);
  expect(parseDescendants(LIST, 20)).toEqual([]);
  expect(parseDescendants('', 1)).toEqual([]);
});
