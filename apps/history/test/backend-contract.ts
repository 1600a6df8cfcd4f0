import { randomBytes } from 'node:crypto';
import { expect } from '@jest/globals';
import { eachLimited } from '@reeve/base';
import type { BlobBackend } from '../src/blobs/blob-backend.ts';

/** @param count the number of blobs to list */
export async function checkBackend(backend: BlobBackend, count: number): Promise<void> {
  const data = randomBytes(2_500_000);
  await backend.put('shop/ab/large', data);
  expect((await backend.get('shop/ab/large'))?.equals(data)).toBe(true);
  const keys = Array.from({ length: count }, (_, at) => `shop/a/${at}`).toSorted();
  await eachLimited(keys, 8, (key) => backend.put(key, Buffer.from('12')));
  const listed = [];
  for await (const page of backend.list('shop/a')) listed.push(...page);
  expect(listed.toSorted((a, b) => (a.key < b.key ? -1 : 1))).toEqual(keys.map((key) => ({ key, bytes: 2 })));
  await backend.delete('shop/ab/large');
  await backend.delete('shop/ab/large');
  expect(await backend.get('shop/ab/large')).toBeUndefined();
}
