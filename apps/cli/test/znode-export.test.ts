import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { parseAcl } from '../src/input/access-list.ts';
import { dataLine, fromDataText, toDataText } from '../src/znodes/data-text.ts';
import { endLine, headLine, readExport, znodeLine } from '../src/znodes/export-format.ts';

const head = headLine({ path: '/shop', exportedAt: '2026-01-01T00:00:00.000Z' });

async function* linesOf(...lines: readonly string[]) {
  yield* lines;
}

const read = (...lines: readonly string[]) => readExport(linesOf(...lines), 'shop.jsonl');

test('znode data round-trips through JSON, and text stays readable', async () => {
  const roundTrip = (data: Buffer | null) => fromDataText(JSON.parse(JSON.stringify(toDataText(data))));
  const comesBack = (data: Buffer) => roundTrip(data)?.equals(data) === true;
  await fc.assert(fc.property(fc.uint8Array(), (bytes) => comesBack(Buffer.from(bytes))));
  await fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => comesBack(Buffer.from(text))));
  expect(roundTrip(null)).toBeNull();
  expect([toDataText(Buffer.from('schön\n')), toDataText(Buffer.from([0xff]))]).toEqual([
    { data: 'schön\n' },
    { base64: '/w==' },
  ]);
});

test('an export round-trips', async () => {
  const acl = [parseAcl('world:anyone:r'), parseAcl('digest:me:x/=+:rwcda')];
  const znodes = [
    { path: '', data: null, acl: undefined },
    { path: '/a', data: Buffer.from('x'), acl },
  ];
  expect(await read(head, ...znodes.map(znodeLine), endLine(2))).toEqual({
    kind: 'reeve-znodes',
    version: 1,
    path: '/shop',
    exportedAt: '2026-01-01T00:00:00.000Z',
    znodes,
  });
});

const rootLine = znodeLine({ path: '', data: null, acl: undefined });

test.each([
  ['invalid JSON', ['nonsense'], /line 1 is not valid JSON/],
  ['another format', ['{"kind":"else"}'], /shop\.jsonl is not a znode export/],
  ['an empty file', [], /is empty/],
  ['a missing end marker', [head, rootLine], /is truncated/],
  ['missing znodes', [head, endLine(1)], /found 0 of 1 znodes/],
  ['a znode without data', [head, '{"path":"/a"}', endLine(1)], /line 2/],
  ['an invalid path', [head, '{"path":"no/slash","data":null}', endLine(1)], /line 2: path/],
  ['invalid base64', [head, '{"path":"/a","base64":"?"}', endLine(1)], /line 2/],
  ['an invalid ACL', [head, '{"path":"/a","data":"","acl":["all"]}', endLine(1)], /Invalid ACL entry "all"/],
  ['data after the end marker', [head, endLine(0), rootLine], /after the end marker/],
] as const)('readExport() rejects %s', async (_, lines, says) => {
  await expect(read(...lines)).rejects.toThrow(says);
});

test('dataLine() quotes and truncates data', () => {
  expect([dataLine(Buffer.from('a\nb')), dataLine(null), dataLine(Buffer.from([1, 0xff]))]).toEqual([
    '"a\\nb"',
    '(null)',
    '(2 bytes of binary data)',
  ]);
  expect(dataLine(Buffer.from('x'.repeat(100)), 10)).toBe('"xxxxxxxx…');
});
