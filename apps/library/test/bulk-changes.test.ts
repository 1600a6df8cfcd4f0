import { expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler } from '@reeve/sdk';
import { getSession, selectTasks } from '@reeve/sdk/changing';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

test('cancelling durable parents together with their children runs the compensations', async () => {
  const undone: unknown[] = [];
  const saga = durableHandler({
    run: async (order, context) => {
      try {
        await (await context.submit('unserved', null, { childKey: 'ship' })).result();
      } catch (error) {
        await context.step('undo', () => undone.push(order), { cancellable: false });
        throw error;
      }
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { saga } });
  atTestEnd(stop);
  const filter = { tags: { customer: '42' } };
  const parents = await Promise.all([1, 2, 3].map((order) => reeve.submit('saga', order, filter)));
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 3, { what: 'the parents sleep' });
  expect(await reeve.tasks.cancel(filter)).toMatchObject({ tasks: 6, done: 6 });
  await Promise.all(parents.map((parent) => parent.finished()));
  expect(undone.toSorted()).toEqual([1, 2, 3]);
});

test('a repeated cancellation skips the tasks of a clean-up, at any depth', async () => {
  const saga = durableHandler({
    run: async (_, context) => {
      try {
        await context.waitForSignal('never');
      } finally {
        await (await context.submit('undo', null, { childKey: 'undo', detach: true })).result();
      }
    },
  });
  const undo = durableHandler({
    run: async (_, context) => (await context.submit('refund', null, { childKey: 'refund', delay: '1h' })).result(),
  });
  const { reeve, stop } = await startReeve({ handlers: { saga, undo } });
  atTestEnd(stop);
  const filter = { tags: { customer: '42' } };
  const parent = await reeve.submit('saga', null, filter);
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 1, { what: 'the parent sleeps' });
  await parent.cancel();
  await eventually(async () => (await reeve.tasks.count(filter)) === 3, { what: 'the refund is submitted' });
  expect(await reeve.tasks.cancel(filter)).toMatchObject({ tasks: 3, skipped: 2 });
  expect(await reeve.tasks.count({ state: 'cancelled' })).toBe(0);
  expect(await reeve.tasks.cancel({ handler: 'refund' })).toMatchObject({ done: 1 });
});

test.each(['child', 'shard'])(
  'a retry leaves out a %s that a later run of its deleted parent has replaced',
  async (kind) => {
    let calls = 0;
    const child = async () => (++calls === 1 ? Promise.reject(new Error('down')) : 'sent');
    const parent = handler({ run: async (_, context) => (await context.submit('child')).result() });
    const { reeve, stop } = await startReeve({ handlers: { parent, child } });
    atTestEnd(stop);
    const task = await (kind === 'child' ? reeve.submit('parent') : reeve.submit('child', null, { shards: 1 }));
    await task.finished();
    await task.retry({ fresh: true });
    await task.result();
    expect(await reeve.tasks.retry({ since: 0 })).toMatchObject({ done: 0, leftOut: { children: 1 } });
    expect(await reeve.tasks.delete({ state: 'succeeded' })).toMatchObject({ done: 2 });
    expect(await reeve.tasks.retry({ since: 0 })).toMatchObject({ done: 0, leftOut: { rerun: 1 } });
  },
);

test("a retry that is refused for one child's key reruns no other child", async () => {
  const child = () => Promise.reject(new Error('down'));
  const children: string[] = [];
  const parent = durableHandler({
    run: async (_, { submit }) => {
      const plain = await submit('child', null, { childKey: 'plain' });
      const keyed = await submit('child', null, { childKey: 'keyed', unique: 'key' });
      children.push(plain.taskId);
      await Promise.allSettled([plain.result(), keyed.result()]);
      throw new Error('incomplete');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { parent, child } });
  atTestEnd(stop);
  const task = await reeve.submit('parent');
  await task.finished();
  const plain = reeve.task(children[0] ?? '');
  const before = await plain.finished();
  await reeve.submit('child', null, { unique: 'key', delay: '1h' });
  await expect(task.retry()).rejects.toMatchObject({ code: 'key_taken' });
  expect(await plain.finished()).toEqual(before);
});

test('a retry by filter leaves out a superseded task with its child, and retries the latest one', async () => {
  const refund = () => Promise.reject(new Error('down'));
  const turn = durableHandler({
    run: async (_, { submit }) => (await submit('refund', null, { childKey: 'refund' })).result(),
  });
  const { reeve, stop } = await startReeve({ handlers: { turn, refund } });
  atTestEnd(stop);
  const ask = () => reeve.submit('turn', null, { unique: { key: 'chat', latestOnly: true } });
  await (await ask()).finished();
  const latest = await ask();
  await latest.finished();
  const children = await reeve.tasks.retry({ handler: 'refund' }, { dryRun: true });
  expect(children).toMatchObject({ tasks: 0, leftOut: { superseded: 1, refused: 1 } });
  expect(await reeve.tasks.retry({ since: 0 })).toMatchObject({ done: 1, failed: 0, leftOut: { superseded: 2 } });
  expect(await reeve.find({ handler: 'turn', unique: 'chat' })).toMatchObject({ taskId: latest.taskId });
});

test('the retry of a parent keeps the failure of a child that its sibling has superseded, and runs only the sibling', async () => {
  const ran: unknown[] = [];
  const child = (name: unknown) => Promise.reject(new Error(`run ${ran.push(name)}`));
  const parent = durableHandler({
    run: async (_, { submit }) => {
      for (const name of ['old', 'new']) {
        const task = await submit('child', name, { childKey: name, unique: { key: 'key', latestOnly: true } });
        await task.finished();
      }
      throw new Error('incomplete');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { parent, child } });
  atTestEnd(stop);
  const task = await reeve.submit('parent');
  await task.finished();
  await task.retry();
  await task.finished();
  expect(ran).toEqual(['old', 'new', 'new']);
});

test('a task that was selected by its worker still matches after it has gone to sleep', async () => {
  const mayContinue = deferred();
  const nap = durableHandler({
    run: (_, context) => mayContinue.promise.then(() => context.waitForSignal('never')),
  });
  const { reeve, stop } = await startReeve({ handlers: { nap } });
  atTestEnd(stop);
  const { taskId } = await reeve.submit('nap');
  await eventually(async () => (await reeve.tasks.count({ state: 'running' })) === 1, { what: 'it runs' });
  const filter = { worker: (await reeve.workers()).map(({ workerId }) => workerId) };
  const { signal } = new AbortController();
  const selection = await selectTasks(getSession(reeve), { do: 'cancel', filter, upTo: Date.now() }, { signal });
  mayContinue.resolve();
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 1, { what: 'it sleeps' });
  expect(await selection.stillFitting(selection.taskIds.slice(0, 1), signal)).toEqual([taskId]);
});

test.each([{}, { force: true }, { cascade: true }])(
  'a plain parent that is cancelled with its children ends as cancelled, with %j',
  async (options) => {
    const parent = handler({
      run: async (depth: number, context) => {
        const child = await context.submit(depth === 0 ? 'unserved' : 'parent', depth - 1);
        return child.result({ signal: context.signal });
      },
    });
    const { reeve, stop } = await startReeve({ handlers: { parent } });
    atTestEnd(stop);
    const filter = { tags: { customer: '42' } };
    await reeve.submit('parent', 1, filter);
    await eventually(async () => (await reeve.tasks.count(filter)) === 3, { what: 'the grandchild is submitted' });
    // One task at a time, and oldest last.
    expect(await reeve.tasks.cancel(filter, { ...options, perSecond: 2 })).toMatchObject({ tasks: 3, done: 3 });
    const { tasks } = await reeve.tasks.list(filter);
    const statuses = await Promise.all(tasks.map(({ taskId }) => reeve.task(taskId).finished()));
    expect(statuses.map(({ outcome }) => outcome)).toEqual(['cancelled', 'cancelled', 'cancelled']);
  },
);

test('a bulk retry runs the tasks of a serial key in the order of their submits', async () => {
  const ran: number[] = [];
  let isDown = true;
  const apply = (n: number) => (isDown ? Promise.reject(new Error('down')) : void ran.push(n));
  const { reeve, stop } = await startReeve({ handlers: { apply } });
  atTestEnd(stop);
  const numbers = Array.from({ length: 30 }, (_, n) => n);
  const tasks = await reeve.submitAll(
    numbers.map((payload) => ({ handler: 'apply', payload, keys: ['serial:account'] })),
  );
  await Promise.all(tasks.map((task) => task.finished()));
  isDown = false;
  expect(await reeve.tasks.retry({ handler: 'apply' }, { limit: 2 })).toMatchObject({ done: 2 });
  expect(await reeve.tasks.retry({ handler: 'apply' })).toMatchObject({ done: 28 });
  await Promise.all(tasks.map((task) => task.result()));
  expect(ran).toEqual(numbers);
});

test('a bulk retry runs only the newest payload of a debounce key', async () => {
  const ran: string[] = [];
  let isDown = true;
  const index = (text: string) => (isDown ? Promise.reject(new Error('down')) : void ran.push(text));
  const { reeve, stop } = await startReeve({ handlers: { index } });
  atTestEnd(stop);
  const run = async (key: string, revision: number) => {
    const task = await reeve.submit('index', `${key}${revision}`, { debounce: { key, wait: '1ms' } });
    await task.finished();
    return task;
  };
  for (const key of ['a', 'b']) await run(key, 1);
  const newest = await run('a', 2);
  isDown = false;
  await run('b', 2);
  expect(await reeve.tasks.retry({ handler: 'index' })).toMatchObject({
    done: 1,
    leftOut: { superseded: 2 },
    failed: 0,
  });
  await newest.result();
  expect(await reeve.tasks.retry({ handler: 'index' })).toMatchObject({ done: 0, leftOut: { superseded: 2 } });
  expect(ran).toEqual(['b2', 'a2']);
});

test('the spec of a child has the start of its childKey, and rootsOnly leaves the child out', async () => {
  const childKey = 'k'.repeat(200);
  const parent = durableHandler({ run: async (_, { submit }) => (await submit('child', null, { childKey })).result() });
  const { reeve, stop } = await startReeve({ handlers: { parent, child: () => {} } });
  atTestEnd(stop);
  await (await reeve.submit('parent')).result();
  const listKeys = async (rootsOnly: boolean) =>
    (await reeve.tasks.list({ rootsOnly })).tasks.map(({ spec }) => spec?.childKey);
  expect([await listKeys(false), await listKeys(true)]).toEqual([[childKey.slice(0, 128), undefined], [undefined]]);
});
