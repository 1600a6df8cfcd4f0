import { afterEach, expect, jest, test } from '@jest/globals';
import { Layout } from '@reeve/tasks';
import { BlobEndpoint } from '../src/blobs/blob-endpoint.ts';
import { BLOB_STATUS } from '../src/blobs/blob-protocol.ts';
import { BlobTransport } from '../src/blobs/blob-transport.ts';
import { HistoryStore } from '../src/history/history-store.ts';

const DOWNLOAD = { do: 'get', id: 'id', bytes: 1, sha256: '', preview: '' } as const;

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

test('BlobEndpoint leaves a silent process sooner while another is left, and starts the next call there', async () => {
  const servers = ['frozen', 'healthy'].map((address) => ({ address, blobs: 'files' }));
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers } as never);
  const deadline = new AbortController();
  const tries: unknown[] = [];
  jest.spyOn(BlobTransport.prototype, 'send').mockImplementation(async (address, _, { signal, silenceMsMax }) => {
    tries.push([address, silenceMsMax]);
    if (address === 'frozen') throw new RangeError('no response');
    deadline.abort();
    signal?.throwIfAborted();
    return { status: BLOB_STATUS.ok, body: Buffer.alloc(1) };
  });
  const endpoint = new BlobEndpoint({ run: (work) => work({} as never), layout: new Layout() });
  await expect(endpoint.send(DOWNLOAD, deadline.signal)).rejects.toMatchObject({ code: 'blob_store_unavailable' });
  await endpoint.send(DOWNLOAD, undefined);
  expect(tries).toEqual([
    ['frozen', 5_000],
    ['healthy', 15_000],
    ['healthy', 5_000],
  ]);
});

test('BlobEndpoint knows a process that has joined since its last call', async () => {
  const servers = ['first', 'second'].map((address) => ({ address, blobs: 'files' }));
  const read = jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers } as never);
  read.mockResolvedValueOnce({ servers: servers.slice(0, 1) } as never);
  const send = jest.spyOn(BlobTransport.prototype, 'send');
  send.mockResolvedValue({ status: BLOB_STATUS.ok, body: Buffer.alloc(1) });
  const now = jest.spyOn(performance, 'now');
  const endpoint = new BlobEndpoint({ run: (work) => work({} as never), layout: new Layout() });
  for (const ms of [0, 500, 1_000]) {
    now.mockReturnValue(ms);
    await endpoint.send(DOWNLOAD, undefined);
  }
  expect(send.mock.calls.map(([, , { silenceMsMax }]) => silenceMsMax)).toEqual([15_000, 15_000, 5_000]);
});

test('BlobEndpoint uses the processes that it knows while one slow read of the list is under way', async () => {
  jest.useFakeTimers();
  const read = jest.spyOn(HistoryStore.prototype, 'read').mockReturnValue(new Promise(() => {}));
  read.mockResolvedValueOnce({ servers: [{ address: 'known', blobs: 'files' }] } as never);
  const send = jest.spyOn(BlobTransport.prototype, 'send');
  send.mockResolvedValue({ status: BLOB_STATUS.ok, body: Buffer.alloc(1) });
  const endpoint = new BlobEndpoint({ run: (work) => work({} as never), layout: new Layout() });
  for (const _ of ['first', 'waits for the read', 'finds it overdue']) {
    void endpoint.send(DOWNLOAD, undefined);
    await jest.advanceTimersByTimeAsync(1_000);
  }
  expect([send.mock.calls.length, read.mock.calls.length]).toEqual([3, 2]);
});

test("BlobEndpoint starts elsewhere after a caller's timeout that was too short to show a silence", async () => {
  const servers = ['frozen', 'healthy'].map((address) => ({ address, blobs: 'files' }));
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers } as never);
  const deadline = new AbortController();
  const send = jest.spyOn(BlobTransport.prototype, 'send').mockImplementation(async (address) => {
    if (address === 'healthy') return { status: BLOB_STATUS.ok, body: Buffer.alloc(1) };
    deadline.abort();
    throw deadline.signal.reason;
  });
  const endpoint = new BlobEndpoint({ run: (work) => work({} as never), layout: new Layout() });
  await expect(endpoint.send(DOWNLOAD, deadline.signal)).rejects.toMatchObject({ code: 'blob_store_unavailable' });
  await endpoint.send(DOWNLOAD, undefined);
  expect(send.mock.calls.map(([address]) => address)).toEqual(['frozen', 'healthy']);
});

test.each([
  ['has recovered', 10, ['ok', 'ok', 'ok'], 3],
  ['is silent', 15_000, ['waiting', 'blob_store_unavailable', 'blob_store_unavailable'], 1],
])('BlobEndpoint lets one call decide for the others whether the store %s', async (_, replyMs, ends, requests) => {
  jest.useFakeTimers();
  jest
    .spyOn(HistoryStore.prototype, 'read')
    .mockResolvedValue({ servers: [{ address: 'a', blobs: 'files' }] } as never);
  const send = jest.spyOn(BlobTransport.prototype, 'send').mockRejectedValueOnce(new RangeError('refused'));
  const endpoint = new BlobEndpoint({ run: (work) => work({} as never), layout: new Layout() });
  await expect(endpoint.send(DOWNLOAD, undefined)).rejects.toMatchObject({ code: 'blob_store_unavailable' });
  await jest.advanceTimersByTimeAsync(3_600_000);
  const response = { status: BLOB_STATUS.ok, body: Buffer.alloc(1) };
  send.mockClear().mockImplementation(() => new Promise((resolve) => setTimeout(resolve, replyMs, response)));
  const seen = ends.map(() => 'waiting');
  for (const at of seen.keys())
    void endpoint
      .send(DOWNLOAD, undefined)
      .then(
        () => 'ok',
        (error) => error.code,
      )
      .then((end) => seen.splice(at, 1, end));
  await jest.advanceTimersByTimeAsync(1_000);
  expect([seen, send.mock.calls.length]).toEqual([ends, requests]);
});
