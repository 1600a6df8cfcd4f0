import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import { setCurrentTaskProvider } from '@reeve/sdk-core/handlers/current-task';
import { chosenBy } from '@reeve/task-index';
import { eventually } from '@reeve/testkit';
import { changeTasks, MatchingTasks, RetryScope, selectTasks } from '../../src/changing.ts';
import type { Reeve, TaskId } from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeEach(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});
afterEach(() => setCurrentTaskProvider(() => undefined));

async function finished(
  handler: string,
  {
    parent,
    payload = null,
    once = false,
    outcome = 'failed',
  }: { parent?: TaskId; payload?: unknown; once?: boolean; outcome?: 'failed' | 'succeeded' } = {},
) {
  setCurrentTaskProvider(() => parent);
  const { taskId } = await reeve.submit(handler, payload, { once });
  await stage.finish([taskId], { outcome });
  return taskId;
}

/** Why a retry of all failed tasks leaves out each task that it leaves out. */
async function leftOut({ includeOnce = false, fresh = false } = {}) {
  const { signal } = new AbortController();
  const chosen = chosenBy({ do: 'retry', filter: {}, upTo: Date.now() + 1_000, once: includeOnce ? 'too' : undefined });
  const scope = new RetryScope(getSession(reeve), { chosen, includeOnce, fresh });
  const selected: TaskId[] = [];
  for await (const index of new MatchingTasks(getSession(reeve), {}).all(signal)) {
    scope.add(index);
    selected.push(...index.ids(chosen));
  }
  return Object.fromEntries(
    [...(await scope.findLeftOut(selected, signal))].map(([taskId, { reason }]) => [taskId, reason]),
  );
}

describe('RetryScope', () => {
  test('leaves out the descendants of a retried task', async () => {
    const root = await finished('root');
    const child = await finished('child', { parent: root, outcome: 'succeeded' });
    const grandchild = await finished('grandchild', { parent: child });
    await finished('child', { parent: await finished('root', { outcome: 'succeeded' }) });
    expect(await leftOut()).toEqual({ [grandchild]: 'children' });
  });

  test('leaves out a task that a rerun has replaced, with its children, unless the rerun was cancelled', async () => {
    const [original, kept] = [await finished('import'), await finished('import')];
    const rerun = await reeve.submit('import', 'corrected', { retryOf: original });
    await stage.finish([(await reeve.submit('import', 'mistake', { retryOf: kept })).taskId], { outcome: 'cancelled' });
    const child = await finished('row', { parent: original });
    expect(await leftOut()).toEqual({ [original]: 'rerun', [child]: 'rerun' });
    await stage.finish([rerun.taskId], { outcome: 'failed' });
    expect(await leftOut()).toEqual({ [original]: 'rerun', [child]: 'rerun' });
  });

  test('leaves out a task whose cancelled rerun was rerun in turn', async () => {
    const original = await finished('import');
    const mistake = await reeve.submit('import', 'mistake', { retryOf: original });
    await stage.finish([mistake.taskId], { outcome: 'cancelled' });
    await reeve.submit('import', 'corrected', { retryOf: mistake.taskId });
    expect(await leftOut()).toEqual({ [original]: 'rerun' });
  });

  test('leaves out a task whose rerun has been deleted, even if a later rerun was cancelled', async () => {
    const original = await finished('import');
    const rerun = await reeve.submit('import', 'corrected', { retryOf: original });
    await stage.finish([rerun.taskId], { outcome: 'succeeded' });
    expect(await reeve.tasks.delete({ state: 'succeeded' })).toMatchObject({ done: 1 });
    const mistake = await reeve.submit('import', 'mistake', { retryOf: original });
    await stage.finish([mistake.taskId], { outcome: 'cancelled' });
    expect(await leftOut()).toEqual({ [original]: 'rerun' });
  });

  test('leaves out the child of a deleted task that a rerun has replaced', async () => {
    const original = await finished('import');
    const child = await finished('row', { parent: original });
    await reeve.submit('import', 'corrected', { retryOf: original });
    expect(await reeve.tasks.delete({ handler: 'import' })).toMatchObject({ done: 1 });
    expect(await leftOut()).toEqual({ [child]: 'rerun' });
  });

  test('leaves out the child of an earlier run', async () => {
    const parent = await finished('parent');
    const child = await finished('child', { parent });
    const createdBy = Date.now();
    await eventually(() => Date.now() > createdBy + 5, { what: 'a later timestamp' });
    await reeve.task(parent).retry();
    expect(await leftOut()).toEqual({ [child]: 'children' });
  });

  test('leaves out a parent that would submit an at-most-once child again, but not its other children', async () => {
    const parent = await finished('parent');
    await finished('charge', { parent, once: true, outcome: 'succeeded' });
    const mail = await finished('mail', { parent });
    expect(await leftOut()).toEqual({ [parent]: 'once' });
    expect(await leftOut({ includeOnce: true })).toEqual({ [mail]: 'children' });
  });

  test('leaves out the ancestors of an at-most-once task that has been deleted', async () => {
    const root = await finished('root');
    const parent = await finished('parent', { parent: root, outcome: 'succeeded' });
    await finished('charge', { parent, once: true, outcome: 'succeeded' });
    expect(await reeve.tasks.delete({ state: 'succeeded' })).toMatchObject({ done: 2 });
    expect(await leftOut()).toEqual({ [root]: 'once' });
    expect(await leftOut({ includeOnce: true })).toEqual({});
  });

  test('finds the marks of an at-most-once task that retention has deleted, because they precede it', async () => {
    const root = await finished('root');
    const parent = await finished('parent', { parent: root, outcome: 'succeeded' });
    const charge = await finished('charge', { parent, once: true, outcome: 'succeeded' });
    const { client, layout } = stage;
    const paths = [`${layout.signalsOf(root)}/~once`, `${layout.signalsOf(parent)}/~once`, layout.task(charge)];
    const zxids = await Promise.all(paths.map(async (path) => (await client.exists(path))?.czxid ?? Infinity));
    expect(zxids).toEqual(zxids.toSorted((a, b) => a - b));
    await client.multi([layout.task(charge), layout.status(charge)].map((path) => ({ op: 'delete', path })));
    expect(await leftOut()).toEqual({ [root]: 'once' });
  });
});

test.each(['retry', 'delete'] as const)(
  'a bulk %s skips a run that finishes between its check and its write',
  async (action) => {
    const { taskId } = await reeve.submit('job');
    await stage.finish([taskId], { outcome: 'failed', finishedAt: 1 });
    const stillFitting = async () => {
      await reeve.task(taskId).retry();
      await stage.finish([taskId], { outcome: 'succeeded', finishedAt: 3 });
      return [taskId];
    };
    const order = { do: action, by: 'ada', audit: async () => {}, taskIds: [taskId], finishedUntil: 2, stillFitting };
    const { value } = await changeTasks(getSession(reeve), order, new AbortController()).next();
    expect([value.skipped, (await reeve.task(taskId).describe()).state]).toEqual([1, 'succeeded']);
  },
);

test('a bulk retry skips a task, and its children, if a rerun replaces it after the selection', async () => {
  const { signal } = new AbortController();
  const [kept, replaced] = [await finished('job'), await finished('job')];
  const parent = await finished('order', { outcome: 'succeeded' });
  await finished('job', { parent });
  setCurrentTaskProvider(() => undefined);
  const choice = { do: 'retry', filter: {}, upTo: Date.now() + 1_000 } as const;
  const selection = await selectTasks(getSession(reeve), choice, { signal });
  for (const retryOf of [replaced, parent]) await reeve.submit('job', 'edited', { retryOf });
  const { value } = await changeTasks(
    getSession(reeve),
    { ...selection, do: 'retry', by: 'ada', audit: async () => {} },
    { signal },
  ).next();
  expect([value, (await reeve.task(kept).describe()).state]).toEqual([
    { tasks: 3, done: 1, skipped: 2, failed: 0 },
    'waiting',
  ]);
});

test('a bulk retry looks for a rerun when it reaches the task, not only when it reaches its batch', async () => {
  const { signal } = new AbortController();
  const retryOf = await finished('job');
  const choice = { do: 'retry', filter: {}, upTo: Date.now() + 1_000 } as const;
  const selection = await selectTasks(getSession(reeve), choice, { signal });
  const stillFitting = async (taskIds: readonly TaskId[]) => {
    const fitting = await selection.stillFitting(taskIds, signal);
    await reeve.submit('job', 'edited', { retryOf });
    return fitting;
  };
  const order = { ...selection, do: 'retry', by: 'ada', audit: async () => {}, stillFitting } as const;
  expect((await changeTasks(getSession(reeve), order, { signal }).next()).value).toMatchObject({ skipped: 1 });
});
