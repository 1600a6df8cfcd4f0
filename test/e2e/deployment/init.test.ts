import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

async function init(directory: string, hosts: string) {
  const made = new TestProcess(reeve('init', directory, '--hosts', hosts), {});
  const { code } = await made.exited;
  return { code, stderr: made.stderr };
}

test('reeve init writes one directory per machine, with secrets readable only by their owner', async () => {
  const directory = join(temporaryDirectory(), 'cluster');
  expect(await init(directory, 'alpha.example, 10.0.0.2\n::1')).toEqual({
    code: 0,
    stderr: expect.stringMatching(/^Backups go to .*\nThis cluster refuses large values.*--blobs.*--database.*\n$/),
  });
  expect(readdirSync(directory)).toEqual(expect.arrayContaining(['alpha.example', '10.0.0.2', '::1', 'operator.env']));
  expect(readFileSync(join(directory, '::1/zoo.cfg'), 'utf8')).toContain('server.3=[::1]:2888:3888');
  const open = [
    '10.0.0.2/tls.pem',
    '10.0.0.2/agent.pem',
    '10.0.0.2/jaas.conf',
    'ca-key.pem',
    'operator.env',
    '::1/operator.auth',
    'prometheus_config/metrics.token',
  ].filter((file) => (statSync(join(directory, file)).mode & 0o077) !== 0);
  expect(open).toEqual([]);
}, 60_000);

test('reeve init --update advises a restore with --restore, and otherwise a change of members', async () => {
  const directory = join(temporaryDirectory(), 'cluster');
  const update = async (...args: readonly string[]) => {
    const updated = new TestProcess(reeve('init', directory, '--update', ...args), {});
    expect(await updated.exited).toMatchObject({ code: 0 });
    return updated.stdout;
  };
  await init(directory, 'a,b,c');
  expect(await update('--hosts', 'a,b,d')).toContain('run "reeve cluster add"');
  expect(await update('--restore', '--hosts', 'x,y,z')).toBe(
    `Updated ${directory}. Copy the files to the new hosts, and restore the same backup on each before you start them.\n`,
  );
}, 60_000);

test.each([
  ['a non-empty directory', 'a,b,c', { code: 5, stderr: /empty/ }],
  ['a duplicate machine', 'a,b,a', { code: 2, stderr: /twice/ }],
  ['an invalid machine name', 'a,../b', { code: 2, stderr: /"\.\.\/b"/ }],
])(
  'reeve init rejects %s',
  async (_, hosts, { code, stderr }) => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, 'mine'), '');
    expect(await init(directory, hosts)).toEqual({ code, stderr: expect.stringMatching(stderr) });
    expect(readdirSync(directory)).toEqual(['mine']);
  },
  60_000,
);
