import { describe, expect, jest, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler, type JournalEntry, RetryAfter } from '@reeve/sdk';
import { rewindJournal, toResumedJournal } from '@reeve/tasks/journal';
import { atTestEnd } from '@reeve/testkit';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { VirtualTask } from '../src/testing/virtual-task.ts';
import { type DurableRun, type RunDurableOptions, runHandler, startReeve } from '../src/testing.ts';
import { toRetried } from './manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, { graceMs: 10, ...options });
}

const quote: Flow = ({ step }) => step('quote', () => 1);
const nap: Flow = ({ sleep }) => sleep('nap', '1d');
const fail = () => Promise.reject(new Error('down'));
const ask: Flow = ({ changed }) => changed('pricing');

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
    expect(await deploy(sequence(quote, wait), sequence(quote, ask))).toMatchObject({ result: false, elapsedMs: 0 });
    expect(await deploy(wait, ask)).toMatchObject({ result: false, elapsedMs: 0 });
  });

  test('is false if the next step may have run without leaving a record', async () => {
    expect((await deploy(quote, sequence(quote, ask))).result).toBe(false);
    expect((await run(ask, { steps: [] })).result).toBe(false);
  });

  test('reads a journal of version 1.1, whose entries have no numbers', async () => {
    const steps: JournalEntry[] = [{ name: 'quote', kind: 'step', state: 'succeeded', startedAt: 1, finishedAt: 2 }];
    expect((await run(sequence(quote, ask), { steps })).result).toBe(false);
    const asleep: JournalEntry = { name: 'nap', kind: 'sleep', state: 'pending', startedAt: 2, wakeAt: 9 };
    expect((await run(sequence(quote, nap, ask), { steps: [...steps, asleep] })).result).toBe(true);
    expect((await run(sequence(nap, quote, ask), { steps })).result).toBe(false);
  });

  test('tells a removed step before the call from a recorded step after it', async () => {
    expect((await deploy(sequence(quote, nap), sequence(nap, ask))).result).toBe(true);
    const added: Flow = ({ step }) => step('audit', () => 0);
    expect((await deploy(sequence(quote, nap), sequence(added, ask))).result).toBe(false);
  });

  const rest: Flow = ({ sleep }) => sleep('rest', '2d');

  test.each<[string, Flow]>([
    ['a sleep', rest],
    ['two waits', sequence(rest, ({ waitForSignal }) => waitForSignal('go', { timeout: '1d' }))],
    ['a child', async ({ submit }) => (await submit('pack', null, { childKey: 'pack', delay: '1d' })).result()],
  ])('is false behind %s that the same deployment adds to a place that the task has passed', async (_, added) => {
    const { result } = await deploy(sequence(quote, nap), sequence(added, ask), { children: { pack: () => 1 } });
    expect(result).toBe(false);
  });

  describe.each<[string, Flow]>([
    ['a step', ({ step }) => step('audit', () => 0)],
    ['a sleep', rest],
    ['a child', ({ submit }) => submit('pack', null, { childKey: 'audit' })],
  ])('behind %s that the same deployment adds further up', (_, added) => {
    const children = { pack: () => 1 };

    test.each<[string, Flow]>([
      ['a step', ({ step }) => step('pay', () => 2)],
      ['a sleep', ({ sleep }) => sleep('short', '1m')],
      ['a signal wait', ({ waitForSignal }) => waitForSignal('go', { timeout: '1m' })],
    ])('is false if the task had passed %s in between, so that the next step may have run', async (_, passed) => {
      const { steps } = await run(sequence(quote, passed), { children });
      expect((await run(sequence(quote, added, passed, ask), { steps, children })).result).toBe(false);
      expect((await run(sequence(quote, added, passed, ask), { steps, children, crashTest: true })).result).toBe(false);
    });

    test('is true if the task was in a wait in between', async () => {
      expect((await deploy(sequence(quote, nap), sequence(added, quote, nap, ask), { children })).result).toBe(true);
    });
  });

  test('is true behind a later wait, if the task was in a wait that followed a removed step', async () => {
    expect((await deploy(sequence(quote, nap), sequence(nap, rest, ask))).result).toBe(true);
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
          await step('release', () => 0);
          throw error;
        }
      };
    const steps = toResumedJournal(listAllEntries((await run(flow(false))).steps));
    expect((await run(flow(true), { steps })).result).toEqual([false, true]);
  });

  test('is false behind a wait that old code repeats in a manual retry, if the next step had failed', async () => {
    const head = sequence(
      ({ step }) => step('reserve', () => 1, { undo: () => {} }),
      ({ waitForSignal }) => waitForSignal('go', { timeout: '1d' }),
    );
    const old = sequence(head, ({ step }) => step('charge', fail));
    const retried = toResumedJournal(listAllEntries((await run(old)).steps));
    const waiting = await run(old, { steps: retried, stopAfter: '1h' });
    expect(waiting.outcome).toBe('suspended');
    expect((await run(sequence(head, ask), { steps: waiting.steps })).result).toBe(false);
  });

  test('is false in a manual retry, if a parallel branch replays a record that is later than the old step', async () => {
    const check: Flow = ({ step }) =>
      step('check', ({ attempt }) => attempt > 1 || fail(), { undo: () => {}, retries: 1, backoff: '1m' });
    const pack: Flow = ({ step }) =>
      step('pack', ({ attempt }) => attempt > 1 || fail(), { retries: 1, backoff: '1d' });
    const flow =
      (pay: Flow, mail: () => unknown): Flow =>
      (context) =>
        Promise.all([sequence(check, pay)(context), sequence(pack, ({ step }) => step('mail', mail))(context)]);
    const steps = toResumedJournal(listAllEntries((await run(flow(quote, fail))).steps));
    expect(
      (
        await run(
          flow(ask, () => 0),
          { steps },
        )
      ).result,
    ).toEqual([false, 0]);
  });

  test('is false in a manual retry, if the old step followed the failure and so looks like a clean-up', async () => {
    const flow =
      (pay: Flow, check: () => unknown): Flow =>
      async (context) => {
        await context.step('reserve', () => 1, { undo: () => {} });
        const checking = context.step('check', check);
        await nap(context);
        const paid = pay === ask ? await ask(context) : await context.step('charge', () => 1);
        await checking;
        return paid;
      };
    const steps = toResumedJournal(listAllEntries((await run(flow(quote, fail))).steps));
    expect(
      (
        await run(
          flow(ask, () => 0),
          { steps },
        )
      ).result,
    ).toBe(false);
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
      if (opened.mock.calls.length > 1) return v2(context);
      opened.mock.lastCall?.[0].handOver();
      return old(context);
    };
    const { outcome } = await run(draining, { steps, children, stopAfter: '2d' }).finally(() => opened.mockRestore());
    expect([outcome, effects]).toEqual(['succeeded', []]);
  });

  test('is not undone by code without the call', async () => {
    const failing = sequence(effect('reserve'), ask, fail);
    const stuck = (context: DurableHandlerContext) =>
      context.step('reserve', () => 1, { undo: fail, retries: 1, backoff: '1d' });
    const steps = await begin(sequence(stuck, ask, fail));
    expect([await run(sequence(effect('reserve'), fail), { steps }), effects]).toMatchObject([handedBack, []]);
    expect([(await run(failing, { steps })).outcome, effects]).toEqual(['failed', ['undo reserve']]);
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
    const entries = [...listAllEntries(steps)].sort((a, b) => Number(b.name === 'price') - Number(a.name === 'price'));
    expect((await run(flow(true), { steps: toResumedJournal(entries) })).outcome).toBe('succeeded');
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

  test('repeats a caught failure before the call, if a manual retry gets no further without it', async () => {
    const flow =
      (isUp: boolean): Flow =>
      async (context) => {
        const price = await context.step('price', () => isUp || fail()).catch(() => false);
        await sequence(ask, quote)(context);
        if (!price) throw new Error('no price');
      };
    const { steps } = await run(flow(false));
    const entries = listAllEntries(steps);
    const inRecordedOrder = [...entries].sort((a, b) => Number(b.name === 'price') - Number(a.name === 'price'));
    expect((await run(flow(true), { steps: toResumedJournal(inRecordedOrder) })).outcome).toBe('succeeded');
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
    const rewind = { step: 'new', run: 1, toHash: String };
    const entries = listAllEntries(await begin(v2));
    const inRecordedOrder = ['quote', 'pricing', 'new', 'nap'].flatMap((end) =>
      entries.filter(({ name }) => name.endsWith(end)),
    );
    const steps = toResumedJournal(rewindJournal(inRecordedOrder, rewind));
    await run(v2, { steps });
    expect(effects.splice(0)).toEqual(['new']);
    const startLater: Flow = ({ sleep }) => sleep('later', 1);
    const onOld = await run(sequence(quote, startLater, effect('old'), nap), { steps, stopAfter: '1h' });
    await run(v2, { steps: onOld.steps });
    expect(effects).toEqual(['old']);
  });

  const reserve = effect('reserve');
  const retryAfter = async (flow: Flow) => toResumedJournal(listAllEntries(await begin(sequence(flow, fail))));

  test.each<[string, Flow]>([
    ['step', effect('old')],
    ['child', child('old')],
    ['wait', nap],
  ])('repeats an undone step on code without the call, but is handed back at the old %s', async (_, old) => {
    const saga = sequence(reserve, branch(quote, old));
    const held = await run(sequence(reserve, old), { steps: await retryAfter(saga), children });
    expect([held, effects]).toMatchObject([handedBack, ['reserve']]);
    expect([(await run(saga, { steps: held.steps })).result, effects]).toEqual([1, ['reserve']]);
  });

  test('cleans up and fails if a retry gets no further than an undone step before the call', async () => {
    const failing: Flow = async (context) => {
      try {
        await context.step('reserve', fail);
      } finally {
        await context.step('unlock', () => effects.push('unlock'));
      }
    };
    const { outcome } = await run(failing, { steps: await retryAfter(sequence(reserve, ask)) });
    expect([outcome, effects]).toEqual(['failed', ['unlock']]);
  });

  test('starts a new step of a parallel branch once a retry has reached the call', async () => {
    const saga = sequence(reserve, effect('check'), ask);
    const parallel: Flow = (context) => Promise.all([effect('mail')(context), saga(context)]);
    const { outcome } = await run(parallel, { steps: await retryAfter(saga) });
    expect([outcome, effects]).toEqual(['succeeded', ['reserve', 'check', 'mail']]);
  });

  test('stays bound in a retry, if its cancellation first reached code without the call', async () => {
    const [before, after] = [effect('old'), branch(effect('new'), effect('old'))].map((pay) =>
      sequence(reserve, pay, nap),
    ) as [Flow, Flow];
    const signal = AbortSignal.abort();
    const held = await run(before, { steps: await begin(after), signal });
    const { steps } = await run(after, { steps: held.steps, signal });
    expect(steps.map(({ name }) => name)).not.toContain('old');
    expect(await run(before, { steps: toRetried(steps) })).toMatchObject(handedBack);
    expect(effects).toEqual(['undo new', 'undo reserve', 'reserve']);
  });

  test('repeats a caught failure before the call in each of several retries', async () => {
    const flow = sequence(
      ({ step }) => step('coupon', fail).catch(() => {}),
      ask,
      ({ step }) => step('ship', fail),
    );
    const second = await run(flow, { steps: await retryAfter(flow) });
    // The second run has recorded its steps after the answer.
    const steps = toResumedJournal(listAllEntries(second.steps).toReversed());
    expect((await run(flow, { steps })).outcome).toBe('failed');
  });

  test('is not bound to an older change that only code without the call reaches', async () => {
    const older: Flow = async (context) => effect((await context.changed('tax')) ? 'taxed' : 'old')(context);
    const saga = sequence(
      reserve,
      branch(async () => {}, older),
    );
    const held = await run(sequence(reserve, older), { steps: await retryAfter(saga) });
    expect(held).toMatchObject(handedBack);
    expect((await run(saga, { steps: held.steps })).outcome).toBe('succeeded');
  });

  test('takes a new path to the call in a retry, once the handler has made that call for any task', async () => {
    const steps = await retryAfter(sequence(reserve, ask));
    const order = durableHandler({ run: (_: null, context) => sequence(reserve, quote, ask)(context) });
    expect(await runHandler(order, null, { steps })).toMatchObject(handedBack);
    await runHandler(order, null);
    expect((await runHandler(order, null, { steps })).result).toBe(true);
  });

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
    const retry = async (flow: Flow) => toResumedJournal(listAllEntries(await begin(sequence(flow, ask, fail))));
    expect(await run(v1, { steps: await retry(quote) })).toMatchObject(handedBack);
    const saga = sequence(effect('reserve'), ask);
    expect((await run(saga, { steps: await retry(effect('reserve')) })).result).toBe(true);
  });
});

test.each([
  ['removed', 'a b c', 'a c'],
  ['renamed', 'a b c', 'a x c'],
  ['reordered', 'a b c', 'c b a'],
  ['added', 'a b c', 'a x b c'],
  ['removed in several places', 'a b c d e', 'b d'],
])('a step that is %s delays one replay at most', async (_, before, after) => {
  const flow = (names: string) =>
    sequence(
      ...names.split(' ').map(
        (name): Flow =>
          ({ step }) =>
            step(name, () => name),
      ),
      ({ step }) => step('last', () => 0),
    );
  const first = await deploy(flow(before), flow(after));
  expect(first.elapsedMs).toBeLessThanOrEqual(2_000);
  expect(await run(flow(after), { steps: first.steps })).toMatchObject({ outcome: 'succeeded', elapsedMs: 0 });
});

test('changed() is false behind an added call if a submit or its result, which leave no record, lie in between', async () => {
  const audit: Flow = ({ step }) => step('audit', () => 0);
  const auditChild: Flow = async ({ submit }) => (await submit('pack', null, { childKey: 'audit' })).result();
  const cases = [audit, auditChild].flatMap((added) => ['submit', 'result'].map((before) => ({ added, before })));
  const deployed = new Set<number>();
  const order = durableHandler({
    async run(index: number, context) {
      const { added, before } = cases[index] as (typeof cases)[number];
      const isDeployed = deployed.has(index);
      const addition = isDeployed && added(context);
      const child = await context.submit('pack', null, { childKey: 'pack' });
      if (before === 'result') await Promise.resolve(addition).then(() => child.result());
      if (isDeployed) return ask(context);
      deployed.add(index);
      // Like a crash, this leaves no record of the step.
      return context.step('charge', () => Promise.reject(new RetryAfter(1)));
    },
  });
  const { reeve, stop } = await startReeve({ handlers: { order, pack: () => 1 } });
  atTestEnd(stop);
  const tasks = await Promise.all(cases.map((_, index) => reeve.submit('order', index)));
  expect(await Promise.all(tasks.map((task) => task.result()))).toEqual(cases.map(() => false));
}, 60_000);

test('a worker with an error listener still identifies the text of a handler', async () => {
  const order = durableHandler({
    run: async (_: null, context) => (await context.changed('pricing')) && quote(context),
  });
  const { reeve, stop } = await startReeve({ handlers: { order }, onError: () => {} });
  atTestEnd(stop);
  const task = await reeve.submit('order', null);
  await task.result();
  expect((await task.steps()).entries).toMatchObject([{ sourceHash: expect.any(String) }]);
}, 60_000);
