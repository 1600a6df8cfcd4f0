import { beforeAll, expect, jest, test } from '@jest/globals';
import { Client } from '@reeve/client';
import { readCancellation, readChangeZxid, TaskChangesStore } from '@reeve/task-store';
import { decodeCanceller, encodeCounts, encodePrimary, encodeRecord, type TaskId } from '@reeve/tasks';
import { eventually } from '@reeve/testkit';
import { type FindQuery, newTaskId, type Reeve, type TaskFilter, type TaskRequest } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;
const ids = new Map<string, TaskId>();

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  const submit = async (name: string, options: object) => {
    const { taskId } = await reeve.submit(name, { note: `for ${name}` }, { tags: { name }, ...options });
    ids.set(name, taskId);
    return taskId;
  };
  const suspend = (taskId: TaskId, suspended: object) =>
    stage.client.create(
      stage.layout.retry(taskId),
      encodeRecord('retry', { attempts: 1, workersLost: 0, notBefore: Date.now() + 3_600_000, suspended }),
    );
  await submit('ready', { fairnessKey: 'acme' });
  await submit('delayed', { fairnessKey: '42', delay: '1h' });
  await suspend(await submit('approval', { fairnessKey: 'acme2' }), { signals: ['approve', 'reject'] });
  await suspend(await submit('asleep', {}), { until: Date.now() + 3_600_000 });
  const resumed = await submit('resumed', {});
  await suspend(resumed, { signals: ['approve'] });
  await stage.addWorker('w1', [resumed]);
  await stage.finish([await submit('failed', { fairnessKey: 'acme' })], { outcome: 'failed' });
});

test.each<[TaskFilter, string[]]>([
  [{ fairnessKey: 'acme' }, ['failed', 'ready']],
  [{ fairnessKey: [42, 'acme2'] }, ['approval', 'delayed']],
  [{ awaitingSignal: true }, ['approval']],
  [{ awaitingSignal: 'reject' }, ['approval']],
  [{ awaitingSignal: 'other' }, []],
  [{ phase: 'sleeping' }, ['asleep', 'approval']],
  [{ state: ['running', 'failed'] }, ['failed', 'resumed']],
  [{ handler: 'ready', since: '1h' }, ['ready']],
  [{ handler: [] }, []],
  [{ until: '1h' }, []],
  [{ text: 'FOR delayed' }, ['delayed']],
  [{ tags: { name: ['ready', 'asleep'] } }, ['asleep', 'ready']],
  [{ finishedUntil: new Date(2_000) }, ['failed']],
])('tasks.list() and tasks.count() with %j find %j', async (filter, names) => {
  const { tasks } = await reeve.tasks.list(filter);
  expect(tasks.map(({ taskId, spec }) => [taskId, spec?.tags])).toEqual(names.map((name) => [ids.get(name), { name }]));
  expect(await reeve.tasks.count(filter)).toBe(names.length);
});

test.each<[unknown, unknown]>([
  [undefined, {}],
  [{}, {}],
  [{ tags: {} }, {}],
  [{ text: '' }, {}],
  [{ queue: 'default', fairnessKey: undefined }, {}],
  [{ queue: 'default', tags: {} }, {}],
  [{ queue: 'default', fairnessKey: null }, {}],
  [{ queue: 'default', tenant: 'acme' }, {}],
  [{ state: 'failed' }, {}],
  [{ since: '1700000000000' }, {}],
  [{ since: 1_000 }, {}],
  [{ since: -3_600_000 }, {}],
  [{ since: 1_700_000_000 }, {}],
  [{ since: new Date(1_700_000_000) }, {}],
  [{ finishedSince: 60_000 }, {}],
  [{ until: 1_700_000_000 }, {}],
  [{ queue: 'default' }, { upTo: '1h' }],
  [{ queue: 'default' }, { dryrun: true }],
  [{ queue: 'default' }, { perSecond: 0 }],
])('tasks.cancel() refuses the filter %p with the options %p', async (filter, options) => {
  await expect(reeve.tasks.cancel(filter as never, options as never)).rejects.toMatchObject({
    code: 'invalid_argument',
  });
});

test('queues.get() reads the tasks while there is no primary', async () => {
  const counts = { waiting: 4, ready: 1, delayed: 1, sleeping: 2, running: 1, failed: 1, succeeded: 0 };
  expect(await reeve.queues.get('default')).toMatchObject({ ...counts, counts: 'exact', paused: false });
});

test('bulk changes affect only the matching tasks', async () => {
  const mine = { handler: 'bulk', fairnessKey: 'a' };
  const handles = await reeve.submitAll([mine, mine, { ...mine, once: true }, { ...mine, fairnessKey: 'b' }]);
  expect(await reeve.tasks.move(mine, { to: 'slow', dryRun: true })).toMatchObject({ tasks: 3, done: 0 });
  expect(await reeve.tasks.move(mine, { to: 'slow', limit: 2 })).toMatchObject({ tasks: 2, done: 2 });
  expect(await reeve.tasks.count({ queue: 'slow' })).toBe(2);
  await stage.finish(
    handles.map(({ taskId }) => taskId),
    { outcome: 'failed' },
  );
  expect(await reeve.tasks.retry(mine)).toMatchObject({ done: 2, leftOut: { once: 1 } });
  expect(await reeve.tasks.delete({ ...mine, finishedUntil: 1_999 })).toMatchObject({ tasks: 0 });
  expect(await reeve.tasks.delete(mine)).toMatchObject({ done: 1 });
  expect(await reeve.tasks.cancel(mine)).toMatchObject({ done: 2 });
  expect(await reeve.tasks.count({ handler: 'bulk', state: 'failed' })).toBe(1);
});

test('a deletion right after a cancellation finds the cancelled tasks', async () => {
  const { taskId } = await reeve.submit('unwanted');
  const emptied = reeve.tasks.cancel({ handler: 'unwanted' }).then(() => reeve.task(taskId).describe());
  await eventually(() => stage.client.exists(stage.layout.cancel(taskId)), { what: 'the request is stored' });
  await stage.finish([taskId], { outcome: 'cancelled' });
  expect(await emptied).toMatchObject({ state: 'cancelled' });
  expect(await reeve.tasks.delete({ handler: 'unwanted' })).toMatchObject({ done: 1 });
});

test('a cancellation by filter acts for a parent that no worker runs', async () => {
  const tags = { customer: 'stalled' };
  const parent = await reeve.submit('workflow:order', null, { tags });
  const step = await reeve.submit('charge', null, { tags });
  const { spec } = await step.describe();
  const attached = { v: 1, ...spec, parent: parent.taskId, attached: true };
  await stage.client.setData(stage.layout.task(step.taskId), Buffer.from(JSON.stringify(attached)));
  expect(await reeve.tasks.cancel({ tags })).toMatchObject({ tasks: 2, done: 2 });
  const requests = await Promise.all(
    [parent, step].map(({ taskId }) => readCancellation(stage.client, { layout: stage.layout, taskId })),
  );
  expect(requests.map((request) => request && decodeCanceller(request))).toEqual(['operator', 'parent']);
  await stage.finish([parent.taskId, step.taskId], { outcome: 'cancelled' });
});

test('queues.set(), pause() and resume() change only the given settings', async () => {
  await reeve.queues.set('idle', { limit: 0, late: '30s', maxBacklog: 5 });
  await reeve.queues.set('idle', { maxBacklog: null });
  await reeve.queues.pause('idle', { reason: 'outage' });
  const idle = (await reeve.queues.list()).at(-1);
  expect(idle).toMatchObject({ queue: 'idle', limit: 0, lateMs: 30_000, paused: true, pause: { reason: 'outage' } });
  expect(idle).not.toHaveProperty('maxBacklog');
  await reeve.queues.resume('idle');
  expect(await reeve.queues.get('idle')).toMatchObject({ waiting: 0, paused: false });
});

test.each<object>([{}, { limit: -1 }, { limit: '3' }, { late: 'soon' }, { concurrency: 3 }])(
  'queues.set() refuses %j',
  async (settings) => {
    await expect(reeve.queues.set('idle', settings)).rejects.toMatchObject({ code: 'invalid_argument' });
  },
);

test.each<[TaskRequest, FindQuery]>([
  [
    { handler: 'fulfil', unique: 'a' },
    { handler: 'fulfil', unique: 'a' },
  ],
  [
    { handler: 'fulfil', unique: 'b', shards: 2 },
    { handler: { name: 'fulfil' }, unique: 'b' },
  ],
  [
    { handler: 'fulfil', debounce: { key: 'c', wait: '1h' } },
    { handler: 'fulfil', unique: 'c' },
  ],
  [
    { handler: 'fulfil', unique: { key: 'd', scope: 'all' } },
    { scope: 'all', unique: 'd' },
  ],
  [
    { argv: ['true'], unique: 'e' },
    { scope: 'commands', unique: 'e' },
  ],
  [
    { handler: 'workflow:ship', unique: 'f' },
    { workflow: 'ship', unique: 'f' },
  ],
])('find() returns the task %j until it is deleted', async (request, query) => {
  const tags = { key: query.unique };
  expect(await reeve.find(query)).toBeUndefined();
  const taskIds = (await reeve.submitAll([{ ...request, tags }])).map(({ taskId }) => taskId);
  expect([(await reeve.find(query))?.taskId]).toEqual(taskIds);
  expect(await reeve.find({ handler: 'other', unique: query.unique })).toBeUndefined();
  await stage.finish(taskIds);
  expect([(await reeve.find(query))?.taskId]).toEqual(taskIds);
  await reeve.tasks.delete({ tags });
  expect(await reeve.find(query)).toBeUndefined();
});

test("queues.get() and status() wait for the primary's counts to include the latest submit", async () => {
  const { client, layout } = stage;
  await stage.addPrimary('m1');
  const primary = encodePrimary({ masterId: 'm1', host: 'box', pid: 8, since: 1_000 });
  const { version: epoch } = await client.setData(layout.primary, primary);
  const encode = async (ready: number) =>
    encodeCounts({ epoch, zxid: await readChangeZxid(client, layout), queues: new Map([['big', { ready }]]) });
  await client.create(layout.counts, await encode(70));
  expect(await reeve.status()).toMatchObject({ tasks: { waiting: 70 }, queues: [{ queue: 'big', waiting: 70 }] });
  await reeve.submit('work', null, { queue: 'big' });
  const report = reeve.queues.get('big');
  // This takes more round trips than a read of the outdated counts.
  await reeve.tasks.count();
  await client.setData(layout.counts, await encode(71));
  expect(await report).toMatchObject({ waiting: 71 });
  await reeve.submit('work', null, { queue: 'big' });
  const reads = jest.spyOn(Client.prototype, 'multiRead');
  const status = reeve.status();
  const countPolls = () =>
    reads.mock.calls.filter(([parts]) => parts.length === 1 && parts[0]?.path === layout.counts).length;
  await eventually(() => countPolls() >= 8, { what: 'it waits longer than the command does' });
  await client.setData(layout.counts, await encode(72));
  expect(await status).toMatchObject({ counts: 'exact', tasks: { waiting: 72 } });
  reads.mockRestore();
});

test('cancel() reaches a task that is submitted during the call', async () => {
  const id = newTaskId();
  const spy = jest.spyOn(TaskChangesStore.prototype, 'cancel').mockImplementationOnce(async () => {
    await reeve.submit('late', null, { id });
    return [];
  });
  await reeve
    .task(id)
    .cancel({ reason: 'early' })
    .finally(() => spy.mockRestore());
  expect(await readCancellation(stage.client, { layout: stage.layout, taskId: id })).toMatchObject({ reason: 'early' });
});
