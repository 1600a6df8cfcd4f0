import { describe, expect, test } from '@jest/globals';
import { generatePlan, run, runElections, variants } from '@reeve/simulator';

/** Counted from seed 1. */
const RUNS_MAX = 60;
const SEEDS = Array.from({ length: RUNS_MAX }, (_, position) => position + 1);
const TIMEOUT_MS = 120_000;

describe(`the checkers catch within ${RUNS_MAX} seeds the variant`, () => {
  test.each([...variants])(
    '%s',
    (_name, variant) => {
      const caught = SEEDS.find((seed) => run(generatePlan(seed), { sabotage: variant() }).violations.length > 0);
      expect(caught).toBeDefined();
    },
    TIMEOUT_MS,
  );

  test.each([
    ['confused-without-fence', 'one-writer'],
    ['never-steps-back', 'right-primary'],
  ] as const)(
    'of %s masters',
    (behaviour, rule) => {
      const violates = (seed: number) =>
        runElections({ seed, behaviour, masters: 4, namespaces: 6 }).violations.some((found) => found.rule === rule);
      expect(SEEDS.some(violates)).toBe(true);
    },
    TIMEOUT_MS,
  );
});
