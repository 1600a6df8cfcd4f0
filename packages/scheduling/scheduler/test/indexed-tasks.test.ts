import { describe, expect, test } from '@jest/globals';
import { ClusterState, LOAD_AHEAD_MS, StandbyState } from '@reeve/scheduler';
import { bucketIndexOf, type TaskSpec } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { LOADED_PER_SLICE } from '../src/delay-index/task-loader.ts';
import { FakeTree, limits } from './fake-tree.ts';

const DUE = 86_400_000;

/** Submits tasks 1, 2, … that are due in a day, each at the zxid of its number, and lets the primary read them. */
function delay(...specs: readonly Partial<TaskSpec>[]): FakeTree {
  const tree = new FakeTree();
  tree.worker('w', { slots: 10 });
  for (const [at, spec] of specs.entries()) {
    tree.submit(idOf(at + 1), { notBefore: DUE, ...spec });
    tree.mzxids.set(idOf(at + 1), at + 1);
  }
  tree.plan(0);
  return tree;
}

/** Plans twice, because the first plan only loads the tasks that the second reads. */
const settle = (tree: FakeTree, now: number) => ({ ...tree.plan(now), ...tree.plan(now) });
const count = ({ state }: FakeTree, now: number) => Object.fromEntries(state.census.beginRound(now).tallies);

describe('a task in the delay index', () => {
  test('has no view, and stays in the counts', () => {
    const tree = delay({}, { queue: 'other' });
    const { cluster, state } = tree;
    expect(cluster.listTaskIds()).toEqual([]);
    expect([1, 3].map(idOf).flatMap((id) => [cluster.isUnfinished(id), cluster.hasSpec(id)])).toEqual([
      true,
      true,
      false,
      false,
    ]);
    expect(count(tree, 0)).toEqual({ default: { delayed: 1 }, other: { delayed: 1 } });
    expect([state.statistics.unfinished, state.statistics.countWaiting('other')]).toEqual([2, 1]);
    for (const queues of [state.statistics.queues, state.statistics.survey()])
      expect(queues).toMatchObject([
        { queue: 'default', delayed: 1 },
        { queue: 'other', delayed: 1 },
      ]);
    expect(Object.fromEntries(state.specs.submitted.take())).toEqual({ default: 1, other: 1 });
  });

  test('starts once, exactly when it is due, in the order of priority and age', () => {
    const tree = delay({}, { priority: 5 }, {}, { notBefore: DUE + 1 });
    expect(tree.state.dueAt).toBe(DUE - LOAD_AHEAD_MS);
    expect(settle(tree, DUE - LOAD_AHEAD_MS)).toEqual({});
    expect([tree.state.dueAt, tree.plan(DUE - 1), count(tree, DUE - 1)]).toEqual([
      DUE,
      {},
      { default: { delayed: 4 } },
    ]);
    expect(tree.plan(DUE)).toEqual({ w: [2, 1, 3].map(idOf) });
    expect(tree.plan(DUE + 1)).toEqual({ w: [idOf(4)] });
    expect([tree.plan(2 * DUE), tree.state.dueAt]).toEqual([{}, undefined]);
    expect(Object.fromEntries(tree.state.specs.submitted.take())).toEqual({ default: 4 });
  });

  test('is cancelled at once', () => {
    const tree = delay({});
    tree.created(tree.layout.cancel(idOf(1)));
    expect(tree.plan(1)).toEqual({});
    expect(tree.state.takeRepairs(10).map(({ kind, view }) => [kind, view.taskId])).toEqual([['end_waiting', idOf(1)]]);
    expect(settle(tree, DUE)).toEqual({});
  });

  test('starts at once when it is promoted, and not again', () => {
    const tree = delay({});
    tree.specs.set(idOf(1), specOf({}));
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
    expect([tree.plan(1), settle(tree, DUE)]).toEqual([{ w: [idOf(1)] }, {}]);
  });

  test('is counted in its new queue when it is moved', () => {
    const tree = delay({});
    tree.specs.set(idOf(1), specOf({ notBefore: DUE, queue: 'other' }));
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
    expect([tree.plan(1), tree.cluster.index.size, count(tree, 1)]).toEqual([{}, 1, { other: { delayed: 1 } }]);
  });

  test.each<[string, (tree: FakeTree) => void]>([
    ['an event', (tree) => tree.deleted(tree.layout.task(idOf(1)))],
    ['a listing', (tree) => tree.cluster.list({ kind: 'task', bucket: bucketIndexOf(idOf(1)) }, [])],
  ])('leaves the counts when %s shows that it was deleted', (_, remove) => {
    const tree = delay({});
    remove(tree);
    expect([count(tree, 1), tree.state.statistics.unfinished, tree.cluster.listTaskIds()]).toEqual([{}, 0, []]);
    expect(settle(tree, DUE)).toEqual({});
  });

  test('survives a listing that has left it out, although it was loaded meanwhile', () => {
    const { cluster, layout } = delay({});
    const bucket = bucketIndexOf(idOf(1));
    const sent = cluster.index.beginListing(bucket);
    cluster.apply({ type: 'created', path: layout.signalsOf(idOf(1)) });
    cluster.list({ kind: 'task', bucket }, [], sent && { rows: sent.rows, found: Uint8Array.of(1) });
    expect(cluster.task(idOf(1))?.phase).toBe('waiting');
  });

  test('stays there across terms', () => {
    const tree = delay({}, {});
    tree.cluster.ignore();
    tree.takeOver(1, new StandbyState(tree.cluster).preloaded);
    tree.worker('w');
    expect([tree.state.statistics.counts.unread, count(tree, 1)]).toEqual([0, { default: { delayed: 2 } }]);
    expect(settle(tree, DUE)).toEqual({ w: [idOf(1), idOf(2)] });
  });

  test.each([
    ['does not hold back a serial task before it is due', DUE - 1, [idOf(2)]],
    ['holds back a serial task once it is due', DUE, []],
  ])('%s, while its spec is unread', (_, now, started) => {
    const tree = delay({ keys: ['serial:a'] });
    tree.submit(idOf(2), { keys: ['serial:a'], notBefore: DUE - 1 });
    tree.plan(0);
    expect(tree.state.plan(limits, now).decisions.map(({ taskId }) => taskId)).toEqual(started);
  });
});

test('TaskLoader loads the next slice when the last is read, and all tasks when they are due', () => {
  const tree = delay(...Array.from({ length: 3 * LOADED_PER_SLICE }, () => ({ queue: 'unserved' })));
  const { state, cluster } = tree;
  state.plan(limits, DUE - 1);
  state.plan(limits, DUE - 1);
  expect([cluster.index.size, state.dueAt]).toEqual([2 * LOADED_PER_SLICE, DUE]);
  tree.plan(DUE - 1);
  expect(cluster.index.size).toBe(LOADED_PER_SLICE);
  state.plan(limits, DUE);
  expect(cluster.index.size).toBe(0);
});

test.each<[string, Partial<TaskSpec>]>([
  ['is due soon', { notBefore: 3 * LOAD_AHEAD_MS }],
  ['is a child', { parent: idOf(9) }],
  ['is pinned', { pinnedTo: 'r1' }],
])('the primary keeps the view of a task that %s', (_, spec) => {
  expect(delay(spec, { keys: ['a:b'], deadlineMs: 5 }).cluster.listTaskIds()).toEqual([idOf(1)]);
});

describe('a standby', () => {
  function standBy(primary: FakeTree) {
    const cluster = new ClusterState(primary.layout);
    const standby = new StandbyState(cluster);
    standby.loadUpcoming(0);
    for (const [taskId, zxid] of primary.mzxids)
      cluster.apply({ type: 'created', path: primary.layout.task(taskId), zxid });
    return { cluster, standby };
  }

  test('takes the rows of a page without a read, except those of tasks that have changed since', () => {
    const primary = delay({}, {}, {});
    const { cluster } = standBy(primary);
    cluster.apply({ type: 'data_changed', path: primary.layout.task(idOf(2)), zxid: 4 });
    cluster.apply({ type: 'created', path: primary.layout.cancel(idOf(3)), zxid: 5 });
    cluster.followPage('1-1', primary.cluster.index.buildPage());
    expect([[...cluster.index.listIds()], cluster.index.unstored]).toEqual([[idOf(1)], 0]);
    expect(cluster.listTaskIds().sort()).toEqual([idOf(2), idOf(3)]);
  });

  test('indexes a task that it has read itself, and preloads it before it is due', () => {
    const primary = delay({});
    const { cluster, standby } = standBy(primary);
    const spec = {
      kind: 'found',
      value: specOf({ notBefore: DUE }),
      czxid: 1,
      mzxid: 1,
      ctime: 0,
      version: 0,
    } as const;
    const preload = (now: number) => {
      standby.loadUpcoming(now);
      standby.tick();
      standby.tick();
      for (const view of standby.takeUnread(10)) standby.learn(view, { spec });
      return [cluster.index.unstored, standby.preloaded.count];
    };
    expect([preload(0), preload(DUE - LOAD_AHEAD_MS)]).toEqual([
      [1, 0],
      [0, 1],
    ]);
  });
});
