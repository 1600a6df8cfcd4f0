import { beforeEach, expect, test } from '@jest/globals';
import type { TaskView } from '@reeve/scheduler';
import type { TaskId, TaskSpec, TaskStatus } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const [TASK, OTHER] = [idOf(2), idOf(1)];
const LATER = 1e6;
const AT_ONCE = { retainMs: { succeeded: 0 } };
let tree: FakeTree;

beforeEach(() => {
  tree = new FakeTree();
  tree.takeOver();
});

/** Finishes a task at the time 100, with a grace until 130. */
function finish(spec: Partial<TaskSpec>, status: Partial<TaskStatus> = {}, taskId = TASK): void {
  tree.submit(taskId, spec);
  tree.read();
  tree.created(tree.layout.status(taskId));
  const value = { outcome: 'succeeded', attempts: 1, finishedAt: 0, ...status } as const;
  const found = { kind: 'found', value, czxid: 7, ctime: 100, version: 0 } as const;
  tree.state.expiringTasks.learn(tree.cluster.task(taskId) as TaskView, { status: found }, 130);
}

/** Stands for the census, which reads the outcome of a finished task. */
function count(taskId: TaskId, state: 'succeeded' | 'failed'): void {
  (tree.cluster.task(taskId) as TaskView).counter = { queue: 'default', state, tasks: 1 };
}

const take = (now: number, archivedZxid?: number) =>
  tree.state.expiringTasks.take(now, { countMax: 10, archivedZxid }).map(({ taskId }) => taskId);

test.each<[Partial<TaskSpec>, Partial<TaskStatus>, number | undefined]>([
  [AT_ONCE, {}, 130],
  [AT_ONCE, { outcome: 'failed' }, undefined],
  [{ retainMs: { failed: 500 } }, { outcome: 'failed' }, 600],
  [{}, { retainMs: 200 }, 300],
  // The spec was stored at the time 1, whatever its submitter's clock said.
  [{ ...AT_ONCE, submittedAt: 50, unique: { key: 'k', hash: 'h', forMs: 900 } }, {}, 901],
])('ExpiringTasks schedules the spec %j with the status %j for %p', (spec, status, dueAt) => {
  finish(spec, status);
  expect(tree.state.expiringTasks.dueAt).toBe(dueAt);
});

test('ExpiringTasks waits for history, and forgets a task that is retried', () => {
  finish(AT_ONCE);
  expect([take(129), take(130, 6), take(LATER, 7)]).toEqual([[], [], [TASK]]);
  tree.deleted(tree.layout.status(TASK));
  expect(take(2 * LATER)).toEqual([]);
});

test.each([
  ['plain', [TASK]],
  ['workflow:w', []],
])('ExpiringTasks keeps a child while its parent %s can read it', (handler, afterFinish) => {
  tree.submit(OTHER, { work: { kind: 'handler', handler, payload: null } });
  finish(AT_ONCE, { parent: OTHER });
  expect(take(LATER)).toEqual([]);
  tree.created(tree.layout.status(OTHER));
  count(OTHER, 'succeeded');
  expect(take(2 * LATER)).toEqual(afterFinish);
  for (const path of [tree.layout.task(OTHER), tree.layout.status(OTHER)]) tree.deleted(path);
  expect(take(3 * LATER)).toEqual([TASK]);
});

test.each([
  ['succeeded', [TASK]],
  ['failed', []],
] as const)(
  'ExpiringTasks keeps a child for the retry of a plain parent, unless that has succeeded: %s',
  (state, taken) => {
    finish({}, { outcome: state }, OTHER);
    count(OTHER, state);
    finish(AT_ONCE, { parent: OTHER });
    expect(take(LATER)).toEqual(taken);
  },
);

const keepFor = (taskId: TaskId, joiner: TaskId) =>
  tree.state.expiringTasks.keepFor(tree.cluster.task(taskId) as TaskView, [idOf(9), joiner]);

test('ExpiringTasks keeps a task until a task that has joined it finishes', () => {
  tree.submit(OTHER);
  finish(AT_ONCE);
  expect([take(LATER), keepFor(TASK, OTHER), take(2 * LATER)]).toEqual([[TASK], true, []]);
  tree.created(tree.layout.status(OTHER));
  count(OTHER, 'succeeded');
  expect([take(2 * LATER), keepFor(TASK, OTHER)]).toEqual([[TASK], false]);
});

test('ExpiringTasks deletes workflows that have joined each other', () => {
  for (const taskId of [TASK, OTHER])
    finish({ ...AT_ONCE, work: { kind: 'handler', handler: 'workflow:w', payload: null } }, {}, taskId);
  for (const taskId of [TASK, OTHER]) count(taskId, 'succeeded');
  expect([keepFor(TASK, OTHER), keepFor(OTHER, TASK)]).toEqual([true, false]);
});
