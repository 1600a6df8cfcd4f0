import { globSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';

const SOURCES = new URL('../src/', import.meta.url);

function findFiles(pattern: RegExp): readonly string[] {
  const files = globSync('**/*.{ts,tsx}', { cwd: SOURCES }).sort();
  return files.filter((file) => pattern.test(readFileSync(new URL(file, SOURCES), 'utf8')));
}

test('only useAction() writes, apart from signing in and out', () => {
  expect(findFiles(/\bfetch\(|XMLHttpRequest|sendBeacon|method="post"/i)).toEqual(['data/api.ts']);
  expect(findFiles(/\bsendWrite\b/)).toEqual(['components/actions/use-action.ts', 'data/api.ts', 'data/session.ts']);
});

test('only data/changes.ts defines a change', () => {
  expect(findFiles(/\bas Change\b/)).toEqual(['data/changes.ts']);
});
