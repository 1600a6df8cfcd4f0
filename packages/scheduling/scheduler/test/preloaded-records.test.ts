import { describe, expect, test } from '@jest/globals';
import { PendingTask, StandbyState, type TaskView } from '@reeve/scheduler';
import { type TaskSpec, toRequirements } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ADOPTED_PER_PASS, NEWEST_ADOPTED } from '../src/standby/preloaded-records.ts';
import { SpecTrimmer } from '../src/standby/spec-trimmer.ts';
import { FakeTree, limits } from './fake-tree.ts';

function learn(tree: FakeTree, standby: StandbyState, views: readonly TaskView[]): void {
  for (const view of views) standby.learn(view, tree.recordsOf(new PendingTask(view.taskId)));
}

/** Starts a term on a standby that has read every waiting task. */
function failOver(tree: FakeTree): void {
  const standby = new StandbyState(tree.cluster);
  while (standby.scan());
  learn(tree, standby, standby.takeUnread(Number.POSITIVE_INFINITY));
  tree.takeOver(0, standby.preloaded);
  tree.worker('w', { slots: 10 });
}

function move(tree: FakeTree, n: number, different: Partial<TaskSpec>): void {
  tree.specs.set(idOf(n), specOf(different));
  tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(n)) });
}

describe('a standby', () => {
  test('reads only the tasks that have waited between two ticks', () => {
    const tree = new FakeTree();
    const standby = new StandbyState(tree.cluster);
    for (const n of [1, 2]) tree.submit(idOf(n));
    standby.tick();
    expect(standby.takeUnread(10)).toEqual([]);
    tree.assign(idOf(1), 'w');
    standby.tick();
    expect(standby.takeUnread(10).map(({ taskId }) => taskId)).toEqual([idOf(2)]);
  });

  test('reads the tasks that already wait in pages, newest first, and no running or cancelled one', () => {
    const tree = new FakeTree();
    for (const n of [1, 2, 3, 4, 5]) tree.submit(idOf(n));
    tree.assign(idOf(4), 'w');
    tree.created(tree.layout.cancel(idOf(5)));
    const standby = new StandbyState(tree.cluster);
    for (const page of [[3, 2], [1], []]) {
      const views = standby.takeUnread(2);
      expect(views.map(({ taskId }) => taskId)).toEqual(page.map(idOf));
      learn(tree, standby, views);
    }
  });

  test('counts the changes since its last tick', () => {
    const tree = new FakeTree();
    const standby = new StandbyState(tree.cluster);
    for (const n of [1, 2]) tree.submit(idOf(n));
    expect([standby.tick(), standby.tick()]).toEqual([2, 0]);
  });

  test('discards a spec that is rewritten during or after its read, and reads it again', () => {
    const tree = new FakeTree();
    for (const n of [1, 2]) tree.submit(idOf(n));
    const standby = new StandbyState(tree.cluster);
    const views = standby.takeUnread(10);
    move(tree, 1, { queue: 'other' });
    standby.tick();
    standby.tick();
    learn(tree, standby, views);
    move(tree, 2, { queue: 'other' });
    expect(standby.preloaded.count).toBe(0);
    expect(standby.takeUnread(10).map(({ taskId }) => taskId)).toEqual([idOf(1)]);
  });

  test('keeps one spec for tasks that differ only in what scheduling ignores', () => {
    const trimmer = new SpecTrimmer();
    const [first, second] = [1, 2].map((n) => {
      const work = { kind: 'handler', handler: 'echo', payload: n } as const;
      return trimmer.trim({ value: specOf({ work, submittedAt: n, tags: { n: `${n}` } }), czxid: n });
    });
    expect(first).toBe(second);
  });
});

describe('a primary with preloaded specs', () => {
  test('assigns the oldest task and a new serial task before it has adopted the backlog, without a read', () => {
    const tree = new FakeTree();
    const last = NEWEST_ADOPTED + ADOPTED_PER_PASS + 5;
    tree.submit(idOf(last), { keys: ['serial:a'] });
    for (let n = 1; n < last; n += 1) tree.submit(idOf(n), { queue: n === 1 ? 'default' : 'night' });
    failOver(tree);
    expect(tree.state.reads.adoptPreloaded()).toBe(true);
    expect(tree.state.plan(limits, 10).decisions.map(({ taskId }) => taskId)).toEqual([1, last].map(idOf));
    expect(tree.state.statistics.counts.unread).toBe(5);
    expect(tree.state.reads.adoptPreloaded()).toBe(false);
    expect(tree.state.statistics.counts).toMatchObject({ unread: 0, ready: last - 2 });
  });

  test('starts a serial task that it has not adopted before a new one with the same key', () => {
    const tree = new FakeTree();
    for (const n of [2, 1]) tree.submit(idOf(n), { keys: ['serial:a'] });
    failOver(tree);
    tree.submit(idOf(3), { keys: ['serial:a'] });
    expect(tree.plan(10)).toEqual({ w: [idOf(2)] });
  });

  test('respects the keys that a waiting workflow keeps, and holds back no other key', () => {
    const tree = new FakeTree();
    const work = { kind: 'handler', handler: 'workflow:w', payload: { workflow: {} } } as const;
    for (const [n, key] of ['db:a', 'db:c'].entries()) {
      tree.submit(idOf(n), { work, keys: [key] });
      tree.retry(idOf(n), 'gone', { attempts: 1, workersLost: 0, notBefore: 1_000, keeps: [key] });
    }
    failOver(tree);
    tree.state.limitKeys(new Map([['db', { atOnce: 1 }]]));
    tree.submit(idOf(2), { keys: ['db:a'] });
    tree.submit(idOf(3), { keys: ['db:b'] });
    expect(tree.plan(10)).toEqual({ w: [idOf(3)] });
    expect(tree.cluster.task(idOf(0))?.pending?.requirements).toEqual(toRequirements(specOf({ work })));
  });

  test('follows a move and a deletion of tasks that it has not adopted', () => {
    const tree = new FakeTree();
    tree.submit(idOf(1), { queue: 'night' });
    for (const n of [2, 3]) tree.submit(idOf(n));
    failOver(tree);
    expect([tree.state.statistics.unfinished, tree.state.statistics.counts.unread]).toEqual([3, 3]);
    move(tree, 1, {});
    move(tree, 2, { queue: 'night' });
    tree.deleted(tree.layout.task(idOf(3)));
    tree.state.reads.adoptPreloaded();
    expect(tree.plan(10)).toEqual({ w: [idOf(1)] });
  });
});

test('a primary without preloaded specs reads the newest task early', () => {
  const tree = new FakeTree();
  for (let n = 1; n <= 16_000; n += 1) tree.submit(idOf(n));
  const read = Array.from({ length: 16 }, () => tree.state.reads.takeUnread(500, Number.POSITIVE_INFINITY)).flat();
  expect(read[0]?.taskId).toBe(idOf(1));
  expect(read.some(({ taskId }) => taskId === idOf(16_000))).toBe(true);
});
