import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { TaskPage } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { expectCount, expectFlawless, expectFlawlessInAllViews, expectValue } from '../../page-assertions.ts';

jest.setTimeout(120_000);

/** Task data must be rendered as text, never as HTML. */
const HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=2</script>';

let isBroken = true;
const handlers = {
  resize: ({ file }: { readonly file: string }) => {
    if (isBroken) throw new TypeError(`no space left for ${file}`);
    return { file };
  },
  fetch: () => {
    throw new Error('no route to host', {
      cause: Object.assign(new Error('connect failed'), { code: 'EHOSTUNREACH' }),
    });
  },
};

let reeve: TestReeve;
let it: TestConsole;
let browser: Browser;
const taskId = newTaskId();
/** Browser errors, such as CSP violations and script failures. */
let browserErrors: string[] = [];

const open = (path: string, options: BrowserContextOptions = {}, link = it.link) =>
  openPage(browser, link.replace('/#', `${path}#`), { ...options, onError: (text) => browserErrors.push(text) });

const PAGES = [
  '/',
  '/tasks',
  `/tasks/${taskId}`,
  '/failures',
  '/queues',
  '/schedules',
  '/machines',
  '/fleets',
  '/access',
  '/audit',
  '/calls',
  '/problems/task_unknown',
];

const described = browserPath === undefined ? describe.skip : describe;

described('console pages', () => {
  beforeAll(async () => {
    reeve = await startReeve({ handlers, onError: () => {} });
    atTestEnd(reeve.stop);
    it = await startConsole(reeve.connect);
    browser = await startBrowser();
    const task = { handler: 'resize', payload: { file: HOSTILE }, tags: { customer: '42', note: HOSTILE } };
    await it.ask(`/tasks/${taskId}`, task, 'PUT');
    for (let at = 0; at < 3; at += 1) await it.ask('/tasks', { handler: 'resize', payload: { file: 'a.png' } });
    const key = `customer:${'k'.repeat(240)}`;
    const long = { handler: 'h'.repeat(128), queue: 'q'.repeat(128), keys: [key], tags: { name: 't'.repeat(256) } };
    await it.ask('/tasks', { ...long, delayMs: 3_600_000 });
    await it.ask(`/keys/${encodeURIComponent(key)}`, { limit: 1 }, 'PATCH');
    await it.ask('/tasks', { handler: 'nobody', queue: 'images' });
    await reeve.reeve.schedules.put('nightly', { cron: '30 2 * * *', task: { argv: ['true'] } });
    await eventually(async () => (await it.ask<{ tasks: number }>('/tasks/groups?state=failed')).tasks === 4, {
      what: 'all failing tasks have failed',
    });
  }, 120_000);

  afterEach(async () => {
    const errors = browserErrors;
    await Promise.all(browser.contexts().map((context) => context.close()));
    browserErrors = [];
    expect(errors).toEqual([]);
  });

  test('pass accessibility checks on a desktop and a phone, in both themes', async () => {
    const page = await open('/');
    for (const path of PAGES) {
      await page.goto(new URL(path, it.link).href);
      await page.waitForSelector(
        'main :is(h1, .page-header) ~ :is(table, .rows-frame, .empty, ul, dl, section, details)',
      );
      await expectFlawlessInAllViews(page);
    }
  }, 240_000);

  test('render task data as text in lists and on the task page', async () => {
    const page = await open('/');
    for (const path of [`/tasks/${taskId}`, '/tasks', '/failures', '/']) {
      await page.goto(new URL(path, it.link).href);
      await page.getByText('onerror').first().waitFor({ state: 'attached' });
      await expectCount(page.locator('main img, main script'), 0);
      await expectValue(page, 'document.title', expect.stringMatching(/Reeve$/));
    }
  });

  test('keep task actions and the current page link reachable on a phone', async () => {
    const page = await open(`/tasks/${taskId}`, { viewport: { width: 360, height: 780 } });
    await page.getByRole('link', { name: 'View raw log' }).waitFor();
    // A trial click fails when another element covers the button.
    await page.getByRole('button', { name: 'Retry' }).click({ trial: true });
    // The navigation scrolls the current page's link into view.
    await page.goto(new URL('/fleets', it.link).href);
    const name = page.getByRole('link', { name: 'Fleets' });
    await eventually(
      async () => {
        const box = await name.boundingBox();
        return box !== null && box.x >= 0 && box.x + box.width <= 360;
      },
      { what: 'the link is visible' },
    );
  });

  test('persist the chosen theme across reloads', async () => {
    const page = await open('/', { colorScheme: 'light' });
    const back = () => page.evaluate<string>('getComputedStyle(document.documentElement).backgroundColor');
    const light = await back();
    const button = page.getByRole('button', { name: 'Theme' });
    await button.click();
    await button.getByText('light').waitFor();
    expect(await back()).toBe(light);
    await button.click();
    await page.reload();
    await button.getByText('dark').waitFor();
    expect(await back()).not.toBe(light);
  });

  test('remove the key from the URL and require signing in', async () => {
    const page = await open('/tasks');
    await expectValue(page, 'location.href', new URL('/tasks', it.link).href);
    const stranger = await (await browser.newContext()).newPage();
    await stranger.goto(new URL('/tasks', it.link).href);
    await stranger.getByText('Sign in with a console link').waitFor();
    await stranger.getByLabel('Console link or API key').fill(it.link);
    await stranger.keyboard.press('Enter');
    await stranger.getByRole('heading', { name: /^Tasks/ }).waitFor();
  });

  test('sign in from a link pasted over an open page, and report an expired session', async () => {
    const context = await browser.newContext();
    const page = await context.newPage();
    await page.goto(new URL('/', it.link).href);
    await page.getByText('Sign in with a console link').waitFor();
    await page.goto(it.link);
    await page.getByTitle('Pause or resume live updates').click();
    await context.clearCookies();
    await page.getByText('Your session has ended.').waitFor();
  });

  test('offer no actions to read-only users', async () => {
    const page = await open(`/tasks/${taskId}`, {}, it.readOnlyLink);
    await expectCount(page.locator('.page-header button'), 0);
    await expectCount(page.getByRole('link', { name: /^(Submit|Access)$/ }), 0);
  });

  test('give each sparkline a text alternative and a data table', async () => {
    const page = await open('/failures');
    const chart = page.locator('summary', {
      has: page.getByRole('img', { name: /^\d+ failures, peaking at/ }),
    });
    await chart.first().press('Enter');
    const table = page.getByRole('table', { name: /^\d+ failures/ });
    await table
      .getByRole('row', { name: /\d\d:\d\d \d+$/ })
      .first()
      .waitFor();
    await table.getByRole('row', { name: 'Other intervals 0' }).waitFor();
    await expectFlawless(page);
    await page.keyboard.press('Escape');
    await table.waitFor({ state: 'detached' });
    await expectValue(page, 'location.pathname', '/failures');
  });

  test('retry the tasks of a problem by keyboard alone', async () => {
    const page = await open('/');
    await page.getByText(/^resize failed 3 times: no space left for a\.png$/).waitFor();
    isBroken = false;
    const { keyboard } = page;
    const focused = () => page.evaluate<string>("document.activeElement?.closest('li')?.textContent ?? ''");
    for (let presses = 0; presses < 10 && !(await focused()).includes('a.png'); presses += 1) await keyboard.press('j');
    await keyboard.press('r');
    await page.getByRole('heading', { name: 'Retry 3 tasks?' }).waitFor();
    // The dialog shows the equivalent CLI command.
    await page.getByText(/^reeve tasks retry (?=.*--handler resize).*--cause \w+/).waitFor();
    const isAt = async (name: string) =>
      (await page.evaluate<string>('document.activeElement?.textContent ?? ""')).trim() === name;
    for (let presses = 0; presses < 10 && !(await isAt('Retry all')); presses += 1) await keyboard.press('Tab');
    await keyboard.press('Enter');
    await page.getByText('Retried 3 tasks.').waitFor();
    await keyboard.press('Escape');
    await page.getByText(/failed 3 times/).waitFor({ state: 'detached' });
    await eventuallyPasses(async () =>
      expect(await it.ask('/tasks/groups?handler=resize&state=succeeded')).toMatchObject({ tasks: 3 }),
    );
  });

  test('search by tag and payload, and filter by clicking a tag', async () => {
    const page = await open('/');
    await page.keyboard.press('/');
    await page.keyboard.type('customer=42');
    await page.keyboard.press('Enter');
    await page.locator(`tr[data-task="${taskId}"]`).waitFor();
    await expectValue(page, 'location.search', '?tag.customer=42');
    await expectCount(page.locator('tr[data-task]'), 1);
    await page.getByRole('link', { name: 'tag.customer: 42. Remove filter' }).click();
    await page.locator('tr[data-task]').nth(3).waitFor();
    await page.goto(new URL(`/tasks/${taskId}`, it.link).href);
    await page.getByRole('link', { name: 'customer=42' }).click();
    await page.getByRole('link', { name: 'tag.customer: 42. Remove filter' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('IMG SRC');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'search: IMG SRC. Remove filter' }).waitFor();
    await page.locator(`tr[data-task="${taskId}"]`).waitFor();
  });

  test('open a task when its id is pasted', async () => {
    const page = await open('/');
    await page.evaluate(`(() => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'task ${taskId} has failed');
      document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
    })()`);
    await page.getByRole('button', { name: 'Copy payload' }).waitFor();
    await expectValue(page, 'location.pathname', `/tasks/${taskId}`);
  });

  test('send each keystroke to the view that the previous one opened', async () => {
    const page = await open('/tasks?queue=default');
    const { keyboard } = page;
    await page.locator('tr[data-task]').nth(3).waitFor();
    // Select a row, filter by its handler, then retry. The new list has no selection, so retry applies to all.
    for (const key of ['j', 'x', 'f', 'r']) await keyboard.press(key);
    await page.getByRole('heading', { name: /^Retry \d+ tasks?\?$/ }).waitFor();
    await keyboard.press('Escape');
    await page.getByRole('link', { name: 'Queues' }).click();
    const limit = page.getByRole('button', { name: 'Set limit: queue images' });
    await limit.focus();
    await keyboard.press('l');
    await keyboard.type('70');
    await keyboard.press('Enter');
    await page.getByText('Concurrency limit for queue images set to 70.').waitFor();
    // The focus returns to the same queue.
    await expectValue(page, 'document.activeElement?.ariaLabel', 'Set limit: queue images');
    await keyboard.press('z');
    await keyboard.press('Enter');
    await page.getByText('Concurrency limit for queue images').waitFor({ state: 'detached' });
  });

  test('ignore a stale search result while the user keeps typing', async () => {
    const page = await open('/queues');
    let answer = () => {};
    const held = new Promise<void>((resolve) => {
      answer = resolve;
    });
    await page.route('**/tasks?search=*', async (route) => {
      await held;
      await route.continue();
    });
    const asked = page.waitForRequest('**/tasks?search=*');
    await page.keyboard.press('/');
    await page.keyboard.type('resize');
    await page.keyboard.press('Enter');
    await asked;
    await page.keyboard.type('-all');
    answer();
    await page.keyboard.press('Enter');
    await page.getByText('No results for "resize-all"').waitFor();
    await expectValue(page, 'location.pathname', '/queues');
  });

  test('count retrying tasks as failures unless the URL excludes them', async () => {
    await it.ask('/tasks', { handler: 'fetch', payload: null, retries: 1, backoffMs: 600_000, backoffMaxMs: 600_000 });
    const page = await open('/failures');
    const cause = page.getByRole('listitem').filter({ hasText: 'no route to host' });
    await cause.getByText('retrying').waitFor();
    const choice = page.getByLabel('Include tasks that are being retried');
    await choice.uncheck();
    await expectCount(cause, 0);
    await page.getByRole('link', { name: 'last 7 days' }).click();
    await expectValue(page, 'location.search', '?since=7d&again=no');
    await page.reload();
    await page.getByRole('heading', { name: /failed task|No failures/ }).waitFor();
    expect(await choice.isChecked()).toBe(false);
    await choice.check();
    // The cause links to the tasks that it counts.
    await cause.getByRole('link', { name: 'fetch', exact: true }).click();
    await page.locator('tr[data-task] .row-link').click();
    await page.getByText('connect failed (EHOSTUNREACH)').first().waitFor();
  });

  test('offer to search on when an empty page has a next one', async () => {
    const { tasks } = await it.ask<TaskPage>('/tasks?handler=resize');
    const page = await open('/tasks?handler=resize');
    const isFirstPage = (url: URL) => url.pathname === '/api/v1/tasks' && !url.searchParams.has('before');
    await page.route(isFirstPage, (route) => route.fulfill({ json: { tasks: [], next: tasks[0]?.taskId } }));
    await page.reload();
    await page.getByRole('link', { name: 'Search older tasks' }).click();
    await page.locator(`tr[data-task="${tasks[1]?.taskId}"]`).waitFor();
  });

  test('jump to a typed time and put it in a shareable URL', async () => {
    const { tasks } = await it.ask<TaskPage>('/tasks?handler=resize');
    const page = await open('/tasks?handler=resize', { timezoneId: 'America/New_York' });
    await page.getByRole('button', { name: 'Go to time…' }).waitFor();
    await page.keyboard.press('t');
    await page.keyboard.type('noon');
    await page.keyboard.press('Enter');
    await page.getByText('Invalid time "noon"').waitFor();
    await page.getByText('For example 02:47, yesterday 14:00').waitFor();
    await page.keyboard.press('Control+A');
    await page.keyboard.type('2026-01-05 02:47');
    await page.keyboard.press('Enter');
    await page.getByText('No older tasks').waitFor();
    // The typed minute is included in full.
    await expectValue(page, "new URL(location).searchParams.get('before')", '2026-01-05T07:48:00Z');
    const between = new Date((tasks[1]?.submittedAt ?? 0) + 1).toISOString();
    await page.goto(new URL(`/tasks?handler=resize&before=${between}`, it.link).href);
    await page.locator(`tr[data-task="${tasks[1]?.taskId}"]`).waitFor();
    await page.getByText('Submitted before').waitFor();
    await page.getByRole('link', { name: '← Newest' }).click();
    await page.locator(`tr[data-task="${tasks[0]?.taskId}"]`).waitFor();
  });

  test("preview a backfill in the schedule's time zone and the viewer's", async () => {
    const page = await open('/schedules', { timezoneId: 'America/New_York' });
    await page
      .getByText(/^\w+ \d{4}-\d\d-\d\d 02:30 UTC$/)
      .first()
      .waitFor();
    await page.getByRole('button', { name: 'Backfill: nightly' }).press('Enter');
    const dialog = page.getByRole('dialog', { name: 'Backfill nightly' });
    // The default range is yesterday.
    await dialog.getByRole('button', { name: 'Submit 1 task' }).waitFor();
    await dialog.getByLabel('From').fill('2026-01-01T00:00');
    await dialog.getByLabel('Until').fill('2026-01-04T00:00');
    await dialog.getByText('Thu 2026-01-01 02:30 UTC').waitFor();
    await dialog.getByText('Sat 2026-01-03 02:30 UTC').waitFor();
    await dialog.getByText('Wed 2025-12-31 21:30 your time').waitFor();
    await dialog.getByText('reeve schedules backfill nightly --from 2026-01-01T00:00 --to 2026-01-04T00:00').waitFor();
    await dialog.getByRole('button', { name: 'Submit 3 tasks' }).press('Enter');
    await page.getByRole('heading', { name: '3 tasks submitted' }).waitFor();
    await page.getByRole('link', { name: 'View tasks of nightly' }).click();
    await page.locator('tr[data-task]').nth(2).waitFor();
  });

  test('link a problem to its tasks and to the page that resolves it', async () => {
    const page = await open('/');
    await page.getByText(/ 1 coordinator online\.$/).waitFor();
    await page.getByRole('link', { name: /^View tasks: 1 task cannot start/ }).waitFor();
    // The tab title and icon also signal the problem.
    await eventually(async () => /^\(\d+\) Overview/.test(await page.title()), { what: 'the title is updated' });
    const icon =
      "((icon) => icon.getAttribute('href') === icon.dataset.alert)(document.querySelector('link[rel=icon]'))";
    await expectValue(page, icon, true);
    await page.getByRole('link', { name: /^Machines: 1 task cannot start/ }).click();
    await page.getByRole('heading', { name: / on 1 host$/ }).waitFor();
  });

  test('support keyboard shortcuts until they are turned off', async () => {
    const page = await open('/', { timezoneId: 'America/New_York' });
    const press = async (...keys: readonly string[]) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    await press('g', 't');
    const time = page.locator('tr[data-task] time').first();
    const here = await time.textContent();
    await press('j', 'x');
    await page.getByRole('button', { name: /^(Retry|Cancel) 1 s/ }).waitFor();
    await press('u');
    await eventually(async () => (await time.textContent()) !== here, { what: 'times are in UTC' });
    await page.goto(new URL('/tasks?tag.customer=42', it.link).href);
    await time.waitFor();
    await press('j', 'f');
    await page.getByRole('link', { name: 'handler: resize. Remove filter' }).waitFor();
    await press('?');
    await page.getByLabel('Enable single-key shortcuts').uncheck();
    await press('Escape', 'g', 'f');
    await expectValue(page, 'location.pathname', '/tasks');
  });

  test('offer to remove the narrowest condition of a filter without matches', async () => {
    const page = await open('/tasks?queue=images&handler=absent');
    await page.getByRole('link', { name: 'Remove handler: absent' }).click();
    await page.locator('tr[data-task][data-handler=nobody]').waitFor();
  });

  test('hide payloads from a key without the "payloads" right', async () => {
    const { key } = await it.ask<{ readonly key: string }>('/tokens', { name: 'looks', may: ['read'] });
    const page = await open(`/tasks/${taskId}`, {}, `${new URL(it.link).origin}/#key=${key}`);
    await page.getByText('Hidden: requires the "payloads" right').first().waitFor();
    await expectCount(page.getByText('"file"'), 0);
  });

  test('show the namespace in the header and the title', async () => {
    await reeve.reeve.namespaces.create('photos');
    const { link } = await startConsole(reeve.connect, { namespace: 'photos' });
    const page = await open('/', {}, link);
    await page.locator('header').getByText('photos', { exact: true }).waitFor();
    await eventually(async () => /photos · Reeve$/.test(await page.title()), { what: 'the title is updated' });
  });

  test('require Enter after the cancel shortcut, and offer a skip link', async () => {
    const { tasks } = await it.ask<TaskPage>('/tasks?handler=nobody');
    const page = await open(`/tasks/${tasks[0]?.taskId}`);
    const focused = 'document.activeElement?.id || document.activeElement?.textContent';
    await page.locator('a.skip').press('Enter');
    await expectValue(page, focused, 'page');
    await page.getByRole('button', { name: 'Cancel' }).waitFor();
    await page.keyboard.press('c');
    await expectValue(page, focused, 'Cancel task');
    await page.keyboard.press('Enter');
    await page.getByText('Cancellation requested.').waitFor();
  });

  test('show rich values, and keep them in an edited rerun', async () => {
    const payload = { at: new Date(0), cents: 2n ** 70n, byId: new Map([[1, 'a']]) };
    const task = await reeve.reeve.submit('nobody', payload, { queue: 'rich' });
    await task.cancel();
    await task.finished();
    const page = await open(`/tasks/${task.taskId}`);
    await page.getByText('Date("1970-01-01T00:00:00.000Z")').waitFor();
    await page.getByRole('button', { name: 'Edit and rerun…' }).click();
    await page.getByRole('button', { name: 'Submit', exact: true }).click();
    await page.getByRole('link', { name: `task ${task.taskId}` }).waitFor();
    const rerun = reeve.reeve.task(new URL(page.url()).pathname.slice('/tasks/'.length));
    expect(await rerun.payload()).toEqual(payload);
  });

  test('link an edited rerun and its original to each other', async () => {
    const page = await open(`/tasks/${taskId}`);
    await page.getByRole('button', { name: 'Edit and rerun…' }).click();
    const text = page.getByRole('textbox', { name: 'Task (JSON)' });
    const request = JSON.parse(await text.inputValue()) as object;
    await text.fill(JSON.stringify({ ...request, handler: 'nobody', queue: 'again' }));
    await page.getByRole('button', { name: 'Submit', exact: true }).click();
    await page.getByRole('link', { name: `task ${taskId}` }).click();
    await page.getByRole('link', { name: '1 waiting' }).click();
    await page.getByRole('link', { name: `retryOf: ${taskId}. Remove filter` }).waitFor();
    await expectCount(page.locator('tr[data-task]'), 1);
  });
});
