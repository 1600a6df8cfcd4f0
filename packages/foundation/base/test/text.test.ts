import { describe, expect, test } from '@jest/globals';
import { decodeText, formatNames, isNestedDeeper } from '@reeve/base';

const utf16 = Buffer.from('{"é": 1}', 'utf16le');

describe('decodeText()', () => {
  test.each([
    ['UTF-8', Buffer.from('{"é": 1}')],
    ['UTF-8 with a byte order mark', Buffer.from('\uFEFF{"é": 1}')],
    ['UTF-16', Buffer.concat([Buffer.from([0xff, 0xfe]), utf16])],
    ['UTF-16, the other way round', Buffer.concat([Buffer.from([0xfe, 0xff]), Buffer.from(utf16).swap16()])],
  ])('decodes %s', (_form, bytes) => {
    expect(decodeText(bytes, { source: 'a.json' })).toBe('{"é": 1}');
  });

  test('rejects another encoding with the line number and file name', () => {
    const bytes = Buffer.from('{\n"é": 1}', 'latin1');
    expect(() => decodeText(bytes, { source: 'a.json' })).toThrow('a.json cannot be read as text: line 2 is not UTF-8');
  });

  test('rejects UTF-16 without a byte order mark', () => {
    expect(() => decodeText(Buffer.from('{}', 'utf16le'), { source: 'a.json' })).toThrow('without a byte order mark');
  });

  test('accepts a genuine replacement character', () => {
    expect(decodeText(Buffer.from('\uFFFD'), { source: 'a' })).toBe('\uFFFD');
  });
});

describe('isNestedDeeper()', () => {
  test.each([
    ['[[1,2],[3]]', 2],
    ['{"a":{"b":[]}}', 3],
    ['["[[[[", "\\"[[", "\\\\", []]', 2],
  ])('%s has depth %d', (json, levels) => {
    // A short text takes the fast path, so pad it.
    const padded = `${json}${' '.repeat(20)}`;
    expect(isNestedDeeper(padded, levels)).toBe(false);
    expect(isNestedDeeper(padded, levels - 1)).toBe(true);
  });
});

test('formatNames() counts the names beyond its limit', () => {
  expect(formatNames(['a', 'b'], 2)).toBe('a, b');
  expect(formatNames(['a', 'b', 'c'], 2)).toBe('a, b and 1 more');
});
