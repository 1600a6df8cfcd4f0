import { describe, expect, test } from '@jest/globals';
import { runElections } from '@reeve/simulator';
import { TEST_SEED } from '@reeve/testkit';

const cluster = { masters: 4, namespaces: 6 };
/** Not every seed exposes a broken master. */
const SEEDS = Array.from({ length: 30 }, (_, at) => TEST_SEED + at);

describe('elections of several namespaces with killed and paused masters', () => {
  // The fence makes the deposed writers of `confused` harmless.
  test.each(['sound', 'confused'] as const)(
    'keep one writer and elect the lowest rank with %s masters',
    (behaviour) => {
      for (const seed of SEEDS.slice(0, 2)) {
        const { violations, terms } = runElections({ seed, behaviour, ...cluster });
        expect(violations).toEqual([]);
        expect(terms).toBeGreaterThan(cluster.namespaces);
      }
    },
  );

  test.each([
    ['confused-without-fence', 'one-writer'],
    ['never-steps-back', 'right-primary'],
  ] as const)('report a violation with %s masters', (behaviour, rule) => {
    const violates = (seed: number) =>
      runElections({ seed, behaviour, ...cluster }).violations.some((violation) => violation.rule === rule);
    expect(SEEDS.some(violates)).toBe(true);
  });
});
