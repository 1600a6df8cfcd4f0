import { beforeAll, expect, test } from '@jest/globals';
import { setCurrentTaskProvider } from '@reeve/sdk-core/handlers/current-task';
import type { Reeve, SubmitHandlerOptions, TaskHandle } from '../../src/index.ts';
import { Stage } from '../stage.ts';

let reeve: Reeve;
let parents: readonly TaskHandle[];

beforeAll(async () => {
  const stage = await Stage.open();
  reeve = await stage.reeve();
  parents = await reeve.submitAll([
    { handler: 'resize', tags: { customer: '42', step: 'all' } },
    { handler: 'resize' },
  ]);
  await stage.addPrimary('m1');
  await stage.addWorker(
    'w1',
    parents.map(({ taskId }) => taskId),
  );
});

/** Submits a task from within the attempt of a parent. */
async function submitIn(parent: TaskHandle | undefined, options: SubmitHandlerOptions = {}): Promise<TaskHandle> {
  setCurrentTaskProvider(() => parent?.taskId);
  const task = await reeve.submit('resize', null, options);
  setCurrentTaskProvider(() => undefined);
  return task;
}

test('a child task records its parent', async () => {
  const child = await submitIn(parents[0]);
  expect((await child.describe()).spec.parent).toBe(parents[0]?.taskId);
  expect((await parents[0]?.describe())?.spec).not.toHaveProperty('parent');
});

test('slots_held_by_parents is reported only when every slot is held by a parent of a waiting task', async () => {
  const first = await submitIn(parents[0]);
  expect(await first.describe()).toMatchObject({ reason: { code: 'slots_busy' } });
  const last = await submitIn(parents[1]);
  const reason = { code: 'slots_held_by_parents', message: expect.stringContaining('deadlock') };
  for (const child of [first, last]) expect(await child.describe()).toMatchObject({ reason });
  expect(await reeve.status()).toMatchObject({ reasons: [{ ...reason, tasks: 3 }] });
});

test('an id submitted by a handler and then by an application is one task', async () => {
  const { taskId } = await submitIn(parents[0]);
  await expect(reeve.submit('resize', null, { id: taskId })).resolves.toMatchObject({ taskId });
});

test('a child task inherits the tags of its parent', async () => {
  const { spec, taskId } = await (await submitIn(parents[0], { tags: { step: 'one', size: 'small' } })).describe();
  expect(spec.tags).toEqual({ customer: '42', size: 'small', step: 'one' });
  const { tasks } = await reeve.list({ tags: { customer: '42', step: 'one' } });
  expect(tasks).toMatchObject([{ taskId }]);
  await expect(reeve.list({ tags: { 'no tag': '' } })).rejects.toMatchObject({ code: 'invalid_task' });
});

test('a child task inherits the fairness key of its parent, unless it has its own', async () => {
  const parent = await reeve.submit('resize', null, { fairnessKey: 'acme' });
  const children = [await submitIn(parent), await submitIn(parent, { fairnessKey: 'globex' })];
  const reports = await Promise.all(children.map((child) => child.describe()));
  expect(reports.map(({ spec }) => spec.fairnessKey)).toEqual(['acme', 'globex']);
});
