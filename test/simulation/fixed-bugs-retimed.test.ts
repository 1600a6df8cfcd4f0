import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { bundle, FEW_BUCKETS } from './bundle.ts';
import { PLAN_NAMES, toPlanArguments } from './fixed-bugs.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

jest.setTimeout(TIMEOUT_MS);

// A change of the product shifts the timing of a plan, so one timing may miss its bug.
test('the plans of fixed bugs keep every guarantee with another timing', async () => {
  const simulator = join(temporaryDirectory(), 'few-buckets.mjs');
  await bundle(simulator, { patches: FEW_BUCKETS });
  // In pages of two tasks, a large backlog would delay every other task.
  const names = PLAN_NAMES.filter((name) => !name.startsWith('large-backlog'));
  const runs = simulate(simulator, ['--few-buckets', ...toPlanArguments(names)]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(names.length);
});
