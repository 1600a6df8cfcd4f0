import { expect, test } from '@jest/globals';
import { LINGER_MS, LINGER_TASKS_MAX, STREAM, SubmitLinger } from '../src/backlog/submit-linger.ts';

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

test('SubmitLinger can be cut while the clock is behind its start', () => {
  const { linger } = startLinger();
  expect(linger.findEnd(NOW - 500)).toBe(END);
  linger.cut();
  expect(linger.findEnd(NOW - 500)).toBeUndefined();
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

/** Runs lingers in which tasks arrive at these times, and the assigned ones finish after 2 ms. Returns their lengths. */
function measureLingers(arrivals: readonly number[], rounds: number): readonly number[] {
  const counts = { unread: 0, served: 0, finished: 0 };
  const linger = new SubmitLinger({ counts });
  return Array.from({ length: rounds }, (_, round) => {
    const start = 100 * round;
    counts.unread = 0;
    linger.assigned(start);
    for (let ms = 1; ; ms += 1) {
      counts.unread += arrivals.filter((at) => at === ms).length;
      if (ms === 2) counts.finished += 1;
      const end = linger.findEnd(start + ms);
      if (end === undefined && (ms >= 2 || counts.unread > 0)) return ms;
    }
  });
}

const EVERY_MS = Array.from({ length: STREAM.lingerMs }, (_, at) => at + 1);

test.each([
  ['one by one', EVERY_MS],
  ['in bursts', [1, 8, 15].flatMap((ms) => Array.from({ length: 10 }, () => ms))],
])('SubmitLinger groups submits for longer if they keep arriving %s, regardless of results', (_, arrivals) => {
  expect(measureLingers(arrivals, 4)).toEqual([2, STREAM.lingerMs, STREAM.lingerMs, STREAM.lingerMs]);
});

test.each([
  ['are too few', [1, 6, 12], STREAM.lingerMs],
  ['dry up', [1, 1, 1, 1, 2, 2, 2, 3], 3 + STREAM.gapMs],
])('SubmitLinger tries a long linger ever more rarely if the submits %s', (_, arrivals, longMs) => {
  const long = measureLingers(arrivals, 20).flatMap((ms, round) => (ms === longMs ? [round] : []));
  expect(long).toEqual([1, 4, 9, 18]);
});

test('SubmitLinger does not hold the first task after a stream has paused', () => {
  const counts = { unread: 0, served: 0, finished: 0 };
  const linger = new SubmitLinger({ counts });
  for (let ms = 0; ms < 100; ms += 1) {
    counts.unread += 1;
    if (linger.findEnd(ms) !== undefined) continue;
    counts.unread = 0;
    linger.assigned(ms);
  }
  expect(linger.findEnd(1_000)).toBeUndefined();
  counts.unread = 0;
  linger.assigned(1_000);
  counts.unread = 1;
  expect(linger.findEnd(1_000 + STREAM.gapMs)).toBeUndefined();
});

test('SubmitLinger never holds a task that is submitted after a result', () => {
  expect(new Set(measureLingers([2], 20))).toEqual(new Set([2]));
});
