import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import type { TaskPage } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { connect, type Reeve, type SubmitOptions, type TaskId } from '@reeve/sdk';
import { ChangeFeed } from '@reeve/sdk/following';
import { atTestEnd, eventually, type FaultProxy, startFaultProxy } from '@reeve/testkit';
import { TaskWatcher } from '../../../../apps/console/src/cache/task-watcher.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';

jest.setTimeout(90_000);

const HOUR_MS = 3_600_000;

let isBroken = false;
/** Tasks run until it resolves. */
let mayFinish = Promise.resolve();
const handlers = {
  work: async () => {
    await mayFinish;
    if (isBroken) throw new RangeError('broken');
  },
};

let box: TestReeve;
let reeve: Reeve;
let proxy: FaultProxy;
/** Connects to the coordinator through the proxy. */
let cutOff: TestConsole;
/** Changes tasks during the outage. */
let other: TestConsole;
/** The number of buckets listed by each resynchronization of `cutOff`. */
const listed: number[] = [];
/** Each change of `cutOff` waits for the next of these, if there is one. */
const holds: Promise<void>[] = [];

/** Lets `holds` delay the changes of the next console that starts. */
function delayChanges(): void {
  const { read } = ChangeFeed.prototype;
  jest.spyOn(ChangeFeed.prototype, 'read').mockImplementationOnce(async function* (this: ChangeFeed) {
    for await (const change of read.call(this)) {
      await holds.shift();
      yield change;
    }
  });
}

beforeAll(async () => {
  box = await startReeve({ handlers });
  atTestEnd(box.stop);
  reeve = await connect({ connect: box.connect });
  atTestEnd(() => reeve.close());
  proxy = await startFaultProxy(Number(box.connect.split(':').at(-1)));
  const debug = (facts: object) => void ('bucketsListed' in facts && listed.push(Number(facts.bucketsListed)));
  delayChanges();
  cutOff = await startConsole(proxy.address, { logger: { debug, info() {}, warn() {}, error() {} } });
  other = await startConsole(box.connect);
  await eventually(() => listed.length > 0, { what: 'the console has listed all tasks' });
});

/** Waits until a console shows the task with these fields, or not at all for `undefined`. */
async function shows(it: TestConsole, taskId: TaskId, wanted: Record<string, unknown> | undefined): Promise<void> {
  const isSo = async () => {
    const shown = (await it.ask<TaskPage>('/tasks?limit=200')).tasks.find((task) => task.taskId === taskId);
    if (wanted === undefined) expect(shown).toBeUndefined();
    else expect({ notBefore: undefined, ...shown }).toMatchObject(wanted);
    return true;
  };
  await eventually(isSo, { what: `the console shows ${JSON.stringify(wanted)}`, deadlineMs: 30_000 });
}

/** Submits a task with a unique tag, and waits until both consoles show it. */
async function known(tag: string, state: string, options: SubmitOptions = {}) {
  const task = await reeve.submit('work', null, { ...options, tags: { tag } });
  for (const it of [cutOff, other]) await shows(it, task.taskId, { state, spec: { tags: { tag } } });
  return task;
}

async function change(tag: string, order: object): Promise<void> {
  const headers = { authorization: `Bearer ${other.key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ ...order, filter: { tag: { tag } } });
  const answer = await other.send('/api/v1/tasks/change', { method: 'POST', headers, body });
  expect(answer.body).toContain('"done":1');
}

/** Runs a callback while the console is disconnected. Returns how many buckets it lists after reconnecting. */
async function unseen(deed: () => Promise<unknown>): Promise<number | undefined> {
  const before = listed.length;
  await proxy.refuse();
  await deed().finally(() => proxy.accept());
  await eventually(() => listed.length > before, { what: 'the console has compared', deadlineMs: 30_000 });
  return listed[before];
}

describe('a console that reconnects to the coordinator', () => {
  test('lists no bucket if it missed nothing', async () => {
    const again = await known('twice', 'succeeded');
    await again.retry().then(() => again.finished());
    await known('deleted', 'succeeded');
    await change('deleted', { do: 'delete' });
    const last = await known('last', 'succeeded');
    expect(await unseen(async () => {})).toBe(0);
    await shows(cutOff, last.taskId, { state: 'succeeded' });
  });

  test('shows a task that was submitted and finished during the gap, listing only its bucket', async () => {
    const ids: TaskId[] = [];
    const buckets = await unseen(async () => {
      const task = await reeve.submit('work', null);
      await task.finished();
      ids.push(task.taskId);
    });
    expect(buckets).toBe(1);
    await shows(cutOff, ids[0] as TaskId, { state: 'succeeded', spec: { queue: 'default' } });
  });

  test('removes a deleted task and keeps the others', async () => {
    const [goes, stays] = [await known('goes', 'succeeded'), await known('stays', 'succeeded')];
    await unseen(() => change('goes', { do: 'delete' }));
    await shows(cutOff, goes.taskId, undefined);
    await shows(cutOff, stays.taskId, { state: 'succeeded' });
  });

  test('shows the new outcome of a retried task', async () => {
    isBroken = true;
    const task = await known('again', 'failed');
    isBroken = false;
    await unseen(() => task.retry().then(() => task.finished()));
    await shows(cutOff, task.taskId, { state: 'succeeded' });
  });

  test('shows the outcome of a task whose retry it applies after listing that outcome', async () => {
    isBroken = true;
    const task = await known('late', 'failed');
    isBroken = false;
    const [firstGap, retry, finish] = [deferred(), deferred(), deferred()];
    const readThroughConsole = () => eventually(() => cutOff.ask(`/tasks/${task.taskId}`), { what: 'it is connected' });
    holds.push(firstGap.promise, retry.promise);
    mayFinish = finish.promise;
    await proxy.refuse();
    await proxy.accept();
    await eventually(() => holds.length === 1, { what: 'the console has reconnected' });
    await task.retry();
    await readThroughConsole();
    await proxy.refuse();
    finish.resolve();
    await task.finished();
    await proxy.accept();
    const before = listed.length;
    firstGap.resolve();
    await eventually(() => listed.length === before + 1, { what: 'the console has compared' });
    retry.resolve();
    await eventually(() => listed.length === before + 2, { what: 'the console has compared again' });
    await shows(cutOff, task.taskId, { state: 'succeeded' });
  });

  test.each([
    ['still waits', 'elsewhere', 'waiting'],
    ['has run there', 'default', 'succeeded'],
  ])('shows the new queue of a task that was moved and %s', async (_, queue, state) => {
    const task = await known(queue, 'waiting', { queue: 'nowhere' });
    await unseen(async () => {
      await change(queue, { do: 'move', to: queue });
      await shows(other, task.taskId, { state, spec: { queue } });
    });
    await shows(cutOff, task.taskId, { state, spec: { queue } });
  });

  test('shows no delay for a task that was started early', async () => {
    const task = await known('early', 'waiting', { queue: 'nowhere', delayMs: HOUR_MS });
    await shows(cutOff, task.taskId, { notBefore: expect.any(Number) });
    await unseen(() => task.start());
    for (const it of [other, cutOff]) await shows(it, task.taskId, { state: 'waiting', notBefore: undefined });
  });
});

describe('a bulk change over HTTP', () => {
  test('selects the tasks that the console has not heard of yet', async () => {
    const filter = { queue: 'unheard' };
    proxy.delay(50);
    try {
      const task = await reeve.submit('work', null, filter);
      expect(await cutOff.ask('/tasks/change', { do: 'cancel', filter })).toMatchObject({ done: 1 });
      await task.finished();
      expect(await cutOff.ask('/tasks/change', { do: 'delete', filter })).toMatchObject({ done: 1 });
    } finally {
      proxy.delay(0);
    }
  });

  test('selects the tasks of an outage before the console has listed them', async () => {
    const filter = { queue: 'unlisted' };
    await proxy.refuse();
    await Promise.all(Array.from({ length: 600 }, () => reeve.submit('work', null, filter)));
    await proxy.accept();
    const preview = await cutOff.ask('/tasks/change', { do: 'cancel', filter, dryRun: true });
    expect([preview.tasks, preview.reading]).toEqual([600, undefined]);
  });

  test('selects the tasks that were moved during an outage by their new queue', async () => {
    const count = async (queue: string) =>
      (await cutOff.ask('/tasks/change', { do: 'cancel', filter: { queue }, dryRun: true })).tasks;
    await reeve.submitAll(Array.from({ length: 3_000 }, () => ({ handler: 'work', queue: 'before' })));
    expect(await count('before')).toBe(3_000);
    await unseen(() => reeve.tasks.move({ queue: 'before' }, { to: 'after' }));
    expect(await count('after')).toBe(3_000);
  });

  test('reports that it is incomplete if the index does not catch up', async () => {
    const behind = jest.spyOn(TaskWatcher.prototype, 'catchUp').mockResolvedValueOnce(false);
    const line = await other.ask('/tasks/change', { do: 'cancel', filter: { queue: 'empty' } });
    behind.mockRestore();
    expect(line).toMatchObject({ done: 0, reading: { tasks: expect.any(Number) } });
  });
});
