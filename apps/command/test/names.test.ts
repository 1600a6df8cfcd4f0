import { describe, expect, test } from '@jest/globals';
import { addQueues, plainName, queueName } from '../src/input/names.ts';

describe('addQueues()', () => {
  test.each([
    [['a'], ['a']],
    [['a,b'], ['a', 'b']],
    [
      ['a', 'b,c'],
      ['a', 'b', 'c'],
    ],
    [
      ['a,', 'b'],
      ['a', 'b'],
    ],
    [['a, b ,a'], ['a', 'b']],
  ])('parses %j as %j', (words, queues) => {
    expect(words.reduce<readonly string[]>((before, word) => addQueues(word, before), [])).toEqual(queues);
  });

  test.each(['', ' ', ',', 'my queue', 'a,b/c', 'ü'])('rejects %j', (word) => {
    expect(() => addQueues(word)).toThrow('Invalid queue name');
  });
});

test.each(['', 'a,b', 'my queue', 'a'.repeat(129)])('queueName() rejects %j', (text) => {
  expect(() => queueName(text)).toThrow('Invalid queue name');
  expect(queueName('a.b_c-1')).toBe('a.b_c-1');
});

test.each(['', '  ', 'a\nb'])('plainName() rejects %j', (text) => {
  expect(() => plainName(text)).toThrow('Invalid name');
  expect(plainName('Master 1')).toBe('Master 1');
});
