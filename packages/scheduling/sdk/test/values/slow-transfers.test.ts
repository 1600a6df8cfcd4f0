import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { sleep } from '@reeve/base/timers';
import { Call, type CallOptions } from '@reeve/sdk-core/connection/call';
import { LargeValues } from '@reeve/sdk-core/values/large-values';
import { BLOB_STATUS, HistoryStore, hashBlob } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { BlobPolicy } from '../../../task-store/src/blobs/blob-policy.ts';
import { BlobTransport } from '../../../task-store/src/blobs/blob-transport.ts';
import { newTaskId } from '../../src/index.ts';

const BLOB = { id: 'id', bytes: 1, sha256: hashBlob('7'), preview: '7' };
const SETTINGS = { hasStore: true, inlineMax: 1 };

beforeEach(() => {
  jest.useFakeTimers();
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

/** Loads a value whose transfer takes 100 seconds, and shows progress for the first `movingSeconds`. */
async function load(movingSeconds: number, options: CallOptions): Promise<unknown> {
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers: [{ address: 'a', blobs: 's3' }] } as never);
  jest.spyOn(BlobTransport.prototype, 'send').mockImplementation(async (_, __, { onProgress }) => {
    for (let second = 0; second < 100; second += 1) {
      await sleep(1_000);
      if (second < movingSeconds) onProgress();
    }
    return { status: BLOB_STATUS.ok, body: Buffer.from('7') };
  });
  const connection = {
    timeoutMs: 30_000,
    call: (given: CallOptions) => new Call(given, new AbortController().signal),
    run: (work: () => unknown) => work(),
  };
  const values = LargeValues.of({ connection: connection as never, layout: new Layout() });
  const outcome = values.load(BLOB, options).catch(({ code }) => code);
  await jest.advanceTimersByTimeAsync(101_000);
  return outcome;
}

test('the default timeout lets a slow transfer finish, and ends one that has fallen silent', async () => {
  expect(await load(100, {})).toBe(7);
  expect(await load(40, {})).toBe('blob_store_unavailable');
});

test("a call's own timeout or signal ends a slow transfer", async () => {
  expect(await load(100, { timeoutMs: 30_000 })).toBe('blob_store_unavailable');
  const caller = new AbortController();
  void sleep(50_000).then(() => caller.abort());
  expect(await load(100, { signal: caller.signal })).toBe('aborted');
});

test('the default timeout lets an upload wait for a coordinator that answers slowly', async () => {
  jest
    .spyOn(HistoryStore.prototype, 'read')
    .mockResolvedValue({ servers: [{ address: 'a', blobs: 'files' }] } as never);
  jest.spyOn(BlobPolicy.prototype, 'read').mockImplementation(() => connection.run(() => SETTINGS) as never);
  jest.spyOn(BlobTransport.prototype, 'send').mockResolvedValue({ status: BLOB_STATUS.ok, body: Buffer.from('id') });
  const connection = {
    timeoutMs: 30_000,
    call: (given: CallOptions) => new Call(given, new AbortController().signal),
    run: (work: (client: object) => unknown) => sleep(14_000).then(() => work({ create: async () => {} })),
  };
  const values = LargeValues.of({ connection: connection as never, layout: new Layout() });
  const outcome = values
    .store('large', { taskId: newTaskId(), what: 'payload', inlineMax: 1 }, {})
    .catch(({ code }) => code);
  await jest.advanceTimersByTimeAsync(60_000);
  expect(await outcome).toMatchObject({ id: 'id' });
});

test.each([
  [29, 'blob_store_unavailable'],
  [2, 'deadline_exceeded'],
])('a timeout without history, and without coordinators from second %i, is %s', async (second, code) => {
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers: [] } as never);
  const connection = {
    timeoutMs: 30_000,
    outage: undefined as object | undefined,
    call: (given: CallOptions) => new Call(given, new AbortController().signal),
    run: (work: () => unknown) => work(),
  };
  const values = LargeValues.of({ connection: connection as never, layout: new Layout() });
  const outcome = values.load(BLOB).catch((error: unknown) => error);
  await jest.advanceTimersByTimeAsync(second * 1_000);
  connection.outage = { what: 'no coordinator is available' };
  await jest.advanceTimersByTimeAsync(40_000);
  expect(await outcome).toMatchObject({ code });
});
