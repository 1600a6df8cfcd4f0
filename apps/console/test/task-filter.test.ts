import { describe, expect, test } from '@jest/globals';
import { filter } from '../src/api/schemas/task-filter.ts';

const sinceOf = (since: string | number) => filter.safeParse({ since }).data?.since;

describe('time filters', () => {
  test.each<[string, number]>([
    ['2026-01-31T08:00:00Z', Date.UTC(2026, 0, 31, 8)],
    ['2026-01-31T08:00:00+01:00', Date.UTC(2026, 0, 31, 7)],
    ['2026-01-31T08:00:00 01:00', Date.UTC(2026, 0, 31, 7)],
    ['2026-01-31', Date.UTC(2026, 0, 31)],
    ['2026-01-31 08:00', Date.UTC(2026, 0, 31, 8)],
    ['1769846400000', 1_769_846_400_000],
  ])('accept %s', (text, time) => {
    expect(sinceOf(text)).toBe(time);
  });

  test.each(['yesterday 1', '2026', 'Jan 5', '2026-02-30T00:00:00Z', '2 moons', ''])(
    'is refused where it is "%s"',
    (text) => {
      expect(sinceOf(text)).toBeUndefined();
    },
  );
});

describe('tag filters', () => {
  test.each<[object, object]>([
    [{ 'tag.customer': '42' }, { tag: { customer: ['42'] } }],
    [
      { 'tag.customer': ['42', '43'], 'tag.a.b': 'x', queue: 'q' },
      { tag: { customer: ['42', '43'], 'a.b': ['x'] }, queue: ['q'] },
    ],
    [{ tag: { customer: '42' } }, { tag: { customer: ['42'] } }],
  ])('parse %j as %j', (given, meant) => {
    expect(filter.parse(given)).toEqual(meant);
  });

  const many = Array.from({ length: 17 }, (_, at) => `${at}`);
  const unnamed = JSON.parse('{"tag.__proto__":"42"}') as object;
  test.each([
    { tag: 'customer=42' },
    { 'tag.': '42' },
    { 'tag.customer': '' },
    { tag: {} },
    unnamed,
    { 'tag.customer': many },
    { text: many },
  ])('reject %j', (given) => {
    expect(filter.safeParse(given).success).toBe(false);
  });
});
