import { afterEach, expect, jest, test } from '@jest/globals';
import type { Logger } from '@reeve/base';
import { RateLimitedLog } from '../src/rate-limited-log.ts';

afterEach(() => {
  jest.useRealTimers();
});

function started(): { readonly log: RateLimitedLog; readonly lines: object[] } {
  jest.useFakeTimers({ now: 0 });
  const lines: object[] = [];
  const logger: Logger = { debug() {}, info() {}, error() {}, warn: (facts) => void lines.push(facts) };
  return { log: new RateLimitedLog(logger), lines };
}

test('RateLimitedLog logs a repeated warning once in ten seconds', () => {
  const { log, lines } = started();
  for (let time = 0; time < 11; time += 1) {
    log.warn({ event: 'refused', address: 'a' }, 'refused');
    jest.advanceTimersByTime(1_000);
  }
  expect(lines).toEqual([
    { event: 'refused', address: 'a' },
    { event: 'refused', address: 'a', withheld: 9 },
  ]);
});

test('RateLimitedLog logs twenty warnings per window, then reports the number dropped', () => {
  const { log, lines } = started();
  for (let port = 1; port <= 25; port += 1) log.warn({ event: 'refused', port }, 'refused');
  expect(lines).toHaveLength(20);
  jest.advanceTimersByTime(10_000);
  log.warn({ event: 'refused', port: 26 }, 'refused');
  expect(lines.at(-1)).toEqual({ event: 'refused', port: 26, withheld: 5 });
});
