import { describe, expect, test } from '@jest/globals';
import { compileRule, parseCron, parseNewCron, parseTime, ticksBetween, timeZone, zoneName } from '@reeve/schedules';
import { TrackedSchedule } from './tracked-schedule.ts';

/** Returns the first ticks after a time, to the minute. */
function firstTicks(cron: string, timeZone: string, from: string, count: number): string[] {
  const ticks = ticksBetween({ cron, timeZone, from: Date.parse(from) + 1, until: '2100-01-01', countMax: count });
  return ticks.map((tick) => `${tick.toISOString().slice(0, 16)}Z`);
}

describe('parseCron() rejects with advice', () => {
  test.each([
    ['', 'got 0'],
    ['* *', 'got 2'],
    ['30 2 * * * * *', 'got 7'],
    ['*/90 * * * *', 'larger than the range'],
    ['0 0 30 2 *', 'never fires'],
    ['0 0 31 4,6 *', 'never fires'],
    ['0 0 */2 * MON', 'daemons disagree'],
    ['0 0 1 * */2', 'daemons disagree'],
    ['0 0 * * FRI-MON', 'write "5-7,1"'],
    ['0 22-4 * * *', 'write "22-23,0-4"'],
    ['0 0 * NOV-FEB *', 'write "11-12,1-2"'],
    ['0 0 L-3 * *', 'use "L"'],
    ['0 0 15W * *', 'nearest weekday'],
    ['0 0 * * 1#1,3#2', 'two cron expressions'],
    ['cron(30 6 * * ? *)', 'first five fields'],
    ['rate(5 minutes)', '--every'],
    ['0 0 ? * L', ''],
    ['1,,2 * * * *', 'list'],
    ['H 2 * * *', 'spread'],
    ['@reboot', 'no meaning in a cluster'],
    ['@every 10m', '--every 10m'],
    ['0 9 * * Montag', 'SUN to SAT'],
    ['0 24 * * *', 'expected range 0-23'],
  ])('%s', (text, advice) => {
    expect(() => parseCron(text)).toThrow(advice);
  });
});

test.each([
  [' 0\t9  * * mon-fri ', '0 9 * * MON-FRI'],
  ['@Midnight', '0 0 * * *'],
  ['@weekends', '0 0 * * 0,6'],
  ['0 0 */1 * MON', '0 0 * * MON'],
  ['0 0 * * SAT-SUN', '0 0 * * SAT-7'],
])('%j is read as %j', (text, read) => {
  expect(parseCron(text).text).toBe(read);
});

test.each([
  ['30 6 * * ? *', 'AWS'],
  ['0 10 ? * * *', 'AWS'],
  ['0/15 * * * ? *', 'AWS'],
  ['0 0 12 ? * 2-6', 'Quartz'],
  ['0 0 12 ? * 6#3', 'Quartz'],
  ['0 0 12 ? * 6L', 'Quartz'],
  ['30 6 ? * 2', 'Quartz'],
  ['* 30 2 * * *', '60 times'],
])('%s is rejected as input, but still runs if it is stored', (cron, advice) => {
  expect(() => parseNewCron(cron)).toThrow(advice);
  expect(compileRule(new TrackedSchedule({ cron: [cron] }, 0).schedule)(0)).toBeGreaterThan(0);
});

test.each([
  ['0 0 12 ? * MON-FRI', '0 12 * * 1-5'],
  ['0 0 12 ? * FRI#3', '0 12 * * 5#3'],
  ['0 0 12 ? * FRIL', '0 12 * * 5L'],
  ['0 0 12 1 * ?', '0 12 1 * *'],
  ['0-59 30 2 * * *', '0-29,30-59 30 2 * * *'],
  ['0 0 * * SUN-SUN', '0 0 * * 0'],
  ['0 0 * * 0-SUN', '0 0 * * 0'],
  ['0 0 * * SUN,7', '0 0 * * 0'],
  ['0 0 * * 5-7,SUN,FRI', '0 0 * * 0,5,6'],
  ['0 0 1,1-2,L * *', '0 0 1,2,L * *'],
  ['*/20,*/30 * * * *', '0,20,30,40 * * * *'],
])('%s fires like %s', (cron, plain) => {
  const ticksOf = (text: string) => firstTicks(text, 'UTC', '2026-01-01T00:00Z', 20);
  expect(ticksOf(cron)).toEqual(ticksOf(plain));
});

test('an interval within some hours fires in both passes of a repeated hour', () => {
  expect(firstTicks('*/30 1 * * *', 'Europe/London', '2035-10-27T23:00Z', 5)).toEqual(
    ['28T00:00', '28T00:30', '28T01:00', '28T01:30', '29T01:00'].map((time) => `2035-10-${time}Z`),
  );
});

describe('a fixed time of day fires once across daylight saving changes', () => {
  test.each([
    ['30 2 * * *', 'Europe/Berlin', '2025-03-29T12:00Z', ['2025-03-30T01:30Z', '2025-03-31T00:30Z']],
    ['0 2,3 * * *', 'Europe/Berlin', '2025-03-29T12:00Z', ['2025-03-30T01:00Z', '2025-03-31T00:00Z']],
    ['30 2 * * *', 'Europe/Berlin', '2025-10-25T12:00Z', ['2025-10-26T00:30Z', '2025-10-27T01:30Z']],
    [
      '0 */2 * * *',
      'Europe/Berlin',
      '2025-03-29T22:30Z',
      ['2025-03-29T23:00Z', '2025-03-30T01:00Z', '2025-03-30T02:00Z'],
    ],
    ['15 2 * * *', 'Australia/Lord_Howe', '2025-10-04T00:00Z', ['2025-10-04T15:45Z', '2025-10-05T15:15Z']],
    ['0 0 * * *', 'America/Santiago', '2025-09-06T12:00Z', ['2025-09-07T04:00Z', '2025-09-08T03:00Z']],
    ['0 0 * * *', 'America/Havana', '2025-11-01T12:00Z', ['2025-11-02T04:00Z', '2025-11-03T05:00Z']],
    ['0 0 * * *', 'Pacific/Apia', '2011-12-29T00:00Z', ['2011-12-29T10:00Z', '2011-12-30T10:00Z', '2011-12-31T10:00Z']],
    ['0 0 29 2 *', 'UTC', '2026-01-01T00:00Z', ['2028-02-29T00:00Z', '2032-02-29T00:00Z']],
    ['0 0 * 2 1#5', 'UTC', '2026-01-01T00:00Z', ['2044-02-29T00:00Z']],
    ['0 0 1,15 * MON', 'UTC', '2026-01-01T00:00Z', ['2026-01-05T00:00Z', '2026-01-12T00:00Z', '2026-01-15T00:00Z']],
  ])('%s in %s after %s', (cron, zone, from, ticks) => {
    expect(firstTicks(cron, zone, from, ticks.length)).toEqual(ticks);
  });
});

describe('an hourly expression follows elapsed time', () => {
  test.each([
    [
      '*/30 * * * *',
      'Europe/Berlin',
      '2025-03-30T00:00Z',
      ['2025-03-30T00:30Z', '2025-03-30T01:00Z', '2025-03-30T01:30Z'],
    ],
    [
      '*/30 * * * *',
      'Europe/Berlin',
      '2025-10-25T23:45Z',
      ['2025-10-26T00:00Z', '2025-10-26T00:30Z', '2025-10-26T01:00Z'],
    ],
    [
      '0 * * * *',
      'Australia/Lord_Howe',
      '2025-04-05T13:30Z',
      ['2025-04-05T14:00Z', '2025-04-05T15:30Z', '2025-04-05T16:30Z'],
    ],
  ])('%s in %s after %s', (cron, zone, from, ticks) => {
    expect(firstTicks(cron, zone, from, ticks.length)).toEqual(ticks);
  });
});

test.each(['CET', '+02:00', 'Europe/Berln', 'local', ''])('rejects the time zone %j', (timeZone) => {
  expect(() => ticksBetween({ cron: '@daily', timeZone, from: 0, until: 1 })).toThrow('Europe/Berlin');
});

test('several expressions fire once at an instant that both match', () => {
  const ticks = ticksBetween({ cron: ['0 9 * * 1-5', '0 9,12 * * *'], from: '2026-01-01', until: '2026-01-02' });
  expect(ticks.map((tick) => tick.getUTCHours())).toEqual([9, 12]);
});

test.each([
  ['berlin', 'Europe/Berlin'],
  ['New York', 'America/New_York'],
])('suggests the zone of the city %j', (city, zone) => {
  expect(() => timeZone(city)).toThrow(zone);
});

test.each([
  ['utc', 'UTC'],
  [' europe/berlin', 'Europe/Berlin'],
  ['Asia/Kolkata', 'Asia/Kolkata'],
])('zoneName() turns %j into %s', (text, name) => {
  expect(zoneName(text)).toBe(name);
});

test.each([
  ['Europe/Berlin', '2026-12-25', '2026-12-24T23:30Z', '2026-12-25T23:00Z'],
  ['Africa/Cairo', '2025-10-30', '2025-10-29T21:30Z', '2025-10-30T22:00Z'],
  ['America/Santiago', '2025-09-06', '2025-09-06T05:00Z', '2025-09-07T04:00Z'],
])('an excluded day in %s has no tick, even with a daylight saving change', (zone, day, before, next) => {
  for (const rule of [{ cron: ['*/30 * * * *'] }, { cron: [], everyMs: 1_800_000 }]) {
    const { schedule } = new TrackedSchedule({ ...rule, timeZone: zone, except: [day] }, 0);
    const tick = compileRule(schedule)(Date.parse(before));
    expect(new Date(tick ?? 0).toISOString()).toBe(new Date(next).toISOString());
  }
});

test.each([
  ['2026-07-01', '2026-06-30T22:00Z'],
  ['2026-07-01 09:30', '2026-07-01T07:30Z'],
  ['2026-07-01T09:30:15Z', '2026-07-01T09:30:15Z'],
  ['2026-07-01T09:30+0530', '2026-07-01T04:00Z'],
  ['2026-03-29T02:30', '2026-03-29T01:30Z'],
  ['2026-10-25T02:30', '2026-10-25T00:30Z'],
])('parseTime() reads "%s" in the time zone unless it has an offset', (text, moment) => {
  expect(parseTime(text, timeZone('Europe/Berlin'))).toBe(Date.parse(moment));
});

test.each(['soon', '2026-02-30', '2026-13-01', '25.12.2026', ''])('parseTime() rejects %j', (text) => {
  expect(() => parseTime(text, timeZone('UTC'))).toThrow('2026-12-31');
});
