import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { runWorker } from '@reeve/library';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import type { Page } from 'playwright-core';
import { browserPath, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { expectFlawless, expectValue, waitUntilLoaded } from '../../page-assertions.ts';
import { addFleet } from '../fleet-fixture.ts';

jest.setTimeout(120_000);

const HOSTILE = '<img src=x onerror="document.title=1">';
/** Needs escaping in both URLs and HTML, and is too long for a phone's line. */
const ODD_HANDLER = `<b>a/b?c=%#${'h'.repeat(100)}`;

let cluster: TestReeve;
let it: TestConsole;
/** Runs under the content security policy. */
let page: Page;
let browserErrors: string[] = [];

async function open(path: string): Promise<void> {
  await page.goto(new URL(path, it.link).href);
}

async function press(name: string): Promise<void> {
  await page.getByRole('button', { name, exact: true }).press('Enter');
}

/** Presses a dialog's button, and waits until the page takes input again. */
async function confirm(name: string): Promise<void> {
  await press(name);
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function readOpenedTask() {
  await page.waitForURL(/\/tasks\/[0-9a-f-]{36}$/);
  return it.ask(`${new URL(page.url()).pathname}?waitMs=30000`);
}

(browserPath === undefined ? describe.skip : describe)('detail pages', () => {
  beforeAll(async () => {
    cluster = await startReeve({ handlers: { echo: (payload: unknown) => payload } });
    atTestEnd(cluster.stop);
    await addFleet(cluster.connect, `${HOSTILE}\n`);
    it = await startConsole(cluster.connect);
    await (await cluster.reeve.submit('echo', { first: true })).result();
    await it.ask('/tasks', { handler: ODD_HANDLER, fairnessKey: HOSTILE });
    await cluster.reeve.schedules.put('yearly', { cron: '0 0 1 1 *', task: { handler: 'echo', payload: HOSTILE } });
    page = await (await startBrowser()).newPage();
    // A rejected request is logged too, but the page reports those itself.
    page.on('console', (message) => {
      if (message.type() === 'error' && !message.text().includes('status of 400')) browserErrors.push(message.text());
    });
    page.on('pageerror', (error) => browserErrors.push(error.message));
    await page.goto(it.link);
    await page.waitForSelector('main h1');
  }, 120_000);

  afterEach(() => {
    expect(browserErrors).toEqual([]);
    browserErrors = [];
  });

  test('link to each other, and pass accessibility checks on a phone and in both themes', async () => {
    const steps = [
      ['Queues', 'Wait p95'],
      ['default', 'Run p95'],
      [ODD_HANDLER, 'No worker offers this handler'],
      ['Handlers', 'echo'],
      ['echo', 'Started'],
      [
        (await cluster.reeve.workers()).find(({ record }) => record?.handlers.includes('echo'))?.workerId ?? '',
        'Run time',
      ],
      ['Charts', 'By queue'],
      ['Schedules', 'yearly'],
      ['yearly', 'Starts in'],
      ['Fleets', 'images'],
      ['images', HOSTILE],
      ['Submit', 'More options'],
    ] as const;
    await page.setViewportSize({ width: 360, height: 800 });
    for (const [index, [name, text]] of steps.entries()) {
      await page.emulateMedia({ colorScheme: index % 2 === 0 ? 'light' : 'dark' });
      await page.getByRole('link', { name, exact: true }).first().press('Enter');
      await waitUntilLoaded(page);
      await page.getByText(text).first().waitFor({ state: 'attached' });
      await expectFlawless(page);
    }
    await page.setViewportSize({ width: 1_440, height: 900 });
  });

  test('draw charts with a tooltip and a data table, and keep the time range in the URL', async () => {
    await open('/handlers/echo');
    await press('6h');
    const chart = page.getByRole('img', { name: /^Throughput, tasks per 5 min: 1 succeeded/ });
    await chart.locator('.u-over').hover();
    await chart.getByText(/Succeeded \d$/).waitFor();
    await page.getByLabel('Data table: Throughput').press('Enter');
    const table = page.getByRole('table', { name: 'Throughput' });
    await table.getByRole('row', { name: 'Other intervals 0 0' }).waitFor();
    await page.keyboard.press('Escape');
    await table.waitFor({ state: 'detached' });
    await expectValue(page, 'location.search', '?range=6h');
  });

  test("set a queue's rate limit and a tenant's weight, and undo a change", async () => {
    await open('/queues/default');
    await press(`Set weight: ${HOSTILE}`);
    await page.getByRole('spinbutton').fill('2.5');
    await confirm('Save');
    await page.getByRole('cell', { name: '2.5', exact: true }).waitFor();
    await press('Set rate: queue default');
    await page.getByLabel(/^Rate, such as/).fill('fast');
    await press('Save');
    await page.getByRole('alert').getByText('fast').waitFor();
    await page.getByLabel(/^Rate, such as/).fill('120/m');
    await confirm('Save');
    await page.getByText('120/m, burst 2').waitFor();
    await press('Undo');
    await page.getByText('120/m, burst 2').waitFor({ state: 'detached' });
    expect(await it.ask('/rates')).toEqual({ rates: [] });
  });

  test('add and remove the rate limit of a key, and list a queue that has only a rate limit', async () => {
    await it.ask('/rates/queue/idle', { rate: '1/s' }, 'PUT');
    await open('/queues');
    await page.getByRole('button', { name: 'Pause queue idle' }).waitFor();
    await press('Add rate limit…');
    await page.getByLabel(/^Name/).fill('api:acme');
    await page.getByLabel(/^Rate, such as/).fill('5/s');
    await page.getByText('reeve keys set api:acme --rate 5/s').waitFor();
    await confirm('Save');
    await press('Set rate: key api:acme');
    await page.getByLabel(/^Rate, such as/).fill('');
    await confirm('Save');
    await page.getByText('Rate limit for key api:acme removed.').waitFor();
    expect(await it.ask('/rates')).toMatchObject({ rates: [{ name: 'idle' }] });
  });

  test('report a fleet whose workers are up but fail their tasks', async () => {
    const handlers = { resize: () => Promise.reject(new RangeError('broken release')) };
    const worker = await runWorker({
      connect: cluster.connect,
      name: 'images-1',
      queues: ['images'],
      signals: [],
      handlers,
    });
    atTestEnd(() => worker.stop());
    for (const retries of [0, 0, 1])
      await cluster.reeve.submit('resize', null, { queue: 'images', retries, backoff: '1h' });
    await open('/fleets');
    await page
      .getByRole('row', { name: /Tasks failing/ })
      .getByRole('link', { name: 'images' })
      .click();
    await page.getByText('3 of 3 recent tasks failed').waitFor();
  });

  test('scale a fleet and roll it back', async () => {
    await open('/fleets/images');
    await press('Scale…');
    await page.getByRole('spinbutton', { name: 'Workers' }).fill('3');
    await page.getByText('reeve fleet scale images 3').waitFor();
    await confirm('Scale');
    await press('Roll back to revision 1');
    await press('Roll back');
    await page.getByText('Revision 4').waitFor();
    await eventuallyPasses(async () =>
      expect(await it.ask('/fleets/images')).toMatchObject({
        revisions: [{}, {}, { spec: { count: 3 } }, { spec: { count: 1, release: '1'.repeat(64) } }],
      }),
    );
  });

  test('submit a task once, after reporting invalid input', async () => {
    await open('/submit');
    await page.getByRole('combobox', { name: 'Handler' }).selectOption('echo');
    await press('Copy from the latest task');
    await page.waitForFunction("document.querySelector('textarea').value.includes('first')");
    await page.getByLabel('Tags').fill('via=form');
    await page.getByLabel('Timeout', { exact: true }).fill('soon');
    await press('Submit task');
    await page.getByRole('alert').getByText('soon').waitFor();
    await page.getByLabel('Timeout', { exact: true }).fill('90s');
    await page.evaluate(
      "((form) => { form.requestSubmit(); form.requestSubmit(); })(document.querySelector('main form'))",
    );
    expect(await readOpenedTask()).toMatchObject({ spec: { timeoutMs: 90_000 }, status: { result: { first: true } } });
    expect((await cluster.reeve.list({ tags: { via: 'form' } })).tasks).toHaveLength(1);
  });

  test('submit a workflow with its input', async () => {
    const workflow = {
      steps: { a: { task: { handler: 'echo', payload: { $from: 'input' } } } },
      result: { $from: 'a' },
    };
    await open('/submit?workflow=greet');
    await page.getByLabel('Definition').fill(JSON.stringify(workflow));
    await page.getByLabel('Input').fill('"hello"');
    await press('Submit workflow');
    expect(await readOpenedTask()).toMatchObject({ status: { result: 'hello' } });
  });
});
