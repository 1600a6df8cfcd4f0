import { once } from 'node:events';
import { expect, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { shareServer } from '../shared-server.ts';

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
const failingCharge: Flow = ({ step }) => step('charge', fail);

const BEFORE: Record<string, readonly Flow[]> = {
  'an undone step': [reserve],
  'an undone child': [child('pack', 'reserve', { undo })],
  'a step and an undone one': [({ step }) => step('quote', () => 1), reserve],
  'an undone step and a sleep': [reserve, ({ sleep }) => sleep('nap', 1)],
};

const AFTER: Record<string, readonly Flow[]> = {
  'a failed step': [failingCharge],
  'a cancelled step': [
    ({ step }, cancel) => step('charge', ({ signal }) => Promise.all([once(signal, 'abort'), cancel?.()]).then(fail)),
  ],
  'a failed child': [child('fail', 'charge')],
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
