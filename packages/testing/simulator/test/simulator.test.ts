import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { formatPlan, generatePlan, parsePlan, run } from '@reeve/simulator';
import { scenariosIn } from '@reeve/testkit';

describe('run()', () => {
  test('is deterministic', () => {
    for (const seed of [3]) expect(run(generatePlan(seed))).toEqual(run(generatePlan(seed)));
  });

  test('differs between seeds', () => {
    expect(run(generatePlan(1)).fingerprint).not.toBe(run(generatePlan(2)).fingerprint);
  });

  test('is the same after formatting and parsing its plan', () => {
    const plan = generatePlan(5);
    expect(run(parsePlan(formatPlan(plan))).fingerprint).toBe(run(plan).fingerprint);
  });

  test.each([1, 2, 3, 4])('finds no violation with seed %i', (seed) => {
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
