import { describe, expect, test } from '@jest/globals';
import { StandbyState } from '@reeve/scheduler';
import { bucketIndexOf, type TaskSpec } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const DUE = 86_400_000;

/** Submits tasks 1, 2, … that are due in a day, and lets the primary pack them. */
function delay(...specs: readonly Partial<TaskSpec>[]): FakeTree {
  const tree = new FakeTree();
  tree.worker('w', { slots: 10 });
  for (const [at, spec] of specs.entries()) tree.submit(idOf(at + 1), { notBefore: DUE, ...spec });
  tree.plan(0);
  return tree;
}

const listUnpacked = ({ cluster }: FakeTree) => Array.from(cluster.unpackedTasks(), ({ taskId }) => taskId);
const count = ({ state }: FakeTree, now: number) => Object.fromEntries(state.census.beginRound(now).tallies);

describe('a packed task', () => {
  test('has no view, and stays in the counts and the list of ids', () => {
    const tree = delay({}, { queue: 'other' });
    expect(count(tree, 0)).toEqual({ default: { delayed: 1 }, other: { delayed: 1 } });
    expect([tree.state.statistics.unfinished, tree.state.statistics.countWaiting('other')]).toEqual([2, 1]);
    expect(tree.cluster.listTaskIds().sort()).toEqual([idOf(1), idOf(2)]);
    expect(listUnpacked(tree)).toEqual([]);
  });

  test('is unpacked by a lookup with the same fields, and packed again by the next plan', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { notBefore: DUE, submittedAt: 7_500, priority: -3, fairnessKey: 'a' });
    tree.read();
    const snapshot = () => {
      const view = tree.cluster.task(idOf(1));
      return { ...view, phase: view?.phase, pending: { ...view?.pending }, packed: view?.pending?.pack() };
    };
    const before = snapshot();
    for (const now of [0, 1]) {
      tree.plan(now);
      expect(listUnpacked(tree)).toEqual([]);
      expect(snapshot()).toEqual(before);
    }
  });

  test('starts once, exactly when it is due, in the order of priority and age', () => {
    const tree = delay({}, { priority: 5 }, {}, { notBefore: DUE + 1 });
    expect(tree.state.dueAt).toBeLessThan(DUE);
    expect(tree.plan(tree.state.dueAt as number)).toEqual({});
    expect([tree.state.dueAt, tree.plan(DUE - 1)]).toEqual([DUE, {}]);
    expect(tree.plan(DUE)).toEqual({ w: [2, 1, 3].map(idOf) });
    expect(tree.plan(DUE + 1)).toEqual({ w: [idOf(4)] });
    expect([tree.plan(2 * DUE), tree.state.dueAt]).toEqual([{}, undefined]);
  });

  test('is counted as ready when it is due, also before the next plan', () => {
    expect(count(delay({}, { notBefore: DUE + 1 }), DUE)).toEqual({ default: { ready: 1, delayed: 1 } });
  });

  test('is cancelled at once', () => {
    const tree = delay({});
    tree.created(tree.layout.cancel(idOf(1)));
    expect(tree.plan(1)).toEqual({});
    expect(tree.state.takeRepairs(10).map(({ kind, view }) => [kind, view.taskId])).toEqual([['end_waiting', idOf(1)]]);
    expect(tree.plan(DUE)).toEqual({});
  });

  test('starts at once when it is promoted, and not again', () => {
    const tree = delay({});
    tree.specs.set(idOf(1), specOf({}));
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
    expect([tree.plan(1), tree.plan(DUE)]).toEqual([{ w: [idOf(1)] }, {}]);
  });

  test.each<[string, (tree: FakeTree) => void]>([
    ['an event', (tree) => tree.deleted(tree.layout.task(idOf(1)))],
    ['a listing', (tree) => tree.cluster.list({ kind: 'task', bucket: bucketIndexOf(idOf(1)) }, [])],
  ])('leaves the counts when %s shows that it was deleted', (_, remove) => {
    const tree = delay({});
    remove(tree);
    expect([count(tree, 1), tree.state.statistics.unfinished, tree.cluster.listTaskIds()]).toEqual([{}, 0, []]);
    expect(tree.plan(DUE)).toEqual({});
  });

  test('is kept by a standby, and read again by a term that starts without its records', () => {
    const tree = delay({}, {});
    tree.cluster.ignore();
    expect(new StandbyState(tree.cluster).preloaded.count).toBe(2);
    for (const now of [1, 2]) {
      tree.takeOver(now);
      tree.worker('w');
      expect([tree.plan(now), listUnpacked(tree), count(tree, now)]).toEqual([{}, [], { default: { delayed: 2 } }]);
      tree.cluster.ignore();
    }
    tree.takeOver(3);
    tree.worker('w');
    expect(tree.plan(DUE)).toEqual({ w: [idOf(1), idOf(2)] });
  });
});

test('TaskPacker spreads the unpacking of many tasks over plans, unless they are due', () => {
  const tree = delay(...Array.from({ length: 3_000 }, () => ({ queue: 'unserved' })));
  tree.plan(DUE - 1);
  expect(listUnpacked(tree)).toHaveLength(1_024);
  expect(tree.state.dueAt).toBeLessThan(DUE - 1);
  tree.plan(DUE);
  expect(tree.state.statistics.counts.ready).toBe(3_000);
});

test.each<[string, Partial<TaskSpec>]>([
  ['is due soon', { notBefore: 10_000 }],
  ['has keys', { keys: ['serial:a'] }],
  ['has a deadline', { startWithinMs: 500 }],
  ['has a retention time', { retainMs: { succeeded: 0 } }],
  ['is pinned', { pinnedTo: 'r1' }],
])('TaskPacker keeps the objects of a task that %s', (_, spec) => {
  expect(listUnpacked(delay(spec, {}))).toEqual([idOf(1)]);
});

test('TaskPacker keeps the objects of a task that has a pending signal', () => {
  const tree = delay({});
  tree.created(tree.layout.signalsOf(idOf(1)));
  tree.plan(1);
  expect(tree.cluster.task(idOf(1))?.hasSignals).toBe(true);
});
