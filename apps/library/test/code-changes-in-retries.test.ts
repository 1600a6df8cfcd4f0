import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { shareServer } from './shared-server.ts';

const startWorker = shareServer();

type Flow = (context: DurableHandlerContext, cancel?: () => Promise<unknown>) => Promise<unknown>;

interface Case {
  readonly name: string;
  /** The calls before and after the place of the `changed()` call. */
  readonly before: readonly Flow[];
  readonly after: readonly Flow[];
}

const undo = () => {};
const fail = () => Promise.reject(new Error('down'));
const child =
  (handler: string, childKey: string, options = {}): Flow =>
  async ({ submit }) =>
    (await submit(handler, null, { childKey, ...options })).result();

const reserve: Flow = ({ step }) => step('reserve', () => 1, { undo });
const charge: Flow = ({ step }) => step('charge', () => 1);
const failingCharge: Flow = ({ step }) => step('charge', fail);
const failingMail: Flow = ({ step }) => step('mail', fail);

const BEFORE: Record<string, readonly Flow[]> = {
  'an undone step': [reserve],
  'an undone child': [child('pack', 'reserve', { undo })],
  'a step and an undone one': [({ step }) => step('quote', () => 1), reserve],
  'an undone step and a kept one': [reserve, ({ step }) => step('quote', () => 1)],
  'an undone step and a sleep': [reserve, ({ sleep }) => sleep('nap', 1)],
  'an undone step and a timeout': [reserve, ({ waitForSignal }) => waitForSignal('go', { timeout: 1 })],
  'an undone step and a child': [reserve, child('pack', 'quote')],
};

const AFTER: Record<string, readonly Flow[]> = {
  'a failed step': [failingCharge],
  'a cancelled step': [
    ({ step }, cancel) => step('charge', ({ signal }) => Promise.all([once(signal, 'abort'), cancel?.()]).then(fail)),
  ],
  'a failed child': [child('fail', 'charge')],
  'a failed child with an undo': [child('fail', 'charge', { undo })],
  'a step and a failed one': [charge, failingMail],
  'a step and a failed child with an undo': [charge, child('fail', 'ship', { undo })],
  'a step and a caught failure of a child': [
    charge,
    (context) => child('fail', 'ship')(context).catch(() => child('pack', 'fallback')(context)),
    failingMail,
  ],
};

/** Lets each task fail `failures` times on code without the call. Returns the answers in one more retry. */
async function retryOnNewCode(cases: readonly Case[], { failures = 1, options = {} } = {}) {
  let isDeployed = false;
  const ask: Flow = ({ changed }) => changed('pricing');
  const order = durableHandler({
    async run(index: number, context): Promise<unknown> {
      const { before, after } = cases[index] as Case;
      for (const flow of before) await flow(context);
      if (isDeployed) return ask(context);
      for (const flow of after) await flow(context, () => reeve.task(context.taskId).cancel());
      return undefined;
    },
  });
  const reeve = await startWorker({ handlers: { order, fail, pack: () => 1 } });
  const tasks = await Promise.all(cases.map((_, index) => reeve.submit('order', index)));
  for (let run = 1; run <= failures; run += 1) {
    for (const task of tasks) expect(['failed', 'cancelled']).toContain((await task.finished()).outcome);
    isDeployed = run === failures;
    await Promise.all(tasks.map((task) => task.retry(isDeployed ? options : {})));
  }
  return Promise.all(tasks.map((task) => task.result()));
}

test.each([1, 2])(
  'changed() is false behind a call that runs again, if the task had passed it in %i failed runs',
  async (failures) => {
    const cases = Object.entries(BEFORE).flatMap(([head, before]) =>
      Object.entries(AFTER).map(([tail, after]) => ({ name: `${head}; ${tail}`, before, after })),
    );
    const answers = await retryOnNewCode(cases, { failures });
    expect(cases.flatMap(({ name }, index) => (answers[index] === false ? [] : name))).toEqual([]);
  },
  120_000,
);

/** A step with an `undo` that fails in the given call. */
function failingIn(failingCall: number, name: string): Flow {
  let calls = 0;
  return ({ step }) => step(name, () => ++calls !== failingCall || fail(), { undo });
}

test('changed() is false if only the first of two failed runs had passed it', async () => {
  const passedOnce = { name: 'passed once', before: [failingIn(2, 'reserve')], after: [failingCharge] };
  expect(await retryOnNewCode([passedOnce], { failures: 2 })).toEqual([false]);
}, 60_000);

test('changed() is false behind a finally block that a second failed run has repeated', async () => {
  const flaky = failingIn(2, 'reserve');
  const guarded: Flow = async (context) => {
    try {
      await flaky(context);
    } finally {
      await context.step('unlock', () => 0);
    }
  };
  const passedOnce = { name: 'passed once', before: [guarded], after: [charge, failingMail] };
  expect(await retryOnNewCode([passedOnce], { failures: 2 })).toEqual([false]);
}, 60_000);

test('changed() is true behind a child that was undone in two runs that failed before it', async () => {
  let calls = 0;
  const check: Flow = ({ step }) => step('check', () => ++calls > 2 || fail());
  const early = { name: 'early', before: [child('pack', 'reserve', { undo }), check], after: [] };
  expect(await retryOnNewCode([early], { failures: 2 })).toEqual([true]);
}, 60_000);

test('changed() is true if the task had failed before it', async () => {
  const early = { name: 'early', before: [reserve, failingIn(1, 'quote')], after: [] };
  expect(await retryOnNewCode([early])).toEqual([true]);
}, 60_000);

test.each([{ from: 'reserve' }, { fresh: true }])(
  'changed() is true in a retry with %j',
  async (options) => {
    const passed = { name: 'passed', before: [reserve], after: [failingCharge] };
    expect(await retryOnNewCode([passed], { failures: 2, options })).toEqual([true]);
  },
  60_000,
);

test.each(['step', 'child'])(
  'a caught failure of a %s outlasts a retry that fails before it',
  async (kind) => {
    const effects: string[] = [];
    const card = () => effects.push('card') > 1 || fail();
    const pay: Flow = kind === 'step' ? ({ step }) => step('card', card) : child('card', 'card');
    const [flakyReserve, ship] = [failingIn(2, 'reserve'), failingIn(1, 'ship')];
    const order = durableHandler({
      async run(_: null, context) {
        await flakyReserve(context);
        await pay(context).catch(() => context.step('invoice', () => effects.push('invoice')));
        await ship(context);
      },
    });
    const reeve = await startWorker({ handlers: { order, card } });
    const task = await reeve.submit('order', null);
    for (const step of ['ship', 'reserve']) {
      expect((await task.finished()).error?.message).toContain(step);
      await task.retry();
    }
    await task.result();
    expect(effects).toEqual(['card', 'invoice']);
  },
  60_000,
);
