import { expect, test } from '@jest/globals';
import { CodedError } from '@reeve/base';
import { retryStart } from '../src/session/retry-start.ts';

const coded = (code: string, cause?: unknown) => new CodedError({ code }, code, { cause });

function startAfter(error: unknown, timeoutMs: number): Promise<string> {
  const errors = [error];
  return retryStart(async () => (errors.length > 0 ? Promise.reject(errors.pop()) : 'started'), {
    timeoutMs,
    onRetry: () => {},
  });
}

test.each([
  ['a lost connection', coded('connection_loss')],
  ['a wrapped lost connection', coded('refused', coded('connection_loss'))],
  ['a database that is starting', coded('database_unavailable', coded('57P03'))],
])('retryStart() retries after %s', async (_, error) => {
  expect(await startAfter(error, 0)).toBe('started');
});

test.each([
  ['rejected credentials', coded('refused', coded('auth_failed')), 0],
  ['a transient error after the timeout', coded('unreachable'), 1],
])('retryStart() rejects with %s', async (_, error, timeoutMs) => {
  await expect(startAfter(error, timeoutMs)).rejects.toBe(error);
});
