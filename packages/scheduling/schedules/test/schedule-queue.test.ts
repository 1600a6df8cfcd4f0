import { describe, expect, test } from '@jest/globals';
import type { ReadResult } from '@reeve/client';
import {
  compileRule,
  currentProgress,
  DormantSchedules,
  encodeSchedule,
  encodeTicks,
  initialProgress,
  type QueuedSchedule,
  type Schedule,
  ScheduleQueue,
  type TickRecord,
  withNext,
} from '@reeve/schedules';
import { newTaskId } from '@reeve/tasks';
import { TrackedSchedule } from './tracked-schedule.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const START = Date.parse('2026-01-01T00:00:00Z');

const task = newTaskId(START, new Uint8Array(10));
const hourly = new TrackedSchedule({ cron: ['0 * * * *'] }, START).schedule;

/** The progress of a new schedule. */
function recordOf(schedule: Schedule): TickRecord {
  return withNext(initialProgress(schedule, { czxid: 1, at: START }), schedule, compileRule(schedule));
}

function found(schedule: Schedule, record: TickRecord) {
  const answer = (data: Buffer) => ({ ok: true, data, stat: {} }) as unknown as ReadResult;
  return [answer(encodeSchedule(schedule)), answer(encodeTicks(record))] as const;
}

describe('an ended schedule', () => {
  test.each<readonly [string, Partial<Schedule>, Partial<Schedule>]>([
    ['its end is later', { until: START + 1 }, { until: START + 3 * HOUR }],
    ['it has no end', { until: START + 1 }, {}],
    ['it may submit more', { times: 0 }, { times: 2 }],
  ])('is due again when %s', (_, before, after) => {
    const record = recordOf({ ...hourly, ...before });
    expect(record.next).toBeUndefined();
    const changed = { ...hourly, ...after };
    const queue = new ScheduleQueue();
    queue.set({ schedule: changed, czxid: 1, version: 1, mtime: START, ticks: { record, version: 0 } }, START);
    expect(queue.dueAt).toBe(0);
    const changedAt = START + 2 * HOUR - 1;
    expect(currentProgress(changed, { czxid: 1, at: changedAt, before: record }).cursor).toBe(changedAt);
    expect(new DormantSchedules().addUnlessDue('hourly', found(changed, record), START)).toBe(false);
  });
});

test('a schedule that waits for a task is due again when the task finishes', () => {
  const queue = new ScheduleQueue();
  const stored = {
    schedule: hourly,
    czxid: 1,
    version: 1,
    mtime: START,
    ticks: { record: recordOf(hourly), version: 0 },
  };
  queue.set(stored, START);
  const [entry] = queue.takeDue(START + HOUR, 1) as readonly [QueuedSchedule];
  queue.waitFor(entry, task);
  expect([queue.dueAt, queue.isAwaited(task)]).toEqual([undefined, true]);
  queue.wake(task);
  expect([queue.dueAt, queue.isAwaited(task)]).toEqual([0, false]);
});

describe('DormantSchedules', () => {
  test('releases schedules when they are due, oldest first', () => {
    const sleeping = new DormantSchedules();
    for (const minute of [30, 10, 20]) {
      const schedule = { ...hourly, cron: [`${minute} * * * *`] };
      expect(sleeping.addUnlessDue(`at-${minute}`, found(schedule, recordOf(schedule)), START)).toBe(true);
    }
    expect(sleeping.dueAt).toBe(START + 10 * MINUTE);
    expect(sleeping.takeDue(START + 9 * MINUTE, 10)).toEqual([]);
    expect(sleeping.takeDue(START + 25 * MINUTE, 10).map(({ name }) => name)).toEqual(['at-10', 'at-20']);
    sleeping.delete('at-30');
    expect(sleeping.dueAt).toBeUndefined();
  });

  test('refuses schedules that need processing or have invalid records', () => {
    const sleeping = new DormantSchedules();
    const record = recordOf(hourly);
    const paused = { ...hourly, paused: { since: START } };
    const isKept = (schedule: Schedule, ticks: TickRecord) =>
      sleeping.addUnlessDue('one', found(schedule, ticks), START);
    expect(isKept({ ...hourly, cron: ['5 * * * *'] }, record)).toBe(false);
    expect(isKept(paused, record)).toBe(false);
    expect(isKept(paused, { ...record, pausedAt: START })).toBe(true);
    expect(sleeping.dueAt).toBeUndefined();
    expect(sleeping.addUnlessDue('one', [found(hourly, record)[0], undefined], START)).toBe(false);
  });

  test('releases all schedules when the clock jumps back', () => {
    const sleeping = new DormantSchedules();
    sleeping.takeDue(START + 10 * HOUR, 1);
    sleeping.addUnlessDue('hourly', found(hourly, recordOf(hourly)), START);
    expect(sleeping.takeDue(START, 1)).toHaveLength(1);
  });
});
