import { describe, expect, jest, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { VirtualTask } from '../../src/testing/virtual-task.ts';
import { type DurableRun, type RunDurableOptions, runHandler } from '../../src/testing.ts';
import { toRetried } from '../retries/manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, { graceMs: 10, ...options });
}

const quote: Flow = ({ step }) => step('quote', () => 1);
const nap: Flow = ({ sleep }) => sleep('nap', '1d');
const fail = () => Promise.reject(new Error('down'));
const ask: Flow = ({ changed }) => changed('pricing');
const askBefore =
  (next: Flow): Flow =>
  async (context) =>
    [await ask(context), await next(context)][0];

function sequence(...flows: readonly Flow[]): Flow {
  return async (context) => {
    let last: unknown;
    for (const flow of flows) last = await flow(context);
    return last;
  };
}

/** Runs `before` for an hour, and then continues the task with `after`. */
async function deploy(before: Flow, after: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return run(after, { steps: (await run(before, { stopAfter: '1h' })).steps, ...options });
}

describe('changed()', () => {
  test('is true for a new task, whatever crashes', async () => {
    const flow: Flow = async (context) => [
      await context.changed('top'),
      await sequence(quote, nap, ask)(context),
      await context.step('pay', () => 2),
    ];
    const { result, steps } = await run(flow, { crashTest: true });
    expect([result, steps.map(({ name }) => name)]).toEqual([
      [true, true, 2],
      ['quote', 'nap', 'pay'],
    ]);
  });

  test.each<[string, Flow]>([
    ['a sleep', nap],
    ['a signal wait', ({ waitForSignal }) => waitForSignal('go', { timeout: '1d' })],
    [
      'the backoff of a step',
      ({ step }) => step('try', ({ attempt }) => attempt > 1 || fail(), { retries: 1, backoff: '1d' }),
    ],
  ])('is true for a task in %s before it, and false for one in that call after it', async (_, wait) => {
    expect((await deploy(sequence(quote, wait), sequence(quote, wait, ask))).result).toBe(true);
    expect(await deploy(sequence(quote, wait), sequence(quote, askBefore(wait)))).toMatchObject({ result: false });
    expect(await deploy(wait, askBefore(wait))).toMatchObject({ result: false });
  });

  test('is false if the next step may have run without leaving a record', async () => {
    expect((await deploy(quote, sequence(quote, ask))).result).toBe(false);
    expect((await run(ask, { steps: [] })).result).toBe(false);
  });

  const rest: Flow = ({ sleep }) => sleep('rest', '2d');

  describe.each<[string, Flow]>([
    ['a step', ({ step }) => step('audit', () => 0)],
    ['a sleep', rest],
    ['a child', ({ submit }) => submit('pack', null, { childKey: 'audit' })],
  ])('behind %s that the same deployment adds further up', (_, added) => {
    const children = { pack: () => 1 };

    test.each<[string, Flow]>([
      ['a sleep', ({ sleep }) => sleep('short', '1m')],
      ['a signal wait', ({ waitForSignal }) => waitForSignal('go', { timeout: '1m' })],
    ])('is false if the task had passed %s in between, so that the next step may have run', async (_, passed) => {
      const { steps } = await run(sequence(quote, passed), { children });
      expect((await run(sequence(quote, added, passed, ask), { steps, children })).result).toBe(false);
      expect((await run(sequence(quote, added, passed, ask), { steps, children, crashTest: true })).result).toBe(false);
    });
  });

  test('answers each parallel branch by its own progress', async () => {
    const before: Flow = (context) =>
      Promise.all([sequence(quote, ({ sleep }) => sleep('rest', '2d'))(context), nap(context)]);
    const after: Flow = (context) =>
      Promise.all([sequence(quote, ask)(context), sequence(nap, ({ changed }) => changed('mail'))(context)]);
    expect((await deploy(before, after)).result).toEqual([false, true]);
  });

  test('gives one name one answer, and a name with an index one per turn', async () => {
    const loop =
      (isNew: boolean): Flow =>
      async ({ changed, sleep }) => {
        const answers = [];
        for (const turn of [0, 1]) {
          if (isNew) answers.push(await Promise.all([changed('all'), changed('all'), changed(`turn ${turn}`)]));
          await sleep(`nap ${turn}`, '1d');
        }
        return answers;
      };
    expect((await deploy(loop(false), loop(true))).result).toEqual([
      [false, false, false],
      [false, false, true],
    ]);
  });

  test('keeps its answer in later replays', async () => {
    const withCall: Flow = async (context) => [await ask(context), await sequence(quote, nap)(context)][0];
    expect((await deploy(withCall, withCall)).result).toBe(true);
  });

  test('is true after a step that a manual retry repeats, and false before it', async () => {
    const flow =
      (isNew: boolean): Flow =>
      async ({ step, changed }) => {
        await step('quote', () => 1);
        try {
          const first = isNew && (await changed('before'));
          await step('charge', () => isNew || fail());
          return [first, await changed('after')];
        } catch (error) {
          await step('alert', () => 0, { repeatable: true });
          throw error;
        }
      };
    const steps = toRetried((await run(flow(false))).steps);
    expect((await run(flow(true), { steps })).result).toEqual([false, true]);
  });

  test('leads the replay for an undo into the branch that the task took', async () => {
    const undone: string[] = [];
    const charge =
      (name: string): Flow =>
      ({ step }) =>
        step(name, () => 1, { undo: () => void undone.push(name) });
    const after: Flow = async (context) => sequence(charge((await ask(context)) ? 'new' : 'old'), nap)(context);
    await deploy(sequence(charge('old'), nap), after, { signal: AbortSignal.abort() });
    await run(after, { cancelAfter: '1h' });
    expect(undone).toEqual(['old', 'new']);
  });

  test.each<[string, Flow]>([
    ['step_invalid', ({ changed }) => changed('')],
    ['step_invalid', ({ changed }) => changed('pricing', { retire: true } as never)],
    ['step_nested', (context) => context.step('outer', () => ask(context))],
  ])('fails the task with %s', async (code, flow) => {
    expect((await run(flow)).error?.code).toBe(code);
  });
});

describe('a task that has taken the new branch', () => {
  const effects: string[] = [];
  const effect =
    (name: string): Flow =>
    ({ step }) =>
      step(name, () => effects.push(name), { undo: () => void effects.push(`undo ${name}`) });
  const child =
    (childKey: string): Flow =>
    async ({ submit }) =>
      (await submit('pack', childKey, { childKey })).result();
  const slowChild: Flow = async ({ submit }) =>
    (await submit('pack', null, { childKey: 'slow', delay: '9d' })).result();
  const children = { pack: () => 1 };
  const branch =
    (taken: Flow, old: Flow): Flow =>
    async (context) =>
      ((await ask(context)) ? taken : old)(context);
  const [v1, v2] = [sequence(quote, effect('old'), nap), sequence(quote, branch(effect('new'), effect('old')), nap)];
  const begin = async (flow: Flow) => {
    const { steps } = await run(flow, { stopAfter: '1h', children });
    effects.length = 0;
    return steps;
  };
  const handedBack = { outcome: 'suspended', waitingFor: { missingChange: 'pricing' }, children: [] };

  test.each<[string, Flow, RunDurableOptions]>([
    ['run a step', v1, {}],
    ['submit a child', sequence(quote, child('old'), nap), {}],
    ['continue its wait', sequence(quote, nap), {}],
    ['return', quote, {}],
    ['throw', sequence(quote, fail), {}],
    ['clean up', (context) => v1(context).catch(() => effect('release')(context)), { signal: AbortSignal.abort() }],
  ])(
    'is handed back by code without the call that would %s, and continues on code with it',
    async (_, old, options) => {
      const held = await run(old, { steps: await begin(v2), children, ...options });
      expect([held, effects]).toMatchObject([handedBack, []]);
      const { outcome } = await run(v2, { steps: held.steps, ...options });
      expect([outcome, effects]).toEqual(options.signal ? ['cancelled', ['undo new']] : ['succeeded', []]);
    },
  );

  test.each<[string, Flow]>([
    ['before a step', v1],
    ['beside a wait for a child', (context) => Promise.all([v1(context), slowChild(context)])],
  ])('is due at once if the worker drains while it holds the task %s', async (_, old) => {
    const steps = await begin(async (context) => Promise.all([v2(context), slowChild(context)]));
    const opened = jest.spyOn(VirtualTask.prototype, 'openJournal');
    const draining: Flow = (context) => {
      if (opened.mock.calls.length > 1) return Promise.all([v2(context), slowChild(context)]);
      opened.mock.lastCall?.[0].handOver();
      return old(context);
    };
    const { outcome } = await run(draining, { steps, children, stopAfter: '2d' }).finally(() => opened.mockRestore());
    expect([outcome, effects]).toEqual(['succeeded', []]);
  });

  test('is handed back by the same code if a flag skips the call', async () => {
    let isOn = true;
    const order = durableHandler({
      run: async (_: null, context) => {
        await effect(isOn && (await context.changed('pricing')) ? 'new' : 'old')(context);
        isOn = false;
        await nap(context);
      },
    });
    effects.length = 0;
    expect([await runHandler(order, null), effects]).toMatchObject([handedBack, ['new']]);
  });

  test('is handed back by the same code if a flag skips the call in the catch block of a failed step', async () => {
    let isOn = true;
    const order = durableHandler({
      run: async (_: null, context) => {
        try {
          await context.step('price', fail);
        } catch {
          await effect(isOn && (await context.changed('pricing')) ? 'new' : 'old')(context);
        }
        isOn = false;
        await nap(context);
      },
    });
    effects.length = 0;
    const held = await runHandler(order, null);
    expect([held, effects]).toMatchObject([handedBack, ['new']]);
  });

  test('continues after a failed step in whose catch block it got the answer, in automatic and manual retries', async () => {
    const flow =
      (isUp: boolean): Flow =>
      async (context) => {
        try {
          await context.step('price', () => isUp || fail());
          await quote(context);
        } catch {
          await context.changed('pricing');
          throw new Error('no price');
        }
      };
    const { outcome, steps } = await run(flow(false), { retries: 1, crashTest: true });
    expect(outcome).toBe('failed');
    expect((await run(flow(true), { steps: toRetried(steps) })).outcome).toBe('succeeded');
  });

  const loseRace: Flow = ({ sleep, waitForSignal }) => Promise.race([waitForSignal('never'), sleep('short', '1m')]);
  const cancelChild: Flow = async ({ submit }) => (await submit('pack', null, { childKey: 'x', delay: '1d' })).cancel();

  test.each<[string, Flow]>([
    ['a child', sequence(child('first'), ask)],
    ['parallel children', sequence((context) => Promise.all([child('a')(context), child('b')(context)]), ask)],
    ['a cancelled child', sequence(cancelChild, ask)],
    ['a lost race and a child', sequence(loseRace, child('first'), ask)],
    [
      'an open wait of another branch',
      (context) => Promise.all([context.sleep('rest', '2h'), sequence(quote, ask)(context)]),
    ],
    [
      'steps of another branch',
      (context) => Promise.all([sequence(loseRace, effect('b'))(context), sequence(quote, ask)(context)]),
    ],
  ])('continues on code that makes the call behind %s, whatever crashes', async (_, head) => {
    expect((await run(sequence(head, nap), { children, crashTest: true })).outcome).toBe('succeeded');
  });

  test('continues if the call is in a catch block that the retry does not enter', async () => {
    const flow: Flow = async (context) => {
      try {
        if (context.attempt === 1) await fail();
      } catch (error) {
        await context.changed('pricing');
        throw error;
      }
    };
    expect((await run(flow, { retries: 1 })).outcome).toBe('succeeded');
  });

  test('is handed back by code that adds a step before the call, unless that has a change of its own', async () => {
    const steps = await begin(v2);
    expect([await run(sequence(effect('audit'), v2), { steps }), effects]).toMatchObject([handedBack, []]);
    const guarded: Flow = async (context) => (await context.changed('audit')) && effect('audit')(context);
    expect([(await run(sequence(guarded, v2), { steps })).outcome, effects]).toEqual(['succeeded', []]);
  });

  test('lets a change retire in two releases, and hands back a task whose old branch is gone', async () => {
    const retired = sequence(quote, ({ changed }) => changed('pricing', { retired: true }), effect('new'), nap);
    const v4 = sequence(quote, effect('new'), nap);
    for (const [began, resumed] of [
      [v2, retired],
      [retired, v2],
      [retired, v4],
      [v4, retired],
    ] as [Flow, Flow][])
      expect([(await run(resumed, { steps: await begin(began) })).outcome, effects]).toEqual(['succeeded', []]);
    const { steps } = await run(v2, { steps: await begin(v1), stopAfter: '1h' });
    expect([await run(retired, { steps }), effects]).toMatchObject([handedBack, []]);
  });

  test('is free to take either branch after a retry that starts the branch over, and then keeps to it', async () => {
    const steps = toRetried(await begin(v2), { from: ['new'], force: true });
    await run(v2, { steps });
    expect(effects.splice(0)).toEqual(['new']);
    const startLater: Flow = ({ sleep }) => sleep('later', 1);
    const onOld = await run(sequence(quote, startLater, effect('old'), nap), { steps, stopAfter: '1h' });
    await run(v2, { steps: onOld.steps });
    expect(effects).toEqual(['old']);
  });

  const retryAfter = async (flow: Flow) => toRetried(await begin(sequence(flow, fail)));

  test('leaves the call of a catch block behind, if fixed code no longer throws in the retry', async () => {
    const flow =
      (check: Flow): Flow =>
      async (context) => {
        try {
          await sequence(quote, check)(context);
        } catch (error) {
          await ask(context);
          throw error;
        }
        try {
          await context.step('ship', () => 0);
        } finally {
          await context.step('unlock', () => 0);
        }
      };
    expect((await run(flow(nap), { steps: await retryAfter(flow(fail)) })).outcome).toBe('succeeded');
  });

  test('stays bound after a plain retry', async () => {
    const steps = await retryAfter(sequence(quote, ask, ({ step }) => step('new', fail)));
    expect(await run(v1, { steps })).toMatchObject(handedBack);
  });
});
