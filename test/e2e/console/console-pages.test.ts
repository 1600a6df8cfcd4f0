import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { TaskPage } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(120_000);

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
/** What a task says is never more than text. */
const HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=2</script>';

let isBroken = true;
const handlers = {
  resize: ({ file }: { readonly file: string }) => {
    if (isBroken) throw new TypeError(`no space left for ${file}`);
    return { file };
  },
  fetch: () => {
    throw new Error('no route to host');
  },
};

let reeve: TestReeve;
let it: TestConsole;
let browser: Browser;
const taskId = newTaskId();
/** What browsers complain about: a policy that was broken, a script that failed. */
let complaints: string[] = [];

async function open(path: string, options: BrowserContextOptions = {}, link = it.link): Promise<Page> {
  const context = await browser.newContext({ viewport: { width: 1_440, height: 900 }, ...options });
  const page = await context.newPage();
  page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()));
  page.on('pageerror', (error) => complaints.push(error.message));
  await page.goto(link.replace('/#', `${path}#`));
  await page.waitForSelector('main h1');
  return page;
}

/** What keeps somebody from using a page. Axe is put into it, which its own policy would forbid. */
async function findingsOn(page: Page) {
  await page.evaluate(axe);
  return page.evaluate(async () => {
    const { violations } = await (globalThis as unknown as { axe: Axe }).axe.run();
    return violations.map(({ id, nodes }) => [id, ...nodes.map(({ html }) => html)]);
  });
}

/** How much wider the page is than the screen. */
const OVERHANG = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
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
  '/calls',
  '/problems/task_unknown',
];
const WIDTHS = [360, 1_440];
const THEMES = ['light', 'dark'] as const;

const described = browserPath === undefined ? describe.skip : describe;

described('in a browser', () => {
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
      what: 'all that fail have failed',
    });
  }, 120_000);

  afterEach(() => {
    expect(complaints).toEqual([]);
    complaints = [];
  });

  const views = WIDTHS.flatMap((width) => THEMES.map((theme) => [width, theme] as const));

  test.each(views)('every page can be used by everybody, %i px wide, in the %s theme', async (width, colorScheme) => {
    const page = await open('/', { viewport: { width, height: 800 }, colorScheme, bypassCSP: true });
    for (const path of PAGES) {
      await page.goto(new URL(path, it.link).href);
      await page.waitForSelector('main h1 ~ :is(table, .empty, ul, dl, section)');
      const findings = await findingsOn(page);
      expect({ path, findings, overhang: await page.evaluate<number>(OVERHANG) }).toEqual({
        path,
        findings: [],
        overhang: 0,
      });
    }
    await page.context().close();
  });

  test('what a task says is text, in lists and on its own page', async () => {
    for (const path of [`/tasks/${taskId}`, '/tasks', '/failures', '/']) {
      const page = await open(path);
      await page.getByText('onerror').first().waitFor({ state: 'attached' });
      expect(await page.locator('main img, main script').count()).toBe(0);
      expect(await page.title()).toMatch(/Reeve$/);
      await page.context().close();
    }
  });

  test('on a telephone, the buttons of a task are at the thumb, and not behind others', async () => {
    const page = await open(`/tasks/${taskId}`, { viewport: { width: 360, height: 780 } });
    await page.getByRole('link', { name: 'All as text' }).waitFor();
    // It has to reach the button, as a thumb has.
    await page.getByRole('button', { name: 'Run again' }).click({ trial: true });
    // The name of the page is in sight, however many stand before it.
    await page.goto(new URL('/fleets', it.link).href);
    const name = page.getByRole('link', { name: 'Fleets' });
    await eventually(
      async () => {
        const box = await name.boundingBox();
        return box !== null && box.x >= 0 && box.x + box.width <= 360;
      },
      { what: 'it is in sight' },
    );
    await page.context().close();
  });

  test('the colours are those that were chosen, also after a visit elsewhere', async () => {
    const page = await open('/', { colorScheme: 'light' });
    const back = () => page.evaluate<string>('getComputedStyle(document.documentElement).backgroundColor');
    const light = await back();
    const button = page.getByRole('button', { name: 'Colours' });
    await button.click();
    expect(await back()).toBe(light);
    await button.click();
    await page.reload();
    await button.getByText('dark').waitFor();
    expect(await back()).not.toBe(light);
    await page.context().close();
  });

  test('the key leaves the address, and nobody gets in without one', async () => {
    const page = await open('/tasks');
    expect(page.url()).not.toContain('key');
    const stranger = await (await browser.newContext()).newPage();
    await stranger.goto(page.url());
    await stranger.getByText('This console needs a key').waitFor();
    await stranger.getByLabel('Link or key').fill(it.link);
    await stranger.keyboard.press('Enter');
    await stranger.getByRole('heading', { name: /^Tasks/ }).waitFor();
    // That it was asked who it is, and had no answer, is what the browser has to say.
    complaints = [];
    await Promise.all([page, stranger].map((one) => one.context().close()));
  });

  test('a link put over a page that is open lets in, and a key that holds no more is told', async () => {
    const context = await browser.newContext();
    const page = await context.newPage();
    await page.goto(new URL('/', it.link).href);
    await page.getByText('This console needs a key').waitFor();
    await page.goto(it.link);
    const hold = page.getByTitle('Hold all still');
    await hold.click();
    await context.clearCookies();
    await hold.click();
    await page.getByText('Your key does not hold any more.').waitFor();
    await context.close();
  });

  test('who may only look sees the buttons, off, and why', async () => {
    const page = await open(`/tasks/${taskId}`, {}, it.readOnlyLink);
    const button = page.getByRole('button', { name: 'Run again' });
    expect(await button.getAttribute('aria-disabled')).toBe('true');
    expect(await button.getAttribute('title')).toContain('lacks the right "operate"');
    await page.context().close();
  });

  test('from "something is wrong" to "retried" by keyboard alone', async () => {
    const page = await open('/');
    await page.getByText(/^resize failed 3 times: no space left for a\.png$/).waitFor();
    isBroken = false;
    const { keyboard } = page;
    const focused = () => page.evaluate<string>("document.activeElement?.closest('li')?.textContent ?? ''");
    for (let presses = 0; presses < 10 && !(await focused()).includes('a.png'); presses += 1) await keyboard.press('j');
    await keyboard.press('r');
    await page.getByRole('heading', { name: 'Retry 3 tasks?' }).waitFor();
    // The same for a terminal.
    await page.getByText(/^reeve tasks retry (?=.*--handler resize).*--cause \w+/).waitFor();
    const isAt = async (name: string) =>
      (await page.evaluate<string>('document.activeElement?.textContent ?? ""')).trim() === name;
    for (let presses = 0; presses < 10 && !(await isAt('Retry all')); presses += 1) await keyboard.press('Tab');
    await keyboard.press('Enter');
    await page.getByText('3 tasks run again.').waitFor();
    await keyboard.press('Escape');
    await page.getByText(/failed 3 times/).waitFor({ state: 'detached' });
    expect(await it.ask('/tasks/groups?handler=resize&state=succeeded')).toMatchObject({ tasks: 3 });
    await page.context().close();
  });

  test('the task of a customer is found by "/", by its tag or its payload, and others like it by a click', async () => {
    const page = await open('/');
    await page.keyboard.press('/');
    await page.keyboard.type('customer=42');
    await page.keyboard.press('Enter');
    await page.locator(`tr[data-task="${taskId}"]`).waitFor();
    expect(new URL(page.url()).searchParams.get('tag.customer')).toBe('42');
    expect(await page.locator('tr[data-task]').count()).toBe(1);
    await page.getByRole('link', { name: 'tag.customer: 42. Leave this condition out' }).click();
    await page.locator('tr[data-task]').nth(3).waitFor();
    await page.goto(new URL(`/tasks/${taskId}`, it.link).href);
    await page.getByRole('link', { name: 'customer=42' }).click();
    await page.getByRole('link', { name: 'tag.customer: 42. Leave this condition out' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('IMG SRC');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'text: IMG SRC. Leave this condition out' }).waitFor();
    await page.locator(`tr[data-task="${taskId}"]`).waitFor();
    await page.context().close();
  });

  test('an id that was copied somewhere opens its task, wherever it is pasted', async () => {
    const page = await open('/');
    await page.evaluate(`(() => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'task ${taskId} has failed');
      document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
    })()`);
    await page.getByRole('button', { name: 'Copy the payload' }).waitFor();
    expect(new URL(page.url()).pathname).toBe(`/tasks/${taskId}`);
    await page.context().close();
  });

  test('nobody types too fast: each key is for what the one before it has opened', async () => {
    const page = await open('/tasks?queue=default');
    const { keyboard } = page;
    await page.locator('tr[data-task]').nth(3).waitFor();
    // Marks the first, sees only its handler, and retries all of that: what was marked belongs to another list.
    for (const key of ['j', 'x', 'f', 'r']) await keyboard.press(key);
    await page.getByRole('heading', { name: /^Retry \d+ tasks?\?$/ }).waitFor();
    await keyboard.press('Escape');
    await page.getByRole('link', { name: 'Queues' }).click();
    const limit = page.getByRole('button', { name: 'Limit queue images' });
    await limit.focus();
    await keyboard.press('l');
    await keyboard.type('70');
    await keyboard.press('Enter');
    await page.getByText('Queue images runs at most 70 at a time.').waitFor();
    // The next key is for the same queue again.
    expect(await page.evaluate('document.activeElement?.ariaLabel')).toBe('Limit queue images');
    await keyboard.press('z');
    await keyboard.press('Enter');
    await page.getByText('Queue images runs').waitFor({ state: 'detached' });
    await page.context().close();
  });

  test('whoever types on while something is sought is left alone', async () => {
    const page = await open('/queues');
    let answer = () => {};
    const held = new Promise<void>((resolve) => {
      answer = resolve;
    });
    await page.route('**/tasks/groups*', async (route) => {
      await held;
      await route.continue();
    });
    const asked = page.waitForRequest('**/tasks/groups*');
    await page.keyboard.press('/');
    await page.keyboard.type('resize');
    await page.keyboard.press('Enter');
    await asked;
    await page.keyboard.type('-all');
    answer();
    await page.keyboard.press('Enter');
    await page.getByText('Nothing here is called "resize-all"').waitFor();
    expect(new URL(page.url()).pathname).toBe('/queues');
    await page.context().close();
  });

  test('a chart says what it shows, and has the numbers for whoever wants them', async () => {
    const page = await open('/failures', { bypassCSP: true });
    await page.getByRole('link', { name: 'Now' }).click();
    const chart = page.locator('summary', { has: page.getByRole('img', { name: /^In: \d+ tasks in the last hour/ }) });
    await chart.press('Enter');
    const table = page.getByRole('table', { name: /^In: \d+ tasks/ });
    await table
      .getByRole('row', { name: /^\d\d:\d\d:\d\d \d+$/ })
      .first()
      .waitFor();
    await table.getByRole('row', { name: 'else 0' }).waitFor();
    expect(await findingsOn(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await table.waitFor({ state: 'detached' });
    expect(new URL(page.url()).pathname).toBe('/');
    await page.context().close();
  });

  test('failures that will be tried again count, unless the address leaves them out', async () => {
    await it.ask('/tasks', { handler: 'fetch', payload: null, retries: 1, backoffMs: 600_000, backoffMaxMs: 600_000 });
    const page = await open('/failures');
    const cause = page.getByRole('listitem').filter({ hasText: 'no route to host' });
    await cause.getByText('will be tried again').waitFor();
    const choice = page.getByLabel('also those that will be tried again');
    await choice.uncheck();
    await cause.waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'last 7 days' }).click();
    expect(new URL(page.url()).search).toBe('?since=7d&again=no');
    await page.reload();
    await page.getByRole('heading', { name: /failed for|No failures/ }).waitFor();
    expect(await choice.isChecked()).toBe(false);
    await choice.check();
    // From here to the tasks that it counts.
    await cause.getByRole('link', { name: 'fetch', exact: true }).click();
    await page.locator('tr[data-task]').waitFor();
    await page.context().close();
  });

  test('a list goes to a time that is typed, which others find by the same address', async () => {
    const { tasks } = await it.ask<TaskPage>('/tasks?handler=resize');
    const page = await open('/tasks?handler=resize', { timezoneId: 'America/New_York' });
    await page.getByRole('button', { name: 'Go to time…' }).waitFor();
    await page.keyboard.press('t');
    await page.keyboard.type('noon');
    await page.keyboard.press('Enter');
    await page.getByText('"noon" is no time').waitFor();
    await page.getByText('Such as 02:47, yesterday 14:00').waitFor();
    await page.keyboard.press('Control+A');
    await page.keyboard.type('2026-01-05 02:47');
    await page.keyboard.press('Enter');
    await page.getByText('None is older').waitFor();
    // A minute is shown whole.
    expect(new URL(page.url()).searchParams.get('before')).toBe('2026-01-05T07:48:00Z');
    const between = new Date((tasks[1]?.submittedAt ?? 0) + 1).toISOString();
    await page.goto(new URL(`/tasks?handler=resize&before=${between}`, it.link).href);
    await page.locator(`tr[data-task="${tasks[1]?.taskId}"]`).waitFor();
    await page.getByText('Submitted before').waitFor();
    await page.getByRole('link', { name: '← Newest' }).click();
    await page.locator(`tr[data-task="${tasks[0]?.taskId}"]`).waitFor();
    await page.context().close();
  });

  test('the times that a schedule is to make up for are shown before, in its zone and in mine', async () => {
    const page = await open('/schedules', { timezoneId: 'America/New_York' });
    await page.getByText(/^\w+ \d{4}-\d\d-\d\d 02:30 UTC$/).waitFor();
    await page.getByRole('button', { name: 'Backfill: nightly' }).press('Enter');
    const dialog = page.getByRole('dialog', { name: 'Backfill nightly' });
    // Yesterday, unless somebody says another time.
    await dialog.getByRole('button', { name: 'Submit 1 task' }).waitFor();
    await dialog.getByLabel('From').fill('2026-01-01T00:00');
    await dialog.getByLabel('Until').fill('2026-01-04T00:00');
    await dialog.getByText('Thu 2026-01-01 02:30 UTC').waitFor();
    await dialog.getByText('Sat 2026-01-03 02:30 UTC').waitFor();
    await dialog.getByText('Wed 2025-12-31 21:30 here').waitFor();
    await dialog.getByText('reeve schedules backfill nightly --from 2026-01-01T00:00 --to 2026-01-04T00:00').waitFor();
    await dialog.getByRole('button', { name: 'Submit 3 tasks' }).press('Enter');
    await page.getByRole('heading', { name: '3 tasks submitted' }).waitFor();
    await page.getByRole('link', { name: 'See the tasks of nightly' }).click();
    await page.locator('tr[data-task]').nth(2).waitFor();
    await page.context().close();
  });

  test('a problem leads to its tasks, and to where it can be solved', async () => {
    const page = await open('/');
    await page.getByText(/, 1 coordinator at work\.$/).waitFor();
    await page.getByRole('link', { name: /^See the tasks: 1 task cannot start/ }).waitFor();
    // So does the tab, for those who look elsewhere.
    await eventually(async () => /^\(\d+\) Now/.test(await page.title()), { what: 'the tab says it' });
    const icon =
      "((icon) => icon.getAttribute('href') === icon.dataset.alert)(document.querySelector('link[rel=icon]'))";
    expect(await page.evaluate<boolean>(icon)).toBe(true);
    await page.getByRole('link', { name: /^Machines: 1 task cannot start/ }).click();
    await page.getByRole('heading', { name: / on 1 host$/ }).waitFor();
    await page.context().close();
  });

  test('keys go to pages, mark rows, filter by them and switch times, until they are turned off', async () => {
    const page = await open('/', { timezoneId: 'America/New_York' });
    const press = async (...keys: readonly string[]) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    await press('g', 't');
    const time = page.locator('tr[data-task] time').first();
    const here = await time.textContent();
    await press('j', 'x');
    await page.getByRole('button', { name: 'Retry 1 marked' }).waitFor();
    await press('u');
    await eventually(async () => (await time.textContent()) !== here, { what: 'times are in UTC' });
    await page.goto(new URL('/tasks?tag.customer=42', it.link).href);
    await time.waitFor();
    await press('j', 'f');
    await page.getByRole('link', { name: 'handler: resize. Leave this condition out' }).waitFor();
    await press('?');
    await page.getByLabel('Single keys work').uncheck();
    await press('Escape', 'g', 'f');
    expect(new URL(page.url()).pathname).toBe('/tasks');
    await page.context().close();
  });

  test('a filter that nothing fits offers to leave its narrowest condition out', async () => {
    const page = await open('/tasks?queue=images&handler=absent');
    await page.getByRole('link', { name: 'Without handler: absent' }).click();
    await page.locator('tr[data-task][data-handler=nobody]').waitFor();
    await page.context().close();
  });

  test('who may not see payloads reads so in their place', async () => {
    const { key } = await it.ask<{ readonly key: string }>('/tokens', { name: 'looks', may: ['read'] });
    const page = await open(`/tasks/${taskId}`, {}, `${new URL(it.link).origin}/#key=${key}`);
    await page.getByText('hidden: your key lacks the right "payloads"').first().waitFor();
    expect(await page.getByText('"file"').count()).toBe(0);
    await page.context().close();
  });

  test('the pages of a namespace say whose they are', async () => {
    await reeve.reeve.namespaces.create('photos');
    const { link } = await startConsole(reeve.connect, { namespace: 'photos' });
    const page = await open('/', {}, link);
    await page.locator('header').getByText('photos', { exact: true }).waitFor();
    await eventually(async () => /photos · Reeve$/.test(await page.title()), { what: 'the tab says it' });
    await page.context().close();
  });

  test('a key that was hit by mistake cancels nothing, and the first link leads past all others', async () => {
    const { tasks } = await it.ask<TaskPage>('/tasks?handler=nobody');
    const page = await open(`/tasks/${tasks[0]?.taskId}`);
    const focused = () => page.evaluate<string>('document.activeElement?.id || document.activeElement?.textContent');
    await page.locator('a.skip').press('Enter');
    expect(await focused()).toBe('page');
    await page.getByRole('button', { name: 'Cancel' }).waitFor();
    await page.keyboard.press('c');
    expect(await focused()).toBe('Cancel');
    await page.keyboard.press('Enter');
    await page.getByText('It is asked to end.').waitFor();
    await page.context().close();
  });

  test('a task that is submitted again with changes leads to the first one, and that one back', async () => {
    const page = await open(`/tasks/${taskId}`);
    await page.getByRole('button', { name: 'Again with changes…' }).click();
    const text = page.getByRole('textbox', { name: 'What to submit' });
    const request = JSON.parse(await text.inputValue()) as object;
    await text.fill(JSON.stringify({ ...request, handler: 'nobody', queue: 'again' }));
    await page.getByRole('button', { name: 'Submit', exact: true }).click();
    await page.getByRole('link', { name: `task ${taskId}` }).click();
    await page.getByRole('link', { name: '1 waiting' }).click();
    await page.getByRole('link', { name: `retryOf: ${taskId}. Leave this condition out` }).waitFor();
    expect(await page.locator('tr[data-task]').count()).toBe(1);
    await page.context().close();
  });
});

interface Axe {
  run(): Promise<{
    readonly violations: readonly { readonly id: string; readonly nodes: readonly { readonly html: string }[] }[];
  }>;
}
