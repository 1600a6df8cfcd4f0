import { expect, test } from '@jest/globals';
import type { Coordination, ReadPart } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import { encodeRetry, encodeSpec, Layout } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ModelTree } from './model/model-tree.ts';

test('describe() has the suspension of a task that is suspended between its reads', async () => {
  const layout = new Layout();
  const taskId = idOf(1);
  const tree = new ModelTree();
  tree.multi([{ op: 'create', path: layout.task(taskId), data: encodeSpec(specOf({})) }]);
  const suspended = { signals: ['approve'] };
  const data = encodeRetry({ attempts: 1, workersLost: 0, notBefore: 0, suspended });
  const client = {
    // The search for the assignment begins with the list of workers.
    getChildren: async () => {
      tree.multi([{ op: 'create', path: layout.retry(taskId), data }]);
      return [];
    },
    multiRead: async (parts: readonly ReadPart[]) => tree.read(parts, tree.now),
  } as unknown as Coordination;
  expect(await new TaskStore(client, layout).describe(taskId)).toMatchObject({
    state: 'waiting',
    retry: { suspended },
  });
});
