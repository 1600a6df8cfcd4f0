import { expect, test } from '@jest/globals';
import { DownloadDelays } from '../src/session/download-delays.ts';

const HOUR_MS = 3_600_000;

test('DownloadDelays tries a few tasks within five seconds however long the outage, and spreads out many', () => {
  const delays = new DownloadDelays();
  const defer = (count: number, now: number) => Array.from({ length: count }, () => delays.defer(HOUR_MS, now));
  expect(Math.max(...defer(100, 0), delays.hold(HOUR_MS))).toBeLessThanOrEqual(5_000);
  const many = defer(5_000, 0);
  expect(many.at(-1)).toBeGreaterThanOrEqual(30_000);
  expect(Math.max(...many)).toBeLessThanOrEqual(60_000);
  expect(Math.max(...defer(100, 60_000))).toBeLessThanOrEqual(5_000);
  expect(delays.defer(0, HOUR_MS)).toBeLessThanOrEqual(500);
});
