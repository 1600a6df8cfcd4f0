import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { durableHandler, handler } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { expectCount, expectFlawless, expectTexts, expectValue } from '../../page-assertions.ts';

jest.setTimeout(120_000);

const HOSTILE = '<img src=x onerror="document.title=1">';
const ROWS = 150;
const FIRST_PAGE_BYTES_MAX = 120_000;

let quotes = 0;
const handlers = {
  row: ({ row }: { readonly row: number }) => {
    if (row === ROWS - 1) throw new RangeError(HOSTILE);
  },
  reversed: () => {
    throw Object.assign(new RangeError('no file \u202egpj.exe'), { code: 'E'.repeat(90) });
  },
  importRows: handler({
    run: async (_: unknown, { submit, logger }) => {
      for (const line of ['first', HOSTILE, 'last']) logger.info({}, line);
      await Promise.all(Array.from({ length: ROWS }, (_, row) => submit('row', { row })));
    },
  }),
  chat: durableHandler({
    run: async (_: unknown, { step, stream, publish, waitForSignal }) => {
      publish({ stage: 'confidential' });
      await step('first', () => stream('answer').write(HOSTILE));
      await waitForSignal('go');
      await step('second', () => stream('answer').write(' done'));
    },
  }),
  refund: durableHandler({
    run: async (_: unknown, context) => {
      context.log('quoting');
      await context.step('quote', () => ({ number: ++quotes, note: HOSTILE }));
      await context.submit('nobody', null, { childKey: 'mail' });
      context.log('asking');
      const decision = await context.waitForSignal('decision', { signals: ['approve', 'reject'], timeout: '3d' });
      context.log('decided');
      return decision;
    },
  }),
};

let cluster: TestReeve;
let it: TestConsole;
let browser: Browser;
let browserErrors: string[] = [];

const open = (path: string, options: BrowserContextOptions = {}) =>
  openPage(browser, it.link.replace('/#', `${path}#`), { ...options, onError: (text) => browserErrors.push(text) });

(browserPath === undefined ? describe.skip : describe)('run page and task list', () => {
  beforeAll(async () => {
    cluster = await startReeve({ handlers, onError: () => {} });
    atTestEnd(cluster.stop);
    it = await startConsole(cluster.connect);
    browser = await startBrowser();
  }, 120_000);

  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    expect(browserErrors).toEqual([]);
    browserErrors = [];
  });

  test('show streams and published state live, only with the "payloads" right', async () => {
    const task = await cluster.reeve.submit('chat');
    const page = await open(`/tasks/${task.taskId}`);
    await page.getByText('"confidential"').waitFor();
    await expectTexts(page.locator('.stream'), [HOSTILE]);
    await task.sendSignal('go');
    await expectTexts(page.locator('.stream'), [`${HOSTILE} done`]);
    await expectFlawless(page);
    const { key } = await it.ask<{ key: string }>('/tokens', { name: 'no-payloads', may: ['read'] });
    const get = (path: string) =>
      it.send(`/api/v1/tasks/${task.taskId}${path}`, { headers: { authorization: `Bearer ${key}` } });
    expect((await get('/stream')).status).toBe(403);
    expect(await get('')).toMatchObject({ status: 200, body: expect.not.stringContaining('confidential') });
  });

  test('show the failed child first among many, and expand, filter and page the others', async () => {
    const long = Array.from({ length: 30 }, (_, at) => `item ${at}`);
    const { taskId } = await cluster.reeve.submit('importRows', { long });
    const page = await open(`/tasks/${taskId}`, {
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    const succeeded = page.getByRole('button', { name: `${ROWS - 1} succeeded` });
    await succeeded.waitFor();
    await page.getByRole('button', { name: '1 failed' }).waitFor();
    const children = page.getByRole('row').filter({ has: page.getByRole('link', { name: 'row', exact: true }) });
    await children
      .first()
      .getByText(`row: ${ROWS - 1}`)
      .waitFor();
    await expectCount(children, 20);
    await children.first().getByRole('button').click();
    await page.getByRole('rowheader', { name: /^Attempt 1.*onerror/ }).waitFor();

    // A long array starts collapsed, but the copy is complete.
    await expectCount(page.getByText('"item 29"'), 0);
    await page.getByRole('button', { name: 'Copy payload' }).click();
    await expectValue(page, 'navigator.clipboard.readText().then(JSON.parse)', { long });
    await page.getByText('30 items').click();
    await page.getByText('"item 29"').waitFor();

    await page.getByLabel('Search the log').fill('<IMG');
    await page.getByText('1 matching line.').waitFor();
    await expectTexts(page.locator('.log mark'), ['<img']);
    await expectFlawless(page);

    await succeeded.click();
    await page.getByText(`Showing 20 of ${ROWS - 1}`).waitFor();
    await page.getByRole('button', { name: 'Show more' }).click();
    await page.getByText(`Showing 120 of ${ROWS - 1}`).waitFor();
    await expectCount(children.filter({ hasText: 'failed' }), 0);
  });

  test('signal a sleeping task, retry it from the start, and cancel it with options', async () => {
    const task = await cluster.reeve.submit('refund', { order: 7 });
    const page = await open('/tasks?handler=refund', {
      viewport: { width: 360, height: 780 },
      colorScheme: 'dark',
    });
    await page.getByRole('link', { name: 'Awaiting signal 1' }).click();
    await page.getByRole('link', { name: 'approve', exact: true }).click();
    await page.getByRole('link', { name: 'awaitingSignal: approve. Remove filter' }).waitFor();
    await page.getByRole('cell', { name: /^awaiting signal/ }).waitFor();
    await page
      .getByRole('row')
      .filter({ hasText: task.taskId.slice(-8) })
      .getByText('order: 7')
      .waitFor();
    await page.getByRole('link', { name: 'refund', exact: true }).click();
    const waiting = page.getByRole('heading', { name: /^Waiting for the signal "approve" or "reject" until/ });
    await waiting.waitFor();
    await expectCount(page.getByRole('button', { name: 'Run now' }), 0);
    await page.getByRole('button', { name: 'Details of quote' }).click();
    await page.getByText('onerror').waitFor();
    await expectFlawless(page);

    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Send signal…' }).click();
    await dialog.getByRole('button', { name: 'reject' }).click();
    await dialog.getByLabel('Payload').fill('{by: 1}');
    await dialog.getByRole('button', { name: 'Send signal' }).click();
    await dialog.getByRole('alert').getByText('is not JSON').waitFor();
    await dialog.getByLabel('Payload').fill('{"by": 1}');
    await dialog.getByRole('button', { name: 'Send signal' }).click();
    expect(await task.result()).toMatchObject({ name: 'reject', payload: { by: 1 } });
    await page.getByText('received', { exact: true }).waitFor();
    await expectTexts(page.locator('pre.log'), ['quoting\nasking\ndecided\n']);

    await page.getByRole('button', { name: 'Retry from start…' }).click();
    await dialog.getByRole('button', { name: 'Retry from start' }).click();
    await eventually(async () => quotes === 2, { what: 'the recorded step runs again' });
    await waiting.waitFor();
    await page.getByRole('button', { name: 'Cancel task…' }).click();
    await dialog.getByLabel('Also cancel all descendants').check();
    await dialog.getByLabel('Reason').fill('duplicate');
    await dialog.getByRole('button', { name: 'Cancel task' }).click();
    expect(await task.finished()).toMatchObject({ cancellation: { cascade: true, reason: 'duplicate' } });
  });

  test('offer only the bulk actions that apply, and only for a filter or a selection', async () => {
    await cluster.reeve.submit('row', { row: 0 }, { delay: '1h' });
    const page = await open('/tasks');
    const actions = page.locator('.list-tools .row-actions button');
    await page.locator('tr[data-task]').first().waitFor();
    await expectTexts(actions, []);
    await page.getByRole('link', { name: 'Delayed 1' }).click();
    await expectTexts(actions, ['Cancel all…', 'Move all…']);
    await page.getByRole('button', { name: 'Cancel all…' }).click();
    await page.getByRole('heading', { name: 'Cancel 1 task?' }).waitFor();
    await page.getByText('reeve tasks cancel --phase delayed --roots-only').waitFor();
    await page.keyboard.press('Escape');
    await page.getByLabel('Select all tasks on this page').check();
    await page.getByRole('button', { name: 'Cancel 1 selected' }).click();
    await page.getByRole('link', { name: 'Delayed 0' }).waitFor();
  });

  test('escape a direction override, wrap a long error code, and keep a corrected task out of a bulk retry', async () => {
    const uncorrected = await cluster.reeve.submit('reversed', null, { retries: 0 });
    await uncorrected.finished();
    const { taskId } = await cluster.reeve.submit('reversed', null, { retries: 0 });
    await cluster.reeve.submit('row', { row: 0 }, { retryOf: taskId });
    const page = await open(`/tasks/${taskId}`, { viewport: { width: 360, height: 780 } });
    await page.getByRole('heading', { name: 'Error', exact: true }).waitFor();
    await expectFlawless(page, ['color-contrast']);
    await expectCount(page.getByText('\u202e'), 0);
    await page.getByRole('link', { name: 'Failures' }).click();
    await page.getByRole('button', { name: /^Retry 1: reversed/ }).click();
    await page.getByText('1 task replaced by a rerun').waitFor();
    await page.getByRole('heading', { name: 'Retry 1 task?' }).waitFor();
    const preview = await it.ask('/tasks/change', { do: 'retry', filter: { handler: 'reversed' }, dryRun: true });
    expect(preview).toMatchObject({ by: [{ latest: uncorrected.taskId }] });
    await expectCount(page.getByText('\u202e'), 0);
  });

  test("name the handler's rate limit that blocks a queue, and cancel the tasks of one tenant", async () => {
    await it.ask('/rates/handler/row', { rate: '1/d' }, 'PUT');
    const isLimited = async () =>
      (await (await cluster.reeve.submit('row', { row: 0 })).describe()).reason?.code === 'handler_rate_limited';
    await eventually(isLimited, { what: 'the limit is used up' });
    const submit = (fairnessKey: string) => cluster.reeve.submit('row', { row: 0 }, { fairnessKey });
    const [flooding, , other] = await Promise.all([submit('acme'), submit('acme'), submit('zeta')]);
    const page = await open('/handlers/row');
    await page
      .getByRole('listitem')
      .filter({ hasText: /tasks in default:.*rate/ })
      .getByRole('link')
      .click();
    await page.getByText(/tasks of row:.*rate/).waitFor();
    await page.getByText('Handler row is limited to 1/d').waitFor();
    await page.getByRole('link', { name: 'acme', exact: true }).click();
    await page.getByRole('button', { name: 'Cancel all…' }).click();
    await page.getByText('reeve tasks cancel --queue default --fairness-key acme').waitFor();
    await page.getByRole('dialog', { name: 'Cancel 2 tasks?' }).getByRole('button', { name: 'Cancel all' }).click();
    expect(await flooding.finished()).toMatchObject({ outcome: 'cancelled' });
    expect(await other.describe()).toMatchObject({ state: 'waiting' });
  });

  test('load a first page of less than 120 kB, without the graph library', async () => {
    const page = await open('/tasks');
    await page.locator('.tab-count').first().waitFor();
    const files = await page.evaluate<{ readonly name: string; readonly bytes: number }[]>(`performance
      .getEntries()
      .filter(({ name, entryType }) => entryType === 'navigation' || name.includes('/assets/'))
      .map(({ name, encodedBodySize }) => ({ name, bytes: encodedBodySize }))`);
    const sizeOf = (pattern: RegExp) =>
      files.reduce((sum, { name, bytes }) => sum + (pattern.test(name) ? bytes : 0), 0);
    expect([sizeOf(/main-/) > 0, sizeOf(/graph/)]).toEqual([true, 0]);
    expect(sizeOf(/./)).toBeLessThan(FIRST_PAGE_BYTES_MAX);
  });
});
