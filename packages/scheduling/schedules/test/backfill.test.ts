import { expect, test } from '@jest/globals';
import { findCoveringTask, mayHaveSubmitted, type PastTask, parseTime, type TickRecord } from '@reeve/schedules';
import type { TaskId } from '@reeve/tasks';

const taskId = 'task' as TaskId;
const scheduled = (state: PastTask['state']): PastTask => ({ taskId, state, isBackfill: false });
const backfilled = (state: PastTask['state']): PastTask => ({ taskId, state, isBackfill: true });

// Whether the tick is submitted by default, with rerun "failed", and with rerun "all".
test.each([
  [[], [true, true, true]],
  [[scheduled('succeeded')], [false, false, true]],
  [[scheduled('failed')], [true, true, true]],
  [[scheduled('unfinished')], [false, false, false]],
  [[backfilled('failed')], [false, true, true]],
  [
    [scheduled('failed'), backfilled('succeeded')],
    [false, false, true],
  ],
  [
    [scheduled('succeeded'), backfilled('lost')],
    [false, true, true],
  ],
])('findCoveringTask() with %j', (tasks, expected) => {
  expect(([undefined, 'failed', 'all'] as const).map((rerun) => findCoveringTask(tasks, rerun) === undefined)).toEqual(
    expected,
  );
});

test('mayHaveSubmitted() excludes ticks before the creation and those recorded as skipped', () => {
  const recent = [
    { at: 60, missed: 1, skipped: 'paused' },
    { at: 40, missed: 0, taskId },
  ];
  const record = { recent, counts: { submitted: 3 } } as unknown as TickRecord;
  const submitted = [10, 20, 30, 40, 50, 60, 70].filter((at) =>
    mayHaveSubmitted({ ctime: 15, ticks: { record, version: 0 } }, at),
  );
  expect(submitted).toEqual([20, 30, 40]);
});

test.each([2030, 20900101, 1_800_000_000])(
  'parseTime() rejects the number %d instead of reading it as 1970',
  (number) => {
    expect(() => parseTime(number, () => 0)).toThrow(expect.objectContaining({ code: 'moment_invalid' }));
  },
);
