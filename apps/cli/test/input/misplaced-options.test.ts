import { expect, test } from '@jest/globals';
import { buildProgram } from '../../src/build-program.ts';
import { findOwnOptions } from '../../src/misplaced-options.ts';

async function findOptions(line: string) {
  return findOwnOptions(await buildProgram(line.split(' '), { act: async () => {}, version: '1.2.3' }));
}

test.each([
  '--json status',
  'status --json',
  'submit add --json --wait',
  'submit --queue q add --json',
  'lock --json nightly -- curl http://example.com',
  'lock nightly --json curl http://example.com',
  'tasks get a b c --json',
  'config exec a b --json -- true',
  'worker --queues a b --json',
  'status --jsn --json',
  'znode get --json /a',
])('findOwnOptions() finds --json in "%s"', async (line) => expect((await findOptions(line)).has('--json')).toBe(true));

test.each([
  'lock nightly -- curl --json {}',
  'lock nightly curl --json {}',
  'submit curl --json {} http://example.com',
  'submit --shell --json',
  'submit add --queue --json',
  'config set a=b -m --json',
  'config set -- --json',
  'znode set /a -- --json',
])('findOwnOptions() ignores --json in "%s"', async (line) =>
  expect((await findOptions(line)).has('--json')).toBe(false),
);

test.each([
  ['status --log-level debug', 'debug'],
  ['status --log-level=debug', 'debug'],
  ['submit debug', undefined],
])('the log level of "%s" is %s', async (line, level) => {
  expect((await findOptions(line)).get('--log-level')).toBe(level);
});
