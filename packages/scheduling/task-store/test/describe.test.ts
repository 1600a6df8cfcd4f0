import { expect, test } from '@jest/globals';
import type { Coordination, ReadPart } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import { encodeRecord, encodeSpec, encodeStatus, Layout } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ModelTree } from './model/model-tree.ts';

const layout = new Layout();
const taskId = idOf(1);

/** Describes a waiting task, and applies a transaction after the first read. */
function describeDuring(change: Parameters<ModelTree['multi']>[0]) {
  const tree = new ModelTree();
  tree.multi([{ op: 'create', path: layout.task(taskId), data: encodeSpec(specOf({})) }]);
  const client = {
    // The search for the assignment begins with the list of workers.
    getChildren: async () => {
      tree.multi(change);
      return [];
    },
    multiRead: async (parts: readonly ReadPart[]) => tree.read(parts, tree.now),
  } as unknown as Coordination;
  return new TaskStore(client, layout).describe(taskId);
}

test('describe() has the suspension of a task that is suspended between its reads', async () => {
  const suspended = { signals: ['approve'] };
  const data = encodeRecord('retry', { attempts: 1, workersLost: 0, notBefore: 0, suspended });
  expect(await describeDuring([{ op: 'create', path: layout.retry(taskId), data }])).toMatchObject({
    state: 'waiting',
    retry: { suspended },
  });
});

test('describe() has the last spec of a task that changes and finishes between its reads', async () => {
  const description = await describeDuring([
    { op: 'setData', path: layout.task(taskId), data: encodeSpec(specOf({ queue: 'moved' })) },
    { op: 'create', path: layout.status(taskId), data: encodeStatus({ outcome: 'lost', attempts: 0, finishedAt: 1 }) },
  ]);
  expect(description).toMatchObject({ state: 'lost', spec: { queue: 'moved' } });
});
