import { expect, test } from '@jest/globals';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { readAncestors, TaskChangesStore, TaskStore } from '@reeve/task-store';
import type { TaskId, TaskSpec } from '@reeve/tasks';
import { newTaskId } from '../../src/index.ts';
import { Stage } from '../stage.ts';

test('readAncestors() keeps the unfinished ancestors, and a cancelled one until a task below it is retried', async () => {
  const stage = await Stage.open();
  const { client, layout } = stage;
  const createId = () => newTaskId() as TaskId;
  const [taskId, succeeded, deleted, cancelled, running] = [createId(), createId(), createId(), createId(), createId()];
  const plain = buildSpec({ handler: 'link' }, Date.now());
  const spec: TaskSpec = { ...plain, parent: succeeded, ancestors: [deleted, cancelled, running] };
  const tasks = [succeeded, cancelled, running].map((id) => ({ taskId: id, spec: plain }));
  await new TaskStore(client, layout).submit([...tasks, { taskId, spec }]);
  await stage.finish([succeeded]);
  await stage.finish([cancelled], { outcome: 'cancelled' });
  const read = (more?: Partial<TaskSpec>) => readAncestors({ client, layout }, { taskId, spec: { ...spec, ...more } });
  expect(await read()).toEqual([cancelled, running]);
  expect(await read({ attached: false })).toEqual([]);
  await new TaskChangesStore(client, layout).retry(succeeded);
  expect(await read()).toEqual([succeeded, running]);
});
