import { describe, expect, test } from '@jest/globals';
import { runElections } from '@reeve/simulator';

const cluster = { masters: 4, namespaces: 6 };
const TIMEOUT_MS = 60_000;

describe('masters of many namespaces, some of which die or stand still', () => {
  test.each([
    ['sound', 3],
    ['sound', 6],
    // The fence makes them harmless.
    ['confused', 3],
    ['confused', 6],
  ] as const)(
    'that are %s leave one writer to each, and in the end the one of the lowest rank (seed %i)',
    (habit, seed) => {
      const { violations, terms } = runElections({ seed, habit, ...cluster });
      expect(violations).toEqual([]);
      expect(terms).toBeGreaterThan(cluster.namespaces);
    },
    TIMEOUT_MS,
  );

  test.each([
    ['confused-without-fence', 3, 'one-writer'],
    ['never-steps-back', 6, 'right-primary'],
  ] as const)(
    'are caught when they are %s',
    (habit, seed, promise) => {
      const { violations } = runElections({ seed, habit, ...cluster });
      expect(violations.map((violation) => violation.promise)).toContain(promise);
    },
    TIMEOUT_MS,
  );
});
