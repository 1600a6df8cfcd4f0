import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { TEST_SEED } from '@reeve/testkit';
import { bundle, FEW_BUCKETS } from './bundle.ts';
import { PROFILES, STORY_PROFILE_NAMES } from './profiles.ts';
import { REVERTS } from './reverts.ts';
import { describeFailures, type ReportedRun, simulate, TIMEOUT_MS } from './simulate.ts';

/** Consecutive seeds take turns through the profiles of stories. */
const SEEDS = STORY_PROFILE_NAMES.length;
/** Makes every kind of durable write: it is suspended for a signal, and its child for a timer. */
const DURABLE_TASK = 'submit durable=1 (step) (all (child durable=1 (sleep ms=3000)) (signal sendMs=2600)) (step)';
/** More than `DURABLE_TASK` makes. */
const DURABLE_WRITES = 42;
/** The request, one write for each generation, and the end of the request. */
const DELETION_WRITES = 5;

jest.setTimeout(TIMEOUT_MS);
const directory = mkdtempSync(join(tmpdir(), 'reeve-sim-'));
const simulator = join(directory, 'simulator.mjs');
const fastSimulator = join(directory, 'few-buckets.mjs');

beforeAll(() => Promise.all([bundle(simulator), bundle(fastSimulator, { patches: FEW_BUCKETS })]));
afterAll(() => rmSync(directory, { recursive: true }));

describe('the task path with one seed of each profile of stories', () => {
  let runs: ReportedRun[];
  beforeAll(() => {
    runs = simulate(simulator, ['--profile', 'stories', '--seed', TEST_SEED, '--runs', SEEDS]);
  });

  test('keeps every guarantee', () => {
    expect(describeFailures(runs)).toEqual([]);
    expect(runs.filter(({ tasks }) => tasks > 0)).toHaveLength(SEEDS);
  });

  test('has the same history in a fresh process as after other seeds', () => {
    const fingerprints = runs.map(({ fingerprint }) => fingerprint);
    const again = simulate(simulator, ['--profile', 'stories', '--seed', TEST_SEED + SEEDS - 3, '--runs', 3]);
    expect(again.map(({ fingerprint }) => fingerprint)).toEqual(fingerprints.slice(-3));
    expect(new Set(fingerprints).size).toBe(SEEDS);
  });
});

test('one seed of every other profile keeps every guarantee', () => {
  const others = [...new Set(Object.keys(PROFILES)).difference(new Set(STORY_PROFILE_NAMES))];
  const profiles = others.flatMap((name) => ['--profile', name]);
  const runs = simulate(fastSimulator, ['--few-buckets', ...profiles, '--seed', TEST_SEED, '--runs', 1]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs.map(({ args }) => /--profile (\S+)/.exec(args)?.[1])).toEqual(others);
});

test('tasks in the delay index keep every guarantee while masters fail', () => {
  const runs = simulate(fastSimulator, ['--few-buckets', '--profile', 'far-tasks', '--seed', TEST_SEED, '--runs', 6]);
  expect([describeFailures(runs), runs.length]).toEqual([[], 6]);
});

test.each([
  ['worker', 'w1 kill-after'],
  ['primary', 'primary kill-after'],
  ['coordinator', 'coordinator crash-after'],
])('a durable handler keeps every guarantee if the %s is killed after any one write', (name, fault) => {
  const plans = [...Array.from({ length: DURABLE_WRITES }, (_, at) => at + 1), 1_000].flatMap((writes) => {
    const plan = join(directory, `${name}-${writes}.plan`);
    writeFileSync(plan, `workers 1\n0 ${fault} writes=${writes}\n1 c1 ${DURABLE_TASK}\n`);
    return ['--plan', plan];
  });
  const runs = simulate(fastSimulator, ['--few-buckets', ...plans]);
  expect(describeFailures(runs)).toEqual([]);
  const [first, last, unharmed] = [0, -2, -1].map((at) => runs.at(at)?.fingerprint);
  expect(first).not.toBe(unharmed);
  // The last kill comes too late to happen, so the earlier ones have covered every write.
  expect(last).toBe(unharmed);
});

test('the deletion of a family is completed if its caller and the primary are killed after any of its writes', () => {
  const family = 'submit durable=1 (child durable=1 (child)) (child)';
  const plans = Array.from({ length: DELETION_WRITES }, (_, at) => at + 1).flatMap((writes) => {
    const plan = join(directory, `deletion-${writes}.plan`);
    const faults = `3000 primary kill-after writes=${writes}\n3000 c1 delete-and-crash writes=${Math.min(writes, 2)}`;
    writeFileSync(plan, `masters ${1 + (writes % 2)}\n1 c1 ${family}\n${faults}\n`);
    return ['--plan', plan];
  });
  const runs = simulate(fastSimulator, ['--few-buckets', ...plans]);
  expect(describeFailures(runs)).toEqual([]);
  expect(runs.map(({ tasks }) => tasks)).toEqual(Array(DELETION_WRITES).fill(4));
});

test('--all-pairs fails a run that has not reached every pair of features', () => {
  const { status, stderr } = spawnSync(process.execPath, [
    simulator,
    '--profile',
    'swarm',
    '--runs',
    '1',
    '--all-pairs',
  ]);
  expect({ status, stderr: String(stderr) }).toEqual({ status: 1, stderr: expect.stringContaining('unique+rate') });
});

describe('a worker that touches the real file system', () => {
  const broken = join(directory, 'broken.mjs');
  const plan = join(directory, 'long.plan');
  const find = 'const handles = [];';
  beforeAll(async () => {
    await bundle(broken, {
      patches: [{ find, replace: `${find} try { require('node:fs').statSync('.'); } catch {}` }],
    });
    writeFileSync(plan, 'workers 2\n0 c1 plain\n5 w2 reset\n10 c1 parent ms=20\n20 c1 serial\n');
  });

  test('fails the run, although it catches the error', () => {
    const [run] = simulate(broken, ['--plan', plan]);
    expect(run?.violations).toEqual([{ rule: 'crash', message: expect.stringContaining('fs.statSync') }]);
  });

  test('shrinks to the one step that matters', () => {
    const shrunk = join(directory, 'short.plan');
    simulate(broken, ['--plan', plan, '--shrink', shrunk]);
    expect(readFileSync(shrunk, 'utf8')).toBe('10 c1 parent\n');
  });
});

test('the patch of every revert matches the source exactly once', async () => {
  // Patches may overlap, so each leaves its text for the others.
  const patches = Object.values(REVERTS).map(({ patch: { find } }) => ({ find, replace: find }));
  await expect(bundle(join(directory, 'reverts.mjs'), { patches })).resolves.toBeUndefined();
});

test('a patch that does not apply fails the build', async () => {
  const patches = [{ find: 'no such source text', replace: '' }];
  await expect(bundle(join(directory, 'stale.mjs'), { patches })).rejects.toThrow('matches 0 places');
});

test('batch handlers keep every guarantee, also under a circuit breaker', () => {
  const profiles = ['--profile', 'bundles', '--profile', 'bundles-breaker'];
  const runs = simulate(fastSimulator, ['--few-buckets', ...profiles, '--seed', TEST_SEED + 1, '--runs', 3]);
  expect(describeFailures(runs)).toEqual([]);
});
