import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { bundle, FEW_BUCKETS } from './bundle.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

const SWARM_SEEDS = 26;
const GRAPH_SEEDS = 6;
const LEDGER_SEEDS = 16;

jest.setTimeout(TIMEOUT_MS);
const fastSimulator = join(temporaryDirectory(), 'few-buckets.mjs');

beforeAll(() => bundle(fastSimulator, { patches: FEW_BUCKETS }));

test.each([
  ['swarm', SWARM_SEEDS],
  ['graphs', GRAPH_SEEDS],
])('the generated plans of the profile %s keep every guarantee', (profile, seeds) => {
  const runs = simulate(fastSimulator, ['--few-buckets', '--profile', profile, '--seed', TEST_SEED, '--runs', seeds]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(seeds);
});

test('generated orders are neither charged nor refunded twice, and none ships unpaid', () => {
  const runs = simulate(fastSimulator, [
    '--few-buckets',
    '--profile',
    'ledger',
    '--seed',
    TEST_SEED,
    '--runs',
    LEDGER_SEEDS,
  ]);
  expect(describeFailures(runs)).toEqual([]);
  // A planner that refused every retry would leave the ledger in order too.
  const events = runs.flatMap(({ tally }) => Object.keys(tally));
  expect(events).toEqual(expect.arrayContaining(['charge', 'reverse', 'ship', 'plain retry', 'recovered']));
});

test('plans whose values are all in a faulty blob store keep every guarantee', () => {
  const runs = simulate(fastSimulator, ['--few-buckets', '--profile', 'blobs', '--seed', TEST_SEED, '--runs', 8]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(8);
});

test('relays that crash and freeze submit each committed row once', () => {
  const runs = simulate(fastSimulator, ['--few-buckets', '--profile', 'outbox', '--seed', TEST_SEED, '--runs', 3]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(3);
});

test('each emit reaches the subscribers of its moment once', () => {
  const runs = simulate(fastSimulator, ['--few-buckets', '--profile', 'events', '--seed', TEST_SEED, '--runs', 3]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs).toHaveLength(3);
});
