import { describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, type ShareableTaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { type RunDurableOptions, runHandler, startReeve } from '../../src/testing.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

const APPROVE = { signals: ['approve'] };
const toHandler = (flow: Flow) => durableHandler({ run: (_: null, context) => flow(context) });
const run = (flow: Flow, options?: RunDurableOptions) =>
  runHandler(toHandler(flow), null, { crashTest: true, ...options });

const askTwice: Flow = async ({ waitForSignal }) => {
  const first = await waitForSignal('send draft', { ...APPROVE, timeout: '1d' });
  const second = await waitForSignal('delete', { ...APPROVE, timeout: '1d' });
  return [first?.payload ?? null, second?.payload ?? null];
};

const ask = async ({ waitForSignal }: DurableHandlerContext, name: string) =>
  (await waitForSignal(name, APPROVE))?.payload;

describe('runHandler() with a signal for one wait', () => {
  test('delivers only the first of a double click', async () => {
    const click = { name: 'approve', wait: 'send draft' };
    const signals = [1, 2].map((payload) => ({ ...click, payload, after: '1h' }) as const);
    expect(await run(askTwice, { signals })).toMatchObject({ result: [1, null], rejectedSignals: [click] });
  });

  test('sends it when its wait opens, unless it has a time', async () => {
    const signal = { name: 'approve', wait: 'delete', payload: 1 };
    expect((await run(askTwice, { signals: [signal] })).result).toEqual([null, 1]);
    for (const after of ['1h', '2d'] as const)
      expect((await run(askTwice, { signals: [{ ...signal, after }] })).result).toEqual([null, null]);
  });
});

describe('a wait that has lost a race', () => {
  const signals = [{ name: 'approve', payload: 'yes', after: '2h' }] as const;

  test.each<[string, Flow]>([
    ['race', ({ waitForSignal, sleep }) => Promise.race([waitForSignal('a', APPROVE), sleep('patience', '1h')])],
    [
      'any',
      ({ waitForSignal, step }) => Promise.any(new Set<unknown>([waitForSignal('a', APPROVE), step('w', () => 1)])),
    ],
    [
      'context.race() of a chain against an async function',
      ({ waitForSignal, sleep, race }) =>
        race([waitForSignal('a', APPROVE).then(Boolean), (async () => sleep('s', '1h'))()]),
    ],
    [
      'a callback that sets only its own variables',
      ({ waitForSignal, sleep }) => {
        const read = (signal: unknown) => {
          const answer = { signal: undefined as unknown };
          answer.signal = signal;
          return answer;
        };
        return Promise.race([waitForSignal('a', APPROVE).then(read), sleep('s', '1h')]);
      },
    ],
    [
      'context.race() inside another',
      ({ waitForSignal, sleep, race }) =>
        race([race([waitForSignal('a', APPROVE), sleep('long', '9d')]), sleep('s', '1h')]),
    ],
  ])('consumes nothing: %s', async (_, race) => {
    const flow: Flow = async (context) => {
      await race(context);
      await context.sleep('between', '1d');
      return (await context.waitForSignal('b', { ...APPROVE, timeout: '1d' }))?.payload;
    };
    const late = { name: 'approve', wait: 'a', after: '90m' } as const;
    expect(await run(flow, { signals: [...signals, late] })).toMatchObject({
      result: 'yes',
      rejectedSignals: [{ wait: 'a' }],
    });
  });

  test.each<[string, Flow]>([
    ['an async function', (context) => Promise.race([ask(context, 'a'), context.sleep('s', '1h')])],
    [
      'nested async functions that return the wait after a step',
      ({ waitForSignal, sleep, step }) => {
        const notify = async () => step('notify', () => 1).then(async () => waitForSignal('a', APPROVE));
        return Promise.any([(async () => await notify())(), sleep('s', '1h')]);
      },
    ],
    [
      'Promise.all',
      ({ waitForSignal, sleep }) =>
        Promise.race([Promise.all([waitForSignal('a', APPROVE), waitForSignal('other')]), sleep('s', '1h')]),
    ],
    [
      'a branch that reacts to the signal',
      (context) =>
        Promise.race([ask(context, 'a').then(() => context.step('note', () => {})), context.sleep('s', '1h')]),
    ],
    [
      'a branch that waits after it has lost',
      (context) => Promise.race([context.sleep('slow', '90m').then(() => ask(context, 'a')), context.sleep('s', '1h')]),
    ],
    [
      'a race that loses another',
      ({ waitForSignal, sleep }) =>
        Promise.race([Promise.race([waitForSignal('a', APPROVE), sleep('long', '9d')]), sleep('s', '1h')]),
    ],
  ])('fails the task if a native race cannot close it: %s', async (_, race) => {
    const flow: Flow = async (context) => {
      await race(context);
      await context.sleep('between', '1d');
      return (await context.waitForSignal('b', { ...APPROVE, timeout: '1d' }))?.payload;
    };
    const { error } = await run(flow, { signals });
    expect(error).toMatchObject({ code: 'step_invalid', message: expect.stringContaining('context.race()') });
  });

  test('fails the task if it begins after the wait of the winner, and takes its signal', async () => {
    const flow: Flow = async (context) => {
      await Promise.race([context.sleep('slow', '90m').then(() => ask(context, 'a')), context.sleep('s', '1h')]);
      return context.waitForSignal('b', { ...APPROVE, timeout: '1d' });
    };
    const { error } = await run(flow, { signals });
    expect(error).toMatchObject({ code: 'step_invalid', message: expect.stringContaining('context.race()') });
  });

  test('is not confused with a loop that takes signals beside another branch', async () => {
    const flow: Flow = async (context) => {
      const listen = async () => {
        for (const turn of [1, 2, 3]) {
          await Promise.all([ask(context, `message ${turn}`), context.sleep(`at least ${turn}`, '3h')]);
          await context.step(`reply ${turn}`, () => {});
        }
      };
      const work = async () => {
        for (const turn of [1, 2, 3]) await context.sleep(`work ${turn}`, '100m');
      };
      await Promise.all([listen(), work()]);
    };
    const messages = (['2h', '4h', '5h'] as const).map((after) => ({ name: 'approve', id: after, after }));
    expect((await run(flow, { signals: messages })).outcome).toBe('succeeded');
  });

  test('leaves a signal to a later wait if its async function has been in several races', async () => {
    const flow: Flow = async (context) => {
      const first = ask(context, 'a');
      for (const name of ['one', 'two']) await Promise.race([first, context.sleep(name, '30m')]);
      return ask(context, 'b');
    };
    expect((await run(flow, { signals })).result).toBe('yes');
  });

  test.each<[string, Flow]>([
    ['at once', async () => {}],
    ['after a sleep', ({ sleep }) => sleep('between', '1d')],
    ['after I/O outside steps', () => new Promise((resolve) => setTimeout(resolve, 5))],
  ])('opens again when the handler awaits its async function %s', async (_, between) => {
    const flow: Flow = async (context) => {
      const approval = ask(context, 'a');
      await Promise.race([approval, context.sleep('patience', '1h')]);
      await between(context);
      return approval;
    };
    expect((await run(flow, { signals })).result).toBe('yes');
  });

  test('does not keep a task from succeeding if it begins after the handler has returned', async () => {
    const flow: Flow = async (context) => {
      const loser = context.step('notify', () => {}).then(() => ask(context, 'a'));
      return context.race([loser, Promise.resolve('cached')]);
    };
    expect((await run(flow)).result).toBe('cached');
  });

  test('is not confused with the wait of an async function that is in no race, or in an undecided one', async () => {
    const flow: Flow = async (context) => {
      const outside = ask(context, 'a');
      const undecided = Promise.any([ask(context, 'b'), Promise.reject(new Error('no winner'))]);
      await Promise.race([context.sleep('long', '9d').then(String), context.sleep('short', '1h')]);
      await context.sleep('between', '1d');
      return Promise.all([outside, undecided]);
    };
    const answers = ['a', 'b'].map((wait) => ({ name: 'approve', wait, payload: wait, after: '2h' }) as const);
    expect((await run(flow, { signals: answers })).result).toEqual(['a', 'b']);
  });

  test.each([
    [true, 1],
    [false, 'not stopped'],
  ])('with keepOpen: %s, a stop button that is pressed between two races gives %j', async (keepOpen, result) => {
    const flow: Flow = async ({ waitForSignal, sleep, step }) => {
      const stop = waitForSignal('stop', { keepOpen });
      for (const turn of [0, 1, 2]) {
        if (await Promise.race([stop, step(`work ${turn}`, () => {})])) return turn;
        await sleep(`rest ${turn}`, '1h');
      }
      return 'not stopped';
    };
    expect((await run(flow, { signals: [{ name: 'stop', wait: 'stop', after: '30m' }] })).result).toBe(result);
  });

  test.each([undefined, 'approve'])('opens again when the handler races it again (wait: %s)', async (wait) => {
    const flow: Flow = async ({ waitForSignal, sleep, step }) => {
      const approval = waitForSignal('approve');
      for (let day = 0; ; day += 1) {
        if (await Promise.race([approval, sleep(`day ${day}`, '1d')])) return day;
        await step(`remind ${day}`, () => {});
      }
    };
    expect((await run(flow, { signals: [{ name: 'approve', wait, after: '60h' }] })).result).toBe(2);
  });

  test.each(['then', 'finally'] as const)('with keepOpen still calls its %s() callback', async (method) => {
    const flow: Flow = async ({ waitForSignal, sleep }) => {
      let isDone = false;
      const approval = waitForSignal('approve', { keepOpen: true })[method](() => {
        isDone = true;
      });
      await Promise.race([approval, sleep('patience', '1h')]);
      for (let poll = 0; !isDone && poll < 3; poll += 1) await sleep(`poll ${poll}`, '45m');
      return isDone;
    };
    expect((await run(flow, { signals })).result).toBe(true);
  });

  test('stays open while other code awaits it', async () => {
    const flow: Flow = async ({ waitForSignal, sleep }) => {
      const approval = waitForSignal('approve');
      const [signal] = await Promise.all([approval, Promise.race([approval, sleep('patience', '1h')])]);
      return signal?.payload;
    };
    expect((await run(flow, { signals })).result).toBe('yes');
  });
});

describe('sendSignal() with wait', () => {
  const reach = (task: ShareableTaskHandle, name: string) =>
    eventually(async () => (await task.describe()).waits?.map((wait) => wait.name).join() === name, { what: name });
  const answer = (task: ShareableTaskHandle, wait: string, payload?: unknown) =>
    task.sendSignal('approve', payload, { wait }).then(() => 'sent', codeOf);

  test('answers each wait of a durable task once, and the events list the waits', async () => {
    const { reeve, stop } = await startReeve({ handlers: { ask: toHandler(askTwice) } });
    atTestEnd(stop);
    const task = await reeve.submit('ask');
    const outcomes: unknown[] = [];
    let last: unknown;
    for await (const event of task.events({ waits: true })) {
      if (event.type !== 'waits') continue;
      last = event.waits;
      for (const { name } of event.waits)
        outcomes.push((await Promise.all([answer(task, name, name), answer(task, name, name)])).toSorted());
    }
    expect(outcomes).toEqual(Array(2).fill(['sent', 'wait_closed']));
    expect([last, await task.result(), await answer(task, 'delete')]).toEqual([
      [],
      ['send draft', 'delete'],
      'wait_closed',
    ]);
  });

  test('addresses the signal step of a workflow by its name in every run', async () => {
    const { reeve, stop } = await startReeve({ handlers: { idle: () => {} } });
    atTestEnd(stop);
    const task = await reeve.workflows.submit('release', { steps: { review: { signal: 'approve' } } });
    await reach(task, 'review');
    await task.cancel({ force: true });
    expect(await answer(task, 'review')).toBe('wait_closed');
    await task.finished();
    await task.retry();
    await reach(task, 'review');
    expect(await answer(task, 'review', 7)).toBe('sent');
    await task.result();
    expect((await task.steps()).entries.at(-1)).toMatchObject({ signal: { payload: 7 } });
  });

  test('finds a wait closed that has lost a race', async () => {
    const race = toHandler(async (context) => {
      await Promise.race([context.step('work', () => 1), context.waitForSignal('a', APPROVE)]);
      return ask(context, 'b');
    });
    const { reeve, stop } = await startReeve({ handlers: { race } });
    atTestEnd(stop);
    const task = await reeve.submit('race');
    await reach(task, 'b');
    await expect(task.sendSignal('approve', 0, { wait: 'a' })).rejects.toMatchObject({
      code: 'wait_closed',
      message: expect.stringContaining('lost a race'),
    });
    await task.sendSignal('approve', 1);
    expect(await task.result()).toBe(1);
  });
});
