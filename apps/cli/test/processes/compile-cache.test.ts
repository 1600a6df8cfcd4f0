import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { cacheCompiledCode } from '../../src/processes/compile-cache.ts';

afterEach(() => void jest.restoreAllMocks());

test('cacheCompiledCode() leaves the installation of another user alone', () => {
  const directory = temporaryDirectory();
  jest.spyOn(process as { geteuid(): number }, 'geteuid').mockReturnValue(54_321);
  cacheCompiledCode(directory);
  expect(readdirSync(directory)).toEqual([]);
});

test('cacheCompiledCode() does without a cache that it cannot create', () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, '.cache'), '');
  expect(() => cacheCompiledCode(directory)).not.toThrow();
});
