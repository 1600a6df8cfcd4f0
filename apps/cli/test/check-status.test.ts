import { describe, expect, test } from '@jest/globals';
import { CodedError } from '@reeve/base';
import type { Overview } from '@reeve/sdk';
import {
  type CheckResult,
  checkFailure,
  checkProblems,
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

describe('status --check', () => {
  test.each([
    [[], 'ok', []],
    [['paused'], 'ok', ['paused']],
    [['late', 'fleet_failing'], 'warning', ['fleet_failing', 'late']],
    [['cannot_start', 'no_workers'], 'critical', ['no_workers', 'cannot_start']],
  ])('grades the problems %j as %s, and lists the most severe first', (codes, status, problems) => {
    expect(checkProblems(codes.map((code) => ({ code, message: code })))).toEqual({ status, problems });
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
    const members = [{ problem: '' }, { address: 'c:2181', problem: 'is down' }];
    expect(checkFailure(new Error('too slow'), { status: 'degraded', members } as never).problems).toEqual([
      'too slow',
      'Coordinator c:2181 is down',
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

  test('prints one line with a single "|" before the performance data', () => {
    const verdict: CheckResult = { status: 'warning', problems: ['no worker has a|b\nor c', 'more'] };
    expect(monitorLine(verdict, healthy)).toBe(
      'REEVE WARNING - no worker has a/b or c (and 1 more) | waiting=3 running=4 masters=2 workers=1 slots=4',
    );
    expect(monitorLine({ status: 'ok', problems: [] }, undefined)).toBe('REEVE OK - cluster healthy');
  });
});
