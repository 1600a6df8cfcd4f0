import { describe, expect, test } from '@jest/globals';
import { colorsFor } from '@reeve/command/output/colors';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { DemoResult } from '@reeve/demo/demo';
import { renderResult } from '@reeve/demo/view';
import type { TaskId, TaskReport } from '@reeve/sdk';
import type { Status } from '../src/commands/cluster/read-status.ts';
import { formatOverview } from '../src/commands/cluster/status-command.ts';
import { formatReport } from '../src/commands/tasks/get-task.ts';

const colors = colorsFor({ isTTY: false, env: {} });
const output = { colors, width: undefined };
const now = new Date(2026, 1, 3, 4, 5, 6).getTime();

describe('renderTable()', () => {
  const columns: readonly Column<readonly [string, string, string]>[] = [
    { head: 'NAME', text: ([name]) => name },
    { head: 'SIZE', text: ([, size]) => size, align: 'right' },
    { head: 'NOTE', text: ([, , note]) => note },
  ];
  const rows = [
    ['a', '1', 'short'],
    ['longer', '1000', 'a note of several\nlines and many words'],
  ] as const;

  test('prints a header and one line per row', () => {
    expect(renderTable(columns, rows, output).split('\n')).toEqual([
      'NAME    SIZE  NOTE',
      'a          1  short',
      'longer  1000  a note of several lines and many words',
    ]);
  });

  test('does not widen a column for one very long cell', () => {
    const long = 'x'.repeat(1_000);
    expect(
      renderTable(
        columns,
        [
          ['a', '1', 'short'],
          [long, '2', 'note'],
        ],
        output,
      ).split('\n'),
    ).toEqual(['NAME  SIZE  NOTE', 'a        1  short', `${long}     2  note`]);
  });

  test('measures display width and does not split wide characters', () => {
    const words = [
      ['漢字', '1', 'first'],
      ['ab', '2', '漢字漢字漢字漢字漢字'],
    ] as const;
    expect(renderTable(columns, words, { colors, width: 24 }).split('\n')).toEqual([
      'NAME  SIZE  NOTE',
      '漢字     1  first',
      'ab       2  漢字漢字漢…',
    ]);
  });

  test('truncates the last column to the terminal width', () => {
    expect(renderTable(columns, rows, { colors, width: 30 }).split('\n')).toEqual([
      'NAME    SIZE  NOTE',
      'a          1  short',
      'longer  1000  a note of sever…',
    ]);
  });
});

describe('colorsFor()', () => {
  test.each<[boolean, Record<string, string>, boolean]>([
    [true, {}, true],
    [false, {}, false],
    [true, { NO_COLOR: '1' }, false],
    [true, { NO_COLOR: '' }, true],
    [false, { FORCE_COLOR: '1' }, true],
    [true, { TERM: 'dumb' }, false],
    [true, { NO_COLOR: '1', FORCE_COLOR: '1' }, false],
  ])('with isTTY %p and %j enables color: %p', (isTTY, env, expected) => {
    expect(colorsFor({ isTTY, env }).isColorSupported).toBe(expected);
  });
});

describe('formatOverview()', () => {
  const overview: Status = {
    problems: [],
    primary: { masterId: 'm1', host: 'box', pid: 1, since: now - 90_000, epoch: 3 },
    masters: 2,
    workers: 1,
    slots: 4,
    busySlots: 2,
    tasks: { waiting: 1_200, running: 4, succeeded: 7, failed: 1, cancelled: 0, lost: 0, expired: 0 },
    counts: 'exact',
    queues: [{ queue: 'default', waiting: 1_200, running: 4 }],
    oldestWaitingSince: now - 5_000,
    reasons: [{ code: 'slots_busy', message: 'all 4 slots are busy', tasks: 200 }],
  };

  test('shows the primary, workers, tasks and waiting reasons', () => {
    expect(formatOverview(overview, output, now).split('\n')).toEqual([
      'primary  m1, epoch 3, for 1 min 30 s',
      'masters  2',
      'workers  1, 2 of 4 slots busy',
      'tasks    1,200 waiting  4 running  7 succeeded  1 failed  oldest waiting 5 s',
      'waiting  200 ×  all 4 slots are busy',
      '',
      'QUEUE    WAITING  RUNNING',
      'default    1,200        4',
    ]);
  });

  test('shows each problem with its advice', () => {
    const problems = [{ key: 'a', code: 'a', severity: 'error', message: 'Disk full', advice: 'Free it.' }] as const;
    expect(formatOverview({ ...overview, problems }, output, now)).toContain(
      'problems  Disk full\n            Free it.\n',
    );
  });

  test('marks estimated counts', () => {
    expect(formatOverview({ ...overview, areReasonsSampled: true }, output, now)).toContain('waiting  ~200 ×  all 4');
    expect(formatOverview({ ...overview, counts: 'estimated' }, output, now)).toContain(
      '1,200 waiting  4 running  ~7 succeeded  ~1 failed',
    );
    const estimated = formatOverview({ ...overview, counts: 'estimated', areReasonsSampled: true }, output, now);
    expect(estimated).toMatch(/oldest waiting ~\d/);
    expect(estimated).toMatch(/^default +~[\d,]+ +\d+$/m);
    expect(estimated).toContain('small ones can be missing');
    expect(formatOverview(overview, output, now)).not.toMatch(/~|sample/);
  });

  test('is short for an empty cluster', () => {
    const { primary: _primary, oldestWaitingSince: _since, ...rest } = overview;
    const tasks = { waiting: 0, running: 0, succeeded: 0, failed: 0, cancelled: 0, lost: 0, expired: 0 };
    const nothing = { ...rest, masters: 0, workers: 0, slots: 0, busySlots: 0, tasks, queues: [], reasons: [] };
    expect(formatOverview(nothing, output, now).split('\n')).toEqual([
      'primary  none',
      'masters  0',
      'workers  0, 0 of 0 slots busy',
      'tasks    none',
    ]);
  });
});

describe('formatReport()', () => {
  const report: TaskReport = {
    taskId: '01a1f9e9-b8ed-7347-b153-56354a4d05b1' as TaskId,
    state: 'failed',
    spec: {
      work: { kind: 'command', argv: ['make', 'all'] },
      queue: 'builds',
      priority: 5,
      notBefore: 0,
      timeoutMs: 60_000,
      retry: { attemptsMax: 3, backoffMs: 1_000, backoffMaxMs: 60_000 },
      repeat: 'repeatable',
      submittedAt: now - 60_000,
    },
    attempts: [],
    status: {
      outcome: 'failed',
      attempts: 3,
      workerId: 'w1',
      startedAt: now - 12_000,
      finishedAt: now - 10_000,
      error: {
        code: 'command_failed',
        message: '"make" exited with code 2',
        exitCode: 2,
        stdout: 'one\ntwo\n',
        stderr: '',
      },
    },
  };

  test('shows the spec and the outcome', () => {
    expect(formatReport(report, output, now).split('\n')).toEqual([
      'task       01a1f9e9-b8ed-7347-b153-56354a4d05b1',
      'state      failed  command_failed: "make" exited with code 2, took 2 s, 3 attempts',
      'command    make all',
      'queue      builds, priority 5',
      'submitted  2026-02-03 04:04:06 (1 min ago)',
      'policy     3 attempts, initial backoff 1 s, timeout 1 min',
      'attempts   3',
      'finished   2026-02-03 04:04:56 (10 s ago)',
      'worker     w1',
      'stdout     one',
      '           two',
    ]);
  });

  test('shows the code and the causes of a thrown error', () => {
    const cause = { name: 'Error', code: 'ECONNREFUSED', message: 'refused', cause: { message: 'no route' } };
    const error = { code: 'handler_failed', message: 'sync failed', errorCode: 'E_SYNC', cause };
    const status = { ...report.status, error } as NonNullable<TaskReport['status']>;
    expect(
      formatReport({ ...report, status }, output, now)
        .split('\n')
        .slice(-3),
    ).toEqual(['error code  E_SYNC', 'caused by   Error: refused (ECONNREFUSED)', '              no route']);
  });

  test('shows the host and release of each attempt', () => {
    const place = { workerId: 'images-2', host: 'h7', release: '4f2a' };
    const past = { attempt: 1, workerId: 'h8-1', host: 'h8', endedAt: now - 60_000, code: 'worker_lost' };
    const last = { ...past, ...place, attempt: 2, startedAt: now - 12_000, endedAt: now - 10_000, code: 'timed_out' };
    const status = { ...report.status, ...place } as NonNullable<TaskReport['status']>;
    const lines = formatReport({ ...report, status, attempts: [past, last] }, output, now).split('\n');
    expect(lines).toContain('worker     images-2 on h7, release 4f2a');
    expect(lines.filter((line) => /h[78]/.test(line)).slice(0, 2)).toEqual([
      'history    1  2026-02-03 04:04:06 (1 min ago)  h8-1  worker_lost',
      '           2  2026-02-03 04:04:56 (10 s ago), took 2 s  images-2 on h7, release 4f2a  timed_out',
    ]);
  });

  test('shows the waiting reason and the last error', () => {
    const { status: _status, ...rest } = report;
    const lastError = { code: 'handler_failed', message: 'no luck' };
    const retry = { attempts: 2, workersLost: 1, notBefore: now + 5_000, lastError };
    const reason = { code: 'not_due', message: 'attempt 3 starts soon' };
    const lines = formatReport({ ...rest, state: 'waiting', retry, reason, cancel: 'requested' }, output, now).split(
      '\n',
    );
    expect(lines).toContain('state      waiting  attempt 3 starts soon');
    expect(lines).toContain('cancel     requested');
    expect(lines).toContain('attempts   2, 1 lost with their worker, last error: no luck');
  });
});

describe('the demo result', () => {
  const result: DemoResult = {
    evidence: {
      asked: 600,
      done: 600,
      lost: 0,
      finishedTwice: 0,
      wrong: 0,
      totals: { tasks: { lines: 10, words: 20 }, direct: { lines: 10, words: 20 } },
      attempts: 605,
      repeated: 5,
      fencesBroken: 0,
    },
    recovery: { failoverMs: 2_050, reassignmentMs: 2_400, reassigned: 3, outageMs: 700 },
    tookMs: 21_000,
  };

  test('shows the counts and the recovery times with their bound', () => {
    expect(renderResult(result, output).split('\n')).toEqual([
      'tasks done      600 of 600',
      'lost            0',
      'finished twice  0',
      'wrong results   0  (tasks: 10 lines, 20 words; computed directly: 10 lines, 20 words)',
      'attempts        605 started, 5 of them retries after a kill',
      'fencing errors  0',
      'failover        2,050 ms  (bound: 2,300 ms, timeout + 300 ms)',
      'reassignment    2,400 ms  (bound: 2,300 ms, timeout + 300 ms)  of 3 tasks',
      'coordinator     unavailable for 700 ms',
      '',
      'No task was lost, and none finished twice. (21 s)',
    ]);
  });

  test.each([{ done: 599 }, { lost: 1 }, { finishedTwice: 1 }, { wrong: 1 }, { fencesBroken: 1 }])(
    'fails verification with %j',
    (different) => {
      const evidence = { ...result.evidence, ...different };
      expect(renderResult({ ...result, evidence }, output)).toContain('Verification failed');
    },
  );
});
