import { describe, expect, test } from '@jest/globals';
import { generatePlan, run, variants } from '@reeve/simulator';

/** Counted from seed 1. */
const RUNS_MAX = 60;
const TIMEOUT_MS = 120_000;

describe(`the checkers catch within ${RUNS_MAX} seeds the variant`, () => {
  test.each([...variants])(
    '%s',
    (_name, variant) => {
      const seeds = Array.from({ length: RUNS_MAX }, (_, position) => position + 1);
      const caught = seeds.find((seed) => run(generatePlan(seed), { sabotage: variant() }).violations.length > 0);
      expect(caught).toBeDefined();
    },
    TIMEOUT_MS,
  );
});
