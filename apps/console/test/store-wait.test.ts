import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { findStoreDeadline, StoreWait } from '../src/remote-workers/store-wait.ts';

const LARGE = 'x'.repeat(400_000);

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** How long a poll with 20 seconds left of its lease waits. */
async function measure(waits: StoreWait, value: unknown, upload: Promise<void>): Promise<number> {
  const start = performance.now();
  const deadline = findStoreDeadline({ leaseMs: 30_000, endsAt: Date.now() + 20_000 });
  const waited = waits.wait(upload, value, deadline).then(() => performance.now() - start);
  await jest.advanceTimersByTimeAsync(30_000);
  return waited;
}

const take = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

test('a poll waits for a slow upload only if its value is costly to resend', async () => {
  expect(await measure(new StoreWait(), LARGE, take(4_000))).toBe(4_000);
  expect(await measure(new StoreWait(), 'small', take(4_000))).toBe(300);
});

test('a silent store holds up one poll for a quarter of the rest of the lease, until an upload succeeds', async () => {
  const [waits, frozen] = [new StoreWait(), deferred()];
  expect(await measure(waits, LARGE, frozen.promise)).toBe(5_000);
  expect(await measure(waits, LARGE, frozen.promise)).toBe(300);
  frozen.resolve();
  await jest.advanceTimersByTimeAsync(0);
  expect(await measure(waits, LARGE, take(4_000))).toBe(4_000);
});

test('the wait is bounded if the lease has no end, or comes from a console whose clock is ahead', () => {
  expect(findStoreDeadline({ leaseMs: 8_000 }) - performance.now()).toBe(1_000);
  expect(findStoreDeadline({ leaseMs: 8_000, endsAt: Date.now() + 3_600_000 }) - performance.now()).toBe(2_000);
});
