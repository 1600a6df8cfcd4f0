import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { bundle, NODE_FLAGS, ROOT } from '../bundle.ts';
import { TIMEOUT_MS } from '../simulate.ts';
import { formatChanges } from './changes.ts';

test(
  'the requests, znode operations, bytes and synced writes per task are as recorded',
  async () => {
    const file = join(temporaryDirectory(), 'costs.mjs');
    await bundle(file, { simulator: 'costs' });
    const options = { cwd: ROOT, encoding: 'utf8', timeout: TIMEOUT_MS } as const;
    const { stdout, stderr, status } = spawnSync(process.execPath, [...NODE_FLAGS, file], options);
    expect(stdout + stderr).toBe('The costs per task are as recorded.\n');
    expect(status).toBe(0);
  },
  TIMEOUT_MS,
);

test('formatChanges() lists increases, decreases, and new and removed figures, but no equal ones', () => {
  const recorded = { lone: { requests: 3, bytes: 900.1, syncs: 3 }, old: { requests: 1 } };
  const measured = { lone: { requests: 3.001, bytes: 850, syncs: 3, reads: 0 } };
  expect(formatChanges(recorded, measured)?.split('\n')).toEqual([
    'Scenario  Per task  Recorded  Now    Change',
    'lone      requests  3         3.001  +0.001',
    'lone      bytes     900.1     850    -50.1',
    'lone      reads     -         0      new',
    'old       requests  1         -      removed',
  ]);
  expect(formatChanges(measured, measured)).toBeUndefined();
});
