import { describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { durableHandler, handler, type Reeve, type Workflow } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

const awaitOne = (reeve: Reeve, filter: Parameters<Reeve['tasks']['count']>[0]) =>
  eventually(async () => (await reeve.tasks.count(filter)) === 1, { what: JSON.stringify(filter) });

test('the primary cancels the steps of a workflow that cannot resume, its clean-up only with force, and ends one without any', async () => {
  const { reeve, stop } = await startReeve({ handlers: { unused: () => {} } });
  atTestEnd(stop);
  const run = await reeve.workflows.submit('order', {
    steps: {
      ship: { task: { handler: 'ship' } },
      release: { task: { handler: 'release' }, after: 'ship', run: 'finished' },
    },
  });
  await awaitOne(reeve, { phase: 'sleeping' });
  await reeve.queues.pause('default');
  await run.cancel();
  await awaitOne(reeve, { handler: 'ship', state: 'cancelled' });

  await reeve.queues.resume('default');
  await awaitOne(reeve, { handler: 'release', state: 'waiting' });
  await run.cancel({ force: true });
  await awaitOne(reeve, { handler: 'release', state: 'cancelled' });
  expect(await run.finished()).toMatchObject({ outcome: 'cancelled' });

  const plain = await reeve.workflows.submit('order', { steps: { ship: { task: { handler: 'ship' } } } });
  await awaitOne(reeve, { phase: 'sleeping' });
  await reeve.queues.pause('default');
  await plain.cancel();
  expect(await plain.finished()).toMatchObject({ outcome: 'cancelled' });
});

test.each([
  [{ shards: 3 }, [0, 1, 2]],
  [{ eachHost: true }, [0]],
])('retries of a workflow keep the finished work of a step with %j', async (fanOut, expected) => {
  const paid: number[] = [];
  let failuresLeft = 2;
  const bill = durableHandler({
    run: async (_, { step, shard: { index } = { index: 0 } }) => {
      await step('pay', () => paid.push(index));
      if (index === 0 && failuresLeft-- > 0) throw new TypeError('the mail server is down');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, onError: () => {} });
  atTestEnd(stop);
  const run = await reeve.workflows.submit('billing', { steps: { bill: { task: { handler: 'bill', ...fanOut } } } });
  for (let retries = 0; retries < 2; retries += 1) {
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    await run.retry();
  }
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(paid.toSorted()).toEqual(expected);
});

test('a sharded step keeps its finished parts through a retry that finds its key held', async () => {
  const billed: number[] = [];
  let failuresLeft = 1;
  const bill = handler({
    run: (_, { shard: { index } = { index: 0 } }) => {
      if (index === 0 && failuresLeft-- > 0) throw new TypeError('the mail server is down');
      billed.push(index);
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, onError: () => {} });
  atTestEnd(stop);
  const options = { shards: 2, unique: 'march' };
  const run = await reeve.workflows.submit('billing', { steps: { bill: { task: { handler: 'bill', ...options } } } });
  await run.finished();
  const holder = await reeve.submit('bill', null, { ...options, delay: '1h' });
  await run.retry();
  expect((await run.finished()).error?.message).toContain(holder.taskId);
  await holder.cancel();
  await run.retry();
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(billed).toEqual([1, 0]);
});

test('steps that share a task through its key also share its retry', async () => {
  let [payments, failuresLeft] = [0, 2];
  const bill = durableHandler({
    run: async (_, { step }) => {
      await step('pay', () => ++payments);
      if (failuresLeft-- > 0) throw new TypeError('the mail server is down');
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { bill }, queues: ['default', 'bills'], onError: () => {} });
  atTestEnd(stop);
  await reeve.queues.pause('bills');
  const task = { handler: 'bill', unique: 'march', queue: 'bills' };
  const run = await reeve.workflows.submit('billing', { steps: { a: { task }, b: { task } } });
  await awaitOne(reeve, { phase: 'sleeping' });
  await reeve.queues.resume('bills');
  for (let retries = 0; retries < 2; retries += 1) {
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    await run.retry();
  }
  expect(await run.finished()).toMatchObject({ outcome: 'succeeded' });
  expect(payments).toBe(1);
});

test.each([10, 300_000])('retries keep the signal of %i bytes that a nested workflow has received', async (bytes) => {
  const paid: number[] = [];
  let failuresLeft = 2;
  const mail = (note: string) => {
    if (failuresLeft-- > 0) throw new TypeError('the mail server is down');
    return note.length;
  };
  const handlers = { pay: (note: string) => paid.push(note.length), mail };
  const { reeve, stop } = await startReeve({ handlers, history: true, onError: () => {} });
  atTestEnd(stop);
  const payload = { $from: 'approve.payload' };
  const steps = {
    approve: { signal: 'approve' },
    pay: { task: { handler: 'pay', payload } },
    mail: { after: 'pay', task: { handler: 'mail', payload } },
  };
  const inner = { workflow: { steps, result: { $from: 'mail' } }, input: { $from: 'input' } };
  const outer = {
    steps: { inner: { task: { handler: 'workflow:inner', payload: inner } } },
    result: { $from: 'inner' },
  };
  const run = await reeve.workflows.submit('billing', outer, 'x'.repeat(bytes));
  const findInner = async () => (await reeve.workflows.get(run.taskId)).steps[0]?.taskId as string;
  await awaitOne(reeve, { handler: 'workflow:inner' });
  await reeve.task(await findInner()).sendSignal('approve', 'x'.repeat(bytes));
  for (let retries = 0; retries < 2; retries += 1) {
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    await run.retry();
  }
  expect(await run.result()).toBe(bytes);
  expect(paid).toEqual([bytes]);
  expect((await reeve.workflows.get(await findInner())).steps[0]?.message).toBe('received approve');
});

test('the task of a step cannot be retried alone', async () => {
  const handlers = { pass: () => {}, fail: () => Promise.reject(new TypeError('broken')) };
  const { reeve, stop } = await startReeve({ handlers, onError: () => {} });
  atTestEnd(stop);
  const steps = { pass: { task: { handler: 'pass' } }, fail: { task: { handler: 'fail' } } };
  const run = await reeve.workflows.submit('order', { steps });
  await run.finished();
  const { tasks } = await reeve.tasks.list({ parent: run.taskId });
  const codes = await Promise.all(tasks.map(({ taskId }) => reeve.task(taskId).retry().catch(codeOf)));
  expect(codes).toEqual(['retry_refused', 'retry_refused']);
});

describe('the retry of a workflow from a step', () => {
  async function start() {
    const ran: string[] = [];
    const handlers = { step: (name: string) => void ran.push(name) };
    const { reeve, stop } = await startReeve({ handlers, queues: ['default', 'held'] });
    atTestEnd(stop);
    await reeve.queues.pause('held');
    return { reeve, ran };
  }

  test('keeps the result of the step if it is refused', async () => {
    const { reeve, ran } = await start();
    const steps = { pay: { task: { handler: 'step', payload: 'pay' } } };
    const run = await reeve.workflows.submit('order', { steps }, undefined, { unique: 'k' });
    await run.result();
    const holder = await reeve.workflows.submit('order', { steps }, undefined, { unique: 'k', queue: 'held' });
    await expect(reeve.workflows.retry(run.taskId, { from: 'pay' })).rejects.toMatchObject({ code: 'key_taken' });
    await holder.cancel();
    await holder.finished();
    await run.retry();
    await run.result();
    expect(ran).toEqual(['pay']);
  });

  test.each([
    ['a step', {}, 'pay'],
    ['an item', { each: ['pay'] }, { $from: 'item' }],
  ])('reruns %s that has joined a task, and keeps other joins', async (_, fanOut, unique) => {
    const { reeve, ran } = await start();
    const toTask = (name: string) => ({ handler: 'step', payload: name, unique: name, queue: 'held' });
    for (const name of ['pay', 'payout']) await reeve.submit('step', name, { unique: name, queue: 'held' });
    const steps = {
      pay: { task: { ...toTask('pay'), unique }, ...fanOut },
      payout: { task: toTask('payout') },
      mail: { after: 'pay', task: { handler: 'step', payload: 'mail' } },
    };
    const run = await reeve.workflows.submit('order', { steps });
    await awaitOne(reeve, { phase: 'sleeping' });
    await reeve.queues.resume('held');
    await run.result();
    expect(ran.splice(0).toSorted()).toEqual(['mail', 'pay', 'payout']);
    await reeve.workflows.retry(run.taskId, { from: 'pay' });
    await run.result();
    expect(ran).toEqual(['pay', 'mail']);
  });

  test('ends the throttle of the step', async () => {
    const { reeve, ran } = await start();
    const task = { handler: 'step', payload: 'pay', unique: { key: 'k', forMs: 600_000 } };
    const run = await reeve.workflows.submit('order', { steps: { pay: { task } } });
    await run.result();
    await reeve.workflows.retry(run.taskId, { from: 'pay' });
    await run.result();
    expect(ran).toEqual(['pay', 'pay']);
  });

  test('gets a new task while an unfinished workflow has joined the old one, which cannot be retried', async () => {
    const { reeve, ran } = await start();
    const pay = { task: { handler: 'step', payload: 'pay', unique: 'k', queue: 'held' } };
    const owner = await reeve.workflows.submit('order', { steps: { pay } });
    await awaitOne(reeve, { handler: 'step' });
    const joiner = await reeve.workflows.submit('audit', { steps: { pay, go: { after: 'pay', signal: 'go' } } });
    await awaitOne(reeve, { handler: 'workflow:audit', phase: 'sleeping' });
    await reeve.queues.resume('held');
    await owner.result();
    const refusal = { code: 'retry_refused' };
    const { steps } = await reeve.workflows.get(owner.taskId);
    await expect(reeve.task(steps[0]?.taskId as string).retry()).rejects.toMatchObject(refusal);
    await reeve.workflows.retry(owner.taskId, { from: 'pay' });
    await owner.result();
    await joiner.sendSignal('go');
    await joiner.result();
    expect(ran).toEqual(['pay', 'pay']);
    expect((await reeve.workflows.get(joiner.taskId)).steps[0]?.taskId).toBe(steps[0]?.taskId);
  });
});

describe('the retry of a workflow', () => {
  /** Each step records its payload, and fails while that is in `broken`. */
  async function fail(steps: Workflow['steps'], broken: Set<string>) {
    const ran: string[] = [];
    const step = (name: string) => {
      ran.push(name);
      if (broken.has(name)) throw new TypeError('broken');
    };
    const { reeve, stop } = await startReeve({ handlers: { step }, onError: () => {} });
    atTestEnd(stop);
    const run = await reeve.workflows.submit('order', { steps });
    expect(await run.finished()).toMatchObject({ outcome: 'failed' });
    const retry = async (taskId: string = run.taskId) => {
      ran.length = 0;
      await reeve.task(taskId).retry();
      await reeve.task(taskId).finished();
      return ran.toSorted();
    };
    return { reeve, run, retry };
  }
  const task = (payload: string, options = {}) => ({ handler: 'step', payload, ...options });

  test('reruns failed items only while they exceed failuresMax', async () => {
    const broken = new Set(['x', 'y', 'mail']);
    const all = { each: ['x', 'y', 'z'], failuresMax: 1, task: { handler: 'step' } };
    const steps = { all, pay: { after: 'all', task: task('pay') }, mail: { after: 'pay', task: task('mail') } };
    const { retry } = await fail(steps, broken);
    broken.delete('x');
    expect(await retry()).toEqual(['mail', 'pay', 'x', 'y']);
    expect(await retry()).toEqual(['mail']);
  });

  test.each([
    ['was deleted', { name: 'x' }],
    ['never had a task', {}],
  ])('keeps the tolerated failures of a step with an item that %s', async (_, item) => {
    const each = [item, { name: 'y' }, { name: 'z' }];
    const name = { $from: 'item.name' };
    const all = { each, failuresMax: 2, task: { handler: 'step', payload: name, tags: { name } } };
    const steps = { all, pay: { after: 'all', task: task('pay') }, mail: { after: 'pay', task: task('mail') } };
    const { reeve, retry } = await fail(steps, new Set(['x', 'y', 'mail']));
    await reeve.tasks.delete({ tags: { name: 'x' } });
    expect(await retry()).toEqual(['mail']);
  });

  test('reruns the repeatable clean-up of a step that fails again without a task', async () => {
    const pay = { task: { handler: 'step', payload: { $from: 'input.missing' } } };
    const { retry } = await fail(
      { pay, alert: { after: 'pay', run: 'unsuccessful', repeatable: true, task: task('alert') } },
      new Set(),
    );
    expect(await retry()).toEqual(['alert']);
  });

  test('from a step keeps the old parts of that step out of a bulk retry', async () => {
    const broken = new Set(['bill']);
    const { reeve, run } = await fail({ bill: { task: task('bill', { shards: 2 }) } }, broken);
    broken.clear();
    await reeve.workflows.retry(run.taskId, { from: 'bill' });
    await run.result();
    expect(await reeve.tasks.retry({ state: 'failed' })).toMatchObject({ done: 0 });
  });

  test.each([
    ['pay', 1],
    ['refund', 0],
    ['mail', 0],
  ])('in bulk, with the at-most-once step %s, reaches %i workflows', async (once, done) => {
    const named = (name: string) => task(name, name === once ? { repeat: 'once' } : {});
    const steps = {
      pay: { task: named('pay') },
      ship: { after: 'pay', task: named('ship') },
      refund: { after: 'ship', run: 'failed', repeatable: true, task: named('refund') },
      mail: { after: 'refund', run: 'finished', repeatable: true, task: named('mail') },
    } as const;
    const { reeve } = await fail(steps, new Set(['ship']));
    expect(await reeve.tasks.retry({ handler: 'workflow:order' })).toMatchObject({ done });
  });
});
