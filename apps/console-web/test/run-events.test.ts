import { describe, expect, test } from '@jest/globals';
import type { TaskReport } from '@reeve/sdk';
import type { JournalEntry } from '@reeve/tasks/journal';
import { SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks/task';
import { type Journal, listEvents, listTryPeriods, toStepEvent } from '../src/run/model/run-events.ts';

const NOW = 9_000;

function reportOf(fields: Partial<TaskReport>, spec: Partial<TaskSpec> = {}): TaskReport {
  const work = { kind: 'handler', handler: 'mail', payload: null } as const;
  const defaults = { taskId: 'id' as TaskId, state: 'waiting', attempts: [] } as const;
  return { ...defaults, spec: { ...SPEC_DEFAULTS, work, submittedAt: 1_000, ...spec }, ...fields };
}

function rowsOf(task: TaskReport, journal?: Journal) {
  return listEvents(task, journal, NOW).map(({ name, status, from, to }) => [name, status, from, to]);
}

const failed = { attempt: 1, workerId: 'w', startedAt: 3_000, endedAt: 4_000, code: 'handler_failed' };
const retry = { attempts: 1, workersLost: 0, notBefore: 20_000 };

describe('listEvents()', () => {
  test('shows an undo, and its step as undone', () => {
    const done = { kind: 'step', state: 'succeeded', startedAt: 2_000 } as const;
    const steps = [
      { ...done, name: 'reserve' },
      { ...done, name: 'reeve:undo reserve', undoes: 'reserve' },
    ];
    expect(listEvents(reportOf({}), { steps, signals: [] }, NOW).slice(-2)).toMatchObject([
      { name: 'reserve', word: 'undone' },
      { name: 'undo reserve', status: 'succeeded' },
    ]);
  });

  test('does not show the submit of a child as its success', () => {
    const steps = [{ name: 'reeve:child ship', kind: 'step', state: 'succeeded', startedAt: 2_000 } as const];
    expect(listEvents(reportOf({}), { steps, signals: [] }, NOW).at(-1)).toMatchObject({ word: 'submitted' });
  });

  test('shows the delay, the queue, the attempt and the backoff of a retrying task', () => {
    expect(rowsOf(reportOf({ attempts: [failed], retry }, { notBefore: 2_000 }))).toEqual([
      ['Delay', 'delayed', 1_000, 2_000],
      ['In queue', 'ready', 2_000, 3_000],
      ['Attempt 1', 'failed', 3_000, 4_000],
      ['Backoff', 'retrying', 4_000, undefined],
    ]);
  });

  test('shows only the delay of a task that never became due', () => {
    const spec = { notBefore: 60_000 };
    expect(rowsOf(reportOf({}, spec))).toEqual([['Delay', 'delayed', 1_000, undefined]]);
    const status = { outcome: 'cancelled', attempts: 0, finishedAt: 5_000 } as const;
    expect(rowsOf(reportOf({ state: 'cancelled', status }, spec))).toEqual([['Delay', 'delayed', 1_000, 5_000]]);
  });

  test('explains gaps in the attempt numbers', () => {
    const originsOf = (numbers: readonly number[]) => {
      const attempts = numbers.map((attempt) => ({ ...failed, attempt }));
      const status = { outcome: 'failed', attempts: 20, finishedAt: 5_000 } as const;
      return listEvents(reportOf({ state: 'failed', status, attempts }), undefined, NOW).map(({ origin }) => origin);
    };
    expect(originsOf([3, 4])).toEqual(['resumed on w', 'on w']);
    expect(originsOf(Array.from({ length: 10 }, (_, at) => at + 11))[0]).toBe('(oldest on record) on w');
  });

  test('starts at a manual retry', () => {
    expect(rowsOf(reportOf({ retried: { at: 7_000 } }, { notBefore: 2_000 }))).toEqual([
      ['In queue', 'ready', 7_000, undefined],
    ]);
  });

  test('shows the steps and buffered signals of a sleeping task, without a backoff or internal entries', () => {
    const steps: JournalEntry[] = [
      { name: 'nap', kind: 'sleep', state: 'pending', startedAt: 5_000, wakeAt: 20_000 },
      { name: 'reeve:timeout', kind: 'sleep', state: 'pending', startedAt: 5_000 },
    ];
    const task = reportOf({ attempts: [failed], retry: { ...retry, suspended: { until: 20_000 } } });
    expect(rowsOf(task, { steps, signals: [{ name: 'approve', sentAt: 6_000 }] }).slice(2)).toEqual([
      ['nap', 'sleeping', 5_000, undefined],
      ['approve', 'ready', 6_000, 6_000],
    ]);
  });
});

const error = { code: 'handler_failed', message: 'declined' };

test.each<[Partial<JournalEntry>, number | undefined, object]>([
  [{ value: 0 }, undefined, { status: 'succeeded', value: 0 }],
  [{ state: 'failed', error }, undefined, { status: 'failed', error }],
  [{ state: 'failed', error: { ...error, code: 'aborted' } }, undefined, { status: 'cancelled' }],
  [{ state: 'pending', error, wakeAt: 8 }, undefined, { status: 'retrying', until: 8, to: undefined }],
  [{ kind: 'signal' }, undefined, { status: 'expired' }],
  [{ kind: 'signal', signal: { name: 'approve', payload: 1 } }, undefined, { status: 'succeeded', value: 1 }],
  [{ kind: 'signal', state: 'pending', wakeAt: 8 }, 5, { status: 'cancelled', to: 5 }],
  [{ kind: 'sleep', state: 'pending', wakeAt: 3 }, 5, { status: 'succeeded', to: 3 }],
])('toStepEvent() describes %j in a task that finished at %s', (fields, finishedAt, event) => {
  const entry: JournalEntry = { name: 'pay', kind: 'step', state: 'succeeded', startedAt: 1, ...fields };
  expect(toStepEvent(entry, finishedAt)).toMatchObject(event);
});

test.each([
  ['signal', 'on release v1'],
  ['step', 'on release v1, then v2'],
] as const)('toStepEvent() names the releases that did the work of a %s that was taken over', (kind, origin) => {
  const entry = { name: 'a', kind, state: 'succeeded', startedAt: 0, release: 'v2', beganOn: 'v1' } as const;
  expect(toStepEvent({ ...entry, takenOver: true }, undefined).origin).toBe(origin);
});

test('toStepEvent() ends a sleep of an unfinished task when its time has come', () => {
  const entry = { name: 'nap', kind: 'sleep', state: 'pending', startedAt: 1, wakeAt: 3 } as const;
  expect([2, 3].map((now) => toStepEvent(entry, undefined, now).status)).toEqual(['sleeping', 'succeeded']);
});

test('toStepEvent() lists the tries of a step, and starts with its wait for a limit', () => {
  const failedTries = [{ attempt: 1, startedAt: 5_000, waitedMs: 3_000, finishedAt: 5_100, error, log: 'a' }];
  const step = { name: 'ask', kind: 'step', state: 'succeeded', startedAt: 4_990, finishedAt: 7_000 } as const;
  expect(
    toStepEvent({ ...step, failures: 1, failedTries, lastTry: { startedAt: 6_000, log: 'b' } }, 8_000),
  ).toMatchObject({
    from: 2_000,
    tries: [
      { number: 1, from: 5_000, to: 5_100, waitedMs: 3_000, log: 'a', failure: { error } },
      { number: 2, from: 6_000, to: 7_000, log: 'b' },
    ],
  });
});

test('listEvents() shows a step for whose limits the task is suspended', () => {
  const steps = [{ step: 'ask', keys: ['llm:a'], cost: {}, since: 5_000 }];
  const task = reportOf({ retry: { ...retry, suspended: { steps } } });
  expect(rowsOf(task).at(-1)).toEqual(['ask', 'waiting', 5_000, undefined]);
});

test('listTryPeriods() includes the try that is running after a failed one', () => {
  const failedTries = [{ attempt: 1, startedAt: 5_000, finishedAt: 5_100, error: { message: 'down' } }];
  const ask = { name: 'ask', kind: 'step', state: 'pending', startedAt: 5_000, failures: 1, failedTries } as const;
  const task = reportOf({ runningSteps: [{ name: 'ask', startedAt: 6_000 }] });
  const periods = listEvents(task, { steps: [ask], signals: [] }, NOW).flatMap((event) => listTryPeriods(event) ?? []);
  expect(periods.map(({ from, to }) => [from, to])).toEqual([
    [5_000, 5_100],
    [6_000, undefined],
  ]);
});

test('listEvents() shows a running step, unless the journal has its end', () => {
  const runningSteps = ['done', 'ask'].map((name) => ({ name, startedAt: 5_000 }));
  const done = { name: 'done', kind: 'step', state: 'succeeded', startedAt: 5_000, finishedAt: 8_000 } as const;
  expect(listEvents(reportOf({ runningSteps }), { steps: [done], signals: [] }, NOW).slice(-2)).toMatchObject([
    { name: 'done', status: 'succeeded' },
    { name: 'ask', status: 'running', from: 5_000 },
  ]);
});
