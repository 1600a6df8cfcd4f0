import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, jest, test } from '@jest/globals';
import { bundle } from './bundle.ts';
import { REVERTS, SEEDS_MAX } from './reverts.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

jest.setTimeout(TIMEOUT_MS);
const directory = mkdtempSync(join(tmpdir(), 'reeve-sim-'));
afterAll(() => rmSync(directory, { recursive: true }));

describe(`within seeds 1 to ${SEEDS_MAX}, the simulator finds the reverted fix`, () => {
  test.each(Object.entries(REVERTS))('%s', async (name, { patches, profile, rules }) => {
    const simulator = join(directory, `${name}.mjs`);
    await bundle(simulator, { patches });
    const only = rules.flatMap((rule) => ['--rule', rule]);
    expect(
      describeFailures(simulate(simulator, ['--profile', profile, '--runs', SEEDS_MAX, '--bail', ...only])),
    ).toHaveLength(1);
  });
});
