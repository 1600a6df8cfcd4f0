import { describe, expect, test } from '@jest/globals';
import {
  buildPlatformSchemas,
  familySettings,
  queueSettings,
  resolveWorkerSettings,
  workerSettings,
} from '@reeve/tasks';
import { idOf, specOf } from '../../../tasks/test/fixtures.ts';
import { FakeTree, limits } from '../fake-tree.ts';

const NOW = 100;
const only = (limit: number) => new Map([['default', limit]]);

describe('a queue concurrency limit', () => {
  test('caps assignments regardless of free slots', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10 });
    tree.state.limitQueues(only(2));
    for (let n = 1; n <= 5; n += 1) tree.submit(idOf(n));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1), idOf(2)] });
    expect(tree.plan(NOW)).toEqual({});
    for (const n of [1, 2]) tree.assign(idOf(n), 'w');
    expect(tree.plan(NOW)).toEqual({});
    tree.finish(idOf(1), 'w');
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
  });

  test('does not count a task while its result waits for the blob store, which keeps its keys', () => {
    const tree = new FakeTree();
    const keys = ['serial:a'];
    tree.worker('w', { slots: 10 });
    tree.state.limitQueues(only(1));
    for (const n of [1, 2, 3, 4]) tree.submit(idOf(n), n <= 2 ? { keys } : {});
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.assign(idOf(1), 'w');
    tree.worker('w', { slots: 10, awaitingStore: [idOf(1)] });
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
    tree.assign(idOf(3), 'w');
    tree.finish(idOf(1), 'w');
    tree.worker('w', { slots: 10 });
    expect(tree.plan(NOW)).toEqual({});
  });

  test('counts a task that is assigned again while the record of its worker still lists it as waiting for the store', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10 });
    tree.state.limitQueues(only(1));
    tree.submit(idOf(1));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.assign(idOf(1), 'w');
    tree.worker('w', { slots: 10, awaitingStore: [idOf(1)] });
    tree.deleted(tree.layout.assignment('w', idOf(1)));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.assign(idOf(1), 'w');
    tree.submit(idOf(2));
    expect(tree.plan(NOW)).toEqual({});
  });

  test('leaves the workers available to other queues', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 3, queues: ['default', 'mail'] });
    tree.state.limitQueues(only(1));
    for (let n = 1; n <= 3; n += 1) tree.submit(idOf(n));
    tree.submit(idOf(9), { queue: 'mail', priority: -5 });
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1), idOf(9)] });
  });

  test('is shared by all handlers in the queue', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 9, handlers: ['echo', 'resize'] });
    tree.state.limitQueues(only(3));
    const other = { kind: 'handler' as const, handler: 'resize', payload: null };
    for (let n = 1; n <= 8; n += 1) tree.submit(idOf(n), n % 2 === 0 ? { work: other } : {});
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1), idOf(2), idOf(3)] });
  });

  test('allows more when raised or removed, and revokes nothing when lowered', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10 });
    tree.state.limitQueues(only(1));
    for (let n = 1; n <= 6; n += 1) tree.submit(idOf(n));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.state.limitQueues(only(3));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(2), idOf(3)] });
    tree.state.limitQueues(only(2));
    for (const n of [1, 2, 3]) tree.assign(idOf(n), 'w');
    tree.finish(idOf(1), 'w');
    expect(tree.plan(NOW)).toEqual({});
    tree.state.limitQueues(new Map());
    expect(tree.plan(NOW)).toEqual({ w: [idOf(4), idOf(5), idOf(6)] });
  });

  test('of 0 blocks the queue', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.state.limitQueues(only(0));
    tree.submit(idOf(1));
    expect(tree.plan(NOW)).toEqual({});
  });

  test('frees the capacity of a rejected assignment', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.state.limitQueues(only(1));
    tree.submit(idOf(1));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.state.release(idOf(1), { code: 'no_node', part: 0 }, NOW + 1);
    expect(tree.plan(NOW + 1)).toEqual({ w: [idOf(1)] });
  });

  test('counts tasks that were already running when it was set', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10 });
    for (let n = 1; n <= 2; n += 1) tree.submit(idOf(n));
    tree.plan(NOW);
    for (const n of [1, 2]) tree.assign(idOf(n), 'w');
    tree.state.limitQueues(only(3));
    for (let n = 3; n <= 5; n += 1) tree.submit(idOf(n));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
  });

  test("counts an earlier primary's assignments against every queue until their queue is known", () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10, queues: ['default', 'mail'] });
    for (const [n, queue] of [
      [1, 'default'],
      [2, 'mail'],
    ] as const) {
      tree.submit(idOf(n), { queue });
      tree.assign(idOf(n), 'w');
    }
    const state = tree.takeOver();
    tree.worker('w', { slots: 10, queues: ['default', 'mail'] });
    state.limitQueues(only(2));
    for (const n of [3, 4]) tree.submit(idOf(n));
    expect(tree.plan(NOW)).toEqual({});
    const uncounted = state.reads.takeUncounted(10);
    // A change of the limits has the queue checked again, while the reads are in flight.
    state.limitQueues(only(1));
    state.limitQueues(only(2));
    expect(uncounted.map(({ taskId }) => taskId)).toEqual([idOf(1), idOf(2)]);
    expect(state.reads.takeUncounted(10)).toEqual([]);
    expect(tree.plan(NOW)).toEqual({});
    for (const task of uncounted) {
      const value = tree.specs.get(task.taskId) ?? specOf({});
      state.reads.learnQueue(task, { spec: { kind: 'found', value, czxid: 1, ctime: 1, version: 0 } });
    }
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
    tree.finish(idOf(1), 'w');
    expect(state.plan(limits, NOW).decisions).toMatchObject([{ taskId: idOf(4) }]);
  });
});

describe('live settings', () => {
  test("let a worker's settings override its fleet's", () => {
    const settings = { builds: { slots: 4, logLevel: 'warn' as const }, 'host-1': { slots: 8 } };
    expect(resolveWorkerSettings(settings, { name: 'host-1', fleet: 'builds' })).toEqual({
      slots: 8,
      logLevel: 'warn',
    });
    expect(resolveWorkerSettings(settings, { name: 'host-2', fleet: 'other' })).toEqual({});
  });

  test.each([
    ['a non-numeric limit', queueSettings, { default: { limit: 'many' } }],
    ['an unknown setting', queueSettings, { default: { limits: 1 } }],
    ['no slots', workerSettings, { w: { slots: 0 } }],
    ['no queues', workerSettings, { w: { queues: [] } }],
    ['an invalid log level', workerSettings, { w: { logLevel: 'loud' } }],
    ['a non-numeric key limit', familySettings, { customer: { atOnce: 'many' } }],
  ])('reject %s', (_what, schema, value) => {
    expect(schema.safeParse(value).success).toBe(false);
  });

  test('ignore application values under "limits"', () => {
    const theirs = { max: 3, min: '1', list: null, upload: { bytes: 5 } };
    const limits = familySettings.parse({ ...theirs, customer: { atOnce: 2 } });
    expect(limits).toEqual({ upload: { bytes: 5 }, customer: { atOnce: 2 } });
    expect(familySettings.parse(5)).toEqual({});
  });

  test('are exported as JSON Schemas', () => {
    expect(buildPlatformSchemas().queues).toMatchObject({
      type: 'object',
      additionalProperties: { additionalProperties: false },
    });
  });
});

test("a workflow does not count against its queue's limit, which would deadlock its steps", () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9, workflows: 'run' });
  tree.state.limitQueues(new Map([['default', 1]]));
  const work = { kind: 'handler', handler: 'workflow:flow', payload: { workflow: {} } } as const;
  for (const n of [1, 2]) tree.submit(idOf(n), { work });
  tree.submit(idOf(3));
  tree.submit(idOf(4));
  expect(tree.plan(1)).toEqual({ w: [idOf(1), idOf(2), idOf(3)] });
  for (const n of [1, 2, 3]) tree.assign(idOf(n), 'w');
  tree.finish(idOf(3), 'w');
  expect(tree.plan(2)).toEqual({ w: [idOf(4)] });
});

test('a workflow does not start while its queue is at its limit', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9, workflows: 'run' });
  tree.state.limitQueues(only(1));
  tree.submit(idOf(1));
  tree.submit(idOf(2), { work: { kind: 'handler', handler: 'workflow:flow', payload: { workflow: {} } } });
  expect(tree.plan(1)).toEqual({ w: [idOf(1)] });
  tree.assign(idOf(1), 'w');
  tree.finish(idOf(1), 'w');
  expect(tree.plan(2)).toEqual({ w: [idOf(2)] });
});
