import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { bundle } from './bundle.ts';
import { PLAN_NAMES, toPlanArguments } from './fixed-bugs.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

jest.setTimeout(TIMEOUT_MS);

test('the plans of fixed bugs keep every guarantee', async () => {
  const simulator = join(temporaryDirectory(), 'simulator.mjs');
  await bundle(simulator);
  const runs = simulate(simulator, toPlanArguments(PLAN_NAMES));
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(PLAN_NAMES.length);
});
