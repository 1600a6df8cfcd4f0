import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { BATCH_BODY_BYTES_MAX, BATCH_VALUES_MAX, decodeBatch, encodeBatch } from '../src/blobs/blob-batch.ts';
import type { BlobEndpoint } from '../src/blobs/blob-endpoint.ts';
import { BLOB_STATUS, type BlobResponse, hashBlob } from '../src/blobs/blob-protocol.ts';
import { ByteBudget } from '../src/blobs/byte-budget.ts';
import { UploadBatcher } from '../src/blobs/upload-batcher.ts';

function toValue(name: number | string, bytes = 4) {
  const data = Buffer.alloc(bytes, `\n${name}`);
  return { taskId: `${name}`.padStart(36, '0'), sha256: hashBlob(data), data };
}

/** The id of a blob is that of its task. @param answerBatch receives those ids */
function createBatcher(answerBatch = async (ids: readonly string[]): Promise<BlobResponse> => toReply(ids)) {
  const requests: { readonly values: number | 'alone'; readonly signal: AbortSignal | undefined }[] = [];
  const send: BlobEndpoint['send'] = async (call, signal) => {
    const values =
      call.do === 'putAll' && call.data.length <= BATCH_BODY_BYTES_MAX ? decodeBatch(call.data) : undefined;
    requests.push({ values: values?.length ?? 'alone', signal });
    return call.do === 'put' ? toReply([call.taskId]) : answerBatch(values?.map(({ taskId }) => taskId) ?? []);
  };
  const batcher = new UploadBatcher({ send }, new ByteBudget({ bytesMax: 1, transfersMax: 1 }));
  return { batcher, requests, listSizes: () => requests.map(({ values }) => values) };
}

function toReply(ids: readonly string[]): BlobResponse {
  return { status: BLOB_STATUS.ok, body: Buffer.from(ids.join('\n')) };
}

test.each([
  [1, 4, ['alone']],
  [BATCH_VALUES_MAX + 2, 8_192, [BATCH_VALUES_MAX, 2]],
  [7, 300_000, [3, 3, 'alone']],
])('UploadBatcher sends %i values of %i bytes as %j', async (length, bytes, sizes) => {
  const { batcher, listSizes } = createBatcher();
  const values = Array.from({ length }, (_, at) => toValue(at, bytes));
  const ids = await Promise.all(values.map((value) => batcher.upload(value, undefined)));
  expect([ids, listSizes()]).toEqual([values.map(({ taskId }) => taskId), sizes]);
});

test.each<[string, (ids: readonly string[]) => BlobResponse, unknown[]]>([
  ['refuses the batch', () => ({ status: BLOB_STATUS.missing, body: Buffer.alloc(0) }), [2, 'alone', 'alone']],
  ['declines one', (ids) => toReply(ids.with(0, '')), [2, 'alone']],
])('UploadBatcher uploads values alone if history %s', async (_, answer, sizes) => {
  const { batcher, listSizes } = createBatcher(async (ids) => answer(ids));
  const values = [toValue(1), toValue(2)];
  const ids = await Promise.all(values.map((value) => batcher.upload(value, undefined)));
  expect([ids, listSizes()]).toEqual([values.map(({ taskId }) => taskId), sizes]);
});

test('UploadBatcher aborts a request when its last caller has left, and skips a value that was not sent yet', async () => {
  const reply = deferred<BlobResponse>();
  const { batcher, requests, listSizes } = createBatcher(() => reply.promise);
  const upload = (name: number) => {
    const caller = new AbortController();
    return { caller, ended: batcher.upload(toValue(name), caller.signal).catch(({ code }) => code) };
  };
  const [first, second] = [upload(1), upload(2)];
  await setImmediate();
  const [leaving, staying] = [upload(3), upload(4)];
  for (const { caller } of [first, leaving]) caller.abort();
  expect([await first.ended, requests[0]?.signal?.aborted]).toEqual(['blob_store_unavailable', false]);
  second.caller.abort();
  expect(requests[0]?.signal?.aborted).toBe(true);
  reply.reject(new RangeError('aborted'));
  expect([await staying.ended, listSizes()]).toEqual([toValue(4).taskId, [2, 'alone']]);
});

test('decodeBatch() refuses a body that differs from its first line, or has too many values', () => {
  const values = [toValue(1), toValue(2, 9)];
  const body = encodeBatch(values);
  expect(decodeBatch(body)).toEqual(values);
  const invalid = [
    body.subarray(0, -1),
    Buffer.concat([body, Buffer.alloc(1)]),
    Buffer.concat([body.subarray(0, -1), Buffer.alloc(1)]),
    encodeBatch([toValue(1, 0)]),
    encodeBatch(Array(BATCH_VALUES_MAX + 1).fill(toValue(1))),
    ...['', '[]\n', '{}\n', '[null]\n', 'text\n'].map((text) => Buffer.from(text)),
  ];
  expect(invalid.map(decodeBatch)).toEqual(invalid.map(() => undefined));
});
