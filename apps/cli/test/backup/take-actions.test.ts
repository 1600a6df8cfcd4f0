import { afterEach, expect, jest, test } from '@jest/globals';
import type { takeBackup as TakeBackup } from '@reeve/backup/create/take-backup';
import * as progressModule from '@reeve/command/output/progress';
import { resolveSettings } from '@reeve/command/settings';
import { temporaryDirectory } from '@reeve/testkit';
import { captureOutput } from '../capture-output.ts';

const takeBackup = jest.fn<typeof TakeBackup>();
jest.unstable_mockModule('@reeve/backup/create/take-backup', () => ({ takeBackup }));
// The standard error of the test process may be a terminal.
jest.unstable_mockModule('@reeve/command/output/progress', () => ({ ...progressModule, barStream: () => undefined }));
const { backUp } = await import('../../src/commands/backup/take-actions.ts');

afterEach(() => void jest.useRealTimers());

test.each([
  ['text', 'Still running: 3 MiB read\nStill running: 0 archived runs\n'],
  ['json', ''],
] as const)(
  'backup without a terminal reports its current stage until it ends, unless it prints JSON: %s',
  async (format, stderr) => {
    const { output, written } = captureOutput(format);
    const interrupt = new AbortController();
    const { signal } = interrupt;
    takeBackup.mockImplementation(async (_, { progress }) => {
      jest.useFakeTimers();
      progress.begin('MiB read');
      progress.advance(3);
      jest.advanceTimersToNextTimer();
      progress.begin('archived runs');
      jest.advanceTimersToNextTimer();
      interrupt.abort();
      throw signal.reason;
    });
    const context = { settings: resolveSettings({}, {}), output, stop: signal, signal };
    await expect(backUp(context, { to: temporaryDirectory(), history: true })).rejects.toMatchObject({
      name: 'AbortError',
    });
    jest.advanceTimersToNextTimer();
    expect(written).toEqual({ stdout: '', stderr });
  },
);
