import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as connectClient } from '@reeve/client';
import type { AuditLog } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { durableHandler, handler, type RunContext, type TaskId } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { toCause } from '@reeve/task-index';
import { TaskChangesStore } from '@reeve/task-store';
import { MASK } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, TestProcess } from '@reeve/testkit';
import { browserPath, openPage, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve as command } from '../fleet.ts';
import { expectFlawless } from '../page-assertions.ts';
import { charge, createKey, findLeaks, listGetRequests, SECRET, startWorker, toOrder } from './sensitive-stage.ts';

jest.setTimeout(120_000);

let cluster: TestReeve;
let web: TestConsole;
let viewer: Awaited<ReturnType<typeof createKey>>;
/** They were archived before any worker declared a path. */
let archived: readonly TaskId[];

async function run(...words: readonly string[]) {
  const process = new TestProcess(command(...words, '--connect', cluster.connect), {});
  return { code: (await process.exited).code, said: process.stdout + process.stderr };
}

beforeAll(async () => {
  cluster = await startReeve({ history: true });
  atTestEnd(cluster.stop);
  const { reeve, connect } = cluster;
  const before = await startWorker(connect, { charge: charge.run });
  const large = { filler: 'x'.repeat(400_000) };
  const orders = [{}, { fails: true }, large, { ...large, fails: true }].map((more) => toOrder('old', more));
  const tasks = await reeve.submitAll(orders.map((payload) => ({ handler: 'charge', payload })));
  await Promise.all(tasks.map((task) => task.finished()));
  archived = tasks.map(({ taskId }) => taskId);
  const { connection, layout, history } = getSession(reeve);
  await eventually(async () => (await history.get(archived)).size === archived.length, { what: 'they are archived' });
  await connection.run((session) => new TaskChangesStore(session, layout).remove(archived));
  await before.stop();
  await startWorker(connect);
  web = await startConsole(connect);
  viewer = await createKey(web, 'viewer', ['read', 'payloads', 'submit', 'operate']);
}, 120_000);

describe('sensitive values', () => {
  test('of archived tasks and of blobs leave through no GET route', async () => {
    expect(await findLeaks(viewer.call, listGetRequests(archived, 'charge'))).toEqual([]);
    const { spec, status } = await viewer.read(`/tasks/${archived[3]}`);
    expect(spec.work.payloadBlob).toMatchObject({ sha256: MASK, preview: MASK });
    expect(status.error.message).toBe(MASK);
    expect((await viewer.read(`/tasks/${archived[2]}/value?masked=true`)).value).toMatchObject({
      card: MASK,
      order: 'old',
    });
  });

  test('give a search of history the same answer for a right and a wrong guess', async () => {
    const ask = async (filter: Record<string, string>) => {
      const query = new URLSearchParams(filter);
      const { upTo: _, ...deletion } = await viewer.read('/tasks/change', { do: 'delete', filter, dryRun: true });
      return [
        await viewer.read(`/tasks?limit=1&${query}`),
        await viewer.read(`/tasks/counts?archived&${query}`),
        deletion,
      ];
    };
    const wrong = await ask({ text: 'nothing' });
    expect(await ask({ text: SECRET })).toEqual(wrong);
    expect(await ask({ cause: toCause({ code: 'handler_failed', message: `declined card-${SECRET}` }).id })).toEqual(
      wrong,
    );
    for (const filter of [{ text: 'old' }, { cause: 'code:handler_failed' }])
      expect(await ask(filter)).toMatchObject([{ next: expect.any(String) }, { tasks: 2 }, { tasks: 2 }]);
    expect((await cluster.reeve.list({ text: SECRET })).tasks).toHaveLength(2);
  });

  test('stay masked in the retry of an archived task, which runs with the real ones', async () => {
    const { newTaskId } = await viewer.read(`/tasks/${archived[1]}/retry`, {});
    expect((await cluster.reeve.task(newTaskId).finished()).error?.message).toBe(`declined card-${SECRET}`);
    expect(await findLeaks(viewer.call, listGetRequests([newTaskId], 'charge'))).toEqual([]);
    const filter = { cause: 'code:handler_failed' };
    await eventuallyPasses(async () =>
      expect((await viewer.read('/tasks/counts?cause=code:handler_failed')).tasks).toBe(1),
    );
    expect((await viewer.call('/tasks/change', { do: 'retry', filter })).body).toContain('"done":1');
  });

  (browserPath === undefined ? test.skip : test)('are shown by the run page only after a click on Reveal', async () => {
    const task = await cluster.reeve.submit('charge', toOrder('page'));
    await task.finished();
    const browser = await startBrowser();
    const open = (link: string) =>
      openPage(browser, link.replace('/#', `/tasks/${task.taskId}#`), { onError: () => {} });
    const listEntries = async () => (await web.ask<AuditLog>(`/audit?object=${task.taskId}`)).entries;
    const countReveals = async () => (await listEntries()).reduce((sum, { times }) => sum + times, 0);
    const refusals = () => web.ask('/audit?outcome=refused');
    const before = await refusals();
    await open(`${new URL(web.link).origin}/#`);
    const page = await open(web.link);
    await page.getByText('This log may quote sensitive values').waitFor();
    await expectFlawless(page);
    expect(await page.content()).not.toContain(SECRET);
    expect(await countReveals()).toBe(0);
    await page.getByRole('button', { name: 'Reveal' }).first().click();
    await page.getByText(`'card-${SECRET}'`).waitFor();
    await page.getByRole('button', { name: 'Mask' }).click();
    await page.getByText('Sensitive values are masked').waitFor();
    expect(await page.content()).not.toContain(SECRET);
    expect(await countReveals()).toBe(1);
    await page.getByRole('button', { name: 'Reveal' }).last().click();
    await page.getByText(`'card-${SECRET}'`).waitFor();
    await page.getByRole('link', { name: 'Audit entries' }).click();
    await page
      .getByRole('cell', { name: /task\.reveal/ })
      .first()
      .waitFor();
    expect(await countReveals()).toBe(2);
    const other = await open(web.readOnlyLink);
    await other.getByText('Sensitive values are masked').waitFor();
    expect(await other.getByRole('button', { name: 'Reveal' }).count()).toBe(0);
    await other.getByText('This log may quote sensitive values').waitFor();
    expect(await refusals()).toEqual(before);
  });

  test('that a task has only from a step or a child stay out of its errors and logs, also in history', async () => {
    const { reeve, connect } = cluster;
    const stepped = durableHandler({
      sensitive: ['card'],
      run: async (_: unknown, { step, log }) => {
        const { card } = await step('vault', () => ({ card: toOrder('vault').card }));
        log(card.number);
        throw new Error(card.number);
      },
    });
    const parent = handler({
      defaults: { sensitive: ['card'] },
      run: async (_: unknown, { submit }) => (await submit(charge, toOrder('child', { fails: true }))).result(),
    });
    await startWorker(connect, { stepped, parent });
    const tasks = await Promise.all(['stepped', 'parent'].map((name) => reeve.submit(name, null, { retries: 0 })));
    for (const task of tasks) expect((await task.finished()).error?.message).toContain(SECRET);
    const ids = tasks.map(({ taskId }) => taskId);
    expect(await findLeaks(viewer.call, listGetRequests(ids, 'stepped'))).toEqual([]);
    const family = [...ids, ...(await reeve.tasks.list({ parent: ids[1] })).tasks.map(({ taskId }) => taskId)];
    const { connection, layout, history } = getSession(reeve);
    await eventually(async () => (await history.get(family)).size === 3, { what: 'they are archived' });
    await connection.run((session) => new TaskChangesStore(session, layout).remove(family));
    expect((await viewer.read(`/tasks/${ids[0]}`)).archived).toBe(true);
    expect(await findLeaks(viewer.call, listGetRequests(ids, 'stepped'))).toEqual([]);
  });

  test('end a log that was followed before their paths were declared', async () => {
    const late = (_: unknown, { log, attempt }: RunContext) => {
      log(attempt === 1 ? 'started' : SECRET);
      throw new Error('again');
    };
    await startWorker(cluster.connect, { late });
    const task = await cluster.reeve.submit('late', null, { retries: 1, backoff: '1h' });
    await eventually(async () => (await task.describe()).retry !== undefined, { what: 'it waits for its retry' });
    const url = `http://127.0.0.1:${web.port}/api/v1/tasks/${task.taskId}/logs?follow=true`;
    const { body } = await fetch(url, { headers: { authorization: `Bearer ${viewer.key}` } });
    const parts: Uint8Array[] = [];
    const ended = body?.pipeTo(new WritableStream({ write: (bytes) => void parts.push(bytes) })).catch(() => {});
    await eventually(() => parts.length > 0, { what: 'the log is followed' });
    await startWorker(cluster.connect, { late: handler({ defaults: { sensitive: ['card'] }, run: late }) });
    await task.start();
    await ended;
    expect(Buffer.concat(parts).toString()).toBe('started\n');
  });

  test('are withheld while the paths cannot be read', async () => {
    const client = await connectClient({ servers: cluster.connect });
    atTestEnd(() => client.close());
    const folder = '/reeve/sensitive';
    const setPermissions = (perms: number) => client.setAcl(folder, [{ perms, id: { scheme: 'world', id: 'anyone' } }]);
    await setPermissions(30);
    const blind = await startConsole(cluster.connect);
    const { call } = await createKey(blind, 'blind', ['read', 'payloads']);
    const path = `/tasks/${archived[0]}`;
    for (const one of [path, '/tasks?text=old']) expect((await call(one)).status).toBeGreaterThanOrEqual(400);
    await setPermissions(31);
    expect(JSON.parse((await call(path)).body).masked).toBe(true);
  });

  test('are shown again only after "reeve handlers unmask"', async () => {
    expect((await run('handlers', 'sensitive')).said).toMatch(/charge +card, users\.email/);
    expect(await run('handlers', 'unmask', 'charge', 'crad')).toMatchObject({
      said: expect.stringContaining('no sensitive path'),
    });
    expect((await run('handlers', 'unmask', 'charge', 'users.email')).code).toBe(0);
    await eventuallyPasses(async () =>
      expect((await viewer.read(`/tasks/${archived[0]}`)).spec.work.payload).toEqual({ ...toOrder('old'), card: MASK }),
    );
    await eventuallyPasses(async () =>
      expect((await viewer.read(`/tasks/counts?text=${SECRET}@`)).tasks).toBeGreaterThan(0),
    );
  });
});
