import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { setCurrentTaskProvider } from '@reeve/sdk-core/handlers/current-task';
import { newTaskId, type Reeve, type SubmitHandlerOptions, type TaskHandle } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  await stage.addPrimary('m1');
});
afterEach(() => setCurrentTaskProvider(() => undefined));

/** Submits a child, and makes later calls come from the attempt of its parent. */
function submitChild(parent: TaskHandle, options: SubmitHandlerOptions) {
  setCurrentTaskProvider(() => parent.taskId);
  return reeve.submit('sync', null, options);
}

test('result() rejects with task_unknown for an id that a restore may have lost', async () => {
  const lost = newTaskId();
  await stage.client.create(stage.layout.restored, null);
  await expect(reeve.task(lost).result()).rejects.toMatchObject({ code: 'task_unknown' });
  await stage.client.delete(stage.layout.restored);
});

test('result() rejects with task_unknown for a task that was deleted', async () => {
  const task = await reeve.submit('sync');
  await stage.client.delete(stage.layout.task(task.taskId));
  await expect(task.result()).rejects.toMatchObject({ code: 'task_unknown', facts: { taskId: task.taskId } });
});

describe('a handler that waits', () => {
  test('for a child with its own serial key gets task_deadlock', async () => {
    const child = await submitChild(await reeve.submit('sync', null, { keys: ['serial:a'] }), { keys: ['serial:a'] });
    await expect(child.result()).rejects.toMatchObject({ code: 'task_deadlock' });
  });

  test('for a sharded child whose shards need its serial key gets task_deadlock', async () => {
    const keys = ['serial:e'];
    const child = await submitChild(await reeve.submit('sync', null, { keys }), { keys, shards: 2 });
    await expect(child.result()).rejects.toMatchObject({ code: 'task_deadlock' });
  });

  test('for an ancestor that it has joined through a unique key gets task_deadlock', async () => {
    const root = await reeve.submit('sync', null, { unique: 'b' });
    const joined = await submitChild(await submitChild(root, {}), { unique: 'b' });
    expect(joined.taskId).toBe(root.taskId);
    await expect(joined.result()).rejects.toMatchObject({ code: 'task_deadlock' });
  });
});

test('status() reports a concurrency limit that is used up by an ancestor', async () => {
  const root = await reeve.submit('resize', null, { keys: ['serial:c'] });
  const parent = await submitChild(root, {});
  await stage.addWorker('w1', [root.taskId, parent.taskId]);
  setCurrentTaskProvider(() => parent.taskId);
  await reeve.submit('resize', null, { keys: ['serial:c'] });
  const { reasons } = await reeve.status();
  expect(reasons).toContainEqual(expect.objectContaining({ code: 'limit_held_by_parents', tasks: 1 }));
});

test('describe() finds the ancestor that holds a key through parents that are not running', async () => {
  const root = await reeve.submit('resize', null, { keys: ['serial:d'] });
  const parent = await submitChild(await submitChild(root, {}), {});
  await stage.addWorker('w2', [root.taskId]);
  setCurrentTaskProvider(() => parent.taskId);
  const task = await reeve.submit('resize', null, { keys: ['serial:d'] });
  expect(await task.describe()).toMatchObject({ reason: { code: 'limit_held_by_parents' } });
});
