import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { textLines } from '../../src/input/text-lines.ts';

async function readLines(...chunks: readonly Buffer[]): Promise<readonly string[]> {
  const stream = (async function* () {
    yield* chunks;
  })();
  const lines: string[] = [];
  for await (const line of textLines(stream, 'names.txt')) lines.push(line);
  return lines;
}

const toBytes = (...parts: readonly (string | readonly number[])[]) =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : Buffer.from(part))));
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

describe('textLines()', () => {
  test.each([
    ['UTF-8', toBytes('é\nb\n')],
    ['no line feed at the end', toBytes('é\nb')],
    ['CRLF line endings', toBytes('é\r\nb\r\n')],
    ['CR line endings', toBytes('é\rb\r')],
    ['a byte order mark', toBytes([0xef, 0xbb, 0xbf], 'é\nb')],
    ['UTF-16 of PowerShell', toBytes([0xff, 0xfe], [...utf16('é\r\nb\r\n')])],
    ['big-endian UTF-16', toBytes([0xfe, 0xff], [...utf16('é\nb').swap16()])],
  ])('reads %s, split at any byte after the second', async (_form, bytes) => {
    expect(await readLines(bytes)).toEqual(['é', 'b']);
    expect(await readLines(bytes.subarray(0, 2), ...[...bytes.subarray(2)].map((byte) => Buffer.of(byte)))).toEqual([
      'é',
      'b',
    ]);
  });

  test('does not split at Unicode line separators', async () => {
    expect(await readLines(Buffer.from('a\u2028b\u0085c\n'))).toEqual(['a\u2028b\u0085c']);
  });

  test('round-trips any lines', async () => {
    const line = fc.string({ unit: 'binary' }).map((text) => text.replaceAll(/[\r\n\0\uFEFF]/g, ''));
    await fc.assert(
      fc.property(fc.array(line), fc.integer({ min: 1, max: 9 }), async (lines, size) => {
        const bytes = Buffer.from(lines.map((text) => `${text}\n`).join(''));
        const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
          bytes.subarray(at * size, (at + 1) * size),
        );
        expect(await readLines(...chunks)).toEqual(lines);
      }),
      { numRuns: 100 },
    );
  });

  test.each([
    ['of Windows-1252', toBytes('a\n', [0x4d, 0xfc, 0x0a]), 'line 2 is not UTF-8'],
    ['of binary data', toBytes('a\n\n', [0, 1]), 'line 3 is binary data'],
    ['of UTF-32', toBytes([0xff, 0xfe, 0, 0, 97, 0, 0, 0]), 'line 1 is binary data'],
    ['of UTF-16 with half a character', toBytes([0xff, 0xfe, 97, 0, 98]), 'UTF-16LE'],
  ])('rejects lines %s', async (_form, bytes, message) => {
    await expect(readLines(bytes)).rejects.toMatchObject({
      code: 'text_unreadable',
      message: expect.stringContaining(message),
    });
  });
});
