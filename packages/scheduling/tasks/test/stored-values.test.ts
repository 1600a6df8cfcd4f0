import { describe, expect, test } from '@jest/globals';
import { decodeValue, encodeValue } from '@reeve/base/values';
import { describeExactly, storableValue } from '@reeve/testkit/values';
import * as fc from 'fast-check';
import { MASK, maskValue } from '../src/index.ts';
import { formatValue } from '../src/records/value-text.ts';

const store = (value: unknown) => JSON.parse(JSON.stringify(encodeValue(value, 'value')));
const mask = (value: unknown, path: string) => decodeValue(maskValue(store(value), [path.split('.')]), 'value');

describe('maskValue()', () => {
  const at = new Date(0);
  test.each<[string, unknown, unknown]>([
    [
      'card',
      new Map([
        ['card', 1],
        ['id', 2],
      ]),
      new Map<string, unknown>([
        ['card', MASK],
        ['id', 2],
      ]),
    ],
    ['*.card', new Map([[7, { card: 1 }]]), new Map([[7, { card: MASK }]])],
    ['card', new Map([[{ card: 1 }, { card: 2 }]]), new Map([[{ card: MASK }, { card: MASK }]])],
    ['card', new Set([{ card: 1n, at }]), new Set([{ card: MASK, at }])],
    ['cards.*', { cards: new Set([1, 2]) }, { cards: MASK }],
    ['card', { $reeve: 1, card: 2 }, { $reeve: 1, card: MASK }],
    ['*', { at, note: undefined }, { at: MASK, note: undefined }],
    ['value', { value: 1, at }, { value: MASK, at }],
    ['at.value', { at }, { at }],
  ])('follows the path %s into %p', (path, value, masked) => {
    expect(describeExactly(mask(value, path))).toBe(describeExactly(masked));
  });

  test('hides a field at any depth of collections, and leaves a valid stored form', async () => {
    const wrappers = [
      (one: unknown) => [one],
      (one: unknown) => new Set([one, 1]),
      (one: unknown) => new Map([[{}, one]]),
    ];
    const path = fc.constantFrom('*', '*.*', 'value', '$reeve', '*.value');
    await fc.assert(
      fc.asyncProperty(
        storableValue,
        path,
        fc.array(fc.constantFrom(...wrappers), { maxLength: 3 }),
        async (other, any, wraps) => {
          const value = wraps.reduce<unknown>((inner, wrap) => wrap(inner), { card: 'secret 4111', other });
          expect(describeExactly(mask(value, 'card'))).not.toContain('secret 4111');
          expect(() => mask(value, any)).not.toThrow();
        },
      ),
    );
  });
});

describe('formatValue()', () => {
  const value = { at: new Date(0), ids: new Set([1n, Number.NaN]), by: new Map([[1, []]]), no: undefined };

  test('names the type of each tagged value', () => {
    expect(formatValue(store(value))).toBe(
      '{"at":Date("1970-01-01T00:00:00.000Z"),"ids":Set [1n,NaN],"by":Map {1 => []},"no":undefined}',
    );
  });

  test('lays out the plain parts as JSON does', async () => {
    await fc.assert(
      fc.asyncProperty(fc.jsonValue(), fc.constantFrom(0, 2), async (plain, indent) => {
        const json = JSON.stringify([plain, '$reeve'], undefined, indent);
        expect(formatValue(JSON.parse(json), indent)).toBe(json);
      }),
    );
  });

  test('shows a malformed tag as it is', () => {
    expect(formatValue({ $reeve: 'Map', value: [1] })).toBe('{"$reeve":"Map","value":[1]}');
  });
});
