import { expect, test } from '@jest/globals';
import { sortInboxItems, toInboxItem, toItemKey } from '../src/audit/inbox-items.ts';

const createPath = (sequence: string): string => toInboxItem('/inbox', Buffer.alloc(0)).path + sequence;

test("inbox items differ in name and key after ZooKeeper's counter has stopped", () => {
  const paths = ['2147483647', '2147483647', '-2147483647'].map(createPath);
  expect([new Set(paths).size, new Set(paths.map(toItemKey)).size]).toEqual([3, 3]);
});

test('inbox items and their keys sort by sequence number, with those that 1.3 has left', () => {
  const later = Array.from({ length: 20 }, (_, at) => createPath(String(at + 1).padStart(10, '0')));
  const paths = ['/inbox/s-0000000000', ...later];
  expect(sortInboxItems(paths.toReversed())).toEqual(paths);
  expect(paths.map(toItemKey).toSorted()).toEqual(paths.map(toItemKey));
});
