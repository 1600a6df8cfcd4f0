import { expect, test } from '@jest/globals';
import { searchLog } from '../src/run/model/log-search.ts';

test.each([
  [
    'Ärger a\nok\nb ärger',
    'ÄRGER',
    [
      ['', 'Ärger', ' a'],
      ['b ', 'ärger', ''],
    ],
  ],
  ['a.c (x-1\nabc (x-1', '.c (x-1', [['a', '.c (x-1', '']]],
  ['\u001b[31merror\u001b[0m: disk', 'error: d', [['', 'error: d', 'isk']]],
  ['\u001b[31merror', '31m', []],
])('searchLog() searches %j for the literal text %j', (log, wanted, lines) => {
  expect(searchLog(log, wanted)).toEqual({ lines, count: lines.length });
});

test('searchLog() counts all matches and returns the last thousand', () => {
  const { lines, count } = searchLog(Array.from({ length: 1_500 }, (_, at) => `row ${at}`).join('\n'), 'row');
  expect([count, lines.length, lines[0]?.join('')]).toEqual([1_500, 1_000, 'row 500']);
});
