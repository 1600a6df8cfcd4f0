import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';

const program = fileURLToPath(new URL('../fixtures/stray-rejections.mjs', import.meta.url));
const codes = ['stream_invalid', 'step_failed'];

const run = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 30_000 });

test.each([
  ['none', 0],
  ['warn-with-error-code', 1],
])('the rejections of handlers fail their tasks, and the application keeps the mode %s', (mode, exitCode) => {
  const { status, stdout } = run(`--unhandled-rejections=${mode}`, program);
  expect([status, JSON.parse(stdout)]).toEqual([exitCode, { codes, heard: [] }]);
});

test("the application's listener gets its own rejection once, beside those of handlers", () => {
  const printed = JSON.parse(run(program, 'listen').stdout) as { codes: string[]; heard: string[] };
  expect([printed.codes, printed.heard.filter((message) => message === 'own')]).toEqual([codes, ['own']]);
});

test("the application's own rejection ends it by default", () => {
  expect(run(program)).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('RangeError: own') });
});
