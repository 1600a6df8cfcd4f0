import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@reeve/sdk';
import { fourLetterWord } from '@reeve/testkit';
import type { Browser } from 'playwright-core';
import { launchBrowser } from '../e2e/browser.ts';
import { Fleet, type ServedConsole } from './fleet.ts';

const TABS = 20;
/** Time for a page's initial requests to finish. */
const SETTLE_MS = 5_000;
const COUNT_MS = 60_000;
const HOUR_MS = 3_600_000;

/** Counts the coordinator requests caused by one open page in a real browser, and by twenty. */
export async function benchTabs(say: (line: string) => void): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 1 });
  const browser = await launchBrowser();
  try {
    await fleet.addWorker();
    const served = await fleet.addConsole();
    const reeve = await connect({ connect: fleet.connect });
    const { taskId } = await reeve.submit('nap', { ms: HOUR_MS }).finally(() => reeve.close());
    for (const path of [
      '/',
      '/tasks',
      `/tasks/${taskId}`,
      '/queues',
      '/queues/default',
      '/charts',
      '/machines',
      '/access',
    ]) {
      const requestsWith = async (tabs: number) => {
        await open(browser, served, { path, tabs });
        return countRequests(fleet);
      };
      const [one, many] = [await requestsWith(1), await requestsWith(TABS)];
      say(`${path}: ${one} requests a minute with one tab, ${many} with ${TABS}; ratio ${(many / one).toFixed(2)}`);
      for (const context of browser.contexts()) await context.close();
    }
  } finally {
    await browser.close();
    await fleet.stop();
  }
}

/**
 * Opens tabs until there are `tabs`. Each has its own browser context, because one context opens at most six
 * connections.
 */
async function open(browser: Browser, { origin, key }: ServedConsole, { path, tabs }: { path: string; tabs: number }) {
  while (browser.contexts().length < tabs) {
    const page = await browser.newPage();
    await page.goto(`${origin}${path}#key=${key}`);
    await page.waitForSelector('main h1');
  }
}

async function countRequests(fleet: Fleet): Promise<number> {
  const port = Number(fleet.connect.split(':')[1]);
  const received = async () => Number(/^Received: (\d+)/m.exec(await fourLetterWord(port, 'srvr'))?.[1]);
  await sleep(SETTLE_MS);
  const before = await received();
  await sleep(COUNT_MS);
  return (await received()) - before;
}
