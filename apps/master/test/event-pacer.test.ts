import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { EventPacer } from '../src/scheduling/event-pacer.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function open({ isServerGuarded = true } = {}) {
  const intervals: number[] = [];
  const paceEvents = async (intervalMs: number) => void intervals.push(intervalMs);
  const pacer = EventPacer.of({ isServerGuarded, paceEvents, onSession: () => () => {} });
  const receive = (count: number, gapMs: number, onEvent = () => {}) => {
    for (let n = 0; n < count; n += 1) {
      jest.advanceTimersByTime(gapMs);
      pacer.noteEvent();
      onEvent();
    }
  };
  return { pacer, intervals, receive };
}

test('EventPacer paces frequent events until a task waits for the primary', () => {
  const { pacer, intervals, receive } = open();
  receive(200, 10);
  expect(intervals).toEqual([]);
  receive(200, 1);
  expect(intervals).toEqual([4]);
  receive(2_000, 1, () => pacer.noteUrgent());
  receive(200, 1);
  expect(intervals).toEqual([4, 0]);
  pacer.noteCalm(8);
  receive(100, 1);
  expect(intervals).toEqual([4, 0, 4]);
});

test('EventPacer sends nothing to Apache ZooKeeper', () => {
  const { intervals, receive } = open({ isServerGuarded: false });
  receive(200, 1);
  expect(intervals).toEqual([]);
});
