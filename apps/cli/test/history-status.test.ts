import { expect, jest, test } from '@jest/globals';
import type { Context } from '@reeve/command/context';
import { resolveSettings } from '@reeve/command/settings';
import { captureOutput } from './capture-output.ts';

jest.unstable_mockModule('@reeve/command/context', () => ({
  withClient: (_: Context, work: (client: object) => unknown) => work({}),
}));
const readHistoryHealth = jest.fn<() => Promise<object>>();
jest.unstable_mockModule('@reeve/operations/history/manage-history', () => ({ readHistoryHealth }));
const { showHistoryStatus } = await import('../src/commands/history/history-status.ts');

async function showStatus(awaitingBlob: readonly string[]): Promise<string> {
  readHistoryHealth.mockResolvedValue({ servers: [], gaps: [], blobProblems: [], awaitingBlob });
  const { output, written } = captureOutput();
  const { signal } = new AbortController();
  await showHistoryStatus({ settings: resolveSettings({}, {}), output, stop: signal, signal });
  return written.stdout;
}

test('history status lists the tasks that await a blob under that label, if there are any', async () => {
  expect(await showStatus(['first', 'second'])).toMatch(/^Awaiting a blob +first\n +second$/m);
  expect(await showStatus([])).not.toContain('Awaiting a blob');
});
