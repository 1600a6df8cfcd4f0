import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

test('examples/ingest passes its type check and its own test', async () => {
  const cwd = temporaryDirectory();
  cpSync(join(ROOT, 'examples/ingest'), cwd, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/reeve'));
  symlinkSync(join(ROOT, 'node_modules/@types'), join(cwd, 'node_modules/@types'));
  const run = (...args: readonly string[]) =>
    promisify(execFile)(process.execPath, args, { cwd }).then(
      ({ stdout }) => stdout,
      (error: { stdout: string; stderr: string }) => error.stdout + error.stderr,
    );
  expect(await run(join(ROOT, 'node_modules/typescript/bin/tsc'))).toBe('');
  expect(await run('--test', 'test/ingest.test.ts')).toMatch(/pass 1\n.*fail 0\n/);
}, 200_000);
