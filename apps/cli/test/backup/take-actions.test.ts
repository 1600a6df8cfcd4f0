import { afterEach, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import type { takeBackup as TakeBackup } from '../../src/backup/create/take-backup.ts';
import * as progressModule from '../../src/output/progress.ts';
import { resolveSettings } from '../../src/settings.ts';
import { captureOutput } from '../capture-output.ts';

const takeBackup = jest.fn<typeof TakeBackup>();
jest.unstable_mockModule('../../src/backup/create/take-backup.ts', () => ({ takeBackup }));
// The standard error of the test process may be a terminal.
jest.unstable_mockModule('../../src/output/progress.ts', () => ({ ...progressModule, barStream: () => undefined }));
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
