import { startReeve, type TestReeve } from '@reeve/library/testing';
import { durableHandler, event, handler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import type { Page } from 'playwright-core';
import { openPage, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';

/** The steps and items that fail. */
export const broken = new Set<unknown>();

function run(name: unknown): void {
  if (broken.has(name)) throw new RangeError(`${name} is down`);
}

const handlers = {
  sync: run,
  welcome: handler({ on: event({ name: 'signed-up' }), run: () => {} }),
  order: durableHandler({
    run: async (_: unknown, { step }) => {
      await step('charge', () => run('charge'), { undo: () => {} });
      await step('ship', () => run('ship'));
    },
  }),
};

/** A workflow with one task for each item of its input. */
export const FAN_OUT = {
  steps: {
    each: { task: { handler: 'sync' }, each: { $from: 'input' } },
    last: { task: { handler: 'sync' }, after: 'each' },
  },
};

export interface ReadsStage {
  readonly cluster: TestReeve;
  readonly it: TestConsole;
  readonly open: (path: string) => Promise<Page>;
  /** Closes the pages, and returns the exceptions that they have thrown. */
  readonly closePages: () => Promise<readonly string[]>;
}

export async function startReadsStage(): Promise<ReadsStage> {
  const cluster = await startReeve({ handlers, onError: () => {} });
  atTestEnd(cluster.stop);
  const [it, browser] = await Promise.all([startConsole(cluster.connect), startBrowser()]);
  const errors: string[] = [];
  const onError = (text: string) => void (text.startsWith('Failed to load resource') || errors.push(text));
  const open = (path: string) =>
    openPage(browser, it.link.replace('/#', `${path}#`), { onError, viewport: { width: 1_280, height: 800 } });
  const closePages = async () => {
    await Promise.all(browser.contexts().map((context) => context.close()));
    return errors.splice(0);
  };
  return { cluster, it, open, closePages };
}

/** Answers a page's reads of an API path with a 503, until the returned function is called. */
export async function failReads(page: Page, path: string): Promise<() => Promise<void>> {
  const matches = ({ pathname }: URL) => pathname === `/api/v1${path}`;
  const json = { status: 503, code: 'unavailable', detail: `Cannot read ${path}.` };
  await page.route(matches, (route) => route.fulfill({ status: 503, json }));
  return () => page.unroute(matches);
}
