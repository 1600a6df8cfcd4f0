import { expect, test } from '@jest/globals';
import { describeOutput, hasNewValues } from '../src/durable/payload-recipe.ts';

const AT = '2030-01-31T08:00:00.000Z';
const INPUT = { at: AT, items: [{ n: 1 }], unknown: true };

test.each<[string, object, boolean]>([
  ['the same data', structuredClone(INPUT), false],
  ['fewer keys in another order', { items: [{ n: 1 }], at: AT }, false],
  ['a parsed date', { at: new Date(AT) }, false],
  ['another date', { at: new Date(0) }, true],
  ['a default in a list', { items: [{ n: 1, id: 'a' }] }, true],
  ['a converted value', { items: [{ n: '1' }] }, true],
])('hasNewValues() for an output with %s', (_, output, expected) => {
  expect(hasNewValues(describeOutput(output, INPUT), INPUT)).toBe(expected);
});
