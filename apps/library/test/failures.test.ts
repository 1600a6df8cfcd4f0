/** The rules of docs/reference/rules/failures.md, judged by a provider that honours idempotency keys. */
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import type { RetryRequest } from '@reeve/run-log';
import { type DurableHandlerContext, durableHandler, RetryAfter, type StepContext } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { type DurableRun, type RunDurableOptions, runHandler, startReeve } from '../src/testing.ts';
import { planFor, toRetried } from './retries/manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

const context = { taskId: '0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b' } as NonNullable<RunDurableOptions['context']>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  const handler = durableHandler({ run: (_: null, given) => flow(given) });
  return runHandler(handler, null, { graceMs: 10, context, ...options });
}

function retry(flow: Flow, { steps }: DurableRun, request?: RetryRequest): Promise<DurableRun> {
  return run(flow, { steps: toRetried(steps, request) });
}

/** `act(name)` is a step that fails once for each time that `down` lists its name. */
function createProvider(...down: string[]) {
  const ledger = new Map<string, string>();
  const act =
    (name: string) =>
    ({ idempotencyKey }: StepContext) => {
      if (down.includes(name)) throw new Error(`${down.splice(down.indexOf(name), 1)} is down`);
      ledger.set(idempotencyKey, name);
    };
  const undo = (name: string) => ({ undo: (_: unknown, step: StepContext) => act(name)(step) });
  return { act, undo, list: () => [...ledger.values()].join(' ') };
}

describe('a manual retry', () => {
  test('charges again after an undo', async () => {
    const { act, undo, list } = createProvider('ship');
    const flow: Flow = async ({ step }) => {
      await step('charge', act('charge'), undo('refund'));
      await step('ship', act('ship'));
    };
    await retry(flow, await run(flow));
    expect(list()).toBe('charge refund charge ship');
  });

  test('completes a failed refund first', async () => {
    const { act, undo, list } = createProvider('ship', 'refund', 'refund');
    const order = durableHandler({
      run: async (_: null, { step }) => {
        await step('charge', act('charge'), undo('refund'));
        await step('ship', act('ship'));
      },
    });
    const { reeve, stop } = await startReeve({ handlers: { order } });
    atTestEnd(stop);
    const task = await reeve.submit('order');
    for (const _ of ['run', 'retry']) {
      expect([(await task.finished()).error?.undoFailed, list()]).toEqual([true, 'charge']);
      await task.retry();
    }
    expect([(await task.finished()).outcome, list()]).toEqual(['succeeded', 'charge refund charge ship']);
  }, 60_000);

  test('is refused after a catch block has refunded, and keeps the refund on request', async () => {
    const { act, list } = createProvider('ship');
    const flow: Flow = async ({ step }) => {
      await step('charge', act('charge'));
      await step('ship', act('ship')).catch(async (cause) => {
        await step('refund', act('refund'));
        throw new Error('not shipped', { cause });
      });
    };
    const first = await run(flow);
    expect(planFor(first.steps)).toMatchObject({ refused: 'work_in_place', inPlace: [{ name: 'refund' }] });
    expect([(await retry(flow, first, { keep: true })).outcome, list()]).toEqual(['succeeded', 'charge refund ship']);
  });

  test('leaves a declined card declined', async () => {
    const { act, undo, list } = createProvider('card', 'ship');
    const flow: Flow = async ({ step }) => {
      await step('card', act('card'), undo('void')).catch(() => step('invoice', act('invoice')));
      await step('ship', act('ship'));
    };
    await retry(flow, await run(flow));
    expect(list()).toBe('void invoice ship');
  });

  test('repeats a repeatable step behind an undone one, and a step that it starts from', async () => {
    const { act, undo, list } = createProvider('ship');
    const flow: Flow = async ({ step }) => {
      await step('quote', act('quote'), undo('withdraw'));
      await step('mail', act('mail'), { repeatable: true });
      await step('ship', act('ship'));
    };
    await retry(flow, await retry(flow, await run(flow)), { from: ['ship'] });
    expect(list()).toBe('quote mail withdraw quote mail ship ship');
  });

  test('repeats only the failed items of a batch with repeatCaught', async () => {
    const { act, list } = createProvider('a', 'c');
    const flow: Flow = async ({ step, waitForSignal }) => {
      for (const name of ['a', 'b', 'c']) await step(name, act(name)).catch(() => {});
      await waitForSignal('late', { timeout: '1d' });
      await step('report', act('report'));
    };
    const second = await retry(flow, await run(flow), { repeatCaught: true });
    expect([second.outcome, second.elapsedMs, list()]).toEqual(['succeeded', 0, 'b report a c']);
  });

  test('reopens every failure of all()', async () => {
    const { act, list } = createProvider('a', 'b');
    const later = (step: StepContext) => new Promise(setImmediate).then(() => act('a')(step));
    const flow: Flow = ({ step, all }) => all([step('a', later), step('b', act('b'))]);
    await retry(flow, await run(flow));
    expect(list()).toBe('b a');
  });

  test('waits again after a timeout that nothing follows', async () => {
    const flow: Flow = async ({ waitForSignal }) =>
      (await waitForSignal('paid', { timeout: '1d' })) ?? Promise.reject(new Error('unpaid'));
    expect((await retry(flow, await run(flow))).elapsedMs).toBe(86_400_000);
  });
});

describe('a replay that misses recorded work', () => {
  test('waits for other code if a step is renamed', async () => {
    const { act, list } = createProvider();
    const named =
      (name: string): Flow =>
      ({ step, sleep }) =>
        step(name, act(name)).then(() => sleep('nap', '1d'));
    const held = await run(named('pay'), { steps: (await run(named('charge'), { stopAfter: '1h' })).steps });
    expect(held.waitingFor?.missingChange).toContain('"charge"');
    expect([(await run(named('charge'), { steps: held.steps })).outcome, list()]).toEqual(['succeeded', 'charge']);
  });

  test('waits for other code if a child is renamed', async () => {
    const named =
      (childKey: string): Flow =>
      ({ submit, sleep }) =>
        submit('pay', null, { childKey }).then(() => sleep('nap', '1d'));
    const children = { pay: () => 1 };
    const { steps } = await run(named('old'), { stopAfter: '1h', children });
    expect(await run(named('new'), { steps, children })).toMatchObject({ outcome: 'suspended', children: [] });
  });

  test('fails a retry that no longer enters the catch block', async () => {
    const { act, list } = createProvider();
    const flow: Flow = async ({ step, attempt }) => {
      await step('charge', act('charge'));
      if (attempt === 1) await step('refund', act('refund')).then(() => Promise.reject(new Error('bug')));
      await step('ship', act('ship'));
    };
    expect([(await run(flow, { retries: 3 })).error?.code, list()]).toEqual(['step_changed', 'charge refund']);
  });
});

describe('a failed call with an undo', () => {
  test('is undone before the handler sees the failure, with its key, whatever crashes', async () => {
    const charges = new Set<string>();
    const card = ({ idempotencyKey }: StepContext) => charges.add(idempotencyKey) && Promise.reject(new Error('reset'));
    const flow: Flow = ({ step }) =>
      step('card', card, { undo: (_, { stepKey }) => charges.delete(stepKey) }).catch(() => charges.size);
    expect((await run(flow, { crashTest: true })).result).toBe(0);
  });

  test.each(['step', 'child'])('fails the run if the undo of the %s fails', async (kind) => {
    const { act, undo, list } = createProvider('card', 'void');
    const flow: Flow = async ({ step, submit }) => {
      await step('seat', act('seat'), undo('release'));
      const child = async () => (await submit('card', null, { childKey: 'card', ...undo('void') })).result();
      await (kind === 'step' ? step('card', act('card'), undo('void')) : child()).catch(() =>
        step('invoice', act('invoice')),
      );
    };
    const { error } = await run(flow, { children: { card: () => Promise.reject(new Error('reset')) } });
    expect([error?.code, error?.undoFailed, list()]).toEqual(['step_failed', true, 'seat release']);
  });

  test('gives its undo a result that cannot be stored', async () => {
    const undone: unknown[] = [];
    const { error } = await run(({ step }) =>
      step('charge', () => Symbol.iterator, { undo: (result) => undone.push(result) }),
    );
    expect([error?.code, undone]).toEqual(['step_result_invalid', [Symbol.iterator]]);
  });
});

test('commit() keeps a cancellation from undoing earlier steps', async () => {
  const { act, undo, list } = createProvider();
  const flow: Flow = async ({ step, commit, sleep }) => {
    await step('january', act('january'), undo('refund-january'));
    await commit();
    await step('february', act('february'), undo('refund-february'));
    await sleep('month', '30d');
  };
  await run(flow, { cancelAfter: '1d' });
  expect(list()).toBe('january february refund-february');
});

test('now() and until follow the clock, and now() is the same on every replay', async () => {
  const flow: Flow = async ({ now, waitForSignal }) => {
    const start = await now();
    await waitForSignal('stop', { until: start.getTime() + 60_000 });
    return (await now()).getTime() - start.getTime();
  };
  expect((await run(flow, { crashTest: true })).result).toBe(60_000);
});

test('a cancellation refuses a later step unless it is protected, and says so', async () => {
  const { act, list } = createProvider();
  const flow: Flow = ({ step, sleep }) =>
    sleep('nap', '1d').finally(async () => {
      await step('release', act('release'), { cancellable: false });
      await step('notify', act('notify'));
    });
  const { outcome, error } = await run(flow, { cancelAfter: '1h' });
  expect([outcome, error?.undoFailed, list()]).toEqual(['cancelled', true, 'release']);
  expect(error?.message).toContain('step "notify"');
});

test('a final error lets the other branches clean up', async () => {
  const { act, list } = createProvider('pay');
  const flow: Flow = ({ step, sleep }) =>
    Promise.all([
      sleep('hold', '1d').finally(() => step('unlock', act('unlock'), { cancellable: false })),
      step('pay', act('pay')),
    ]);
  expect([(await run(flow)).error?.code, list()]).toEqual(['step_failed', 'unlock']);
});

test('a step that defers after a final error is not tried again', async () => {
  let tries = 0;
  const flow: Flow = ({ step }) => {
    const paying = step('pay', createProvider('pay').act('pay'));
    const failed = paying.catch(() => nextTurn());
    const poll = async () => {
      tries += 1;
      await failed;
      if (tries === 1) throw new RetryAfter('1m');
    };
    return Promise.all([paying, step('poll', poll, { retries: 1 })]);
  };
  expect([(await run(flow)).error?.code, tries]).toEqual(['step_failed', 1]);
});

test('a handler that forgets a sleeping branch fails', async () => {
  const flow: Flow = async ({ step, sleep }) => void sleep('nap', '1d').then(() => step('mail', () => {}));
  expect((await run(flow)).error?.code).toBe('step_invalid');
});

describe('a wait that loses a race', () => {
  type Race = (context: DurableHandlerContext, wait: Promise<unknown>) => Promise<unknown>;
  const nap: Flow = ({ sleep }) => sleep('nap', '1m');
  const raceOnce =
    (race: Race): Flow =>
    async (given) => {
      await race(given, given.waitForSignal('first', { signals: ['go'] }));
      await given.sleep('pause', '1h');
      return (await given.waitForSignal('second', { signals: ['go'], timeout: '1d' }))?.name;
    };
  const signals = [{ name: 'go', after: '30m' }];

  test.each<[string, Race]>([
    ['context.race()', (given, wait) => given.race([wait, (async () => nap(given))()])],
    ['Promise.race', (given, wait) => Promise.race([wait.then(() => 1), nap(given)])],
    ['Promise.any', (given, wait) => Promise.any([wait, nap(given).then(() => 1)])],
  ])('in %s leaves its signal to the next one', async (_, race) => {
    expect((await run(raceOnce(race), { signals, crashTest: true })).result).toBe('go');
  });

  test('inside an async function fails the task instead of losing the signal', async () => {
    const { error } = await run(
      raceOnce((given, wait) => Promise.race([(async () => await wait)(), nap(given)])),
      { signals },
    );
    expect(error).toMatchObject({ code: 'step_invalid', message: expect.stringContaining('context.race()') });
  });

  test('differs from one with keepOpen in Promise.all, which keeps its signal', async () => {
    const flow: Flow = async ({ step, sleep, waitForSignal }) => {
      const [first] = await Promise.all([
        waitForSignal('first', { signals: ['go'], keepOpen: true }),
        step('work', () => {}).then(() => sleep('pause', '1h')),
      ]);
      return [first?.name, await waitForSignal('second', { signals: ['go'], timeout: '1d' })].join();
    };
    expect((await run(flow, { signals })).result).toBe('go,');
  });

  test('opens again when the handler awaits it', async () => {
    const flow: Flow = async ({ waitForSignal, sleep }) => {
      const wait = waitForSignal('go');
      for (let turn = 0; ; turn += 1) if (await Promise.race([wait, sleep(`remind ${turn}`, '20m')])) return turn;
    };
    expect((await run(flow, { signals, crashTest: true })).result).toBe(1);
  });
});

test.each([
  [{}, 'The task was cancelled; step "charge" may have had an effect, which no undo reverses'],
  [{ undo: () => {} }, 'The task was cancelled'],
  [{ repeatable: true }, 'The task was cancelled'],
])('a cancellation names the step that it has cut off, unless that is not in place: %j', async (options, message) => {
  const charge = ({ signal }: StepContext) => once(signal, 'abort');
  const { error } = await run(({ step }) => step('charge', charge, options), { cancelAfter: 1 });
  expect([error?.message, error?.undoFailed]).toEqual([message, undefined]);
});
