import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { BufferedReader } from '../src/buffered-reader.ts';
import type { DiskFile } from '../src/disk.ts';

const toFile = (content: Buffer) =>
  ({ read: async (bytes, position) => content.subarray(position).copy(bytes) }) as DiskFile;

test('take() returns the file in parts of any size, although the next window is being read', async () => {
  const parts = fc.array(fc.uint8Array({ maxLength: 40, size: 'max' }));
  await fc.assert(
    fc.asyncProperty(parts, fc.integer({ min: 1, max: 16 }), async (expected, windowBytes) => {
      const content = Buffer.concat(expected);
      const reader = new BufferedReader(toFile(content), content.length, windowBytes);
      for (const part of expected)
        expect((await reader.take(part.length))?.toString('hex')).toBe(Buffer.from(part).toString('hex'));
      expect([reader.offset, await reader.take(1)]).toEqual([content.length, undefined]);
    }),
  );
});

test('take() returns undefined for a file that has become shorter', async () => {
  expect(await new BufferedReader(toFile(Buffer.alloc(5)), 10, 4).take(6)).toBeUndefined();
});
