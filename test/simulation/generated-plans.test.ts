import { join } from 'node:path';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { bundle, FEW_BUCKETS } from './bundle.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

const SWARM_SEEDS = 32;
const GRAPH_SEEDS = 8;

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
