import { describe, expect, test } from '@jest/globals';
import { compileRule, nextCronTick, parseCron, timeZone } from '@reeve/schedules';
import * as fc from 'fast-check';
import { TrackedSchedule } from './tracked-schedule.ts';

const HOUR = 3_600_000;
/** Clocks change in Berlin on 29 March, and on Lord Howe Island on 5 April 2026, by half an hour. */
const START = Date.parse('2026-03-28T00:00:00Z');

describe('the next tick of a rule does not depend on earlier lookups', () => {
  test.each([
    ['*/20 * * * *', 'Europe/Berlin'],
    ['30 2 * * *', 'Europe/Berlin'],
    ['0 */2 * * *', 'Australia/Lord_Howe'],
    ['15,45 1-2 * * *', 'Australia/Lord_Howe'],
  ])('%s in %s', async (cron, zone) => {
    const next = compileRule(new TrackedSchedule({ cron: [cron], timeZone: zone }, START).schedule);
    const moments = fc.array(fc.integer({ min: START, max: START + 10 * 24 * HOUR }), { maxLength: 20 });
    const isSame = fc.property(moments, (asked) => {
      const [expression, offsetAt] = [parseCron(cron), timeZone(zone)];
      for (const after of asked.flatMap((at) => [at, next(at) ?? at, at - HOUR]))
        expect(next(after)).toBe(nextCronTick(expression, offsetAt, after));
    });
    await fc.assert(isSame, { numRuns: 10 });
  });
});
