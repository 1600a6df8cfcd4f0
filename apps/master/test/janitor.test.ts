import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { TaskView } from '@reeve/scheduler';
import type { TaskId } from '@reeve/tasks';
import { FakeTree } from '../../../packages/scheduling/scheduler/test/fake-tree.ts';
import { idOf } from '../../../packages/scheduling/tasks/test/fixtures.ts';
import { Janitor, type JanitorOptions } from '../src/controllers/janitor.ts';

const DAY = 86_400_000;
const TASK_BYTES = 400_000;
const TASKS_RETAINED = 160;
const TASKS_PER_ROUND_TRIP = 30;
const TASKS = 12_000;

const retention = {
  retainFinishedMs: DAY,
  retainFinishedMax: 50_000,
  retainFinishedBytes: TASKS_RETAINED * TASK_BYTES,
  retainFailedMs: DAY,
};

/** A store that is so busy that tasks finish during each of its requests. */
function busyStore({ failsEvery, archivedZxid }: { readonly failsEvery: number; readonly archivedZxid?: number }) {
  const tree = new FakeTree();
  tree.worker('w');
  const failed = new Set<TaskId>();
  const load = { finished: 0, retainedMax: 0 };
  const reply = async <T>(value: T) => {
    for (let i = 0; i < TASKS_PER_ROUND_TRIP && load.finished < TASKS; i += 1) {
      load.finished += 1;
      const taskId = idOf(load.finished);
      if (load.finished % failsEvery === 0) failed.add(taskId);
      tree.submit(taskId);
      tree.assign(taskId, 'w');
      tree.finish(taskId, 'w');
    }
    load.retainedMax = Math.max(load.retainedMax, tree.state.finishedTasks.count);
    return value;
  };
  const toStatus = (taskId: TaskId) => {
    const value = { outcome: failed.has(taskId) ? 'failed' : 'succeeded', attempts: 1, finishedAt: 0 };
    return { kind: 'found', value, ctime: 0, czxid: 1, version: 0 };
  };
  const store = {
    readSizes: (views: readonly TaskView[]) => reply(views.map(() => TASK_BYTES)),
    readStatuses: (taskIds: readonly TaskId[]) => reply(taskIds.map(toStatus)),
    readSpecs: () => reply([]),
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
  return { tree, store, load, reply };
}

test.each([
  ['no task fails', { failsEvery: Number.POSITIVE_INFINITY }],
  ['every fourth task fails', { failsEvery: 4 }],
  ['every task fails', { failsEvery: 1 }],
  ['every fourth task fails and history is down', { failsEvery: 4, archivedZxid: 0 }],
])('deletion keeps up with a lasting load of large tasks if %s', async (_, conditions) => {
  const { tree, store, load, reply } = busyStore(conditions);
  const janitor = new Janitor({
    state: tree.state,
    store,
    clock: { now: () => TASKS },
    logger: silent,
    retention,
    keys: { tasksDeleted: async () => {}, markUndone: async () => {} },
    beforeDelete: async () => {},
  } as unknown as JanitorOptions);

  while (load.finished < TASKS) {
    await reply(undefined);
    await janitor.run();
  }

  // Two allowances of twice the limit, and the tasks that finish while two batches are deleted.
  expect(load.retainedMax).toBeLessThan(4 * TASKS_RETAINED + 20 * TASKS_PER_ROUND_TRIP);
});
