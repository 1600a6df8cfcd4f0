import { expect, test } from '@jest/globals';
import type { TaskSpec } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

const NOW = 100;
const on = (release: string) => ({ labels: { release }, slots: 5 });

test('a pinned task goes to its release, and a worker with pinnedOnly gets no other task', () => {
  const tree = new FakeTree();
  tree.worker('old', { ...on('v1'), pinnedOnly: true });
  tree.worker('new', on('v2'));
  tree.submit(idOf(1), { pinnedTo: 'v1' });
  tree.submit(idOf(2));
  tree.submit(idOf(3), { on: { release: 'v1' } });
  tree.submit(idOf(4), { pinnedTo: 'v2', on: { release: 'v1' } });
  tree.submit(idOf(5), { pinnedTo: 'v0' });
  expect(tree.plan(NOW)).toEqual({ old: [idOf(1)], new: [idOf(2), idOf(4)] });
  const blocked = new Map([
    ['labels_not_offered', 1],
    ['release_not_served', 1],
  ]);
  expect(tree.state.statistics.survey()).toMatchObject([{ blocked }]);
});

test('a decision pins only an unpinned task of a pinned handler', () => {
  const tree = new FakeTree();
  tree.worker('w', { ...on('v1'), handlers: ['echo', 'mail', '*'], pinnedHandlers: ['echo', '*'] });
  tree.submit(idOf(1));
  tree.submit(idOf(2), { pinnedTo: 'v1' });
  tree.submit(idOf(3), { work: { kind: 'handler', handler: 'mail', payload: null } });
  tree.submit(idOf(4), { work: { kind: 'handler', handler: 'unknown', payload: null } });
  tree.read();
  expect(tree.state.plan(limits, NOW).decisions.map(({ pin }) => pin)).toEqual(['v1', undefined, undefined, 'v1']);
});

test('the census reports pins only after a whole round, and keeps a rewritten task until it has read it again', () => {
  const tree = new FakeTree();
  const { census } = tree.state;
  const runRound = (now: number) => {
    const round = census.beginRound(now);
    for (const task of round.uncounted) {
      const value = tree.specs.get(task.view.taskId) as TaskSpec;
      census.learn(round, task, { spec: { kind: 'found', value, czxid: 1, ctime: 1, version: 0 } });
    }
    census.endRound(round);
  };
  tree.worker('w', on('v1'));
  for (const n of [1, 2]) tree.submit(idOf(n), { pinnedTo: 'v1' });
  tree.submit(idOf(3));
  expect(census.findPins(5)).toBeUndefined();
  runRound(10);
  const pin = { release: 'v1', queue: 'default', handler: 'echo' };
  expect(census.findPins(20)).toEqual({ asOf: 20, pins: [{ ...pin, tasks: 2 }] });

  tree.assign(idOf(1), 'w');
  tree.finish(idOf(1), 'w');
  tree.specs.set(idOf(2), { ...(tree.specs.get(idOf(2)) as TaskSpec), pinnedTo: 'v2' });
  tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(2)) });
  expect(census.findPins(30)).toEqual({ asOf: 10, pins: [{ ...pin, tasks: 1 }] });
  runRound(40);
  expect(census.findPins(50)?.pins).toEqual([{ ...pin, release: 'v2', tasks: 1 }]);
});
