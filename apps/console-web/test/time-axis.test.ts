import { expect, test } from '@jest/globals';
import { axisTicks } from '../src/components/time/time-axis.ts';

test('axisTicks() returns round offsets', () => {
  expect(axisTicks(1_900)).toEqual([0, 500, 1_000, 1_500]);
  expect(axisTicks(3 * 86_400_000)).toEqual([0, 1, 2].map((days) => days * 86_400_000));
});

test('axisTicks() returns two to four ticks within the axis, from milliseconds to decades', () => {
  for (let lengthMs = 2; lengthMs < 2 ** 40; lengthMs *= 1.3) {
    const ticks = axisTicks(lengthMs);
    const fits = ticks.length >= 2 && ticks.length <= 4 && ticks.every((tick) => tick < lengthMs);
    expect({ lengthMs, fits }).toEqual({ lengthMs, fits: true });
  }
});
