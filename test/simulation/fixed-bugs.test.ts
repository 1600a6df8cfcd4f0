import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { bundle, FEW_BUCKETS } from './bundle.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

const PLANS = fileURLToPath(new URL('plans', import.meta.url));

jest.setTimeout(TIMEOUT_MS);
const directory = temporaryDirectory();
const simulator = join(directory, 'simulator.mjs');
const fastSimulator = join(directory, 'few-buckets.mjs');

beforeAll(() => Promise.all([bundle(simulator), bundle(fastSimulator, { patches: FEW_BUCKETS })]));

// A change of the product shifts the timing of a plan, so each is replayed with two timings.
test('the plans of fixed bugs keep every guarantee', () => {
  const names = readdirSync(PLANS);
  // In pages of two tasks, a large backlog would delay every other task.
  const small = names.filter((name) => !name.startsWith('large-backlog'));
  const toArgs = (some: readonly string[]) => some.flatMap((name) => ['--plan', join(PLANS, name)]);
  const runs = [...simulate(simulator, toArgs(names)), ...simulate(fastSimulator, ['--few-buckets', ...toArgs(small)])];
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(names.length + small.length);
});
