import { expect, test } from '@jest/globals';
import { type PlannedTick, type Schedule, ticksBetween } from '@reeve/schedules';
import * as fc from 'fast-check';
import { TrackedSchedule } from './tracked-schedule.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const BEGIN = Date.parse('2026-01-01T00:00Z');

const RULES = [
  { cron: ['30 2 * * *'], timeZone: 'Europe/Berlin' },
  { cron: ['*/20 * * * *'], timeZone: 'Australia/Lord_Howe' },
  { cron: ['0 0 * * *'], timeZone: 'America/Santiago' },
  { cron: ['0 9 * * 1-5', '0 12 1 * *'], timeZone: 'America/New_York' },
] as const satisfies readonly Partial<Schedule>[];

/** Events at a primary: outages, small backward clock jumps and task completions. */
const event = fc.record({
  awayMs: fc.oneof(fc.integer({ min: 0, max: 2 * HOUR }), fc.integer({ min: 0, max: 9 * DAY })),
  backMs: fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, fc.integer({ min: 0, max: HOUR / 2 })),
  ends: fc.boolean(),
});

test('each tick has exactly one outcome over a year of failovers and clock jumps', async () => {
  const run = fc.record({
    rule: fc.constantFrom(...RULES),
    overlap: fc.constantFrom('skip', 'wait', 'allow'),
    events: fc.array(event, { minLength: 60, maxLength: 120 }),
  });
  await fc.assert(
    fc.property(run, ({ rule, overlap, events }) => {
      const tracked = new TrackedSchedule({ ...rule, overlap }, BEGIN);
      const made: PlannedTick[] = [];
      let now = BEGIN;
      for (const { awayMs, backMs, ends } of events) {
        now += awayMs;
        if (ends) tracked.finishAll();
        made.push(...tracked.plan(now));
        made.push(...tracked.plan(now - backMs));
      }
      const { counts, cursor } = tracked.record;
      const all = ticksBetween({ ...rule, from: BEGIN + 1, until: cursor + 1, countMax: 100_000 });
      expect(new Set(made.map(({ at }) => at)).size).toBe(made.length);
      expect(made.slice(1).map(({ previousAt }) => previousAt)).toEqual(made.slice(0, -1).map(({ at }) => at));
      expect(counts.submitted).toBe(made.length);
      expect(counts.submitted + counts.missed + counts.overlap).toBe(all.length);
    }),
    { numRuns: 5 },
  );
});
