import { expect, test } from '@jest/globals';
import { WatchedAncestors } from '@reeve/wire';

function listAbove(watched: WatchedAncestors, path: string): readonly string[] {
  const next = watched.above(path);
  return next === undefined ? [] : [next, ...listAbove(watched, next)];
}

test('above() yields the ancestors that are as long as a watched path, nearest first', () => {
  const watched = new WatchedAncestors();
  for (const path of ['/', '/a/bb', '/a/cc']) watched.count(path, 1);
  expect(listAbove(watched, '/a/bb/c/d')).toEqual(['/a/bb', '/']);
  expect(listAbove(watched, '/a/bb')).toEqual(['/']);
  expect(listAbove(watched, '/a/bbb/c')).toEqual(['/']);
  expect(listAbove(watched, '/')).toEqual([]);
  watched.count('/', -1);
  watched.count('/a/cc', -1);
  expect(listAbove(watched, '/a/bb/c')).toEqual(['/a/bb']);
  watched.count('/a/bb', -1);
  expect(watched.isEmpty).toBe(true);
});
