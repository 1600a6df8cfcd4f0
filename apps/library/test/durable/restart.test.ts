import { beforeAll, describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, newTaskId, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import * as z from 'zod';
import { runHandler, startReeve } from '../../src/testing.ts';

const keys: string[] = [];

const count = durableHandler({
  name: 'count',
  payload: z.object({ left: z.int().min(0), sum: z.int().default(0), padding: z.string().optional() }),
  run: async ({ left, sum, padding }, { step, restart }) => {
    if (left === 0) return { sum, bytes: padding?.length };
    const added = await step('add', ({ idempotencyKey }) => keys.push(idempotencyKey) && left);
    return restart({ left: left - 1, sum: sum + added, padding: padding?.repeat(10) });
  },
});

describe('context.restart() in runHandler()', () => {
  test('runs the handler again with new idempotency keys, and passes the crash test', async () => {
    keys.length = 0;
    const run = await runHandler(count, { left: 3 });
    expect(run.result?.sum).toBe(6);
    expect(run.restarts).toEqual([2, 1, 0].map((left) => ({ left, sum: expect.any(Number) })));
    expect(new Set(keys).size).toBe(3);
    expect((await runHandler(count, { left: 2 }, { crashTest: true })).crashes).toBeGreaterThanOrEqual(4);
  });

  test('keeps pending signals, the state and the chunks of a step with the same name, and submits new children', async () => {
    const echo = durableHandler({
      run: async (turn: number, { step, stream, publish, submit, waitForSignal, restart }) => {
        if (turn === 0) publish('begun');
        const { payload } = await waitForSignal('message');
        await step('echo', () => stream('out').write(payload));
        await (await submit('log', turn, { childKey: 'log' })).result();
        return restart(turn + 1);
      },
    });
    const signals = [1, 2].map((payload) => ({ name: 'message', payload, id: `${payload}` }));
    const run = await runHandler(echo, 0, { signals, children: { log: () => {} } });
    expect(run).toMatchObject({ outcome: 'suspended', streams: { out: [1, 2] }, published: ['begun'] });
    expect(run.children.map(({ payload }) => payload)).toEqual([0, 1]);
  });

  test('gives each run its own retries, and undoes only the steps of the last', async () => {
    const [failed, undone] = [new Set<number>(), [] as unknown[]];
    const flaky = durableHandler({
      run: async (turn: number, { step, restart }) => {
        await step('book', () => turn, { undo: (booked) => undone.push(booked) });
        if (turn === 3 || failed.size < failed.add(turn).size) throw new TypeError('broken');
        return restart(turn + 1);
      },
    });
    expect(await runHandler(flaky, 0, { retries: 1 })).toMatchObject({ outcome: 'failed', restarts: [1, 2, 3] });
    expect(undone).toEqual([3]);
  });

  test.each<[string, string, (context: DurableHandlerContext) => unknown]>([
    ['a payload that the schema refuses', 'payload_invalid', ({ restart }) => restart('one')],
    ['a payload that cannot be stored', 'payload_invalid', ({ restart }) => restart(Symbol())],
    ['a call whose value is not returned', 'restart_refused', ({ restart }) => void restart(1)],
    ['a call inside a step', 'step_nested', ({ step, restart }) => step('inner', () => restart(1))],
  ])('fails the run for %s', async (_, code, misuse) => {
    const run = await runHandler(durableHandler({ payload: z.number(), run: (_turn, context) => misuse(context) }), 0);
    expect([run.outcome, run.error?.code, run.restarts]).toEqual(['failed', code, undefined]);
  });

  test('types its payload as the input of the handler', () => {
    // @ts-expect-error: the payload is a number.
    expect(durableHandler({ name: 'typed', run: (_turn: number, { restart }) => restart('one') }).name).toBe('typed');
  });
});

describe('in a cluster', () => {
  const [hasReceived, mayFinish] = [deferred<void>(), deferred<void>()];
  const answered = new Map([1, 2, 3].map((message) => [message, deferred<string>()]));
  const inbox = durableHandler({
    name: 'inbox',
    run: async (_: null, { taskId, step, waitForSignal }) => {
      const { payload } = await waitForSignal<number>('message');
      await step('answer', () => {
        hasReceived.resolve();
        answered.get(payload)?.resolve(taskId);
        return mayFinish.promise;
      });
      return payload;
    },
  });
  const tick = durableHandler({
    name: 'tick',
    run: async (turn: number, { sleep, restart }) => {
      await sleep('tick', 20);
      return restart(turn + 1);
    },
  });
  const plain = handler({ name: 'plain', run: () => {} });
  let reeve: Reeve;

  beforeAll(async () => {
    const started = await startReeve({ handlers: { count, inbox, tick }, history: true, onError: () => {} });
    atTestEnd(() => started.stop());
    ({ reeve } = started);
  });

  test('result() waits for the last run, whose large payload describe() shows, and the submit stays repeatable', async () => {
    const [id, payload] = [newTaskId(), { left: 3, padding: 'x'.repeat(500) }];
    const task = await reeve.submit(count, payload, { id });
    expect(await task.result()).toEqual({ sum: 6, bytes: 500_000 });
    const { spec, status } = await task.describe();
    expect(spec).toMatchObject({
      restarted: { count: 3 },
      work: { payloadBlob: { preview: expect.stringContaining('"left":0') } },
    });
    expect(status?.attempts).toBe((status?.resumptions ?? 0) + 1);
    expect((await reeve.submit(count, payload, { id })).taskId).toBe(id);
  });

  test('a deadline counts across restarts', async () => {
    const task = await reeve.submit(tick, 0, { deadline: 1_500 });
    expect(await task.finished()).toMatchObject({ outcome: 'cancelled' });
  });

  test('signals that the holder of a key finishes without receiving start the next tasks, in order and once', async () => {
    const send = (payload: number) =>
      reeve.submit(inbox, null, { unique: 'chat', signal: { name: 'message', payload, id: `m${payload}` } });
    const first = await send(1);
    await hasReceived.promise;
    expect([first.joined, (await send(2)).joined, (await send(3)).taskId]).toEqual([false, true, first.taskId]);
    mayFinish.resolve();
    const taskIds = await Promise.all([...answered.values()].map(({ promise }) => promise));
    expect(await Promise.all(taskIds.map((taskId) => reeve.task(taskId).result()))).toEqual([1, 2, 3]);
    expect((await send(1)).taskId).toBe(first.taskId);
    expect((await reeve.find({ handler: 'inbox', unique: 'chat' }))?.taskId).toBe(taskIds[2]);
  });

  test('submit() refuses a signal that no task could be given', async () => {
    const signal = { name: 'message' };
    const calls = [
      reeve.submit(inbox, null, { signal }),
      reeve.submit(plain, null, { unique: 'a', signal }),
      reeve.submit(inbox, null, { unique: { key: 'a', forMs: 1_000 }, signal }),
      reeve.submit(inbox, null, { debounce: { key: 'a', wait: 10 }, signal }),
      reeve.submit(inbox, null, { unique: 'a', shards: 2, signal }),
      reeve.submitAll([{ handler: 'inbox', unique: 'a', signal } as never]),
      reeve.submit(inbox, null, { unique: 'a', signal: { ...signal, payload: 'x'.repeat(70_000) } }),
    ];
    const codes = await Promise.all(calls.map((call) => call.catch((error) => error.code)));
    expect(codes).toEqual(calls.map(() => 'invalid_task'));
  });
});
