import { expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { durableHandler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { browserPath, openPage, startBrowser } from '../../browser.ts';
import { startConsole } from '../../console-stage.ts';
import { expectCount, expectFlawlessInAllViews, expectTexts, expectValue } from '../../page-assertions.ts';

jest.setTimeout(240_000);

const HOSTILE = '<img src=x onerror="document.title=1">';
const ROUNDS = 100;

const agent = durableHandler({
  run: async (_: unknown, { step, log, waitForSignal }) => {
    for (let round = 1; round <= ROUNDS; round += 1) {
      await step(`model ${round}`, () => round, round > 2 ? {} : { keys: ['llm:acme'] });
      if (round === 1) await waitForSignal('start');
      const search = (id: string) =>
        step(
          `tool search call_${id}`,
          async ({ attempt }) => {
            await Promise.resolve();
            log(`try ${attempt} of ${id} ${HOSTILE}`);
            if (id === 'a7' && attempt === 1) throw new RangeError('overloaded');
            return id === 'a7' ? { text: 'x'.repeat(400_000) } : id;
          },
          { retries: 1, backoff: 1 },
        );
      await Promise.all([search(`a${round}`), search(`b${round}`)]);
    }
    await waitForSignal('approve');
    await step('model 101', () => Promise.reject(new RangeError('no credit')), { retries: 0 });
  },
});

(browserPath === undefined ? test.skip : test)(
  'the run page folds, searches and explains a long run while it runs',
  async () => {
    const cluster = await startReeve({ handlers: { agent }, history: true, onError: () => {} });
    atTestEnd(cluster.stop);
    const it = await startConsole(cluster.connect);
    await it.ask('/rates/key/llm', { rate: '1/d', burst: 1 }, 'PUT');
    const task = await cluster.reeve.submit('agent', { text: 'y'.repeat(400_000) }, { retries: 0 });
    const errors: string[] = [];
    const url = it.link.replace('/#', `/tasks/${task.taskId}#`);
    const page = await openPage(await startBrowser(), url, { onError: (text) => errors.push(text) });
    const rows = page.locator('.timeline tbody tr');
    const details = (name: string) => page.getByRole('button', { name: `Details of ${name}`, exact: true });

    await task.sendSignal('start');
    await rows.filter({ hasText: /^model 2.*waits for the limits of llm:acme/ }).waitFor();
    await it.ask('/rates/key/llm', { rate: '1000/s' }, 'PUT');
    const fold = rows.filter({ hasText: '299 steps: 299 succeeded, 1 retried' });
    await fold.waitFor({ timeout: 120_000 });
    expect(await rows.count()).toBeLessThan(10);
    await page.getByText(/^\{"text":"y+…$/).waitFor();

    await page.getByLabel('Search steps').fill('MODEL 2');
    await rows.filter({ hasText: /^model 2 .*waited .* for its limits/ }).waitFor();
    await page.getByLabel('Search steps').fill('');
    await page.getByRole('button', { name: '1 retried' }).click();
    await expectCount(rows, 1);
    await details('tool search call_a7').press('Enter');
    await expectTexts(
      page.locator('.try-log pre'),
      [1, 2].map((attempt) => `try ${attempt} of a7 ${HOSTILE}\n`),
    );
    await page.getByText(/Try 1 started .* failed in .*: overloaded/).waitFor();
    await page.getByText(/^\{"text":"x+…$/).waitFor();
    await page.getByRole('button', { name: '1 retried' }).click();
    await fold.getByRole('button').press('Enter');
    await rows.filter({ hasText: /^tool search call_a1 … / }).waitFor();

    await rows.filter({ hasText: /^approve.*waits for approve/ }).waitFor();
    await page.evaluate('Date.now = ((now) => () => now() + 3 * 86_400_000)(Date.now); 0');
    await page.getByLabel(/Shorten \d+ long waits? \(3 d\)/).waitFor();

    // The fold, the expanded step and the focus stay while the task continues.
    await task.sendSignal('approve');
    const link = page.getByRole('button', { name: 'Go to the failing step: model 101' });
    await link.waitFor({ timeout: 60_000 });
    await expectValue(page, 'document.activeElement.ariaExpanded', 'true');
    await expectCount(page.locator('.try-log pre'), 2);
    await page.getByLabel('Search steps').fill('nothing');
    await link.press('Enter');
    await expectValue(page, 'document.activeElement.ariaLabel', 'Details of model 101');
    await expectFlawlessInAllViews(page);
    expect(errors).toEqual([]);
  },
);
