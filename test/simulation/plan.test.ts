import { expect, test } from '@jest/globals';
import { formatPlan, parsePlan } from './plan.ts';
import { generatePlan, profileOfSeed } from './profiles.ts';

test('parsePlan() reads back what formatPlan() writes', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const plan = generatePlan(seed, profileOfSeed(seed));
    expect(parsePlan(formatPlan(plan))).toEqual(plan);
  }
});

test('parsePlan() fills in defaults, and skips comments and CRLF', () => {
  const { setup, steps } = parsePlan('# A comment\r\nworkers 2\r\n\r\n5 w2 cut replies=3 # why\r\n');
  expect(setup).toMatchObject({ workers: 2, masters: 1 });
  expect(steps).toEqual([{ atMs: 5, target: 'w2', action: 'cut', params: { replies: 3, connections: 1 } }]);
});

test.each(['wokers 2', 'workers two', '5 w2 kill', '5 c1 kill', '5 w1 explode', '5 w1 kill up=1', '5 w1 kill downMs'])(
  'parsePlan() rejects "%s"',
  (line) => {
    expect(() => parsePlan(line)).toThrow(expect.objectContaining({ code: 'plan_invalid' }));
  },
);
