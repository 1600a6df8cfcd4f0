import { expect, jest, test } from '@jest/globals';
import { Client } from '@reeve/client';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { HistoryClient } from '@reeve/sdk-core/history/history-client';
import { readOutlines, readPages, TaskChangesStore, TaskStore } from '@reeve/task-store';
import { buckets, encodeSpec, findValue, Layout, type TaskId, toRequirements } from '@reeve/tasks';
import { idOf, specOf } from '../../../tasks/test/fixtures.ts';
import { Stage } from '../stage.ts';

const MIB = 1024 * 1024;
const LARGE = 'x'.repeat(200_000);
const WORK = { kind: 'handler', handler: 'resize', payload: LARGE } as const;

/** 10 MB of waiting tasks. */
async function submitLarge() {
  const stage = await Stage.open();
  const store = new TaskStore(stage.client, stage.layout);
  const taskIds = Array.from({ length: 50 }, (_, at) => idOf(at + 1));
  await store.submit(taskIds.map((taskId) => ({ taskId, spec: specOf({ work: WORK, tags: { id: taskId } }) })));
  return { stage, store, taskIds, paths: taskIds.map((taskId) => stage.layout.task(taskId)) };
}

test('readPages() and readOutlines() hold a bounded part of large tasks', async () => {
  const { stage, store, taskIds, paths } = await submitLarge();
  let next = 0;
  for await (const { start, results } of readPages(stage.client, paths)) {
    expect(start).toBe(next);
    expect(results.length * LARGE.length).toBeLessThan(5 * MIB);
    next += results.length;
  }
  expect(next).toBe(paths.length);
  const buffers = (await readOutlines(stage.client, paths)).map((one) =>
    'data' in one ? one.data?.buffer : undefined,
  );
  expect([...new Set(buffers)].reduce((sum, buffer) => sum + (buffer?.byteLength ?? MIB), 0)).toBeLessThan(MIB / 2);
  expect((await store.readSpecOutlines(taskIds)).map(findValue)).toEqual(
    taskIds.map((id) => specOf({ work: { ...WORK, payload: null }, tags: { id } })),
  );
});

test('an outline keeps the definition of a workflow, the name of a program and the outcome of a task', async () => {
  const stage = await Stage.open();
  const store = new TaskStore(stage.client, stage.layout);
  const workflow = { name: 'nap', steps: { rest: { sleep: 1_000 } } };
  const specs = [
    specOf({ work: { kind: 'handler', handler: 'workflow:nap', payload: { workflow, input: LARGE } } }),
    specOf({ work: { kind: 'command', argv: ['echo', LARGE] } }),
  ];
  const taskIds = [idOf(1), idOf(2)];
  await store.submit(specs.map((spec, at) => ({ taskId: taskIds[at] as TaskId, spec })));
  await stage.finish([idOf(1)], { result: LARGE });
  const outlines = (await store.readSpecOutlines(taskIds)).flatMap((spec) => findValue(spec) ?? []);
  expect(outlines.map(({ work }) => work)).toEqual([
    { kind: 'handler', handler: 'workflow:nap', payload: { workflow, input: null } },
    { kind: 'command', argv: ['echo'] },
  ]);
  expect(outlines.map(toRequirements)).toEqual(specs.map(toRequirements));
  expect((await store.readStatusOutlines(taskIds)).map(findValue)).toEqual([
    { outcome: 'succeeded', attempts: 1, finishedAt: 2_000, startedAt: 1_000 },
    undefined,
  ]);
});

test('move() rewrites large tasks one page at a time, with their payloads', async () => {
  const { stage, store, taskIds } = await submitLarge();
  const [reads, writes] = [jest.spyOn(stage.client, 'multiRead'), jest.spyOn(stage.client, 'multi')];
  expect(await new TaskChangesStore(stage.client, stage.layout).move(taskIds, 'bulk')).toEqual(taskIds);
  const lastPath = stage.layout.task(taskIds.at(-1) as TaskId);
  const lastRead = reads.mock.calls.findLastIndex(([parts]) => parts.some(({ path }) => path === lastPath));
  expect(writes.mock.invocationCallOrder[0]).toBeLessThan(reads.mock.invocationCallOrder[lastRead] as number);
  for (const spec of await store.readSpecs(taskIds))
    expect(findValue(spec)).toMatchObject({ queue: 'bulk', work: WORK });
});

test('list() returns large tasks whole, and remove() deletes them', async () => {
  const { stage, store, taskIds } = await submitLarge();
  await stage.finish(taskIds);
  const { tasks } = await (await stage.reeve()).list({ text: 'xxx' });
  expect(tasks.map(({ spec }) => spec?.work)).toEqual(taskIds.map(() => WORK));
  expect(await new TaskChangesStore(stage.client, stage.layout).remove(taskIds)).toEqual(taskIds);
  expect((await store.readSpecs(taskIds)).filter(({ kind }) => kind !== 'missing')).toEqual([]);
});

/** Returns a function that sums the data which all clients have received in bulk reads since. */
function countReadBytes(): () => Promise<number> {
  const { mock } = jest.spyOn(Client.prototype, 'multiRead');
  const start = mock.results.length;
  return async () => {
    const replies = await Promise.all(
      mock.results.slice(start).map(({ value }) => value as ReturnType<Client['multiRead']>),
    );
    return replies.flat().reduce((sum, result) => sum + ('data' in result ? (result.data?.length ?? 0) : 0), 0);
  };
}

test('list() reads a bounded part of large tasks for a short page, and continues in order', async () => {
  const { stage, taskIds } = await submitLarge();
  const reeve = await stage.reeve();
  const sumBytes = countReadBytes();
  const { tasks, next } = await reeve.list({ limit: 2 });
  expect(await sumBytes()).toBeLessThan(2 * MIB);
  const rest = await reeve.list({ before: next });
  expect([...tasks, ...rest.tasks].map(({ taskId }) => taskId)).toEqual(taskIds.toReversed());
});

test.each(['before', 'after'])('watch() reads a bounded part of large results written %s it is armed', async (when) => {
  const { stage, taskIds } = await submitLarge();
  const finishAll = async () => {
    for (const taskId of taskIds) await stage.finish([taskId], { result: LARGE });
  };
  const reeve = await stage.reeve();
  if (when === 'before') await finishAll();
  const sumBytes = countReadBytes();
  const finished: TaskId[] = [];
  for await (const change of reeve.watch({ taskIds })) {
    if (change.kind === 'armed' && when === 'after') await finishAll();
    if (change.kind !== 'finished') continue;
    expect(change.status.result).toBe(LARGE);
    expect((await sumBytes()) - finished.length * LARGE.length).toBeLessThan(6 * MIB);
    if (finished.push(change.taskId) === taskIds.length) break;
  }
  expect(finished).toEqual(taskIds);
});

test('HistoryClient.getOutlines() requests large runs in parts of at most 8 MiB, and drops their values', async () => {
  const history = new HistoryClient({} as ReconnectingClient, new Layout());
  const counts: number[] = [];
  jest.spyOn(history, 'call').mockImplementation(async (_, body) => {
    const { taskIds } = body as { readonly taskIds: readonly TaskId[] };
    counts.push(taskIds.length);
    const status = { outcome: 'succeeded', attempts: 1, finishedAt: 2_000, result: LARGE } as const;
    return { runs: taskIds.map((taskId) => ({ taskId, run: 0, spec: specOf({ work: WORK }), status })) };
  });
  const runs = await history.getOutlines(Array.from({ length: 50 }, (_, at) => idOf(at + 1)));
  expect([counts, runs.size]).toEqual([[16, 16, 16, 2], 50]);
  expect(JSON.stringify([...runs.values()]).length).toBeLessThan(LARGE.length);
});

test('status(), counts and the choice of tasks to retry download no large payloads or results', async () => {
  const { stage, taskIds } = await submitLarge();
  for (const taskId of taskIds.slice(0, 10)) await stage.finish([taskId], { result: LARGE });
  await stage.finish(taskIds.slice(10, 12), { outcome: 'failed' });
  const reeve = await stage.reeve();
  const sumBytes = countReadBytes();
  expect(await reeve.status()).toMatchObject({ counts: 'exact', tasks: { waiting: 38, succeeded: 10, failed: 2 } });
  expect(await reeve.tasks.count({ tags: { id: taskIds[0] as TaskId } })).toBe(1);
  expect(await reeve.tasks.retry({ state: 'failed' }, { dryRun: true })).toMatchObject({ tasks: 2 });
  expect(await sumBytes()).toBeLessThan(LARGE.length);
});

test.each([250, 500, 1_000])(
  'status() reads under 500 bytes of a task with a payload of %i characters, and finds the only one that cannot start',
  async (length) => {
    const stage = await Stage.open();
    await stage.addPrimary('m1');
    await stage.addWorker('w1');
    const reeve = await stage.reeve();
    const payload = 'x'.repeat(length);
    await reeve.submitAll(
      Array.from({ length: 500 }, (_, at) => ({ handler: at === 250 ? 'typo' : 'resize', payload })),
    );
    const sumBytes = countReadBytes();
    const status = await reeve.status();
    // This primary publishes no counts, so the counts and the reasons each read the tasks.
    expect(await sumBytes()).toBeLessThan(2 * 500 * 500);
    expect(status).not.toHaveProperty('areReasonsSampled');
    expect(status.reasons).toMatchObject([
      { code: 'next_in_line', tasks: 499 },
      { code: 'handler_not_loaded', tasks: 1 },
    ]);
  },
);

test('a text filter still searches large payloads', async () => {
  const { stage, taskIds } = await submitLarge();
  await stage.finish(taskIds.slice(0, 2), { outcome: 'failed' });
  const reeve = await stage.reeve();
  expect(await reeve.tasks.count({ text: 'xxx' })).toBe(taskIds.length);
  expect(await reeve.tasks.retry({ text: 'xxx', state: 'failed' }, { dryRun: true })).toMatchObject({ tasks: 2 });
});

test('an outline of a spec with line breaks in other places is read whole', async () => {
  const { stage, store, taskIds, paths } = await submitLarge();
  const spec = specOf({ queue: 'by-hand' });
  await stage.client.setData(
    paths[1] as string,
    Buffer.from(JSON.stringify(JSON.parse(String(encodeSpec(spec))), null, 2)),
  );
  const outlines = (await store.readSpecOutlines(taskIds)).map(findValue);
  expect(outlines.slice(0, 2)).toEqual([specOf({ work: { ...WORK, payload: null }, tags: { id: idOf(1) } }), spec]);
});

test('status() reads a bounded part of the large tasks of version 1.2, and every small task', async () => {
  const stage = await Stage.open();
  const reeve = await stage.reeve();
  const oneLine = String(encodeSpec(specOf({ work: WORK, queue: 'large' }))).replace('\n', '');
  for (let n = 1; n <= 200; n += 1) await stage.client.create(stage.layout.task(idOf(n)), Buffer.from(oneLine));
  await reeve.submitAll(Array.from({ length: 20 }, (_, at) => ({ handler: 'resize', queue: `small-${at}` })));
  const sumBytes = countReadBytes();
  const { queues, reasons, counts } = await reeve.status();
  // Without a primary, the counts and the reasons each take a sample.
  expect(await sumBytes()).toBeLessThan(2 * 10 * MIB);
  expect(counts).toBe('estimated');
  expect(queues.map(({ waiting }) => waiting)).toEqual([200, ...Array(20).fill(1)]);
  expect(reasons).toEqual([expect.objectContaining({ code: 'no_primary', tasks: 220 })]);
});

test('a search for failed tasks does not read the payloads of the others', async () => {
  const { stage, taskIds } = await submitLarge();
  await stage.finish(taskIds.slice(0, 2), { outcome: 'failed' });
  await stage.finish(taskIds.slice(2));
  const reeve = await stage.reeve();
  const sumBytes = countReadBytes();
  expect((await reeve.list({ state: 'failed' })).tasks.map(({ taskId }) => taskId)).toEqual([idOf(2), idOf(1)]);
  expect(await reeve.tasks.count({ state: 'failed' })).toBe(2);
  expect(await sumBytes()).toBeLessThan(MIB);
});

test('status() reads a backlog with fewer requests than there are buckets, so that a distant caller gets it in time', async () => {
  const stage = await Stage.open();
  const reeve = await stage.reeve();
  await reeve.submitAll(Array.from({ length: 1_500 }, () => ({ handler: 'resize' })));
  const { mock } = jest.spyOn(Client.prototype, 'multiRead');
  const start = mock.calls.length;
  expect((await reeve.status()).queues).toEqual([{ queue: 'default', waiting: 1_500, running: 0 }]);
  expect(mock.calls.length - start).toBeLessThan(buckets.length);
});
