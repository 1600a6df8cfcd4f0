import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd } from '@reeve/testkit';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { browserPath, openPage, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(120_000);

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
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

  const views = [360, 1_440].flatMap((width) => (['light', 'dark'] as const).map((theme) => [width, theme] as const));

  test.each(views)('pass accessibility checks at %i px in the %s theme', async (width, colorScheme) => {
    // Injecting axe requires `bypassCSP`.
    const page = await open('/workflows', { viewport: { width, height: 800 }, colorScheme, bypassCSP: true });
    for (const path of ['/workflows', `/tasks/${taskId}`]) {
      await page.goto(new URL(path, it.link).href);
      await page.waitForSelector(path === '/workflows' ? 'main table' : '.graph .node');
      await page.evaluate(axe);
      const findings = await page.evaluate(async () => {
        const { violations } = await (globalThis as unknown as { axe: Axe }).axe.run();
        return violations.map(({ id, nodes }) => [id, ...nodes.map(({ html }) => html)]);
      });
      const overhang = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
      expect({ path, findings, overhang: await page.evaluate<number>(overhang) }).toEqual({
        path,
        findings: [],
        overhang: 0,
      });
    }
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
    expect(await page.locator('.graph .edge').count()).toBe(4);
    isBroken = false;
    await press('r');
    expect(await page.evaluate<string>('document.activeElement?.textContent')).toBe('Retry');
    await press('Enter');
    await page.locator('.page-header').getByText('succeeded').waitFor();
    await node('tell').getByText('succeeded').waitFor();
    await row('tell').getByText('succeeded', { exact: true }).waitFor();

    // Retrying from a step asks for confirmation.
    await row('tell').getByRole('link', { name: 'tell' }).focus();
    await press('r');
    const dialog = page.getByRole('dialog', { name: 'Retry from step tell?' });
    await dialog.getByText(`reeve workflows retry ${taskId} --from tell`).waitFor();
    await dialog.getByRole('button', { name: 'Retry' }).press('Enter');
    await dialog.waitFor({ state: 'detached' });
    await row('index').getByText('in an earlier run').waitFor();
    await page.getByRole('button', { name: 'Details of shrink' }).focus();
    await press('e');
    await page.getByRole('rowheader').getByText('"b.png"').waitFor();
    await page.getByRole('link', { name: 'View in task list' }).press('Enter');
    await page.locator('tr[data-handler=shrink]').nth(2).waitFor();
    expect(await page.locator('tr[data-task]').count()).toBe(3);
    await page.context().close();
  });
});

interface Axe {
  run(): Promise<{
    readonly violations: readonly { readonly id: string; readonly nodes: readonly { readonly html: string }[] }[];
  }>;
}
