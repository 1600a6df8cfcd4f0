import { expect, test } from '@jest/globals';
import type { TaskSpec } from '@reeve/tasks';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { isBlocking, toClosed } from '../../src/gates/gate.ts';
import { FakeTree } from '../fake-tree.ts';

const work = (handler: string) => ({ kind: 'handler', handler, payload: null }) as const;

function demandOf(tree: FakeTree, groups: readonly (readonly [number, Partial<TaskSpec>])[]): number {
  for (const [count, spec] of groups) for (let i = 0; i < count; i += 1) tree.submit(idOf(tree.specs.size), spec);
  tree.read();
  return tree.state.statistics.readyWhere(() => true);
}

test('readyWhere() counts only as many tasks as the limit of their queue allows, across handlers', () => {
  const tree = new FakeTree();
  tree.state.limitQueues(new Map([['mail', 3]]));
  const groups = [
    [10, { queue: 'mail', work: work('a') }],
    [10, { queue: 'mail', work: work('b') }],
    [5, {}],
  ] as const;
  expect(demandOf(tree, groups)).toBe(8);
});

test('readyWhere() applies the limits of keys to tasks that are not parked yet', () => {
  const tree = new FakeTree();
  tree.state.limitKeys(new Map([['api', { atOnce: 2 }]]));
  const groups = [
    [10, { keys: ['api:a'] }],
    [10, { keys: ['serial:a'] }],
    [5, { keys: ['free:a'] }],
  ] as const;
  expect(demandOf(tree, groups)).toBe(8);
});

test.each([
  ['free:a', 3_000],
  ['api:a', 1],
])('readyWhere() estimates a long backlog with the key %s as %i', (key, demand) => {
  const tree = new FakeTree();
  tree.state.limitKeys(new Map([['api', { atOnce: 0 }]]));
  expect(demandOf(tree, [[3_000, { keys: [key] }]])).toBe(demand);
});

test('isBlocking() counts the room that is promised to other tasks as used', () => {
  const allowance = { ...toClosed('key_limited', 'api:a'), room: 3, cost: 2 };
  expect([0, 1, 2].map((promised) => isBlocking(allowance, promised))).toEqual([false, false, true]);
});
