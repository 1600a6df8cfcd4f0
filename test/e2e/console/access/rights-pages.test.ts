import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { parseGrant } from '@reeve/console/grants';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import type { Browser, Page } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import {
  expectCount,
  expectFlawlessInAllViews,
  expectTexts,
  expectValue,
  waitUntilLoaded,
} from '../../page-assertions.ts';

jest.setTimeout(180_000);

const GRANTS = [
  'group:readers=read',
  'group:operators=read,operate',
  'group:submitters=read,payloads,submit',
  'group:admins=read,admin',
  'group:billing=read,payloads,operate,submit queues:billing',
];

/** The controls that change something, by the start of their text. */
const ACTION =
  /^(Retry|Cancel|Move|Delete|Pause|Resume|Drain|Set |Add \w|Run now|Backfill|Submit|Edit|Create|Revoke|Send)/;

let cluster: TestReeve;
let it: TestConsole;
let browser: Browser;
const failed = { billing: '', mail: '' };
/** Includes every refused request. */
let browserErrors: string[] = [];

function open(groups: string, path: string): Promise<Page> {
  const extraHTTPHeaders = { 'x-user': 'ada', 'x-groups': groups };
  const onError = (text: string) => browserErrors.push(text);
  return openPage(browser, `http://127.0.0.1:${it.port}${path}`, { extraHTTPHeaders, onError });
}

async function expectActions(page: Page, path: string, expected: readonly string[]): Promise<void> {
  await page.goto(new URL(path, page.url()).href);
  await page.locator('.live-status.live').waitFor();
  await waitUntilLoaded(page);
  await eventuallyPasses(async () => {
    const texts = await page.locator('main button, main a.button').allTextContents();
    const actions = texts.map((text) => text.trim().replace('…', '')).filter((text) => ACTION.test(text));
    expect({ [path]: [...new Set(actions)].sort().join(', ') }).toEqual({ [path]: expected.toSorted().join(', ') });
  });
}

const QUEUE = ['Pause', 'Set limit', 'Set rate', 'Set latency threshold'];
const BULK = ['Retry all', 'Delete all'];
const SCHEDULE = ['Run now', 'Pause', 'Backfill'];

/** The actions on each page for `operate`, for `submit`, and for a reader who has both in the queue `billing`. */
const ACTIONS: readonly (readonly [path: string, operate: string[], submit: string[], billing: string[]])[] = [
  ['/', ['Pause', 'Retry 2'], [], ['Pause', 'Retry 1']],
  ['/tasks?state=failed', BULK, ['Submit task'], [...BULK, 'Submit task']],
  ['/tasks?state=failed&queue=mail', BULK, ['Submit task'], ['Submit task']],
  ['/tasks?state=waiting', ['Cancel all', 'Move all'], ['Submit task'], ['Cancel all', 'Submit task']],
  ['/tasks/BILLING', ['Retry', 'Delete'], ['Edit and rerun'], ['Retry', 'Delete', 'Edit and rerun']],
  ['/tasks/MAIL', ['Retry', 'Delete'], ['Edit and rerun'], []],
  ['/failures', ['Pause', 'Retry 2'], [], ['Retry 1']],
  ['/queues', ['Pause', 'Set limit', 'Add rate limit', 'Add weight'], [], ['Pause', 'Set limit']],
  ['/queues/billing', QUEUE, ['Submit task'], [...QUEUE, 'Submit task']],
  ['/queues/mail', QUEUE, ['Submit task'], []],
  ['/handlers/broken', ['Pause', 'Set rate'], ['Submit task'], ['Submit task']],
  ['/schedules', SCHEDULE, [], []],
  ['/schedules/leap', [...SCHEDULE, 'Delete'], [], []],
  ['/workflows', [], ['Submit workflow'], ['Submit workflow']],
  ['/machines', ['Drain'], [], []],
  ['/submit', [], ['Submit task'], ['Submit task']],
  ['/access', [], [], []],
];

(browserPath === undefined ? describe.skip : describe)('console pages for each right', () => {
  beforeAll(async () => {
    const broken = () => Promise.reject(new TypeError('broken'));
    cluster = await startReeve({ handlers: { broken }, queues: ['billing', 'mail'], onError: () => {} });
    atTestEnd(cluster.stop);
    const proxy = { addresses: ['127.0.0.1'], header: 'X-User', groupsHeader: 'X-Groups' };
    it = await startConsole(cluster.connect, { proxy, grants: GRANTS.map(parseGrant) });
    for (const queue of ['billing', 'mail'] as const) {
      const task = await cluster.reeve.submit('broken', { queue }, { queue });
      await task.finished();
      failed[queue] = task.taskId;
      await cluster.reeve.submit('broken', {}, { queue, delay: '1h' });
    }
    await it.ask('/schedules/leap', { cron: '0 0 29 2 *', task: { handler: 'broken', queue: 'mail' } }, 'PUT');
    browser = await startBrowser();
  });

  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    const errors = browserErrors;
    browserErrors = [];
    expect(errors).toEqual([]);
  });

  test.each([
    ['readers', undefined],
    ['operators', 0],
    ['submitters', 1],
    ['readers,billing', 2],
  ])('offer the groups %s only their actions', async (groups, column) => {
    const page = await open(groups, '/');
    for (const [path, ...columns] of ACTIONS) {
      const filled = path.replace('BILLING', failed.billing).replace('MAIL', failed.mail);
      await expectActions(page, filled, (column === undefined ? [] : columns[column]) ?? []);
    }
  });

  test('let an administrator create keys with their own rights only', async () => {
    const page = await open('admins', '/access');
    await page.getByRole('button', { name: 'Create API key…' }).click();
    await expectTexts(page.locator('dialog fieldset strong'), ['read', 'admin']);
  });

  test('offer a reader no checkboxes, no payload search and no shortcuts that change tasks', async () => {
    const page = await open('readers', '/tasks');
    await expectCount(page.locator('tr[data-task]'), 4);
    await expectCount(page.locator('table input, option:text-is("text")'), 0);
    await page.keyboard.press('?');
    await page.getByText('Go to a time', { exact: true }).waitFor();
    expect(await page.getByRole('dialog').textContent()).not.toMatch(/Retry|Drain|Undo/);
  });

  test("restrict selections and bulk changes to the user's queues", async () => {
    const page = await open('readers,billing', '/tasks?state=failed');
    await expectCount(page.locator('tr[data-task]'), 2);
    await expectCount(page.locator('tbody input'), 1);
    await page.getByRole('button', { name: 'Retry all…' }).click();
    await page.getByRole('heading', { name: 'Retry 1 task?' }).waitFor();
    await page.getByText(/^reeve tasks retry .*--queue billing/).waitFor();
  });

  test('work for a user who reads only one queue, without a refused request', async () => {
    const page = await open('billing', '/');
    await expectValue(page, 'location.pathname', '/tasks');
    const sections = ['Tasks', 'Failures', 'Charts', 'Submit', 'Queues', 'Workflows', 'API'];
    await expectTexts(page.locator('.top nav a'), sections);
    const links = new Set(['/tasks', '/queues/billing', `/tasks/${failed.billing}`]);
    for (const href of links) {
      await page.goto(new URL(href, page.url()).href);
      await page.locator('.live-status.live').waitFor();
      await waitUntilLoaded(page);
      const shown = await page.evaluate("document.querySelector('main').innerText");
      expect([href, shown]).toEqual([href, expect.not.stringMatching(/^Requires the|mail/m)]);
      const found = await page.evaluate<string[]>("[...document.links].map((link) => link.getAttribute('href'))");
      for (const one of found) if (/^\/(?!api)[^?]*$/.test(one)) links.add(one);
    }

    await page.goto(new URL('/machines', page.url()).href);
    await page.getByText('Requires the "read" right for all queues').waitFor();
    await page.getByRole('link', { name: 'Submit', exact: true }).click();
    await page.getByLabel('Handler', { exact: true }).fill('broken');
    await expectTexts(page.locator('#option-queue option'), ['billing']);
    await expectFlawlessInAllViews(page);
    await page.getByRole('button', { name: 'Submit task' }).click();
    await page.getByRole('button', { name: 'Retry', exact: true }).waitFor();
    await page.getByRole('link', { name: 'Tasks', exact: true }).first().click();
    await expectCount(page.locator('tr[data-task]'), 3);
    // The page polls, because it cannot open the event stream.
    await cluster.reeve.submit('broken', {}, { queue: 'billing' });
    await page.getByRole('button', { name: 'Show 1 newer' }).waitFor();
  });
});
