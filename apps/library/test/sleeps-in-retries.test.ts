import { once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { toResumedJournal } from '@reeve/tasks/journal';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { type RunDurableOptions, runHandler } from '../src/testing.ts';
import { shareServer } from './shared-server.ts';

type Flow = (context: DurableHandlerContext, charge: () => Promise<unknown>) => Promise<unknown>;

const startWorker = shareServer();

function decline(): never {
  throw new Error('declined');
}

function run(flow: Flow, charge: () => unknown, options?: RunDurableOptions) {
  const handler = durableHandler({ run: (_: null, context) => flow(context, () => context.step('charge', charge)) });
  return runHandler(handler, null, options);
}

async function failAndResume(flow: Flow) {
  const steps = toResumedJournal(listAllEntries((await run(flow, decline)).steps));
  return { steps, keepsTimer: steps.some(({ name }) => name === 'timer') };
}

test.each<[string, Flow]>([
  ['directly', ({ sleep }, charge) => Promise.race([charge(), sleep('timer', '1m')])],
  ['through then()', ({ sleep }, charge) => Promise.race([sleep('timer', '1m').then(() => 'late'), charge()])],
  [
    'in an async function',
    ({ sleep }, charge) => {
      const giveUp = async () => void (await sleep('timer', '1m'));
      return Promise.race([charge(), giveUp()]);
    },
  ],
  [
    'with a callback that sets a variable',
    async ({ sleep }, charge) => {
      let isLate = false;
      const result = await Promise.race([charge(), sleep('timer', '1m').then(() => (isLate = true))]);
      return isLate ? 'late' : result;
    },
  ],
  [
    'and has ended during the clean-up',
    async ({ sleep }, charge) => {
      try {
        return await Promise.race([charge(), sleep('timer', '1m')]);
      } catch (error) {
        await sleep('cool-down', '1h');
        throw error;
      }
    },
  ],
  [
    'in an async function, and has ended during the clean-up',
    ({ sleep }, charge) => {
      const giveUp = async () => void (await sleep('timer', '1m'));
      return Promise.race([charge(), giveUp()]).finally(() => sleep('cool-down', '1h'));
    },
  ],
  [
    'in a promise executor',
    ({ sleep }, charge) =>
      new Promise((resolve, reject) => {
        charge().then(resolve, reject);
        sleep('timer', '1m').then(() => resolve('late'), reject);
      }),
  ],
])('a retry restarts a sleep that has lost a race to the failed step %s', async (_, flow) => {
  const { steps, keepsTimer } = await failAndResume(flow);
  expect(keepsTimer).toBe(false);
  expect((await run(flow, () => 'charged', { steps })).result).toBe('charged');
});

test.each<[string, Flow]>([
  ['ran beside the failed step', ({ sleep }, charge) => Promise.all([charge(), sleep('timer', '3d')])],
  [
    'races only with a signal',
    ({ sleep, waitForSignal }, charge) =>
      Promise.all([charge(), Promise.race([waitForSignal('go'), sleep('timer', '3d')])]),
  ],
  [
    'delays a reminder',
    ({ sleep, step }, charge) => {
      const reminder = sleep('timer', '3d').then(() => step('remind', () => {}));
      return charge().then(() => reminder);
    },
  ],
  [
    'has won another race',
    async ({ sleep, waitForSignal }, charge) => {
      const charging = charge();
      await Promise.allSettled([charging, Promise.race([waitForSignal('go'), sleep('timer', '1m')])]);
      return charging;
    },
  ],
  [
    'was awaited again after its race',
    async ({ sleep }, charge) => {
      const timer = sleep('timer', '1m');
      await Promise.race([charge(), timer]).finally(() => timer);
    },
  ],
])('a retry keeps a sleep that %s', async (_, flow) => {
  expect((await failAndResume(flow)).keepsTimer).toBe(true);
});

test.each([false, true])(
  'a retry restarts a sleep whose race another failure has cut off (in an async function: %s)',
  async (isWrapped) => {
    const flow: Flow = ({ step, sleep }, charge) => {
      const timer = isWrapped ? (async () => void (await sleep('timer', '1m')))() : sleep('timer', '1m');
      return Promise.all([charge(), Promise.race([step('reserve', decline), timer])]);
    };
    expect((await failAndResume(flow)).keepsTimer).toBe(false);
  },
);

test('a retry restarts a sleep that has lost a race to a failed child', async () => {
  const order = durableHandler({
    async run(_: null, { submit, sleep }) {
      const child = await submit('decline', null, { childKey: 'charge' });
      await Promise.race([child.result(), sleep('timer', '1h')]);
    },
  });
  const task = await (await startWorker({ handlers: { order, decline } })).submit('order', null);
  const readEnd = async () => {
    await task.finished();
    return (await task.steps()).entries.find(({ name }) => name === 'timer')?.wakeAt as number;
  };
  const first = await readEnd();
  await task.retry();
  expect(await readEnd()).toBeGreaterThan(first);
});

describe('after a sleep has beaten a step', () => {
  /** The step ends only after the timeout, and succeeds at once in a retry. */
  async function timeOut({ fails = false, hasUndo = false, hasFallback = false }) {
    const effects: string[] = [];
    const timeout = new AbortController();
    const charge = async () => {
      const isFirst = !timeout.signal.aborted;
      if (isFirst) await once(timeout.signal, 'abort');
      return isFirst && fails ? decline() : effects.push('charge');
    };
    const order = durableHandler({
      async run(_: null, { step, sleep }) {
        const charging = step('charge', charge, hasUndo ? { undo: () => void effects.push('refund') } : {});
        if (await Promise.race([charging, sleep('timer', timeout.signal.aborted ? '1h' : 200)])) return 'paid';
        timeout.abort();
        if (hasFallback) await step('invoice', () => effects.push('invoice'), hasUndo ? { undo: () => {} } : {});
        if (hasFallback) await step('ship', decline);
        throw new Error('timeout');
      },
    });
    const task = await (await startWorker({ handlers: { order } })).submit('order', null, { retries: 0 });
    await expect(task.result()).rejects.toThrow();
    return { task, effects };
  }

  test.each([
    [{ fails: true }, ['charge']],
    [{}, ['charge']],
    [{ fails: true, hasUndo: true, hasFallback: true }, ['invoice', 'charge']],
    [{ hasUndo: true }, ['charge', 'refund', 'charge']],
  ])('a retry gets past the timeout: %j', async (options, expected) => {
    const { task, effects } = await timeOut(options);
    await task.retry();
    expect([await task.result(), effects]).toEqual(['paid', expected]);
  });

  test('a retry keeps the timeout if the handler has continued, unless it repeats caught failures', async () => {
    const { task } = await timeOut({ hasFallback: true });
    expect((await task.retry()).warning).toContain('keeps the timeout of sleep "timer"');
    await expect(task.result()).rejects.toThrow('declined');
    await task.retry({ repeatCaught: true });
    expect(await task.result()).toBe('paid');
  });

  test('a retry from the sleep names the step that runs again', async () => {
    const { task } = await timeOut({});
    expect((await task.retry({ from: 'timer' })).warning).toContain('without being undone: "charge"');
    await task.finished();
  });
});

describe.each(['step', 'child'])('a %s that fails after its timeout and a further step', (kind) => {
  test.each([
    ['stays failed if a later step ends the task', 'step', ['invoice']],
    ['stays failed if its failure arrives before that step ends', 'slow step', ['invoice']],
    ['stays failed if the handler throws an error of its own', 'own', ['invoice']],
    ['runs again if the handler throws its failure', 'loser', ['invoice', 'charge']],
    ['runs again if its failure may have led to the error', 'wrapped', ['invoice', 'charge']],
  ])('%s', async (_, ending, expected) => {
    const effects: string[] = [];
    const children: string[] = [];
    const invoiced = new AbortController();
    let isFixed = false;
    const failUntilFixed = () => isFixed || decline();
    const charge = async () => {
      if (!invoiced.signal.aborted) await once(invoiced.signal, 'abort');
      return failUntilFixed() && effects.push('charge');
    };
    const order = durableHandler({
      async run(_: null, { step, sleep, submit }) {
        const child = kind === 'child' && (await submit('charge', null, { childKey: 'charge', retries: 0 }));
        if (child) children.push(child.taskId);
        const charging = child ? child.result() : step('charge', charge);
        if (!(await Promise.race([charging, sleep('timer', 200)])))
          await step('invoice', () => effects.push('invoice'));
        invoiced.abort();
        if (ending === 'own') failUntilFixed();
        if (ending === 'loser') await charging;
        if (ending === 'wrapped') await charging.catch(decline);
        if (ending === 'slow step') await Promise.allSettled([charging]);
        await step('ship', failUntilFixed);
      },
    });
    const reeve = await startWorker({ handlers: { order, charge } });
    const task = await reeve.submit('order', null, { retries: 0 });
    const finish = async () => {
      const { outcome } = await task.finished();
      await Promise.all(children.map((child) => reeve.task(child).finished()));
      return outcome;
    };
    expect(await finish()).toBe('failed');
    await task.retry();
    expect(await finish()).toBe('failed');
    isFixed = true;
    await task.retry();
    expect([await finish(), effects]).toEqual(['succeeded', expected]);
  });
});
