import { atTestEnd } from '@reeve/testkit';
import { type Browser, chromium } from 'playwright-core';
import { browserPath } from './browser-path.ts';

export { browserPath };

/** Starts a browser that asks nobody on the network for anything. */
export function launchBrowser(): Promise<Browser> {
  const quiet = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-component-update', '--disable-sync'];
  return chromium.launch({ executablePath: browserPath ?? '', args: [...quiet, '--disable-background-networking'] });
}

/** The same; it ends with the test. */
export async function startBrowser(): Promise<Browser> {
  const browser = await launchBrowser();
  atTestEnd(() => browser.close());
  return browser;
}
