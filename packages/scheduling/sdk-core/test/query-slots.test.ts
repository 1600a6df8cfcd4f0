import { afterEach, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { QuerySlots } from '../src/history/query-slots.ts';

afterEach(() => void jest.useRealTimers());

function fill() {
  const slots = new QuerySlots();
  const gate = deferred();
  const ended = Promise.allSettled(Array.from({ length: 16 }, () => slots.run(() => gate.promise)));
  return { slots, gate, ended };
}

test('queries beyond the slots start in order once others end, also with an error', async () => {
  const { slots, gate } = fill();
  const started: number[] = [];
  const queued = [1, 2, 3].map((number) => slots.run(async () => started.push(number)));
  expect(started).toEqual([]);
  gate.reject(new RangeError('failed'));
  await Promise.all(queued);
  expect(started).toEqual([1, 2, 3]);
});

test('a query that waits too long never runs, and takes no slot', async () => {
  jest.useFakeTimers();
  const { slots, gate, ended } = fill();
  const late = Array.from({ length: 16 }, () => slots.run(async () => 'ran'));
  jest.advanceTimersByTime(30_000);
  gate.resolve();
  await ended;
  expect(await Promise.all(late)).not.toContain('ran');
  expect(await slots.run(async () => 'ran')).toBe('ran');
});

test('a full queue refuses a query', async () => {
  const { slots, gate } = fill();
  const queued = Array.from({ length: 10_001 }, () => slots.run(async () => 'ran'));
  gate.resolve();
  expect((await Promise.all(queued)).indexOf(undefined)).toBe(10_000);
});
