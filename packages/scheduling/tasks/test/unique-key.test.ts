import { describe, expect, test } from '@jest/globals';
import { decideClaim, isUniqueKey, type KeyHolder, type TaskId } from '@reeve/tasks';

const TASK_ID = '01890000-0000-7000-8000-000000000001' as TaskId;

type Held = Omit<KeyHolder, 'taskId'>;

describe('deduplication key', () => {
  test.each<[Held, 'taken' | 'take', 'taken' | 'take' | 'replace']>([
    [{ task: 'waiting' }, 'taken', 'replace'],
    [{ task: 'started' }, 'taken', 'taken'],
    [{ task: 'finished' }, 'take', 'take'],
    [{ task: 'gone' }, 'take', 'take'],
    // The key is released once the task is assigned.
    [{ task: 'waiting', while: 'waiting' }, 'taken', 'replace'],
    [{ task: 'started', while: 'waiting' }, 'take', 'take'],
    // With a minimum hold time: held until then in any state, and longer if the task is unfinished.
    [{ task: 'waiting', storedUntil: 1_001 }, 'taken', 'replace'],
    [{ task: 'started', storedUntil: 1_000 }, 'taken', 'taken'],
    [{ task: 'started', while: 'waiting', storedUntil: 1_001 }, 'taken', 'taken'],
    [{ task: 'finished', storedUntil: 1_001 }, 'taken', 'taken'],
    [{ task: 'finished', storedUntil: 1_000 }, 'take', 'take'],
    [{ task: 'gone', storedUntil: 1_001 }, 'taken', 'taken'],
    [{ task: 'gone', storedUntil: 1_000 }, 'take', 'take'],
  ])('with the holder %j at 1000, a submit gets %s and a replacing submit gets %s', (held, joining, replacing) => {
    const holder = { taskId: TASK_ID, ...held };
    expect(decideClaim({}, holder, 1_000)).toBe(joining);
    expect(decideClaim({ ifTaken: 'replace' }, holder, 1_000)).toBe(replacing);
  });

  test('is released by a cancelled holder, unless it stands for an Idempotency-Key', () => {
    const holder = { taskId: TASK_ID, task: 'finished', isCancelled: true, storedUntil: 1_001 } as const;
    expect(decideClaim({ key: 'order-7' }, holder, 1_000)).toBe('take');
    expect(decideClaim({ key: 'Idempotency-Key of ada: order-7' }, holder, 1_000)).toBe('taken');
    expect(decideClaim({ key: 'Idempotency-Key of ada: order-7' }, holder, 1_001)).toBe('take');
  });

  test('is free when it has no holder', () => {
    expect(decideClaim({}, undefined, 0)).toBe('take');
  });

  test.each([
    ['42', true],
    ['Rechnung ü 🐎/..', true],
    ['x'.repeat(512), true],
    ['ü'.repeat(257), false],
    ['', false],
    ['a\nb', false],
    ['\ud83d', false],
    [42, false],
  ])('%j: %s', (text, expected) => {
    expect(isUniqueKey(text)).toBe(expected);
  });
});
