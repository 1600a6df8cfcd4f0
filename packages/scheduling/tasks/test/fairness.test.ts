import { expect, test } from '@jest/globals';
import { explainWaiting, isFairnessKey, parseWeights, toWeightSetting } from '@reeve/tasks';
import { specOf, workerOf } from './fixtures.ts';

test.each(['acme', '42', 'ann@example.com', 'org/team', 'Müller GmbH', '..', '__proto__', '_internal'])(
  'the weight of %s is read back from its setting',
  (key) => {
    const [, name = '', ...rest] = toWeightSetting(key).split('/');
    expect([isFairnessKey(key), rest]).toEqual([true, []]);
    expect([...parseWeights({ [name]: 3 })]).toEqual([[key, 3]]);
  },
);

test.each(['', ' acme', 'acme ', 'a\nb', '\ud800', 'x'.repeat(129), 42, null])('isFairnessKey() rejects %j', (key) => {
  expect(isFairnessKey(key)).toBe(false);
});

test('parseWeights() keeps the valid weights only', () => {
  const weights = parseWeights({ a: 0.5, _internal: 2, b: 0, c: '3', d: { e: 1 } });
  expect(Object.fromEntries(weights)).toEqual({ a: 0.5, _internal: 2 });
});

test.each([
  [{ running: 3, total: 4 }, 'fair_share'],
  [{ running: 0, total: 4 }, 'slots_busy'],
  [{ running: 4, total: 4 }, 'slots_busy'],
])('explainWaiting() with full slots and the share %j gives %s', (share, code) => {
  const task = { spec: specOf({ fairnessKey: 'acme' }), share: { weight: 3, ...share } };
  expect(explainWaiting(task, [{ record: workerOf({ slots: 4 }), assigned: 4 }], 0).code).toBe(code);
});
