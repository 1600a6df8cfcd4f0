import { readFileSync, writeFileSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from '@jest/globals';
import { type Client, connect as connectClient } from '@reeve/client';
import { connect, type Reeve, type TaskChange } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import {
  atTestEnd,
  type Engine,
  eventually,
  startReeveCoordinator,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';

const TEST_MS = 90_000;
const handlers = fileURLToPath(new URL('../fixtures/long-handlers.mjs', import.meta.url));

let coordinator: Engine;
let session: Reeve;
let client: Client;

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: 500 });
  await member('master', 'master').ready();
  session = await connect({ connect: coordinator.address });
  atTestEnd(() => session.close());
  client = await connectClient({ servers: coordinator.address });
  atTestEnd(() => client.close());
}, TEST_MS);

function member(role: 'master' | 'worker', name: string, ...more: readonly string[]): Member {
  const words = [
    ...more,
    '--connect',
    coordinator.address,
    ...(role === 'worker' ? ['--handlers', handlers, '--commands'] : []),
  ];
  const one = new Member(role, name, words);
  one.start();
  atTestEnd(() => one.stop());
  return one;
}

test(
  'a task resumes from its checkpoint after its worker is killed, and shows its progress',
  async () => {
    const first = member('worker', 'first');
    await first.ready();
    const directory = temporaryDirectory();
    const [log, until] = [join(directory, 'log'), join(directory, 'until')];
    const changes: TaskChange[] = [];
    const watching = new AbortController();
    const watched = (async () => {
      for await (const change of session.watch({ progress: true, signal: watching.signal })) changes.push(change);
    })();
    await eventually(() => changes.length > 0, { what: 'the watch is armed' });
    const task = await session.submit('index', { pages: 8, stopAt: 4, until, log });
    const isAtFour = async () => (await task.describe()).progress?.fraction === 0.5;
    await eventually(isAtFour, { what: 'the task reaches the fourth page', deadlineMs: 20_000 });
    const shown = new TestProcess(reeve('tasks', 'get', task.taskId, '--connect', coordinator.address), {});
    await shown.exited;
    expect(shown.stdout).toMatch(/state +running {2}attempt 1 on first-\w+, 50 %, page 4 of 8/);
    await first.kill();
    await member('worker', 'second').ready();
    writeFileSync(until, '');
    expect(await task.result({ timeoutMs: 60_000 })).toBe('indexed');
    expect(readFileSync(log, 'utf8')).toBe('attempt 1 begins at 0\nattempt 2 begins at 4\n');
    watching.abort();
    await watched;
    expect(changes).toContainEqual(
      expect.objectContaining({ kind: 'progress', taskId: task.taskId, fraction: 0.5, note: 'page 4 of 8' }),
    );
    const path = new Layout().checkpoint(task.taskId);
    const isTidy = async () => (await client.exists(path)) === undefined;
    await eventually(isTidy, { what: 'the primary has deleted the checkpoint', deadlineMs: 20_000 });
  },
  TEST_MS,
);

test(
  'a task records its attempts and who cancelled it',
  async () => {
    await member('worker', 'third').ready();
    const task = await session.submit('fail', { times: 2 }, { retries: 5, backoffMs: 1 });
    await task.result({ timeoutMs: 60_000 });
    expect((await task.describe()).attempts).toMatchObject([
      { attempt: 1, code: 'handler_failed', message: 'page 1 is missing', host: hostname() },
      { attempt: 2, code: 'handler_failed', message: 'page 2 is missing' },
      { attempt: 3, code: 'succeeded' },
    ]);
    const running = await session.submitCommand(['sleep', '1000']);
    await eventually(async () => (await running.describe()).state === 'running', {
      what: 'the task starts',
      deadlineMs: 20_000,
    });
    const waiting = await session.submit('fail', { times: 0 }, { delayMs: 3_600_000 });
    const ids = [running.taskId, waiting.taskId];
    const words = ['tasks', 'cancel', ...ids, '--reason', 'disk full', '--connect', coordinator.address];
    expect(await new TestProcess(reeve(...words), {}).exited).toMatchObject({ code: 0 });
    const cancellation = { by: `${userInfo().username}@${hostname()}`, reason: 'disk full' };
    for (const one of [running, waiting]) {
      const status = await one.finished({ timeoutMs: 60_000 });
      expect(status).toMatchObject({ outcome: 'cancelled', cancellation });
      expect(status.error?.message).toMatch(/ by .+@.+: disk full$/);
    }
  },
  TEST_MS,
);

test(
  'the logs of finished attempts can be read',
  async () => {
    await member('worker', 'fourth').ready();
    const spoken = await session.submit('speak', { fails: false });
    const failed = await session.submit('speak', { fails: true });
    const command = await session.submitCommand(['sh', '-c', 'echo out; echo err >&2']);
    for (const task of [spoken, failed, command]) await task.finished({ timeoutMs: 60_000 });
    expect(await logsOf(spoken.taskId)).toBe('printed\nlogged 1\n');
    expect(await logsOf(failed.taskId)).toBe('printed\nlogged 1\n');
    // The lines arrive through two pipes, in any order.
    expect((await logsOf(command.taskId)).split('\n').toSorted()).toEqual(['', 'err', 'out']);
  },
  TEST_MS,
);

test(
  "a task's log streams across attempts, and is complete while its worker is running",
  async () => {
    const worker = member('worker', 'fifth', '--queues', 'logs');
    await worker.ready();
    const until = join(temporaryDirectory(), 'until');
    const line = `echo "attempt $REEVE_ATTEMPT"; until [ -e ${until} ]; do sleep 0.1; done; seq 20000; exit $((2 - REEVE_ATTEMPT))`;
    const options = { queue: 'logs', retries: 1, backoffMs: 1 };
    const task = await session.submitCommand(['sh', '-c', line], options);
    const words = ['tasks', 'logs', task.taskId, '--follow', '--connect', coordinator.address];
    const follower = new TestProcess(reeve(...words), {});
    await eventually(() => follower.stdout === 'attempt 1\n', {
      what: 'the command prints the first line',
      deadlineMs: 20_000,
    });
    expect(await logsOf(task.taskId)).toBe('attempt 1\n');
    writeFileSync(until, '');
    expect(await follower.exited).toMatchObject({ code: 0 });
    const numbers = Array.from({ length: 20_000 }, (_, n) => `${n + 1}\n`).join('');
    expect(follower.stdout).toBe(`attempt 1\n${numbers}attempt 2\n${numbers}`);
    expect(await logsOf(task.taskId)).toBe(`attempt 2\n${numbers}`);
    expect(await logsOf(task.taskId, '--attempt', '1')).toBe(`attempt 1\n${numbers}`);
    await worker.stop();
    expect(await logsOf(task.taskId)).toBe(`attempt 2\n${numbers}`);
    expect(await logsOf(task.taskId, '--attempt', '1')).toBe('');
  },
  TEST_MS,
);

async function logsOf(taskId: string, ...words: readonly string[]): Promise<string> {
  const logs = new TestProcess(reeve('tasks', 'logs', taskId, ...words, '--connect', coordinator.address), {});
  expect(await logs.exited).toMatchObject({ code: 0 });
  return logs.stdout;
}
