import { describe, expect, test } from '@jest/globals';
import type { TaskId, TaskSpec, UniqueRecord } from '@reeve/tasks';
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

/** Reads some batches of ten tasks, and returns the tasks that start meanwhile. `key` is the record of the debounce key. */
function readSome(tree: FakeTree, batches: number, key?: UniqueRecord): readonly TaskId[] {
  const started: TaskId[] = [];
  for (let batch = 0; batch < batches; batch += 1) {
    for (const task of tree.state.reads.takeUnread(10, Number.POSITIVE_INFINITY))
      tree.state.reads.learnTask(task, tree.recordsOf(task));
    for (const hash of tree.state.reads.takeUnreadKeys(10))
      tree.state.reads.learnKey(
        hash,
        key ? { kind: 'found', value: key, czxid: 1, ctime: 1, version: 0 } : { kind: 'missing' },
      );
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
    tree.state.reads.expectTaskBytes(bytes);
    expect(readSome(tree, 20)).toEqual(expected.map(idOf));
  });

  test('reads a task again that got no records', () => {
    const tree = inherit({ 1: {} });
    tree.worker('w');
    for (const task of tree.state.reads.takeUnread(10, Number.POSITIVE_INFINITY)) tree.state.reads.learnTask(task, {});
    expect(tree.state.statistics.counts.unread).toBe(BACKLOG);
    expect(readSome(tree, 1)).toEqual([idOf(1)]);
  });

  test('reports no_worker only once it has tried to read the live workers', () => {
    const tree = inherit();
    tree.created(tree.layout.worker('w'));
    readSome(tree, 1);
    const listReasons = () => tree.state.statistics.survey().flatMap(({ blocked }) => [...blocked.keys()]);
    expect(listReasons()).toEqual([]);
    expect(tree.state.workers.takeNewcomers()).toHaveLength(1);
    expect(listReasons()).toEqual([]);
    tree.state.workers.takeNewcomers();
    expect(listReasons()).toEqual(['no_worker']);
  });
});

describe('a new primary that has not read the running and retried tasks of other queues', () => {
  const DEBOUNCED = idOf(1_000);

  const RIVAL = idOf(250);
  const BACKOFF = { attempts: 1, workersLost: 0, notBefore: 0 };

  /** With `rival`, one of the running tasks has the debounce key. */
  function inheritRunning(rival?: TaskId): FakeTree {
    const tree = new FakeTree();
    tree.worker('busy', { queues: ['imports'] });
    for (let n = 1; n <= BACKLOG; n += 1) {
      tree.submit(idOf(n), idOf(n) === rival ? debounced('none') : { queue: 'imports' });
      tree.assign(idOf(n), 'busy');
      if (n % 2 === 1) tree.retry(idOf(n), 'busy', BACKOFF);
    }
    tree.takeOver();
    tree.worker('w');
    return tree;
  }

  describe.each<[string, (tree: FakeTree) => void]>([
    ['is new', () => {}],
    [
      'has failed once',
      (tree) => {
        tree.assign(DEBOUNCED, 'w');
        tree.retry(DEBOUNCED, 'w', BACKOFF);
      },
    ],
    [
      'was handed back',
      (tree) => {
        for (const task of tree.state.reads.takeUnread(10, 0)) tree.state.reads.learnTask(task, tree.recordsOf(task));
        for (const task of tree.state.reads.takeUnread(10, 0)) tree.state.reads.learnTask(task, tree.recordsOf(task));
        tree.assign(DEBOUNCED, 'w');
        tree.deleted(tree.layout.assignment('w', DEBOUNCED));
      },
    ],
  ])('and a debounced task that %s', (_, prepare) => {
    function submit(rival?: TaskId): FakeTree {
      const tree = inheritRunning(rival);
      tree.submit(DEBOUNCED, debounced('none'));
      prepare(tree);
      return tree;
    }

    test.each<[string, UniqueRecord]>([
      ['no predecessor', { taskId: DEBOUNCED, after: 'none' }],
      ['only the task itself', { taskId: DEBOUNCED, after: DEBOUNCED }],
      ['a predecessor that is gone', { taskId: DEBOUNCED, after: idOf(999) }],
    ])('starts it if its key names %s', (_, key) => {
      expect(readSome(submit(), 3, key)).toEqual([DEBOUNCED]);
    });

    test.each<[string, UniqueRecord, 'read' | 'unread']>([
      ['predecessor', { taskId: DEBOUNCED, after: RIVAL }, 'read'],
      ['predecessor', { taskId: DEBOUNCED, after: RIVAL }, 'unread'],
      ['holder', { taskId: RIVAL, after: 'none' }, 'read'],
    ])('starts it once the running %s of its key has finished (%#)', (_, key, spec) => {
      const tree = submit(RIVAL);
      expect(readSome(tree, 3, key)).toEqual([]);
      const uncounted = tree.state.reads.takeUncounted(1);
      expect(uncounted.map(({ taskId }) => taskId)).toEqual([RIVAL]);
      if (spec === 'read') for (const task of uncounted) tree.state.reads.learnQueue(task, tree.recordsOf(task));
      expect(readSome(tree, 1)).toEqual([]);
      tree.finish(RIVAL, 'busy');
      expect(readSome(tree, 1)).toEqual([DEBOUNCED]);
    });

    test.each<UniqueRecord>([{ taskId: DEBOUNCED }, { taskId: DEBOUNCED, after: 'unknown' }])(
      'holds it back until all are read if its key is %j',
      (key) => {
        const tree = submit();
        expect(readSome(tree, 3, key)).toEqual([]);
        tree.count();
        expect(readSome(tree, 1)).toEqual([DEBOUNCED]);
      },
    );
  });
});
