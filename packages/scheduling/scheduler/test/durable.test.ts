import { describe, expect, test } from '@jest/globals';
import type { PendingTask } from '@reeve/scheduler';
import type { RetryRecord, TaskId, TaskSpec, WakeConditions } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree, limits } from './fake-tree.ts';

const [parent, first, second] = [idOf(1), idOf(2), idOf(3)];
const FAR = 1_000_000;

/** A tree in which `parent` runs on a worker, and its two children wait in a queue without workers. */
function startParent(): FakeTree {
  const tree = new FakeTree();
  tree.worker('w', { slots: 9 });
  tree.submit(parent);
  tree.plan(0);
  tree.assign(parent, 'w');
  tree.created(tree.layout.stepsOf(parent));
  for (const child of [first, second]) tree.submit(child, { queue: 'other', parent, attached: true });
  tree.read();
  return tree;
}

function suspend(tree: FakeTree, suspended: WakeConditions): void {
  tree.retry(parent, 'w', { attempts: 1, workersLost: 1, notBefore: suspended.until ?? FAR, suspended });
}

const signal = (tree: FakeTree, name: string) => tree.created(`${tree.layout.signalsOf(parent)}/${name}~1`);
const finish = (tree: FakeTree, taskId: TaskId) => tree.created(tree.layout.status(taskId));
const WOKEN = { w: [parent] };

test.each<[string, WakeConditions, (tree: FakeTree) => void, number]>([
  ['the end of its sleep', { until: 5_500 }, () => {}, 5_500],
  ['its signal', { signals: ['approve'] }, (tree) => signal(tree, 'approve'), 5_000],
  ['the end of its child', { anyOf: [first] }, (tree) => finish(tree, first), 5_000],
])('survey() counts a task as delayed until %s, and its wait from then', (_, conditions, wake, readySince) => {
  const tree = startParent();
  suspend(tree, conditions);
  tree.worker('w', { phase: 'draining' });
  const survey = () => tree.state.statistics.survey().find(({ queue }) => queue === 'default');
  tree.plan(5_000);
  expect(survey()).toMatchObject({ ready: 0, delayed: 1 });
  wake(tree);
  tree.plan(6_000);
  expect(survey()).toMatchObject({ ready: 1, delayed: 0, readySince });
});

test.each([
  ['encryption_key_missing', { awaitedKeyId: 'a' }],
  ['encryption_required', {}],
] as const)('survey() counts a task that is handed back with %s', (code, key) => {
  const tree = startParent();
  tree.retry(parent, 'w', { attempts: 0, workersLost: 0, notBefore: FAR, awaitsKeySince: 1, ...key });
  tree.read();
  const survey = tree.state.statistics.survey().find(({ queue }) => queue === 'default');
  expect([...(survey?.blocked ?? [])]).toEqual([[code, 1]]);
});

describe('a task that is handed back for a changed() call', () => {
  const countBlocked = (tree: FakeTree) =>
    tree.state.statistics
      .survey()
      .find(({ queue }) => queue === 'default')
      ?.blocked.get('change_not_deployed') ?? 0;
  const handBack = () => {
    const tree = startParent();
    suspend(tree, { until: 500, missingChange: 'tax' });
    tree.read();
    return tree;
  };

  test('counts as blocked in its backoff and on the next worker, until that has kept it for ten seconds', () => {
    const tree = handBack();
    const { census } = tree.state;
    expect(census.listMissingChanges()).toEqual([{ queue: 'default', change: 'tax', tasks: 1 }]);
    expect(tree.plan(500)).toEqual(WOKEN);
    tree.assign(parent, 'w');
    census.beginRound(600);
    expect([countBlocked(tree), census.outdatedAt]).toEqual([1, 10_600]);
    census.beginRound(10_600);
    expect([countBlocked(tree), census.outdatedAt]).toEqual([0, undefined]);
  });

  test.each<[string, (tree: FakeTree) => void]>([
    ['sleeps again', (tree) => suspend(tree, { until: 900 })],
    ['finishes', (tree) => tree.finish(parent, 'w')],
  ])('stops counting when it %s', (_, next) => {
    const tree = handBack();
    tree.plan(500);
    tree.assign(parent, 'w');
    next(tree);
    tree.read();
    expect(countBlocked(tree)).toBe(0);
  });

  test('is counted by a new primary', () => {
    const tree = handBack();
    tree.takeOver();
    tree.read();
    expect(countBlocked(tree)).toBe(1);
  });
});

describe('a suspended task', () => {
  test('is neither backlog nor demand, and counts towards the namespace bound', () => {
    const tree = startParent();
    suspend(tree, { until: 500 });
    expect(tree.plan(499)).toEqual({});
    expect(tree.state.statistics.queues.find(({ queue }) => queue === 'default')).toMatchObject({
      ready: 0,
      delayed: 0,
    });
    expect(tree.state.statistics.readyWhere(({ queue }) => queue === 'default')).toBe(0);
    expect([tree.state.statistics.unfinished, tree.state.dueAt]).toEqual([3, 500]);
    expect(tree.plan(500)).toEqual(WOKEN);
  });

  test('wakes only for a signal that it lists, and its next sleep does not inherit the timeout', () => {
    const tree = startParent();
    suspend(tree, { signals: ['approve'] });
    tree.read();
    signal(tree, 'other');
    expect(tree.plan(1)).toEqual({});
    signal(tree, 'approve');
    expect(tree.plan(2)).toEqual(WOKEN);
    tree.assign(parent, 'w');
    suspend(tree, { until: 50 });
    expect(tree.plan(49)).toEqual({});
    expect(tree.plan(50)).toEqual(WOKEN);
  });

  test('wakes for a task although another that waited for it has timed out', () => {
    const tree = startParent();
    const other = idOf(4);
    tree.submit(other);
    tree.plan(0);
    tree.assign(other, 'w');
    tree.retry(other, 'w', { attempts: 1, workersLost: 1, notBefore: 5, suspended: { anyOf: [first], until: 5 } });
    suspend(tree, { anyOf: [first] });
    expect(tree.plan(4)).toEqual({});
    expect(tree.plan(5)).toEqual({ w: [other] });
    finish(tree, first);
    expect(tree.plan(6)).toEqual(WOKEN);
  });

  test('is read again if a signal arrives during the read', () => {
    const tree = startParent();
    suspend(tree, { signals: ['approve'] });
    const read = () => tree.state.reads.takeUnread(1, Number.POSITIVE_INFINITY)[0] as PendingTask;
    const task = read();
    const stale = { ...tree.recordsOf(task), signals: [] };
    signal(tree, 'approve');
    tree.state.reads.learnTask(task, stale);
    tree.state.reads.learnTask(read(), { ...tree.recordsOf(task), signals: ['approve'] });
    expect(tree.plan(1)).toEqual(WOKEN);
  });

  test.each([
    [first, second],
    [second, first],
  ])('wakes for allOf only after the last child (%#)', (early, late) => {
    const tree = startParent();
    suspend(tree, { allOf: [first, second] });
    tree.read();
    finish(tree, early);
    expect(tree.plan(1)).toEqual({});
    finish(tree, late);
    expect(tree.plan(2)).toEqual(WOKEN);
  });

  test.each<[string, (tree: FakeTree) => void]>([
    ['a child has finished', (tree) => finish(tree, second)],
    ['a child was deleted', (tree) => tree.deleted(tree.layout.task(second))],
    ['it is cancelled', (tree) => tree.created(tree.layout.cancel(parent))],
  ])('wakes when %s, before or after its record is read', (_, happen) => {
    for (const isRead of [false, true]) {
      const tree = startParent();
      suspend(tree, { anyOf: [first, second] });
      if (isRead) expect(tree.plan(1)).toEqual({});
      happen(tree);
      expect(tree.plan(2)).toEqual(WOKEN);
    }
  });

  test('is ended by the primary if its cancellation is forced', () => {
    const tree = startParent();
    suspend(tree, {});
    tree.created(tree.layout.cancel(parent));
    expect(tree.state.takeRepairs(9)).toEqual([]);
    tree.state.learnForced(parent);
    expect(tree.plan(1)).toEqual({});
    expect(tree.state.takeRepairs(9)).toMatchObject([{ kind: 'end_waiting' }]);
  });
});

test.each([false, true])('a cancelled task cleans up without waiting for its backoff (read: %s)', (isRead) => {
  const tree = startParent();
  tree.retry(parent, 'w', { attempts: 1, workersLost: 0, notBefore: FAR });
  if (isRead) expect(tree.plan(1)).toEqual({});
  tree.created(tree.layout.cancel(parent));
  expect(tree.plan(2)).toEqual(WOKEN);
});

test('a cancelled parent is checked again for each late child, except a detached one', () => {
  const tree = startParent();
  const { cancellations } = tree.state;
  expect(cancellations.takeUnchecked(9)).toEqual([]);
  tree.created(tree.layout.cancel(parent));
  expect(cancellations.takeUnchecked(9)).toEqual([parent]);
  finish(tree, first);
  tree.submit(idOf(4), { parent, attached: false });
  tree.read();
  expect(cancellations.takeUnchecked(9)).toEqual([]);
  tree.submit(idOf(5), { parent });
  tree.read();
  expect(cancellations.takeUnchecked(9)).toEqual([parent]);
  expect(cancellations.listReached(parent, {})).toEqual([second]);
  expect(cancellations.listReached(parent, { cascade: true })).toEqual([second, idOf(5)]);
});

describe('a cascade', () => {
  test('spares the clean-up step of a workflow, unless it is forced', () => {
    const tree = startParent();
    tree.submit(idOf(4), { parent, attached: false, cleanUp: true });
    tree.read();
    const { cancellations } = tree.state;
    expect(cancellations.listReached(parent, { cascade: true })).toEqual([first, second]);
    expect(cancellations.listReached(parent, { force: true })).toEqual([first, second, idOf(4)]);
  });

  test('passes through a finished child, unless that was retried later', () => {
    const tree = startParent();
    const { cancellations } = tree.state;
    tree.submit(idOf(4), { parent: first });
    tree.read();
    for (const child of [first, second]) finish(tree, child);
    expect([first, second].map((id) => cancellations.needsLink(id))).toEqual([true, false]);
    cancellations.learnLink({ taskId: first, parent, retriedZxid: 7 });
    expect(cancellations.listReached(parent, {})).toEqual([]);
    expect([6, 8].map((zxid) => cancellations.listReached(parent, { cascade: true }, zxid))).toEqual([[], [idOf(4)]]);

    tree.created(tree.layout.cancel(parent));
    cancellations.takeUnchecked(9);
    tree.submit(idOf(5), { parent: first });
    tree.read();
    expect(cancellations.takeUnchecked(9)).toContain(parent);

    for (const n of [4, 5]) finish(tree, idOf(n));
    expect(cancellations.listAncestors(first)).toEqual([]);
  });

  test('continues with the stored ancestors above a parent that was deleted before this term', () => {
    const tree = startParent();
    const { cancellations } = tree.state;
    tree.submit(idOf(4), { parent: idOf(5), ancestors: [idOf(6), parent] });
    tree.read();
    expect(cancellations.listReached(parent, { cascade: true })).toEqual([first, second, idOf(4)]);
    expect(cancellations.listReached(parent, {})).toEqual([first, second]);
    expect(cancellations.listAncestors(idOf(4))).toEqual([idOf(5)]);
  });

  test('reads a bounded number of the finished ancestors of a task', () => {
    const tree = new FakeTree();
    for (let n = 1; n <= 20; n += 1) tree.submit(idOf(n), { parent: idOf(n + 1) });
    for (let n = 2; n <= 20; n += 1) finish(tree, idOf(n));
    tree.read();
    const { cancellations } = tree.state;
    for (let n = 2; n <= 20; n += 1) cancellations.learnLink({ taskId: idOf(n), parent: idOf(n + 1), retriedZxid: 0 });
    expect([10, 11].map((n) => cancellations.listReached(idOf(n), { cascade: true }))).toEqual([[idOf(1)], []]);
  });
});

describe('a due child', () => {
  const grandchild = idOf(4);
  const serve = (tree: FakeTree) => tree.worker('o', { slots: 9, queues: ['other'] });
  const check = ({ state: { cancellations } }: FakeTree, ...cancelled: TaskId[]) => {
    cancellations.takeUnchecked(9);
    return () => cancellations.endCheck(new Set(cancelled));
  };

  test('waits until the cancellation of its parent is passed on, and starts if it is spared', () => {
    const tree = startParent();
    tree.created(tree.layout.cancel(parent));
    serve(tree);
    expect(tree.plan(1)).toEqual({});
    const end = check(tree, parent);
    expect(tree.plan(2)).toEqual({});
    tree.created(tree.layout.cancel(first));
    end();
    expect(tree.plan(3)).toEqual({ o: [second] });
  });

  test('does not lose its turn when its parent finishes without a cancellation', () => {
    const tree = startParent();
    tree.finish(parent, 'w');
    serve(tree);
    expect(tree.plan(1)).toEqual({ o: [first, second] });
  });

  test('waits for a new primary to read the status of its parent, but only once', () => {
    const tree = startParent();
    tree.finish(parent, 'w');
    tree.takeOver();
    serve(tree);
    expect(tree.plan(1)).toEqual({});
    check(tree)();
    tree.submit(idOf(5), { queue: 'other', parent });
    expect(tree.plan(2)).toEqual({ o: [first, second, idOf(5)] });
  });

  test('waits for the cancellation of a grandparent, also while its parent is unread', () => {
    const tree = startParent();
    finish(tree, second);
    tree.assign(first, 'w');
    tree.submit(grandchild, { queue: 'other', parent: first });
    tree.created(tree.layout.cancel(parent));
    tree.takeOver();
    serve(tree);
    expect(tree.plan(1)).toEqual({});
    tree.count();
    expect(tree.plan(2)).toEqual({});
    const end = check(tree, parent);
    tree.created(tree.layout.cancel(first));
    end();
    expect(tree.plan(3)).toEqual({});
    check(tree, first)();
    expect(tree.plan(4)).toEqual({ o: [grandchild] });
  });

  test('waits while its parent is past its deadline', () => {
    const tree = new FakeTree();
    tree.submit(parent, { submittedAt: 0, notBefore: 0, deadlineMs: 10 });
    tree.submit(first, { queue: 'other', parent, attached: true });
    serve(tree);
    expect(tree.plan(FAR)).toEqual({});
  });

  test('starts although its parent was assigned without being read', () => {
    const tree = new FakeTree();
    serve(tree);
    tree.submit(parent);
    tree.assign(parent, 'o');
    tree.submit(first, { queue: 'other', parent });
    tree.count();
    expect(tree.plan(1)).toEqual({ o: [first] });
  });
});

test('a journal stays with its finished task, and is removed once the task is gone', () => {
  const tree = startParent();
  tree.finish(parent, 'w');
  expect(tree.state.takeRepairs(9)).toEqual([]);
  tree.deleted(tree.layout.task(parent));
  tree.deleted(tree.layout.status(parent));
  expect(tree.state.takeRepairs(9)).toMatchObject([{ kind: 'tidy', view: { taskId: parent } }]);
});

describe('the keys that a waiting task keeps', () => {
  const SERIAL = 'serial:account';
  const CUSTOMER = 'customer:42';
  const LIMITS = new Map([['customer', { atOnce: 1 }]]);
  const WORKFLOW = { kind: 'handler', handler: 'workflow:flow', payload: { workflow: {} } } as const;
  const asleep = (keeps: readonly string[]) => ({
    attempts: 1,
    workersLost: 1,
    notBefore: 500,
    suspended: { until: 500 },
    keeps,
  });

  /** Runs `parent`, behind which `first` waits for the serial key and `second` for the customer key. */
  function startHolder(different: Partial<TaskSpec> = {}): FakeTree {
    const tree = new FakeTree();
    tree.worker('w', { slots: 9, workflows: 'run' });
    tree.state.limitKeys(LIMITS);
    tree.submit(parent, { keys: [SERIAL, CUSTOMER], ...different });
    tree.submit(first, { keys: [SERIAL] });
    tree.submit(second, { keys: [CUSTOMER] });
    expect(tree.plan(0)).toEqual(WOKEN);
    tree.assign(parent, 'w');
    return tree;
  }

  test('block other tasks, and the task waits for its other keys when it resumes', () => {
    const tree = startHolder();
    tree.retry(parent, 'w', asleep([SERIAL]));
    expect(tree.plan(0)).toEqual({ w: [second] });
    tree.assign(second, 'w');
    expect(tree.plan(500)).toEqual({});
    tree.finish(second, 'w');
    expect(tree.plan(500)).toEqual(WOKEN);
    tree.assign(parent, 'w');
    tree.finish(parent, 'w');
    expect(tree.plan(500)).toEqual({ w: [first] });
  });

  test('are held until the retry record is read, and released if it names none', () => {
    const tree = startHolder({ work: WORKFLOW });
    tree.retry(parent, 'w', { attempts: 1, workersLost: 0, notBefore: FAR });
    expect(tree.state.plan(limits, 0).decisions).toEqual([]);
    expect(tree.plan(0).w?.toSorted()).toEqual([first, second]);
  });

  test('are held by a new primary that reads the other tasks first', () => {
    const tree = startHolder({ work: WORKFLOW });
    tree.retry(parent, 'w', asleep([SERIAL, CUSTOMER]));
    const state = tree.takeOver();
    tree.worker('w', { slots: 9, workflows: 'run' });
    state.limitKeys(LIMITS);
    const unread = state.reads.takeUnread(10, Number.POSITIVE_INFINITY);
    for (const task of unread.toSorted((a, b) => b.time - a.time)) {
      state.reads.learnTask(task, tree.recordsOf(task));
      expect(state.plan(limits, 0).decisions).toEqual([]);
    }
    expect(tree.plan(500)).toEqual(WOKEN);
  });

  test('do not count towards the limit of the queue', () => {
    const tree = startHolder();
    tree.state.limitQueues(new Map([['default', 1]]));
    tree.retry(parent, 'w', asleep([SERIAL]));
    expect(tree.plan(0)).toEqual({ w: [second] });
  });

  test('are released when the task is cancelled while it waits', () => {
    const tree = startHolder({ work: WORKFLOW });
    tree.retry(parent, 'w', asleep([SERIAL, CUSTOMER]));
    expect(tree.plan(0)).toEqual({});
    finish(tree, parent);
    expect(tree.plan(0).w?.toSorted()).toEqual([first, second]);
  });
});

describe('a task that is cleaning up', () => {
  const WAITS = [
    ['suspension', { suspended: { until: 500 } }],
    ['deferral', { deferrals: 1 }],
  ] as const;

  function startCleanUp(fields: Partial<RetryRecord>): FakeTree {
    const tree = startParent();
    tree.created(tree.layout.cancel(parent));
    tree.retry(parent, 'w', { attempts: 1, workersLost: 1, notBefore: 500, cleaningUp: true, ...fields });
    return tree;
  }

  test.each(WAITS)('waits for the end of its %s', (_, fields) => {
    const tree = startCleanUp(fields);
    expect(tree.plan(0)).toEqual({});
    tree.state.lock([parent]);
    tree.state.unlock([parent]);
    expect(tree.plan(499)).toEqual({});
    expect(tree.plan(500)).toEqual(WOKEN);
  });

  test.each(WAITS)('is ended by force during its %s', (_, fields) => {
    const tree = startCleanUp(fields);
    tree.plan(0);
    tree.state.learnForced(parent);
    expect(tree.state.takeRepairs(10)).toMatchObject([{ kind: 'end_waiting' }]);
    expect(tree.plan(500)).toEqual({});
  });
});

test('listAncestors() ends with the first finished ancestor', () => {
  const tree = startParent();
  const grandchild = idOf(4);
  tree.submit(grandchild, { queue: 'other', parent: first, attached: true });
  tree.read();
  expect(tree.state.cancellations.listAncestors(grandchild)).toEqual([first, parent]);
  finish(tree, first);
  expect(tree.state.cancellations.listAncestors(grandchild)).toEqual([first]);
});
