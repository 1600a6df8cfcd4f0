import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type BatchContext, batchHandler, DoNotRetry, defineWorker, RetryAfter, type SubmitOptions } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import * as z from 'zod';
import { runBatch, runHandler } from '../src/testing.ts';
import { shareServer } from './shared-server.ts';

const serve = shareServer();

const range = (length: number) => Array.from({ length }, (_, at) => at);

describe('runBatch()', () => {
  test('gives each payload its own outcome, and keeps an invalid one from the handler', async () => {
    const seen: unknown[] = [];
    const outcomes = [new Date(0), new RangeError('bad'), new RetryAfter('1s'), () => {}];
    const pick = batchHandler({
      size: 10,
      by: 'tenant',
      payload: z.number(),
      run: (numbers, { key, items }) => {
        seen.push(numbers, key, items.length);
        return numbers.map((at) => outcomes[at]);
      },
    });
    const errors: unknown[] = [];
    const worker = defineWorker({ handlers: { pick }, onError: (_, { payload }) => errors.push(payload) });
    const { items } = await runBatch(pick, [0, 'x' as never, 1, 2, 3], { key: 'acme', worker });
    expect(seen).toEqual([[0, 1, 2, 3], 'acme', 4]);
    expect(items).toMatchObject([
      { outcome: 'succeeded', result: new Date(0) },
      { outcome: 'failed', error: { code: 'payload_invalid' } },
      { outcome: 'failed', error: { code: 'handler_failed', message: expect.stringContaining('bad') } },
      { outcome: 'deferred' },
      { outcome: 'failed', error: { code: 'result_invalid' } },
    ]);
    expect(errors).toEqual(['x', 1, 3]);
  });

  test('halves a batch that throws DoNotRetry until the cause is alone', async () => {
    const run = (numbers: readonly number[]) => {
      if (numbers.includes(5)) throw new DoNotRetry('five');
    };
    const { items, batches } = await runBatch(batchHandler({ size: 8, run }), range(9));
    expect(batches).toEqual([8, 4, 4, 2, 1, 1, 2, 1]);
    expect(items.flatMap(({ outcome }, at) => (outcome === 'succeeded' ? [] : [[at, outcome]]))).toEqual([
      [5, 'failed'],
    ]);
  });

  test.each([[[1]], [[1, 2, 3]], ['ab']])('fails every task if the handler returns %j for two', async (returned) => {
    const { items } = await runBatch(batchHandler({ size: 2, run: () => returned as unknown[] }), [1, 2]);
    expect(items).toMatchObject([{ error: { code: 'result_invalid' } }, { error: { code: 'result_invalid' } }]);
  });

  test('fails a call that reorders its payloads or items in place', async () => {
    // @ts-expect-error The payloads are read-only.
    const sort = batchHandler({ size: 2, run: (texts: string[]) => texts.sort() });
    const flip = batchHandler({ size: 2, run: (_, { items }) => (items as unknown[]).reverse() });
    for (const { items } of [await runBatch(sort as typeof flip, ['b', 'a']), await runBatch(flip, ['b', 'a'])])
      expect(items).toMatchObject([{ error: { code: 'handler_failed' } }, { error: { code: 'handler_failed' } }]);
  });

  test('fails the task at a hole in the outcomes, but not at undefined', async () => {
    const run = () => Object.assign([], { 1: undefined, 2: 'ok' });
    const { items } = await runBatch(batchHandler({ size: 3, run }), range(3));
    expect(items).toMatchObject([{ error: { code: 'result_invalid' } }, { outcome: 'succeeded' }, { result: 'ok' }]);
  });

  test('reports a thrown error for each task, and keeps the error of an invalid payload', async () => {
    const down = batchHandler({ size: 3, payload: z.number(), run: () => Promise.reject(new Error('down')) });
    const codes: string[] = [];
    const worker = defineWorker({ handlers: { down }, onError: (_, { code }) => codes.push(code) });
    await runBatch(down, [1, 2, 3, 4, 'x' as never], { worker });
    expect(codes).toEqual([...Array(3).fill('handler_failed'), 'payload_invalid', 'handler_failed']);
  });
});

test('runHandler() runs a batch handler with a batch of one, whose context cannot save', async () => {
  const double = batchHandler({ size: 5, run: (numbers: readonly number[]) => numbers.map((one) => 2 * one) });
  expect(await runHandler(double, 2)).toMatchObject({ outcome: 'succeeded', result: 4 });
  const saver = batchHandler({ size: 5, run: (_, context) => (context as never as { save(): void }).save() });
  expect((await runHandler(saver, 2)).error?.message).toContain('has no save');
});

test.each([{ size: 0 }, { size: 1_001 }, { wait: '2h' }, { wait: 'soon' }, { by: () => 'tenant' }])(
  'batchHandler() refuses %p',
  (wrong) => {
    expect(() => batchHandler({ size: 5, run: () => {}, ...(wrong as object) })).toThrow(`"${Object.keys(wrong)}"`);
  },
);

test.each<[SubmitOptions, string]>([
  [{ once: true }, '"once"'],
  [{ keys: ['serial:a'] }, 'a serial key'],
  [{ keys: ['api:a'], cost: { api: 2 } }, '"cost"'],
])('a worker refuses a batch handler with the defaults %j', async (defaults, name) => {
  await expect(serve({ handlers: { bad: batchHandler({ size: 5, defaults, run: () => {} }) } })).rejects.toThrow(name);
});

const hanging = batchHandler({
  size: 3,
  wait: '1h',
  defaults: { timeout: 500, retries: 0, backoff: 1 },
  run: async (numbers: readonly number[], { signal }) => {
    if (numbers.includes(0)) await once(signal, 'abort');
  },
});

const HANGING_ENDS = [{ error: { code: 'timed_out' } }, { outcome: 'succeeded' }, { outcome: 'succeeded' }];

test('runBatch() fails and reports only the item that hangs a call', async () => {
  const reported: unknown[] = [];
  const worker = defineWorker({ handlers: { hanging }, onError: (_, { payload }) => reported.push(payload) });
  expect(await runBatch(hanging, range(3), { worker })).toMatchObject({ items: HANGING_ENDS, batches: [3, 1, 1, 1] });
  expect(reported).toEqual([0]);
});

describe('a batch handler in a cluster', () => {
  test('fails only the item that hangs a call, although no task has a retry', async () => {
    const reeve = await serve({ handlers: { hanging } });
    const tasks = await reeve.submitAll(range(3).map((payload) => ({ handler: 'hanging', payload })));
    expect(await Promise.all(tasks.map((task) => task.finished()))).toMatchObject(HANGING_ENDS);
  });

  test('gets full batches of one key, also of tasks that were submitted before its worker', async () => {
    const calls: string[] = [];
    const run = (numbers: readonly number[], { key, log }: BatchContext) => {
      calls.push(`${key} ${numbers.length}`);
      log('called');
      return numbers.map((one) => `${key}${one}`);
    };
    const label = batchHandler({ name: 'label', size: 20, wait: '1h', by: 'tenant', run });
    const reeve = await serve({ handlers: { other: () => {} } });
    const toTenant = (at: number) => (at % 2 === 0 ? 'a' : 'b');
    const tasks = await reeve.submitAll(
      range(81).map((at) => ({ handler: 'label', payload: at, tags: { tenant: toTenant(at) } })),
    );
    await serve({ handlers: { label }, concurrency: 1 });
    const results = await Promise.all(tasks.slice(0, 80).map((task) => task.result()));
    expect(results).toEqual(range(80).map((at) => `${toTenant(at)}${at}`));
    expect(calls.sort()).toEqual(['a 20', 'a 20', 'b 20', 'b 20']);
    expect((await tasks[7]?.finished())?.log).toContain('called');
    expect(await tasks[80]?.describe()).toMatchObject({ state: 'waiting', reason: { code: 'batch_filling' } });
    expect((await (await reeve.submit(label, 1)).finished()).error?.code).toBe('batch_key_missing');
    const once = await reeve.submit(label, 1, { once: true, tags: { tenant: 'c' } });
    expect((await once.result()) satisfies string).toBe('c1');
  });

  test('never writes an error that quotes a sensitive payload to a task without its paths, or to a message', async () => {
    const run = (cards: readonly unknown[]) => Promise.reject(new Error(JSON.stringify(cards)));
    const reeve = await serve({ handlers: { quote: batchHandler({ size: 2, wait: '1h', run }) } });
    const secret = { handler: 'quote', payload: { card: 'secret' }, sensitive: ['card'] };
    const plain = { handler: 'quote', payload: { card: 'none' } };
    const tasks = await reeve.submitAll([secret, plain, secret, plain]);
    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses.map((status) => JSON.stringify(status).includes('secret'))).toEqual([true, false, true, false]);
    // A webhook and a parent get only the message.
    expect(statuses[0]?.error).toMatchObject({
      message: expect.not.stringContaining('secret'),
      cause: { message: expect.stringContaining('secret') },
    });
  });

  test.each([3, 20])('shows a call of %i tasks as one busy slot', async (size) => {
    const [name, { promise, resolve }] = [`hold${size}`, deferred()];
    let calls = 0;
    const run = async () => {
      calls += 1;
      await promise;
    };
    const reeve = await serve({ handlers: { [name]: batchHandler({ size, wait: '1h', run }) }, concurrency: 4 });
    const tasks = await reeve.submitAll(range(2 * size).map(() => ({ handler: name })));
    await eventually(() => calls === 2, { what: 'both calls start' });
    const [workers, { busySlots }] = await Promise.all([reeve.workers(), reeve.status()]);
    resolve();
    await Promise.all(tasks.map((task) => task.finished()));
    expect(workers).toContainEqual(expect.objectContaining({ assigned: 2 * size, calls: 2 }));
    expect(busySlots).toBe(2);
  });

  test('splits through the primary without a retry, and retries a failed item alone', async () => {
    const sizes: number[] = [];
    const run = (numbers: readonly number[], { items }: BatchContext) => {
      sizes.push(numbers.length);
      if (numbers.includes(0)) throw new DoNotRetry('zero');
      return numbers.map((one, at) => (one === 7 && items[at]?.retriesLeft ? new Error('flaky') : one));
    };
    const reeve = await serve({ handlers: { check: batchHandler({ size: 8, wait: 300, run }) } });
    const requests = range(8).map((at) => ({ handler: 'check', payload: at, retries: at === 7 ? 1 : 0, backoffMs: 1 }));
    const statuses = await Promise.all((await reeve.submitAll(requests)).map((task) => task.finished()));
    expect(statuses.map(({ outcome }) => outcome)).toEqual(['failed', ...Array(7).fill('succeeded')]);
    expect(sizes.sort()).toEqual([1, 1, 1, 2, 2, 4, 4, 8]);
  });

  test('continues for the others when a task is cancelled, and is aborted once all are', async () => {
    const calls: { readonly signal: AbortSignal; readonly finish: () => void }[] = [];
    const run = async (_: readonly unknown[], { signal }: BatchContext) => {
      const { promise, resolve: finish } = deferred();
      calls.push({ signal, finish });
      signal.addEventListener('abort', () => finish());
      await promise;
    };
    let cancels = 0;
    const ignore = () => {};
    const info = ({ event }: { event?: unknown }) => void (event === 'cancel_requested' && cancels++);
    const logger = { debug: ignore, info, warn: ignore, error: ignore };
    const reeve = await serve({ handlers: { slow: batchHandler({ size: 2, wait: '1h', run }) }, logger });
    for (const [round, outcomes] of [
      ['cancelled', 'succeeded'],
      ['cancelled', 'cancelled'],
    ].entries()) {
      const tasks = await reeve.submitAll([{ handler: 'slow' }, { handler: 'slow' }]);
      const call = await eventually(() => calls[round], { what: 'the call starts' });
      for (const [at, task] of tasks.entries()) if (outcomes[at] === 'cancelled') await task.cancel();
      await eventually(() => cancels === 1 + 2 * round, { what: 'the worker has the cancellations' });
      await eventually(() => call.signal.aborted === (round === 1), { what: 'the signal follows' });
      call.finish();
      expect(await Promise.all(tasks.map(async (task) => (await task.finished()).outcome))).toEqual(outcomes);
    }
  });
});
