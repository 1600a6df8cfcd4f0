import { expect, test } from '@jest/globals';
import { RecyclePolicy } from '../src/runner/recycle-policy.ts';

const MIB = 1024 * 1024;

/** A heap of 100 MiB whose contents the test sets. */
function simulate(settings: ConstructorParameters<typeof RecyclePolicy>[0] = {}) {
  const heap = { liveMb: 10, garbageMb: 0, residentMb: 50, collections: 0, nowMs: 0 };
  const policy = new RecyclePolicy(settings, {
    heapLimit: () => 100 * MIB,
    used: () => (heap.liveMb + heap.garbageMb) * MIB,
    resident: () => heap.residentMb * MIB,
    nowMs: () => heap.nowMs,
    collectGarbage: () => {
      heap.garbageMb = 0;
      heap.collections += 1;
    },
  });
  const attempt = ({ leakMb = 0, garbageMb = 0 } = {}) => {
    heap.liveMb += leakMb;
    heap.garbageMb += garbageMb;
    heap.nowMs += 10;
    return policy.afterAttempt();
  };
  return { heap, attempt };
}

test('RecyclePolicy recycles a leaking process while a third of its heap is still free', () => {
  const { heap, attempt } = simulate();
  while (attempt({ leakMb: 4 }) !== 'heap') expect(heap.liveMb).toBeLessThan(66);
  expect(heap.liveMb).toBeGreaterThan(50);
});

test('RecyclePolicy measures a leak against --memory', () => {
  const { attempt } = simulate({ memoryMaxMb: 40 });
  expect([attempt(), attempt({ leakMb: 16 })]).toEqual([undefined, 'heap']);
});

test('RecyclePolicy does not mistake garbage for a leak, and collects rarely', () => {
  const { heap, attempt } = simulate();
  for (let i = 0; i < 1_000; i += 1) expect(attempt({ garbageMb: 1 })).toBeUndefined();
  expect(heap.collections).toBeLessThan(25);
});

test('RecyclePolicy tolerates a large cache that the first attempt fills', () => {
  const { attempt } = simulate();
  expect([attempt({ leakMb: 60 }), attempt(), attempt({ garbageMb: 20 })]).toEqual([undefined, undefined, undefined]);
});

test('RecyclePolicy recycles after recycleTasks attempts', () => {
  const { attempt } = simulate({ recycleTasks: 3 });
  expect([attempt(), attempt(), attempt()]).toEqual([undefined, undefined, 'tasks']);
});

test('RecyclePolicy recycles above recycleMemoryMb of resident memory', () => {
  const { heap, attempt } = simulate({ recycleMemoryMb: 200 });
  expect(attempt()).toBeUndefined();
  heap.residentMb = 201;
  expect(attempt()).toBe('memory');
});
