import { expect, test } from '@jest/globals';
import { formatDuration, parseDurationMs, parseMebibytes } from '../src/units.ts';

const DAY_MS = 86_400_000;

test.each([
  ['5min', 300_000],
  [' 1h 30m ', 5_400_000],
  ['1 Hour 30 minutes', 5_400_000],
  ['.5s', 500],
  ['1m1ms', 60_001],
  ['2w', 14 * DAY_MS],
  ['6mo', 180 * DAY_MS],
  ['1y', 365 * DAY_MS],
])('parseDurationMs(%j) is %i', (text, ms) => expect(parseDurationMs(text)).toBe(ms));

test.each([' ', '5', '1M', '1,5h', '1 000s', '1h 30', '1.2.3s', '1e3s', '-1s', '1 moon'])(
  'parseDurationMs() rejects %j',
  (text) => expect(parseDurationMs(text)).toBeUndefined(),
);

test.each([
  ['0', 0],
  ['512', 512],
  ['512m', 512],
  ['536870912B', 512],
  ['524288Ki', 512],
  ['1.5 GiB', 1_536],
  ['1T', 1_048_576],
])('parseMebibytes(%j) is %i', (text, mebibytes) => expect(parseMebibytes(text)).toBe(mebibytes));

test.each(['', 'G', '512B', '512i', '2000k', '0.1', '1,5G', '-1G'])('parseMebibytes() rejects %j', (text) =>
  expect(parseMebibytes(text)).toBeUndefined(),
);

test.each([
  [0, '0 ms'],
  [999, '999 ms'],
  [999.6, '1 s'],
  [3_400, '3.4 s'],
  [59_960, '1 min'],
  [125_000, '2 min 5 s'],
  [3_599_600, '1 h'],
  [19_200_000, '5 h 20 min'],
  [86_390_000, '1 d'],
  [273_600_000, '3 d 4 h'],
])('formatDuration() formats %d ms as %s', (ms, text) => {
  expect(formatDuration(ms)).toBe(text);
});
