import { describe, expect, test } from '@jest/globals';
import { listOptions, toRerunOptions } from '../src/options/task-options.ts';
import { newTaskId } from '../src/submit/task-id.ts';
import { buildSpec, type TaskRequest } from '../src/submit/task-request.ts';

const NOW = Date.UTC(2030, 0, 1);
const build = (options: object) => buildSpec({ handler: 'h', ...options } as TaskRequest, NOW);

describe('buildSpec()', () => {
  test.each([
    [{ delay: '3d' }, { delayMs: 259_200_000 }],
    [{ timeout: '1m30s' }, { timeoutMs: 90_000 }],
    [{ timeout: 250 }, { timeoutMs: 250 }],
    [
      { retries: 1, backoff: '2s', backoffMax: '1h' },
      { retries: 1, backoffMs: 2_000, backoffMaxMs: 3_600_000 },
    ],
    [
      { startWithin: '10m', deadline: '2h' },
      { startWithinMs: 600_000, deadlineMs: 7_200_000 },
    ],
    [{ once: true }, { repeat: 'once' }],
    [{ once: false }, { repeat: 'repeatable' }],
    [{ retain: '1s' }, { retain: { failed: 1_000, succeeded: '1s', cancelled: '1s', lost: '1s', expired: '1s' } }],
    [{ memory: '2G' }, { memoryMb: 2_048 }],
    [{ runAt: '2030-01-01T02:00:00+01:00' }, { runAt: NOW + 3_600_000 }],
    [{ runAt: new Date(NOW + 5) }, { runAt: NOW + 5 }],
    [{ runAt: NOW - 5 }, { delay: 0 }],
  ])('reads %j as %j', (options, canonical) => {
    expect(build(options)).toEqual(build(canonical));
  });

  test('tells a start time from a delay', () => {
    expect(build({ runAt: NOW + 5 })).toEqual({ ...build({ delayMs: 5 }), isAbsolute: true });
  });

  test.each([
    [{ delay: '3 fortnights' }, 'delay "3 fortnights"'],
    [{ timeout: '30' }, 'timeout "30"'],
    [{ startWithin: 0 }, 'startWithinMs'],
    [{ deadline: new Date(NOW) }, 'deadline'],
    [{ deadline: NOW }, 'deadline'],
    [{ retain: true }, 'retain true'],
    [{ retain: new Date(NOW) }, 'retain'],
    [{ retain: { completed: 0 } }, 'outcome "completed"'],
    [{ once: 'yes' }, 'once "yes"'],
    [{ memory: 'much' }, 'memory "much"'],
    [{ runAt: '2030-01-31 09:00' }, 'runAt'],
    [{ runAt: '2030-02-30T09:00Z' }, 'runAt'],
    [{ runAt: 1_900_000_000 }, 'runAt'],
    [{ runAt: NOW + 1, delay: '1s' }, 'both'],
    [{ timeout: '1s', timeoutMs: 5 }, 'both "timeout" and "timeoutMs"'],
    [{ repeat: 'once', once: false }, 'both "once" and "repeat"'],
    [{ backoff: { type: 'exponential', delay: 5 } }, '"backoff" must be a duration'],
    [{ retry: 3 }, 'Did you mean "retries"?'],
    [{ unique: { key: 'k', forms: 5 } }, 'Did you mean "forMs"?'],
    [{ shard: { index: 0, count: 2, of: 3 } }, 'Unknown option "of"'],
    [{ env: { A: 'b' } }, 'cannot have "env"'],
  ])('rejects %j', (options, words) => {
    expect(() => build(options)).toThrow(words);
  });

  test.each([
    ['attempts', '"retries"'],
    ['prioritty', '"priority"'],
  ])('refuses the unknown option %s and suggests %s', (name, suggestion) => {
    expect(() => build({ [name]: 3 })).toThrow(suggestion);
    expect(build({ [name]: undefined })).toEqual(build({}));
  });
});

test('toRerunOptions() reproduces a task, apart from its timing and its unique key', () => {
  const copied = {
    queue: 'q',
    priority: 1,
    timeoutMs: 5,
    startWithinMs: 6,
    deadlineMs: 7,
    retries: 2,
    backoffMs: 3,
    backoffMaxMs: 4,
    keys: ['a:b'],
    shard: { index: 3, count: 4 },
    tags: { a: 'b' },
  };
  const taskId = newTaskId();
  expect(toRerunOptions({ taskId, spec: build({ ...copied, delay: '1h', unique: 'u' }) })).toEqual({
    ...copied,
    retryOf: taskId,
  });
});

test('listOptions() includes aliases', () => {
  expect(listOptions('retry')).toEqual(expect.arrayContaining(['repeat', 'once']));
});
