import { describe, expect, test } from '@jest/globals';
import type { PendingTask } from '@reeve/scheduler';
import type { TaskId, WakeConditions } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const [parent, first, second] = [idOf(1), idOf(2), idOf(3)];
const FAR = 1_000_000;

/** A tree in which `parent` runs on a worker, and its two children wait in a queue without workers. */
function startParent(): FakeTree {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9 });
  tree.submit(parent);
  tree.plan(0);
  tree.assign(parent, 'w');
  tree.created(tree.layout.stepsOf(parent));
  for (const child of [first, second]) tree.submit(child, { queue: 'other', parent, attached: true });
  tree.read();
  return tree;
}

function suspend(tree: FakeTree, suspended: WakeConditions): void {
  tree.retry(parent, 'w', { attempts: 1, workersLost: 1, notBefore: suspended.until ?? FAR, suspended });
}

const signal = (tree: FakeTree, name: string) => tree.created(`${tree.layout.signalsOf(parent)}/${name}~1`);
const finish = (tree: FakeTree, taskId: TaskId) => tree.created(tree.layout.status(taskId));
const WOKEN = { w: [parent] };

describe('a suspended task', () => {
  test('is neither backlog nor demand, and counts towards the namespace bound', () => {
    const tree = startParent();
    suspend(tree, { until: 500 });
    expect(tree.plan(499)).toEqual({});
    expect(tree.state.queues.find(({ queue }) => queue === 'default')).toMatchObject({ ready: 0, delayed: 0 });
    expect(tree.state.readyWhere(({ queue }) => queue === 'default')).toBe(0);
    expect([tree.state.unfinished, tree.state.dueAt]).toEqual([3, 500]);
    expect(tree.plan(500)).toEqual(WOKEN);
  });

  test('wakes only for a signal that it lists, and its next sleep does not inherit the timeout', () => {
    const tree = startParent();
    suspend(tree, { signals: ['approve'] });
    tree.read();
    signal(tree, 'other');
    expect(tree.plan(1)).toEqual({});
    signal(tree, 'approve');
    expect(tree.plan(2)).toEqual(WOKEN);
    tree.assign(parent, 'w');
    suspend(tree, { until: 50 });
    expect(tree.plan(49)).toEqual({});
    expect(tree.plan(50)).toEqual(WOKEN);
  });

  test('is read again if a signal arrives during the read', () => {
    const tree = startParent();
    suspend(tree, { signals: ['approve'] });
    const read = () => tree.state.takeUnread(1, Number.POSITIVE_INFINITY)[0] as PendingTask;
    const task = read();
    const stale = { ...tree.recordsOf(task), signals: [] };
    signal(tree, 'approve');
    tree.state.learnTask(task, stale);
    tree.state.learnTask(read(), { ...tree.recordsOf(task), signals: ['approve'] });
    expect(tree.plan(1)).toEqual(WOKEN);
  });

  test.each([
    [first, second],
    [second, first],
  ])('wakes for allOf only after the last child (%#)', (early, late) => {
    const tree = startParent();
    suspend(tree, { allOf: [first, second] });
    tree.read();
    finish(tree, early);
    expect(tree.plan(1)).toEqual({});
    finish(tree, late);
    expect(tree.plan(2)).toEqual(WOKEN);
  });

  test.each<[string, (tree: FakeTree) => void]>([
    ['a child has finished', (tree) => finish(tree, second)],
    ['a child was deleted', (tree) => tree.deleted(tree.layout.task(second))],
    ['it is cancelled', (tree) => tree.created(tree.layout.cancel(parent))],
  ])('wakes when %s, before or after its record is read', (_, happen) => {
    for (const isRead of [false, true]) {
      const tree = startParent();
      suspend(tree, { anyOf: [first, second] });
      if (isRead) expect(tree.plan(1)).toEqual({});
      happen(tree);
      expect(tree.plan(2)).toEqual(WOKEN);
    }
  });

  test('is ended by the primary if its cancellation is forced', () => {
    const tree = startParent();
    suspend(tree, {});
    tree.created(tree.layout.cancel(parent));
    expect(tree.state.takeRepairs(9)).toEqual([]);
    tree.state.learnForced(parent);
    expect(tree.plan(1)).toEqual({});
    expect(tree.state.takeRepairs(9)).toMatchObject([{ kind: 'end_waiting' }]);
  });
});

test.each([false, true])('a cancelled task cleans up without waiting for its backoff (read: %s)', (isRead) => {
  const tree = startParent();
  tree.retry(parent, 'w', { attempts: 1, workersLost: 0, notBefore: FAR });
  if (isRead) expect(tree.plan(1)).toEqual({});
  tree.created(tree.layout.cancel(parent));
  expect(tree.plan(2)).toEqual(WOKEN);
});

test('a cancelled parent is checked again for each late child, except a detached one', () => {
  const tree = startParent();
  const { cancellations } = tree.state;
  expect(cancellations.takeUnchecked(9)).toEqual([]);
  tree.created(tree.layout.cancel(parent));
  expect(cancellations.takeUnchecked(9)).toEqual([parent]);
  finish(tree, first);
  tree.submit(idOf(4), { parent, attached: false });
  tree.read();
  expect(cancellations.takeUnchecked(9)).toEqual([]);
  tree.submit(idOf(5), { parent });
  tree.read();
  expect(cancellations.takeUnchecked(9)).toEqual([parent]);
  expect(cancellations.childrenOf(parent)).toEqual([
    { taskId: second, isAttached: true },
    { taskId: idOf(5), isAttached: false },
  ]);
});

test('a journal stays with its finished task, and is removed once the task is gone', () => {
  const tree = startParent();
  tree.finish(parent, 'w');
  expect(tree.state.takeRepairs(9)).toEqual([]);
  tree.deleted(tree.layout.task(parent));
  tree.deleted(tree.layout.status(parent));
  expect(tree.state.takeRepairs(9)).toMatchObject([{ kind: 'tidy', view: { taskId: parent } }]);
});
