import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { makeTemporaryDirectory } from '../src/temporary-directory.ts';

const usable = temporaryDirectory();
const missing = join(usable, 'missing');

test('makeTemporaryDirectory() uses the first writable parent', () => {
  const made = makeTemporaryDirectory('try-', [missing, usable]);
  expect(made).toMatch(new RegExp(`^${usable}/try-`));
  expect(existsSync(made)).toBe(true);
});

test('makeTemporaryDirectory() names each failed parent and the fix', () => {
  const message = `Cannot create a temporary file in ${missing} (ENOENT) or /dev/null (ENOTDIR). Set TMPDIR to a writable directory.`;
  const make = () => makeTemporaryDirectory('try-', [missing, '/dev/null']);
  expect(make).toThrow(expect.objectContaining({ code: 'no_temporary_directory', message }));
});
