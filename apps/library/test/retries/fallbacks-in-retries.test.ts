import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { durableHandler, type StepContext } from '@reeve/sdk';
import { shareServer } from '../shared-server.ts';

const startWorker = shareServer();

const INVOICED = ['card', 'wallet', 'invoice'];

test.each([
  { force: true, hasUndo: false, cancelledIn: ['ship'], tries: INVOICED },
  { force: true, hasUndo: true, cancelledIn: ['ship', 'ship'], tries: INVOICED },
  { force: true, hasUndo: false, cancelledIn: ['invoice'], tries: [...INVOICED, 'invoice'] },
  { force: false, hasUndo: false, cancelledIn: ['invoice'], tries: [...INVOICED, 'invoice'] },
  { force: false, hasUndo: true, cancelledIn: ['invoice'], tries: [...INVOICED, 'undo', 'wallet'] },
  { force: false, hasUndo: true, cancelledIn: ['ship'], tries: [...INVOICED, 'undo', 'invoice'] },
])(
  'the retry of a cancelled task repeats a caught failure only if nothing in place follows it: %j',
  async ({ force, hasUndo, cancelledIn, tries }) => {
    const tried: string[] = [];
    let retries = 0;
    const order = durableHandler({
      async run(_: null, { step, taskId }): Promise<void> {
        const pay = (name: string) => () => {
          tried.push(name);
          if (retries === 0) throw new Error('declined');
        };
        const cancelIn = (name: string, { signal }: StepContext) =>
          cancelledIn[retries] === name && Promise.all([once(signal, 'abort'), reeve.task(taskId).cancel({ force })]);
        try {
          await step('card', pay('card')).catch(() => step('wallet', pay('wallet')));
        } catch {
          const options = hasUndo ? { undo: () => void tried.push('undo') } : {};
          await step('invoice', (own) => tried.push('invoice') && cancelIn('invoice', own), options);
        }
        await step('ship', (own) => cancelIn('ship', own));
      },
    });
    const reeve = await startWorker({ handlers: { order } });
    const task = await reeve.submit('order', null);
    while (retries < cancelledIn.length) {
      expect((await task.finished()).outcome).toBe('cancelled');
      retries += 1;
      await task.retry();
    }
    await task.result();
    expect(tried).toEqual(tries);
  },
  60_000,
);

test('a retry that is cancelled in front of an interrupted fallback leaves the failure caught', async () => {
  const tried: string[] = [];
  let isRetried = false;
  const order = durableHandler({
    async run(_: null, { step, taskId }): Promise<void> {
      const cancel = ({ signal }: StepContext) => Promise.all([once(signal, 'abort'), reeve.task(taskId).cancel()]);
      try {
        await step('card', () => tried.push('card') && (isRetried || Promise.reject(new Error('declined'))));
      } catch {
        await step('invoice', (own) => tried.push('invoice') && (isRetried || cancel(own)));
      }
    },
  });
  const reeve = await startWorker({ handlers: { order } });
  const task = await reeve.submit('order', null);
  await task.finished();
  isRetried = true;
  await reeve.queues.pause('default');
  await task.retry();
  await task.cancel();
  await reeve.queues.resume('default');
  expect([(await task.finished()).outcome, tried]).toEqual(['cancelled', ['card', 'invoice']]);
  await task.retry();
  await task.result();
  expect(tried).toEqual(['card', 'invoice', 'invoice']);
}, 60_000);

test('a retry does not pass a failed step that has been renamed, unless it names that step', async () => {
  const tried: string[] = [];
  let name = 'charge';
  const order = durableHandler({
    run: (_: null, { step }) =>
      step(name, () => {
        if (tried.push(name) === 1) throw new Error('connection reset');
      }),
  });
  const reeve = await startWorker({ handlers: { order } });
  const task = await reeve.submit('order', null);
  await task.finished();
  name = 'pay';
  await task.retry();
  expect([(await task.finished()).error?.code, tried]).toEqual(['step_changed', ['charge']]);
  await task.retry({ from: 'charge' });
  expect([(await task.finished()).outcome, tried]).toEqual(['succeeded', ['charge', 'pay']]);
}, 60_000);

test.each([{ children: ['card'] }, { children: ['invoice'] }, { children: ['card', 'invoice'] }])(
  'the retry after a forced cancellation keeps a fallback with the children $children',
  async ({ children }) => {
    const tried: string[] = [];
    let isRetried = false;
    const pay = (name: string) => {
      if (tried.push(name) === 1) throw new Error('declined');
    };
    const order = durableHandler({
      async run(_: null, { step, submit, taskId }): Promise<void> {
        const call = async (name: string) =>
          children.includes(name)
            ? (await submit('pay', name, { childKey: name })).result()
            : step(name, () => pay(name));
        try {
          await call('card');
        } catch {
          await call('invoice');
        }
        await step(
          'ship',
          ({ signal }) => isRetried || Promise.all([once(signal, 'abort'), reeve.task(taskId).cancel({ force: true })]),
        );
      },
    });
    const reeve = await startWorker({ handlers: { order, pay } });
    const task = await reeve.submit('order', null);
    expect((await task.finished()).outcome).toBe('cancelled');
    isRetried = true;
    await task.retry();
    await task.result();
    expect(tried).toEqual(['card', 'invoice']);
  },
  60_000,
);

describe.each(['step', 'child'])('the retry of a failed %s that follows an undone step', (kind) => {
  async function failOrder() {
    const tried: string[] = [];
    const code = { name: 'ship', isDeclined: false };
    const ship = (name: string) => {
      if (tried.push(name) === 2) throw new Error('connection reset');
    };
    const charge = () => {
      if (code.isDeclined) throw new Error('declined');
      tried.push('charge');
    };
    const order = durableHandler({
      async run(_: null, { step, submit }): Promise<void> {
        const { name } = code;
        await step('charge', charge, { undo: () => {} }).catch(() => step('invoice', () => tried.push('invoice')));
        if (kind === 'step') await step(name, () => ship(name));
        else await (await submit('ship', name, { childKey: name })).result();
      },
    });
    const reeve = await startWorker({ handlers: { order, ship } });
    const task = await reeve.submit('order', null);
    await task.finished();
    const retry = async (flags = {}) => {
      await task.retry(flags);
      const { outcome, error } = await task.finished();
      return [error?.code ?? outcome, ...tried.splice(2)];
    };
    return { code, retry };
  }

  test('does not start it under a new name, except with keep', async () => {
    const { code, retry } = await failOrder();
    code.name = 'send';
    expect(await retry()).toEqual(['step_changed', 'charge']);
    expect(await retry()).toEqual(['step_changed', 'charge']);
    expect(await retry({ keep: true })).toEqual(['succeeded', 'charge', 'send']);
  }, 60_000);

  test('lets the handler react to a new failure', async () => {
    const { code, retry } = await failOrder();
    code.isDeclined = true;
    expect(await retry()).toEqual(['succeeded', 'invoice', 'ship']);
  }, 60_000);
});
