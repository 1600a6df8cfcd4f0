import { expect, test } from '@jest/globals';
import { TimerHeap } from '../src/async/timer-heap.ts';

/** Multiplying by a prime gives a repeatable pseudo-random order. */
const scatter = (n: number) => (n * 7919) % 5_000;

test('takeDue() returns the current items in order of time, and none early', () => {
  const heap = new TimerHeap<number>((item) => item % 3 !== 0);
  const items = Array.from({ length: 5_000 }, (_, n) => scatter(n));
  for (const item of items) heap.push(item, 1e12 + item);
  const taken: number[] = [];
  for (let item = heap.takeDue(1e12 + 4_000); item !== undefined; item = heap.takeDue(1e12 + 4_000)) taken.push(item);
  expect(taken).toEqual(items.filter((item) => item % 3 !== 0 && item <= 4_000).sort((a, b) => a - b));
  expect(heap.dueAt).toBe(1e12 + 4_001);
});

test('stale entries behind a current one do not accumulate', () => {
  const heap = new TimerHeap<number>((item) => item === 0);
  for (let item = 0; item < 20_000; item += 1) heap.push(item, item);
  expect(heap.size).toBeLessThanOrEqual(1_024);
  expect([heap.takeDue(0), heap.dueAt]).toEqual([0, undefined]);
});
