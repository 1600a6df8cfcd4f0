import { describe, expect, test } from '@jest/globals';
import {
  findIgnoredSettings,
  isLabel,
  isLimitReached,
  isTag,
  parseBacklogs,
  parseInlineMax,
  toRate,
} from '@reeve/tasks';

test.each<[string, unknown, boolean]>([
  ['zone', 'a', true],
  ['', 'a', false],
  ['zo\nne', 'a', false],
  ['zone', 'a\nb', false],
  ['zone', 42, false],
  ['zone', 'x'.repeat(257), false],
])('isTag() and isLabel() check both the name and the value (%#)', (name, value, isValid) => {
  expect([isTag(name, value), isLabel(name, value)]).toEqual([isValid, isValid]);
});

test.each([
  [2048, 2048],
  ['4K', 4096],
  ['1.5 KiB', 1536],
  ['1023', undefined],
  ['257K', undefined],
  ['2048M', undefined],
])('parseInlineMax() reads %j as %j', (value, bytes) => {
  expect(parseInlineMax(value)).toBe(bytes);
});

test('toRate() accepts a burst of at least 1', () => {
  const rate = { limit: 10, periodMs: 1_000 };
  expect([1, 0].map((burst) => toRate({ ...rate, burst }))).toEqual([{ ...rate, burst: 1 }, undefined]);
});

describe('a maximum backlog', () => {
  test('is a positive integer', () => {
    expect([...parseBacklogs({ mail: 1, zero: 0, half: 1.5, text: '7' })]).toEqual([['mail', 1]]);
  });

  test('closes a queue at the maximum, and reopens it at 95 percent', () => {
    const at = (used: number[], wasReached: boolean) => used.map((n) => isLimitReached(n, { max: 100, wasReached }));
    expect(at([99, 100], false)).toEqual([false, true]);
    expect(at([96, 95], true)).toEqual([true, false]);
  });
});

test.each(['late', 'backlogs'])('findIgnoredSettings() lists the values in %s that are no positive integer', (tree) => {
  const ignored = findIgnoredSettings(tree, { mail: 5, zero: 0, text: '30s', deep: { mail: 5 } });
  expect(ignored.map(({ key }) => key)).toEqual([`${tree}/zero`, `${tree}/text`, `${tree}/deep/mail`]);
});
