import { beforeEach, describe, expect, test } from '@jest/globals';
import type { Retention, TaskView } from '@reeve/scheduler';
import type { RecordResult, TaskId, TaskStatus } from '@reeve/tasks';
import fc from 'fast-check';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

const DAY = 86_400_000;
const MINUTE = 60_000;
const retention: Retention = {
  retainFinishedMs: DAY,
  retainFinishedMax: 3,
  retainFinishedBytes: 1_000,
  retainFailedMs: 30 * DAY,
};

type Outcome = TaskStatus['outcome'];

/** What has come of the tasks; one that is not in here has succeeded at time 0. */
let ends: Map<string, { readonly outcome?: Outcome; readonly at?: number; readonly parent?: TaskId }>;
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

/** Does what a janitor does, until there is nothing left to do; gives the times in the ids of the tasks that are deleted. */
function sweep(now: number, bytesOf: (taskId: string) => number = () => 1): readonly number[] {
  const { finishedTasks } = tree.state;
  for (const task of finishedTasks.takeUnmeasured()) finishedTasks.learnBytes(task, bytesOf(task.view.taskId));
  const deleted: number[] = [];
  for (let taken = finishedTasks.take(now, retention, 2); taken.length > 0; ) {
    for (const task of taken) {
      if (finishedTasks.settle(task, statusOf(task.view)) === 'keep') continue;
      deleted.push(Number.parseInt(task.view.taskId.replaceAll('-', '').slice(0, 12), 16));
      drop(task.view.taskId);
    }
    taken = finishedTasks.take(now, retention, 2);
  }
  return deleted;
}

describe('finished tasks', () => {
  test('are kept for their time', () => {
    finish(1, 2);
    expect(sweep(DAY)).toEqual([]);
    expect(sweep(DAY + MINUTE)).toEqual([1, 2]);
    expect(tree.state.finishedTasks.count).toBe(0);
  });

  test('beyond the number that is kept go earlier, the oldest first', () => {
    finish(1, 5);
    expect(sweep(10)).toEqual([1, 2]);
    expect(tree.state.finishedTasks.count).toBe(3);
  });

  test('beyond the bytes that are kept go earlier, the oldest first', () => {
    finish(1, 3);
    const bytesOf = (taskId: string) => (taskId === idOf(3) ? 600 : 300);
    expect(sweep(10, bytesOf)).toEqual([1]);
  });

  test('do not go earlier for others that somebody has deleted', () => {
    finish(1, 3);
    expect(sweep(10)).toEqual([]);
    for (const n of [2, 3]) drop(idOf(n));
    expect(tree.state.finishedTasks.takeDeleted()).toBe(2);
    finish(4, 5);
    expect(sweep(10)).toEqual([]);
    finish(6, 6);
    expect(sweep(10)).toEqual([1]);
  });

  test('stay until they were measured', () => {
    finish(1, 5);
    expect(tree.state.finishedTasks.take(10, retention, 10)).toEqual([]);
    expect(sweep(10)).toEqual([1, 2]);
  });

  test('that were redriven meanwhile stay', () => {
    finish(1, 2);
    tree.deleted(tree.layout.status(idOf(1)));
    expect(sweep(DAY + MINUTE)).toEqual([2]);
    expect(tree.state.finishedTasks.count).toBe(0);
  });

  test('that were redriven and have finished again are as old as their last end', () => {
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
  ])('stay when others have to go: %s', (outcome, deleted) => {
    finish(1, 6);
    ends.set(idOf(1), { outcome });
    expect(sweep(10)).toEqual(deleted);
  });

  test('go when their own time is over', () => {
    finish(1, 1);
    ends.set(idOf(1), { outcome: 'failed' });
    expect(sweep(30 * DAY)).toEqual([]);
    expect(sweep(30 * DAY + MINUTE)).toEqual([1]);
  });

  test('go when there are as many of them as are kept of all', () => {
    finish(1, 8);
    for (let n = 1; n <= 8; n += 1) ends.set(idOf(n), { outcome: 'failed' });
    expect(sweep(10)).toEqual([1, 2]);
  });
});

describe('a new primary', () => {
  test('keeps tasks that have waited long for their time', () => {
    finish(1, 2);
    ends.set(idOf(2), { at: 2 * DAY });
    tree.takeOver(2 * DAY);
    expect(sweep(2 * DAY)).toEqual([1]);
    expect(sweep(3 * DAY + MINUTE)).toEqual([2]);
  });

  test('keeps the same failures as the one before', () => {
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

describe('the finished children of a task', () => {
  const parent = idOf(100);

  beforeEach(() => {
    tree.submit(parent);
    tree.assign(parent, 'w');
    for (let n = 1; n <= 5; n += 1) ends.set(idOf(n), { parent });
    finish(1, 5);
  });

  test('stay while it is unfinished, and take no room from others', () => {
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
  ])('are kept as others are once it %s', (_, end, deleted) => {
    expect(sweep(31 * DAY)).toEqual([]);
    end();
    expect(sweep(10)).toEqual(deleted);
  });

  test('stay when another primary takes over', () => {
    tree.takeOver(DAY);
    expect(sweep(31 * DAY)).toEqual([]);
    tree.finish(parent, 'w');
    expect(sweep(31 * DAY)).toEqual([1, 2, 3, 4, 5, 100]);
  });

  test('are forgotten when somebody deletes them', () => {
    expect(sweep(10)).toEqual([]);
    for (const n of [1, 2, 3]) drop(idOf(n));
    tree.finish(parent, 'w');
    expect(sweep(10)).toEqual([]);
    expect(tree.state.finishedTasks.count).toBe(3);
  });
});

test('whatever happens to tasks, no child goes before its parent has finished, and none stays for ever', () => {
  const parentOf = (n: number) => (n > 2 ? idOf((n % 2) + 1) : undefined);
  const ids = Array.from({ length: 12 }, (_, i) => idOf(i + 1));
  const deeds = fc.constantFrom('end', 'end', 'run again', 'delete', 'sweep', 'take over');
  const story = fc.array(fc.record({ deed: deeds, n: fc.integer({ min: 1, max: ids.length }) }), { maxLength: 80 });
  const outcomes = fc.array(fc.constantFrom<Outcome>('succeeded', 'failed'), { minLength: 12, maxLength: 12 });
  const phaseOf = (taskId: TaskId | undefined) => taskId && tree.cluster.task(taskId)?.phase;
  const sweepAt = (now: number) => {
    for (const n of sweep(now)) expect(phaseOf(parentOf(n))).not.toBe('waiting');
  };
  fc.assert(
    fc.property(story, outcomes, (steps, came) => {
      tree = new FakeTree();
      ends = new Map();
      for (const [i, taskId] of ids.entries()) {
        const parent = parentOf(i + 1);
        ends.set(taskId, { outcome: came[i] as Outcome, ...(parent && { parent }) });
        tree.submit(taskId);
      }
      for (const { deed, n } of steps) {
        const taskId = idOf(n);
        const phase = phaseOf(taskId);
        if (deed === 'end' && phase === 'waiting') tree.created(tree.layout.status(taskId));
        if (deed === 'run again' && phase === 'finished') tree.deleted(tree.layout.status(taskId));
        if (deed === 'delete' && phase === 'finished') drop(taskId);
        if (deed === 'sweep') sweepAt(10);
        if (deed === 'take over') tree.takeOver();
      }
      sweepAt(31 * DAY);
      for (const taskId of ids) if (phaseOf(taskId) === 'waiting') tree.created(tree.layout.status(taskId));
      sweepAt(31 * DAY);
      expect([...tree.cluster.tasks()]).toEqual([]);
    }),
    { seed: 7, numRuns: 300 },
  );
});
