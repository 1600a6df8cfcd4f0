import { expect, test } from '@jest/globals';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { groupInOrder } from '../src/submit/serial-order.ts';

/** Each word is a task. Its letters are its serial keys, `!` gives it a unique key, and `-` is a plain task. */
function group(words: string): string {
  const list = words.split(' ');
  const tasks = list.map((word, at) => {
    const keys = [...word.replace(/[!-]/g, '')].map((letter) => `serial:${letter}`);
    const unique = word.includes('!') && { unique: { key: `${at}`, hash: `${at}` } };
    return { word, taskId: idOf(at), spec: specOf({ ...(keys.length > 0 && { keys }), ...unique }) };
  });
  return groupInOrder(tasks)
    .map((some) => some.map(({ word }) => word).join(' '))
    .join(' | ');
}

test.each(['a! - - a! - ! b c!', 'a | a! | a', 'a b! | ab! b! | b a!', 'a! b | a b!'])(
  'groupInOrder() splits only where a serial key has tasks with and without a unique key: %s',
  (expected) => {
    expect(group(expected.replaceAll(' |', ''))).toBe(expected);
  },
);
