import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { TaskView } from '@reeve/scheduler';
import type { TaskId } from '@reeve/tasks';
import { FakeTree } from '../../../../packages/scheduling/scheduler/test/fake-tree.ts';
import { idOf } from '../../../../packages/scheduling/tasks/test/fixtures.ts';
import { Janitor, type JanitorOptions } from '../../src/controllers/janitor.ts';

const DAY = 86_400_000;
const TASK_BYTES = 400_000;
const TASKS_RETAINED = 160;
const TASKS_PER_ROUND_TRIP = 30;
const TASKS = 12_000;

const retention = {
  retainFinishedMs: DAY,
  retainFinishedMax: 50_000,
  retainFailedMs: DAY,
};

interface Conditions {
  readonly failsEvery?: number;
  readonly archivedZxid?: number;
  /** How many tasks finish while one record is downloaded. */
  readonly tasksPerRecord?: number;
  readonly taskBytes?: number;
}

/** A janitor whose store is so busy that tasks finish during each request, unless assignments are paused. */
function busyCluster({ failsEvery = Infinity, archivedZxid, tasksPerRecord = 0, taskBytes = TASK_BYTES }: Conditions) {
  const tree = new FakeTree();
  tree.worker('w');
  const failed = new Set<TaskId>();
  const load = { finished: 0, retainedMax: 0, pauses: 0 };
  const finish = (count: number) => {
    for (let i = 0; i < count && load.finished < TASKS && !janitor.isOutpaced; i += 1) {
      load.finished += 1;
      const taskId = idOf(load.finished);
      if (load.finished % failsEvery === 0) failed.add(taskId);
      tree.submit(taskId);
      tree.assign(taskId, 'w');
      tree.finish(taskId, 'w');
    }
    load.retainedMax = Math.max(load.retainedMax, tree.state.finishedTasks.count);
  };
  const reply = async <T>(value: T, records = 0) => {
    finish(TASKS_PER_ROUND_TRIP + records * tasksPerRecord);
    return value;
  };
  const toStatus = (taskId: TaskId) => {
    const value = { outcome: failed.has(taskId) ? 'failed' : 'succeeded', attempts: 1, finishedAt: 0 };
    return { kind: 'found', value, ctime: 0, czxid: 1, version: 0 };
  };
  const store = {
    readSizes: (views: readonly TaskView[]) => reply(views.map(() => taskBytes)),
    readStatuses: (taskIds: readonly TaskId[]) => reply(taskIds.map(toStatus), taskIds.length),
    readSpecs: (taskIds: readonly TaskId[]) => reply([], taskIds.length),
    raiseHorizon: () => reply(undefined),
    recordGap: () => reply(undefined),
    readArchivedZxid: async () => archivedZxid,
    readJoiners: async () => new Map(),
    readFormerReaders: async () => [],
    sweep: (views: readonly TaskView[]) => {
      for (const { taskId } of views) {
        tree.deleted(tree.layout.task(taskId));
        tree.deleted(tree.layout.status(taskId));
      }
      return reply([]);
    },
  };
  const janitor: Janitor = new Janitor({
    state: tree.state,
    store,
    clock: { now: () => TASKS },
    logger: silent,
    retention: { ...retention, retainFinishedBytes: TASKS_RETAINED * taskBytes },
    keys: { tasksDeleted: async () => {}, markUndone: async () => {} },
    beforeDelete: async () => {},
    onCaughtUp: () => {
      load.pauses += 1;
    },
  } as unknown as JanitorOptions);
  const runAll = async () => {
    while (load.finished < TASKS) {
      finish(TASKS_PER_ROUND_TRIP);
      await janitor.run();
    }
  };
  return { janitor, load, finish, runAll };
}

test.each([
  ['no task fails', {}],
  ['every fourth task fails', { failsEvery: 4 }],
  ['every task fails', { failsEvery: 1 }],
  ['every fourth task fails and history is down', { failsEvery: 4, archivedZxid: 0 }],
  ['tasks finish faster than their records are read', { failsEvery: 4, tasksPerRecord: 2 }],
  ['they do so while history is down', { failsEvery: 4, archivedZxid: 0, tasksPerRecord: 2 }],
])('deletion keeps up with a lasting load of large tasks if %s', async (_, conditions) => {
  const { janitor, load, runAll } = busyCluster(conditions);

  await runAll();

  // Two allowances of twice the limit, and the tasks that finish while two batches are deleted.
  expect(load.retainedMax).toBeLessThan(4 * TASKS_RETAINED + 20 * TASKS_PER_ROUND_TRIP);
  expect(janitor.isOutpaced).toBe(false);
});

test('deleting small tasks never pauses assignments', async () => {
  const { load, runAll } = busyCluster({ archivedZxid: 0, taskBytes: 1_000 });

  await runAll();

  expect(load.pauses).toBe(0);
});

test('a surplus that a new primary finds does not pause assignments while it shrinks', async () => {
  const { janitor, load, finish } = busyCluster({});
  finish(TASKS / 2);

  await janitor.run();

  expect(load.finished).toBeGreaterThan(TASKS / 2 + 50 * TASKS_PER_ROUND_TRIP);
});
