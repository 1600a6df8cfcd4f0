import { beforeAll, expect, test } from '@jest/globals';
import type { Reeve, TaskHandle, Workflow } from '../src/index.ts';
import { buildSchedule } from '../src/schedules/schedule-request.ts';
import { Stage } from './stage.ts';

let reeve: Reeve;
beforeAll(async () => {
  reeve = await (await Stage.open()).reeve();
});

const task = { handler: 'h' };
const toTask = (workflow: Workflow) => ({ handler: 'workflow:w', payload: { workflow } });
const readWork = async (handle: TaskHandle | undefined) => (await handle?.describe())?.spec.work;

test.each<[string, (workflow: Workflow) => Promise<unknown>]>([
  ['workflows.submit()', (workflow) => reeve.workflows.submit('w', workflow).then(readWork)],
  ['submit()', (workflow) => reeve.submit('workflow:w', { workflow }).then(readWork)],
  ['submitAll()', async (workflow) => readWork((await reeve.submitAll([toTask(workflow), task]))[0])],
  ['a schedule', async (workflow) => (await buildSchedule('s', { every: '1h', task: toTask(workflow) })).task.work],
])('%s stores a workflow without a version as version 3, unless that changes its meaning', async (_, submit) => {
  expect(await submit({ steps: { a: { task } } })).toMatchObject({ payload: { workflow: { version: 3 } } });
  const steps = { a: { task, when: { value: { $from: 'input' }, equals: 1 } }, b: { task, after: 'a' } };
  await expect(submit({ steps })).rejects.toMatchObject({ code: 'invalid_task' });
});
