import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { decodeValue, encodeValue, findMalformedTag, toPlainJson } from '@reeve/base/values';
import { describeExactly, storableValue } from '@reeve/testkit/values';
import * as fc from 'fast-check';

type Vector = { name: string; stored: unknown; typescript?: unknown; path?: string };
const vectors: Record<'valid' | 'accepted' | 'malformed', Vector[]> = JSON.parse(
  readFileSync(new URL('../../../../test/vectors/values.json', import.meta.url), 'utf8'),
);

const refusalAt = (path: string | undefined) => expect.objectContaining({ facts: { code: 'invalid_value', path } });

describe('encodeValue() and decodeValue()', () => {
  test('carry a value through JSON unchanged, and leave the original alone', async () => {
    await fc.assert(
      fc.asyncProperty(storableValue, async (value) => {
        const sent = describeExactly([value]);
        const json = JSON.stringify(encodeValue([value], 'value'));
        expect(describeExactly(decodeValue(JSON.parse(json), 'value'))).toBe(sent);
        expect(describeExactly([value])).toBe(sent);
      }),
      { numRuns: 1_000 },
    );
  });

  test('return plain JSON itself', async () => {
    await fc.assert(
      fc.asyncProperty(fc.json(), async (json) => {
        const value: unknown = JSON.parse(JSON.stringify(JSON.parse(json)));
        expect(encodeValue(value, 'value')).toBe(value);
        expect(decodeValue(value, 'value')).toBe(value);
      }),
    );
  });

  test.each([...vectors.valid, ...vectors.accepted])('follow the shared vector: $name', ({ stored, typescript }) => {
    expect(JSON.stringify(encodeValue(decodeValue(stored, 'value'), 'value'))).toBe(
      JSON.stringify(typescript ?? stored),
    );
  });

  test.each(vectors.malformed)('refuse the shared vector: $name', ({ stored, path }) => {
    expect(() => decodeValue(stored, 'value')).toThrow(refusalAt(path));
  });
});

describe('encodeValue()', () => {
  test.each<[string, unknown]>([
    ['a function', () => {}],
    ['a symbol', Symbol('a')],
    ['an invalid Date', new Date(Number.NaN)],
    ['an instance of URL', new URL('http://a')],
    ['an instance of TypeError', new TypeError('a')],
    ['an instance of Promise', Promise.resolve()],
    ['an instance of Float32Array', new Float32Array(1)],
    ['an instance of Duration', new (class Duration {})()],
    ['an instance of Rows', new (class Rows extends Array {})()],
    ['an instance of Cache', new (class Cache extends Map {})()],
    ['an instance of ZonedDate', new (class ZonedDate extends Date {})()],
  ])('refuses %s with its path', (problem, value) => {
    const encode = () => encodeValue({ ok: 1n, list: [1, new Map([['a b', new Set([0, value])]])] }, 'payload');
    expect(encode).toThrow(refusalAt('payload.list[1]["a b"].values()[1]'));
    expect(encode).toThrow(`is ${problem},`);
  });

  test('refuses a cycle where it closes, and accepts an object that occurs twice', () => {
    const order = { lines: [{}] };
    expect(encodeValue([order, order], 'payload')).toEqual([order, order]);
    order.lines.push({ order });
    expect(() => encodeValue({ order }, 'payload')).toThrow('payload.order.lines[1].order is a circular reference');
  });

  test('refuses more than 1,000 levels', () => {
    const nest = (levels: number): unknown => JSON.parse('['.repeat(levels) + ']'.repeat(levels));
    expect(() => encodeValue(nest(1_000), 'payload')).not.toThrow();
    expect(() => encodeValue(nest(1_001), 'payload')).toThrow('payload is nested more than 1000 levels deep');
  });
});

test('toPlainJson() replaces each tag with its content', () => {
  const value = {
    at: new Date(0),
    ids: new Set([1n]),
    by: new Map([['a', [undefined]]]),
    n: new Map([[1, 2]]),
    no: undefined,
  };
  const plain = { at: '1970-01-01T00:00:00.000Z', ids: ['1'], by: { a: [null] }, n: [[1, 2]] };
  expect(JSON.stringify(toPlainJson(encodeValue(value, 'value')))).toBe(JSON.stringify(plain));
});

test('an encrypted form may come in and is never decoded', () => {
  const encrypted = { $reeve: 'encrypted', key: 'a', value: 'AA==' };
  expect(findMalformedTag(encrypted, 'payload')).toBeUndefined();
  expect(findMalformedTag({ card: { ...encrypted, key: 1 } }, 'payload')).toContain('payload.card is a malformed');
  expect(() => decodeValue(encrypted, 'payload')).toThrow(refusalAt('payload'));
});
