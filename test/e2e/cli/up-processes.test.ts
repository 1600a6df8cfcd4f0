import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { eventually, startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { parseFailure } from '../json-output.ts';
import { type CommandResult, handlers, type LocalCluster, run, startBox } from './local-cluster.ts';

/** Lists the command lines of the processes that `reeve up` started. */
async function listProcesses({
  connect,
  dataDir,
}: Pick<LocalCluster, 'connect' | 'dataDir'>): Promise<readonly string[]> {
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'args'], { maxBuffer: 16 * 1024 * 1024 });
  return stdout.split('\n').filter((line) => line.includes(dataDir) || line.includes(connect));
}

test('two instances of reeve up that start together each get a console port', async () => {
  const boxes = await Promise.all([startBox(), startBox()]);
  const links = () => boxes.flatMap(({ process }) => /Web console: (\S+)/.exec(process.stdout)?.[1] ?? []);
  await eventually(() => new Set(links()).size === boxes.length, { what: 'each prints its console URL' });
  await Promise.all(boxes.map(({ process }) => process.stop(20_000)));
}, 120_000);

describe('reeve up', () => {
  let cluster: LocalCluster;
  let ask: (...words: readonly string[]) => Promise<CommandResult>;

  beforeAll(async () => {
    cluster = await startBox('--handlers', handlers);
    ask = (...words) => run(words, { connect: cluster.connect });
  }, 90_000);

  test('rejects a second instance on its port or data directory', async () => {
    const port = cluster.connect.split(':')[1] ?? '';
    const samePort = await run([
      'coordinator',
      '--data-dir',
      join(temporaryDirectory(), 'data'),
      '--port',
      port,
      '--json',
    ]);
    expect(parseFailure(samePort)).toMatchObject({
      exitCode: 5,
      code: 'port_in_use',
      message: expect.stringContaining(`127.0.0.1:${port}`),
    });
    const sameData = await run(['up', '--data-dir', cluster.dataDir, '--port', '0']);
    expect(sameData).toMatchObject({ code: 5, stderr: expect.stringContaining(cluster.dataDir) });
  });

  test('restarts a killed process', async () => {
    const { stdout } = await ask('masters', '--json');
    const { pid } = JSON.parse(stdout) as { pid: number };
    process.kill(pid, 'SIGKILL');
    await cluster.process.line(/master-1 restarted/);
    await eventually(async () => (await ask('masters', '--json')).stdout.includes('"role":"primary"'), {
      what: 'a master is primary again',
      deadlineMs: 15_000,
    });
    expect(await ask('submit', 'add', '--payload', '{"a":2,"b":2}', '--wait')).toMatchObject({
      code: 0,
      stdout: '4\n',
    });
  });

  test('stops everything on Ctrl-C and leaves nothing behind', async () => {
    expect((await listProcesses(cluster)).length).toBeGreaterThan(3);
    cluster.process.kill('SIGINT');
    expect(await cluster.process.exited).toEqual({ code: 0, signal: null });
    expect(await listProcesses(cluster)).toEqual([]);
  });
});

describe('a killed reeve up', () => {
  test('leaves no child process running', async () => {
    const cluster = await startBox();
    cluster.process.kill('SIGKILL');
    await cluster.process.exited;
    await eventually(async () => (await listProcesses(cluster)).length === 0, {
      what: 'all processes end',
      deadlineMs: 15_000,
    });
  }, 90_000);
});

describe('the demo', () => {
  test('leaves no process or file behind when it is interrupted', async () => {
    const directory = temporaryDirectory();
    const demo = await startProcess(reeve('demo'), {
      env: { TMPDIR: directory },
      ready: /submitted \d+ tasks/,
      readyDeadlineMs: 60_000,
    });
    const connect = /ready at (\S+);/.exec(demo.stdout)?.[1] ?? '';
    demo.kill('SIGINT');
    expect(await demo.exited).toEqual({ code: 130, signal: null });
    // A worker that is killed while it creates its ledger leaves that directory behind.
    expect(readdirSync(directory).filter((name) => !name.startsWith('reeve-ledger-'))).toEqual([]);
    expect(await listProcesses({ connect, dataDir: directory })).toEqual([]);
  }, 90_000);
});
