import { expect, test } from '@jest/globals';
import { BROWSER_LIMITS, BrowserBudget } from '../src/browsers/browser-budget.ts';
import { Quota } from '../src/http/quota.ts';

const REFUSED = expect.objectContaining({ code: 'too_many_requests' });

test('Quota limits each task and all together, and takes an amount back once', () => {
  const quota = new Quota('streams', { total: 3, each: 2 });
  const release = quota.take('a');
  quota.take('a');
  expect(() => quota.take('a')).toThrow(REFUSED);
  quota.take('b');
  expect(() => quota.take('c')).toThrow(REFUSED);
  release();
  release();
  quota.take('c');
  expect(() => quota.take('d')).toThrow(REFUSED);
});

test('Quota admits one amount above the limit of a task', () => {
  const quota = new Quota('bytes', { total: 100, each: 10 });
  quota.take('a', 30);
  expect(() => quota.take('a', 1)).toThrow(REFUSED);
  expect(() => quota.take('b', 71)).toThrow(REFUSED);
});

test('BrowserBudget limits the requests of one task per second, and not those of another', () => {
  const budget = new BrowserBudget();
  for (let count = 0; count < BROWSER_LIMITS.requestsPerSecond.each; count += 1) budget.countRequest('a', 1_000);
  expect(() => budget.countRequest('a', 1_999)).toThrow(REFUSED);
  budget.countRequest('b', 1_999);
  budget.countRequest('a', 2_000);
});
