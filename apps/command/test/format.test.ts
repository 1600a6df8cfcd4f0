import { describe, expect, test } from '@jest/globals';
import type { TaskSpec, TaskStatus } from '@reeve/sdk';
import { count, describeStatus, describeWork, formatTime, withThousands } from '../src/output/format.ts';

const spec = (work: TaskSpec['work']): TaskSpec => ({
  work,
  queue: 'default',
  priority: 0,
  notBefore: 0,
  timeoutMs: 0,
  retry: { attemptsMax: 1, backoffMs: 1, backoffMaxMs: 1 },
  repeat: 'repeatable',
  submittedAt: 0,
});

describe('describeWork()', () => {
  test.each<[TaskSpec['work'], string]>([
    [{ kind: 'handler', handler: 'resize', payload: { w: 1 } }, 'resize {"w":1}'],
    [{ kind: 'handler', handler: 'resize', payload: null }, 'resize'],
    [{ kind: 'command', argv: ['ls', '-l', 'a b', "it's"] }, `ls -l 'a b' 'it'\\''s'`],
    [{ kind: 'command', argv: ['x'], shell: 'echo $0 | wc' }, 'echo $0 | wc'],
  ])('formats %j as %s', (work, text) => {
    expect(describeWork(spec(work))).toBe(text);
  });
});

describe('describeStatus()', () => {
  const status: TaskStatus = { outcome: 'succeeded', attempts: 1, startedAt: 1_000, finishedAt: 3_500 };
  test.each<[TaskStatus, string]>([
    [status, 'took 2.5 s'],
    [{ ...status, attempts: 3 }, 'took 2.5 s, 3 attempts'],
    [
      { outcome: 'lost', attempts: 1, finishedAt: 1, error: { code: 'worker_lost', message: 'gone' } },
      'worker_lost: gone',
    ],
    [{ ...status, error: { code: 'timed_out', message: 'Too slow.' } }, 'timed_out: Too slow, took 2.5 s'],
    [{ outcome: 'cancelled', attempts: 0, finishedAt: 1 }, ''],
  ])('formats %j as %s', (given, text) => {
    expect(describeStatus(given)).toBe(text);
  });
});

test('formatTime() shows the absolute and the relative time', () => {
  const at = new Date(2026, 1, 3, 4, 5, 6).getTime();
  expect(formatTime(at, at + 90_000)).toBe('2026-02-03 04:05:06 (1 min 30 s ago)');
  expect(formatTime(at, at - 5_000)).toBe('2026-02-03 04:05:06 (in 5 s)');
});

test.each([0, 7, 999, 1_000, 65_536, 100_000, 1_234_567, 12_345_678_901])(
  'withThousands(%d) matches toLocaleString()',
  (number) => {
    expect(withThousands(number)).toBe(number.toLocaleString('en'));
  },
);

test('count() pluralizes the noun and groups digits', () => {
  expect([count(1, 'task'), count(0, 'task'), count(12_345, 'task')]).toEqual(['1 task', '0 tasks', '12,345 tasks']);
});
