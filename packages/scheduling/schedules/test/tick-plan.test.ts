import { describe, expect, test } from '@jest/globals';
import {
  afterFinishing,
  compileRule,
  currentProgress,
  decodeTicks,
  encodeTicks,
  findTickBefore,
  initialProgress,
  pauseAfter,
  planTicks,
  type Schedule,
  type TakenKey,
} from '@reeve/schedules';
import type { Outcome, TaskId, TaskStatus } from '@reeve/tasks';
import * as fc from 'fast-check';
import { TrackedSchedule } from './tracked-schedule.ts';

const MINUTE = 60_000;
const at = (time: string) => Date.parse(`2026-03-02T${time}Z`);

describe('previousAt', () => {
  test('of a punctual tick is the tick before, also for the first one', () => {
    const tracked = new TrackedSchedule({ from: at('02:10') }, at('02:05'));
    expect(tracked.plan(at('02:15'))).toEqual([{ at: at('02:15'), previousAt: at('02:00'), missed: 0 }]);
    expect(tracked.plan(at('02:30'))).toEqual([{ at: at('02:30'), previousAt: at('02:15'), missed: 0 }]);
  });

  test('comes from the recent outcomes if the record has no lastSubmitted', () => {
    const tracked = new TrackedSchedule({ overlap: 'skip' }, at('02:05'));
    tracked.plan(at('02:15'));
    tracked.plan(at('02:30'));
    const { lastSubmitted: _, ...record } = tracked.record;
    tracked.record = { ...record, unfinished: [] };
    expect(tracked.plan(at('02:45'))).toMatchObject([{ previousAt: at('02:15') }]);
  });

  test.each([
    [{ cron: ['* * * * * *'] }, '2026-03-02T01:59:59Z'],
    [{ cron: ['0 0 29 2 *'] }, '2024-02-29T00:00Z'],
    [{ cron: ['0 1,2 * * *'], except: ['2026-03-02'] }, '2026-03-01T02:00Z'],
    [{ cron: [], everyMs: 1_500, phaseMs: 1 }, '2026-03-02T01:59:58.501Z'],
  ])('of the first tick is found for %j', (rule, before) => {
    expect(findTickBefore(new TrackedSchedule(rule, 0).schedule, at('02:00'))).toBe(Date.parse(before));
  });
});

describe('after six hours without a primary, a 15-minute schedule', () => {
  const [since, back] = [at('02:00'), at('08:07')];

  test('merges the missed ticks into the newest', () => {
    expect(new TrackedSchedule({}, since).plan(back)).toEqual([
      { at: at('08:00'), previousAt: at('02:00'), missed: 23 },
    ]);
  });

  test('submits all ticks, oldest first, with missed "all"', () => {
    const made = new TrackedSchedule({ missed: 'all' }, since).plan(back);
    expect(made).toHaveLength(24);
    expect([made[0]?.at, made[23]?.at]).toEqual([at('02:15'), at('08:00')]);
  });

  test('skips ticks that are too late', () => {
    const tracked = new TrackedSchedule({ missed: 'all', lateMs: 30 * MINUTE }, since);
    expect(tracked.plan(back).map((tick) => tick.at)).toEqual([at('07:45'), at('08:00')]);
    expect(tracked.record.counts).toMatchObject({ submitted: 2, tooLate: 22 });
  });

  test('submits at most the newest 1,000 ticks', () => {
    const tracked = new TrackedSchedule({ cron: [], everyMs: 1_000, missed: 'all' }, since);
    const made = tracked.plan(back, 100);
    expect(made).toHaveLength(1_000);
    expect(made.at(-1)?.at).toBe(back);
    expect(tracked.record.counts).toMatchObject({ submitted: 1_000, missed: (back - since) / 1_000 - 1_000 });
  });
});

describe('a schedule with an unfinished task', () => {
  const first = at('02:15');

  test('skips its ticks and records the blocking task', () => {
    const tracked = new TrackedSchedule({ overlap: 'skip' }, at('02:00'));
    tracked.plan(first);
    const [holder] = tracked.record.unfinished as [TaskId];
    expect(tracked.plan(at('02:50'))).toEqual([]);
    expect(tracked.record.recent[0]).toEqual({ at: at('02:45'), skipped: 'overlap', because: holder, missed: 1 });
    tracked.finishAll();
    expect(tracked.plan(at('03:00'))).toMatchObject([{ at: at('03:00') }]);
  });

  test('holds its ticks and merges them when the task finishes', () => {
    const tracked = new TrackedSchedule({ overlap: 'wait' }, at('02:00'));
    tracked.plan(first);
    expect(tracked.plan(at('02:50'))).toEqual([]);
    tracked.finishAll();
    expect(tracked.plan(at('02:50'))).toMatchObject([{ at: at('02:45'), missed: 1 }]);
  });

  test('keeps submitting with overlap "allow" or "replace"', () => {
    for (const overlap of ['allow', 'replace'] as const) {
      const tracked = new TrackedSchedule({ overlap }, at('02:00'));
      tracked.plan(first);
      expect(tracked.plan(at('02:30'))).toMatchObject([{ at: at('02:30') }]);
    }
  });
});

describe('a schedule whose unique key is taken', () => {
  const other = '01890000-0000-7000-8000-000000000001' as TaskId;
  const skips = { at: at('02:45'), skipped: 'overlap', because: other, missed: 2 };

  function turnOf(overlap: Schedule['overlap'], taken: TakenKey, unfinished: readonly TaskId[] = []) {
    const { schedule, record } = new TrackedSchedule({ overlap }, at('02:00'));
    const next = compileRule(schedule);
    return planTicks({ schedule, record: { ...record, unfinished }, next, now: at('02:50'), tasksMax: 1, taken });
  }

  test.each(['skip', 'allow', 'replace'] as const)(
    'skips its ticks, and says because of which task (%s)',
    (overlap) => {
      const { made, record, waitsFor } = turnOf(overlap, { taskId: other, task: 'unfinished' });
      expect([made, waitsFor, record.recent[0]]).toEqual([[], undefined, skips]);
    },
  );

  test('waits for the holder with overlap "wait"', () => {
    expect(turnOf('wait', { taskId: other, task: 'unfinished' })).toMatchObject({ made: [], waitsFor: other });
    expect(turnOf('wait', { taskId: other, task: 'finished' }).record.recent[0]).toEqual(skips);
  });

  test('waits for its own replaced task to finish', () => {
    expect(turnOf('replace', { taskId: other, task: 'unfinished' }, [other])).toMatchObject({
      made: [],
      waitsFor: other,
    });
  });
});

test('ticks during a pause are skipped', () => {
  const tracked = new TrackedSchedule({}, at('02:00'));
  tracked.plan(at('02:15'));
  const paused = new TrackedSchedule({ paused: { since: at('02:20') } }, 0);
  paused.record = tracked.record;
  expect(paused.plan(at('03:20'))).toEqual([]);
  tracked.record = paused.record;
  expect(tracked.plan(at('03:20'))).toEqual([]);
  expect(tracked.record.counts).toMatchObject({ submitted: 1, paused: 4 });
  expect(tracked.plan(at('03:30'))).toMatchObject([{ at: at('03:30') }]);
});

test('a changed rule applies from the time of the change', () => {
  const tracked = new TrackedSchedule({ cron: ['0 9 * * *'] }, at('00:00'));
  tracked.plan(at('08:00'));
  const changed = new TrackedSchedule({ cron: ['0 8 * * *'] }, 0);
  changed.record = initialProgress(changed.schedule, { czxid: 1, at: at('08:30'), before: tracked.record });
  expect(changed.plan(at('08:31'))).toEqual([]);
  expect(changed.record.next).toBe(Date.parse('2026-03-03T08:00Z'));
});

test.each<[Partial<Schedule>, number]>([
  [{ cron: ['*/20 * * * *'] }, 2],
  [{ cron: [], everyMs: 600_000 }, 2],
  [{ from: at('02:00') }, 2],
  [{ timeZone: 'Europe/Berlin' }, 2],
  [{ times: 3 }, 1],
  [{ except: ['2030-12-25'] }, 0],
  [{ spreadMs: 1_000 }, 0],
  [{}, 0],
])('after a schedule has run its two times, the change %j gives it %d more runs', (change, runs) => {
  const tracked = new TrackedSchedule({ times: 2, missed: 'all' }, at('00:00'));
  expect(tracked.plan(at('01:00'))).toHaveLength(2);
  const changed = new TrackedSchedule({ times: 2, missed: 'all', ...change }, 0);
  const made = [at('05:00'), at('09:00')].flatMap((now) => {
    const before = decodeTicks(encodeTicks(now === at('05:00') ? tracked.record : changed.record));
    changed.record = currentProgress(changed.schedule, { czxid: 1, at: at('01:00'), before });
    return changed.plan(now);
  });
  expect([made.length, changed.record.counts.submitted]).toEqual([runs, 2 + runs]);
});

test('a clock that was far ahead does not silence a schedule', () => {
  const tracked = new TrackedSchedule({}, at('02:00'));
  tracked.plan(Date.parse('2027-03-02'));
  tracked.plan(at('02:20'));
  expect(tracked.plan(at('02:31'))).toMatchObject([{ at: at('02:30') }]);
});

test('"from", "until" and "times" bound the ticks', () => {
  const bounds = { from: at('03:00'), until: at('04:00'), missed: 'all' } as const;
  const all = new TrackedSchedule(bounds, at('02:00')).plan(at('09:00'));
  expect(all.map((tick) => tick.at)).toEqual([at('03:00'), at('03:15'), at('03:30'), at('03:45')]);
  expect(new TrackedSchedule({ ...bounds, times: 2 }, at('02:00')).plan(at('09:00'))).toHaveLength(2);
});

test('each tick is counted once, for any timing of plans and task completions', async () => {
  const run = fc.record({
    overlap: fc.constantFrom('skip', 'wait', 'allow', 'replace'),
    missed: fc.constantFrom('latest', 'all'),
    lateMs: fc.option(fc.integer({ min: 0, max: 20_000 }), { nil: undefined }),
    steps: fc.array(fc.record({ wait: fc.integer({ min: 0, max: 30_000 }), ends: fc.boolean() }), { maxLength: 20 }),
  });
  await fc.assert(
    fc.property(run, ({ overlap, missed, lateMs, steps }) => {
      const rule = { cron: [], everyMs: 1_000, overlap, missed, ...(lateMs !== undefined && { lateMs }) } as const;
      const tracked = new TrackedSchedule(rule, 0);
      const made: number[] = [];
      let now = 0;
      for (const { wait, ends } of steps) {
        now += wait;
        if (ends) tracked.finishAll();
        made.push(...tracked.plan(now, 3).map((tick) => tick.at));
      }
      const { counts, cursor } = tracked.record;
      expect(new Set(made).size).toBe(made.length);
      expect(counts.submitted).toBe(made.length);
      expect(counts.submitted + counts.missed + counts.overlap + counts.tooLate).toBe(Math.floor(cursor / 1_000));
    }),
    { numRuns: 300 },
  );
});

describe('consecutive failures', () => {
  const ended = (...outcomes: readonly Outcome[]) =>
    outcomes.map((outcome, finishedAt) => ({ outcome, attempts: 1, finishedAt }));
  test.each<[readonly Outcome[], number | undefined]>([
    [['failed', 'lost', 'expired'], 3],
    [['failed', 'cancelled', 'failed'], 2],
    [['failed', 'failed', 'succeeded'], undefined],
    [['succeeded', 'failed'], 1],
  ])('%j are counted as %s', (outcomes, failures) => {
    const { record } = new TrackedSchedule({}, 0);
    expect(afterFinishing(record, ended(...outcomes)).failures).toBe(failures);
    expect(ended(...outcomes).reduce((before, one) => afterFinishing(before, [one]), record).failures).toBe(failures);
  });

  test('pause the schedule at the limit', () => {
    const { schedule, record } = new TrackedSchedule({ pauseAfterFailures: 2 }, 0);
    const last = { ...ended('failed')[0], error: { code: 'command_failed', message: 'exit code 1' } } as TaskStatus;
    const pause = (failures: number) => pauseAfter(schedule, { ...record, failures }, { now: 7, last });
    expect([pause(1), pause(2)]).toEqual([
      undefined,
      { since: 7, reason: '2 consecutive tasks failed; last error: exit code 1' },
    ]);
  });
});
