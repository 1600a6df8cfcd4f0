import { runInNewContext } from 'node:vm';
import { describe, expect, test } from '@jest/globals';
import { DoNotRetry, ReeveError, RetryAfter } from '@reeve/sdk';
import { decodeStatus, encodeStatus, type TaskError } from '@reeve/tasks';
import { describeCauses } from '@reeve/tasks/task-error';
import { clipTaskError, isPermanent, readRetryAfter, toTaskError } from '../src/attempt/task-error.ts';

const coded = (message: string, code: unknown) => Object.assign(new Error(message), { code });

function stored(error: TaskError): TaskError | undefined {
  return decodeStatus(encodeStatus({ outcome: 'failed', error, attempts: 1, finishedAt: 0 })).error;
}

describe('toTaskError()', () => {
  test('keeps the advice of a ReeveError, also in a cause', () => {
    const cause = new ReeveError({ code: 'refused', advice: 'Ask for the role.' }, 'Not allowed');
    expect(stored(toTaskError(cause))?.message).toBe('Not allowed. Ask for the role.');
    expect(toTaskError(new Error('sync failed', { cause })).cause?.message).toBe('Not allowed. Ask for the role.');
  });

  test('keeps the code and the chain of causes, in fields and in the stack', () => {
    const cause = new TypeError('fetch failed', { cause: coded('refused', 'ECONNREFUSED') });
    const error = toTaskError(Object.assign(new Error('sync failed', { cause }), { code: 11_000 }));
    expect(stored(error)).toEqual({
      code: 'handler_failed',
      message: 'sync failed',
      errorCode: '11000',
      stack: expect.stringMatching(/^Error: sync failed.*\nCaused by: TypeError: fetch.*\nCaused by: Error: refused/s),
      cause: {
        name: 'TypeError',
        message: 'fetch failed',
        cause: { name: 'Error', code: 'ECONNREFUSED', message: 'refused' },
      },
    });
    expect(describeCauses(error)).toEqual(['TypeError: fetch failed', '  Error: refused (ECONNREFUSED)']);
  });

  test('keeps the members of an AggregateError, and builds a missing message from them', () => {
    const error = toTaskError(new AggregateError([new Error('v6'), new Error('v4'), 'text', 'text']));
    expect(stored(error)).toMatchObject({
      message: 'v6; v4',
      errors: [{ message: 'v6' }, { message: 'v4' }, { message: 'text' }, { message: 'text' }],
    });
  });

  test.each<[unknown, Partial<TaskError>]>([
    [
      { code: 'E_ROW', message: 'no such row' },
      { message: 'no such row', errorCode: 'E_ROW' },
    ],
    [{ status: 503, body: { retry: true } }, { message: '{ status: 503, body: { retry: true } }' }],
    [[{ field: 'email' }], { message: "[ { field: 'email' } ]" }],
    [Object.assign(Object.create(null), { a: 1 }), { message: '[Object: null prototype] { a: 1 }' }],
    [new Map([['a', 1]]), { message: "Map(1) { 'a' => 1 }" }],
    [Object.assign(new Error(), { message: { field: 'email' } }), { message: "{ field: 'email' }" }],
    [new RangeError(), { message: 'RangeError' }],
    [new Error('outer', { cause: { status: 429 } }), { cause: { message: '{ status: 429 }' } }],
    [runInNewContext('new Error("other realm")'), { message: 'other realm', stack: expect.any(String) as never }],
    ['text', { message: 'text' }],
    [undefined, { message: 'undefined' }],
  ])('makes thrown value %# readable', (thrown, expected) => {
    expect(toTaskError(thrown)).toMatchObject(expected);
  });

  test('survives cycles, throwing getters and revoked proxies', () => {
    const cycle = new Error('cycle');
    cycle.cause = new Error('inner', { cause: cycle });
    expect(toTaskError(cycle).cause).toEqual({ name: 'Error', message: 'inner' });
    const { proxy, revoke } = Proxy.revocable({}, {});
    revoke();
    const hostile = Object.defineProperty(new Error('getter'), 'cause', { get: () => JSON.parse('{') });
    for (const thrown of [proxy, hostile, new AggregateError([proxy], 'a', { cause: proxy }), { errors: proxy }]) {
      expect(toTaskError(thrown).code).toBe('handler_failed');
    }
  });

  test('bounds the record, and counts omitted members', () => {
    const huge = (cause?: unknown) =>
      Object.assign(new Error('x'.repeat(50_000), { cause }), { code: 'c'.repeat(999) });
    const chain = Array.from({ length: 100 }).reduce((cause) => huge(cause), undefined);
    expect(JSON.stringify(toTaskError(chain)).length).toBeLessThan(32 * 1024);
    const wide = toTaskError(new AggregateError(Array.from({ length: 500 }, () => huge())));
    expect([wide.errors?.length, wide.errorsOmitted]).toEqual([10, 490]);
    expect(describeCauses(wide).at(-1)).toBe('- and 490 more');
  });
});

test('clipTaskError() bounds the causes that an HTTP worker reports', () => {
  const error = clipTaskError({
    code: 'db',
    message: 'failed',
    cause: { name: 'OSError', message: 'x'.repeat(9_999) },
  });
  expect(error).toEqual({ code: 'db', message: 'failed', cause: { name: 'OSError', message: `${'x'.repeat(500)}…` } });
});

describe('a failed disposal after another error', () => {
  const suppress = (error: unknown) => new SuppressedError(new Error('close failed'), error);

  test('keeps the message and code of the first error, and lists both', () => {
    expect(stored(toTaskError(suppress(coded('declined', 'E42'))))).toMatchObject({
      message: 'declined',
      errorCode: 'E42',
      errors: [{ message: 'declined' }, { message: 'close failed' }],
    });
  });

  test('leaves the retry to the first error', () => {
    expect(isPermanent(suppress(suppress(new DoNotRetry('declined'))))).toBe(true);
    expect(readRetryAfter(suppress(new RetryAfter('5s')))).toMatchObject({ delayMs: 5_000 });
    expect(isPermanent(new SuppressedError(new DoNotRetry('close failed'), new Error('busy')))).toBe(false);
  });
});
