import { atTestEnd } from '@reeve/testkit';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { browserPath } from './browser-path.ts';

export { browserPath };

/** Launches a browser with its background network requests turned off. */
export function launchBrowser(): Promise<Browser> {
  const quiet = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-component-update', '--disable-sync'];
  return chromium.launch({ executablePath: browserPath ?? '', args: [...quiet, '--disable-background-networking'] });
}

/** Launches a browser that is closed after the test file. */
export async function startBrowser(): Promise<Browser> {
  const browser = await launchBrowser();
  atTestEnd(() => browser.close());
  return browser;
}

interface OpenOptions extends BrowserContextOptions {
  readonly onError: (message: string) => void;
}

/** Opens a page of the console in a new context, and waits for its heading. */
export async function openPage(browser: Browser, url: string, { onError, ...options }: OpenOptions): Promise<Page> {
  const context = await browser.newContext({ viewport: { width: 1_440, height: 900 }, ...options });
  const page = await context.newPage();
  page.on('console', (message) => message.type() === 'error' && onError(message.text()));
  page.on('pageerror', (error) => onError(error.message));
  await page.goto(url);
  await page.waitForSelector('main h1');
  return page;
}
