import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as openSession } from '@reeve/client';
import { startReeve } from '@reeve/library/testing';
import { TaskChangesStore } from '@reeve/task-store';
import { decodeWorker, Layout, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { Member } from '../fleet.ts';

jest.setTimeout(90_000);

let it: TestConsole;
let servers: string;

beforeAll(async () => {
  const { connect, stop } = await startReeve();
  atTestEnd(stop);
  servers = connect;
  it = await startConsole(connect);
  const worker = new Member('worker', 'logging', ['--queues', 'logs', '--commands', '--connect', connect]);
  atTestEnd(() => worker.stop());
  worker.start();
  await worker.ready();
}, 90_000);

/** Submits a shell command that writes, waits for a file, and writes more. */
async function submit(before: string, after: string, more: object = {}) {
  const until = join(temporaryDirectory(), 'until');
  const line = `${before}; until [ -e ${until} ]; do sleep 0.1; done; ${after}`;
  const task = { argv: ['sh', '-c', line], queue: 'logs', ...more };
  const { taskId } = await it.ask<{ taskId: string }>('/tasks', task);
  return { taskId, goOn: () => writeFileSync(until, '') };
}

async function logOf(taskId: string, query = '') {
  const headers = { authorization: `Bearer ${it.key}` };
  const { status, headers: told, body } = await it.send(`/api/v1/tasks/${taskId}/logs?${query}`, { headers });
  const place = ['attempt', 'from', 'bytes', 'state'].map((name) => told[`x-log-${name}`]);
  return { status, place: place.join(' '), text: body };
}

const NUMBERS = Array.from({ length: 20_000 }, (_, at) => `${at + 1}\n`).join('');

describe('task logs', () => {
  test('can be followed across attempts and read by range from either end', async () => {
    const { taskId, goOn } = await submit('echo begins', 'seq 20000; exit $((2 - REEVE_ATTEMPT))', {
      retries: 1,
      backoffMs: 1,
    });
    await eventually(async () => (await logOf(taskId)).text === 'begins\n', { what: 'the log has its first line' });
    expect((await logOf(taskId)).place).toBe('1 0 7 running');
    // Once the response has begun, the first attempt is fixed, so the next one may start at any time.
    const headers = { authorization: `Bearer ${it.key}` };
    const followed = await fetch(`http://127.0.0.1:${it.port}/api/v1/tasks/${taskId}/logs?follow`, { headers });
    goOn();
    const whole = `begins\n${NUMBERS}`;
    expect(await followed.text()).toBe(whole + whole);
    expect(await logOf(taskId, 'attempt=1')).toEqual({ status: 200, place: `1 0 ${whole.length} over`, text: whole });
    expect(await logOf(taskId, 'from=-6')).toMatchObject({ text: '20000\n' });
    expect(await logOf(taskId, 'from=7&to=11')).toMatchObject({ text: '1\n2\n' });
    expect(await logOf(taskId, 'attempt=3')).toMatchObject({ status: 404 });
  });

  test('are refused by the worker to a replaced token, and once the task is deleted', async () => {
    const { taskId, goOn } = await submit('echo private', 'true');
    await eventually(async () => (await logOf(taskId)).text === 'private\n', { what: 'the log has its line' });
    const [client, layout] = [await openSession({ servers }), new Layout()];
    atTestEnd(() => client.close());
    const workerId = `${(await client.getChildren(layout.workers)).find((name) => name.startsWith('logging'))}`;
    const url = `${decodeWorker((await client.getData(layout.worker(workerId))).data).logs}/tasks/${taskId}/1?worker=${workerId}`;
    const ask = async (token: unknown) => (await fetch(url, { headers: { authorization: `Bearer ${token}` } })).status;
    const { data: first } = await client.getData('/reeve/fleet-token');
    await client.setData('/reeve/fleet-token', Buffer.from('second'));
    expect([await ask(first), await ask('second')]).toEqual([401, 200]);
    goOn();
    const remove = () => new TaskChangesStore(client, layout).remove([taskId as TaskId]);
    await eventually(async () => (await remove()).length === 1, { what: 'the task is deleted' });
    expect(await ask('second')).toBe(404);
  });

  test.each([0, 1])('of a command that exits with %i keep their order once its worker is gone', async (code) => {
    const worker = new Member('worker', `gone${code}`, ['--queues', 'gone', '--commands', '--connect', servers]);
    atTestEnd(() => worker.stop());
    worker.start();
    const { taskId, goOn } = await submit('echo first >&2', `echo second; exit ${code}`, { queue: 'gone', retries: 0 });
    await eventually(async () => (await logOf(taskId)).text === 'first\n', {
      what: 'it has begun',
      deadlineMs: 60_000,
    });
    goOn();
    await eventually(async () => (await logOf(taskId)).place.endsWith('over'), { what: 'it has finished' });
    await worker.stop();
    expect((await logOf(taskId)).text).toBe('first\nsecond\n');
  });

  const tested = browserPath === undefined ? test.skip : test;

  tested('is on the page of the task: its end first, what comes, and what stood before', async () => {
    const { taskId, goOn } = await submit("seq 20000; printf '\\033[31m<b>red</b>\\007\\n'", 'echo done');
    // A page that opens earlier follows the log from its first line.
    await eventually(async () => (await logOf(taskId, 'from=-100')).text.includes('red'), { what: 'the log is long' });
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(it.link.replace('/#', `/tasks/${taskId}#`));
    const log = page.locator('pre.log');
    await log.locator('.red', { hasText: '<b>red</b>\\u0007' }).waitFor();
    expect(await log.locator('b').count()).toBe(0);
    const lines = async () => ((await log.textContent()) ?? '').trimEnd().split('\n');
    expect((await lines()).length).toBeLessThan(12_000);
    // A poll is in flight while the earlier output arrives.
    const resumePoll = await new Promise<() => Promise<void>>((resolve) => {
      void page.route(/\/logs\?/, (route) => resolve(() => route.continue()), { times: 1 });
    });
    await page.getByRole('button', { name: /^Load earlier/ }).click();
    await eventually(async () => (await lines())[0] === '1', { what: 'the beginning is shown' });
    goOn();
    await resumePoll();
    await eventually(async () => (await lines()).at(-1) === 'done', { what: 'the page shows the new lines' });
    expect((await lines()).length).toBe(20_002);
  });
});
