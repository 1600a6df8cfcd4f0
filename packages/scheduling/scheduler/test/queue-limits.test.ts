import { describe, expect, test } from '@jest/globals';
import { familySettings, platformSchemas, queueSettings, resolveWorkerSettings, workerSettings } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

const NOW = 100;
const only = (limit: number) => new Map([['default', limit]]);

describe('a limited queue', () => {
  test('has no more tasks assigned than its limit, whatever room there is', () => {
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

  test('leaves its workers to other queues', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 3, queues: ['default', 'mail'] });
    tree.state.limitQueues(only(1));
    for (let n = 1; n <= 3; n += 1) tree.submit(idOf(n));
    tree.submit(idOf(9), { queue: 'mail', priority: -5 });
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1), idOf(9)] });
  });

  test('is one, however many handlers its tasks are for', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 9, handlers: ['echo', 'resize'] });
    tree.state.limitQueues(only(3));
    const other = { kind: 'handler' as const, handler: 'resize', payload: null };
    for (let n = 1; n <= 8; n += 1) tree.submit(idOf(n), n % 2 === 0 ? { work: other } : {});
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1), idOf(2), idOf(3)] });
  });

  test('takes more when its limit is raised or taken away, and gives nothing back when it is lowered', () => {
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

  test('with a limit of 0 is held', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.state.limitQueues(only(0));
    tree.submit(idOf(1));
    expect(tree.plan(NOW)).toEqual({});
  });

  test('counts again what was not written', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.state.limitQueues(only(1));
    tree.submit(idOf(1));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(1)] });
    tree.state.release(idOf(1), { code: 'no_node', part: 0 }, NOW + 1);
    expect(tree.plan(NOW + 1)).toEqual({ w: [idOf(1)] });
  });

  test('that is limited while tasks run counts those too', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 10 });
    for (let n = 1; n <= 2; n += 1) tree.submit(idOf(n));
    tree.plan(NOW);
    for (const n of [1, 2]) tree.assign(idOf(n), 'w');
    tree.state.limitQueues(only(3));
    for (let n = 3; n <= 5; n += 1) tree.submit(idOf(n));
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
  });

  test('counts what an earlier primary has assigned, as soon as it knows the queue of it; before that as its own', () => {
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
    const uncounted = state.takeUncounted(10);
    expect(uncounted.map(({ taskId }) => taskId)).toEqual([idOf(1), idOf(2)]);
    expect(state.takeUncounted(10)).toEqual([]);
    expect(tree.plan(NOW)).toEqual({});
    for (const task of uncounted) {
      const value = tree.specs.get(task.taskId) ?? specOf({});
      state.learnQueue(task, { spec: { kind: 'found', value, czxid: 1, ctime: 1, version: 0 } });
    }
    expect(tree.plan(NOW)).toEqual({ w: [idOf(3)] });
    tree.finish(idOf(1), 'w');
    expect(state.plan(limits, NOW).decisions).toMatchObject([{ taskId: idOf(4) }]);
  });
});

describe('the settings of the platform', () => {
  test('are those of the fleet, and before that those of the worker', () => {
    const settings = { builds: { slots: 4, logLevel: 'warn' as const }, 'host-1': { slots: 8 } };
    expect(resolveWorkerSettings(settings, { name: 'host-1', fleet: 'builds' })).toEqual({
      slots: 8,
      logLevel: 'warn',
    });
    expect(resolveWorkerSettings(settings, { name: 'host-2', fleet: 'other' })).toEqual({});
  });

  test.each([
    ['a limit that is no number', queueSettings, { default: { limit: 'many' } }],
    ['a setting that is not known', queueSettings, { default: { limits: 1 } }],
    ['no slots', workerSettings, { w: { slots: 0 } }],
    ['no queues', workerSettings, { w: { queues: [] } }],
    ['a level that is none', workerSettings, { w: { logLevel: 'loud' } }],
    ['a limit by key that is no number', familySettings, { customer: { atOnce: 'many' } }],
  ])('refuse %s', (_what, schema, value) => {
    expect(schema.safeParse(value).success).toBe(false);
  });

  test('leave alone what other programs have under "limits"', () => {
    const theirs = { max: 3, min: '1', list: null, upload: { bytes: 5 } };
    const limits = familySettings.parse({ ...theirs, customer: { atOnce: 2 } });
    expect(limits).toEqual({ upload: { bytes: 5 }, customer: { atOnce: 2 } });
    expect(familySettings.parse(5)).toEqual({});
  });

  test('are told as JSON Schemas', () => {
    expect(platformSchemas.queues).toMatchObject({
      type: 'object',
      additionalProperties: { additionalProperties: false },
    });
  });
});

test('a workflow takes no place of a limited queue: its steps would wait for ever', () => {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9, workflows: 'run' });
  tree.state.limitQueues(new Map([['default', 1]]));
  const work = { kind: 'handler', handler: 'workflow:flow', payload: null } as const;
  for (const n of [1, 2]) tree.submit(idOf(n), { work });
  tree.submit(idOf(3));
  tree.submit(idOf(4));
  expect(tree.plan(1)).toEqual({ w: [idOf(1), idOf(2), idOf(3)] });
  for (const n of [1, 2, 3]) tree.assign(idOf(n), 'w');
  tree.finish(idOf(3), 'w');
  expect(tree.plan(2)).toEqual({ w: [idOf(4)] });
});
