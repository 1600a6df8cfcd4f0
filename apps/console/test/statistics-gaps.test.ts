import { expect, test } from '@jest/globals';
import { skipGaps } from '../src/api/routes/statistics.ts';

test.each([
  ['no gap', [], 100],
  ['an earlier gap', [{ from: 10, to: 20 }], 100],
  [
    'two gaps',
    [
      { from: 150, to: 160 },
      { from: 110, to: 120 },
    ],
    161,
  ],
  ['a gap that reaches into the minutes in memory', [{ from: 190, to: 250 }], 200],
  ['a gap in the minutes in memory', [{ from: 200, to: 250 }], 100],
  ['the whole period, if its gaps cannot be read', 'unknown' as const, 200],
])('the archived statistics are complete after %s', (_, gaps, since) => {
  expect(skipGaps({ from: 100, to: 200 }, gaps)).toBe(since);
});
