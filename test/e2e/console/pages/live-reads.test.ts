import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { eventuallyPasses } from '@reeve/testkit';
import { browserPath } from '../../browser.ts';
import { expectCount, expectFlawless, expectTexts } from '../../page-assertions.ts';
import { broken, FAN_OUT, failReads, type ReadsStage, startReadsStage } from './reads-stage.ts';

let stage: ReadsStage;

(browserPath === undefined ? describe.skip : describe)('an open page', () => {
  beforeAll(async () => {
    stage = await startReadsStage();
  }, 120_000);

  afterEach(async () => {
    broken.clear();
    expect(await stage.closePages()).toEqual([]);
  });

  test('shows the steps of a retry that starts and finishes between two updates', async () => {
    broken.add('ship');
    const task = await stage.cluster.reeve.submit('order', null, { retries: 0 });
    await task.finished();
    const page = await stage.open(`/tasks/${task.taskId}`);
    const timeline = page.getByRole('region', { name: 'Timeline' });
    await timeline.getByText('undone', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Live' }).click();
    broken.clear();
    await stage.it.ask(`/tasks/${task.taskId}/retry`, {});
    expect(await task.finished()).toMatchObject({ outcome: 'succeeded' });
    await page.getByRole('button', { name: 'Paused' }).click();

    await expectTexts(page.locator('.page-header .badge'), [' succeeded']);
    await expectTexts(timeline.getByRole('row', { name: /\bship\b/ }).locator('.badge'), [' succeeded']);
    await expectCount(timeline.getByText('undone', { exact: true }), 0);
  });

  test('replaces its figures with an error while their request fails, and recovers by itself', async () => {
    const { reeve } = stage.cluster;
    await (await reeve.submit('sync')).result();
    const page = await stage.open('/handlers');
    const succeeded = page.getByRole('row', { name: /^sync/ }).locator('[data-name=Succeeded]');
    await expectTexts(succeeded, ['1']);
    const repair = await failReads(page, '/statistics');
    await (await reeve.submit('sync')).result();
    await page.getByRole('alert').getByText('Cannot read /statistics.').waitFor();
    await expectTexts(succeeded, ['–']);
    await expectFlawless(page);
    await repair();
    await expectTexts(succeeded, ['2']);
    await expectCount(page.getByRole('alert'), 0);
  });

  test('counts the failed items of a workflow step', async () => {
    broken.add(2);
    const request = { name: 'items', workflow: FAN_OUT, input: [1, 2, 3, 4] };
    const { taskId } = await stage.it.ask<{ readonly taskId: string }>('/workflows', request);
    const page = await stage.open(`/tasks/${taskId}`);
    await page.locator('.node').getByText('1 of 4 failed').waitFor();
  });

  test('shows the time of a pause in the same form as other times', async () => {
    await stage.it.ask('/queues/held', { paused: {} }, 'PATCH');
    const { taskId } = await stage.cluster.reeve.submit('sync', null, { queue: 'held' });
    const page = await stage.open(`/tasks/${taskId}`);
    await page.locator('.callout .message time').waitFor();
    await eventuallyPasses(async () => expect(await page.locator('main').innerText()).not.toMatch(/\dT\d\d:/));
  });

  test('drops the notice of a search when it navigates', async () => {
    const page = await stage.open('/queues');
    await page.getByRole('searchbox').fill('nothing-has-this-name');
    await page.keyboard.press('Enter');
    await page.getByText(/^No results/).waitFor();
    await page.getByRole('link', { name: 'Handlers', exact: true }).click();
    await expectCount(page.getByText(/^No results/), 0);
  });

  test('shows the sign-in form for a malformed link', async () => {
    const page = await stage.open('/tasks');
    await page.context().clearCookies();
    await page.goto(new URL('/#key=abc%', page.url()).href);
    await page.locator('main.sign-in .error-text').waitFor();
  });
});
