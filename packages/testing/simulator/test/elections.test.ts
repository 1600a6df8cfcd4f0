import { describe, expect, test } from '@jest/globals';
import { runElections } from '@reeve/simulator';
import { TEST_SEED } from '@reeve/testkit';

const cluster = { masters: 4, namespaces: 6 };
const SEEDS = [TEST_SEED, TEST_SEED + 1];

describe('elections of several namespaces with killed and paused masters', () => {
  // The fence makes the deposed writers of `confused` harmless.
  test.each(['sound', 'confused'] as const)(
    'keep one writer and elect the lowest rank with %s masters',
    (behaviour) => {
      for (const seed of SEEDS) {
        const { violations, terms } = runElections({ seed, behaviour, ...cluster });
        expect(violations).toEqual([]);
        expect(terms).toBeGreaterThan(cluster.namespaces);
      }
    },
  );
});
