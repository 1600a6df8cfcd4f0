import { expect, test } from '@jest/globals';
import type { FleetSpec } from '@reeve/fleets';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { ReleaseChecks } from '../src/release-checks.ts';

const groups = [
  { severity: 'ok', message: 'replay unchanged', count: 9, examples: [] },
  { severity: 'finding', message: 'would fail', count: 4, examples: ['a', 'b', 'c'] },
];
const report = JSON.stringify({ outcome: 'findings', handlers: [{ handler: 'order', groups }] });

test.each([
  ['has findings', `echo '${report}'; exit 1`, 60_000, 'findings', /^order: 4 would fail \(a, b\)$/],
  ['cannot load the files', 'echo "$REEVE_RELEASE: $*" >&2; exit 2', 60_000, 'error', /^v1: check-release h.js --json/],
  ['prints an error', `echo '{"error":{"message":"No file"}}' >&2; exit 2`, 60_000, 'error', /^No file$/],
  ['exits without a report', 'exit 0', 60_000, 'error', /no report/],
  ['hangs', 'exec sleep 600', 1, 'error', /deadlineMs/],
])('ReleaseChecks reports a check that %s', async (_, script, deadlineMs, outcome, line) => {
  const spec = {
    handlers: ['h.js'],
    queues: ['q'],
    labels: { release: 'v1' },
    env: {},
    secrets: {},
    roll: { deadlineMs },
  };
  const releaseDirectory = async () => temporaryDirectory();
  const checks = new ReleaseChecks({ command: ['sh', '-c', script, 'reeve'], env: {}, releaseDirectory });
  checks.follow({ checks: [{ fleet: 'f', revision: 2 }], specs: { 'f@2': spec as unknown as FleetSpec } });
  const result = await eventually(() => checks.report()[0], { what: 'the check has finished' });
  expect(result).toEqual({ fleet: 'f', revision: 2, outcome, lines: [expect.stringMatching(line)] });
  checks.stop();
  expect(checks.report()).toEqual([]);
});
