import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { formatPlan, generatePlan, parsePlan, run } from '@reeve/simulator';
import { scenariosIn, TEST_SEED } from '@reeve/testkit';

describe('run()', () => {
  test('is deterministic', () => {
    expect(run(generatePlan(TEST_SEED))).toEqual(run(generatePlan(TEST_SEED)));
  });

  test('differs between seeds', () => {
    expect(run(generatePlan(TEST_SEED)).fingerprint).not.toBe(run(generatePlan(TEST_SEED + 1)).fingerprint);
  });

  test('is the same after formatting and parsing its plan', () => {
    const plan = generatePlan(TEST_SEED);
    expect(run(parsePlan(formatPlan(plan))).fingerprint).toBe(run(plan).fingerprint);
  });

  test.each([0, 1, 2, 3].map((at) => TEST_SEED + at))('finds no violation with seed %i', (seed) => {
    const { violations, acknowledged } = run(generatePlan(seed));
    expect(violations).toEqual([]);
    expect(acknowledged).toBeGreaterThan(0);
  });
});

describe('the plan of a fixed bug passes', () => {
  test.each(scenariosIn(join(import.meta.dirname, 'plans')))('%s', (_title, path) => {
    expect(run(parsePlan(readFileSync(path, 'utf8'))).violations).toEqual([]);
  });
});

describe('parsePlan()', () => {
  test('rejects an unknown step and names its line', () => {
    expect(() => parsePlan('seed 1\n\n100 explode 3\n')).toThrow(/line 3 .*unknown step explode/);
  });

  test('rejects a plan that lacks a setting', () => {
    expect(() => parsePlan('seed 1\n')).toThrow(/lacks the setting participants/);
  });
});
