import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { makeDataDirectory } from '../src/processes/make-data-directory.ts';

test.each([
  ['repairs a data directory', [], []],
  ["leaves a project's own files readable, for --run-as", ['package.json'], ['.', '.gitignore', 'package.json']],
])('makeDataDirectory() %s', (_, others, open) => {
  const directory = temporaryDirectory();
  mkdirSync(join(directory, 'agent'));
  const files = ['.gitignore', 'log.1', 'agent/agent.json', ...others];
  for (const name of files) writeFileSync(join(directory, name), '');
  const names = ['.', 'agent', ...files];
  for (const name of names) chmodSync(join(directory, name), 0o755);
  makeDataDirectory(directory);
  expect(names.filter((name) => statSync(join(directory, name)).mode & 0o077)).toEqual(open);
});
