import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd } from '@reeve/testkit';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { expectCount, expectFlawlessInAllViews, expectValue } from '../../page-assertions.ts';

jest.setTimeout(120_000);

let isBroken = true;
const handlers = {
  list: () => ['a.png', 'b.png', 'c.png'],
  shrink: (file: string) => file.length,
  index: () => {
    if (isBroken) throw new TypeError('no space left on disk');
    return 'indexed';
  },
  tell: () => 'told',
};
const workflow = {
  steps: {
    list: { task: { handler: 'list' } },
    shrink: { task: { handler: 'shrink' }, each: { $from: 'list' } },
    index: { task: { handler: 'index' }, after: 'shrink' },
    tell: { task: { handler: 'tell' }, after: 'index' },
    tidy: { task: { handler: 'tell' }, after: 'index', run: 'finished' },
    unlist: { task: { handler: 'tell' }, undoes: 'list' },
  },
};

let it: TestConsole;
let browser: Browser;
let taskId = '';
let browserErrors: string[] = [];

const open = (path: string, options: BrowserContextOptions = {}) =>
  openPage(browser, it.link.replace('/#', `${path}#`), { ...options, onError: (text) => browserErrors.push(text) });

(browserPath === undefined ? describe.skip : describe)('workflow pages', () => {
  beforeAll(async () => {
    const reeve = await startReeve({ handlers, onError: () => {} });
    atTestEnd(reeve.stop);
    it = await startConsole(reeve.connect);
    browser = await startBrowser();
    ({ taskId } = await it.ask<{ taskId: string }>('/workflows', { name: 'thumbnails', workflow }));
    await it.ask(`/tasks/${taskId}?waitMs=30000`);
  }, 120_000);

  afterEach(() => {
    expect(browserErrors).toEqual([]);
    browserErrors = [];
  });

  test('pass accessibility checks on a desktop and a phone, in both themes', async () => {
    const page = await open('/workflows');
    await page.waitForSelector('main table');
    await expectFlawlessInAllViews(page);
    await page.goto(new URL(`/tasks/${taskId}`, it.link).href);
    await page.waitForSelector('.graph .node');
    await expectFlawlessInAllViews(page);
    await page.context().close();
  });

  test.each(['/', '/failures'])('%s offers no retry of a step, which only its workflow can repeat', async (path) => {
    const page = await open(path);
    await page
      .getByRole('button', { name: /^Review retry/ })
      .first()
      .waitFor();
    await expectCount(page.getByRole('button', { name: /^Retry \d/ }), 0);
    await page.context().close();
  });

  test('a bulk retry asks what to do with a workflow whose clean-up has run', async () => {
    const page = await open('/tasks?state=failed');
    await page.getByRole('button', { name: 'Retry all…' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Retry 0 tasks?').waitFor();
    await dialog.getByLabel('Tasks whose retry is refused (1)').selectOption('keep');
    await dialog.getByText('Retry 1 task?').waitFor();
    await dialog.getByText(/^reeve tasks retry .*--keep/).waitFor();
    await page.context().close();
  });

  test('find, inspect and retry a failed workflow by keyboard alone', async () => {
    const page = await open('/');
    const { keyboard } = page;
    const press = async (...keys: readonly string[]) => {
      for (const key of keys) await keyboard.press(key);
    };
    await press('g', 'w');
    await page.getByRole('heading', { name: '1 workflow' }).waitFor();
    await press('j', 'Enter');
    const row = (name: string) =>
      page.getByRole('row').filter({ has: page.locator('.timeline-title', { hasText: new RegExp(`^${name}`) }) });
    await row('index').getByText('no space left on disk').waitFor();
    await row('tell').getByText('it needs index, which has not succeeded').waitFor();
    await row('shrink').getByText('3 tasks').waitFor();
    const node = (name: string) => page.locator('.graph .node').filter({ has: page.getByText(name, { exact: true }) });
    await node('tell').getByText('skipped').waitFor();
    await expectCount(page.locator('.graph .edge'), 5);
    await node('list').getByText('undone').waitFor();
    await row('unlist').getByText('undoes list').waitFor();
    isBroken = false;
    await press('r');
    await expectValue(page, 'document.activeElement?.textContent', 'Retry');
    await press('Enter');
    const question = page.getByRole('dialog', { name: 'Retry?' });
    await question.getByRole('alert').getByText('"tidy"').waitFor();
    await question.getByRole('radio', { name: 'Resume, and keep the later results' }).press('Space');
    await question.getByText('tidy', { exact: true }).waitFor();
    await question.getByText(`reeve tasks retry ${taskId} --keep`).waitFor();
    await question.getByRole('button', { name: 'Retry' }).press('Enter');
    await question.waitFor({ state: 'detached' });
    // The browser logs the refusals of the retry and of its dry run.
    expect(browserErrors.splice(0)).toEqual(Array(2).fill(expect.stringContaining('409')));
    await page.locator('.page-header').getByText('succeeded').waitFor();
    await node('tell').getByText('succeeded').waitFor();
    await row('tell').getByText('succeeded', { exact: true }).waitFor();

    // Retrying from a step asks for confirmation.
    await row('tell').getByRole('link', { name: 'tell' }).focus();
    await press('r');
    const dialog = page.getByRole('dialog', { name: 'Retry from step tell?' });
    await dialog.getByText(`reeve tasks retry ${taskId} --from tell`).waitFor();
    await dialog.getByText('Runs again:').waitFor();
    await dialog.getByRole('button', { name: 'Retry' }).press('Enter');
    await dialog.waitFor({ state: 'detached' });
    await row('index').getByText('in an earlier run').waitFor();
    await page.getByRole('button', { name: 'Details of shrink' }).focus();
    await press('e');
    await page.getByRole('rowheader').getByText('"b.png"').waitFor();
    await page.getByRole('link', { name: 'View in task list' }).press('Enter');
    await expectCount(page.locator('tr[data-handler=shrink]'), 3);
    await expectCount(page.locator('tr[data-task]'), 3);
    await page.context().close();
  });
});
