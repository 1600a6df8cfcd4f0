import { expect, test } from '@jest/globals';
import type { QueueSurvey } from '@reeve/scheduler';
import type { TaskSpec, WorkerRecord } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

function surveyOf(tree: FakeTree, name: string): QueueSurvey | undefined {
  return tree.state.statistics.survey().find(({ queue }) => queue === name);
}

test("survey() reports each queue's waiting and running tasks, and the oldest ready time", () => {
  const tree = new FakeTree();
  tree.worker('w', { queues: ['default', 'idle'], slots: 1 });
  tree.submit(idOf(10), { priority: 5 });
  tree.submit(idOf(3));
  tree.submit(idOf(4));
  tree.submit(idOf(1), { notBefore: 500 });
  expect(tree.plan(100)).toEqual({ w: [idOf(10)] });
  tree.assign(idOf(10), 'w');
  expect(surveyOf(tree, 'default')).toMatchObject({ ready: 2, delayed: 1, held: 0, running: 1, readySince: 3 });
  expect(surveyOf(tree, 'idle')).toMatchObject({ ready: 0, running: 0 });
  // Submitted first, but delayed until then.
  tree.deleted(tree.layout.task(idOf(3)));
  tree.deleted(tree.layout.task(idOf(4)));
  tree.plan(600);
  expect(surveyOf(tree, 'default')).toMatchObject({ ready: 1, delayed: 0, readySince: 500 });
});

test("an earlier primary's assignment counts in its queue once it is read", () => {
  const tree = new FakeTree();
  tree.worker('w');
  tree.submit(idOf(1), { queue: 'images' });
  tree.assign(idOf(1), 'w');
  tree.takeOver();
  tree.worker('w');
  tree.count();
  expect(surveyOf(tree, 'images')).toMatchObject({ running: 1 });
});

const reasons: readonly [reason: string, worker: Partial<WorkerRecord> | undefined, task: Partial<TaskSpec>][] = [
  ['no_worker', undefined, {}],
  ['queue_not_served', { queues: ['other'] }, {}],
  ['handler_not_loaded', { handlers: ['ohce'] }, {}],
  ['commands_not_run', {}, { work: { kind: 'command', argv: ['ls'] } }],
  ['labels_not_offered', {}, { on: { zone: 'a' } }],
  ['memory_not_offered', {}, { memoryMb: 5 }],
  ['workers_draining', { phase: 'draining' }, {}],
  ['slots_busy', { slots: 1 }, {}],
  ['key_limited', { slots: 3 }, { keys: ['serial:x'] }],
];

test.each(reasons)('survey() reports tasks blocked by %s', (reason, worker, task) => {
  const tree = new FakeTree();
  if (worker !== undefined) tree.worker('w', worker);
  tree.submit(idOf(1), task);
  tree.submit(idOf(2), task);
  tree.plan(100);
  const blocked = surveyOf(tree, 'default')?.blocked;
  expect([...(blocked?.keys() ?? [])]).toEqual([reason]);
});

test('a task in a paused queue does not count towards queue latency', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 3 });
  tree.submit(idOf(1));
  tree.submit(idOf(2), { queue: 'images' });
  tree.state.limitQueues(new Map([['default', 0]]));
  tree.read();
  const survey = surveyOf(tree, 'default');
  expect(survey).toMatchObject({ ready: 1, blocked: new Map([['queue_paused', 1]]) });
  expect(survey).not.toHaveProperty('readySince');
  expect(surveyOf(tree, 'images')).toHaveProperty('readySince');
});

test('tasks submitted during the term are counted once', () => {
  const tree = new FakeTree();
  tree.submit(idOf(1));
  tree.takeOver();
  tree.submit(idOf(2));
  tree.submit(idOf(3), { queue: 'images' });
  tree.read();
  expect([...tree.state.specs.submitted.take()]).toEqual([
    ['default', 1],
    ['images', 1],
  ]);
  expect(tree.state.specs.submitted.take().size).toBe(0);
});
