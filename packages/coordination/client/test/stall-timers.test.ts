import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { StallDetector, waitPatiently } from '../src/session/stall-timers.ts';

function holdUp(ms: number): void {
  for (const until = performance.now() + ms; performance.now() < until;);
}

test('waitPatiently() extends the timeout after a stall', async () => {
  const events: string[] = [];
  const givenUp = new Promise<void>((resolve) => {
    waitPatiently(10, () => {
      events.push('given up');
      resolve();
    });
  });
  setTimeout(() => setTimeout(() => events.push('read'), 10), 20);
  holdUp(300);
  await givenUp;
  expect(events).toEqual(['read', 'given up']);
});

test('waitPatiently() does not fire after cancellation or for delays beyond the timer range', async () => {
  const given: string[] = [];
  const ends = [waitPatiently(1, () => given.push('short')), waitPatiently(2 ** 31, () => given.push('long'))];
  ends[0]?.();
  await sleep(20);
  ends[1]?.();
  expect(given).toEqual([]);
});

test('StallDetector grants a grace period as long as the stall, up to 2 s, but not twice in a row', () => {
  const excusedAt = (ticks: readonly number[]) => {
    const punctuality = new StallDetector();
    punctuality.begin(-100, 100);
    return ticks.filter((at) => punctuality.inGracePeriod(at, 100));
  };
  expect(excusedAt([0, 100, 205, 305])).toEqual([]);
  expect(excusedAt([0, 400, 500, 600, 700, 800])).toEqual([400, 500, 600]);
  expect(excusedAt([0, 99_000, 100_900, 101_000])).toEqual([99_000, 100_900]);
  expect(excusedAt([0, 1_000, 2_000, 3_000, 4_000])).toEqual([1_000, 3_000]);
});
