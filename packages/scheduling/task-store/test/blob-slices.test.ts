import { randomBytes } from 'node:crypto';
import { expect, jest, test } from '@jest/globals';
import { estimateJsonSize, SerializedValue } from '@reeve/tasks';
import { encodeBlob } from '../src/blobs/blob-client.ts';
import { hashBlob, hashMd5 } from '../src/blobs/blob-protocol.ts';
import { hashInSlices, yieldIfLarge } from '../src/blobs/slices.ts';

test('hashInSlices returns the hash of the whole, and lets the event loop run', async () => {
  const data = randomBytes(5_000_001);
  const other = jest.fn();
  setImmediate(other);
  expect(await hashInSlices('sha256', data)).toBe(hashBlob(data));
  expect(other).toHaveBeenCalled();
  expect(await hashInSlices('md5', data)).toBe(hashMd5(data));
});

test('yieldIfLarge lets the event loop run between the passes of different values', async () => {
  let turns = 0;
  const count = () => {
    turns += 1;
    counter = setImmediate(count);
  };
  let counter = setImmediate(count);
  const seen = await Promise.all([1, 2, 3].map(() => yieldIfLarge(30_000_000)?.then(() => turns)));
  clearImmediate(counter);
  expect(new Set(seen).size).toBe(3);
});

test('a SerializedValue is measured and encoded without being parsed', () => {
  const value = new SerializedValue('["é"]');
  const parse = jest.spyOn(value, 'toJSON');
  expect([estimateJsonSize(value), encodeBlob(value, 'result').toString()]).toEqual([5, '["é"]']);
  expect(parse).not.toHaveBeenCalled();
  expect(JSON.stringify({ value })).toBe('{"value":["é"]}');
});
