import { readFileSync } from 'node:fs';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { eventuallyPasses } from '@reeve/testkit';
import { browserPath } from '../../browser.ts';
import { expectCount, expectFlawless, expectTexts, waitUntilLoaded } from '../../page-assertions.ts';
import { addFleet } from '../fleet-fixture.ts';
import { broken, FAN_OUT, failReads, type ReadsStage, startReadsStage } from './reads-stage.ts';

jest.setTimeout(120_000);

/** The API paths that each page reads. A `*` stands for the item that the page is about. */
const PAGES: Readonly<Record<string, readonly string[]>> = {
  '/': ['/statistics'],
  '/tasks': ['/tasks', '/tasks/counts'],
  '/failures': ['/failures', '/handlers'],
  '/charts': ['/statistics', '/handlers'],
  '/submit': ['/openapi.json', '/workers'],
  '/queues': ['/statistics', '/rates', '/breakers', '/keys', '/weights'],
  '/handlers': ['/handlers', '/statistics', '/subscriptions'],
  '/schedules': ['/schedules'],
  '/workflows': ['/workflows'],
  '/machines': ['/workers', '/masters', '/fleets', '/tasks/groups', '/coordinators'],
  '/fleets': ['/fleets'],
  '/access': ['/tokens', '/people'],
  '/audit': ['/audit'],
  '/calls': ['/openapi.json'],
  '/tasks/*': ['/tasks/*', '/tasks/*/steps', '/tasks/*/children', '/tasks/*/logs', '/workflows/*', '/tasks/counts'],
  '/queues/*': [
    ...['/statistics', '/rates', '/weights', '/queues/*/tenants', '/workers'],
    ...['/tasks', '/tasks/counts', '/tasks/groups'],
  ],
  '/handlers/*': ['/handlers', '/statistics', '/rates', '/workers', '/tasks', '/tasks/counts', '/tasks/groups'],
  '/schedules/*': ['/schedules', '/schedules/*/next', '/tasks'],
  '/fleets/*': ['/fleets/*', '/fleets/*/logs', '/workers'],
  '/access/*': ['/people/*'],
  '/workers/*': ['/workers', '/fleets', '/tasks'],
  '/problems/*': [],
};

/** The offline banner covers the first two, and a row without a preview says nothing about its payload. */
const UNREPORTED = ['/session', '/events', '/tasks/previews'];

let stage: ReadsStage;
let items: Readonly<Record<string, string | undefined>>;

test('the table lists every route of the console', () => {
  const source = readFileSync('apps/console-web/src/routes.tsx', 'utf8');
  const routes = source
    .matchAll(/\b(href|prefix): '(\/[^']*)'/g)
    .map(([, kind, path]) => (kind === 'href' ? path : `${path}/*`));
  expect(Object.keys(PAGES).sort()).toEqual([...routes].sort());
});

(browserPath === undefined ? describe.skip : describe)('in a browser', () => {
  beforeAll(async () => {
    stage = await startReadsStage();
    const { cluster, it } = stage;
    await addFleet(cluster.connect, 'started\n');
    await cluster.reeve.schedules.put('nightly', { cron: '0 3 * * *', task: { handler: 'sync' } });
    const { taskId } = await it.ask<{ readonly taskId: string }>('/workflows', {
      name: 'items',
      workflow: FAN_OUT,
      input: [1, 2],
    });
    await it.ask(`/tasks/${taskId}?waitMs=30000`);
    const { workers } = await it.ask<{ readonly workers: readonly { readonly workerId: string }[] }>('/workers');
    items = {
      ...{ tasks: taskId, queues: 'default', handlers: 'sync', schedules: 'nightly', fleets: 'images' },
      ...{ access: 'ada', workers: workers[0]?.workerId, problems: 'not_found' },
    };
  }, 120_000);

  afterEach(async () => {
    broken.clear();
    expect(await stage.closePages()).toEqual([]);
  });

  test.each(Object.entries(PAGES))('%s shows the error of each of its reads', async (route, reads) => {
    const fill = (path: string) => path.replace('*', items[route.split('/')[1] ?? ''] ?? '');
    const page = await stage.open(fill(route));
    const requested = new Set<string>();
    page.on('request', (request) => requested.add(new URL(request.url()).pathname));
    for (const path of reads.map(fill)) {
      const repair = await failReads(page, path);
      await page.reload();
      await page
        .locator('main .error-text', { hasText: `Cannot read ${path}.` })
        .first()
        .waitFor();
      await repair();
    }
    await page.reload();
    await waitUntilLoaded(page);
    await eventuallyPasses(async () => {
      const paths = [...requested].flatMap((path) => (path.startsWith('/api/v1/') ? path.slice('/api/v1'.length) : []));
      expect(new Set(paths.filter((path) => !UNREPORTED.includes(path)))).toEqual(new Set(reads.map(fill)));
    });
    await expectCount(page.locator('.read-error'), 0);
  });

  test('a failed update replaces the task list, and keeps the input of an open dialog', async () => {
    const { reeve } = stage.cluster;
    const list = await stage.open('/tasks');
    await list.locator('table.tasks').waitFor();
    await failReads(list, '/tasks');
    await reeve.submit('sync');
    await list.getByRole('alert').getByText('Cannot read /tasks.').waitFor();
    await expectCount(list.locator('table.tasks'), 0);

    const page = await stage.open('/handlers');
    await page.getByRole('button', { name: 'Emit…' }).click();
    await page.getByLabel(/^Payload/).fill('42');
    await failReads(page, '/subscriptions');
    // The second request shows that the page has processed the first failure.
    for (let failures = 0; failures < 2; failures += 1)
      await Promise.all([page.waitForResponse('**/subscriptions'), reeve.submit('sync')]);
    expect(await page.getByLabel(/^Payload/).inputValue()).toBe('42');
    await page.keyboard.press('Escape');
    await page.getByRole('alert').getByText('Cannot read /subscriptions.').waitFor();
  });

  test('Queues shows a circuit breaker as it opens, and closes it', async () => {
    const { reeve } = stage.cluster;
    await reeve.breakers.set({ handler: 'sync' }, { failures: 1, backoff: '1h', backoffMax: '1h' });
    const page = await stage.open('/queues');
    const panel = page.getByRole('region', { name: 'Circuit breakers' });
    await expectTexts(panel.locator('[data-name=State]'), ['Closed']);
    broken.add('crm');
    await reeve.submit('sync', 'crm', { retries: 0 });
    await expectTexts(panel.locator('[data-name=State]'), ['Open']);
    broken.clear();
    const held = await reeve.submit('sync');
    await page.getByText('Breaker open').waitFor();
    await expectFlawless(page);
    await panel.getByRole('button', { name: 'Close breaker: handler sync' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Close breaker' }).click();
    await held.result();
    await expectTexts(panel.locator('[data-name=State]'), ['Closed']);
  });

  test('Handlers lists a subscription, and emits its event', async () => {
    const page = await stage.open('/handlers');
    const panel = page.getByRole('region', { name: 'Subscriptions' });
    await expectTexts(panel.getByRole('rowheader'), ['signed-up']);
    await expectTexts(panel.locator('[data-name=Workers]'), [' 1 worker']);
    await expectFlawless(page);
    await panel.getByRole('button', { name: 'Emit…' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Emit', exact: true }).click();
    await expectTexts(page.getByRole('row', { name: /^welcome/ }).locator('[data-name=Succeeded]'), ['1']);
  });
});
