import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { setInterval, setTimeout, sleep, timeoutSignal } from '@reeve/base/timers';

const SECOND = 1_000;
const DAY = 86_400 * SECOND;

beforeEach(() => {
  jest.useFakeTimers();
});

afterEach(() => {
  jest.useRealTimers();
});

describe.each([0, 1, SECOND, 24 * DAY, 25 * DAY, 30 * DAY, 3_650 * DAY])('a delay of %d ms', (ms) => {
  test('fires on time and not earlier', () => {
    const act = jest.fn();
    setTimeout(act, ms);
    if (ms > 0) jest.advanceTimersByTime(ms - 1);
    expect(act).not.toHaveBeenCalled();
    jest.advanceTimersByTime(SECOND);
    expect(act).toHaveBeenCalledTimes(1);
    jest.advanceTimersByTime(100 * DAY);
    expect(act).toHaveBeenCalledTimes(1);
  });

  test('can be cancelled at any time', () => {
    const act = jest.fn();
    const timer = setTimeout(act, ms);
    if (ms > 0) jest.advanceTimersByTime(ms - 1);
    clearTimeout(timer);
    jest.advanceTimersByTime(100 * DAY);
    expect(act).not.toHaveBeenCalled();
  });
});

test('an infinite delay never fires', () => {
  const act = jest.fn();
  setTimeout(act, Number.POSITIVE_INFINITY);
  jest.advanceTimersByTime(3_650 * DAY);
  expect(act).not.toHaveBeenCalled();
});

test.each([SECOND, 30 * DAY])('setInterval() fires every %d ms', (ms) => {
  const act = jest.fn();
  const ticking = setInterval(act, ms);
  jest.advanceTimersByTime(3 * ms + SECOND - 1);
  expect(act).toHaveBeenCalledTimes(3);
  clearInterval(ticking);
  jest.advanceTimersByTime(3 * ms);
  expect(act).toHaveBeenCalledTimes(3);
});

test("sleep() lasts a month, or rejects with its signal's reason", async () => {
  const end = new AbortController();
  const woken = sleep(30 * DAY, { signal: end.signal });
  const ended = jest.fn();
  const slept = sleep(30 * DAY).then(ended);
  await jest.advanceTimersByTimeAsync(29 * DAY);
  expect(ended).not.toHaveBeenCalled();
  end.abort('enough');
  await expect(woken).rejects.toBe('enough');
  await expect(sleep(1, { signal: end.signal })).rejects.toBe('enough');
  await jest.advanceTimersByTimeAsync(DAY + 10);
  await slept;
});

test('timeoutSignal() aborts after a month with a TimeoutError', () => {
  const signal = timeoutSignal(30 * DAY);
  jest.advanceTimersByTime(29 * DAY);
  expect(signal.aborted).toBe(false);
  jest.advanceTimersByTime(DAY + 10);
  expect(signal.reason).toMatchObject({ name: 'TimeoutError' });
});

test('timeoutSignal() aborts a combined signal after a garbage collection', async () => {
  const combined = AbortSignal.any([new AbortController().signal, timeoutSignal(60 * SECOND)]);
  await setImmediate();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  jest.advanceTimersByTime(60 * SECOND);
  expect(combined.aborted).toBe(true);
});

test('many sleeps share one listener on their signal', async () => {
  const end = new AbortController();
  const slept = Promise.allSettled(Array.from({ length: 12 }, () => sleep(SECOND, { signal: end.signal })));
  expect(getEventListeners(end.signal, 'abort')).toHaveLength(1);
  end.abort();
  expect((await slept).filter(({ status }) => status === 'rejected')).toHaveLength(12);
});

test('a time that has passed is a delay of 0, because Node.js warns about a negative one', () => {
  const builtIn = jest.spyOn(globalThis, 'setTimeout');
  clearTimeout(setTimeout(() => {}, -544));
  expect(builtIn.mock.calls.map(([, ms]) => ms)).toEqual([0]);
  builtIn.mockRestore();
});
