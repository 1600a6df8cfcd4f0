import { randomUUID } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { type RunDurableOptions, runHandler } from '../src/testing.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function crashTest(flow: Flow, options?: RunDurableOptions) {
  const subject = durableHandler({ run: (_: null, context) => flow(context) });
  return runHandler(subject, null, { crashTest: true, ...options });
}

describe('the crash test passes', () => {
  test('an idempotent step that has another result when it runs again', async () => {
    const users = new Set<string>();
    const create = () => (users.has('ada') ? 'exists' : users.add('ada') && 'created');
    const flow: Flow = async ({ step }) => void (await step('create', create));
    expect(await crashTest(flow, { crashTest: { setup: () => users.clear() } })).toMatchObject({ crashes: 2 });
  });

  test('a handler with random values and clock reads inside its steps, retries, waits and children', async () => {
    const flow: Flow = async ({ step, sleep, waitForSignal, submit, all }) => {
      const id = await step('id', () => randomUUID());
      const [at, side] = await all([step('now', () => Date.now()), step('coin', () => Math.random() < 0.5)]);
      await step('flaky', ({ attempt }) => (attempt < 2 ? Promise.reject(attempt) : attempt), { retries: 1 });
      const answer = await waitForSignal('approve', { timeout: '3d' });
      await sleep('cooling-off', '1d');
      const child = await submit('mail', id, { childKey: 'mail' });
      return [at, side, answer, child.taskId, await step(`pay-${id}`, () => 1), await child.result()];
    };
    const signals = [{ name: 'approve', payload: 'ada', after: '1d' }];
    const run = await crashTest(flow, { signals, children: { mail: () => 'sent' } });
    expect(run).toMatchObject({ outcome: 'succeeded', crashes: 20 });
  });

  test.each<[string, RunDurableOptions, string]>([
    ['is cancelled', { cancelAfter: '1h' }, 'cancelled'],
    ['stays suspended', {}, 'suspended'],
  ])('a handler that %s', async (_, options, outcome) => {
    const flow: Flow = ({ step, waitForSignal }) => waitForSignal('go').finally(() => step('release', () => {}));
    expect(await crashTest(flow, options)).toMatchObject({ outcome });
  });
});

describe('the crash test catches', () => {
  test.each<[string, string, Flow]>([
    [
      'a random value that is read outside a step',
      'result_differs',
      async ({ step }) => {
        const code = Math.random();
        await step('store', () => {});
        return code;
      },
    ],
    ['a random step name', 'steps_unstable', ({ step }) => step(`send-${randomUUID()}`, () => {})],
    ['a random branch', 'steps_unstable', ({ step }) => step(Math.random() < 0.5 ? 'mail' : 'sms', () => {})],
    [
      'a random order',
      'steps_unstable',
      async ({ step }) => {
        for (const name of Math.random() < 0.5 ? ['a', 'b'] : ['b', 'a']) await step(name, () => {});
      },
    ],
    [
      'a variable that a step assigns',
      'result_differs',
      async ({ step }) => {
        let total = 0;
        await step('add', () => {
          total += 5;
        });
        return total;
      },
    ],
    [
      'a random value that differs between two steps after a crash',
      'result_differs',
      async ({ step }) => {
        const token = randomUUID();
        return (await step('store', () => token)) === (await step('mail', () => token));
      },
    ],
    [
      'a variable that only a later step reads',
      'result_differs',
      async ({ step }) => {
        let customer: string | undefined;
        await step('create', () => {
          customer = randomUUID();
        });
        await step('invoice', () => `invoice for ${customer}`);
      },
    ],
    [
      'a clock read that only a step uses',
      'result_differs',
      async ({ step }) => {
        const now = Date.now();
        await step('stamp', () => now);
      },
    ],
    [
      'a random payload of a child',
      'steps_unstable',
      async ({ submit }) => void (await submit('mail', randomUUID(), { childKey: 'mail' })),
    ],
    [
      'a name that is used twice',
      'steps_unstable',
      ({ step }) => step('page', () => {}).then(() => step('page', () => {})),
    ],
  ])('%s', async (_, reason, flow) => {
    await expect(crashTest(flow)).rejects.toMatchObject({ code: 'crash_test_failed', facts: { reason } });
  });

  test('a step that is not idempotent, and accepts it with its idempotency key', async () => {
    const charges = new Set<string>();
    const setup = () => charges.clear();
    const verify = () => expect(charges.size).toBe(1);
    const crash = { step: 'charge', when: 'before' };
    const careless: Flow = ({ step }) => step('charge', () => charges.add(randomUUID()).size);
    const careful: Flow = ({ step }) => step('charge', ({ idempotencyKey }) => charges.add(idempotencyKey).size);
    await expect(crashTest(careless, { crashTest: { setup } })).rejects.toMatchObject({
      facts: { reason: 'result_differs', crash },
    });
    await expect(crashTest(careless, { crashTest: { setup, verify } })).rejects.toMatchObject({
      facts: { reason: 'verify_failed', crash },
    });
    expect(await crashTest(careful, { crashTest: { setup, verify } })).toMatchObject({ result: 1, crashes: 2 });
  });
});

test('crashTest does not compare a step that has an undo with its namesake before a restart', async () => {
  const monthly = durableHandler({
    run: async (month: number, { step, restart }) => {
      await step('charge', () => month, { undo: () => {} });
      return month < 2 ? restart(month + 1) : month;
    },
  });
  expect((await runHandler(monthly, 1, { crashTest: true })).result).toBe(2);
});
