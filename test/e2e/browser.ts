import { atTestEnd } from '@reeve/testkit';
import { type Browser, chromium } from 'playwright-core';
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
