import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as connectClient } from '@reeve/client';
import type { Overview, TaskPage } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { connect, type Reeve } from '@reeve/sdk';
import {
  atTestEnd,
  type Engine,
  eventually,
  freePort,
  startProcess,
  startReeveCoordinator,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve as command, Member } from '../fleet.ts';
import { isSigned, type Received, startReceiver } from './webhook-receiver.ts';

jest.setTimeout(90_000);

// biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
const REPLACING = { key: 'a', then: 'replace' } as const;

let engine: Engine;
let reeve: Reeve;
let masters: readonly Member[];
let worker: Member;
let console: TestConsole;

async function run(...words: readonly string[]): Promise<string> {
  const called = new TestProcess(command(...words), { env: { REEVE_CONNECT: engine.address } });
  expect({ ...(await called.exited), said: called.stderr }).toMatchObject({ code: 0 });
  return called.stdout.trim();
}

function member(role: 'master' | 'worker', name: string, ...words: readonly string[]): Member {
  const one = new Member(role, name, ['--connect', engine.address, '--session-timeout', '2s', ...words]);
  atTestEnd(() => one.stop());
  one.start();
  return one;
}

beforeAll(async () => {
  engine = await startReeveCoordinator({ tickMs: 200 });
  masters = [member('master', 'm0'), member('master', 'm1')];
  worker = member('worker', 'w0', '--commands', '--slots', '20');
  await Promise.all([...masters, worker].map((one) => one.ready()));
  reeve = await connect({ connect: engine.address });
  atTestEnd(() => reeve.close());
  console = await startConsole(engine.address, { notifyTo: ['127.0.0.1'] });
}, 90_000);

function typesOf(received: readonly Received[]): readonly string[] {
  return received.map(({ event }) => `${event.data.taskId} ${event.type}`).toSorted();
}

describe('the webhook of a task', () => {
  test('receives a signed message for every kind of outcome', async () => {
    const { url, received } = await startReceiver();
    const notify = `${url}/hook?for=me`;
    const begun = join(temporaryDirectory(), 'begun');
    const [done, failed, cancelled, replaced, lost] = await Promise.all([
      reeve.submitCommand(['echo', 'hello'], { notify }),
      reeve.submitCommand(['false'], { notify }),
      reeve.submitCommand(['true'], { notify, queue: 'nobody' }),
      reeve.submitCommand(['true'], { notify, queue: 'nobody', unique: REPLACING }),
      reeve.submitCommand(['sh', '-c', `touch ${begun}; exec sleep 60`], { notify, repeat: 'once' }),
    ]);
    await cancelled?.cancel({ by: 'ada', reason: 'nobody needs it' });
    await reeve.submitCommand(['true'], { queue: 'nobody', unique: REPLACING });
    // A task counts as running once assigned, but is lost only if it has started.
    await eventually(() => existsSync(begun), { what: 'the long task starts' });
    await worker.kill();
    worker.start();
    const expected = [
      `${done?.taskId} task.succeeded`,
      `${failed?.taskId} task.failed`,
      `${cancelled?.taskId} task.cancelled`,
      `${replaced?.taskId} task.cancelled`,
      `${lost?.taskId} task.lost`,
    ];
    await eventually(() => received.length >= expected.length, { what: 'all webhooks arrive', deadlineMs: 40_000 });
    expect(typesOf(received)).toEqual(expected.toSorted());
    const secret = await run('notify', 'secret', new URL('/hook', url).href);
    const otherSecret = await reeve.webhooks.secret(new URL('/other', url).href);
    expect(received.filter((message) => isSigned(message, otherSecret))).toEqual([]);
    expect(secret).toMatch(/^whsec_/);
    expect(received.filter((message) => !isSigned(message, secret))).toEqual([]);
    const first = received.find(({ event }) => event.data.taskId === done?.taskId);
    expect(first).toMatchObject({
      path: '/hook?for=me',
      event: { text: 'echo succeeded', data: { outcome: 'succeeded', command: 'echo', result: { stdout: 'hello\n' } } },
    });
  });

  test('is retried with the same message id, and called again after the task is retried', async () => {
    const answers = [500, 302, 200, 200];
    const { url, received } = await startReceiver(() => answers.shift() ?? 200);
    const id = await run('submit', '--notify', url, '--wait', '--json', '--', 'true');
    const { taskId } = JSON.parse(id) as { taskId: string };
    await eventually(() => received.length >= 3, { what: 'the third delivery arrives', deadlineMs: 60_000 });
    expect(new Set(received.map(({ headers }) => headers['webhook-id'])).size).toBe(1);
    expect(received.map(({ path }) => path)).toEqual(['/', '/', '/']);
    await run('tasks', 'retry', taskId);
    await eventually(() => received.length >= 4, { what: 'the webhook of the second run arrives' });
    expect(new Set(received.map(({ headers }) => headers['webhook-id'])).size).toBe(2);
  });

  test('gets escaped chat text, and no message until its Retry-After has passed', async () => {
    const { url, received } = await startReceiver(() => ({ status: 429, headers: { 'retry-after': '7200' } }));
    const postponed = async () => {
      const { tasks } = await console.ask<TaskPage>('/tasks?queue=reeve-notify&state=waiting');
      return tasks.filter(({ notBefore = 0 }) => notBefore > Date.now() + 3_600_000);
    };
    for (const count of [1, 2]) {
      await reeve.submitCommand(['<!channel>'], { notify: url });
      await eventually(async () => (await postponed()).length === count, {
        what: 'the deliveries are postponed',
        deadlineMs: 30_000,
      });
    }
    expect(received.map(({ body }) => JSON.parse(body).text)).toEqual([
      expect.stringMatching(/^&lt;!channel&gt; failed[^<]*$/),
    ]);
    for (const { taskId } of await postponed()) await reeve.task(taskId).cancel();
  });

  test('is called once for each of many tasks while primaries are killed', async () => {
    const { url, received } = await startReceiver();
    const count = 300;
    const handles = await reeve.submitAll(
      Array.from({ length: count }, () => ({ argv: ['true'], notify: url, retries: 3 })),
    );
    for (const master of [...masters, ...masters]) {
      await master.kill();
      master.start();
      await master.ready();
    }
    await eventually(() => new Set(received.map(({ event }) => event.data.taskId)).size === count, {
      what: 'all webhooks arrive',
      deadlineMs: 60_000,
    });
    expect(received.map(({ event }) => event.data.taskId).toSorted()).toEqual(
      handles.map(({ taskId }) => taskId).toSorted(),
    );
  });

  test('is not called at a private address missing from --notify-to', async () => {
    const { url, received } = await startReceiver(undefined, '127.0.0.2');
    await reeve.submitCommand(['true'], { notify: url });
    const refused = async () => {
      const { tasks } = await console.ask<TaskPage>('/tasks?queue=reeve-notify&state=failed');
      return tasks[0];
    };
    const task = await eventually(refused, { what: 'the task that tells it has failed' });
    const { status } = await console.ask<{ status: { error: { message: string } } }>(`/tasks/${task.taskId}`);
    expect(status.error.message).toContain('--notify-to 127.0.0.2');
    expect(received).toEqual([]);
  });

  test('can verify the signature as the documentation describes', async () => {
    const page = readFileSync(new URL('../../../docs/guides/webhooks.md', import.meta.url), 'utf8');
    const port = await freePort();
    const file = join(temporaryDirectory(), 'receiver.mjs');
    writeFileSync(file, (/```js\n([\s\S]+?)```/.exec(page)?.[1] ?? '').replace('8080', `${port}, '127.0.0.1'`));
    const url = `http://127.0.0.1:${port}`;
    const env = { REEVE_WEBHOOK_SECRET: await reeve.webhooks.secret(url) };
    const receiver = await startProcess([process.execPath, file], { env, ready: /listening/ });
    expect((await fetch(url, { method: 'POST', body: '{"text": "forged"}' })).status).toBe(401);
    await reeve.submitCommand(['true'], { notify: url });
    await eventually(() => receiver.stdout.includes('true succeeded'), { what: 'the receiver verifies the signature' });
    expect(receiver.stdout).not.toContain('forged');
  });

  test('must be a URL', async () => {
    const submit = (notify: string) => reeve.submitCommand(['true'], { notify });
    for (const notify of ['ops', 'ftp://example.com', 'https://me:secret@example.com'])
      await expect(submit(notify)).rejects.toMatchObject({ code: 'invalid_task' });
  });
});

test('a console caches the signing secret before its first notification', async () => {
  const own = await startReeve();
  atTestEnd(own.stop);
  await startConsole(own.connect, { notifyTo: ['127.0.0.1'] });
  const { url } = await startReceiver();
  await run('notify', 'add', 'ops', url, '--connect', own.connect);
  const client = await connectClient({ servers: own.connect });
  atTestEnd(() => client.close());
  const isRead = async () => (await client.exists('/reeve/notify/key')) !== undefined;
  await eventually(isRead, { what: 'the console reads the secret', deadlineMs: 20_000 });
});

test('a new problem is reported to a target by only one of several consoles', async () => {
  await startConsole(engine.address, { notifyTo: ['127.0.0.1'] });
  await reeve.submitCommand(['true'], { queue: 'forgotten' });
  const isShown = async () =>
    (await console.ask<Overview>('/overview')).problems.some(({ message }) => message.includes('forgotten'));
  await eventually(isShown, { what: 'the console reports the problem', deadlineMs: 20_000 });
  const { url, received } = await startReceiver();
  await run('notify', 'add', 'ops', url, '--when', 'problems');
  expect(await run('notify', 'list')).toContain(url);
  await eventually(() => received.length > 0, { what: 'the event arrives', deadlineMs: 20_000 });
  expect(received.map(({ event }) => event)).toMatchObject([{ type: 'problems.changed', data: { ended: [] } }]);
  expect(received[0]?.event.text).toContain('forgotten');
  await run('notify', 'remove', 'ops');
  expect(await run('notify', 'list')).toBe('');
});
