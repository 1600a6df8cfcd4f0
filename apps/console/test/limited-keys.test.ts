import { expect, test } from '@jest/globals';
import type { KeyLimits } from '@reeve/tasks';
import { summarizeLimitedKeys } from '../src/cache/limited-keys.ts';

const limits: KeyLimits = new Map([
  ['customer', { atOnce: 4, of: { big: { atOnce: 10 }, idle: { atOnce: 1 } } }],
  ['theirs', {}],
]);
const load = (key: string, running: number, ready: number) => ({ key, running, ready });

test('summarizeLimitedKeys() sorts by usage, then by ready tasks', () => {
  const keys = [
    load('customer:half', 2, 90),
    load('customer:big', 10, 0),
    load('customer:42', 4, 7),
    load('api:free', 50, 50),
    load('serial:a/b', 1, 3),
  ];
  const found = summarizeLimitedKeys({ keys, uncounted: 0 }, limits);
  expect(found.keys.map(({ key, limit, exception }) => [key, limit, exception])).toEqual([
    ['customer:42', 4, undefined],
    ['serial:a/b', 1, undefined],
    ['customer:big', 10, true],
    ['customer:half', 4, undefined],
    ['customer:idle', 1, true],
  ]);
  expect(found.limited).toBe(5);
  // Families without a limit are listed so that one can be set. Unrelated config keys are not.
  expect(found.families).toEqual([
    { family: 'customer', limit: 4, running: 16, ready: 97, setting: 'limits/customer/atOnce' },
    { family: 'api', running: 50, ready: 50, setting: 'limits/api/atOnce' },
    { family: 'serial', limit: 1, running: 1, ready: 3 },
  ]);
});
