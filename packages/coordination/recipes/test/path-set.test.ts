import { expect, test } from '@jest/globals';
import { PathSet } from '../src/mirrors/path-set.ts';

function pathSet(root: string, ...paths: string[]): PathSet {
  const made = new PathSet(root);
  for (const path of paths) made.add(path);
  return made;
}

test('PathSet adds each path once and counts the paths below the root', () => {
  const tree = pathSet('/t', '/t', '/t/a', '/t/a/x');
  expect(tree.add('/t/a')).toBe(false);
  expect(tree.add('/t/b')).toBe(true);
  expect([tree.has('/t'), tree.has('/t/a/x'), tree.has('/t/x'), tree.has('/other')]).toEqual([
    true,
    true,
    false,
    false,
  ]);
  expect([...tree.children('/t')]).toEqual(['a', 'b']);
  expect([...tree.children('/t/a/x')]).toEqual([]);
  expect(tree.size).toBe(3);
});

test('removing a path removes everything below it, children first', () => {
  const tree = pathSet('/t', '/t', '/t/a', '/t/a/x', '/t/a/x/1', '/t/a/y', '/t/b');
  expect(tree.remove('/t/a')).toEqual(['/t/a/x/1', '/t/a/x', '/t/a/y', '/t/a']);
  expect(tree.remove('/t/a')).toEqual([]);
  expect(tree.size).toBe(1);
  expect(tree.remove('/t')).toEqual(['/t/b', '/t']);
  expect([tree.has('/t'), tree.size]).toEqual([false, 0]);
});

test('PathSet supports / as its root', () => {
  const tree = pathSet('/', '/', '/a', '/a/b');
  expect([tree.has('/'), tree.has('/a'), tree.has('/a/b')]).toEqual([true, true, true]);
  expect([...tree.children('/')]).toEqual(['a']);
  expect(tree.remove('/')).toEqual(['/a/b', '/a', '/']);
});
