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

test.each([`/${'a'.repeat(126)}`, `/${'a'.repeat(127)}`, `/${'a'.repeat(300)}`, '/\u0161aaaaaa'])(
  'get() confuses no long or non-ASCII directory with another (%#)',
  (directory) => {
    const parents = new RecentParents();
    parents.note(`${directory}/x`, directory.length, 7);
    const isCached = directory.length === 127;
    expect(parents.get(`${directory}/y`, directory.length)).toBe(isCached ? 7 : 0);
    expect(parents.get('/aaaaaaa/y', 8)).toBe(0);
  },
);
