import { describe, expect, test } from '@jest/globals';
import {
  type AttemptResult,
  completeAttempt,
  completeLostAttempt,
  decodeRecord,
  decodeStatus,
  encodeRecord,
  encodeStatus,
  FIRST_ATTEMPT,
  findRecordedAttempt,
  numberAttempt,
  pastAttempts,
  type RetryRecord,
  SPEC_DEFAULTS,
  splitAttempts,
  type TaskStatus,
  toResumed,
} from '@reeve/tasks';
import { idOf } from './fixtures.ts';

const error = { code: 'handler_failed', message: 'boom' };
const RESULTS = {
  suspend: { kind: 'failed', error, retry: 'resume', wake: { signals: ['go'] } },
  fail: { kind: 'failed', error, retry: 'policy' },
  succeed: { kind: 'succeeded', result: 1 },
} satisfies Record<string, AttemptResult>;

/** Runs attempts that start at 1,000 ms, 2,000 ms and so on, and returns the stored records. */
function run(...ends: readonly (keyof typeof RESULTS | 'lose')[]) {
  let retry: RetryRecord | undefined;
  let status: TaskStatus | undefined;
  for (const [index, end] of ends.entries()) {
    const startedAt = (index + 1) * 1_000;
    const assignment = { attempt: index + 1, workersLost: retry?.workersLost ?? 0, repeat: 'repeatable' } as const;
    const earlier = { history: retry?.history, resumed: toResumed(retry) };
    const attempt = { taskId: idOf(1), workerId: 'w', assignment, startedAt, ...earlier };
    const policy = { attemptsMax: 9, backoffMs: 0, backoffMaxMs: 0 };
    const context = { now: startedAt + 10, random: () => 0, policy };
    const completion =
      end === 'lose' ? completeLostAttempt(attempt, context.now) : completeAttempt(attempt, RESULTS[end], context);
    if (completion.kind === 'retry') retry = decodeRecord('retry', encodeRecord('retry', completion.record));
    else status = decodeStatus(encodeStatus(completion.status));
  }
  return { retry, status, attempts: pastAttempts({ retry, status }) };
}

describe('resumptions', () => {
  test('continue the first attempt, and keep its start', () => {
    const task = run('suspend', 'suspend', 'succeed');
    expect(task.status).toMatchObject({ attempts: 3, resumptions: 2, startedAt: 1_000, finishedAt: 3_010 });
    expect(splitAttempts(task)).toEqual({ attempts: 1, resumptions: 2 });
  });

  test('count from the assignment, not from the suspension', () => {
    const task = run('suspend');
    expect(splitAttempts(task)).toEqual({ attempts: 1, resumptions: 0 });
    expect(splitAttempts({ ...task, assignment: { attempt: 2 } })).toEqual({ attempts: 1, resumptions: 1 });
  });

  test('locate the output of each part that has any, which a plain attempt does not need', () => {
    const context = { now: 0, random: () => 0, policy: SPEC_DEFAULTS.retry };
    const first = { taskId: idOf(1), workerId: 'w', assignment: FIRST_ATTEMPT, log: 'abc', logBytes: 3 };
    let record: RetryRecord | undefined;
    for (const [index, logBytes] of [3, 0, 2].entries()) {
      const assignment = { ...FIRST_ATTEMPT, attempt: index + 1 };
      const completion = completeAttempt(
        { ...first, assignment, logBytes, resumed: toResumed(record) },
        RESULTS.suspend,
        context,
      );
      if (completion.kind === 'retry') record = completion.record;
    }
    expect(record?.logSegments).toEqual([
      { attempt: 1, workerId: 'w', from: 0, bytes: 3 },
      { attempt: 3, workerId: 'w', from: 3, bytes: 2 },
    ]);
    expect(completeAttempt(first, RESULTS.succeed, context)).not.toHaveProperty('status.logSegments');
  });

  test.each(['fail', 'lose'] as const)('are counted apart from the retry after "%s"', (end) => {
    const task = run('suspend', end, 'suspend', 'succeed');
    expect(task.status?.startedAt).toBe(3_000);
    expect(splitAttempts(task)).toEqual({ attempts: 2, resumptions: 2 });
    expect(task.attempts.map(({ attempt }) => numberAttempt(task, attempt))).toEqual([1, 2]);
    expect(numberAttempt(run('suspend', end, 'suspend'), 2)).toBe(1);
  });
});

test('displayed and recorded attempt numbers convert into each other', () => {
  const ends = ['suspend', 'suspend', 'fail', 'fail', 'suspend'] as const;
  const number = (task: ReturnType<typeof run>) => [1, 2, 3, 4, 5, 6].map((attempt) => numberAttempt(task, attempt));
  expect(number(run(...ends))).toEqual([1, 1, 1, 2, 3, 3]);
  expect(number(run(...ends, 'succeed'))).toEqual([1, 1, 1, 2, 3, 3]);
  expect(numberAttempt(run('suspend'), 2)).toBe(1);
  expect(numberAttempt(run('suspend', 'fail'), 3)).toBe(2);
  expect([1, 2, 3].map((attempt) => findRecordedAttempt(run(...ends, 'succeed'), attempt))).toEqual([3, 4, 6]);
  expect([1, 2].map((attempt) => findRecordedAttempt(run('fail', 'succeed'), attempt))).toEqual([1, 2]);
});
