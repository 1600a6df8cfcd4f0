import { expect, test } from '@jest/globals';
import { RecentParents } from '../src/store/recent-parents.ts';

test('get() finds a directory by the path of any child, until the directory is deleted', () => {
  const parents = new RecentParents();
  parents.note('/a/tasks/3f/x', 11, 7);
  expect(parents.get('/a/tasks/3f/other', 11)).toBe(7);
  // These paths share a slot.
  expect(parents.get('/b/tasks/3f/x', 11)).toBe(0);
  parents.forget('/b/tasks/3f', 8);
  expect(parents.get('/a/tasks/3f/x', 11)).toBe(7);
  parents.forget('/a/tasks/3f', 7);
  expect(parents.get('/a/tasks/3f/x', 11)).toBe(0);
});
