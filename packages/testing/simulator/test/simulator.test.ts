import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { formatPlan, generatePlan, parsePlan, run } from '@reeve/simulator';
import { scenariosIn, TEST_SEED } from '@reeve/testkit';

describe('run()', () => {
  const seeds = [0, 1, 2, 3].map((at) => TEST_SEED + at);
  let results: ReturnType<typeof run>[];

  beforeAll(() => {
    results = seeds.map((seed) => run(generatePlan(seed)));
  });

  test('has the same result again, after formatting and parsing its plan', () => {
    expect(run(parsePlan(formatPlan(generatePlan(TEST_SEED))))).toEqual(results[0]);
  });

  test('differs between seeds', () => {
    expect(new Set(results.map(({ fingerprint }) => fingerprint)).size).toBe(seeds.length);
  });

  test.each(seeds)('finds no violation with seed %i', (seed) => {
    const result = results[seed - TEST_SEED];
    expect(result?.violations).toEqual([]);
    expect(result?.acknowledged).toBeGreaterThan(0);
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
