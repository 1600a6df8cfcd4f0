import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Retention, TaskView } from '@reeve/scheduler';
import type { RecordResult, TaskId, TaskStatus } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const DAY = 86_400_000;
const MINUTE = 60_000;
const retention: Retention = {
  retainFinishedMs: DAY,
  retainFinishedMax: 3,
  retainFinishedBytes: 1_000,
  retainFailedMs: 30 * DAY,
  // Enough for 14 tasks.
  retainFamilyBytes: 10_000,
};

type Outcome = TaskStatus['outcome'];

/** The tasks' statuses. By default a task succeeded at time 0. */
let ends: Map<
  string,
  { readonly outcome?: Outcome; readonly at?: number; readonly parent?: TaskId; readonly isResumable?: boolean }
>;
let tree: FakeTree;

beforeEach(() => {
  ends = new Map();
  tree = new FakeTree();
  tree.worker('w');
});

/** Finishes the tasks that were submitted at `from`, …, `to`. */
function finish(from: number, to: number): void {
  for (let n = from; n <= to; n += 1) {
    tree.submit(idOf(n));
    tree.assign(idOf(n), 'w');
    tree.finish(idOf(n), 'w');
  }
}

function drop(taskId: TaskId): void {
  tree.deleted(tree.layout.task(taskId));
  tree.deleted(tree.layout.status(taskId));
}

function statusOf({ taskId }: TaskView): RecordResult<TaskStatus> {
  const { outcome = 'succeeded', at = 0, parent } = ends.get(taskId) ?? {};
  const value = { outcome, attempts: 1, finishedAt: at, ...(parent && { parent }) };
  return { kind: 'found', value, ctime: at, czxid: 1, version: 0 };
}

/** Runs the janitor's steps until idle. Returns the timestamps in the ids of the deleted tasks. */
function sweep(now: number, bytesOf: (taskId: string) => number = () => 1): readonly number[] {
  const { finishedTasks } = tree.state;
  for (const task of finishedTasks.takeUnmeasured()) finishedTasks.learnBytes(task, bytesOf(task.view.taskId));
  const deleted: number[] = [];
  for (let taken = finishedTasks.take(now, retention, 2); taken.length > 0;) {
    const ancestors = taken.flatMap(({ view }) => finishedTasks.listFinishedAncestors(statusOf(view)));
    const parents = new Map(
      ancestors.map((view) => [
        view.taskId,
        { isResumable: ends.get(view.taskId)?.isResumable === true, status: statusOf(view) },
      ]),
    );
    for (const task of taken) {
      if (finishedTasks.settle(task, statusOf(task.view), { now, parents, retention }) === 'keep') continue;
      deleted.push(Number.parseInt(task.view.taskId.replaceAll('-', '').slice(0, 12), 16));
      drop(task.view.taskId);
    }
    taken = finishedTasks.take(now, retention, 2);
  }
  return deleted;
}

describe('finished tasks', () => {
  test('are retained for the retention time', () => {
    finish(1, 2);
    expect(sweep(DAY)).toEqual([]);
    expect(sweep(DAY + MINUTE)).toEqual([1, 2]);
    expect(tree.state.finishedTasks.count).toBe(0);
  });

  test('are deleted early above the count limit, oldest first', () => {
    finish(1, 5);
    expect(sweep(10)).toEqual([1, 2]);
    expect(tree.state.finishedTasks.count).toBe(3);
  });

  test('are deleted early above the size limit, oldest first', () => {
    finish(1, 3);
    const bytesOf = (taskId: string) => (taskId === idOf(3) ? 600 : 300);
    expect(sweep(10, bytesOf)).toEqual([1]);
  });

  test('are not pushed out by tasks that a user has deleted', () => {
    finish(1, 3);
    expect(sweep(10)).toEqual([]);
    for (const n of [2, 3]) drop(idOf(n));
    expect(tree.state.finishedTasks.takeDeleted()).toBe(2);
    finish(4, 5);
    expect(sweep(10)).toEqual([]);
    finish(6, 6);
    expect(sweep(10)).toEqual([1]);
  });

  test('that have failed are taken first if they exceed their limits further than the others', () => {
    const { finishedTasks } = tree.state;
    const measure = () => {
      for (const task of finishedTasks.takeUnmeasured()) finishedTasks.learnBytes(task, 1);
    };
    for (let n = 1; n <= 9; n += 1) ends.set(idOf(n), { outcome: 'failed' });
    finish(1, 12);
    measure();
    for (const task of finishedTasks.take(10, retention, 9))
      finishedTasks.settle(task, statusOf(task.view), { now: 10, parents: new Map(), retention });
    finish(13, 14);
    measure();

    expect(finishedTasks.share(retention)).toBe(3);
    expect(finishedTasks.take(10, retention, 2).map(({ view }) => view.taskId)).toEqual([idOf(1), idOf(2)]);
  });

  test('are kept until they are measured', () => {
    finish(1, 5);
    expect(tree.state.finishedTasks.take(10, retention, 10)).toEqual([]);
    expect(sweep(10)).toEqual([1, 2]);
  });

  test('are kept if they were retried meanwhile', () => {
    finish(1, 2);
    tree.deleted(tree.layout.status(idOf(1)));
    expect(sweep(DAY + MINUTE)).toEqual([2]);
    expect(tree.state.finishedTasks.count).toBe(0);
  });

  test('age from their last finish after a retry', () => {
    finish(1, 1);
    tree.deleted(tree.layout.status(idOf(1)));
    tree.created(tree.layout.status(idOf(1)));
    ends.set(idOf(1), { at: DAY });
    expect(sweep(DAY + MINUTE)).toEqual([]);
    expect(sweep(2 * DAY + MINUTE)).toEqual([1]);
  });
});

describe('failed tasks', () => {
  test.each<[Outcome, readonly number[]]>([
    ['failed', [2, 3]],
    ['lost', [2, 3]],
    ['expired', [2, 3]],
    ['cancelled', [1, 2, 3]],
  ])('outlast other finished tasks: %s', (outcome, deleted) => {
    finish(1, 6);
    ends.set(idOf(1), { outcome });
    expect(sweep(10)).toEqual(deleted);
  });

  test('are deleted after their own retention time', () => {
    finish(1, 1);
    ends.set(idOf(1), { outcome: 'failed' });
    expect(sweep(30 * DAY)).toEqual([]);
    expect(sweep(30 * DAY + MINUTE)).toEqual([1]);
  });

  test('have their own count limit', () => {
    finish(1, 8);
    for (let n = 1; n <= 8; n += 1) ends.set(idOf(n), { outcome: 'failed' });
    expect(sweep(10)).toEqual([1, 2]);
  });
});

describe('a new primary', () => {
  test('retains tasks that waited long before finishing', () => {
    finish(1, 2);
    ends.set(idOf(2), { at: 2 * DAY });
    tree.takeOver(2 * DAY);
    expect(sweep(2 * DAY)).toEqual([1]);
    expect(sweep(3 * DAY + MINUTE)).toEqual([2]);
  });

  test('retains the same failures as its predecessor', () => {
    finish(1, 7);
    ends.set(idOf(1), { outcome: 'failed' });
    ends.set(idOf(3), { outcome: 'failed' });
    expect(sweep(10)).toEqual([2, 4]);
    tree.takeOver(10);
    expect(sweep(10)).toEqual([]);
    finish(8, 8);
    expect(sweep(10)).toEqual([5]);
  });
});

describe('finished children of a task', () => {
  const parent = idOf(100);

  beforeEach(() => {
    tree.submit(parent);
    tree.assign(parent, 'w');
    for (let n = 1; n <= 5; n += 1) ends.set(idOf(n), { parent });
    finish(1, 5);
  });

  test('are kept while it is unfinished, and do not count towards the limits', () => {
    finish(6, 10);
    expect(sweep(10)).toEqual([6, 7]);
    expect(sweep(31 * DAY)).toEqual([8, 9, 10]);
    expect(tree.state.finishedTasks.count).toBe(5);
  });

  test.each<[string, () => void, readonly number[]]>([
    ['has finished', () => tree.finish(parent, 'w'), [1, 2, 3]],
    [
      'is deleted',
      () => {
        tree.deleted(tree.layout.task(parent));
        tree.deleted(tree.layout.assignment('w', parent));
      },
      [1, 2],
    ],
  ])('get normal retention once it %s', (_, end, deleted) => {
    expect(sweep(31 * DAY)).toEqual([]);
    end();
    expect(sweep(10)).toEqual(deleted);
  });

  test('are kept after a failover', () => {
    tree.takeOver(DAY);
    expect(sweep(31 * DAY)).toEqual([]);
    tree.finish(parent, 'w');
    expect(sweep(31 * DAY)).toEqual([1, 2, 3, 4, 5, 100]);
  });

  test('are dropped when a user deletes them', () => {
    expect(sweep(10)).toEqual([]);
    for (const n of [1, 2, 3]) drop(idOf(n));
    tree.finish(parent, 'w');
    expect(sweep(10)).toEqual([]);
    expect(tree.state.finishedTasks.count).toBe(3);
  });
});

describe('the family of a task that a retry would resume', () => {
  /** Task 3 has the child 2, which has the child 1. */
  function finishFamily(outcome: Outcome): void {
    ends.set(idOf(1), { parent: idOf(2), at: -2 });
    ends.set(idOf(2), { parent: idOf(3), isResumable: true, at: -1 });
    ends.set(idOf(3), { outcome, isResumable: true });
    finish(1, 3);
  }

  test('is kept as long as the failed task, also by a new primary', () => {
    finishFamily('failed');
    finish(4, 9);
    expect(sweep(MINUTE)).toEqual([4, 5, 6]);
    tree.takeOver(2 * DAY);
    expect(sweep(2 * DAY).toSorted()).toEqual([7, 8, 9]);
    const [first, ...others] = sweep(31 * DAY);
    expect([first, others.toSorted()]).toEqual([3, [1, 2]]);
  });

  test.each([
    ['failed', [3, 4, 5]],
    ['succeeded', [1, 2, 3, 4, 5]],
  ] as const)('includes the children of a plain parent unless it has succeeded: %s', (outcome, deleted) => {
    ends.set(idOf(1), { parent: idOf(2), at: -1 });
    ends.set(idOf(2), { outcome, isResumable: false });
    finish(1, 5);
    expect(sweep(2 * DAY).toSorted()).toEqual(deleted);
  });

  test('counts as a whole, and loses its head first', () => {
    finishFamily('succeeded');
    finish(4, 4);
    expect(sweep(MINUTE)).toEqual([3]);
  });

  test('counts towards the limit of failed tasks if its head has failed', () => {
    finishFamily('failed');
    ends.set(idOf(4), { outcome: 'failed', at: 1 });
    finish(4, 4);
    expect(sweep(2 * DAY)).toContain(3);
    expect(tree.cluster.task(idOf(4))?.phase).toBe('finished');
  });

  function failFamily(first: number, head: number): void {
    for (let n = first; n < head; n += 1) ends.set(idOf(n), { parent: idOf(head) });
    ends.set(idOf(head), { outcome: 'failed', isResumable: true });
    finish(first, head);
  }

  test('that has failed and exceeds the limits alone is kept, and pushes no other failure out', () => {
    ends.set(idOf(1), { outcome: 'failed' });
    finish(1, 1);
    failFamily(2, 11);
    expect(sweep(MINUTE)).toEqual([]);
    tree.takeOver(2 * DAY);
    expect(sweep(2 * DAY)).toEqual([]);
    expect(sweep(31 * DAY)).toHaveLength(11);
  });

  test('that has failed is deleted, oldest first, when such families exceed their own allowance', () => {
    failFamily(1, 10);
    sweep(MINUTE);
    failFamily(11, 20);
    ends.set(idOf(20), { outcome: 'failed', isResumable: true, at: 1 });
    expect(sweep(2 * DAY).toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test('that exceeds the limits alone stays for a moment, so that its result can be read', () => {
    for (let n = 1; n <= 5; n += 1) ends.set(idOf(n), { parent: idOf(6) });
    ends.set(idOf(6), { isResumable: true });
    finish(1, 6);
    expect(sweep(10)).toEqual([]);
    expect(sweep(MINUTE)).toContain(6);
  });
});

test('under random events, no child is deleted while its parent needs it, and none is kept forever', async () => {
  const parentOf = (n: number) => (n > 2 ? idOf(Math.floor((n - 1) / 2)) : undefined);
  const ids = Array.from({ length: 12 }, (_, i) => idOf(i + 1));
  const actions = fc.constantFrom('end', 'end', 'run again', 'delete', 'sweep', 'take over');
  const story = fc.array(fc.record({ action: actions, n: fc.integer({ min: 1, max: ids.length }) }), { maxLength: 80 });
  const outcomes = fc.array(fc.constantFrom<Outcome>('succeeded', 'failed'), { minLength: 12, maxLength: 12 });
  const phaseOf = (taskId: TaskId | undefined) => taskId && tree.cluster.task(taskId)?.phase;
  const sweepAt = (now: number) => {
    for (const n of sweep(now)) {
      expect(phaseOf(parentOf(n))).not.toBe('waiting');
      if (ends.get(parentOf(n) ?? '')?.isResumable) expect(phaseOf(parentOf(n))).toBeUndefined();
    }
  };
  await fc.assert(
    fc.property(story, outcomes, (steps, came) => {
      tree = new FakeTree();
      ends = new Map();
      for (const [i, taskId] of ids.entries()) {
        const parent = parentOf(i + 1);
        ends.set(taskId, { outcome: came[i] as Outcome, isResumable: i !== 1, ...(parent && { parent }) });
        tree.submit(taskId);
      }
      for (const { action, n } of steps) {
        const taskId = idOf(n);
        const phase = phaseOf(taskId);
        if (action === 'end' && phase === 'waiting') tree.created(tree.layout.status(taskId));
        if (action === 'run again' && phase === 'finished') tree.deleted(tree.layout.status(taskId));
        if (action === 'delete' && phase === 'finished') drop(taskId);
        if (action === 'sweep') sweepAt(n % 2 === 0 ? 10 : MINUTE);
        if (action === 'take over') tree.takeOver();
      }
      sweepAt(31 * DAY);
      for (const taskId of ids) if (phaseOf(taskId) === 'waiting') tree.created(tree.layout.status(taskId));
      sweepAt(31 * DAY);
      expect([...tree.cluster.tasks()]).toEqual([]);
    }),
    { numRuns: 300 },
  );
});
