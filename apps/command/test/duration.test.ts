import { describe, expect, test } from '@jest/globals';
import { parseDuration, sessionDuration } from '../src/input/duration.ts';

describe('durations', () => {
  test.each([
    ['0', 0],
    ['500ms', 500],
    ['10s', 10_000],
    ['1.5s', 1_500],
    ['5m', 300_000],
    ['2h', 7_200_000],
    ['1d', 86_400_000],
    ['1h30m', 5_400_000],
  ])('parses %s as %d ms', (text, ms) => {
    expect(parseDuration(text)).toBe(ms);
  });

  test.each(['', '5', 'five minutes', '5M', '-1s', '10s!', 's', '1h30'])('rejects %j with a valid example', (text) => {
    expect(() => parseDuration(text)).toThrow(
      expect.objectContaining({
        code: 'usage',
        facts: expect.objectContaining({ advice: expect.stringContaining('10s') }),
      }),
    );
  });

  test('rejects more than ten years', () => {
    expect(() => parseDuration('4000d')).toThrow('maximum of ten years');
  });

  test.each(['0', '1ms', '99ms'])('rejects %s as a session timeout', (text) => {
    expect(() => sessionDuration(text)).toThrow('is too short');
    expect(sessionDuration('100ms')).toBe(100);
  });
});
