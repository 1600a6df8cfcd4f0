import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Failures } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import type { TaskId } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import type { Browser, Page } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { expectCount, expectFlawless, expectValue } from '../../page-assertions.ts';

jest.setTimeout(120_000);

const HOUR_MS = 3_600_000;
const call = ({ error }: { readonly error?: string }) => {
  if (error !== undefined) throw new Error(error);
};

let cluster: TestReeve;
let web: TestConsole;
let browser: Browser;
let delayed: TaskId;
const errors: string[] = [];

const open = (path: string) =>
  openPage(browser, web.link.replace('/#', `${path}#`), {
    timezoneId: 'Pacific/Kiritimati',
    onError: (text) => errors.push(text),
  });

async function search(page: Page, text: string): Promise<void> {
  await page.locator('#find').fill(text);
  await page.keyboard.press('Enter');
}

/** Runs a task that fails, and moves its finish time into the past. */
async function fail(error: string, ageMs = 0): Promise<TaskId> {
  const task = await cluster.reeve.submit('call', { error }, { retries: 0 });
  await task.finished();
  const { connection, layout } = getSession(cluster.reeve);
  await connection.run(async (client) => {
    const stored = String((await client.getData(layout.status(task.taskId))).data);
    const aged = stored.replace(/(?<="finishedAt":)\d+/g, (at) => `${Number(at) - ageMs}`);
    await client.setData(layout.status(task.taskId), Buffer.from(aged));
  });
  return task.taskId;
}

(browserPath === undefined ? describe.skip : describe)('finding things in the console', () => {
  beforeAll(async () => {
    cluster = await startReeve({ handlers: { call }, onError: () => {} });
    atTestEnd(cluster.stop);
    for (const hours of [0, 0, 2, 48]) await fail('HTTP 503', hours * HOUR_MS);
    const original = await fail('HTTP 401');
    await (await cluster.reeve.submit('call', {}, { retryOf: original })).finished();
    const options = { delayMs: HOUR_MS, tags: { customer: 'Initech Ltd' } };
    delayed = (await cluster.reeve.submit('call', { name: 'Ada Lovelace' }, options)).taskId;
    [web, browser] = await Promise.all([startConsole(cluster.connect), startBrowser()]);
    await eventuallyPasses(async () => expect(await web.ask('/tasks/counts')).not.toHaveProperty('reading'));
  }, 120_000);

  afterEach(() => expect(errors.splice(0)).toEqual([]));

  test('search finds a task by what its row shows, and explains what it refuses', async () => {
    const page = await open('/queues');
    await search(page, delayed.slice(-8));
    await expectValue(page, 'location.pathname', `/tasks/${delayed}`);
    for (const text of ['initech', 'customer=Initech Ltd', 'text:Ada Lovelace', 'state:waiting ada', 'state:delayed']) {
      const url = page.url();
      await search(page, text);
      await page.waitForURL((now) => now.href !== url);
      await expectValue(page, "[...document.querySelectorAll('tr[data-task]')].map((row) => row.dataset.task)", [
        delayed,
      ]);
    }
    await search(page, 'state:failed state:succeeded');
    await expectCount(page.locator('tr[data-task]'), 6);
    await search(page, 'card declined');
    await page.getByText('Error messages are not searched').getByRole('link', { name: 'Failures by cause' }).click();
    await expectValue(page, 'location.pathname', '/failures');
    await search(page, 'state:asleep');
    await page.getByText('Unknown state "asleep"').waitFor();
  });

  test('Failures counts, lists and retries the tasks of its time range, and offers no retry of a replaced task', async () => {
    const page = await open('/failures');
    const cause = (text: string) => page.locator('.causes > li').filter({ hasText: text });
    for (const [range, tasks] of [
      ['Last 7 days', 4],
      ['Last 24 hours', 3],
      ['Last hour', 2],
    ] as const) {
      await page.getByRole('link', { name: range }).click();
      await cause('HTTP 503')
        .getByRole('button', { name: `Retry ${tasks}:` })
        .click();
      await page.getByRole('heading', { name: `Retry ${tasks} tasks?` }).waitFor();
      await page.keyboard.press('Escape');
    }
    await cause('HTTP 401').getByText('1 already retried').waitFor();
    await expectCount(cause('HTTP 401').getByRole('button', { name: /^Retry/ }), 0);
    await cause('HTTP 503').getByRole('link', { name: 'call', exact: true }).click();
    await expectCount(page.locator('tr[data-task]'), 2);
    const { causes } = await web.ask<Failures>('/failures?finishedSince=3h');
    expect(causes.map(({ tasks }) => tasks)).toEqual([3, 1]);
  });

  test('the audit log finds a short id and a part of a name, within one local day', async () => {
    await web.ask('/tokens', { name: 'billing-app', may: ['read'] });
    await web.ask(`/tasks/${delayed}/cancel`, {});
    const page = await open('/audit');
    const today = new Date().toLocaleDateString('sv', { timeZone: 'Pacific/Kiritimati' });
    for (const label of ['Since', 'Until']) await page.getByLabel(label).fill(today);
    for (const [object, action] of [
      [delayed.slice(-8), 'task.cancel'],
      ['billing', 'key.create'],
    ] as const) {
      await page.getByLabel('Object').fill(object);
      await page.getByRole('button', { name: 'Search' }).click();
      await page.getByRole('cell', { name: action }).waitFor();
      await expectCount(page.locator('tbody tr'), 1);
    }
  });

  test('the API page groups and searches the operations, and renders code spans', async () => {
    const page = await open('/calls');
    await expectCount(page.locator('.calls li:visible'), 0);
    await page.getByLabel('Search the API').fill('bulk POST');
    await expectCount(page.locator('.calls li:visible'), 1);
    await page.locator('.calls p code', { hasText: 'dryRun' }).waitFor();
    await expectFlawless(page);
    await page.getByLabel('Search the API').fill('/');
    await page.getByRole('heading', { name: 'GET /overview' }).waitFor();
    expect(await page.locator('main').innerText()).not.toContain('`');
  });
});
