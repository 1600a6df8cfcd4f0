import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { Client } from '@reeve/client';
import { ConfigPublisher } from '@reeve/configuration';
import { type RunningHistory, runHistory } from '@reeve/history';
import { connect, runWorker } from '@reeve/library';
import { runMaster } from '@reeve/master';
import { acceptBlobLoss } from '@reeve/operations/history/manage-history';
import { durableHandler, newTaskId, type Reeve, type RunContext, type TaskHandle } from '@reeve/sdk';
import { getSession, verifyBlobs } from '@reeve/sdk/following';
import { HistoryStore, hashBlob, listBlobProblems } from '@reeve/task-store';
import { findPayloadBlob, Layout, VALUE_BYTES_MAX } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { startCoordinator } from '../../../apps/history/test/cluster.ts';

const LARGE = 'é'.repeat(150_000);
const layout = new Layout();
let client: Client;
let reeve: Reeve;
let address: string;
let directory: string;
let history: RunningHistory;
let produced = 0;
let booked = 0;

const handlers = {
  echo: (payload: unknown) => payload,
  produce: () => `${++produced}${LARGE}`,
  resume: async (_: unknown, { saved, save }: RunContext) =>
    saved ?? save(LARGE).then(() => Promise.reject(new RangeError('again'))),
  book: durableHandler({
    async run(_: unknown, { step }) {
      await step('reserve', () => 'seat', { undo: () => {} });
      booked += 1;
      return LARGE;
    },
  }),
  listen: durableHandler({ run: async (_: unknown, { waitForSignal }) => (await waitForSignal('go'))?.payload }),
  talk: durableHandler({
    async run(payload: string, { step, waitForSignal, submit }) {
      const parts: unknown[] = [
        await step('large', () => payload),
        await (await submit('echo', payload, { childKey: 'a' })).result(),
      ];
      for (let at = 0; at < 45; at += 1) parts.push(await step(`${at}`, () => 'x'.repeat(100_000)));
      return [...parts, (await waitForSignal('go'))?.payload].join('').length;
    },
  }),
};

async function startHistory(): Promise<void> {
  history = await runHistory({ connect: address, database: { kind: 'sqlite', directory, freeBytesMin: 0 } });
}

async function findFile(task: TaskHandle): Promise<string> {
  return join(directory, 'blobs/default', `${findPayloadBlob((await task.describe()).spec.work)?.id}`);
}

beforeAll(async () => {
  const coordinator = await startCoordinator();
  [client, address, directory] = [coordinator.client, `127.0.0.1:${coordinator.port}`, temporaryDirectory()];
  const master = await runMaster({ connect: address });
  atTestEnd(() => master.stop());
  await startHistory();
  atTestEnd(() => history.stop());
  const worker = await runWorker({ connect: address, handlers, concurrency: 1, signals: [], logger: silent });
  atTestEnd(() => worker.stop());
  reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
});

test('payloads, results, checkpoints, shards and workflows carry large values', async () => {
  const steps = {
    a: { task: { handler: 'echo', payload: { $from: 'input' } } },
    b: { task: { handler: 'echo', payload: { $from: 'a' } } },
  };
  const tasks = await Promise.all([
    reeve.submit('echo', LARGE, { debounce: { key: 'a', wait: 1 } }),
    reeve.submit('resume', null, { retries: 1, backoffMs: 1 }),
    reeve.workflows.submit('flow', { steps, result: { $from: 'b' } }, LARGE),
    reeve.submit('echo', LARGE, { shards: 2 }),
  ]);
  const results = await Promise.all(tasks.map((task) => task.result()));
  expect(results.flat().map((result) => result === LARGE)).toEqual([true, true, true, true, true]);
});

test('a durable task replays large steps and children, and receives a large signal', async () => {
  const task = await reeve.submit('talk', LARGE);
  await eventuallyPasses(async () => {
    const { retry, status } = await task.describe();
    expect([retry?.suspended?.signals, status?.error]).toEqual([['go'], undefined]);
  });
  await task.sendSignal('go', LARGE);
  expect(await task.result()).toBe(3 * LARGE.length + 4_500_000);
});

test('a repeated id compares large payloads, and what cannot be stored is refused', async () => {
  const id = newTaskId();
  await reeve.submit('echo', LARGE, { id });
  await reeve.submit('echo', LARGE, { id });
  await expect(reeve.submit('echo', `${LARGE}!`, { id })).rejects.toMatchObject({ code: 'task_exists' });
  const { taskId } = await reeve.submit('echo', { text: LARGE, n: 1 });
  await reeve.submit('echo', { n: 1, text: LARGE }, { id: taskId });
  await expect(reeve.submit('echo', { n: 2, text: LARGE }, { id: taskId })).rejects.toMatchObject({
    code: 'task_exists',
  });
  await expect(reeve.submit('echo', 'x'.repeat(VALUE_BYTES_MAX))).rejects.toMatchObject({ code: 'invalid_task' });
  await expect(
    reeve.schedules.put('a', { cron: '@daily', task: { handler: 'echo', payload: LARGE.repeat(4) } }),
  ).rejects.toMatchObject({ code: 'invalid_schedule' });
});

test('the token of a viewer permits no upload', async () => {
  const headers = { authorization: `Bearer ${(await new HistoryStore(client, layout.root).read())?.token}` };
  const url = `${history.address}/v1/namespaces/default/blobs?task=${newTaskId()}&sha256=${hashBlob('1')}`;
  expect((await fetch(url, { method: 'POST', headers, body: '1' })).status).toBe(401);
});

test('the retry of an archived task keeps its payload when the original is erased', async () => {
  const task = await reeve.submit('echo', LARGE);
  await task.finished();
  const { history: archive } = getSession(reeve);
  await eventually(async () => (await archive.get([task.taskId])).size === 1, { what: 'it is archived' });
  await client.multi([layout.task(task.taskId), layout.status(task.taskId)].map((path) => ({ op: 'delete', path })));
  const [file, again] = [await findFile(task), await task.rerun()];
  expect(existsSync(file)).toBe(true);
  await archive.erase([task.taskId]);
  await eventually(() => !existsSync(file), { what: 'the blob is erased' });
  expect([(await again.result()) === LARGE, existsSync(await findFile(again))]).toEqual([true, true]);
});

test('a lost payload is reported, and its task waits until it is restored', async () => {
  const submit = (options = {}) => reeve.submit('echo', LARGE, { delay: '1h', repeat: 'once', ...options });
  const tasks = [await submit(), await submit({ unique: 'held' })];
  const files = await Promise.all(tasks.map(findFile));
  for (const file of files) renameSync(file, `${file}.away`);
  for (const task of tasks) await task.start();
  for (const task of tasks)
    await eventuallyPasses(async () => expect((await task.describe()).reason?.code).toBe('awaiting_blob'));
  await eventuallyPasses(async () => expect((await new HistoryStore(client, layout.root).read())?.lost?.tasks).toBe(2));
  expect(await verifyBlobs(reeve, {})).toMatchObject({ failed: 2 });
  for (const file of files) renameSync(`${file}.away`, file);
  await tasks[0]?.start().catch(() => {});
  for (const task of tasks) expect(await task.finished()).toMatchObject({ outcome: 'succeeded', attempts: 1 });
});

test('a task whose checkpoint or signal is lost has the reason awaiting_blob until it is restored', async () => {
  const folder = join(directory, 'blobs/default');
  const listFiles = () =>
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((one) => one.isFile())
      .map((one) => join(one.parentPath, one.name));
  const before = new Set(listFiles());
  const retried = await reeve.submit('resume', null, { retries: 1, backoffMs: 3_600_000 });
  const signalled = await reeve.submit('listen', null, { delay: '1h' });
  await signalled.sendSignal('go', LARGE);
  await eventually(async () => (await retried.describe()).retry?.attempts === 1, { what: 'it has saved and failed' });
  const files = listFiles().filter((file) => !before.has(file));
  for (const file of files) renameSync(file, `${file}.away`);
  for (const task of [retried, signalled]) await task.start();
  for (const task of [retried, signalled])
    await eventuallyPasses(async () => expect((await task.describe()).reason?.code).toBe('awaiting_blob'));
  for (const file of files) renameSync(`${file}.away`, file);
  for (const task of [retried, signalled]) expect((await task.result()) === LARGE).toBe(true);
});

test('a corrupt payload fails its task at once, and a retry succeeds after a restore', async () => {
  const task = await reeve.submit('echo', LARGE, { delay: '1h', retries: 3 });
  const file = await findFile(task);
  writeFileSync(file, `"${LARGE.replace('é', 'è')}"`);
  await task.start();
  const error = { code: 'blob_missing', message: expect.stringContaining('reeve tasks retry') };
  expect(await task.finished()).toMatchObject({ attempts: 1, error });
  await eventuallyPasses(async () => {
    const { servers = [] } = (await new HistoryStore(client, layout.root).read()) ?? {};
    expect(listBlobProblems({ servers })).toMatchObject([{ code: 'blob_store_corrupt' }]);
  });
  writeFileSync(file, JSON.stringify(LARGE));
  await task.retry();
  expect((await task.result()) === LARGE).toBe(true);
});

test('a replay that misses the result of a child fails its task without a retry, once the loss is accepted', async () => {
  let childId = '';
  const parent = durableHandler({
    async run(_: unknown, { submit, waitForSignal, step }) {
      const child = await submit('echo', LARGE, { childKey: 'a', queue: 'default' });
      await child.result().catch(() => {});
      await step('child', () => {
        childId = child.taskId;
      });
      await waitForSignal('go');
    },
  });
  const start = () => runWorker({ connect: address, handlers: { parent }, signals: [], logger: silent });
  const first = await start();
  const task = await reeve.submit('parent', null, { retries: 3, backoffMs: 1 });
  await eventually(async () => (await task.describe()).reason?.code === 'awaiting_signal', { what: 'it waits' });
  await first.drain();
  rmSync(join(directory, 'blobs/default', `${(await reeve.task(childId).describe()).status?.resultBlob?.id}`));
  const second = await start();
  atTestEnd(() => second.stop());
  await task.sendSignal('go');
  await expect(reeve.task(childId).result()).rejects.toMatchObject({ code: 'blob_missing' });
  expect((await task.describe()).status).toBeUndefined();
  expect(await acceptBlobLoss(client, layout.root)).toBe('blobs');
  const error = { code: 'blob_missing', message: expect.not.stringMatching(/restore/i) };
  expect(await task.finished()).toMatchObject({ outcome: 'failed', error });
});

test.each(['failed', 'cancelled'])(
  'a %s task with a corrupt payload stores that its undo has not run',
  async (outcome) => {
    const name = `undoing-${outcome}`;
    const undoing = durableHandler({
      async run(_: unknown, { step, waitForSignal }) {
        await step('reserve', () => 'seat', { undo: () => {} });
        await waitForSignal('go');
      },
    });
    const start = () => runWorker({ connect: address, handlers: { [name]: undoing }, signals: [], logger: silent });
    const first = await start();
    const task = await reeve.submit(name, LARGE);
    await eventually(async () => (await task.describe()).reason?.code === 'awaiting_signal', { what: 'it waits' });
    await first.drain();
    writeFileSync(await findFile(task), `"${LARGE.replace('é', 'è')}"`);
    await (outcome === 'cancelled' ? task.cancel() : task.sendSignal('go'));
    const second = await start();
    atTestEnd(() => second.stop());
    await task.finished();
    const stored = JSON.parse(`${(await client.getData(layout.status(task.taskId))).data}`);
    const message = expect.stringMatching(/[^.]; the work of step reserve was not undone$/);
    expect(stored).toMatchObject({ outcome, error: { undoFailed: true, message } });
  },
);

test('blobs count towards the byte quota of a namespace', async () => {
  await reeve.namespaces.create('small');
  await reeve.namespaces.limit('small', { bytes: 250_000 });
  const { root, full } = new Layout('/reeve/namespaces/small');
  await eventually(async () => (await new HistoryStore(client, root).read())?.servers.length === 1, {
    what: 'it has a store',
  });
  const small = await connect({ connect: address, namespace: 'small' });
  atTestEnd(() => small.close());
  await small.submit('echo', LARGE);
  await eventually(async () => Boolean((await client.exists(full))?.dataLength), { what: 'it is full' });
});

test('an outage of the store delays only large values, and repeats no at-most-once task', async () => {
  await new ConfigPublisher(client, { path: '/reeve/config', author: 'test' }).publish({
    set: { 'storage/inlineMax': '1K' },
  });
  const thrifty = await connect({ connect: address });
  atTestEnd(() => thrifty.close());
  const medium = 'x'.repeat(2_000);
  const payloads = ['a', 'b', 'é'].map((text) => text.repeat(2_000));
  const bulk = await thrifty.submitAll(payloads.map((payload) => ({ handler: 'echo', payload })));
  expect(await Promise.all(bulk.map((task) => task.result()))).toEqual(payloads);
  for (const task of bulk) expect(existsSync(await findFile(task))).toBe(true);
  const reader = await thrifty.submit('echo', medium, { delay: '1h', repeat: 'once' });
  await history.stop();
  await reader.start();
  await eventually(async () => (await reader.describe()).retry?.lastError?.code === 'blob_store_unavailable', {
    what: 'it is deferred',
  });
  await reeve.queues.set('default', { limit: 1 });
  const writer = await reeve.submit('produce', null, { repeat: 'once' });
  await eventually(() => produced === 1, { what: 'the result is ready' });
  const discarded = await reeve.submit('produce');
  await eventually(() => produced === 2, { what: 'the second result is ready' });
  await discarded.cancel();
  expect((await discarded.finished()).error?.message).toMatch(/^The handler had returned/);
  const [completed, forced] = [await reeve.submit('book'), await reeve.submit('book')];
  await eventually(() => booked === 2, { what: 'both durable handlers have returned' });
  await Promise.all([completed.cancel(), forced.cancel()]);
  await forced.cancel({ force: true });
  expect(await forced.finished()).toMatchObject({ outcome: 'cancelled' });
  expect(await (await thrifty.submit('echo', medium, { repeat: 'once' })).result()).toBe(medium);
  await expect(reeve.submitAll([{ handler: 'echo', payload: LARGE }], { timeoutMs: 500 })).rejects.toMatchObject({
    code: 'blob_store_unavailable',
  });
  await startHistory();
  expect(await reader.finished()).toMatchObject({ attempts: 1, result: medium });
  expect((await writer.result()) === `1${LARGE}`).toBe(true);
  expect((await completed.result()) === LARGE).toBe(true);
  await reeve.queues.set('default', { limit: null });
});
