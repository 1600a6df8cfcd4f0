import { expect, test } from '@jest/globals';
import { LINGER_MS, LINGER_TASKS_MAX, SubmitLinger } from '../src/backlog/submit-linger.ts';

const NOW = 1_000;
const END = NOW + LINGER_MS;

/** A linger that began with an assignment at `NOW`, after which one task was submitted. */
function startLinger() {
  const counts = { unread: 0, served: 0, finished: 7 };
  const linger = new SubmitLinger({ counts });
  linger.assigned(NOW);
  counts.unread = 1;
  return { linger, counts };
}

test('SubmitLinger does not hold a task back without an earlier assignment', () => {
  expect(new SubmitLinger({ counts: { unread: 1, served: 0, finished: 0 } }).findEnd(NOW)).toBeUndefined();
});

test('SubmitLinger holds new tasks until its end, which a later assignment does not move', () => {
  const { linger } = startLinger();
  expect(linger.findEnd(NOW)).toBe(END);
  linger.assigned(NOW + 1);
  expect(linger.findEnd(END - 1)).toBe(END);
  expect(linger.findEnd(END)).toBeUndefined();
});

test('SubmitLinger delays nothing until a task is submitted', () => {
  const { linger, counts } = startLinger();
  counts.unread = 0;
  expect(linger.findEnd(NOW)).toBeUndefined();
  counts.unread = 1;
  expect(linger.findEnd(NOW + 1)).toBe(END);
});

test.each([
  ['a task finishes', { finished: 8 }],
  ['enough tasks wait', { unread: LINGER_TASKS_MAX }],
  ['ready tasks compete for slots', { served: 1 }],
])('SubmitLinger ends for good when %s', (_, change) => {
  const { linger, counts } = startLinger();
  const before = { ...counts };
  Object.assign(counts, change);
  expect(linger.findEnd(NOW)).toBeUndefined();
  Object.assign(counts, before);
  expect(linger.findEnd(NOW)).toBeUndefined();
});
