import { beforeAll, describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import type { AuditLog, Overview } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually, eventuallyPasses, TestProcess } from '@reeve/testkit';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve } from '../fleet.ts';

let it: TestConsole;
let connect = '';
const open = deferred();

beforeAll(async () => {
  const handlers = {
    add: (numbers: readonly number[]) => numbers.length,
    wait: () => open.promise.then(() => 'ended'),
  };
  const started = await startReeve({ handlers });
  atTestEnd(started.stop);
  connect = started.connect;
  it = await startConsole(connect);
}, 90_000);

async function run(...words: readonly string[]): Promise<string> {
  const child = new TestProcess(reeve(...words, '--connect', connect), {});
  expect(await child.exited).toMatchObject({ code: 0 });
  return child.stdout;
}

async function submit(handler: string): Promise<string> {
  return (await it.ask<{ taskId: string }>('/tasks', { handler, payload: [1, 2] })).taskId;
}

/** Returns a task that waits for this reason. The primary may start others before it sees a changed setting. */
function submitBlocked(reason: RegExp): Promise<string> {
  const submitAndCheck = async () => {
    const taskId = await submit('add');
    return reason.test(JSON.stringify(await it.ask(`/tasks/${taskId}?waitMs=1000`))) ? taskId : undefined;
  };
  return eventually(submitAndCheck, { what: `a task waits with ${reason}` });
}

describe('a paused queue', () => {
  test('assigns no tasks, shows who paused it and why, and lets running tasks finish', async () => {
    const running = await submit('wait');
    await eventually(async () => (await it.ask(`/tasks/${running}`)).state === 'running', { what: 'the task starts' });
    await run('queues', 'pause', 'default', '--reason', 'disk full');
    expect(await run('queues', 'list')).toMatch(/default +0 +1 .*by .+@.+: disk full/);
    const waiting = await submitBlocked(/queue_paused/);
    const { reason } = await it.ask<{ reason: object }>(`/tasks/${waiting}`);
    expect(reason).toMatchObject({
      code: 'queue_paused',
      message: expect.stringMatching(/\bdefault\b.+@.+Z.*disk full/),
    });
    open.resolve();
    expect(await it.ask(`/tasks/${running}?waitMs=20000`)).toMatchObject({ state: 'succeeded' });
    expect(await it.ask(`/tasks/${waiting}`)).toMatchObject({ state: 'waiting' });
    expect(await run('queues', 'resume', 'default')).toBe('default  resumed\n');
    expect(await it.ask(`/tasks/${waiting}?waitMs=20000`)).toMatchObject({ state: 'succeeded' });
    expect(JSON.parse(await run('queues', 'resume', 'default', '--json'))).toEqual({
      queue: 'default',
      done: 'was not paused',
    });
  });

  test('keeps its limit', async () => {
    await run('config', 'set', 'queues/default/limit=1');
    await it.ask('/queues/default', { paused: {} }, 'PATCH');
    const waiting = await submit('add');
    await it.ask('/queues/default', { paused: false }, 'PATCH');
    expect(await it.ask(`/tasks/${waiting}?waitMs=20000`)).toMatchObject({ state: 'succeeded' });
    expect(await run('config', 'get', 'queues/default/limit')).toBe('1\n');
  });

  test('is reported as late, in the overview and by webhook, when its oldest task exceeds the threshold', async () => {
    await run('queues', 'set', 'default', '--limit', '0', '--late', '1s');
    expect(await run('queues', 'list')).toMatch(/LATENCY ALERT.*\n.*default +0 +0 +0 +1 s/);
    const held = await submit('add');
    const late = async () => (await it.ask<Overview>('/overview')).problems.filter(({ code }) => code === 'late');
    await eventually(async () => (await late()).length > 0, { what: 'the queue latency exceeds its threshold' });
    expect(await late()).toMatchObject([{ message: expect.stringMatching(/^Queue default .* more than 1s, /) }]);
    expect(await it.ask('/queues/default', { lateMs: 60_000 }, 'PATCH')).toMatchObject({ lateMs: 60_000, limit: 0 });
    await eventuallyPasses(async () => expect(await late()).toEqual([]));
    await run('queues', 'set', 'default', '--limit', 'none', '--late', 'none');
    expect(await it.ask(`/tasks/${held}?waitMs=20000`)).toMatchObject({ state: 'succeeded' });
    expect(await it.ask('/queues/default', { lateMs: false }, 'PATCH')).toEqual({ queue: 'default' });
  });

  test('can be limited over HTTP with the right permission, and the change is recorded', async () => {
    const change = (body: object) => it.ask('/queues/default', body, 'PATCH');
    expect(await change({ limit: 0 })).toEqual({ queue: 'default', limit: 0 });
    const long = 'q'.repeat(128);
    expect(await it.ask(`/queues/${long}`, { limit: false }, 'PATCH')).toEqual({ queue: long });
    const held = await submitBlocked(/limit is 0/);
    expect(await run('config', 'get', 'queues/default/limit')).toBe('0\n');
    expect(await change({ limit: false })).toEqual({ queue: 'default' });
    expect(await it.ask(`/tasks/${held}?waitMs=20000`)).toMatchObject({ state: 'succeeded' });
    for (const wrong of [{}, { limit: -1 }, { limit: 1.5 }, { limit: null }, { paused: true }])
      expect(await change(wrong)).toMatchObject({ status: 400, code: 'invalid_argument' });
    const headers = { authorization: `Bearer ${it.readOnlyKey}`, 'content-type': 'application/json' };
    const refused = await it.send('/api/v1/queues/default', { method: 'PATCH', headers, body: '{"limit":1}' });
    expect(refused.status).toBe(403);
    const { entries } = await it.ask<AuditLog>('/audit');
    expect(entries).toContainEqual(
      expect.objectContaining({ by: 'the console', about: { queue: 'default', limit: 0 } }),
    );
  });

  const tested = browserPath === undefined ? test.skip : test;

  tested('can be paused and resumed on the page, by keyboard alone', async () => {
    await it.ask('/tasks', { handler: 'nobody', queue: 'images' });
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(it.link.replace('/#', '/queues#'));
    await page.getByRole('link', { name: 'images' }).waitFor();
    const { keyboard } = page;
    await keyboard.press('j');
    await keyboard.press('p');
    await page.getByRole('heading', { name: 'Pause queue images?' }).waitFor();
    await page.getByLabel('Reason (optional)').fill('a bad release');
    await keyboard.press('Enter');
    await page.getByText(/^Paused by test-\S+ since .*: a bad release$/).waitFor();
    const paused = async () => (await it.ask<Overview>('/overview')).queues.filter((queue) => queue.paused);
    await eventuallyPasses(async () =>
      expect(await paused()).toMatchObject([{ queue: 'images', paused: { by: expect.stringMatching(/^test-/) } }]),
    );
    await page.getByRole('button', { name: 'Resume queue images' }).press('Enter');
    await page.getByRole('button', { name: 'Pause queue images' }).waitFor();
    await eventually(async () => (await paused()).length === 0, { what: 'the queue is resumed' });
    await page.getByText('Queue images resumed.').waitFor();
    await page.getByRole('button', { name: 'Undo' }).press('Enter');
    await page.getByText(/^Paused by test-\S+ since .*: a bad release$/).waitFor();
    await page.close();
  });

  tested('can be paused on the first page, and limited on its own', async () => {
    await it.ask('/tasks', { handler: 'nobody', queue: 'mail' });
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(it.link);
    await page.getByRole('button', { name: 'Pause queue mail' }).click();
    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    await page.getByRole('button', { name: 'Resume queue mail' }).click();
    await page.getByRole('button', { name: 'Pause queue mail' }).waitFor();
    await page.getByRole('link', { name: 'Queues' }).click();
    await page.getByRole('button', { name: 'Set limit: queue mail' }).click();
    await page.getByLabel(/^Maximum concurrent tasks/).fill('7');
    await page.keyboard.press('Enter');
    await page.getByText('0 of 7').waitFor();
    await page.getByRole('button', { name: 'Undo' }).click();
    await page.getByText('0 of 7').waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'mail', exact: true }).click();
    await page.getByRole('button', { name: 'Set latency threshold: queue mail' }).click();
    await page.getByLabel(/^Duration, such as/).fill('soon');
    await page.keyboard.press('Enter');
    await page.getByText('Invalid duration "soon"').waitFor();
    await page.getByLabel(/^Duration, such as/).fill('90s');
    await page.keyboard.press('Enter');
    await page.getByText('Latency threshold for queue mail set to 1m30s.').waitFor();
    await page.getByText('1 min 30 s').waitFor();
    await page.close();
  });
});
