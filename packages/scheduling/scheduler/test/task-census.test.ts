import { expect, test } from '@jest/globals';
import type { CensusRound, PendingTask } from '@reeve/scheduler';
import type { Outcome, TaskSpec } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const found = <T>(value: T) => ({ kind: 'found' as const, value, czxid: 1, ctime: 1, version: 0 });

function complete(tree: FakeTree, round: CensusRound, outcome: Outcome = 'failed') {
  for (const task of round.uncounted) {
    const { needs, view } = task;
    tree.state.census.learn(round, task, {
      spec: needs.spec ? found(tree.specs.get(view.taskId) as TaskSpec) : undefined,
      retry: needs.retry ? tree.retries.get(view.taskId) : undefined,
      status: needs.status ? found({ outcome, attempts: 1, finishedAt: 1 }) : undefined,
    });
  }
  return Object.fromEntries(round.tallies);
}

const count = (tree: FakeTree, now = 0) => complete(tree, tree.state.census.beginRound(now));

function setUp(): FakeTree {
  const tree = new FakeTree();
  tree.worker('w');
  for (const n of [1, 2, 3, 4, 5]) tree.submit(idOf(n));
  tree.submit(idOf(6), { queue: 'later', notBefore: 100 });
  tree.read();
  for (const n of [2, 3, 4, 5]) tree.assign(idOf(n), 'w');
  tree.retry(idOf(3), 'w', { attempts: 1, workersLost: 0, notBefore: 50 });
  tree.retry(idOf(4), 'w', { attempts: 1, workersLost: 0, notBefore: 200, suspended: { until: 200 } });
  tree.finish(idOf(5), 'w');
  return tree;
}

const COUNTS = { default: { ready: 1, running: 1, retrying: 1, sleeping: 1, failed: 1 }, later: { delayed: 1 } };

test('TaskCensus counts each state, and a new primary reaches the same counts', () => {
  const tree = setUp();
  expect(count(tree)).toEqual(COUNTS);
  tree.takeOver();
  expect(count(tree)).toEqual(COUNTS);
});

test('TaskCensus reads only changed tasks, and counts due tasks as ready without a read', () => {
  const tree = setUp();
  const first = tree.state.census.beginRound(0);
  expect(first.uncounted.map(({ view, needs }) => [view.taskId, needs.spec])).toEqual(
    [3, 4, 5].map((n) => [idOf(n), false]),
  );
  complete(tree, first);
  expect(tree.state.census.outdatedAt).toBe(100);
  const second = tree.state.census.beginRound(200);
  expect([second.uncounted, tree.state.census.outdatedAt]).toEqual([[], undefined]);
  expect(complete(tree, second)).toMatchObject({ default: { ready: 2, retrying: 1 }, later: { ready: 1 } });
});

test('TaskCensus follows a move, and drops the empty queue', () => {
  const tree = setUp();
  tree.specs.set(idOf(6), specOf({ queue: 'now' }));
  tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(6)) });
  expect(count(tree)).toEqual({ default: COUNTS.default, now: { ready: 1 } });
});

test('TaskCensus discards the outcome of a task that ran again during the read', () => {
  const tree = setUp();
  const round = tree.state.census.beginRound(0);
  tree.deleted(tree.layout.status(idOf(5)));
  tree.created(tree.layout.status(idOf(5)));
  expect(complete(tree, round, 'lost')).toMatchObject({ default: { lost: 1 } });
  expect(count(tree)).toEqual(COUNTS);
});

test.each([
  ['between the marks', { before: ['w'], spec: {} }, 'succeeded'],
  ['after the second mark', { before: ['w', 'w'], spec: {} }, 'failed'],
  ["between another worker's marks", { before: ['v'], spec: {} }, 'failed'],
  ['after a reconnect that cut off the second mark', { before: ['w', 'listing'], spec: {} }, 'failed'],
  ['of a task with a retention time', { before: ['w'], spec: { retainMs: { succeeded: 0 } } }, 'failed'],
])('TaskCensus reads a status unless the success marks say enough: %s', (_, { before, spec }, state) => {
  const tree = new FakeTree();
  tree.worker('w');
  tree.submit(idOf(1), spec);
  tree.read();
  tree.assign(idOf(1), 'w');
  for (const step of before) {
    if (step === 'listing') tree.cluster.list({ kind: 'cancel', bucket: 0 }, []);
    else tree.cluster.apply({ type: 'data_changed', path: tree.layout.assignmentsOf(step) });
  }
  tree.cluster.apply({ type: 'created', path: tree.layout.status(idOf(1)) });
  expect(count(tree)).toEqual({ default: { [state]: 1 } });
});

test('TaskCensus does not read the retry records that the scheduler has read', () => {
  const tree = setUp();
  tree.read();
  const round = tree.state.census.beginRound(0);
  expect(round.uncounted.map(({ view }) => view.taskId)).toEqual([idOf(5)]);
  expect(complete(tree, round)).toEqual(COUNTS);
});

test('TaskCensus counts a task that starts during the read as running', () => {
  const tree = setUp();
  const round = tree.state.census.beginRound(0);
  tree.assign(idOf(3), 'w');
  complete(tree, round);
  expect(count(tree).default).toEqual({ ready: 1, running: 2, sleeping: 1, failed: 1 });
});

test("TaskCensus ignores the scheduler's read of a running task that was moved meanwhile", () => {
  const tree = new FakeTree();
  tree.submit(idOf(1));
  tree.assign(idOf(1), 'w');
  const [task] = tree.takeOver().reads.takeUncounted(1) as [PendingTask];
  const stale = tree.recordsOf(task);
  tree.specs.set(idOf(1), specOf({ queue: 'moved' }));
  tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
  tree.state.reads.learnQueue(task, stale);
  expect(count(tree)).toEqual({ moved: { running: 1 } });
});
