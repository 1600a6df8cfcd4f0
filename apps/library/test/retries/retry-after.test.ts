import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { defineWorker, RetryAfter, type RunContext } from '@reeve/sdk';
import { runHandler } from '../../src/testing/run-handler.ts';

beforeEach(() => void jest.useFakeTimers({ now: Date.UTC(2026, 0, 1) }));
afterEach(() => void jest.useRealTimers());

test.each([
  [30_000, 30_000],
  [-5, 0],
  [0.5, 1],
  ['30', 30_000],
  [' 1.1 ', 1_100],
  ['30, 60', 60_000],
  ['1m30s', 90_000],
  ['Thu, 01 Jan 2026 00:02:00 GMT', 120_000],
  ['Thursday, 01-Jan-26 00:02:00 GMT', 120_000],
  ['Thu Jan  1 00:02:00 2026', 120_000],
  ['2026-01-01T01:02:00+01:00', 120_000],
  ['Wed, 31 Dec 2025 00:00:00 GMT', 0],
  [new Date(Date.UTC(2026, 0, 1, 1)), 3_600_000],
  [null, undefined],
  [undefined, undefined],
  ['', undefined],
])('new RetryAfter(%j) waits %s ms', (delay, ms) => expect(new RetryAfter(delay).delayMs).toBe(ms));

test.each([
  ['soon'],
  ['in 5'],
  ['-5'],
  [Number.NaN],
  [new Date('x')],
  [{}],
  [5, 'api'],
  [5, { keys: 'a' }],
  [5, { key: 1 }],
])('new RetryAfter(%p, %p) is refused', (...values: unknown[]) => {
  expect(() => Reflect.construct(RetryAfter, values)).toThrow(expect.objectContaining({ code: 'invalid_argument' }));
});

test('runHandler() runs a deferred task again without using a retry or calling onError', async () => {
  const onError = jest.fn();
  const send = (_: unknown, { attempt, deferrals = 0 }: RunContext) => {
    if (deferrals < 2) throw new RetryAfter('2d', { key: 'api' });
    if (attempt === 3) throw new Error('once');
    return deferrals;
  };
  const run = await runHandler('send', null, { retries: 1, worker: defineWorker({ handlers: { send }, onError }) });
  const deferral = { delayMs: 86_400_000, key: 'api' };
  expect(run).toMatchObject({ outcome: 'succeeded', result: 2, attempts: 4, deferrals: [deferral, deferral] });
  expect(onError.mock.calls).toMatchObject([[{ message: 'once' }, { attempt: 3, willRetry: true }]]);
});

test.each([
  [{}, 1_001, 'deferred_too_often'],
  [{ useRetry: true }, 2, 'handler_failed'],
])('runHandler() fails a handler that always throws RetryAfter with %j', async (options, attempts, code) => {
  const onError = jest.fn();
  const send = () => Promise.reject(new RetryAfter(5, options));
  const run = await runHandler('send', null, { retries: 1, worker: defineWorker({ handlers: { send }, onError }) });
  expect(run).toMatchObject({ outcome: 'failed', attempts, error: { code } });
  expect(onError.mock.lastCall?.[1]).toMatchObject({ code, willRetry: false });
});
