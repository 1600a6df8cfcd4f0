import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { deferred, type Logger } from '@reeve/base';
import type { ActiveAssignment } from '../src/session/active-assignment.ts';
import { ValueTransfers } from '../src/session/value-transfers.ts';
import type { AttemptValues } from '../src/values/attempt-values.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Downloads of 32 MiB each, which end when `answer` is called. */
function createTransfers() {
  const store = deferred();
  const ends: string[] = [];
  const values = { load: () => store.promise, findInputBlobs: () => ({ payload: { bytes: 32 * 1024 * 1024 } }) };
  const transfers = new ValueTransfers({
    values: values as unknown as AttemptValues,
    logger: { warn: () => {} } as unknown as Logger,
    discardsResult: () => false,
    onSlots: () => {},
  });
  const download = () => {
    const active = { taskId: 'task', attemptSpec: { queuedMs: 0 } };
    const onEnd = ({ kind }: { readonly kind: string }) => void ends.push(kind);
    transfers.download(active as unknown as ActiveAssignment, {
      isCached: false,
      mayDefer: true,
      toFinalError: async (error) => error,
      onEnd,
    });
    return active.attemptSpec;
  };
  return { transfers, ends, download, answer: () => store.resolve() };
}

describe('ValueTransfers', () => {
  test("logs the address of a failing store, and keeps it out of the deferred task's error", async () => {
    const reason = 'The blob store is unavailable: http://history.internal:7181: ECONNREFUSED';
    const load = () => Promise.reject(new RangeError(reason));
    const [warn, end] = [jest.fn(), deferred<unknown>()];
    const transfers = new ValueTransfers({
      values: { load, findInputBlobs: () => ({}) } as unknown as AttemptValues,
      logger: { warn } as unknown as Logger,
      discardsResult: () => false,
      onSlots: () => {},
    });
    const active = { taskId: 'task', attemptSpec: { queuedMs: 0 } } as unknown as ActiveAssignment;
    transfers.download(active, {
      isCached: false,
      mayDefer: true,
      toFinalError: async (error) => error,
      onEnd: end.resolve,
    });
    const error = { code: 'blob_store_unavailable', message: expect.not.stringContaining('.internal') };
    expect(await end.promise).toMatchObject({ kind: 'defer', error });
    expect(JSON.stringify(warn.mock.calls)).toContain(reason);
  });

  test('lends the slot of a download only while the store is silent, and keeps its place in its queue', async () => {
    const { transfers, ends, download, answer } = createTransfers();
    const spec = download();
    await jest.advanceTimersByTimeAsync(900);
    transfers.noteProgress();
    await jest.advanceTimersByTimeAsync(900);
    expect(transfers.extraSlots).toBe(0);
    await jest.advanceTimersByTimeAsync(200);
    expect([transfers.extraSlots, transfers.stalled]).toEqual([1, []]);
    answer();
    await jest.advanceTimersByTimeAsync(5_000);
    expect([transfers.extraSlots, ends]).toEqual([0, ['start']]);
    expect(spec.queuedMs).toBeGreaterThan(performance.now());
  });

  test('lends further slots promptly, and defers the downloads beyond its memory bound', async () => {
    const { transfers, ends, download } = createTransfers();
    download();
    await jest.advanceTimersByTimeAsync(1_100);
    for (let count = 0; count < 5; count += 1) download();
    await jest.advanceTimersByTimeAsync(100);
    expect([transfers.extraSlots, ends]).toEqual([4, ['defer', 'defer']]);
  });
});
