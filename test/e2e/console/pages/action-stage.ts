import { expect } from '@jest/globals';
import { durableHandler, event, handler } from '@reeve/library';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import type { Locator, Page } from 'playwright-core';
import { openPage, startBrowser } from '../../browser.ts';
import { startConsole } from '../../console-stage.ts';

export type Stage = Awaited<ReturnType<typeof startStage>>;

export const PINGED = event({ name: 'pinged' });

/** Starts a cluster whose handlers count their runs by payload, with a console and a signed-in page. */
export async function startStage() {
  const runs: string[] = [];
  const count = (name: unknown) => void runs.push(String(name));
  const fail = (name: unknown) => {
    count(name);
    throw new TypeError('broken');
  };
  const failOnce = (name: unknown) => (runs.includes(String(name)) ? undefined : fail(name));
  const approval = durableHandler({ name: 'approval', run: (_: unknown, context) => context.waitForSignal('never') });
  const order = durableHandler({
    name: 'order',
    run: async (name: unknown, { step }) => {
      await step('charge', () => count(name), { undo: () => {} });
      await step('ship', () => Promise.reject(new TypeError('no stock')));
    },
  });
  const handlers = { count, fail, failOnce, approval, order, pong: handler({ on: PINGED, run: count }) };
  const cluster = await startReeve({ handlers, onError: () => {} });
  atTestEnd(cluster.stop);
  const { reeve, connect } = cluster;
  const { ask, link, send, key } = await startConsole(connect);
  const page = await openPage(await startBrowser(), link, { onError: () => {} });
  return {
    reeve,
    connect,
    ask,
    send,
    key,
    page,
    countRuns: (name: string) => runs.filter((one) => one === name).length,
    async open(path: string): Promise<void> {
      await page.goto(new URL(path, link).href);
      await page.locator('.live-status.live').waitFor();
    },
    /** Runs a task that has its name as payload and tag. */
    async finish(work: keyof typeof handlers, name: string): Promise<string> {
      const task = await reeve.submit(work, name, { tags: { name } });
      await task.finished();
      return task.taskId;
    },
    async list(query: string): Promise<readonly { readonly taskId: string; readonly state: string }[]> {
      return (await ask<{ readonly tasks: [] }>(`/tasks?${query}`)).tasks;
    },
  };
}

export function findButton(scope: Page | Locator, name: string | RegExp): Locator {
  return scope.getByRole('button', { name, exact: true });
}

/** Opens a dialog, fills in its fields by label, and returns its submit button. */
export async function fillDialog(page: Page, opener: string | Locator, fields: Readonly<Record<string, string>> = {}) {
  await (typeof opener === 'string' ? findButton(page, opener) : opener).click();
  const dialog = page.getByRole('dialog');
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(new RegExp(`^${label}`)).fill(text);
  return dialog.locator('button[type=submit]');
}

/** An action that is ready to be triggered. */
export interface Prepared {
  readonly button: Locator;
  /** Reads the effect in the cluster. */
  readonly read: () => unknown;
  /** What it is after one change. */
  readonly once: unknown;
  /** The audit entries that the change adds one to. A setting looks the same after two changes. */
  readonly audit?: string;
  /** Text that the page shows afterwards. */
  readonly says?: string;
}

export type Row = (stage: Stage, name: string) => Promise<Prepared>;
export const MISHAPS = ['a double click', 'a lost response'] as const;

const UNANSWERED = 'The change may have been applied.';
let rounds = 0;

/** Triggers an action with a mishap, and expects it to have had its effect once. */
export async function expectOnce(stage: Stage, row: Row, mishap: (typeof MISHAPS)[number]): Promise<void> {
  const { page, ask } = stage;
  rounds += 1;
  const { button, read, once, audit, says } = await row(stage, `n${rounds}x`);
  const countEntries = async () => {
    const found = audit ? (await ask<{ entries: { times: number }[] }>(`/audit?${audit}`)).entries : [];
    return found.reduce((sum, { times }) => sum + times, 0);
  };
  const entries = await countEntries();
  const writes: { readonly key: string | undefined; readonly status: Promise<number> }[] = [];
  await page.route('**/api/v1/**', async (route) => {
    const request = route.request();
    if (request.method() === 'GET' || request.postData()?.includes('"dryRun"')) return route.fallback();
    const isLost = mishap === 'a lost response' && writes.length === 0;
    const answer = route.fetch({ headers: { ...(await request.allHeaders()), 'sec-fetch-site': 'same-origin' } });
    const status = answer.then(async (response) => {
      await (isLost ? route.abort() : route.fulfill({ response }));
      return response.status();
    });
    writes.push({ key: request.headers()['idempotency-key'], status });
  });
  const awaitWrites = async (count: number) => {
    await eventuallyPasses(() => expect(writes.length).toBeGreaterThanOrEqual(count));
    const statuses = await Promise.all(writes.map(({ status }) => status));
    expect(statuses.filter((status) => status >= 300)).toEqual([]);
    await eventuallyPasses(async () => expect(await read()).toEqual(once));
  };
  try {
    if (mishap === 'a double click') {
      await button.dblclick();
      await awaitWrites(1);
      // On a fast connection, the next click of the series arrives after the response.
      await page.mouse.down({ clickCount: 3 });
      await page.mouse.up({ clickCount: 3 });
    } else {
      await button.click();
      await page.getByText(UNANSWERED).waitFor();
      await awaitWrites(1);
      const isInNotice = (await page.locator('.undo').getByText(UNANSWERED).count()) > 0;
      await (isInNotice ? findButton(page.locator('.undo'), 'Try again') : button).click();
      await awaitWrites(2);
      await page.getByText(UNANSWERED).waitFor({ state: 'detached' });
    }
    if (says !== undefined) await page.getByText(says).waitFor();
    // Requests are intercepted in order, so any further write has been seen by now.
    await page.evaluate("fetch('/api/v1/session').then(() => {})");
    const key = writes[0]?.key ?? 'a key';
    expect(writes.map((write) => write.key)).toEqual(mishap === 'a double click' ? [key] : [key, key]);
    await eventuallyPasses(async () => expect(await read()).toEqual(once));
    expect((await countEntries()) - entries).toBe(audit ? 1 : 0);
  } finally {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
}
