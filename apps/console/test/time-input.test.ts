import { describe, expect, test } from '@jest/globals';
import { parseTime, type TimeZoneChoice } from '../src/api/schemas/time-input.ts';

const NOW = Date.UTC(2026, 11, 24, 1, 30);
const named = (text: string, clocks: TimeZoneChoice) => {
  const span = parseTime(text, { now: NOW, clocks });
  return span && [span.from, span.to].map((at) => new Date(at).toISOString().slice(0, 19));
};

describe('parseTime()', () => {
  test.each<[string, string, string]>([
    ['2h', '2026-12-23T23:30:00', '2026-12-23T23:30:00'],
    ['2 h ago', '2026-12-23T23:30:00', '2026-12-23T23:30:00'],
    ['01:10', '2026-12-24T01:10:00', '2026-12-24T01:11:00'],
    ['2:47', '2026-12-23T02:47:00', '2026-12-23T02:48:00'],
    ['02:47:10', '2026-12-23T02:47:10', '2026-12-23T02:47:11'],
    ['today 02:47', '2026-12-24T02:47:00', '2026-12-24T02:48:00'],
    [' Yesterday 14:00 ', '2026-12-23T14:00:00', '2026-12-23T14:01:00'],
    ['yesterday', '2026-12-23T00:00:00', '2026-12-24T00:00:00'],
    ['2026-12-23 02:47', '2026-12-23T02:47:00', '2026-12-23T02:48:00'],
    ['2026-12-23T02:47+01:00', '2026-12-23T01:47:00', '2026-12-23T01:48:00'],
    ['2026-12-31', '2026-12-31T00:00:00', '2027-01-01T00:00:00'],
  ])('parses "%s" as %s to %s', (text, from, to) => {
    expect(named(text, 'utc')).toEqual([from, to]);
  });

  test('uses the requested time zone', () => {
    const minute = new Date(2026, 11, 23, 2, 47).getTime();
    expect(parseTime('2026-12-23 02:47', { now: NOW, clocks: 'local' })?.from).toBe(minute);
    const day = new Date(NOW);
    day.setHours(0, 0, 0, 0);
    expect(parseTime('today', { now: NOW, clocks: 'local' })?.from).toBe(day.getTime());
  });

  test.each([
    '25:00',
    '02:60',
    'yesterday 1',
    'yesterday 02:47Z',
    '2026-02-30',
    '2026-01-31T08:0001:00',
    '99999999999999999',
    'noon',
    '',
  ])('rejects "%s"', (text) => {
    expect(named(text, 'utc')).toBeUndefined();
  });
});
