import { expect, test } from '@jest/globals';
import type { TaskReport } from '@reeve/sdk';
import { describeRequeue } from '../src/commands/tasks/watch-tasks.ts';

const failure = { attempt: 1, code: 'handler_failed', message: 'no\nluck' };
const retry = { attempts: 1 };

test.each<[string, object, string | undefined]>([
  [
    'a failure and its backoff',
    { retry, attempts: [failure], reason: { message: 'attempt 2 starts in 5 s' } },
    'attempt 1 failed with handler_failed: no luck; attempt 2 starts in 5 s',
  ],
  ['a lost worker', { retry, attempts: [{ attempt: 1, code: 'worker_lost' }] }, 'attempt 1 lost its worker'],
  ['a deferral', { retry, attempts: [{ attempt: 1, code: 'deferred' }] }, 'attempt 1 was deferred'],
  [
    'a suspension',
    { retry: { attempts: 2, suspended: {} }, attempts: [failure], reason: { message: 'sleeping' } },
    'suspended; sleeping',
  ],
  [
    'the retried attempt of a task that has finished since',
    { state: 'succeeded', status: { attempts: 2 }, attempts: [failure, { attempt: 2, code: 'succeeded' }] },
    'attempt 1 failed with handler_failed: no luck',
  ],
  ['nothing without an attempt', { attempts: [] }, undefined],
])('describeRequeue reports %s', (_, task, expected) => {
  expect(describeRequeue({ state: 'waiting', ...task } as TaskReport)).toBe(expected);
});
