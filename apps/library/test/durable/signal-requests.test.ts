import { beforeAll, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { durableHandler, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { type RunDurableOptions, runHandler, startReeve } from '../../src/testing.ts';

const payOut = durableHandler({
  run: async (amounts: number[], { sleep, waitForSignal }) => {
    const paid = [];
    for (const amount of amounts) {
      const decision = await waitForSignal(`review ${amount}`, { signals: ['approve', 'reject'], timeout: '1d' });
      if (decision?.name === 'approve') paid.push(amount);
      await sleep(`pause ${amount}`, '1h');
    }
    return paid;
  },
});

const approve = { name: 'approve' };
const reject = { name: 'reject' };

test.each<[string, RunDurableOptions['signals'], number[], number]>([
  ['an early double click', [approve, approve], [10], 1],
  ['a second click during the next request', [approve, { ...approve, after: '2h' }], [10], 1],
  ['two decisions at once', [reject, approve].map((one) => ({ ...one, after: '1m' })), [], 1],
  [
    'a click after an answer',
    [
      { ...reject, wait: 'review 10' },
      { ...approve, after: '1m' },
    ],
    [],
    1,
  ],
  ['a click just after the timeout', [{ ...approve, after: '1441m' }], [], 1],
  ['a decision for each request', [reject, { ...approve, after: '2h' }], [5000], 0],
  ['signals with their own ids', ['a', 'b'].map((id) => ({ ...approve, id })), [10, 5000], 0],
  ['a repeated id', ['a', 'a'].map((id) => ({ ...approve, id })), [10], 0],
])('runHandler() lets a signal answer one request: %s', async (_, signals, paid, rejected) => {
  const { result, rejectedSignals = [] } = await runHandler(payOut, [10, 5000], { signals, crashTest: true });
  expect([result, rejectedSignals.length]).toEqual([paid, rejected]);
});

let quotes: number[] = [];
const quote = () => quotes.shift();
const order = (cents: unknown) => (cents === 100 ? Promise.reject(new Error('sold out')) : cents);
const buy = durableHandler({
  run: async (_: null, { step, waitForSignal }) => {
    const cents = await step('quote', quote, { undo: () => {} });
    await waitForSignal('review', { signals: ['approve'], timeout: '1h' });
    return step('order', () => order(cents), { repeatable: true });
  },
});

const decide = durableHandler({
  run: async (_: null, { race, waitForSignal }) => {
    const [approval, withdrawal] = [waitForSignal('approve'), waitForSignal('withdraw')];
    const first = await race([approval, withdrawal]);
    return [first?.name, (await withdrawal)?.payload];
  },
});

let reeve: Reeve;

beforeAll(async () => {
  const started = await startReeve({ handlers: { buy, quote, order, decide }, onError: () => {} });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

test.each([
  ['durable function', {}],
  ['durable function', { fresh: true }],
  ['workflow', { from: 'quote' }],
  ['workflow', { fresh: true }],
])('an old link does not approve the new quote of a %s that is retried with %j', async (kind, flags) => {
  quotes = [100, 900];
  const steps = {
    quote: { task: { handler: 'quote' } },
    review: { after: 'quote', signal: 'approve' },
    order: { after: 'review', task: { handler: 'order', payload: { $from: 'quote' } } },
  };
  const isWorkflow = kind === 'workflow';
  const { taskId } = await (isWorkflow
    ? reeve.workflows.submit('buy', { version: 3, steps, result: { $from: 'order' } })
    : reeve.submit('buy'));
  const task = reeve.task(taskId);
  const awaitRequest = () => eventually(async () => (await task.describe()).waits?.[0], { what: 'an open wait' });
  const click = (options: object) => task.sendSignal('approve', null, options).then(() => 'sent', codeOf);

  const first = await awaitRequest();
  await click({ wait: 'review' });
  await task.finished();
  await task.retry(flags);
  const early = await click({});
  const second = await awaitRequest();

  const old = [early, await click({}), await click({ wait: 'review' }), await click({ wait: first })];
  expect(old).toEqual(Array(4).fill('wait_closed'));
  expect(second?.timeoutAt).toBe(isWorkflow ? undefined : (second?.startedAt ?? 0) + 3_600_000);
  expect([await click({ wait: second }), await task.result()]).toEqual(['sent', 900]);
});

test('the waits of one race accept one answer, also while no worker runs the handler', async () => {
  const task = await reeve.submit('decide');
  const awaitWaits = (count: number) =>
    eventually(async () => (await task.describe()).waits?.length === count, { what: `${count} open waits` });
  const answer = (wait: string, payload: unknown) =>
    task.sendSignal(wait, payload, { wait }).then(() => 'sent', codeOf);
  await eventually(async () => (await reeve.tasks.count({ phase: 'sleeping' })) === 1, {
    what: 'the suspension',
  });
  await reeve.queues.pause('default');
  expect([await answer('approve', 1), await answer('withdraw', 2)]).toEqual(['sent', 'wait_closed']);
  await reeve.queues.resume('default');
  await awaitWaits(1);
  expect([await answer('withdraw', 3), await task.result()]).toEqual(['sent', ['approve', 3]]);
}, 30_000);

test('runHandler() rejects the answer to a wait whose race another answer has won', async () => {
  const signals = ['approve', 'withdraw'].map((name) => ({ name, wait: name, after: '1h' }) as const);
  const once = durableHandler({
    run: async (_: null, { race, waitForSignal }) =>
      (await race([waitForSignal('approve'), waitForSignal('withdraw')]))?.name,
  });
  expect(await runHandler(once, null, { signals, crashTest: true })).toMatchObject({
    result: 'approve',
    rejectedSignals: [{ wait: 'withdraw' }],
  });
});
