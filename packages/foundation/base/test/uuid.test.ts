import { expect, test } from '@jest/globals';
import { v7 } from '../src/uuid.ts';

test('v7() returns increasing UUIDs that start with the time', () => {
  const before = Date.now();
  const ids = Array.from({ length: 5_000 }, v7);
  expect(ids.filter((id) => !/^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/.test(id))).toEqual([]);
  expect([...new Set(ids)].sort()).toEqual(ids);
  const timeMs = Number.parseInt(`${ids[0]}`.replace('-', '').slice(0, 12), 16);
  expect([timeMs >= before, timeMs <= Date.now()]).toEqual([true, true]);
});
