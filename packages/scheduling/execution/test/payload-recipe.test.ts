import { expect, test } from '@jest/globals';
import {
  build,
  decodeRecipe,
  describeOutput,
  encodeRecipe,
  hasNewValues,
  needsSchema,
} from '../src/durable/payload-recipe.ts';

const AT = '2030-01-31T08:00:00.000Z';
const INPUT = { at: AT, items: [{ n: 1 }], unknown: true };

test.each<[string, object, boolean]>([
  ['the same data', structuredClone(INPUT), false],
  ['fewer keys in another order', { items: [{ n: 1 }], at: AT }, false],
  ['a parsed date', { at: new Date(AT) }, false],
  ['another date', { at: new Date(0) }, true],
  ['a generated instant', { at: Temporal.Now.instant() }, true],
  ['a default in a list', { items: [{ n: 1, id: 'a' }] }, true],
  ['a converted value', { items: [{ n: '1' }] }, true],
])('hasNewValues() for an output with %s', (_, output, expected) => {
  expect(hasNewValues(describeOutput(output, INPUT), INPUT)).toBe(expected);
});

test.each([
  Temporal.Duration.from('P1M2DT3.000000004S'),
  Temporal.Instant.from('2030-01-31T08:00:00.123456789Z'),
  Temporal.PlainDate.from('2030-01-31[u-ca=hebrew]'),
  Temporal.PlainDateTime.from('2030-01-31T08:00'),
  Temporal.PlainMonthDay.from('02-29'),
  Temporal.PlainTime.from('08:00'),
  Temporal.PlainYearMonth.from('2030-01'),
  Temporal.ZonedDateTime.from('2030-10-27T02:30+01:00[Europe/Berlin]'),
])('the Temporal value %s is restored without the schema', (value) => {
  const recipe = decodeRecipe(encodeRecipe(describeOutput(value, null)));
  const restored = build(recipe, { input: null, output: undefined });
  expect(needsSchema(recipe)).toBe(false);
  expect(restored).toBeInstanceOf(value.constructor);
  expect(String(restored)).toBe(String(value));
});
