import { beforeEach, expect, test } from '@jest/globals';
import { encodeRecord, type TaskId } from '@reeve/tasks';
import { getSession, selectTasks } from '../src/changing.ts';
import type { Reeve } from '../src/index.ts';
import { Stage } from './stage.ts';

const JOBS = { handler: 'job' };

let stage: Stage;
let reeve: Reeve;

beforeEach(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});

/** Submits one task for each set of options, and returns the ids, oldest first. */
async function submit(...options: readonly object[]): Promise<readonly TaskId[]> {
  return (await reeve.submitAll(options.map((own) => ({ ...JOBS, ...own })))).map(({ taskId }) => taskId);
}

async function listIds(filter: object): Promise<readonly TaskId[]> {
  return (await reeve.tasks.list({ ...JOBS, ...filter })).tasks.map(({ taskId }) => taskId);
}

test('a repeated retry with a limit reaches every task, although each one fails again', async () => {
  const taskIds = await submit({}, {}, {});
  await stage.finish(taskIds, { outcome: 'failed' });
  const retried: TaskId[] = [];
  for (const _ of taskIds) {
    await reeve.tasks.retry(JOBS, { limit: 1 });
    const waiting = await listIds({ state: 'waiting' });
    retried.push(...waiting);
    await stage.finish(waiting, { outcome: 'failed' });
  }
  expect(retried).toEqual(taskIds.toReversed());
});

test('a task whose key is taken does not use up the limit of a retry, and is reported if there is room', async () => {
  const taskIds = await submit({}, { unique: 'a' }, { unique: 'b' });
  await stage.finish(taskIds, { outcome: 'failed' });
  await submit({ unique: 'a' }, { unique: 'b' });
  expect(await reeve.tasks.retry(JOBS, { limit: 1 })).toMatchObject({ tasks: 1, done: 1 });
  expect(await reeve.tasks.retry(JOBS, { limit: 1 })).toMatchObject({ tasks: 1, failed: 1 });
});

test('a repeated move with a limit passes over moved and attempted tasks', async () => {
  const [first, second, attempted] = await submit({}, {}, {});
  const record = encodeRecord('retry', { attempts: 1, workersLost: 0, notBefore: 0 });
  await stage.client.create(stage.layout.retry(attempted as TaskId), record);
  for (const _ of [first, second]) await reeve.tasks.move(JOBS, { to: 'slow', limit: 1 });
  expect(await listIds({ queue: 'slow' })).toEqual([second, first]);
});

test('a cancellation with a limit passes over the tasks that are being cancelled, unless it adds force', async () => {
  const [older, newer] = await submit({}, {});
  await reeve.task(newer as TaskId).cancel();
  const choice = { do: 'cancel', filter: {}, upTo: Date.now() + 1_000 } as const;
  const select = async (options: object) =>
    (await selectTasks(getSession(reeve), choice, { signal: new AbortController().signal, limit: 1, ...options }))
      .taskIds;
  expect([await select({}), await select({ force: true })]).toEqual([[older], [newer]]);
});

test('a retry that is repeated with its upTo leaves alone a task that has failed again', async () => {
  const taskIds = await submit({}, {});
  await stage.finish(taskIds, { outcome: 'failed' });
  const upTo = Date.now() + 1_000;
  await reeve.task(taskIds[1] as TaskId).retry();
  await stage.finish(taskIds.slice(1), { outcome: 'failed', finishedAt: upTo + 1 });
  expect(await reeve.tasks.retry(JOBS, { upTo })).toMatchObject({ tasks: 1, done: 1 });
  expect(await listIds({ state: 'waiting' })).toEqual(taskIds.slice(0, 1));
});
