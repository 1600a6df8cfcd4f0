import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { Call } from '@reeve/sdk-core/connection/call';
import { Layout } from '@reeve/tasks';
import { uploadRelease } from '../src/fleets/agent-requests.ts';
import { readPublishedCounts } from '../src/query/task-counts.ts';
import { requireWritten, retryOnConflict } from '../src/schedules/schedule-writes.ts';

const layout = new Layout('/reeve');

// No timer fires, so only the abort can end a pause.
beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] }));
afterEach(() => void jest.useRealTimers());

async function abortInPause(start: (signal: AbortSignal) => Promise<unknown>): Promise<unknown> {
  const controller = new AbortController();
  let error: unknown = 'still pausing';
  start(controller.signal).catch((thrown: unknown) => {
    error = thrown;
  });
  await nextTurn();
  expect([error, jest.getTimerCount()]).toEqual(['still pausing', 1]);
  controller.abort('stopped');
  await nextTurn();
  return error;
}

test.each(['aborted', 'closed'])('retryOnConflict() ends its pause when the call is %s', async (code) => {
  const idle = new AbortController().signal;
  const write = jest.fn(() => requireWritten(Promise.resolve('changed_meanwhile'), layout));
  const open = (signal: AbortSignal) => (code === 'closed' ? new Call({}, signal) : new Call({ signal }, idle));
  expect(await abortInPause((signal) => retryOnConflict(open(signal), write))).toMatchObject({ code });
  expect(write).toHaveBeenCalledTimes(1);
});

test('readPublishedCounts() stops waiting for the primary when it is aborted', async () => {
  const primary = { epoch: 1 } as never;
  const read = (signal: AbortSignal) => {
    const multiRead = async (parts: readonly unknown[]) => {
      signal.throwIfAborted();
      return parts.map(() => ({ ok: false, code: 'no_node' }));
    };
    return readPublishedCounts({ multiRead } as never, { layout, request: { signal } }, { primary });
  };
  expect(await abortInPause(read)).toBe('stopped');
});

test('uploadRelease() stops waiting for an agent when it is aborted', async () => {
  const fleets = { readHostReports: async () => [] };
  const release = { digest: '', file: '', bytes: 0 };
  expect(await abortInPause((signal) => uploadRelease(fleets as never, release, { signal }))).toBe('stopped');
});
