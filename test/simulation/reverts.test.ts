import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, jest, test } from '@jest/globals';
import { bundle } from './bundle.ts';
import { isSwarmProfile } from './profiles.ts';
import { REVERTS, type Revert, SEEDS_MAX } from './reverts.ts';
import { describeFailures, simulate, TIMEOUT_MS } from './simulate.ts';

jest.setTimeout(TIMEOUT_MS);
const directory = mkdtempSync(join(tmpdir(), 'reeve-sim-'));
afterAll(() => rmSync(directory, { recursive: true }));

function selectRuns(revert: Revert): (string | number)[] {
  if ('plan' in revert)
    return ['--plan', fileURLToPath(new URL(`plans/${revert.plan}`, import.meta.url)), '--runs', SEEDS_MAX.plan];
  return [
    '--profile',
    revert.profile,
    '--runs',
    isSwarmProfile(revert.profile) || revert.profile === 'ledger' ? SEEDS_MAX.generated : SEEDS_MAX.story,
  ];
}

describe('the simulator finds the reverted fix', () => {
  test.each(Object.entries(REVERTS))('%s', async (name, revert) => {
    const simulator = join(directory, `${name}.mjs`);
    await bundle(simulator, { patches: [revert.patch] });
    const only = revert.rules.flatMap((rule) => ['--rule', rule]);
    expect(describeFailures(simulate(simulator, [...selectRuns(revert), '--bail', ...only]))).toHaveLength(1);
  });
});
