import { expect, test } from '@jest/globals';
import { toEntries } from '../src/changes.ts';

test('toEntries() keeps the values that it was called with', () => {
  const value = { hosts: ['a'] };
  const entries = toEntries({ set: { 'app/db': value } });
  value.hosts[0] = 'b';
  expect(entries).toEqual([{ key: 'app/db', value: { hosts: ['a'] } }]);
});
