import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { evenSplit } from '../src/membership/even-split.ts';

const names = fc.uniqueArray(fc.string({ minLength: 1 }), { maxLength: 60 });
const members = fc.uniqueArray(fc.string({ minLength: 1 }), { minLength: 1, maxLength: 12 });

const ownersIn = (split: ReadonlyMap<string, readonly string[]>) =>
  new Map([...split].flatMap(([member, owned]) => owned.map((name) => [name, member] as const)));

test('evenSplit() assigns each name once, with counts that differ by at most one', async () => {
  await fc.assert(
    fc.property(names, members, (given, living) => {
      const split = evenSplit(given, living);
      expect([...split.values()].flat().sort()).toEqual([...given].sort());
      const counts = [...split.values()].map(({ length }) => length);
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
    }),
  );
});

test('evenSplit() does not depend on input order', async () => {
  await fc.assert(
    fc.property(names, members, (given, living) => {
      const sorted = (split: ReadonlyMap<string, readonly string[]>) =>
        [...split].map(([member, owned]) => [member, [...owned].sort()]).sort();
      expect(sorted(evenSplit(given.toReversed(), living.toReversed()))).toEqual(sorted(evenSplit(given, living)));
    }),
  );
});

test.each([
  [100, 10],
  [1_000, 10],
  [1_000, 50],
])('few of %d names move when one of %d members leaves', (count, size) => {
  const given = Array.from({ length: count }, (_, i) => `feed-${i}`);
  const living = Array.from({ length: size }, (_, i) => `host-${i}.example.com`);
  const before = ownersIn(evenSplit(given, living));
  const after = ownersIn(evenSplit(given, living.slice(1)));
  const moved = given.filter((name) => before.get(name) !== after.get(name)).length;
  // The leaver's names must move. Allow some more to keep the split even.
  expect(moved).toBeLessThanOrEqual((2.5 * count) / size);
});

test('evenSplit() handles no members and no names', () => {
  expect(evenSplit(['a'], []).size).toBe(0);
  expect([...evenSplit([], ['m'])]).toEqual([['m', []]]);
});
