import { randomBytes } from 'node:crypto';
import { expect } from '@jest/globals';
import { eachLimited } from '@reeve/base';
import { hashBlob, hashMd5 } from '@reeve/task-store';
import { type BlobBackend, readBlob, writeBlob } from '../src/blobs/blob-backend.ts';
import { toUpload } from '../src/blobs/blob-content.ts';

/** @param count the number of blobs to list */
export async function checkBackend(backend: BlobBackend, count: number): Promise<void> {
  const data = randomBytes(2_500_000);
  async function* slice(end: number): AsyncIterable<Buffer> {
    for (let at = 0; at < end; at += 100_000) yield data.subarray(at, at + 100_000);
    if (end < data.length) throw new RangeError('the source failed');
  }
  const upload = { ...toUpload(data), md5: hashMd5(data) };
  await backend.put('shop/ab/large', { ...upload, chunks: slice(data.length) });
  const { bytes, chunks = [] } = (await backend.get('shop/ab/large')) ?? {};
  const received: Buffer[] = [];
  for await (const chunk of chunks) received.push(chunk);
  expect([bytes, Buffer.concat(received).equals(data)]).toEqual([data.length, true]);
  expect(Math.max(...received.map(({ length }) => length))).toBeLessThanOrEqual(512 * 1024);
  await expect(backend.put('shop/a/cut', { ...upload, chunks: slice(1_500_000) })).rejects.toThrow('the source failed');
  await backend.delete('shop/a/cut');
  const batch = [1, 300_000, 2].map((length, at) => ({ key: `shop/batch/${at}`, data: randomBytes(length) }));
  await backend.putAll(batch.map((blob) => ({ ...blob, sha256: hashBlob(blob.data) })));
  for (const blob of batch) {
    expect((await readBlob(backend, blob.key))?.equals(blob.data)).toBe(true);
    await backend.delete(blob.key);
  }
  const keys = Array.from({ length: count }, (_, at) => `shop/a/${at}`).toSorted();
  await eachLimited(keys, 8, (key) => writeBlob(backend, key, Buffer.from('12')));
  const listed = [];
  for await (const page of backend.list('shop/a')) listed.push(...page);
  expect(listed.toSorted((a, b) => (a.key < b.key ? -1 : 1))).toEqual(keys.map((key) => ({ key, bytes: 2 })));
  await backend.delete('shop/ab/large');
  await backend.delete('shop/ab/large');
  expect(await readBlob(backend, 'shop/ab/large')).toBeUndefined();
}
