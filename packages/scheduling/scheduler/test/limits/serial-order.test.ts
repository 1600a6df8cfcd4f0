import { describe, expect, test } from '@jest/globals';
import type { TaskId } from '@reeve/tasks';
import { idOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree, limits } from '../fake-tree.ts';

const keys = ['serial:a'];

function withWorker() {
  const tree = new FakeTree();
  tree.worker('w', { slots: 4 });
  return tree;
}

/** Runs tasks to completion and returns the order in which they started. */
function drain(tree: FakeTree, now = 10) {
  const started: TaskId[] = [];
  for (let next = tree.plan(now).w; next !== undefined; next = tree.plan(now).w) {
    for (const taskId of next) {
      started.push(taskId);
      tree.assign(taskId, 'w');
      tree.finish(taskId, 'w');
    }
  }
  return started;
}

describe('tasks of a serial key', () => {
  test('start in commit order, whatever their ids and priorities', () => {
    const tree = withWorker();
    for (const [priority, n] of [3, 1, 2].entries()) tree.submit(idOf(n), { keys, priority });
    expect(drain(tree)).toEqual([3, 1, 2].map(idOf));
  });

  test('keep their order when an assignment is rejected, which delays other tasks', () => {
    const tree = withWorker();
    for (const n of [1, 2]) tree.submit(idOf(n), { keys });
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    tree.state.release(idOf(1), { code: 'no_node', part: 0 }, 50);
    expect(drain(tree)).toEqual([1, 2].map(idOf));
  });

  test('let a task pass that has kept another of their keys', () => {
    const tree = withWorker();
    const both = [...keys, 'serial:debounce/b'];
    tree.submit(idOf(1), { keys: both, notBefore: 50 });
    tree.submit(idOf(2), { keys: both });
    tree.plan(10);
    tree.assign(idOf(2), 'w');
    tree.retry(idOf(2), 'w', { attempts: 1, workersLost: 0, notBefore: 100, keeps: ['serial:debounce/b'] });
    expect(drain(tree, 50)).toEqual([]);
    expect(drain(tree, 100)).toEqual([2, 1].map(idOf));
  });

  test.each([
    ['in the same term', false],
    ['after a failover', true],
  ])('wait for the retry of a task with keepOrder %s, although its record keeps no key', (_, failsOver) => {
    const tree = withWorker();
    tree.submit(idOf(1), { keys, keepOrder: true });
    tree.submit(idOf(2), { keys, priority: 1 });
    tree.plan(10);
    tree.assign(idOf(1), 'w');
    tree.retry(idOf(1), 'w', { attempts: 1, workersLost: 0, notBefore: 100 });
    if (failsOver) {
      tree.takeOver();
      tree.worker('w');
    }
    expect(drain(tree, 50)).toEqual([]);
    expect(drain(tree, 100)).toEqual([1, 2].map(idOf));
  });

  test('pass a task with keepOrder that is delayed and has not run', () => {
    const tree = withWorker();
    tree.submit(idOf(1), { keys, keepOrder: true, notBefore: 100 });
    tree.submit(idOf(2), { keys });
    expect(drain(tree, 50)).toEqual([idOf(2)]);
  });

  test('start by position within one transaction, also after a failover', () => {
    const tree = new FakeTree();
    for (const [position, n] of [2, 3, 1].entries()) tree.submit(idOf(n), { keys, position }, 7);
    tree.takeOver();
    tree.worker('w');
    expect(drain(tree)).toEqual([2, 3, 1].map(idOf));
  });

  test('wait while the retry record of a requeued task is being read', () => {
    const tree = withWorker();
    for (const n of [1, 2]) tree.submit(idOf(n), { keys });
    tree.plan(10);
    tree.assign(idOf(1), 'w');
    tree.retry(idOf(1), 'w', { attempts: 1, workersLost: 1, notBefore: 0 });
    expect(tree.state.plan(limits, 10).decisions).toEqual([]);
    expect(drain(tree)).toEqual([1, 2].map(idOf));
  });

  test('wait while the spec of an earlier task is being read', () => {
    const tree = withWorker();
    for (const n of [1, 2]) tree.submit(idOf(n), { keys });
    const [first, second] = tree.state.reads.takeUnread(2, 100);
    if (second !== undefined) tree.state.reads.learnTask(second, tree.recordsOf(second));
    expect(tree.state.plan(limits, 10).decisions).toEqual([]);
    if (first !== undefined) tree.state.reads.learnTask(first, tree.recordsOf(first));
    expect(drain(tree)).toEqual([1, 2].map(idOf));
  });

  test('wait for an earlier task that has no worker, until it is cancelled', () => {
    const tree = withWorker();
    tree.submit(idOf(1), { keys, queue: 'unserved' });
    tree.submit(idOf(2), { keys });
    expect(drain(tree)).toEqual([]);
    tree.created(tree.layout.cancel(idOf(1)));
    expect(drain(tree)).toEqual([idOf(2)]);
  });

  test('pass a delayed task until it is due', () => {
    const tree = withWorker();
    tree.submit(idOf(1), { keys, notBefore: 100 });
    for (const n of [2, 3]) tree.submit(idOf(n), { keys });
    expect(tree.plan(10)).toEqual({ w: [idOf(2)] });
    tree.assign(idOf(2), 'w');
    tree.finish(idOf(2), 'w');
    expect(drain(tree, 100)).toEqual([1, 3].map(idOf));
  });

  test('keep the order of each key when a task has two', () => {
    const tree = withWorker();
    tree.submit(idOf(1), { keys });
    tree.submit(idOf(2), { keys: [...keys, 'serial:b'] });
    tree.submit(idOf(3), { keys: ['serial:b'] });
    expect(drain(tree)).toEqual([1, 2, 3].map(idOf));
  });
});

describe('a manually retried task', () => {
  const taskId = idOf(1);

  function cancelledAndFinished() {
    const tree = withWorker();
    tree.submit(taskId);
    tree.plan(10);
    tree.assign(taskId, 'w');
    tree.created(tree.layout.cancel(taskId));
    tree.finish(taskId, 'w');
    return tree;
  }

  test('is assigned when the old cancellation request is deleted after the status', () => {
    const tree = cancelledAndFinished();
    tree.deleted(tree.layout.status(taskId));
    tree.deleted(tree.layout.cancel(taskId));
    expect(tree.plan(11)).toEqual({ w: [taskId] });
  });

  test('is not assigned while a repair of its last run is in flight', () => {
    const tree = cancelledAndFinished();
    const repairs = tree.state.takeRepairs(10);
    tree.deleted(tree.layout.cancel(taskId));
    tree.deleted(tree.layout.status(taskId));
    expect(tree.plan(11)).toEqual({});
    for (const repair of repairs) tree.state.done(repair);
    expect(tree.plan(12)).toEqual({ w: [taskId] });
  });
});
