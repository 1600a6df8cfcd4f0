import { expect, test } from '@jest/globals';
import { fallBackOn, ignoreCodes } from '../src/index.ts';

const missing = Object.assign(new Error('missing'), { code: 'no_node' });

test('ignoreCodes() swallows only the listed codes', () => {
  expect(ignoreCodes('not_empty', 'no_node')(missing)).toBeUndefined();
  expect(() => ignoreCodes('node_exists')(missing)).toThrow(missing);
  expect(() => ignoreCodes('no_node')(new Error('uncoded'))).toThrow('uncoded');
});

test('fallBackOn() returns the fallback only for its code', () => {
  expect(fallBackOn('no_node', false)(missing)).toBe(false);
  expect(() => fallBackOn('node_exists', false)(missing)).toThrow(missing);
});
