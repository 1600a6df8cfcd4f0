import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { describe, expect, jest, test } from '@jest/globals';
import {
  DoNotRetry,
  type DurableHandlerContext,
  defineWorker,
  durableHandler,
  handler,
  handlersOf,
  type Middleware,
  newTaskId,
  RetryAfter,
  type Schema,
  StepFailedError,
} from '@reeve/sdk';
import { ChildAnswers } from '../../src/testing/child-answers.ts';
import { type DurableRun, type RunDurableOptions, runHandler } from '../../src/testing.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

type Flow<Result = unknown> = (context: DurableHandlerContext) => Promise<Result>;

function run<Result>(flow: Flow<Result>, options?: RunDurableOptions<Result>): Promise<DurableRun<Result>> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, options);
}

const states = ({ steps }: Pick<DurableRun, 'steps'>) => steps.map(({ name, state }) => `${name} ${state}`);
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
const fail = (error: Error) => () => Promise.reject(error);

describe('step()', () => {
  test('runs once across replays, and returns its result from its stored form on the first run too', async () => {
    const quote = jest.fn(() => ({ at: new Date(0), missing: undefined }));
    const seen: Date[] = [];
    const ended = await run(async ({ step, sleep }) => {
      seen.push((await step('quote', quote)).at);
      await sleep('first', '1d');
      await sleep('second', '2d');
    });
    expect(quote).toHaveBeenCalledTimes(1);
    expect(seen).toEqual(Array(3).fill(new Date(0)));
    expect(ended).toMatchObject({ outcome: 'succeeded', elapsedMs: 3 * DAY });
  });

  test('retries with one idempotency key, and waits for its backoff while suspended', async () => {
    const keys: string[] = [];
    const ended = await run(async ({ step }) => {
      const options = { retries: 2, backoff: '1h' };
      await step('other', ({ idempotencyKey }) => keys.push(idempotencyKey));
      return step(
        'pay',
        ({ idempotencyKey, attempt }) => (keys.push(idempotencyKey) < 4 ? Promise.reject(attempt) : attempt),
        options,
      );
    });
    expect(ended).toMatchObject({ result: 3, attempts: 3, steps: [{}, { failures: 2 }] });
    expect(new Set(keys).size).toBe(2);
    expect(ended.elapsedMs).toBeGreaterThanOrEqual(HOUR);
    expect(ended.elapsedMs).toBeLessThanOrEqual(2 * HOUR);
  });

  test("takes the task's retries by default, and an uncaught failure uses no further attempt", async () => {
    const pay = jest.fn(fail(Object.assign(new Error('declined'), { code: 'card_declined' })));
    const ended = await run(({ step }) => step('pay', pay), { retries: 2 });
    expect(pay).toHaveBeenCalledTimes(3);
    expect(ended.error).toMatchObject({ code: 'step_failed', errorCode: 'card_declined' });
    expect(ended.error?.message).toBe('Step "pay" failed: declined');
    expect(ended.error?.stack).toContain('durable-handler.test.ts');
  });

  test('does not retry after DoNotRetry', async () => {
    const ended = await run(({ step }) => step('pay', fail(new DoNotRetry('no card')), { retries: 5 }));
    expect(ended.steps).toMatchObject([{ state: 'failed', failures: 1 }]);
  });

  test('throws an equal error on the first run and on a replay', async () => {
    const caught: unknown[] = [];
    await run(async ({ step, sleep }) => {
      await step('pay', fail(Object.assign(new TypeError('declined'), { code: 402, status: 404 }))).catch(
        (error: unknown) => {
          if (error instanceof StepFailedError)
            caught.push([error.step, error.cause.name, error.cause.code, error.cause.status]);
        },
      );
      await sleep('later', '1d');
    });
    expect(caught).toEqual(Array(2).fill(['pay', 'TypeError', 402, 404]));
  });

  test('defers the task after RetryAfter, without a failure of the step', async () => {
    const call = jest.fn<() => Promise<string>>().mockRejectedValueOnce(new RetryAfter('30s')).mockResolvedValue('ok');
    const ended = await run(({ step }) => step('call', call).catch(() => 'caught'));
    expect(ended).toMatchObject({ result: 'ok', deferrals: [{ delayMs: 30_000 }] });
  });

  test.each<[string, Flow, unknown]>([
    ['signal', ({ waitForSignal }) => waitForSignal('stop'), { name: 'stop' }],
    ['timer', ({ sleep }) => sleep('patience', 0), undefined],
  ])('a step that outlasts a deferral loses its race to an earlier %s', async (_, wait, result) => {
    const call = jest.fn<() => Promise<void>>().mockRejectedValueOnce(new RetryAfter('30s')).mockResolvedValue();
    const slow = jest.fn(async () => {
      for (let turn = 0; turn < 100; turn += 1) await nextTurn();
      return 'slow';
    });
    const next = jest.fn();
    const ended = await run(
      async (context) => {
        const called = context.step('call', call);
        const winner = await Promise.race([context.step('slow', slow), wait(context)]);
        await Promise.all([context.step('next', () => next(context.attempt)), called]);
        return winner;
      },
      { signals: [{ name: 'stop' }] },
    );
    expect(ended).toMatchObject({ outcome: 'succeeded', deferrals: [{ delayMs: 30_000 }] });
    expect(ended.result).toEqual(result);
    expect(slow).toHaveBeenCalledTimes(1);
    // No step has started while the task was being deferred.
    expect(next.mock.calls).toEqual([[2]]);
  });

  test('the longer RetryAfter of two parallel steps defers the task', async () => {
    const refuseOnce = (delay: string) =>
      jest.fn<() => Promise<void>>().mockRejectedValueOnce(new RetryAfter(delay)).mockResolvedValue();
    const [pay, tax] = [refuseOnce('1s'), refuseOnce('1h')];
    const ended = await run(({ step }) => Promise.all([step('pay', pay), step('tax', tax)]));
    expect(ended).toMatchObject({ outcome: 'succeeded', elapsedMs: 0, deferrals: [{ delayMs: HOUR }] });
    expect(ended.steps.map(({ failures }) => failures)).toEqual([undefined, undefined]);
  });

  test('records a parallel step before a suspension or a failure ends the attempt', async () => {
    const slow = jest.fn(() => nextTurn().then(nextTurn));
    await run(({ step, sleep }) => Promise.all([sleep('long', '1d'), step('slow', slow)]));
    expect(slow).toHaveBeenCalledTimes(1);
    const failed = await run(({ step }) => Promise.all([step('bad', fail(new Error('no'))), step('slow', slow)]));
    expect(states(failed)).toEqual(['bad failed', 'slow succeeded']);
  });
});

describe('sleep() and waitForSignal()', () => {
  const decide: Flow = ({ waitForSignal }) => waitForSignal('decision', { signals: ['yes', 'no'], timeout: '3d' });

  test.each<[string, RunDurableOptions['signals'], unknown, number]>([
    ['sent before the wait', [{ name: 'no', payload: 1 }], { name: 'no', payload: 1 }, 0],
    ['sent before the suspension', [{ name: 'yes', after: '1s' }], { name: 'yes' }, 1_000],
    [
      'sent first',
      [
        { name: 'no', after: '2d' },
        { name: 'yes', after: '1d' },
      ],
      { name: 'yes' },
      DAY,
    ],
    ['with another name', [{ name: 'maybe' }], undefined, 3 * DAY],
    ['sent at the timeout', [{ name: 'yes', after: '3d' }], undefined, 3 * DAY],
  ])('a signal %s', async (_, signals, result, elapsedMs) => {
    const ended = await run(decide, { signals });
    expect([ended.outcome, ended.result, ended.elapsedMs]).toEqual(['succeeded', result, elapsedMs]);
  });

  test('each wait consumes one signal, and a task without a further one stays suspended', async () => {
    const votes: Flow = async ({ waitForSignal }) => {
      for (const index of [0, 1, 2]) await waitForSignal(`vote-${index}`, { signals: ['vote'] });
    };
    const ended = await run(votes, { signals: [1, 2].map((payload) => ({ name: 'vote', payload, id: `${payload}` })) });
    expect(ended).toMatchObject({ outcome: 'suspended', waitingFor: { signals: ['vote'] } });
    expect(ended.steps.map(({ signal }) => signal?.payload)).toEqual([1, 2, undefined]);
  });

  test('a short sleep does not suspend, unless the attempt would time out first', async () => {
    const nap: Flow = ({ sleep }) => sleep('nap', '1500ms');
    expect(await run(nap)).toMatchObject({ attempts: 1, elapsedMs: 1_500 });
    expect(await run(nap, { timeoutMs: 2_500 })).toMatchObject({ attempts: 2, elapsedMs: 1_500 });
  });

  test('a suspension runs no finally block, and a wait that is pending at the end is discarded', async () => {
    const onFinally = jest.fn();
    const ended = await run(async ({ sleep, waitForSignal }) => {
      void waitForSignal('never');
      await sleep('night', '8h').finally(onFinally);
    });
    expect(ended).toMatchObject({ outcome: 'succeeded', attempts: 2 });
    expect(onFinally).toHaveBeenCalledTimes(1);
  });

  test('virtual time advances under fake timers', async () => {
    jest.useFakeTimers();
    try {
      expect(await run(decide)).toMatchObject({ elapsedMs: 3 * DAY });
    } finally {
      jest.useRealTimers();
    }
  });
});

describe('sleepUntil()', () => {
  test.each<[string, (at: number) => Date | number | string]>([
    ['a Date', (at) => new Date(at)],
    ['a number', (at) => at],
    ['a string', (at) => new Date(at).toISOString()],
  ])('waits until %s', async (_, toTime) => {
    const at = Date.now() + DAY;
    const { steps } = await run(({ sleepUntil }) => sleepUntil('due', toTime(at)));
    expect(steps).toMatchObject([{ state: 'succeeded', wakeAt: at, finishedAt: at }]);
  });

  test('takes Temporal objects, as sleep() does', async () => {
    const at = Date.now() + 2 * DAY;
    const { steps } = await run(async ({ sleep, sleepUntil }) => {
      await sleep('late', Temporal.Duration.from({ seconds: -5 }));
      await sleep('day', Temporal.Duration.from({ days: 1 }));
      await sleepUntil('due', Temporal.Instant.fromEpochMilliseconds(at).toZonedDateTimeISO('Europe/Berlin'));
    });
    expect(steps).toMatchObject([{ state: 'succeeded' }, { state: 'succeeded' }, { wakeAt: at, finishedAt: at }]);
  });

  test.each<[string, Flow]>([
    ['Use days', ({ sleep }) => sleep('x', Temporal.Duration.from({ months: 1 }))],
    ['Add a time zone', ({ sleepUntil }) => sleepUntil('x', Temporal.PlainDate.from('2030-01-31') as never)],
  ])('refuses an inexact Temporal object with "%s"', async (advice, flow) => {
    expect(await run(flow)).toMatchObject({
      error: { code: 'step_invalid', message: expect.stringContaining(advice) },
    });
  });

  test('resolves at once for a past time, as sleep() does for a negative duration', async () => {
    const flow: Flow = ({ sleep, sleepUntil }) => sleepUntil('due', '2020-01-01T00:00Z').then(() => sleep('late', -5));
    expect(await run(flow)).toMatchObject({ outcome: 'succeeded', attempts: 1, elapsedMs: 0 });
  });
});

describe('a replay', () => {
  test.each<[string, (context: DurableHandlerContext, duration: number) => Promise<unknown>]>([
    ['sleep', ({ sleep }, duration) => sleep('x', duration)],
    ['sleepUntil', ({ sleepUntil }, duration) => sleepUntil('x', Date.now() + duration)],
    ['signal wait', ({ waitForSignal }, timeout) => waitForSignal('x', { timeout })],
    ['step', ({ step }, timeout) => step('x', () => 1, { timeout })],
  ])('ignores the arguments of a recorded %s', async (_, call) => {
    const durations = [DAY];
    const flow: Flow = (context) => call(context, durations.pop() ?? Number.NaN).then(() => context.sleep('y', '1d'));
    expect(await run(flow)).toMatchObject({ outcome: 'succeeded' });
  });

  test('waits for a handler that computes while no call is open', async () => {
    const flow: Flow = async ({ step }) => {
      await promisify(pbkdf2)('text', 'salt', 1_000, 16, 'sha256');
      await step('charge', () => 1, { undo });
      throw new Error('sold out');
    };
    const undo = jest.fn<() => void>();
    await run(flow);
    expect(undo).toHaveBeenCalledTimes(1);
  });

  test('ends overdue sleeps in the order of their ends', async () => {
    const flow: Flow = ({ sleep }) => Promise.race(['2d', '1d'].map((time) => sleep(time, time).then(() => time)));
    const { steps } = await run(flow, { stopAfter: 0 });
    const late = steps.map((entry) => ({ ...entry, startedAt: entry.startedAt + 3 * DAY }));
    expect((await run(flow, { steps: late })).result).toBe('1d');
  });

  test('prefers a child that finished before an overdue sleep ended', async () => {
    const flow: Flow = async ({ submit, sleep }) => {
      const child = await submit('render', null, { childKey: 'render' });
      return Promise.race([child.result(), sleep('patience', '1d')]);
    };
    // Virtual time begins at the latest start of an entry, while the mock finishes in real time.
    const times = { startedAt: Date.now() + 3 * DAY, wakeAt: Date.now() + DAY };
    const steps = [{ name: 'patience', kind: 'sleep', state: 'pending', ...times }] as const;
    const render = async () => {
      for (let turns = 0; turns < 20; turns += 1) await nextTurn();
      return 'rendered';
    };
    expect((await run(flow, { steps, children: { render } })).result).toBe('rendered');
  });

  test('does not repeat a submit that has joined another task, whose key may be free by then', async () => {
    const joined = { kind: 'done', value: { taskId: newTaskId(), how: 'joined' } } as const;
    const answer = jest.spyOn(ChildAnswers.prototype, 'answer').mockResolvedValue(joined);
    const ended = await run(async ({ submit, sleep }) => {
      const { taskId } = await submit('report', null, { childKey: 'report', unique: 'daily' });
      return sleep('later', '1d').then(() => taskId);
    });
    const requests = answer.mock.calls.map(([request]) => request.do);
    answer.mockRestore();
    expect([ended.result, ended.attempts, requests]).toEqual([joined.value.taskId, 2, ['submit']]);
  });

  test('orders the entries of version 1.1 by their times', async () => {
    const done = (name: string, finishedAt: number) =>
      ({ name, kind: 'step', state: 'succeeded', value: name, startedAt: 1, finishedAt }) as const;
    const flow: Flow = ({ step }) => Promise.race(['slow', 'fast'].map((name) => step(name, () => 'again')));
    expect((await run(flow, { steps: [done('slow', 9), done('fast', 2)] })).result).toBe('fast');
  });

  test('sees the failure of a child that the handler has retried since, and does not retry it again', async () => {
    const flaky = jest.fn<() => Promise<string>>().mockRejectedValueOnce(new Error('no')).mockResolvedValue('ok');
    const flow: Flow = async ({ submit, sleep }) => {
      const child = await submit('flaky', null, { childKey: 'flaky' });
      const { outcome } = await child.finished();
      await child.retry();
      await sleep('later', '1d');
      return [outcome, await child.result()];
    };
    expect((await run(flow, { children: { flaky } })).result).toEqual(['failed', 'ok']);
    expect(flaky).toHaveBeenCalledTimes(2);
  });
});

describe('children', () => {
  const double = handler({ name: 'double', run: (value: number) => value * 2 });
  const children = { double: async (value: number) => nextTurn().then(() => value * 2) };

  test('all() returns the typed results of children and steps, and a replay submits no child again', async () => {
    const ended = await run(
      async ({ all, submit, step, sleep }) => {
        const first = await submit(double, 1, { childKey: 'first' });
        const results = await all([first, submit(double, 2, { childKey: 'second' }), step('name', () => 'ada')]);
        await sleep('later', '1d');
        return results satisfies [number, number, string];
      },
      { children },
    );
    expect(ended.result).toEqual([2, 4, 'ada']);
    expect(ended.children.map(({ options }) => options)).toEqual([{ childKey: 'first' }, { childKey: 'second' }]);
  });

  test('all() rejects with the first failure in the list, not the earliest', async () => {
    const slow = () => nextTurn().then(fail(new Error('slow')));
    const ended = await run(({ all, step }) => all([step('a', slow), step('b', fail(new Error('fast')))]));
    expect(ended.error?.message).toContain('slow');
  });

  test('cancel() of a child that has finished is no error, because a replay repeats it', async () => {
    const flow: Flow = async ({ submit }) => (await submit(double, 1, { childKey: 'one' })).cancel();
    expect(await run(flow, { children })).toMatchObject({ outcome: 'succeeded' });
  });
});

describe('a cancellation', () => {
  const noop = () => {};

  test('rejects the pending wait, skips the remaining steps, and retries a clean-up step', async () => {
    const seen: unknown[] = [];
    const ended = await run(
      async ({ step, sleep, signal }) => {
        signal.throwIfAborted();
        await step('reserve', noop);
        await sleep('passed', '1h');
        try {
          await sleep('long', '1d');
          await step('pay', noop);
        } catch (error) {
          seen.push([(error as { code: string }).code, signal.aborted]);
          const release = ({ attempt, signal }: { attempt: number; signal: AbortSignal }) =>
            attempt === 1 || signal.aborted ? Promise.reject(attempt) : 'released';
          await step('release', release, { retries: 1, backoff: '4d', cancellable: false });
        }
      },
      { cancelAfter: '2h' },
    );
    expect(ended.outcome).toBe('cancelled');
    expect(states(ended)).toEqual(['reserve succeeded', 'passed succeeded', 'long failed', 'release succeeded']);
    expect(seen).toEqual(Array(2).fill(['aborted', true]));
  });

  test('reaches a branch that replays more slowly before that branch starts a step', async () => {
    const pay = jest.fn();
    const flow: Flow = async ({ step, waitForSignal }) => {
      const slow = async () => {
        for (let index = 0; index < 20; index += 1) await step(`recorded-${index}`, noop);
        await step('pay', pay);
      };
      await Promise.allSettled([waitForSignal('approve'), slow()]);
    };
    const steps = (await run(flow)).steps.filter(({ name }) => name !== 'pay');
    pay.mockClear();
    expect(await run(flow, { steps, signal: AbortSignal.abort() })).toMatchObject({ outcome: 'cancelled' });
    expect(pay).not.toHaveBeenCalled();
  });

  test.each([
    [true, ['work failed', 'release succeeded']],
    [false, ['work succeeded', 'next failed', 'release succeeded']],
  ])('during a step with cancellable: %s still runs the finally block', async (cancellable, expected) => {
    const controller = new AbortController();
    const flow: Flow = async ({ step }) => {
      try {
        await step('work', () => controller.abort(), { cancellable });
        await step('next', noop);
      } finally {
        await step('release', noop, { cancellable: false });
      }
    };
    expect(states(await run(flow, { signal: controller.signal }))).toEqual(expected);
  });

  test('that ends a child rejects the wait for it with aborted, so the clean-up runs', async () => {
    const controller = new AbortController();
    const children = { hang: () => new Promise(() => void nextTurn().then(() => controller.abort())) };
    const flow: Flow = async ({ submit, step }) => {
      const child = await submit('hang', null, { childKey: 'hang' });
      await child.result().catch((error: { code: string }) => step('undo', () => error.code, { cancellable: false }));
    };
    const ended = await run(flow, { children, signal: controller.signal });
    expect(ended.steps).toMatchObject([{ name: 'undo', value: 'aborted' }]);
  });

  test.each([
    ['an error outside steps', () => new Error('no config'), 'The task was cancelled (its handler threw: no config)'],
    ['no rethrown interruption', (error: unknown) => error, 'The task was cancelled'],
  ])('quotes %s', async (_, toError, message) => {
    const flow: Flow = ({ sleep }) => sleep('long', '1d').catch((error: unknown) => Promise.reject(toError(error)));
    expect(await run(flow, { cancelAfter: '1h' })).toMatchObject({ outcome: 'cancelled', error: { message } });
  });

  test('rejects every later wait, so a loop that catches errors ends', async () => {
    const flow: Flow = async ({ sleep }) => {
      await sleep('first', '1d').catch(noop);
      await sleep('second', '1d');
    };
    expect(await run(flow, { cancelAfter: '1h' })).toMatchObject({ outcome: 'cancelled', elapsedMs: HOUR });
  });
});

describe('after a code change', () => {
  const before: Flow = async ({ step, sleep }) => {
    for (const name of ['a', 'b']) await step(name, () => `old ${name}`);
    await sleep('wait', '3d');
  };

  test('known steps keep their results in any order, new ones execute, and a sleep keeps its end', async () => {
    const { steps } = await run(before, { stopAfter: '1d' });
    const after: Flow = async ({ step, sleep }) => {
      const results = [];
      for (const name of ['b', 'a', 'added']) results.push(await step(name, () => `new ${name}`));
      await sleep('wait', '30d');
      return results;
    };
    expect(await run(after, { steps })).toMatchObject({ result: ['old b', 'old a', 'new added'], elapsedMs: 3 * DAY });
  });

  test('a name of another kind fails the task', async () => {
    const { steps } = await run(before, { stopAfter: 0 });
    expect((await run(({ sleep }) => sleep('a', 1), { steps })).error).toMatchObject({ code: 'step_changed' });
  });
});

describe('misuse fails the task at once and names the step', () => {
  const circular: Record<string, unknown> = {};
  circular.self = circular;
  const many =
    (count: number, value: unknown): Flow =>
    async ({ step }) => {
      for (let index = 1; index < count; index += 1) await step(`step-${index}`, () => value);
      await step('x', () => value);
    };
  const returning =
    (value: unknown): Flow =>
    ({ step }) =>
      step('x', () => value);

  test.each<[string, string, Flow]>([
    ['a duplicate name', 'step_duplicate', ({ step, sleep }) => step('x', () => 1).then(() => sleep('x', 1))],
    [
      'a duplicate childKey',
      'step_duplicate',
      ({ all, submit }) => all([1, 2].map((n) => submit('c', n, { childKey: 'x' }))),
    ],
    ['a nested step', 'step_nested', ({ step }) => step('outer', () => nextTurn().then(() => step('x', () => 1)))],
    ['a wait in a step', 'step_nested', ({ step, sleep }) => step('x', () => sleep('inner', 1))],
    ['a submit in a step', 'step_nested', ({ step, submit }) => step('x', () => submit('c', 1, { childKey: 'c' }))],
    ['a symbol', 'step_result_invalid', returning({ amount: Symbol() })],
    ['a URL', 'step_result_invalid', returning([new URL('http://a')])],
    ['a function', 'step_result_invalid', returning(() => {})],
    ['a promise in a list', 'step_result_invalid', returning([Promise.resolve()])],
    ['a cycle', 'step_result_invalid', returning(circular)],
    ['a large result', 'step_limit', returning('é'.repeat(2 ** 24))],
    ['too many steps', 'step_limit', many(1_001, 0)],
    ['a sleep of two years', 'step_limit', ({ sleep }) => sleep('x', '730d')],
    ['a sleep without a duration', 'step_invalid', ({ sleep }) => sleep('x', undefined as never)],
    ['an invalid duration', 'step_invalid', ({ sleep }) => sleep('x', '3 moons')],
    ['a wait for no signal', 'step_invalid', ({ waitForSignal }) => waitForSignal('x', { signals: [] })],
    ['a time without a zone', 'step_invalid', ({ sleepUntil }) => sleepUntil('x', '2030-01-31 09:00')],
    ['a time in seconds', 'step_invalid', ({ sleepUntil }) => sleepUntil('x', 1_900_000_000)],
    ['an invalid Date', 'step_invalid', ({ sleepUntil }) => sleepUntil('x', new Date(Number.NaN))],
    ['a time in two years', 'step_limit', ({ sleepUntil }) => sleepUntil('x', Date.now() + 730 * DAY)],
    ['an invalid timeout', 'step_invalid', ({ step }) => step('x', () => 1, { timeout: 'soon' })],
    ['an unknown option', 'step_invalid', ({ step }) => step('x', () => 1, { retry: 3 } as object)],
    ['a promise instead of a function', 'step_invalid', ({ step }) => step('x', Promise.resolve() as never)],
    ['an invalid signal name', 'step_invalid', ({ waitForSignal }) => waitForSignal('x', { signals: ['a b'] })],
    ['a foreign handle in all()', 'step_invalid', ({ all }) => all([{ taskId: 'x', result: () => 1 } as never])],
    ['a child without a key', 'step_invalid', ({ submit }) => submit('x', 1, undefined as never)],
  ])('%s', async (_, code, flow) => {
    const ended = await run((context) => flow(context).catch(() => 'caught'), { retries: 3 });
    expect(ended).toMatchObject({ outcome: 'failed', attempts: 1, error: { code } });
    expect(ended.error?.message).toContain('"x"');
  });
});

describe('durableHandler()', () => {
  const validate = (value: unknown) => (typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] });
  // Like an ArkType schema, which is a function.
  const number: Schema<number> = Object.assign(() => {}, {
    '~standard': { version: 1 as const, vendor: 'test', validate },
  });
  const wait = durableHandler({
    name: 'wait',
    payload: number,
    result: number,
    run: async (value, context) => {
      await context.sleep('night', '8h');
      return value + (context as { bonus: number } & DurableHandlerContext).bonus;
    },
  });

  test('works with schemas and middleware, which finishes at each suspension', async () => {
    const events: unknown[] = [];
    const middleware: Middleware = async (context, next) => {
      Object.assign(context, { bonus: 1 });
      events.push(await next());
    };
    const worker = defineWorker({ handlers: [wait], middleware: [middleware] });
    expect(await runHandler('wait', 1, { worker })).toMatchObject({ result: 2 });
    expect(events).toEqual([undefined, 2]);
    expect((await runHandler(wait, 'one' as never)).error).toMatchObject({ code: 'payload_invalid' });
  });

  test('is found in a module, but shows an older worker neither its mark nor a function', () => {
    expect([...handlersOf({ default: wait }).keys()]).toEqual(['wait']);
    expect(Symbol.for('reeve.handler') in wait).toBe(false);
    expect(Object.values(wait).filter((member) => typeof member === 'function')).toEqual([]);
  });

  test('refuses at-most-once defaults', () => {
    expect(() => durableHandler({ defaults: { once: true }, run: () => {} })).toThrow('at most once');
  });

  test('runHandler() refuses its options for a plain handler', async () => {
    await expect(runHandler(() => 1, null, { crashTest: true } as object)).rejects.toThrow('durableHandler()');
  });
});
