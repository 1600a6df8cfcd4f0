import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect } from '@jest/globals';
import { eventuallyPasses } from '@reeve/testkit';
import type { Locator, Page } from 'playwright-core';

// A page renders in several steps, so each assertion retries until the page shows the expected value.

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const IS_LOADED = "document.querySelector('main h1') !== null && document.querySelector('main .loading') === null";

/** Waits until the page has its heading, and no part of it is loading. */
export function waitUntilLoaded(page: Page): Promise<void> {
  return expectValue(page, IS_LOADED, true);
}

/** Expects a number of elements on a loaded page. An empty page has none of anything. */
export async function expectCount(locator: Locator, count: number): Promise<void> {
  await waitUntilLoaded(locator.page());
  await eventuallyPasses(async () => expect(await locator.count()).toBe(count));
}

export function expectTexts(locator: Locator, texts: readonly string[]): Promise<void> {
  return eventuallyPasses(async () => expect(await locator.allTextContents()).toEqual(texts));
}

/** Expects the value of a JavaScript expression in the page, such as `location.pathname`. */
export function expectValue(page: Page, expression: string, value: unknown): Promise<void> {
  return eventuallyPasses(async () =>
    expect({ [expression]: await page.evaluate(expression) }).toEqual({ [expression]: value }),
  );
}

/**
 * Expects no accessibility violation, no horizontal overflow, and no task text that became HTML.
 *
 * @param rules limits axe to these rules or tags
 */
export async function expectFlawless(page: Page, rules?: readonly string[]): Promise<void> {
  await waitUntilLoaded(page);
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(AXE);
  const options = JSON.stringify({ resultTypes: ['violations'], runOnly: rules });
  const findFlaws = `axe.run(${options}).then(({ violations }) => ({
    path: location.pathname,
    violations: violations.map(({ id, nodes }) => [id, ...nodes.map(({ html }) => html)]),
    overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
    injected: document.querySelectorAll('main img, main script').length,
  }))`;
  const none = { path: expect.any(String), violations: [], overflow: 0, injected: 0 };
  await eventuallyPasses(async () => expect(await page.evaluate(findFlaws)).toEqual(none));
}

/** Checks the page on a desktop and on a phone with all rules, and in the other theme with the colour rules. */
export async function expectFlawlessInAllViews(page: Page): Promise<void> {
  for (const [width, theme, otherTheme] of [
    [1_440, 'light', 'dark'],
    [360, 'dark', 'light'],
  ] as const) {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme: theme });
    await expectFlawless(page);
    await page.emulateMedia({ colorScheme: otherTheme });
    await expectFlawless(page, ['color-contrast', 'link-in-text-block']);
  }
}
