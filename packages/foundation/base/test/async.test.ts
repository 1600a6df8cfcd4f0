import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { chunk, deferred, SingleFlight } from '@reeve/base';
import { retry, TIMED_OUT, withTimeout } from '@reeve/base/async';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

const backoff = { baseMs: 100, factor: 2, ceilingMs: 300, jitter: 0 };
const fail = () => Promise.reject(new RangeError('down'));

describe('retry()', () => {
  test('backs off up to the ceiling and returns the first success', async () => {
    const waits: number[] = [];
    const operation = () => (waits.length < 3 ? fail() : Promise.resolve('up'));
    const result = retry(operation, { backoff, onError: (_, { waitMs }) => waits.push(waitMs) });
    await jest.advanceTimersByTimeAsync(600);
    expect([await result, waits]).toEqual(['up', [100, 200, 300]]);
  });

  test('gives up when onError throws', async () => {
    const onError = (error: unknown) => {
      throw error;
    };
    await expect(retry(fail, { backoff, onError })).rejects.toThrow('down');
  });

  test('rejects with the abort reason during a wait', async () => {
    const controller = new AbortController();
    const result = retry(fail, { backoff, signal: controller.signal });
    await jest.advanceTimersByTimeAsync(50);
    controller.abort('stopped');
    await expect(result).rejects.toBe('stopped');
    expect(jest.getTimerCount()).toBe(0);
  });
});

describe('withTimeout()', () => {
  test('returns the value and clears its timer', async () => {
    expect(await withTimeout(Promise.resolve(1), 100)).toBe(1);
    expect(jest.getTimerCount()).toBe(0);
  });

  test('returns TIMED_OUT when the promise is late', async () => {
    const result = withTimeout(deferred().promise, 100);
    await jest.advanceTimersByTimeAsync(100);
    expect(await result).toBe(TIMED_OUT);
  });
});

describe('SingleFlight', () => {
  test('coalesces the calls made during a run into one rerun', async () => {
    const gate = deferred();
    const operation = jest.fn(() => gate.promise);
    const flight = new SingleFlight(operation);
    const calls = [flight.run(), flight.run(), flight.run()];
    expect(operation).toHaveBeenCalledTimes(1);
    gate.resolve();
    await Promise.all(calls);
    expect(operation).toHaveBeenCalledTimes(2);
    expect(flight.isRunning).toBe(false);
  });

  test('runs again after a failure', async () => {
    const flight = new SingleFlight(jest.fn<() => Promise<void>>().mockImplementationOnce(fail).mockResolvedValue());
    await expect(flight.run()).rejects.toThrow('down');
    await expect(flight.run()).resolves.toBeUndefined();
  });
});

test('chunk() keeps the order and ends with the remainder', () => {
  expect([chunk([1, 2, 3], 2), chunk([], 2)]).toEqual([[[1, 2], [3]], []]);
});
