import { describe, expect, test } from '@jest/globals';
import type { Repair } from '@reeve/scheduler';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { VISITS_MAX } from '../src/placement/placement.ts';
import { FakeTree, limits } from './fake-tree.ts';

const [a, b, c] = [idOf(1), idOf(2), idOf(3)];

function drainRepairs(tree: FakeTree): readonly string[] {
  return tree.state.takeRepairs(100).map(describeChore);
}

function describeChore(repair: Repair): string {
  const name = { [a]: 'a', [b]: 'b', [c]: 'c' }[repair.view.taskId];
  return 'workerId' in repair ? `${repair.kind} ${name} ${repair.workerId}` : `${repair.kind} ${name}`;
}

test('counts ready and delayed tasks by queue, including empty served queues', () => {
  const tree = new FakeTree();
  tree.worker('w', { queues: ['default', 'idle'], slots: 1 });
  tree.submit(a);
  tree.submit(b, { notBefore: 50 });
  tree.submit(c, { queue: 'other' });
  tree.read();
  const queues = () =>
    Object.fromEntries(tree.state.statistics.queues.map(({ queue, ready, delayed }) => [queue, [ready, delayed]]));
  expect(queues()).toEqual({ default: [1, 1], idle: [0, 0], other: [1, 0] });
  tree.plan(10);
  tree.assign(a, 'w');
  expect(queues()).toEqual({ default: [0, 1], idle: [0, 0], other: [1, 0] });
  tree.plan(60);
  expect(queues()).toEqual({ default: [1, 0], idle: [0, 0], other: [1, 0] });
  tree.submit(idOf(4), { notBefore: 900, queue: 'other' });
  tree.read();
  tree.created(tree.layout.cancel(idOf(4)));
  tree.deleted(tree.layout.task(c));
  expect(queues()).toEqual({ default: [1, 0], idle: [0, 0], other: [0, 0] });
});

test('counts tasks blocked by a key separately, until they start or are cancelled', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9 });
  for (const taskId of [a, b, c]) tree.submit(taskId, { keys: ['serial:x'] });
  const waits = () => tree.state.statistics.queues.map(({ ready, parked }) => [ready, parked]);
  tree.plan(10);
  expect(waits()).toEqual([[0, 2]]);
  tree.deleted(tree.layout.task(c));
  expect(waits()).toEqual([[0, 1]]);
  tree.assign(a, 'w');
  tree.finish(a, 'w');
  expect(tree.plan(20)).toEqual({ w: [b] });
  expect(waits()).toEqual([[0, 0]]);
});

describe('repairs', () => {
  test('all tasks of a dead worker are moved', () => {
    const tree = new FakeTree();
    tree.worker('w');
    for (const taskId of [a, b]) {
      tree.submit(taskId);
      tree.assign(taskId, 'w');
    }
    expect(drainRepairs(tree)).toEqual([]);
    tree.deleted(tree.layout.worker('w'));
    expect(drainRepairs(tree)).toEqual(['move a w', 'move b w']);
  });

  test('an assignment to an already dead worker is moved too', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.plan(1);
    tree.deleted(tree.layout.worker('w'));
    tree.assign(a, 'w');
    expect(drainRepairs(tree)).toEqual(['move a w']);
  });

  test('a new primary finds the repairs that its predecessor left', () => {
    const tree = new FakeTree();
    tree.worker('w');
    for (const taskId of [a, b, c]) tree.submit(taskId);
    tree.assign(a, 'w');
    tree.created(tree.layout.cancel(b));
    tree.finish(c, 'w');
    tree.created(tree.layout.retry(c));
    tree.deleted(tree.layout.worker('w'));
    tree.takeOver();
    expect(drainRepairs(tree).toSorted()).toEqual(['end_waiting b', 'move a w', 'tidy c']);
  });

  test('a cancelled waiting task is finished, not planned', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.read();
    tree.created(tree.layout.cancel(a));
    expect(tree.plan(1)).toEqual({});
    expect(drainRepairs(tree)).toEqual(['end_waiting a']);
  });

  test('a waiting task whose cancellation is forced during its repair is finished without a sweep', () => {
    const tree = new FakeTree();
    tree.submit(a);
    tree.read();
    tree.created(tree.layout.cancel(a));
    const refused = tree.state.takeRepairs(1);
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.cancel(a) });
    expect(drainRepairs(tree)).toEqual([]);
    for (const repair of refused) tree.state.done(repair);
    expect(drainRepairs(tree)).toEqual(['end_waiting a']);
  });

  test('a task is not cancelled while its assignment write is in flight', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    expect(tree.plan(1)).toEqual({ w: [a] });
    tree.created(tree.layout.cancel(a));
    expect(drainRepairs(tree)).toEqual([]);
    tree.assign(a, 'w');
    expect(drainRepairs(tree)).toEqual(['relay_cancel a w']);
  });

  test('a cancelled task is finished once its assignment is rejected', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.plan(1);
    tree.created(tree.layout.cancel(a));
    expect(drainRepairs(tree)).toEqual([]);
    tree.state.release(a, { code: 'no_node', part: 0 }, 2);
    expect(drainRepairs(tree)).toEqual(['end_waiting a']);
  });

  test('a cancellation request is relayed once per assignment', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.created(tree.layout.cancel(a));
    const [repair] = tree.state.takeRepairs(1);
    if (repair !== undefined) tree.state.done(repair);
    tree.state.sweep();
    expect(drainRepairs(tree)).toEqual([]);
  });

  test('a started workflow is reassigned when cancelled, so that it can cancel its steps', () => {
    const tree = new FakeTree();
    tree.worker('w', { workflows: 'run' });
    tree.submit(a, { work: { kind: 'handler', handler: 'workflow:flow', payload: { workflow: {} } } });
    const relay = () => {
      const repairs = tree.state.takeRepairs(100);
      for (const repair of repairs) tree.state.done(repair);
      return repairs.map(describeChore);
    };
    expect(tree.plan(1)).toEqual({ w: [a] });
    tree.assign(a, 'w');
    tree.created(tree.layout.cancel(a));
    expect(relay()).toEqual(['relay_cancel a w']);
    tree.retry(a, 'w', { attempts: 1, workersLost: 1, notBefore: 0 });
    expect(relay()).toEqual([]);
    expect(tree.plan(2)).toEqual({ w: [a] });
    tree.assign(a, 'w');
    expect(relay()).toEqual(['relay_cancel a w']);
  });

  test('a cancellation request for a finished or missing task is deleted', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.finish(a, 'w');
    tree.state.takeRepairs(10);
    tree.created(tree.layout.cancel(a));
    tree.created(tree.layout.cancel(b));
    expect(drainRepairs(tree)).toEqual(['tidy a', 'tidy b']);
  });

  test('an assignment that outlives its task is left to the sweep', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.created(tree.layout.status(a));
    expect(drainRepairs(tree)).toEqual([]);
    tree.state.sweep();
    expect(drainRepairs(tree)).toEqual(['tidy a']);
  });

  test('a rejected repair returns at the next sweep while it is still needed', () => {
    const tree = new FakeTree();
    tree.submit(a);
    tree.created(tree.layout.cancel(a));
    const [repair] = tree.state.takeRepairs(1);
    expect(drainRepairs(tree)).toEqual([]);
    if (repair !== undefined) tree.state.done(repair);
    tree.state.sweep();
    expect(drainRepairs(tree)).toEqual(['end_waiting a']);
  });

  test('folders of dead workers are reported once they are empty', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.deleted(tree.layout.worker('w'));
    expect(tree.state.workers.emptyFolders()).toEqual([]);
    tree.deleted(tree.layout.assignment('w', a));
    expect(tree.state.workers.emptyFolders()).toEqual(['w']);
  });
});

describe('a requeued task', () => {
  test('waits for its retry time and counts its attempts', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.plan(1);
    tree.assign(a, 'w');
    tree.retry(a, 'w', { attempts: 1, workersLost: 0, notBefore: 900 });
    expect(tree.plan(899)).toEqual({});
    tree.state.takeRepairs(10);
    const { decisions } = tree.state.plan(limits, 900);
    expect(decisions).toMatchObject([{ taskId: a, assignment: { attempt: 2, workersLost: 0 } }]);
  });

  test('is planned immediately after its worker returns it', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.plan(1);
    tree.assign(a, 'w');
    tree.deleted(tree.layout.assignment('w', a));
    expect(tree.plan(2)).toEqual({ w: [a] });
  });

  test('restarts at attempt 1 after a manual retry', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.retry(a, 'w', { attempts: 1, workersLost: 0, notBefore: 0 });
    tree.assign(a, 'w');
    tree.finish(a, 'w');
    tree.deleted(tree.layout.retry(a));
    tree.deleted(tree.layout.status(a));
    expect(tree.state.statistics.counts.finished).toBe(0);
    tree.read();
    expect(tree.state.plan(limits, 5).decisions).toMatchObject([{ taskId: a, assignment: { attempt: 1 } }]);
  });
});

describe('reading specs', () => {
  const take = (tree: FakeTree, countMax: number, lookahead: number) =>
    tree.state.reads.takeUnread(countMax, lookahead).map(({ taskId }) => taskId);

  /** Returns a new primary that has read 10 of 30 inherited tasks and filled the only slot. */
  function afterFailover(): FakeTree {
    const tree = new FakeTree();
    for (let n = 1; n <= 30; n += 1) tree.submit(idOf(n));
    tree.worker('w', { slots: 1 });
    for (const task of tree.state.reads.takeUnread(10, 100)) tree.state.reads.learnTask(task, tree.recordsOf(task));
    tree.state.plan(limits, 50);
    return tree;
  }

  test('takes the oldest tasks first', () => {
    const tree = new FakeTree();
    for (const n of [30, 10, 20]) tree.submit(idOf(n));
    expect(take(tree, 2, 100)).toEqual([idOf(10), idOf(20)]);
  });

  test('an urgent task takes the next free slot behind a backlog larger than the lookahead', () => {
    const tree = afterFailover();
    tree.assign(idOf(1), 'w');
    tree.submit(idOf(70), { priority: 100 });
    for (const task of tree.state.reads.takeUnread(5, 1)) tree.state.reads.learnTask(task, tree.recordsOf(task));
    tree.finish(idOf(1), 'w');
    expect(tree.state.plan(limits, 80).decisions).toMatchObject([{ taskId: idOf(70) }]);
    expect(tree.state.statistics.counts.unread).toBe(20);
  });

  test('a task is read at once behind a bulk submit that outran the reads', () => {
    const tree = new FakeTree();
    tree.worker('w');
    for (let n = 1; n <= 10_010; n += 1) tree.submit(idOf(n));
    const batches = [take(tree, 2, 1), take(tree, 2, 1)];
    expect(batches).toEqual([[10_009, 10_010].map((n) => idOf(n)), [1, 2].map((n) => idOf(n))]);
    tree.read();
    expect(tree.state.statistics.counts).toMatchObject({ unread: 0, ready: 10_006 });
  });

  test('inherited tasks yield once enough tasks are ready for the current workers', () => {
    const tree = afterFailover();
    expect(take(tree, 2, 9)).toEqual([]);
    expect(take(tree, 2, 10)).toEqual([idOf(11), idOf(12)]);
  });

  test('a stream of new tasks and the inherited tasks take turns', () => {
    const tree = afterFailover();
    for (let n = 61; n <= 69; n += 1) tree.submit(idOf(n));
    expect([1, 2, 3, 4].flatMap(() => take(tree, 1, 1))).toEqual([61, 11, 62, 12].map((n) => idOf(n)));
  });

  test('inherited tasks do not yield while workers have capacity that no ready task can use', () => {
    const tree = afterFailover();
    tree.worker('idle', { queues: ['mail'] });
    tree.state.plan(limits, 60);
    expect(take(tree, 1, 1)).toEqual([idOf(11)]);
  });

  test('skips tasks that the primary submits itself, but counts their keys', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 9 });
    tree.state.limitKeys(new Map([['file', { atOnce: 1 }]]));
    const tasks = [1, 2, 3].map((n) => ({ taskId: idOf(n), spec: specOf({ keys: ['file:x'] }) }));
    tree.state.specs.beginSubmit(tasks);
    for (const { taskId } of tasks.slice(0, 2)) tree.created(tree.layout.task(taskId));
    tree.state.specs.endSubmit(tasks);
    expect(tree.state.reads.takeUnread(10, 100)).toEqual([]);
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
    // That submit was rejected, and another client now submits the id.
    tree.submit(idOf(3), { queue: 'mail' });
    expect(tree.state.reads.takeUnread(10, 100).map(({ taskId }) => taskId)).toEqual([idOf(3)]);
  });

  test('does not wait for a task that was deleted during its read', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(a);
    const [task] = tree.state.reads.takeUnread(1, 100);
    tree.deleted(tree.layout.task(a));
    if (task !== undefined) tree.state.reads.learnTask(task, { spec: { kind: 'missing' } });
    expect(tree.state.statistics.counts).toMatchObject({ unread: 0, ready: 0 });
  });
});

describe('invariant I3', () => {
  test('reports a second assignment once', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.worker('x');
    tree.submit(a);
    tree.assign(a, 'w');
    tree.assign(a, 'x');
    expect(tree.state.takeAssignedTwice()).toEqual([a]);
    expect(tree.state.takeAssignedTwice()).toEqual([]);
  });
});

test('lists no queue that has neither tasks nor workers', () => {
  const tree = new FakeTree();
  tree.submit(a);
  tree.read();
  tree.deleted(tree.layout.task(a));
  expect(tree.state.statistics.queues).toEqual([]);
});

test('a plan that reaches its bound while it parks tasks is due again at once', () => {
  const tree = new FakeTree();
  tree.worker('w');
  tree.state.limitKeys(new Map([['closed', { atOnce: 0 }]]));
  for (let n = 1; n <= VISITS_MAX; n += 1) tree.submit(idOf(n), { keys: [`closed:${n}`] });
  const last = idOf(VISITS_MAX + 1);
  tree.submit(last, { keys: ['open:a'] });
  expect([tree.plan(10), tree.state.dueAt]).toEqual([{}, 10]);
  expect([tree.plan(10), tree.state.dueAt]).toEqual([{ w: [last] }, undefined]);
});

test('a sweep drops the group of a label that no task needs, and its worker still gets other tasks', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 1, labels: { zone: 'a' } });
  const countGroups = () => [...tree.state.workerLoads][0]?.ranks.length;
  tree.submit(a, { on: { zone: 'a' } });
  tree.plan(0);
  tree.assign(a, 'w');
  tree.finish(a, 'w');
  expect(countGroups()).toBe(2);
  tree.state.sweep();
  expect(countGroups()).toBe(1);
  tree.submit(b);
  expect(tree.plan(1)).toEqual({ w: [b] });
});
