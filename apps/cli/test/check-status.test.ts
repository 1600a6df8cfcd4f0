import { describe, expect, test } from '@jest/globals';
import { CodedError } from '@reeve/base';
import { ensembleView, type MemberView, memberView } from '@reeve/console/ensemble';
import type { Overview } from '@reeve/sdk';
import {
  type CheckResult,
  checkFailure,
  checkOverview,
  listFurtherProblems,
  monitorLine,
  withinCheckTime,
} from '../src/commands/cluster/check-status.ts';

const primary = { masterId: 'm1', host: 'box', pid: 1, since: 0, epoch: 3 };
const healthy: Overview = {
  primary,
  masters: 2,
  workers: 1,
  slots: 4,
  busySlots: 4,
  tasks: { waiting: 3, running: 4, succeeded: 7, failed: 1, cancelled: 0, lost: 0, expired: 0 },
  counts: 'exact',
  queues: [],
  reasons: [{ code: 'slots_busy', message: 'all 4 slots are busy', tasks: 3 }],
};
const { primary: _primary, ...headless } = healthy;
const stuck = { code: 'queue_not_served', message: 'no worker serves queue a', tasks: 2 };

const srvr = (mode: string) => `Zxid: 0x100000001\nMode: ${mode}\n`;
const leader = (followers: number) =>
  memberView('a:1', srvr('leader'), `zk_quorum_size\t3\nzk_synced_followers\t${followers}\n`);
const follower = memberView('b:1', srvr('follower'), undefined);

describe('status --check', () => {
  test.each<[string, readonly MemberView[], readonly string[]]>([
    ['is ok with a whole ensemble', [leader(2), follower], []],
    ['is ok when only followers are listed', [follower], []],
    ['is ok when the servers ignore four-letter words', [memberView('a:1', '', '')], []],
    [
      'warns about a missing coordinator',
      [leader(1), follower, memberView('c:1', undefined, undefined)],
      ['coordinator c:1 is unreachable'],
    ],
    [
      'warns about a missing coordinator that is not listed',
      [leader(1)],
      ['only 2 of 3 voting coordinators are active'],
    ],
  ])('%s', (_, members, problems) => {
    const status = problems.length === 0 ? 'ok' : 'warning';
    expect(checkOverview(healthy, ensembleView(members))).toEqual({ status, problems });
  });

  test.each<[string, Overview, CheckResult['status'], readonly string[]]>([
    ['is ok when all workers are busy', healthy, 'ok', []],
    ['is critical without a primary', headless, 'critical', ['no primary master']],
    [
      'is critical while the terms of the primary keep failing',
      { ...healthy, primary: { ...primary, failing: { terms: 4, reason: 'disk full' } } },
      'critical',
      ['the primary master has failed 4 times in a row: disk full'],
    ],
    [
      'warns about children that their parents block',
      { ...healthy, reasons: [{ code: 'limit_held_by_parents', message: 'parents hold the limit', tasks: 1 }] },
      'warning',
      ['1 task cannot start: parents hold the limit'],
    ],
    ['is critical without workers', { ...healthy, workers: 0 }, 'critical', ['no workers']],
    [
      'warns about tasks that no worker can run',
      { ...healthy, reasons: [stuck] },
      'warning',
      ['2 tasks cannot start: no worker serves queue a'],
    ],
    [
      'warns about lost workers',
      { ...healthy, lostWorkers: [{ workerId: 'w0', tasks: 1 }] },
      'warning',
      ['worker w0 was lost with 1 task'],
    ],
    [
      'lists the most severe problem first',
      { ...headless, reasons: [stuck] },
      'critical',
      ['no primary master', expect.any(String) as never],
    ],
  ])('%s', (_what, overview, status, problems) => {
    expect(checkOverview(overview)).toEqual({ status, problems });
  });

  test.each([
    ['ok', 1, undefined, []],
    ['warning', 0, undefined, ['no history process is running or answering']],
    ['warning', 1, 'disk full', ['history is not archiving: disk full']],
  ])('is %s with %i history processes and the problem %s', (status, length, problem, problems) => {
    const history = { servers: Array.from({ length }, () => ({}) as never), problem };
    expect(checkOverview(healthy, undefined, { history })).toEqual({ status, problems });
  });

  test.each([
    ['unreachable', 'critical'],
    ['deadline_exceeded', 'critical'],
    ['auth_failed', 'unknown'],
  ])('maps error %s to %s', (code, status) => {
    expect(checkFailure(new CodedError({ code }, 'because')).status).toBe(status);
  });

  test('reports an unknown health once its time is up while the cluster still answers', async () => {
    const failure = await withinCheckTime(new Promise(() => {}), 0).catch((error) => error);
    expect(checkFailure(failure)).toEqual({ status: 'unknown', problems: [expect.stringContaining('took over 9 s')] });
  });

  test('names a missing coordinator although the status cannot be read', () => {
    const members = [{ state: 'serving' }, { address: 'c:2181', problem: 'is down' }];
    expect(checkFailure(new Error('too slow'), { members } as never).problems).toEqual([
      'too slow',
      'coordinator c:2181 is down',
    ]);
  });

  test('lists the problems that the line only counts', () => {
    const problems = ['a handler fails', 'backups fail:\na|b', 'c'];
    expect(listFurtherProblems({ status: 'warning', problems })).toEqual(['Also: backups fail: a/b', 'Also: c']);
  });

  test('does not call a cluster healthy whose other namespaces it has not read', () => {
    const namespaces = ['default', 'red', 'blue'].map((name) => ({ name, backups: [] }));
    expect(monitorLine({ status: 'ok', problems: [] }, { ...healthy, namespaces })).toMatch(
      /^REEVE OK - default namespace healthy; 2 other namespaces not checked/,
    );
  });

  test('does not report that a cluster has no workers if it has counted only those of one namespace', () => {
    const namespaces = ['default', 'red'].map((name) => ({ name, backups: [] }));
    expect(checkOverview({ ...healthy, workers: 0, namespaces })).toEqual({
      status: 'critical',
      problems: ['no workers in the default namespace (use --namespace to check another)'],
    });
  });

  test('prints one line with a single "|" before the performance data', () => {
    const verdict: CheckResult = { status: 'warning', problems: ['no worker has a|b\nor c', 'more'] };
    expect(monitorLine(verdict, healthy)).toBe(
      'REEVE WARNING - no worker has a/b or c (and 1 more) | waiting=3 running=4 masters=2 workers=1 slots=4',
    );
    expect(monitorLine({ status: 'ok', problems: [] }, undefined)).toBe('REEVE OK - cluster healthy');
  });
});

test('checkOverview() warns about a process with another protocol number', () => {
  const otherProcesses = ['the master on old-host (process 7) runs another major version of Reeve; stop it'];
  expect(checkOverview(healthy, undefined, { otherProcesses })).toEqual({
    status: 'warning',
    problems: otherProcesses,
  });
});
