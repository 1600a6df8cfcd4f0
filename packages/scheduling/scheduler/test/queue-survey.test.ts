import { expect, test } from '@jest/globals';
import type { QueueSurvey } from '@reeve/scheduler';
import type { TaskSpec, WorkerRecord } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

function surveyOf(tree: FakeTree, name: string): QueueSurvey | undefined {
  return tree.state.survey().find(({ queue }) => queue === name);
}

test('a survey says of each queue what waits, what runs, and since when a task could have started', () => {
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
  // Submitted first, but it could not start before.
  tree.deleted(tree.layout.task(idOf(3)));
  tree.deleted(tree.layout.task(idOf(4)));
  tree.plan(600);
  expect(surveyOf(tree, 'default')).toMatchObject({ ready: 1, delayed: 0, readySince: 500 });
});

test('what an earlier primary has assigned counts in its queue, once it is read', () => {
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

test.each(reasons)('a survey says that tasks are blocked by %s', (reason, worker, task) => {
  const tree = new FakeTree();
  if (worker !== undefined) tree.worker('w', worker);
  tree.submit(idOf(1), task);
  tree.submit(idOf(2), task);
  tree.plan(100);
  const blocked = surveyOf(tree, 'default')?.blocked;
  expect([...(blocked?.keys() ?? [])]).toEqual([reason]);
});

test('a task of a paused queue is no reason to alert anybody: it could not have started', () => {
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

test('tasks are counted once, when they are submitted while this primary leads', () => {
  const tree = new FakeTree();
  tree.submit(idOf(1));
  tree.takeOver();
  tree.submit(idOf(2));
  tree.submit(idOf(3), { queue: 'images' });
  tree.read();
  expect([...tree.state.submitted.take()]).toEqual([
    ['default', 1],
    ['images', 1],
  ]);
  expect(tree.state.submitted.take().size).toBe(0);
});
