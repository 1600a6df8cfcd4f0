import { beforeAll, describe, expect, test } from '@jest/globals';
import { handler, newTaskId, type Reeve, type SubmitOptions } from '@reeve/sdk';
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
  defaults: { keepOrder: true, retries: 1, backoff: '1h' },
  run: (event: string, { attempt }) => {
    if (event.startsWith('flaky') && attempt === 1) throw new Error('try again');
    applied.push(event);
  },
});

let reeve: Reeve;
beforeAll(async () => {
  const started = await startReeve({ handlers: { hang, parent, charge, order, apply } });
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

test("a handler's keepOrder holds later tasks back during the backoff of a task that is submitted by name", async () => {
  const keys = ['serial:account'];
  const first = await reeve.submit('apply', 'flaky', { keys });
  const second = await reeve.submit('apply', 'next', { keys });
  const isExplained = async () => (await second.describe()).reason?.message.includes(`${first.taskId} keeps its place`);
  await eventually(async () => (await isExplained()) === true, { what: 'the second task waits for the retry' });
  await first.start();
  await second.result();
  expect(applied).toEqual(['flaky', 'next']);
});
