import { describe, expect, test } from '@jest/globals';
import { PendingTask, StandbyState } from '@reeve/scheduler';
import type { RetryRecord, TaskSpec } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ADOPTED_PER_PASS, LATER_ADOPTED_PER_PASS, NEWEST_ADOPTED } from '../src/standby/preloaded-records.ts';
import { SCANNED_PER_SLICE } from '../src/standby/standby-state.ts';
import { FakeTree, limits } from './fake-tree.ts';

const DAY = 86_400_000;
const SUSPENDED = { attempts: 1, workersLost: 1, workersStopped: 1, notBefore: DAY };
const APPROVAL: RetryRecord = { ...SUSPENDED, suspended: { signals: ['approve'] } };

/** Ends the term, and begins the next one after `meanwhile`. */
function reconnect(tree: FakeTree, meanwhile = () => {}): void {
  tree.cluster.ignore();
  const standby = new StandbyState(tree.cluster, tree.state.records);
  meanwhile();
  while (standby.scan());
  tree.takeOver(0, standby.preloaded);
}

function adopt({ state }: FakeTree): void {
  while (state.reads.adoptPreloaded());
}

const listUnread = ({ state }: FakeTree) =>
  state.reads.takeUnread(1_000, Number.POSITIVE_INFINITY).map(({ taskId }) => taskId);

function withApprovals(count: number): FakeTree {
  const tree = new FakeTree();
  for (let n = 1; n <= count; n += 1) {
    tree.submit(idOf(n));
    tree.retry(idOf(n), 'gone', APPROVAL);
  }
  tree.plan(0);
  return tree;
}

const signal = (tree: FakeTree, n: number) => tree.state.signalSent(tree.cluster.task(idOf(n)) as never, 'approve');

const specs: fc.Arbitrary<Partial<TaskSpec>> = fc.record(
  {
    queue: fc.constantFrom('default', 'other'),
    priority: fc.integer({ min: -2, max: 2 }),
    notBefore: fc.constantFrom(0, 500, 60_000, DAY),
    fairnessKey: fc.constantFrom('a', 'b'),
    keys: fc.constantFrom(['serial:a'], ['db:a'], ['serial:b', 'db:a']),
    keepOrder: fc.constant(true as const),
    explicit: fc.constant(['repeat']),
    startWithinMs: fc.constantFrom(100, DAY),
    deadlineMs: fc.constantFrom(100_000, 2 * DAY),
    pinnedTo: fc.constant('v1'),
    parent: fc.constant(idOf(0)),
    attached: fc.boolean(),
    tags: fc.constant({ a: 'b' }),
  },
  { requiredKeys: [] },
);
const retries = fc.constantFrom<RetryRecord | undefined>(
  undefined,
  undefined,
  {
    attempts: 1,
    workersLost: 0,
    notBefore: 60_000,
    log: 'output',
    lastError: { code: 'handler_failed', message: 'x' },
  },
  { attempts: 2, workersLost: 2, notBefore: 0, lastError: { code: 'worker_lost', message: 'x' } },
  { ...SUSPENDED, notBefore: 60_000, suspended: { until: 60_000 }, keeps: ['db:a'] },
  { ...SUSPENDED, suspended: { anyOf: [idOf(0)] } },
  APPROVAL,
);

/** Lets the term run for days, and returns all that it decides. */
function observe(tree: FakeTree): unknown[] {
  tree.worker('w', { slots: 3, queues: ['default', 'other'] });
  tree.state.limitKeys(new Map([['db', { atOnce: 1 }]]));
  const seen: unknown[] = [];
  for (const now of [0, 1_000, 60_000, 200_000, DAY, 3 * DAY]) {
    for (let round = 0; round < 5; round += 1) {
      const { decisions } = tree.state.plan(limits, now);
      const repairs = tree.state.takeRepairs(100).map(({ kind, view }) => `${kind} ${view.taskId}`);
      const census = tree.state.census.beginRound(now);
      for (const task of census.uncounted) tree.state.census.learn(census, task, {});
      const onceOff = decisions.map(({ taskId }) => tree.cluster.task(taskId)?.pending?.isOnceOff);
      seen.push({ now, decisions, onceOff, repairs: repairs.sort(), tallies: Object.fromEntries(census.tallies) });
      seen.push(tree.state.census.endRound(census).toSorted((a, b) => a.queue.localeCompare(b.queue)));
      for (const { taskId } of decisions) tree.assign(taskId, 'w');
      for (const { taskId } of decisions) tree.finish(taskId, 'w');
    }
  }
  return seen;
}

describe('the next term of a master', () => {
  test('reads nothing, and decides as one that has read every task', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(specs, retries), { maxLength: 12 }), fc.nat(2), (tasks, earlierTerms) => {
        const [kept, read] = [new FakeTree(), new FakeTree()];
        for (const tree of [kept, read]) {
          for (const [n, [spec, retry]] of tasks.entries()) {
            tree.submit(idOf(n), spec);
            if (retry !== undefined) tree.retry(idOf(n), 'gone', retry);
          }
          tree.read();
        }
        kept.plan(0);
        for (let term = 0; term < earlierTerms; term += 1) {
          reconnect(kept);
          // The second one ends before it has adopted anything.
          if (term === 0) adopt(kept);
        }
        reconnect(kept);
        adopt(kept);
        expect(listUnread(kept)).toEqual([]);
        expect(observe(kept)).toEqual(observe(read));
      }),
    );
  });

  test('first adopts a task that comes due, although many older ones wait for days', () => {
    const tree = new FakeTree();
    const soon = ADOPTED_PER_PASS + 1;
    for (let n = 1; n <= soon + NEWEST_ADOPTED + 1; n += 1)
      tree.submit(idOf(n), { notBefore: n === soon ? 20_000 : DAY });
    tree.plan(0);
    reconnect(tree);
    tree.worker('w');
    expect(tree.state.reads.adoptPreloaded()).toBe(true);
    expect(tree.state.statistics.counts.unread).toBe(soon + NEWEST_ADOPTED - LATER_ADOPTED_PER_PASS);
    expect(tree.plan(20_000)).toEqual({ w: [idOf(soon)] });
  });

  test.each([3, SCANNED_PER_SLICE + 1])(
    'of %i tasks, reads only those that were written while it missed events',
    (count) => {
      const tree = new FakeTree();
      for (let n = 1; n <= count; n += 1) tree.submit(idOf(n), { notBefore: DAY });
      tree.plan(0);
      reconnect(tree, () => {
        tree.specs.set(idOf(2), specOf({ notBefore: 0 }));
        tree.cluster.missedWrites([idOf(2), idOf(0)]);
      });
      adopt(tree);
      expect(tree.state.statistics.counts).toMatchObject({ unread: 1 });
      tree.worker('w');
      expect(tree.plan(1)).toEqual({ w: [idOf(2)] });
    },
  );

  test('reads a spec that was rewritten while its assignment was being written', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1));
    expect(tree.plan(0)).toEqual({ w: [idOf(1)] });
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.task(idOf(1)) });
    reconnect(tree);
    adopt(tree);
    expect(listUnread(tree)).toEqual([idOf(1)]);
  });

  test('reads the signals of a task that a signal has woken, or reaches before its adoption', () => {
    const tree = withApprovals(3);
    signal(tree, 1);
    reconnect(tree);
    signal(tree, 2);
    adopt(tree);
    expect(listUnread(tree).toSorted()).toEqual([idOf(1), idOf(2)]);
  });

  test('reads a retry record that is rewritten before or after the term ends, or before its adoption', () => {
    const tree = withApprovals(4);
    const rewrite = (n: number) => tree.cluster.apply({ type: 'data_changed', path: tree.layout.retry(idOf(n)) });
    rewrite(1);
    reconnect(tree, () => rewrite(2));
    rewrite(3);
    adopt(tree);
    expect(listUnread(tree).toSorted()).toEqual([1, 2, 3].map(idOf));
  });

  test('takes the due time of a rewritten retry record, also if it is earlier', () => {
    const tree = new FakeTree();
    tree.submit(idOf(1));
    tree.retry(idOf(1), 'gone', { attempts: 1, workersLost: 0, notBefore: DAY });
    tree.plan(0);
    tree.retries.set(idOf(1), { attempts: 1, workersLost: 0, notBefore: 0 });
    tree.cluster.apply({ type: 'data_changed', path: tree.layout.retry(idOf(1)) });
    reconnect(tree);
    adopt(tree);
    tree.worker('w');
    expect(tree.plan(1)).toEqual({ w: [idOf(1)] });
  });
});

test('a standby keeps the retry record of a suspended task, unless a signal for it is pending or arrives', () => {
  const tree = withApprovals(3);
  const standby = new StandbyState(tree.cluster);
  for (const view of standby.takeUnread(10)) {
    const task = new PendingTask(view.taskId);
    task.retryWritten();
    standby.learn(view, { ...tree.recordsOf(task), signals: [view.taskId === idOf(1) ? 'approve' : 'other'] });
  }
  standby.signalSent(tree.cluster.task(idOf(2)) as never);
  tree.takeOver(0, standby.preloaded);
  adopt(tree);
  expect(listUnread(tree).toSorted()).toEqual([idOf(1), idOf(2)]);
});
