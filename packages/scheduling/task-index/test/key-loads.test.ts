import { describe, expect, test } from '@jest/globals';
import { newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import { countKeyLoads, TaskIndex } from '../src/index.ts';

const NOW = 1_766_000_000_000;

function idOf(number: number): TaskId {
  const random = new Uint8Array(10);
  new DataView(random.buffer).setUint32(6, number);
  return newTaskId(NOW, random);
}

function specWith(keys: readonly string[], more: Partial<TaskSpec> = {}): TaskSpec {
  return { ...SPEC_DEFAULTS, work: { kind: 'handler', handler: 'a', payload: null }, submittedAt: NOW, keys, ...more };
}

const ENDED = { outcome: 'succeeded', attempts: 1, finishedAt: NOW } as const;

describe('concurrency key loads', () => {
  test('count ready and running tasks, but not finished or delayed ones', () => {
    const index = new TaskIndex();
    const learn = (number: number, ...spec: Parameters<typeof specWith>) => {
      index.submitted(idOf(number));
      index.learnSpec(idOf(number), specWith(...spec));
    };
    learn(1, ['customer:1']);
    learn(2, ['customer:1', 'api:x']);
    learn(3, ['customer:1'], { notBefore: NOW + 1_000 });
    learn(4, ['customer:2']);
    learn(5, []);
    index.assigned(idOf(1), { workerId: 'w' }, NOW);
    index.ended(idOf(4), ENDED);
    const sorted = () => countKeyLoads(index.rows, NOW).keys.toSorted((a, b) => (a.key < b.key ? -1 : 1));
    expect(sorted()).toEqual([
      { key: 'api:x', running: 0, ready: 1 },
      { key: 'customer:1', running: 1, ready: 1 },
    ]);
    expect(index.count({ key: ['customer:1', 'customer:2'] })).toBe(3);
    // A rerun task's spec is read again.
    index.reopened(idOf(4));
    index.learnSpec(idOf(4), specWith(['customer:2']));
    expect(sorted().at(-1)).toEqual({ key: 'customer:2', running: 0, ready: 1 });
  });

  test('reuse the key table slots of finished tasks', () => {
    const index = new TaskIndex();
    const open = (number: number) => {
      index.submitted(idOf(number));
      index.learnSpec(idOf(number), specWith([`serial:${number}`]));
    };
    for (let number = 0; number < 70_000; number += 1) open(number);
    const { keys, uncounted } = countKeyLoads(index.rows, NOW);
    expect(uncounted).toBeGreaterThan(0);
    expect(keys.length + uncounted).toBe(70_000);
    for (let number = 0; number < 70_000; number += 1) index.ended(idOf(number), ENDED);
    open(70_001);
    expect(countKeyLoads(index.rows, NOW)).toEqual({
      keys: [{ key: 'serial:70001', running: 0, ready: 1 }],
      uncounted: 0,
    });
  });
});
