import { EventEmitter, once } from 'node:events';
import { type IncomingMessage, type RequestListener, request as requestHttp } from 'node:http';
import { afterEach, expect, jest, test } from '@jest/globals';
import { deferred, ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { HistoryStore, hashBlob, hashMd5 } from '@reeve/task-store';
import { encodeHistoryRecord, HistoryLayout, Layout, VALUE_BYTES_MAX } from '@reeve/tasks';
import { eventually, eventuallyPasses } from '@reeve/testkit';
import { encodeBatch } from '../../../packages/scheduling/task-store/src/blobs/blob-batch.ts';
import { BlobEndpoint } from '../../../packages/scheduling/task-store/src/blobs/blob-endpoint.ts';
import { BlobApi } from '../src/api/blob-api.ts';
import { createBlobId } from '../src/blobs/blob-backend.ts';
import type { BlobCatalog } from '../src/blobs/blob-catalog.ts';
import { BLOB_TIMES } from '../src/blobs/blob-fate.ts';
import { BlobService } from '../src/blobs/blob-service.ts';
import { startCoordinator } from './cluster.ts';
import { FakeS3, serve } from './fake-s3.ts';
import { idOf } from './runs.ts';

const TREE = '0'.repeat(12);
const ID = createBlobId(TREE, idOf(1));
const DATA = Buffer.alloc(2_000_000, '1');
const UPLOAD = { do: 'put', taskId: idOf(1), sha256: hashBlob(DATA), data: DATA } as const;
const DOWNLOAD = { do: 'get', id: ID, bytes: DATA.length, sha256: UPLOAD.sha256, preview: '' } as const;
const [SILENCE_MS, HEARTBEAT_MS] = [400, 20];
/** Enough of them outlast the silence after which a client gives up. */
const HEARTBEATS = (1.5 * SILENCE_MS) / HEARTBEAT_MS;
const coordinator = await startCoordinator();

afterEach(() => {
  jest.restoreAllMocks();
});

/** The blob API of a history process in front of S3, over real sockets. */
async function startHistory(times: ConstructorParameters<typeof BlobApi>[1] = {}) {
  const [s3, entries] = [await FakeS3.start(), new Set<unknown>()];
  const catalog: Partial<BlobCatalog> = {
    add: async (added) => {
      for (const entry of added) entries.add(entry);
    },
    settle: async (fates) => void entries.delete([...fates.keys()][0]),
  };
  const store = { backend: s3.open(), catalog: catalog as BlobCatalog, times: BLOB_TIMES };
  const pass = async () => {};
  const guard = { refusal: undefined, verify: pass, verifyDatabase: pass, admitUpload: pass, confirmUpload: pass };
  const service = new BlobService({ guard, ...store, client: coordinator.client, root: '/reeve', clock: Date });
  jest.spyOn(service, 'authorize').mockResolvedValue(TREE);
  const api = new BlobApi(() => service, { heartbeatMs: HEARTBEAT_MS, ...times });
  return { s3, entries, service, address: await serve((request, response) => api.accept(request, response)) };
}

function createClient(...addresses: string[]) {
  const servers = addresses.map((address) => ({ address, blobs: 's3' }));
  jest.spyOn(HistoryStore.prototype, 'read').mockResolvedValue({ servers } as never);
  const events = new EventEmitter();
  const client = { sessionId: 1n, create: async () => {} } as unknown as Coordination;
  const endpoint = new BlobEndpoint(
    { run: (work) => work(client), layout: new Layout(), onProgress: () => events.emit('progress') },
    { lastMsMax: SILENCE_MS, beforeNextMsMax: SILENCE_MS },
  );
  const awaitHeartbeats = async () => {
    for (let count = 0; count < HEARTBEATS; count += 1) await once(events, 'progress');
  };
  return { endpoint, awaitHeartbeats };
}

function startUpload(address: string, query: string, bytes = DATA.length) {
  const url = `${address}/v1/namespaces/default/blobs?task=${idOf(1)}&${query}`;
  return requestHttp(url, { method: 'POST', headers: { 'content-length': bytes } }).on('error', () => {});
}

async function startDownload(address: string): Promise<IncomingMessage> {
  const sent = requestHttp(`${address}/v1/namespaces/default/blobs?id=${ID}&bytes=1`).end();
  return (await once(sent, 'response'))[0];
}

test('a client waits for a store that is slower than its limit on silence, and leaves one copy', async () => {
  const { s3, address } = await startHistory();
  const { endpoint, awaitHeartbeats } = createClient(address);
  const slow: RequestListener = (request, response) => awaitHeartbeats().then(() => s3.answer(request, response));
  s3.script.push(slow, slow);
  const id = `${(await endpoint.send(UPLOAD, undefined)).body}`;
  expect((await endpoint.send({ ...DOWNLOAD, id }, undefined)).body.equals(DATA)).toBe(true);
  expect([...s3.objects.keys()]).toEqual([`reeve/default/${id}`]);
  expect(s3.requests.map(({ headers }) => headers.expect)).toEqual(['100-continue', undefined]);
});

test('a download reaches a client before S3 has sent it all, and ends at S3 when the client stops reading', async () => {
  const { s3, address } = await startHistory({ clientSilenceMsMax: SILENCE_MS });
  const closed = deferred<number>();
  s3.script.push(async (_, response) => {
    let sent = 0;
    response.writeHead(200, { 'content-length': 16 * VALUE_BYTES_MAX }).on('close', () => closed.resolve(sent));
    for (; sent < 16 * VALUE_BYTES_MAX && !response.destroyed; sent += DATA.length)
      await new Promise((resolve) => response.write(DATA, resolve));
  });
  const response = (await startDownload(address)).on('error', () => {});
  expect(response.statusCode).toBe(200);
  // The buffers of four sockets.
  expect(await closed.promise).toBeLessThan(2 * VALUE_BYTES_MAX);
  response.destroy();
});

test('an upload reaches S3 before the client has sent it all, and no faster than S3 reads', async () => {
  const { s3, address } = await startHistory();
  const received = deferred<IncomingMessage>();
  s3.script.push((request) => request.once('readable', () => received.resolve(request)));
  const data = Buffer.alloc(VALUE_BYTES_MAX);
  const sent = startUpload(address, `sha256=${hashBlob(data)}&md5=${hashMd5(data)}`, data.length);
  sent.write(data.subarray(0, 100));
  const request = await received.promise;
  sent.end(data.subarray(100));
  for (let count = 0; count < 10; count += 1) await once(sent, 'information');
  expect(sent.writableFinished).toBe(false);
  request.resume();
  await once(sent, 'finish');
  sent.destroy();
});

test('a download that S3 cuts off fails as unavailable, not as corrupt', async () => {
  const { s3, address } = await startHistory();
  s3.script.push((_, response) =>
    response.writeHead(200, { 'content-length': 2 * DATA.length }).write(DATA, () => response.destroy()),
  );
  await expect(createClient(address).endpoint.send(DOWNLOAD, undefined)).rejects.toMatchObject({
    code: 'blob_store_unavailable',
  });
});

test('heartbeats end with an error if the store hangs', async () => {
  const { s3, address } = await startHistory({ storeSilenceMsMax: 100 });
  s3.script.push(() => {});
  await expect(createClient(address).endpoint.send(DOWNLOAD, undefined)).rejects.toThrow('the store was silent');
});

test('an upload that S3 completes after its client has left is deleted', async () => {
  const { s3, entries, service, address } = await startHistory();
  const answer = jest.spyOn(service, 'answer');
  const sent = startUpload(address, `sha256=${UPLOAD.sha256}&md5=${hashMd5(DATA)}`).end(DATA);
  s3.script.push(async (request, response) => {
    const data = Buffer.concat(await request.toArray());
    sent.destroy();
    await once(answer.mock.calls[0]?.[0].signal as AbortSignal, 'abort');
    s3.objects.set(`${request.url}`.replace('/shop/', ''), data);
    response.end();
  });
  await eventuallyPasses(() => expect(s3.requests.map(({ method }) => method)).toEqual(['PUT', 'DELETE']));
  await eventuallyPasses(() => expect([s3.objects.size, entries.size]).toEqual([0, 0]));
});

test.each([
  ['has another hash', Buffer.alloc(DATA.length), 400],
  ['falls silent', DATA.subarray(1), 503],
])('an upload that %s is never completed at S3', async (_, data, status) => {
  const { s3, address } = await startHistory({ clientSilenceMsMax: SILENCE_MS });
  const sent = startUpload(address, `sha256=${UPLOAD.sha256}&md5=${hashMd5(data)}`);
  sent.write(data);
  expect((await once(sent, 'response'))[0].statusCode).toBe(status);
  const put = await eventually(() => s3.requests.find(({ destroyed }) => destroyed), { what: 'the end of the PUT' });
  expect([put.method, put.complete, s3.objects.size]).toEqual(['PUT', false, 0]);
});

test('history accepts an upload without an MD5, as a client in FIPS mode sends it', async () => {
  const { s3, address } = await startHistory();
  const [response] = await once(startUpload(address, `sha256=${UPLOAD.sha256}`).end(DATA), 'response');
  expect(s3.objects.get(`reeve/default/${await response.toArray()}`)?.equals(DATA)).toBe(true);
});

const VALUES = [1, 2, 3].map((at) => ({ taskId: idOf(at), sha256: hashBlob(`${at}`), data: Buffer.from(`${at}`) }));
const BATCH = { do: 'putAll', data: encodeBatch(VALUES) } as const;

test('a batch stores each value under an id of its own, except that of a task that is being erased', async () => {
  const { s3, entries, address } = await startHistory();
  const { folder, erasures } = new HistoryLayout('/reeve');
  for (const path of ['/reeve', folder, erasures])
    await coordinator.client.create(path, null).catch(ignoreCodes('node_exists'));
  await coordinator.client.create(`${erasures}/1`, encodeHistoryRecord({ taskIds: [idOf(2)] }));
  const ids = `${(await createClient(address).endpoint.send(BATCH, undefined)).body}`.split('\n');
  await coordinator.client.delete(`${erasures}/1`);
  expect(ids.map((id) => id && `${s3.objects.get(`reeve/default/${id}`)}`)).toEqual(['1', '', '3']);
  expect([...entries]).toMatchObject([0, 2].map((at) => ({ id: ids[at], taskId: idOf(at + 1), bytes: 1 })));
});

test('a batch of which the store refuses one value leaves nothing behind', async () => {
  const { s3, entries, address } = await startHistory();
  s3.script.push((_, response) => response.writeHead(400).end('<Error><Code>InvalidRequest</Code></Error>'));
  await expect(createClient(address).endpoint.send(BATCH, undefined)).rejects.toThrow('InvalidRequest');
  await eventuallyPasses(() => expect([s3.objects.size, entries.size]).toEqual([0, 0]));
  expect(s3.requests.filter(({ method }) => method === 'PUT')).toHaveLength(VALUES.length);
});

test.each<[string, typeof UPLOAD | typeof DOWNLOAD, RequestListener]>([
  ['within an upload', UPLOAD, (_, response) => response.writeProcessing()],
  ['within a download', DOWNLOAD, (_, response) => response.writeHead(200, { 'content-length': 99 }).write('1')],
])('a client leaves a process that freezes %s, and then prefers the other', async (_, call, freeze) => {
  const { s3, address } = await startHistory();
  s3.objects.set(`reeve/default/${ID}`, DATA);
  const frozen = jest.fn(freeze);
  const { endpoint } = createClient(await serve(frozen), address);
  for (const _ of [1, 2]) expect((await endpoint.send(call, undefined)).status).toBe(200);
  expect(frozen).toHaveBeenCalledTimes(1);
});
