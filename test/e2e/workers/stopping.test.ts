import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { ignoreCodes } from '@reeve/base';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually, startFaultProxy, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

/** An error report, or a log line of level `error` or `fatal`. */
const FAILURE = /^reeve:|"level":[56]0/m;

/** Returns a process's descendants, without zombies. */
function startedBy(pid: number | undefined): readonly number[] {
  const { stdout } = spawnSync('ps', ['-o', 'pid=,stat=', '--ppid', `${pid}`], { encoding: 'utf8' });
  const found = stdout.split('\n').filter((line) => line !== '' && !line.includes('Z'));
  return found.map((line) => Number.parseInt(line, 10)).flatMap((child) => [child, ...startedBy(child)]);
}

const isAlive = (pid: number) => !/^(Z.*)?$/.test(spawnSync('ps', ['-o', 'stat=', '-p', `${pid}`]).stdout.toString());

function up(): TestProcess {
  const dataDir = join(temporaryDirectory(), 'data');
  return new TestProcess(
    reeve('up', '--no-history', '--port', '0', '--data-dir', dataDir, '--masters', '1', '--workers', '1'),
    {},
  );
}

describe.each([
  ['the coordinator starts', 1],
  ['masters and workers start', 3],
])('reeve up, while %s', (_, processes) => {
  const begin = async () => {
    const box = up();
    const all = () => {
      const started = startedBy(box.pid);
      return started.length < processes ? undefined : started;
    };
    return {
      box,
      started: await eventually(all, { what: 'the expected number of processes run', deadlineMs: 30_000 }),
    };
  };

  test('stops on Ctrl-C and leaves nothing behind', async () => {
    const { box, started } = await begin();

    process.kill(box.pid as number, 'SIGINT');
    expect(await box.exited).toEqual({ code: 0, signal: null });

    expect(box.stderr).not.toMatch(FAILURE);
    expect(started.filter(isAlive)).toEqual([]);
  });

  test('leaves no child process running when it is killed', async () => {
    const { box, started } = await begin();
    process.kill(box.pid as number, 'SIGKILL');
    await eventually(() => !started.some(isAlive), { what: 'all child processes exit', deadlineMs: 20_000 });
  });
});

test('reeve up logs no errors about starting processes when it is stopped right after start-up', async () => {
  const box = up();
  await box.line(/up at (\S+):/, 60_000);
  process.kill(box.pid as number, 'SIGINT');
  expect(await box.exited).toEqual({ code: 0, signal: null });
  expect(box.stderr).not.toMatch(FAILURE);
});

test('reeve up drains when every process is signalled (systemd) and signalled twice (npm)', async () => {
  const box = up();
  const [, connect = ''] = await box.line(/up at (\S+):/, 60_000);
  const running = join(temporaryDirectory(), 'running');
  const line = `trap '' TERM; : > '${running}'; sleep 1; echo finished`;
  const submit = new TestProcess(reeve('submit', '--connect', connect, '--wait', '--shell', line), {});
  await eventually(() => existsSync(running), { what: 'the command runs', deadlineMs: 20_000 });
  const all = [box.pid as number, ...startedBy(box.pid)];
  for (const pid of [...all, ...all]) {
    try {
      process.kill(pid, 'SIGTERM');
    } catch (error) {
      // A process that has nothing to drain may have exited already.
      ignoreCodes('ESRCH')(error);
    }
  }
  expect(await submit.exited).toMatchObject({ code: 0 });
  expect(submit.stdout).toBe('finished\n');
  expect(await box.exited).toEqual({ code: 0, signal: null });
});

test('a child of reeve up that is signalled alone stops and is restarted', async () => {
  const box = up();
  const [, connect = ''] = await box.line(/up at (\S+):/, 60_000);
  const masters = await startProcess(reeve('masters', '--connect', connect, '--json'));
  const [, pid] = await masters.line(/"pid":(\d+)/);
  process.kill(Number(pid), 'SIGTERM');
  await box.line(/master-1 restarted/);
});

test.each([['master'], ['worker', '--commands']])(
  'reeve %s stops on Ctrl-C while the coordinator is unreachable',
  async (...words) => {
    const silent = createServer((socket) => socket.on('error', () => {}));
    const asked = new Promise((resolve) => silent.once('connection', resolve));
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    atTestEnd(() => void silent.close());
    const { port } = silent.address() as { port: number };
    const command = new TestProcess(reeve(...words, '--connect', `127.0.0.1:${port}`), {});
    await asked;

    command.kill('SIGINT');
    // A command that waited for its connection attempt to fail would exit with 4.
    expect(await command.exited).toEqual({ code: 130, signal: null });
  },
);

test('reeve worker drains and leaves if it is stopped while it registers', async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  const proxy = await startFaultProxy(Number(cluster.connect.split(':').at(-1)));
  proxy.delay(100);
  const isListed = async () => (await cluster.reeve.workers()).some(({ workerId }) => workerId.startsWith('late-'));
  const worker = new TestProcess(reeve('worker', '--commands', '--name', 'late', '--connect', proxy.address), {});
  await eventually(isListed, { what: 'the coordinator has the registration', deadlineMs: 60_000 });

  worker.kill('SIGTERM');
  expect(await worker.exited).toEqual({ code: 0, signal: null });
  expect(await isListed()).toBe(false);
});

test('reeve worker takes no task if it is stopped just before it registers', async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  const task = await cluster.reeve.submitCommand(['sleep', '1'], { queue: 'stopped', once: true });
  const proxy = await startFaultProxy(Number(cluster.connect.split(':').at(-1)));
  proxy.delay(5);
  const worker = new TestProcess(reeve('worker', '--commands', '--queues', 'stopped', '--connect', proxy.address), {});
  await eventually(() => worker.stderr.includes('"to":"connected"'), { what: 'it connects', deadlineMs: 60_000 });

  worker.kill('SIGTERM');
  const { code } = await worker.exited;
  // If the signal was late, the worker has registered and drained.
  expect(worker.stderr.includes('worker_registered')).toBe(code === 0);
  expect((await task.describe()).state).toMatch(/^(waiting|succeeded)$/);
});
