import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { startFailure } from '../src/start-failure.ts';

const directory = temporaryDirectory();

function script(name: string, firstLine: string): string {
  writeFileSync(join(directory, name), `${firstLine}\ntrue\n`, { mode: 0o755 });
  return name;
}

script('lost', '#!/no/such/interpreter -x');
script('windows', '#!/bin/sh\r');
const env = { PATH: `/nowhere:${directory}` };

test('startFailure() omits the arguments that Node quotes', async () => {
  const file = 'curl -u me:hunter2'.repeat(300);
  const starts = [
    () => spawn('true', ['hunter2\0']),
    () => new Promise((_resolve, reject) => spawn(file).once('error', reject)),
  ];
  for (const start of starts) {
    const error = await Promise.resolve()
      .then(start)
      .catch((reason: unknown) => reason);
    expect(startFailure(error, { file, env })).not.toContain('hunter2');
  }
});

test.each([
  ['a directory', { file: '/bin/true', cwd: '/not/there', env }, 'its working directory /not/there does not exist'],
  ['a file as directory', { file: '/bin/true', cwd: join(directory, 'lost'), env }, 'is not a directory'],
  [
    'an interpreter',
    { file: `${directory}/lost`, env },
    '/lost exists, but its interpreter "/no/such/interpreter" does',
  ],
  ['an interpreter, found in PATH', { file: 'lost', env }, 'its interpreter "/no/such/interpreter" does not'],
  ['an interpreter, in the directory', { file: './lost', cwd: directory, env }, 'its interpreter'],
  ['a script from Windows', { file: 'windows', env }, 'Windows line endings'],
  ['a command', { file: 'no-such-command', env }, 'command not found (ENOENT)'],
])('startFailure() explains a problem with %s', async (_what, start, why) => {
  const { file, ...where } = start;
  // Some failures are thrown, and others are emitted.
  const starting = new Promise((_resolve, reject) => spawn(file, where).once('error', reject));
  const error = await starting.catch((reason: unknown) => reason);
  expect(startFailure(error, start)).toContain(why);
});
