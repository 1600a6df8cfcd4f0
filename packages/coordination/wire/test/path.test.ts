import { describe, expect, test } from '@jest/globals';
import {
  baseName,
  childPath,
  parentPath,
  validateLastSegment,
  validatePath,
  validateSequentialPath,
} from '@reeve/wire';
import * as fc from 'fast-check';

describe('validatePath()', () => {
  test.each(['/', '/a', '/a/b.c', '/...', '/.a', '/a..', '/ä/日本', '/a b'])('%s is valid', (path) => {
    expect(validatePath(path)).toBeUndefined();
  });

  test.each([
    ['', 'must not be empty'],
    ['a', 'must start with /'],
    ['/a/', 'must not end with /'],
    ['//a', 'must not contain an empty segment (//)'],
    ['/a//b', 'must not contain an empty segment (//)'],
    ['/.', 'must not contain a relative segment (. or ..)'],
    ['/a/../b', 'must not contain a relative segment (. or ..)'],
    ['/a\u0000', 'contains an invalid character (U+0000 at index 2)'],
    ['/a\u007f', 'contains an invalid character (U+007f at index 2)'],
    ['/\ud800', 'contains an invalid character (U+d800 at index 1)'],
    ['/\uffff', 'contains an invalid character (U+ffff at index 1)'],
  ])('%j %s', (path, fault) => {
    expect(validatePath(path)).toBe(fault);
  });

  test('agrees with validateLastSegment() if the parent is valid', async () => {
    const name = fc.string({ unit: fc.constantFrom('a', '.', '\u0000', '\ud800', 'ä'), maxLength: 3 });
    const parent = fc.constantFrom('', '/', '/a', '/a/..b');
    await fc.assert(
      fc.property(parent, name, (above, below) => {
        const path = `${above}/${below}`;
        expect(validateLastSegment(path) === undefined).toBe(validatePath(path) === undefined);
      }),
    );
  });

  test('a sequential create may end with /', () => {
    expect(validateSequentialPath('/p/')).toBeUndefined();
    expect(validateSequentialPath('/p//')).toBe('must not contain an empty segment (//)');
  });
});

test('parentPath(), baseName() and childPath() are consistent', () => {
  for (const path of ['/a', '/a/b', '/a/b/c']) expect(childPath(parentPath(path), baseName(path))).toBe(path);
  expect(parentPath('/a')).toBe('/');
});
