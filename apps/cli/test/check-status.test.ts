import { describe, expect, test } from '@jest/globals';
import { CodedError } from '@reeve/base';
import type { Overview } from '@reeve/sdk';
import { type CheckResult, checkFailure, checkOverview, monitorLine } from '../src/commands/cluster/check-status.ts';

const well: Overview = {
  primary: { masterId: 'm1', host: 'box', pid: 1, since: 0, epoch: 3 },
  masters: 2,
  workers: 1,
  slots: 4,
  tasks: { waiting: 3, running: 4, succeeded: 7, failed: 1, cancelled: 0, lost: 0, expired: 0 },
  counts: 'exact',
  queues: [],
  reasons: [{ code: 'slots_busy', message: 'all 4 slots are busy', tasks: 3 }],
};
const { primary: _primary, ...headless } = well;
const stuck = { code: 'queue_not_served', message: 'no worker serves queue a', tasks: 2 };

describe('a monitor is told', () => {
  test.each<[string, Overview, CheckResult['status'], readonly string[]]>([
    ['that busy workers are well', well, 'ok', []],
    ['that nobody decides', headless, 'critical', ['no master decides']],
    ['that nobody works', { ...well, workers: 0 }, 'critical', ['no worker is there']],
    [
      'of tasks that no worker can run',
      { ...well, reasons: [stuck] },
      'warning',
      ['2 tasks cannot start: no worker serves queue a'],
    ],
    [
      'of lost workers',
      { ...well, lostWorkers: [{ workerId: 'w0', tasks: 1 }] },
      'warning',
      ['worker w0 is lost and had 1 task'],
    ],
    [
      'the worst first',
      { ...headless, reasons: [stuck] },
      'critical',
      ['no master decides', expect.any(String) as never],
    ],
  ])('%s', (_what, overview, status, problems) => {
    expect(checkOverview(overview)).toEqual({ status, problems });
  });

  test.each([
    ['unreachable', 'critical'],
    ['deadline_exceeded', 'critical'],
    ['auth_failed', 'unknown'],
  ])('after the failure %s: %s', (code, status) => {
    expect(checkFailure(new CodedError({ code }, 'because')).status).toBe(status);
  });

  test('all of it in one line, with figures behind the only bar', () => {
    const verdict: CheckResult = { status: 'warning', problems: ['no worker has a|b\nor c', 'more'] };
    expect(monitorLine(verdict, well)).toBe(
      'REEVE WARNING - no worker has a/b or c (and 1 more) | waiting=3 running=4 masters=2 workers=1 slots=4',
    );
    expect(monitorLine({ status: 'ok', problems: [] }, undefined)).toBe('REEVE OK - all is well');
  });
});
