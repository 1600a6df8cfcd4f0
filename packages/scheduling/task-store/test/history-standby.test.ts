import { expect, test } from '@jest/globals';
import { countMissingProcesses, findMissingStandby } from '@reeve/task-store';
import type { HistoryServerRecord } from '@reeve/tasks';

const server = (host: string, different: Partial<HistoryServerRecord> = {}): HistoryServerRecord => {
  return { address: 'https://history:7181', host, pid: 1, startedAt: 0, database: 'postgres', ...different };
};
const hadStandby = true as const;

test.each([
  ['one process that never had a standby', { servers: [server('a')] }, 0],
  ['one of two that have run together', { servers: [server('a')], hadStandby }, 1],
  ['two behind one address', { servers: [server('a'), server('b')], hadStandby }, 0],
  ['one that is registered twice after a crash', { servers: [server('a'), server('a', { pid: 2 })], hadStandby }, 1],
  ['one of two that are configured', { servers: [server('a', { expectedProcesses: 2 })] }, 1],
  ['one that is configured alone', { servers: [server('a', { expectedProcesses: 1 })], hadStandby }, 0],
  ['SQLite', { servers: [server('a', { database: 'sqlite' })], hadStandby }, 0],
])('countMissingProcesses() and findMissingStandby() with %s', (_, state, missing) => {
  expect([countMissingProcesses(state), findMissingStandby(state) !== undefined]).toEqual([missing, missing > 0]);
});

test('without any process, history is missing, and not just its standby', () => {
  expect([countMissingProcesses({ servers: [] }), findMissingStandby({ servers: [], hadStandby })]).toEqual([
    1,
    undefined,
  ]);
});
