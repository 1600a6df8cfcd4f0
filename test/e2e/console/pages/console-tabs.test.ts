import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually, fourLetterWord } from '@reeve/testkit';
import { browserPath, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { Member } from '../../fleet.ts';

jest.setTimeout(90_000);

const BACKGROUND_REFRESH = 'max-age=2';
const TABS = 20;
const ROUNDS = 15;

let it: TestConsole;
let port: number;
/** A running task that has written output. */
let taskId: string;

beforeAll(async () => {
  const { connect, stop } = await startReeve();
  atTestEnd(stop);
  port = Number(connect.split(':')[1]);
  it = await startConsole(connect);
  const worker = new Member('worker', 'busy', ['--queues', 'long', '--commands', '--connect', connect]);
  atTestEnd(() => worker.stop());
  worker.start();
  await worker.ready();
  taskId = await submit({ argv: ['sh', '-c', 'echo secret; exec sleep 600'], queue: 'long' });
  atTestEnd(() => it.ask(`/tasks/${taskId}/cancel`, {}).then(() => undefined));
  await eventually(async () => (await refresh(`/tasks/${taskId}/logs`)).body === 'secret\n', {
    what: 'the task has written output',
  });
}, 90_000);

async function submit(task: object): Promise<string> {
  return (await it.ask<{ taskId: string }>('/tasks', task)).taskId;
}

/** Sends a background refresh, as an open page does. */
function refresh(path: string, key = it.key) {
  return it.send(`/api/v1${path}`, {
    headers: { authorization: `Bearer ${key}`, 'cache-control': BACKGROUND_REFRESH },
  });
}

async function requestsSoFar(): Promise<number> {
  return Number(/^Received: (\d+)/m.exec(await fourLetterWord(port, 'srvr'))?.[1]);
}

describe('background refreshes', () => {
  test.each(['/tasks/ID', '/tasks/ID/logs', '/audit', '/rates', '/weights'])(
    'of %s share coordinator reads',
    async (path) => {
      const before = await requestsSoFar();
      for (let round = 0; round < ROUNDS; round += 1) {
        const answers = await Promise.all(Array.from({ length: TABS }, () => refresh(path.replace('ID', taskId))));
        expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([200]));
      }
      // Masters and workers send requests too. Without sharing, each response would need at least one.
      expect((await requestsSoFar()) - before).toBeLessThan(TABS * ROUNDS);
    },
  );

  test('apply the rights of each caller to shared data', async () => {
    const keyOf = async (token: object) => (await it.ask<{ key: string }>('/tokens', token)).key;
    const blind = await keyOf({ name: 'blind', may: ['read'] });
    const elsewhere = await keyOf({ name: 'elsewhere', may: ['read', 'payloads'], queues: ['mail'] });
    const answers = await Promise.all(
      [it.key, blind, elsewhere, it.key].map((key) => refresh(`/tasks/${taskId}`, key)),
    );
    expect(answers.map(({ status, body }) => [status, body.includes('secret')])).toEqual([
      [200, true],
      [200, false],
      [403, false],
      [200, true],
    ]);
  });

  test.each([
    [{ do: 'cancel' }, 'state=cancelled', { state: 'cancelled' }],
    [{ do: 'move', to: 'there' }, 'queue=there', { spec: { queue: 'there' } }],
  ])('reflect an observed change immediately: %j', async (change, filter, expected) => {
    const handler = `to-${change.do}`;
    const path = `/tasks/${await submit({ handler, queue: 'nowhere' })}`;
    const seen = (words: string) =>
      eventually(async () => (await it.ask<{ tasks: number }>(`/tasks/groups?${words}`)).tasks === 1, { what: words });
    await seen(`handler=${handler}`);
    expect(JSON.parse((await refresh(path)).body)).toMatchObject({ state: 'waiting', spec: { queue: 'nowhere' } });
    const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ ...change, filter: { handler } });
    await it.send('/api/v1/tasks/change', { method: 'POST', headers, body });
    await seen(filter);
    expect(JSON.parse((await refresh(path)).body)).toMatchObject(expected);
  });
});

const tested = browserPath === undefined ? test.skip : test;

tested('the task page sends a fresh read first and background refreshes afterwards', async () => {
  const page = await (await startBrowser()).newPage();
  const asked = { task: [] as string[], log: [] as string[] };
  page.on('request', (request) => {
    const { pathname } = new URL(request.url());
    const how = request.headers()['cache-control'] ?? 'now';
    if (pathname === `/api/v1/tasks/${taskId}`) asked.task.push(how);
    if (pathname === `/api/v1/tasks/${taskId}/logs`) asked.log.push(how);
  });
  await page.goto(it.link.replace('/#', `/tasks/${taskId}#`));
  await eventually(() => asked.task.length >= 3 && asked.log.length >= 3, {
    what: 'the page has refreshed twice',
    deadlineMs: 60_000,
  });
  const expected = ['now', BACKGROUND_REFRESH, BACKGROUND_REFRESH];
  expect([asked.task.slice(0, 3), asked.log.slice(0, 3)]).toEqual([expected, expected]);
});
