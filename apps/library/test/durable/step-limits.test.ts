import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, RetryAfter, type StepOptions } from '@reeve/sdk-core/handlers';
import { atTestEnd, eventually } from '@reeve/testkit';
import { runWorker } from '../../src/index.ts';
import { runHandler } from '../../src/testing/run-handler.ts';
import { startReeve } from '../../src/testing/start-reeve.ts';

const withOptions = (options: unknown) =>
  durableHandler({ run: (_: null, { step }) => step('ask', () => 1, options as StepOptions) });

describe('runHandler()', () => {
  test.each([
    [{ keys: ['llm:a'] }, { 'llm:a': 1 }],
    [
      { keys: ['llm:a', 'api:a', 'llm:a'], cost: 2.5 },
      { 'llm:a': 3, 'api:a': 3 },
    ],
    [
      { keys: ['llm:a', 'api:a', 'gpu:a'], cost: { llm: 40, 'api:a': 0 } },
      { 'llm:a': 40, 'api:a': 0, 'gpu:a': 1 },
    ],
  ])('charges a step with %j', async (options, cost) => {
    expect((await runHandler(withOptions(options), null)).charges).toEqual([
      { step: 'ask', keys: Object.keys(cost), cost },
    ]);
  });

  test.each([
    { keys: 'llm:a' },
    { keys: ['llm'] },
    { keys: ['serial:a'] },
    { keys: ['a:1', 'a:2', 'a:3', 'a:4', 'a:5'] },
    { cost: 5 },
    { keys: ['llm:a'], cost: { api: 5 } },
    { keys: ['llm:a'], cost: Number.NaN },
    { keys: ['llm:a'], cost: -1 },
    { keys: ['llm:a'], cost: '5' },
    { keys: ['llm:a'], cost: null },
  ])('fails a step with %p', async (options) => {
    expect(await runHandler(withOptions(options), null)).toMatchObject({ error: { code: 'step_invalid' } });
  });

  test('charges each try and an undo, and no replay', async () => {
    const handler = durableHandler({
      run: async (_: null, { step, sleep }) => {
        const ask = ({ attempt }: { readonly attempt: number }) => attempt > 1 || Promise.reject(new Error('flaky'));
        await step('ask', ask, { keys: ['llm:a'], cost: 7, retries: 1, undo: () => {} });
        await sleep('pause', '1d');
        throw new Error('broken');
      },
    });
    const { charges = [] } = await runHandler(handler, null);
    expect(charges.map(({ cost }) => cost['llm:a'])).toEqual([7, 7, 1]);
  });
});

test('a step waits for its limit with a reason, and RetryAfter holds the steps of other tasks', async () => {
  const ask = durableHandler({
    run: (isRefused: boolean, { step }) => {
      const call = () => (isRefused ? Promise.reject(new RetryAfter('1h', { key: 'llm' })) : 'answer');
      return step('ask', call, { keys: ['llm:ann@acme corp'] });
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { ask } });
  atTestEnd(stop);
  const readReason = (task: Awaited<ReturnType<typeof reeve.submit>>) =>
    eventually(
      async () => {
        const { reason } = await task.describe();
        return reason?.code === 'step_limited' && reason.message;
      },
      { what: 'the step waits', deadlineMs: 30_000 },
    );
  await reeve.keys.set('llm', { limit: 3 });
  await reeve.keys.set('llm:ann@acme corp', { limit: 0 });
  expect(await reeve.keys.list()).toEqual([
    { key: 'llm', limit: 3 },
    { key: 'llm:ann@acme corp', limit: 0 },
  ]);
  await expect(reeve.keys.set('serial', { limit: 2 })).rejects.toMatchObject({ code: 'invalid_argument' });

  const blocked = await reeve.submit('ask', false);
  expect(await readReason(blocked)).toBe('step "ask" waits: llm:ann@acme corp is blocked: its concurrency limit is 0');
  expect((await reeve.status()).reasons).toMatchObject([{ code: 'step_limited', tasks: 1 }]);
  expect([await reeve.keys.remove('llm:ann@acme corp'), await reeve.keys.get('llm:ann@acme corp')]).toEqual([true, 3]);
  expect(await blocked.result()).toBe('answer');

  const refused = await reeve.submit('ask', true);
  await eventually(async () => (await refused.describe()).retry?.deferrals, { what: 'the deferral' });
  const held = await reeve.submit('ask', false);
  expect(await readReason(held)).toContain('key llm:ann@acme corp is held after a RetryAfter');
  await held.cancel();
  expect(await held.finished()).toMatchObject({ outcome: 'cancelled' });
});

test("RetryAfter holds a key of the task while the task's other steps are still running", async () => {
  const packed = deferred();
  const order = durableHandler({
    run: (_: null, { step }) =>
      Promise.all([
        step('pack', () => packed.promise),
        step('pay', () => Promise.reject(new RetryAfter('1h', { key: 'bank' }))),
      ]),
  });
  const probe = durableHandler({ run: (_: null, { step }) => step('pay', () => 1, { keys: ['bank:a'] }) });
  const { reeve, stop } = await startReeve({ handlers: { order, probe } });
  atTestEnd(() => {
    packed.resolve();
    return stop();
  });
  const task = await reeve.submit('order', null, { keys: ['bank:a'] });
  const isRecorded = async () => (await task.steps()).entries.some(({ name, wakeAt }) => name === 'pay' && wakeAt);
  await eventually(isRecorded, { what: 'the step has its delay' });
  const held = await reeve.submit('probe');
  const readOutcome = async () => {
    const { reason, status } = await held.describe();
    return status?.outcome ?? (reason?.code === 'step_limited' && reason.message);
  };
  expect(await eventually(readOutcome, { what: 'the step waits', deadlineMs: 30_000 })).toContain('bank:a is held');
  // Once the task is deferred, start() can skip the delay.
  packed.resolve();
  await eventually(async () => (await task.describe()).retry?.deferrals, { what: 'the deferral' });
  expect(await isRecorded()).toBe(false);
});

test.each(['1h', null])('a step keeps its RetryAfter(%p) if a drain cuts off the other steps first', async (delay) => {
  const order = durableHandler({
    run: (_: null, { step }) =>
      Promise.all([
        step('pack', ({ signal }) => once(signal, 'abort')),
        step('pay', () => Promise.reject(new RetryAfter(delay))),
      ]),
  });
  const { reeve, connect, stop } = await startReeve();
  atTestEnd(stop);
  const worker = await runWorker({ connect, handlers: { order }, signals: [], drainMs: 1 });
  const task = await reeve.submit('order');
  const readDelay = async () => (await task.steps()).entries.find(({ name }) => name === 'pay')?.wakeAt;
  const wakeAt = await eventually(readDelay, { what: 'the step has its delay' });
  await worker.drain();
  expect(await readDelay()).toBe(wakeAt);
});

test('describe() lists a step while it runs for long', async () => {
  const answer = deferred();
  const ask = durableHandler({
    run: async (_: null, { step }) => {
      await step('fast', () => 1);
      await step('slow', () => answer.promise);
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { ask } });
  atTestEnd(stop);
  const task = await reeve.submit('ask');
  const running = await eventually(async () => (await task.describe()).runningSteps, { what: 'the report' });
  answer.resolve();
  await task.result();
  const [, slow] = (await task.steps()).entries;
  expect(running).toEqual([{ name: 'slow', startedAt: expect.any(Number) }]);
  expect(running[0]?.startedAt).toBeGreaterThanOrEqual(slow?.startedAt as number);
});
