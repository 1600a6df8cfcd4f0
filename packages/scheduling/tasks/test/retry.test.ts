import { describe, expect, test } from '@jest/globals';
import {
  type Assignment,
  type Attempt,
  type AttemptResult,
  type Completion,
  completeAttempt,
  completeLostAttempt,
  completeStoppedAttempt,
  type PastAttempt,
  parseHoldName,
  pastAttempts,
  toHoldPath,
  WORKERS_LOST_MAX,
} from '@reeve/tasks';
import { idOf } from './fixtures.ts';

const policy = { attemptsMax: 3, backoffMs: 100, backoffMaxMs: 300 };
const error = { code: 'handler_failed', message: 'no' };
const failed: AttemptResult = { kind: 'failed', error, retry: 'policy' };
const moment = { now: 1_000, random: () => 0, policy };

function attemptOf(attempt: number, workersLost = 0, repeat: 'repeatable' | 'once' = 'repeatable'): Attempt {
  return { taskId: idOf(1), workerId: 'w', assignment: { attempt, workersLost, repeat }, startedAt: 900 };
}

describe('a failed attempt', () => {
  test.each([
    [1, 1_100],
    [2, 1_200],
  ])('number %i of 3 is retried at %i', (attempt, notBefore) => {
    const history = [{ attempt, workerId: 'w', startedAt: 900, endedAt: 1_000, code: 'handler_failed', message: 'no' }];
    const record = { attempts: attempt, workersLost: 0, notBefore, lastError: error, history };
    expect(completeAttempt(attemptOf(attempt), failed, moment)).toEqual({ kind: 'retry', taskId: idOf(1), record });
  });

  test('is final when the retries are used up', () => {
    expect(completeAttempt(attemptOf(3), failed, moment)).toEqual({
      kind: 'final',
      taskId: idOf(1),
      status: { outcome: 'failed', error, attempts: 3, workerId: 'w', startedAt: 900, finishedAt: 1_000 },
    });
  });

  test('does not count attempts lost with their worker', () => {
    expect(completeAttempt(attemptOf(4, 2), failed, moment)).toMatchObject({
      kind: 'retry',
      record: { notBefore: 1_200 },
    });
    expect(completeAttempt(attemptOf(5, 2), failed, moment)).toMatchObject({ kind: 'final' });
  });

  test("is not retried early because the worker's clock lags, and at once without a backoff", () => {
    const lagging = { ...moment, lagMs: 230 };
    expect(completeAttempt(attemptOf(1), failed, lagging)).toMatchObject({ record: { notBefore: 1_330 } });
    const immediate = { ...lagging, policy: { ...policy, backoffMs: 0 } };
    expect(completeAttempt(attemptOf(1), failed, immediate)).toMatchObject({ record: { notBefore: 1_000 } });
  });

  test('caps the backoff, half of which is jitter', () => {
    const many = { ...moment, policy: { ...policy, attemptsMax: 99 } };
    expect(completeAttempt(attemptOf(20), failed, many)).toMatchObject({ record: { notBefore: 1_300 } });
    const late = { ...many, random: () => 0.999_999 };
    expect(completeAttempt(attemptOf(20), failed, late)).toMatchObject({ record: { notBefore: 1_150 } });
  });

  test.each<[string, Attempt, AttemptResult]>([
    ['the task is at-most-once', attemptOf(1, 0, 'once'), failed],
    ['the error is not retryable', attemptOf(1), { ...failed, retry: 'never' }],
    ['it is at-most-once and its worker was stopped', attemptOf(1, 0, 'once'), { ...failed, retry: 'reassign' }],
  ])('is final when %s', (_, attempt, result) => {
    expect(completeAttempt(attempt, result, moment)).toMatchObject({ kind: 'final', status: { outcome: 'failed' } });
  });
});

test('a successful attempt stores its result, and a cancelled one its outcome', () => {
  const succeeded = completeAttempt(attemptOf(1), { kind: 'succeeded', result: { n: 1 } }, moment);
  expect(succeeded).toMatchObject({ kind: 'final', status: { outcome: 'succeeded', result: { n: 1 } } });
  const cancelled = completeAttempt(attemptOf(1), { ...failed, error: { code: 'cancelled', message: '' } }, moment);
  expect(cancelled).toMatchObject({ kind: 'final', status: { outcome: 'cancelled' } });
});

describe('an attempt whose worker is stopped', () => {
  const stopped: AttemptResult = { ...failed, error: { code: 'worker_stopped', message: '' } };

  test('is requeued with the code worker_stopped', () => {
    const code = 'worker_stopped';
    expect(completeAttempt(attemptOf(1), { ...stopped, retry: 'reassign' }, moment)).toMatchObject({
      record: { lastError: { code }, history: [{ code }] },
    });
  });

  test('is lost if it is at-most-once', () => {
    expect(completeAttempt(attemptOf(1, 0, 'once'), { ...stopped, retry: 'never' }, moment)).toMatchObject({
      status: { outcome: 'lost', error: { code: 'worker_stopped' } },
    });
  });
});

describe('the failure of a call with several tasks', () => {
  const alone = attemptOf(3);
  const bundled = { ...alone, assignment: { ...alone.assignment, bundle: { id: 'x', size: 2 } } };

  test('has its text in the cause and stack of a final error, unless the error is that of the task', () => {
    const message = expect.stringContaining('The call of its batch failed');
    expect(completeAttempt(bundled, failed, moment)).toMatchObject({
      status: { error: { code: 'handler_failed', message, stack: 'no', cause: { message: 'no' } } },
    });
    expect(completeAttempt(bundled, { ...failed, isItemError: true }, moment)).toMatchObject({ status: { error } });
  });

  test.each(['handler_exited', 'timed_out'])('uses no retry after %s', (code) => {
    const crashed = { ...failed, error: { code, message: 'killed' } };
    expect(completeAttempt(bundled, crashed, moment)).toMatchObject({
      record: { attempts: 3, workersLost: 1, workersStopped: 1, lastError: crashed.error },
    });
    expect(completeAttempt(alone, crashed, moment)).toMatchObject({ status: { error: crashed.error } });
  });
});

describe('completeStoppedAttempt()', () => {
  test('requeues a repeatable task without using a retry or counting a crash', () => {
    expect(completeStoppedAttempt(attemptOf(1), 1_000)).toMatchObject({
      kind: 'retry',
      record: { attempts: 1, workersLost: 1, workersStopped: 1, notBefore: 0, lastError: { code: 'worker_stopped' } },
    });
  });

  test('ends an at-most-once task as lost', () => {
    expect(completeStoppedAttempt(attemptOf(1, 0, 'once'), 1_000)).toMatchObject({
      kind: 'final',
      status: { outcome: 'lost', error: { code: 'worker_stopped' } },
    });
  });
});

test('a suspension records no error, uses no retry, and forgives lost workers', () => {
  const wake = { signals: ['approve'], until: 5_000.5 };
  const completion = completeAttempt(attemptOf(4, 3), { ...failed, retry: 'resume', wake }, moment);
  expect(completion.kind === 'retry' && completion.record).toEqual({
    attempts: 4,
    workersLost: 4,
    workersStopped: 4,
    startedAt: 900,
    notBefore: 5_001,
    suspended: wake,
  });
});

test("a child's status names its parent", () => {
  const child = completeAttempt({ ...attemptOf(1), parent: idOf(2) }, { kind: 'succeeded', result: 1 }, moment);
  expect(child).toMatchObject({ kind: 'final', status: { outcome: 'succeeded', parent: idOf(2) } });
});

describe('an attempt whose worker is gone', () => {
  test('is retried after any number of graceful stops, without using up retries', () => {
    const victim: AttemptResult = { ...failed, retry: 'reassign' };
    let assignment: Assignment = attemptOf(1).assignment;
    for (let stops = 1; stops <= 3 * WORKERS_LOST_MAX; stops += 1) {
      const completion = completeAttempt({ ...attemptOf(1), assignment }, victim, moment);
      const ended = { attempts: stops, workersLost: stops, workersStopped: stops, notBefore: 0 };
      expect(completion).toMatchObject({ kind: 'retry', record: ended });
      assignment = { ...assignment, attempt: stops + 1, workersLost: stops, workersStopped: stops };
    }
    expect(completeLostAttempt({ ...attemptOf(1), assignment }, 5)).toMatchObject({ kind: 'retry' });
    expect(completeAttempt({ ...attemptOf(1), assignment }, failed, moment)).toMatchObject({ kind: 'retry' });
  });

  test('is retried immediately, without using up retries', () => {
    expect(completeLostAttempt(attemptOf(2, 1), 5)).toMatchObject({
      kind: 'retry',
      record: { attempts: 2, workersLost: 2, notBefore: 0, lastError: { code: 'worker_lost' } },
    });
  });

  test('marks the task as lost after too many lost workers', () => {
    expect(completeLostAttempt(attemptOf(9, WORKERS_LOST_MAX - 1), 5)).toMatchObject({ kind: 'retry' });
    const completion = completeLostAttempt(attemptOf(9, WORKERS_LOST_MAX), 5);
    expect(completion).toMatchObject({ kind: 'final', status: { outcome: 'lost', error: { code: 'worker_lost' } } });
  });

  test('marks an at-most-once task as lost', () => {
    const completion = completeLostAttempt(attemptOf(1, 0, 'once'), 5);
    expect(completion).toMatchObject({ kind: 'final', status: { outcome: 'lost', attempts: 1, workerId: 'w' } });
  });
});

describe('attempt history', () => {
  const long = { code: 'handler_failed', message: `it went\n  wrong ${'x'.repeat(9_000)}` };

  test('keeps the last ten attempts compactly, however they ended', () => {
    let history: readonly PastAttempt[] | undefined;
    for (let attempt = 1; attempt <= 14; attempt += 1) {
      const ended = { ...attemptOf(attempt, 0), host: 'h'.repeat(64), release: '4f2a8c9d1e2f', history };
      const completion =
        attempt % 2 === 0
          ? completeAttempt(ended, { ...failed, error: long }, { ...moment, policy: { ...policy, attemptsMax: 99 } })
          : completeLostAttempt(ended, 1_000);
      history = completion.kind === 'retry' ? completion.record.history : undefined;
    }
    expect(history?.map(({ attempt }) => attempt)).toEqual([5, 6, 7, 8, 9, 10, 11, 12, 13, 14]);
    expect(history?.at(-2)).toMatchObject({ code: 'worker_lost', message: 'worker w was lost' });
    expect(history?.at(-1)?.message).toMatch(/^it went wrong x{85}…$/);
    expect(JSON.stringify(history).length).toBeLessThan(3_500);
  });

  test('is stored in the final status, which describes the last attempt itself', () => {
    const before = { attempt: 1, workerId: 'v', endedAt: 500, code: 'worker_lost' };
    const place = { host: 'h7', release: '4f2a' };
    const ended = { ...attemptOf(2), ...place, history: [before] };
    const completion = completeAttempt(ended, { kind: 'succeeded', result: 1 }, moment);
    const status = completion.kind === 'final' ? completion.status : undefined;
    expect(status).toMatchObject({ ...place, history: [before] });
    const last = { ...place, attempt: 2, workerId: 'w', startedAt: 900, endedAt: 1_000, code: 'succeeded' };
    expect(pastAttempts({ status })).toEqual([before, last]);
  });

  test('is found in the retry record left by a worker of an older release', () => {
    const before = { attempt: 1, workerId: 'v', endedAt: 500, code: 'worker_lost' };
    const status = { outcome: 'succeeded', attempts: 2, workerId: 'w', finishedAt: 9 } as const;
    const retry = { attempts: 1, workersLost: 1, notBefore: 0, history: [before] };
    expect(pastAttempts({ status, retry })).toHaveLength(2);
  });
});

test('a cancelled attempt records who cancelled it and why', () => {
  const assignment = { ...attemptOf(1).assignment, cancellation: { by: 'ada@box', reason: 'disk full' } };
  const result: AttemptResult = { ...failed, error: { code: 'cancelled', message: 'the task was cancelled' } };
  expect(completeAttempt({ ...attemptOf(1), assignment }, result, moment)).toMatchObject({
    status: {
      cancellation: { by: 'ada@box', reason: 'disk full' },
      error: { message: 'the task was cancelled by ada@box: disk full' },
    },
  });
});

describe('a deferred attempt', () => {
  const later = { kind: 'failed', error: { code: 'deferred', message: '429' }, retry: 'later' } as const;
  const noRetries = { ...moment, policy: { ...policy, attemptsMax: 1 } };

  /** Builds the next attempt as any primary does: only the worker reads `deferrals`. */
  function next(attempt: Attempt, completion: Completion): Attempt {
    if (completion.kind !== 'retry') throw new Error(`the task finished as ${completion.status.outcome}`);
    const { attempts, workersLost, workersStopped = 0, deferrals } = completion.record;
    const assignment = { attempt: attempts + 1, workersLost, workersStopped, repeat: 'repeatable' } as const;
    return { ...attempt, assignment, deferrals };
  }

  test('uses no retry, does not count as a crash, and does not inflate a later backoff', () => {
    let attempt = attemptOf(1);
    for (let i = 0; i < 50; i += 1) attempt = next(attempt, completeAttempt(attempt, later, noRetries));
    attempt = next(attempt, completeLostAttempt(attempt, 1_000));
    const retried = completeAttempt(attempt, failed, moment);
    expect(retried).toMatchObject({ record: { attempts: 52, deferrals: 50, notBefore: 1_100 } });
    expect(completeAttempt(next(attempt, retried), { kind: 'succeeded', result: 1 }, moment)).toMatchObject({
      status: { outcome: 'succeeded', attempts: 53, deferrals: 50 },
    });
  });

  test.each([
    [30_000, 0, 31_000],
    [0, 0, 1_000],
    [1e12, 0, 86_401_000],
    [undefined, 0, 1_100],
    [undefined, 1, 1_200],
    [undefined, 999, 1_300],
  ])('with the delay %s after %i deferrals is due at %i', (tryAfterMs, deferrals, notBefore) => {
    const completion = completeAttempt({ ...attemptOf(1), deferrals }, { ...later, tryAfterMs }, noRetries);
    expect(completion).toMatchObject({ record: { notBefore, deferrals: deferrals + 1 } });
  });

  test("never ends early because the worker's clock lags", () => {
    const result = { ...later, tryAfterMs: 500, holdKey: 'api' };
    const completion = completeAttempt({ ...attemptOf(1), keys: ['api:a'] }, result, { ...moment, lagMs: 230 });
    expect(completion).toMatchObject({ record: { notBefore: 1_730 }, holds: [{ until: 1_730 }] });
  });

  test.each([
    [{ ...attemptOf(1_001, 1_000), deferrals: 1_000 }, 'deferred_too_often'],
    [attemptOf(1, 0, 'once'), 'handler_failed'],
  ])('fails for good if it may not be deferred (%#)', (attempt, code) => {
    expect(completeAttempt(attempt, later, moment)).toMatchObject({ status: { outcome: 'failed', error: { code } } });
  });

  test.each([
    ['is at-most-once', attemptOf(1, 0, 'once'), 'failed'],
    ['was deferred too often', { ...attemptOf(1_001, 1_000), deferrals: 1_000 }, 'failed'],
    ['cannot complete its clean-up', { ...attemptOf(1_001, 1_000), deferrals: 1_000, cleanUp: {} }, 'cancelled'],
  ])('holds its key although it ends because it %s', (_, attempt, outcome) => {
    const result = { ...later, tryAfterMs: 500, holdKey: 'api' };
    expect(completeAttempt({ ...attempt, keys: ['api:a'] }, result, moment)).toMatchObject({
      status: { outcome },
      holds: [{ key: 'api:a', until: 1_500 }],
    });
  });

  test.each([
    ['api:acme', ['api:acme']],
    ['api', ['api:acme']],
    ['api:other', []],
    ['ap', []],
  ])('with the key %s holds %j', (holdKey, held) => {
    const attempt = { ...attemptOf(1), keys: ['api:acme', 'user:1'] };
    const { holds } = completeAttempt(attempt, { ...later, tryAfterMs: 500, holdKey }, moment);
    expect(holds).toEqual(held.map((key) => ({ key, until: 1_500 })));
  });

  test.each(['api:acme', 'url:https://a/b?c=~%0041', 'name:Zoë 🙂 \ud800'])(
    'stores the key %j in a znode name',
    (key) => {
      const [, name = '', ...rest] = toHoldPath({ key, until: 5 }, idOf(1)).split('/');
      expect([parseHoldName(name), rest]).toEqual([{ key, until: 5 }, []]);
    },
  );
});

describe('completeAttempt() of a durable task', () => {
  const keys = ['customer:42', 'serial:account', 'serial:debounce/abc'];
  const now = { now: 1_000, random: () => 0, policy: { attemptsMax: 2, backoffMs: 10, backoffMaxMs: 10 } };
  const failure = { kind: 'failed', error: { code: 'handler_exited', message: 'killed' }, retry: 'policy' } as const;
  const results = {
    suspension: { ...failure, retry: 'resume', wake: { until: 5_000 } },
    deferral: { ...failure, retry: 'later' },
    stop: { ...failure, retry: 'reassign' },
    failure,
  } as const;

  test.each([
    ['suspension', { durable: 'handler' }, keys.slice(1)],
    ['suspension', { durable: 'workflow' }, keys],
    ['stop', { durable: 'workflow' }, keys],
    ['deferral', { durable: 'handler' }, keys.slice(2)],
    ['failure', { durable: 'handler' }, keys.slice(2)],
    ['deferral', { durable: 'handler', isCleaningUp: true }, keys.slice(1)],
    ['failure', { keptKeys: keys }, keys.slice(2)],
    ['deferral', {}, undefined],
    ['failure', { keepOrder: true }, keys.slice(1, 2)],
    ['deferral', { keepOrder: true, durable: 'handler' }, keys.slice(1)],
    ['suspension', { keepOrder: true, durable: 'workflow' }, keys],
  ] as const)('after a %s with %j keeps %j', (end, fields, keeps) => {
    const completion = completeAttempt({ ...attemptOf(1), keys, ...fields }, results[end], now);
    expect(completion.kind === 'retry' && completion.record.keeps).toEqual(keeps);
  });

  test.each([
    [{}, { notBefore: 6_000, suspended: { until: 6_000 } }],
    [{ signals: [], allOf: [] }, { notBefore: 6_000 }],
    [{ signals: ['go'] }, { notBefore: 1_000 + 366 * 86_400_000 }],
  ])('with the wake conditions %j is recorded as %j', (wake, record) => {
    expect(completeAttempt(attemptOf(1), { ...results.suspension, wake }, now)).toMatchObject({ record });
  });

  test('keeps its keys when its worker is lost', () => {
    expect(completeLostAttempt({ ...attemptOf(2, 1), keptKeys: keys }, 0)).toMatchObject({ record: { keeps: keys } });
  });

  test('retries a crashed clean-up beyond the policy, and then names its step', () => {
    const cleaning = { isCleaningUp: true, cleanUp: { step: { name: 'release' } } };
    expect(completeAttempt({ ...attemptOf(4), ...cleaning }, failure, now)).toMatchObject({
      record: { cleaningUp: true },
    });
    const message = 'The task was cancelled; its clean-up step "release" did not complete: killed';
    expect(completeAttempt({ ...attemptOf(5), ...cleaning }, failure, now)).toMatchObject({
      status: { outcome: 'cancelled', error: { code: 'cancelled', message } },
    });
  });
});

test('the history names the host and the release of each attempt', () => {
  const origin = { host: 'h', release: 'v7' };
  expect(completeAttempt({ ...attemptOf(1), ...origin }, failed, moment)).toMatchObject({
    record: { history: [origin] },
  });
});
