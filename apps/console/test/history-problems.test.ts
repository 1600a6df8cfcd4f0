import { expect, test } from '@jest/globals';
import type { HistoryState } from '@reeve/task-store';
import { findHistoryProblems } from '../src/problems/history-problems.ts';

const DAY_MS = 24 * 3_600_000;
const NOW = 10 * DAY_MS;
const server = { address: 'http://127.0.0.1:7181', host: 'a', pid: 1, startedAt: 0, database: 'sqlite' } as const;
const healthy: HistoryState = { servers: [server], token: 'token', problem: undefined, gaps: [] };
const gap = (at: number) => ({ reason: 'retention', from: at - 5, to: at, count: 3, at }) as const;

test.each<[string, HistoryState | undefined, readonly string[]]>([
  ['no history', undefined, []],
  ['a healthy history', healthy, []],
  ['no process', { ...healthy, servers: [] }, ['history_unavailable']],
  ['a database outage', { ...healthy, problem: 'disk full', gaps: [gap(NOW)] }, ['history_failing', 'history_gap']],
  [
    'a failing store that has lost data',
    {
      ...healthy,
      servers: [{ ...server, blobProblem: { kind: 'failing', message: '' } }],
      lost: { tasks: 1, taskIds: [] },
    },
    ['blob_store_failing', 'blobs_lost'],
  ],
  ['an old gap', { ...healthy, gaps: [gap(NOW - DAY_MS)] }, []],
])('findHistoryProblems() for %s', (_, history, codes) => {
  expect(findHistoryProblems(history, NOW).map(({ code }) => code)).toEqual(codes);
});

test('findHistoryProblems() does not claim that a process without a session has stopped', () => {
  const [problem] = findHistoryProblems({ ...healthy, servers: [] }, 0);
  expect([problem?.message, problem?.advice]).toEqual([
    expect.stringContaining('is connected'),
    expect.stringContaining('frozen'),
  ]);
});
