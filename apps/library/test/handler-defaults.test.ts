import { beforeAll, describe, expect, test } from '@jest/globals';
import { handler, newTaskId, type Reeve, type SubmitOptions, type TaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const hang = handler({
  name: 'hang',
  defaults: { queue: 'slow', retries: 2, backoff: 1, timeout: '20ms' },
  run: (_: null, { signal }) =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason))),
});
const parent = handler({
  name: 'parent',
  run: async (_: null, { submit }) => (await (await submit(hang, null)).describe()).spec.queue,
});

const charge = handler({
  name: 'charge',
  defaults: { once: true },
  run: () => Promise.reject(new Error('declined')),
});
const order = handler({
  name: 'order',
  run: async (_: null, { submit }) => (await submit('charge', null)).result(),
});
const applied: unknown[] = [];
const apply = handler({
  name: 'apply',
  defaults: { retries: 1, backoff: '1h' },
  run: (event: string, { attempt }) => {
    if (event.startsWith('flaky') && attempt === 1) throw new Error('try again');
    applied.push(event);
  },
});

const credited: unknown[] = [];
const credit = handler({
  name: 'credit',
  defaults: { queue: 'ledger', keys: ['serial:ledger'], priority: 2, tags: { team: 'billing' }, deadline: '1h' },
  run: async (amount: number) => {
    const before = [...credited];
    await reeve.status();
    credited.splice(0, credited.length, ...before, amount);
  },
});
const creditAll = handler({
  name: 'creditAll',
  run: async (amounts: number[], { submit }) => {
    const children = await Promise.all(amounts.map((amount) => submit('credit', amount)));
    await Promise.all(children.map((child) => child.result()));
  },
});
const single = handler({ name: 'single', defaults: { unique: 'only' }, run: () => 'ran' });

let reeve: Reeve;
beforeAll(async () => {
  const started = await startReeve({ handlers: { hang, parent, charge, order, apply, credit, creditAll, single } });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

describe('a worker whose handler has defaults', () => {
  test.each<[SubmitOptions, number]>([
    [{}, 3],
    [{ retries: 0 }, 1],
    [{ once: true }, 1],
  ])('times out a task submitted by name with %j after %i attempts', async (options, attempts) => {
    const task = await reeve.submit('hang', null, options);
    expect(await task.finished()).toMatchObject({ attempts, error: { code: 'timed_out' } });
  });

  test("serves the handler's default queue", async () => {
    const task = await reeve.submit(hang, null, { retries: 1 });
    expect(await task.finished()).toMatchObject({ attempts: 2 });
    expect((await task.describe()).spec.queue).toBe('slow');
  });

  test('applies them to a child task', async () => {
    expect(await (await reeve.submit(parent, null)).result()).toBe('slow');
  });
});

describe('a task that is submitted by name', () => {
  const amounts = [1, 2, 3, 4, 5, 6];
  const steps = Object.fromEntries(amounts.map((payload) => [`s${payload}`, { task: { handler: 'credit', payload } }]));

  test.each<[string, () => Promise<readonly TaskHandle[]>]>([
    ['singly', () => Promise.all(amounts.map((amount) => reeve.submit('credit', amount)))],
    ['in bulk', () => reeve.submitAll(amounts.map((payload) => ({ handler: 'credit', payload })))],
    ['as a child', async () => [await reeve.submit('creditAll', amounts)]],
    ['as a step', async () => [await reeve.workflows.submit('credits', { version: 3, steps })]],
  ])("%s runs in the order of its handler's serial key", async (_, submit) => {
    credited.length = 0;
    await Promise.all((await submit()).map((task) => task.result()));
    expect(credited).toEqual(amounts);
  });

  test('stores the defaults, and can be submitted again with its id', async () => {
    const options = { id: newTaskId(), priority: 0 };
    const task = await reeve.submit('credit', 1, options);
    await task.result();
    const defaults = { queue: 'ledger', keys: ['serial:ledger'], tags: { team: 'billing' }, deadlineMs: 3_600_000 };
    expect((await task.describe()).spec).toMatchObject({ ...defaults, priority: 0 });
    expect((await reeve.submit('credit', 1, options)).taskId).toBe(options.id);
  });

  test('fails if it lacks a default that only a submit can apply', async () => {
    const { error } = await (await reeve.submit('single')).finished();
    expect(error).toMatchObject({ code: 'defaults_not_applied', message: expect.stringContaining('"unique"') });
    expect(await (await reeve.submit('single', null, { unique: 'only' })).result()).toBe('ran');
    expect(await (await reeve.submit(single, null)).result()).toBe('ran');
  });
});

test('a worker refuses a handler whose default key is invalid', async () => {
  const handlers = { bad: handler({ defaults: { keys: ['no-family'] }, run: () => {} }) };
  await expect(startReeve({ handlers })).rejects.toThrow(/"bad".*no-family/);
});

describe('a task that is submitted by name to a handler with the default once', () => {
  test.each<[SubmitOptions, number, string]>([
    [{}, 1, 'once'],
    [{ retries: 2, backoff: 1 }, 1, 'once'],
    [{ retries: 2, backoff: 1, once: false }, 3, 'repeatable'],
  ])('with %j fails after %i attempts, and is stored as %s', async (options, attempts, repeat) => {
    const task = await reeve.submit('charge', null, options);
    expect(await task.finished()).toMatchObject({ outcome: 'failed', attempts });
    expect((await task.describe()).spec.repeat).toBe(repeat);
  });

  test('can be submitted again with its id', async () => {
    const options = { id: newTaskId(), retries: 2 };
    await (await reeve.submit('charge', null, options)).finished();
    expect((await reeve.submit('charge', null, options)).taskId).toBe(options.id);
  });

  test('keeps the time from which its deadline counts', async () => {
    await reeve.queues.pause('default');
    const task = await reeve.submit('charge', null, { deadline: '1h' });
    const { notBefore } = (await task.describe()).spec;
    await reeve.queues.resume('default');
    await task.finished();
    expect((await task.describe()).spec).toMatchObject({ repeat: 'once', notBefore });
  });

  test.each(['charge', 'order'])('is left out of a bulk retry of %s', async (name) => {
    const tags = { bulk: name };
    await (await reeve.submit(name, null, { tags })).finished();
    expect(await reeve.tasks.retry({ tags, handler: name })).toMatchObject({ done: 0 });
  });
});

test('a serial key holds later tasks back during a backoff', async () => {
  const keys = ['serial:account'];
  const first = await reeve.submit('apply', 'flaky', { keys });
  const second = await reeve.submit('apply', 'next', { keys });
  const isExplained = async () => (await second.describe()).reason?.message.includes(`${first.taskId} keeps its place`);
  await eventually(async () => (await isExplained()) === true, { what: 'the second task waits for the retry' });
  await first.start();
  await second.result();
  expect(applied).toEqual(['flaky', 'next']);
});
