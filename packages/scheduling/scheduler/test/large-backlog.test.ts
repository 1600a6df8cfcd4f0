import { describe, expect, test } from '@jest/globals';
import type { TaskId, TaskSpec } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

const BACKLOG = 500;

function debounced(after?: TaskId | 'none'): Partial<TaskSpec> {
  return { keys: ['serial:debounce/a'], unique: { key: 'a', hash: 'a', debounceMs: 1, ...(after && { after }) } };
}

/** A new primary that has read none of its tasks. `extra` replaces the specs of some. */
function inherit(extra: Readonly<Record<number, Partial<TaskSpec>>> = {}): FakeTree {
  const tree = new FakeTree();
  for (let n = 1; n <= BACKLOG; n += 1) tree.submit(idOf(n), extra[n] ?? { queue: 'imports' });
  tree.takeOver();
  return tree;
}

/** Reads some batches of ten tasks, and returns the tasks that start meanwhile. */
function readSome(tree: FakeTree, batches: number): readonly TaskId[] {
  const started: TaskId[] = [];
  for (let batch = 0; batch < batches; batch += 1) {
    for (const task of tree.state.takeUnread(10, Number.POSITIVE_INFINITY))
      tree.state.learnTask(task, tree.recordsOf(task));
    for (const { taskId } of tree.state.plan(limits, 10).decisions) {
      started.push(taskId);
      tree.assign(taskId, 'w');
      tree.finish(taskId, 'w');
    }
  }
  return started;
}

describe('a new primary with an unread backlog', () => {
  test.each([
    ['starts a debounced task that has no predecessor', 'none', [1_000]],
    ['reads the predecessor of a debounced task out of turn, and starts it first', idOf(250), [250, 1_000]],
    ['holds back a debounced task whose predecessors are unknown', undefined, []],
  ] as const)('%s', (_, after, expected) => {
    const tree = inherit(after === 'none' ? {} : { 250: debounced('none') });
    tree.worker('w');
    tree.submit(idOf(1_000), debounced(after));
    expect(readSome(tree, 6)).toEqual(expected.map(idOf));
  });

  test.each([
    [200, []],
    [200_000, [BACKLOG]],
  ])('with tasks of %d bytes, starts the newest ones %j early', (bytes, expected) => {
    const tree = inherit({ [BACKLOG]: {} });
    tree.worker('w');
    tree.state.expectTaskBytes(bytes);
    expect(readSome(tree, 20)).toEqual(expected.map(idOf));
  });

  test('reads a task again that got no records', () => {
    const tree = inherit({ 1: {} });
    tree.worker('w');
    for (const task of tree.state.takeUnread(10, Number.POSITIVE_INFINITY)) tree.state.learnTask(task, {});
    expect(tree.state.counts.unread).toBe(BACKLOG);
    expect(readSome(tree, 1)).toEqual([idOf(1)]);
  });

  test('reports no_worker only once it has tried to read the live workers', () => {
    const tree = inherit();
    tree.created(tree.layout.worker('w'));
    readSome(tree, 1);
    const listReasons = () => tree.state.survey().flatMap(({ blocked }) => [...blocked.keys()]);
    expect(listReasons()).toEqual([]);
    expect(tree.state.takeNewcomers()).toHaveLength(1);
    expect(listReasons()).toEqual([]);
    tree.state.takeNewcomers();
    expect(listReasons()).toEqual(['no_worker']);
  });
});

describe('a new primary that has not read the running and retried tasks of other queues', () => {
  const DEBOUNCED = idOf(1_000);

  /** Task 250 is a running task with the debounce key. */
  function inheritRunning(): FakeTree {
    const tree = new FakeTree();
    tree.worker('busy', { queues: ['imports'] });
    for (let n = 1; n <= BACKLOG; n += 1) {
      tree.submit(idOf(n), n === 250 ? debounced('none') : { queue: 'imports' });
      tree.assign(idOf(n), 'busy');
      if (n % 2 === 1) tree.retry(idOf(n), 'busy', { attempts: 1, workersLost: 0, notBefore: 0 });
    }
    tree.takeOver();
    tree.worker('w');
    return tree;
  }

  test('starts a debounced task that has no predecessor', () => {
    const tree = inheritRunning();
    tree.submit(DEBOUNCED, { ...debounced('none'), keys: ['serial:debounce/b'] });
    expect(readSome(tree, 2)).toEqual([DEBOUNCED]);
  });

  test.each([['after it was read'], ['before it is read']])(
    'starts a debounced task once its running predecessor finishes, %s',
    (when) => {
      const tree = inheritRunning();
      tree.submit(DEBOUNCED, debounced(idOf(250)));
      expect(readSome(tree, 2)).toEqual([]);
      const uncounted = tree.state.takeUncounted(1);
      expect(uncounted.map(({ taskId }) => taskId)).toEqual([idOf(250)]);
      if (when === 'after it was read') for (const task of uncounted) tree.state.learnQueue(task, tree.recordsOf(task));
      expect(readSome(tree, 1)).toEqual([]);
      tree.finish(idOf(250), 'busy');
      expect(readSome(tree, 1)).toEqual([DEBOUNCED]);
    },
  );

  test('holds back a debounced task that was retried by hand, because a newer task may be running', () => {
    const tree = inheritRunning();
    tree.submit(DEBOUNCED, debounced('none'));
    for (let batch = 0; batch < 2; batch += 1) {
      for (const task of tree.state.takeUnread(10, Number.POSITIVE_INFINITY)) {
        const { spec, ...records } = tree.recordsOf(task);
        tree.state.learnTask(task, { ...records, ...(spec && { spec: { ...spec, version: 1 } }) });
      }
    }
    expect(tree.cluster.task(DEBOUNCED)?.pending?.requirements).toBeDefined();
    expect(readSome(tree, 1)).toEqual([]);
  });
});
