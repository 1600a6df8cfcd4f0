import { describe, expect, test } from '@jest/globals';
import { checkKey, documentAt, keysOf } from '@reeve/configuration';

const VALUES = [
  ['a/b', 1],
  ['a/c/d', 'x'],
  ['ab', null],
] as const;

describe('documents', () => {
  test.each([
    ['', { a: { b: 1, c: { d: 'x' } }, ab: null }],
    ['a', { b: 1, c: { d: 'x' } }],
    ['a/c', { d: 'x' }],
    ['a/b', 1],
    ['ab', null],
    ['b', undefined],
  ])('documentAt() returns the document at "%s"', (path, document) => {
    expect(documentAt(VALUES, path)).toEqual(document);
  });

  test('documentAt() treats segments such as "constructor" as ordinary keys', () => {
    const document = documentAt([['a/constructor/prototype/harm', 1]], 'a');
    expect(Object.hasOwn(Object.prototype, 'harm')).toBe(false);
    expect(JSON.stringify(document)).toBe('{"constructor":{"prototype":{"harm":1}}}');
  });

  test('keysOf() flattens a document into keys', () => {
    expect(keysOf({ b: 1, c: { d: 'x' }, e: [{}] }, 'a')).toEqual([
      ['a/b', 1],
      ['a/c/d', 'x'],
      ['a/e', [{}]],
    ]);
  });
});

describe('checkKey()', () => {
  test.each(['', '/a', 'a/', 'a//b', 'a b', '..', 'a/./b', '__proto__/x', 'x:y', 'ä', 'a'.repeat(513)])(
    'rejects "%s"',
    (key) => {
      expect(() => checkKey(key)).toThrow(expect.objectContaining({ code: 'key_invalid' }));
    },
  );
});
