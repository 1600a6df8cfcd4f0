import { expect, test } from '@jest/globals';
import type { Coordination, ReadPart } from '@reeve/client';
import type { PendingTask } from '@reeve/scheduler';
import { PrimaryStore } from '@reeve/task-store';
import { encodeSpec, type TaskId, type TaskSpec } from '@reeve/tasks';
import { FakeTree } from '../../scheduler/test/fake-tree.ts';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ModelTree } from './model/model-tree.ts';

const CANDIDATE = '/reeve/masters/c';

/** Starts a new primary whose reads are answered after `meanwhile` has run. */
async function takeOver(specs: ReadonlyMap<TaskId, TaskSpec>, tree: FakeTree, meanwhile: () => void) {
  const { layout } = tree;
  const znodes = new ModelTree();
  znodes.multi([layout.primary, CANDIDATE].map((path) => ({ op: 'create', path, data: null })));
  for (const [taskId, spec] of specs) {
    znodes.multi([{ op: 'create', path: layout.task(taskId), data: encodeSpec(spec) }]);
  }
  const client = {
    multi: async (parts: Parameters<ModelTree['multi']>[0]) => znodes.multi(parts),
    multiRead: async (parts: readonly ReadPart[]) => {
      meanwhile();
      return znodes.read(parts, znodes.now);
    },
  } as unknown as Coordination;
  const record = { masterId: 'm', host: 'h', pid: 1, since: 0 };
  return PrimaryStore.takeOver(client, { layout, record, candidatePath: CANDIDATE });
}

test("a new primary counts every running task's keys, although other attempts finish during the read", async () => {
  const [ends, runs, waits, other] = [idOf(1), idOf(2), idOf(3), idOf(4)];
  const tree = new FakeTree();
  tree.worker('w', { slots: 9 });
  tree.submit(ends, { keys: ['serial:x'] });
  tree.submit(runs, { keys: ['serial:y'] });
  tree.submit(waits, { keys: ['serial:y'] });
  tree.submit(other, { keys: ['serial:z'] });
  for (const taskId of [ends, runs]) tree.assign(taskId, 'w');
  const state = tree.takeOver();
  tree.worker('w', { slots: 9 });
  expect(tree.plan(10)).toEqual({});
  const store = await takeOver(tree.specs, tree, () =>
    tree.retry(ends, 'w', { attempts: 1, workersLost: 0, notBefore: 1_000 }),
  );

  const tasks = state.reads.takeUncounted(10);
  expect(tasks.map(({ taskId }) => taskId)).toEqual([ends, runs]);
  const found = await store.readTasks(tasks);
  for (const [at, task] of tasks.entries()) state.reads.learnQueue(task, found[at] ?? {});

  expect(tree.plan(20)).toEqual({ w: [other] });
});

test('readTasks() matches records to tasks, although another task is dropped meanwhile', async () => {
  const [gone, stays] = [idOf(1), idOf(2)];
  const tree = new FakeTree();
  tree.submit(gone);
  tree.submit(stays, { queue: 'mail' });
  const state = tree.takeOver();
  const tasks = state.reads.takeUnread(10, 10);
  const [first] = tasks as readonly [PendingTask];
  state.reads.learnTask(first, { spec: { kind: 'found', value: specOf({}), czxid: 1, ctime: 1, version: 0 } });
  const store = await takeOver(tree.specs, tree, () => tree.deleted(tree.layout.task(gone)));
  const found = await store.readTasks(tasks);
  expect(found[0]).toEqual({});
  expect(found[1]).toMatchObject({ spec: { kind: 'found', value: { queue: 'mail' } } });
});
