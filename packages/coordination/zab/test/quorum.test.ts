import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Quorum } from '../src/quorum.ts';

const electorates = fc.uniqueArray(fc.nat(6), { minLength: 1, maxLength: 7 });
const progress = fc.array(fc.nat(5), { minLength: 7, maxLength: 7 });

test('Quorum.least() returns the highest value that a majority of each membership has reached', async () => {
  await fc.assert(
    fc.property(fc.array(electorates, { minLength: 1, maxLength: 2 }), progress, (memberships, reached) => {
      const quorum = new Quorum(
        memberships.map((ids) => ({ version: 0, members: ids.map((id) => ({ id, role: 'participant', place: '' })) })),
      );
      const reachedBy = (id: number) => reached[id] ?? 0;
      const least = quorum.least(reachedBy);
      expect(quorum.reached((id) => reachedBy(id) >= least)).toBe(true);
      expect(quorum.reached((id) => reachedBy(id) > least)).toBe(false);
    }),
  );
});
