import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import type { Reeve } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses, fourLetterWord, freePort, type TestProcess } from '@reeve/testkit';
import type { Browser, Page } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../e2e/browser.ts';
import { INSTALL_MS_MAX } from '../../package/installation.ts';
import { describeWith } from '../foreign-cases.ts';
import { NextProject, NGINX, startNginx } from './next-project.ts';

jest.setTimeout(300_000);

const ADVICE = 'Reload this page or kill the worker while I am writing, and you will still see each word exactly once.';
/** With this delay, the model stalls after its first word. */
const STALL_MS = '1000000';
/** It finishes only after the signal, and later than Next.js would exit by itself. */
const SLOW_HANDLER = `slow: () => new Promise((resolve) => {
  process.once('SIGTERM', () => setTimeout(resolve, 1_000));
  console.log('slow has started');
})`;

function expectTexts(page: Page, selector: string, texts: readonly string[]): Promise<void> {
  const check = async () => expect(await page.locator(selector).allTextContents()).toEqual(texts);
  return eventuallyPasses(check, 60_000);
}

const click = (page: Page, name: string) => page.getByRole('button', { name }).click();
const expectAnswer = (page: Page, texts: readonly string[]) =>
  expectTexts(page, '.assistant p:not(.tool), .tool span', texts);

const describeInBrowser = browserPath === undefined ? describe.skip : describeWith('nginx', NGINX);

describeInBrowser('examples/agent and the guides, in Chromium behind nginx,', () => {
  const project = new NextProject();
  const ports = { next: 0, api: 0 };
  const errors: string[] = [];
  let reeve: Reeve;
  let browser: Browser;
  let env: Record<string, string>;
  let origin: string;
  let servers: TestProcess[];

  const startNext = (mode: string) => project.start(`next ${mode} -H 127.0.0.1 -p ${ports.next}`, env, ports.next);
  const startServers = () =>
    Promise.all([startNext('start'), project.start(`reeve console --port 0 --api-port ${ports.api}`, env, ports.api)]);
  const startWorker = (TOKEN_MS: string) =>
    project.start('reeve worker --handlers agent/handlers.ts --slots 1 --session-timeout 4s', { ...env, TOKEN_MS });
  const listRefunds = () => {
    const directory = join(project.directory, 'refunds');
    return existsSync(directory)
      ? readdirSync(directory).map((name) => readFileSync(join(directory, name), 'utf8'))
      : [];
  };
  // Chromium logs each request that fails during a restart.
  const onError = (text: string) => void (/Failed to load resource|WebSocket/.test(text) || errors.push(text));
  const open = (path: string, base = origin) => openPage(browser, `${base}${path}`, { onError });

  async function ask(tenant: string, question: string, base = origin): Promise<Page> {
    const page = await open('/', base);
    await page.getByLabel('Company').fill(tenant);
    await click(page, 'Start a chat');
    await page.getByLabel('Question').fill(question);
    await click(page, 'Ask');
    return page;
  }

  async function followReports(page: Page): Promise<void> {
    for (const topic of ['cats', 'dogs']) {
      await page.getByLabel('Topic').fill(topic);
      await click(page, 'Create');
      await expectTexts(page, 'form p', [`All about ${topic}`]);
      await page.getByRole('button', { name: 'Approve' }).dblclick();
      await expectTexts(page, 'output', ['published']);
    }
  }

  beforeAll(async () => {
    await project.install();
    project.edit('instrumentation.ts', (text) => text.replace('{ report },', `{ report, ${SLOW_HANDLER} },`));
    const failure = "if (JSON.stringify(prompt.at(-1)).includes('Fail')) throw new Error('down');";
    project.edit('agent/model.ts', (text) => text.replace('const { text, order }', `${failure} $&`));
    await project.build();
    const cluster = await startReeve({ history: true });
    atTestEnd(cluster.stop);
    ({ reeve } = cluster);
    env = { REEVE_CONNECT: cluster.connect, PUBLIC_CONSOLE_URL: '/reeve' };
    Object.assign(ports, { next: await freePort(), api: await freePort() });
    [origin, browser, servers] = await Promise.all([startNginx(ports), startBrowser(), startServers()]);
  }, INSTALL_MS_MAX);

  test('show the exact text and approve one action, through a killed worker, restarts, reloads and a double click', async () => {
    const stalled = await startWorker(STALL_MS);
    const page = await ask('acme', 'Refund <b>4711</b> and 4712');
    const other = await page.context().newPage();
    await expectAnswer(page, ['I ']);
    await other.goto(page.url());
    await expectAnswer(other, ['I ']);

    for (const server of servers) server.kill('SIGKILL');
    await Promise.all(servers.map(({ exited }) => exited));
    servers = await startServers();
    stalled.kill('SIGKILL');
    const worker = await startWorker('1');
    const first = 'I can refund order 4711, if you approve.';
    for (const tab of [page, other]) await expectAnswer(tab, [first, 'Refund of order 4711: needs your approval']);

    await page.reload();
    await page.getByRole('button', { name: 'Approve' }).dblclick({ delay: 60 });
    const second = [first, 'Refund of order 4711: done', 'I can refund order 4712, if you approve.'];
    for (const tab of [page, other]) await expectAnswer(tab, [...second, 'Refund of order 4712: needs your approval']);
    expect(listRefunds()).toEqual(['4711']);

    await click(other, 'Reject');
    const whole = [...second, 'Refund of order 4712: rejected', `I have refunded 1 of 2 orders. ${ADVICE}`];
    for (const tab of [page, other]) await expectAnswer(tab, whole);
    await other.reload();
    await expectAnswer(other, whole);
    await expectTexts(other, '.user', ['Refund <b>4711</b> and 4712']);

    await page.getByLabel('Question').fill('Thanks');
    await click(page, 'Ask');
    await expectAnswer(page, [...whole, `I have refunded 0 of 0 orders. ${ADVICE}`]);
    await page.reload();
    await expectAnswer(page, [...whole, `I have refunded 0 of 0 orders. ${ADVICE}`]);

    await page.context().addCookies([{ name: 'tenant', value: 'globex', url: origin }]);
    expect(await (await page.request.get(page.url())).text()).not.toContain('Thanks');
    expect({ refunds: listRefunds(), errors }).toEqual({ refunds: ['4711'], errors: [] });
    await Promise.all([worker.stop(30_000), page.context().close()]);
  });

  test('hold a tenant at its token limit but not the others, and cancel its task with the stop button', async () => {
    const worker = await startWorker('1');
    await reeve.rates.set({ key: 'tokens' }, '600/d', { burst: 600 });
    const page = await ask('initech', 'Refund 1');
    await click(page, 'Reject');
    const task = await reeve.find({ handler: 'chat', unique: `initech/${page.url().split('/').at(-1)}` });
    const isLimited = async () => (await task?.describe())?.reason?.code === 'step_limited';
    await eventually(isLimited, { what: 'the second model call waits', deadlineMs: 60_000 });
    const other = await ask('hooli', 'Hello');
    await expectAnswer(other, [`I have refunded 0 of 0 orders. ${ADVICE}`]);

    await click(page, 'Stop');
    expect(await task?.finished()).toMatchObject({ outcome: 'cancelled' });
    await expectAnswer(page, ['I can refund order 1, if you approve.', 'Refund of order 1: rejected']);
    await reeve.rates.remove({ key: 'tokens' });
    await Promise.all([worker.stop(30_000), page.context().close(), other.context().close()]);
  });

  test('retry a failed answer that a later one has superseded neither by filter nor from a stale tab', async () => {
    const worker = await startWorker('1');
    const stale = await ask('umbrella', 'Fail');
    await stale.getByRole('button', { name: 'Try again' }).waitFor();
    const page = await stale.context().newPage();
    await page.goto(stale.url());
    await page.getByRole('button', { name: 'Try again' }).waitFor();
    await page.getByLabel('Question').fill('Hello');
    await click(page, 'Ask');
    await page.getByText(ADVICE).waitFor();

    expect(await reeve.tasks.retry({ handler: 'chat' })).toMatchObject({ done: 0, leftOut: { superseded: 1 } });
    await click(stale, 'Try again');
    await stale.getByText('The chat has an answer that this page does not show. Reload the page.').waitFor();
    await stale.reload();
    await expectTexts(stale, '.user', ['Fail', 'Hello']);
    await Promise.all([worker.stop(30_000), page.context().close()]);
  });

  test('follow one task after another with useTask()', async () => {
    await followReports(await open('/reports'));
    expect(errors).toEqual([]);
  });

  test('drain the worker and end an open stream on SIGTERM, and the page continues after the restart', async () => {
    const [slow, waiting] = [await reeve.submit('slow'), await reeve.submit('nobody')];
    const page = await open(`/reports/${waiting.taskId}`);
    await expectTexts(page, 'output', ['waiting']);
    await eventually(() => servers[0]?.stdout.includes('slow has started'), { what: 'it runs', deadlineMs: 60_000 });
    expect(await servers[0]?.stop(60_000)).toMatchObject({ code: 143 });
    expect((await slow.describe()).status).toMatchObject({ outcome: 'succeeded', attempts: 1 });

    await waiting.cancel();
    servers[0] = await startNext('start');
    await expectTexts(page, 'output', ['cancelled']);
    await servers[0].stop(60_000);
  });

  test('work in StrictMode under next dev, which keeps one session through hot reloads, and warns about its worker', async () => {
    project.edit('instrumentation.ts', (text) => text.replace(" && process.env.NODE_ENV === 'production'", ''));
    const base = `http://127.0.0.1:${ports.next}`;
    const api = `http://127.0.0.1:${ports.api}`;
    project.edit('app/reports/page.tsx', (text) => text.replace("'/reeve'", `'${api}'`));
    env = { ...env, PUBLIC_CONSOLE_URL: api };
    const [next] = await Promise.all([startNext('dev'), startWorker('1')]);
    await eventually(async () => (await reeve.workers()).length === 2, {
      what: 'both workers run',
      deadlineMs: 120_000,
    });
    const { taskId } = await reeve.submit('nobody');
    const counts = new Set<string | undefined>();
    for (const edit of ['a', 'b', 'c']) {
      const route = 'app/reports/[id]/events/route.ts';
      project.edit(
        route,
        (text) =>
          `${text.replace(/\nexport const POST.*/s, '')}\nexport const POST = () => connect().then(() => new Response('${edit}'));`,
      );
      const post = async () => (await fetch(`${base}/reports/${taskId}/events`, { method: 'POST' })).text();
      await eventually(async () => (await post()) === edit, { what: 'the edit is live', deadlineMs: 120_000 });
      const stats = await fourLetterWord(Number(env.REEVE_CONNECT?.split(':')[1]), 'srvr');
      counts.add(/Connections: (\d+)/.exec(stats)?.[1]);
    }
    expect([...counts]).toEqual([expect.stringMatching(/\d/)]);
    expect(next.stderr).toContain('does not reload the handlers');

    for (const path of ['/reports', '/chats/x']) await fetch(`${base}${path}`);
    await followReports(await open('/reports', base));
    const page = await ask('acme', 'Refund 9', base);
    await page.getByRole('button', { name: 'Approve' }).waitFor();
    await page.reload();
    await click(page, 'Approve');
    await expectAnswer(page, [
      'I can refund order 9, if you approve.',
      'Refund of order 9: done',
      `I have refunded 1 of 1 orders. ${ADVICE}`,
    ]);
    expect(errors).toEqual([]);
  });
});
