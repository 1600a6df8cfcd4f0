import { describe, expect, jest, test } from '@jest/globals';
import {
  type DurableHandlerContext,
  defineWorker,
  durableHandler,
  newTaskId,
  RetryAfter,
  type StepContext,
  type StepFailedError,
  type TaskId,
} from '@reeve/sdk';
import { ChildAnswers } from '../../src/testing/child-answers.ts';
import { TestRun } from '../../src/testing/test-run.ts';
import { VirtualTask } from '../../src/testing/virtual-task.ts';
import { type DurableRun, type RunDurableOptions, runHandler } from '../../src/testing.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  return runHandler(durableHandler({ run: (_: null, context) => flow(context) }), null, { graceMs: 10, ...options });
}

const states = ({ steps }: DurableRun) => steps.map(({ name, state }) => `${name} ${state}`);
const noop = () => {};
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
const fail = () => Promise.reject(new Error('no'));
const ignoreSignal = () => new Promise<never>(noop);
const obeySignal = ({ signal }: Pick<StepContext, 'signal'>) =>
  new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));

describe.each([
  ['obeys', obeySignal],
  ['ignores', ignoreSignal],
])('a hanging step that %s its signal', (_, hang) => {
  const limits: [string, { timeout?: number }, RunDurableOptions][] = [
    ['its own', { timeout: 10 }, {}],
    ["the task's", {}, { timeoutMs: 300 }],
  ];

  test.each(limits)('is retried after %s timeout', async (_, limit, options) => {
    const pay = (step: StepContext) => (step.attempt === 1 ? hang(step) : 'paid');
    const ended = await run(({ step }) => step('pay', pay, { ...limit, retries: 1 }), options);
    expect(ended).toMatchObject({ result: 'paid', steps: [{ failures: 1 }] });
  });

  test.each(limits)('reaches the catch block after %s timeout', async (_, limit, options) => {
    const flow: Flow = ({ step }) =>
      step('pay', hang, limit).catch(({ cause }: StepFailedError) => step('release', () => [cause.name, cause.code]));
    expect((await run(flow, options)).result).toEqual(['TimeoutError', 'timed_out']);
  });

  test('does not keep a cancelled task from cleaning up', async () => {
    const flow: Flow = ({ step }) => step('pay', hang).finally(() => step('release', noop, { cancellable: false }));
    const ended = await run(flow, { cancelAfter: 10 });
    expect([ended.outcome, ...states(ended)]).toEqual(['cancelled', 'pay failed', 'release succeeded']);
  });
});

describe('a handler that hangs outside its steps', () => {
  const flow: Flow = ({ step }) => step('first', noop).then(ignoreSignal);

  test('fails with the timeout', async () => {
    expect((await run(flow, { timeoutMs: 300 })).error).toMatchObject({ code: 'timed_out' });
  });

  test('ends after a cancellation', async () => {
    expect((await run(flow, { cancelAfter: 10 })).outcome).toBe('cancelled');
  });
});

describe('a cancellation', () => {
  const CLEAN_UP = { cancellable: false };

  test('aborts context.signal for a running step that uses it', async () => {
    const flow: Flow = (context) => context.step('pay', () => obeySignal(context));
    expect((await run(flow, { cancelAfter: 10, graceMs: 3_600_000 })).outcome).toBe('cancelled');
  });

  test('lets each branch finish its clean-up, although the first one ends the handler', async () => {
    const flow: Flow = ({ step, sleep }) =>
      Promise.all([
        sleep('a', '1d'),
        sleep('b', '1d').finally(() => step('undo', noop, CLEAN_UP).then(() => step('tell', noop, CLEAN_UP))),
      ]);
    expect(states(await run(flow, { cancelAfter: '1h' })).slice(2)).toEqual(['undo succeeded', 'tell succeeded']);
  });

  test.each<[string, Flow]>([
    ['an error outside steps', fail],
    [
      'the failure of a child',
      async ({ submit }) => (await submit('broken', null, { childKey: 'broken', detach: true })).result(),
    ],
  ])('lets a branch finish its clean-up, with retries, although that of another ends with %s', async (_, cleanUp) => {
    const release = ({ attempt }: StepContext) => (attempt === 1 ? fail() : undefined);
    const flow: Flow = (context) => {
      const { step, sleep } = context;
      return Promise.all([
        sleep('a', '1d').finally(() => cleanUp(context)),
        sleep('b', '1d').finally(async () => {
          await step('release', release, { retries: 1, backoff: '1h', ...CLEAN_UP });
          await step('tell', noop, CLEAN_UP);
        }),
      ]);
    };
    const ended = await run(flow, { cancelAfter: '1h', children: { broken: fail } });
    expect(states(ended).slice(2)).toEqual(['release succeeded', 'tell succeeded']);
    expect(ended.error?.message).toMatch(/^The task was cancelled \(its handler threw: .*no\)$/);
  });

  test('keeps its clean-up after RetryAfter', async () => {
    const undo = jest.fn<() => Promise<void>>().mockRejectedValueOnce(new RetryAfter('1s')).mockResolvedValue();
    const ended = await run(({ step, sleep }) => sleep('a', '1d').finally(() => step('undo', undo, CLEAN_UP)), {
      cancelAfter: '1h',
    });
    expect(states(ended)).toContain('undo succeeded');
  });
});

describe('a handler that returns without awaiting its steps', () => {
  test('succeeds when they, their retries and the calls after them have finished', async () => {
    const ended = await run(async ({ step, sleep }) => {
      void (async () => {
        await step('debit', ({ attempt }) => (attempt === 1 ? fail() : 1), { retries: 1, backoff: '1h' });
        await sleep('clearing', '1d');
        await step('credit', noop);
      })();
    });
    expect([ended.outcome, ...states(ended)]).toEqual([
      'succeeded',
      'debit succeeded',
      'clearing succeeded',
      'credit succeeded',
    ]);
  });

  test.each<[string, string, (failing: Promise<unknown>) => unknown]>([
    ['fails', 'nothing observes', noop],
    ['succeeds', 'it catches', (failing) => failing.catch(noop)],
    ['succeeds', 'has lost a race', (failing) => Promise.race([Promise.resolve(), failing])],
  ])('%s after a failure that %s', async (verb, _, observe) => {
    const ended = await run(async ({ step }) => void observe(step('mail', fail)));
    expect(ended.error?.code).toBe(verb === 'fails' ? 'step_failed' : undefined);
  });

  test('drops the next wait of a loop that has lost a race', async () => {
    const flow: Flow = ({ step, sleep }) => {
      const poll = async () => {
        for (let index = 0; ; index += 1)
          await step(`poll ${index}`, nextTurn).then(() => sleep(`rest ${index}`, '1h'));
      };
      return Promise.race([sleep('deadline', 0), poll()]);
    };
    expect(await run(flow)).toMatchObject({ outcome: 'succeeded', elapsedMs: 0 });
  });
});

test('a step that awaits another step is recorded, although the handler has thrown', async () => {
  const ended = await run(async ({ step }) => {
    const slow = step('slow', () => nextTurn().then(nextTurn));
    void step('dependent', async () => await slow);
    throw new Error('bug');
  });
  expect(states(ended)).toEqual(['slow succeeded', 'dependent succeeded']);
});

test('a replay aborts context.signal again for a handler that awaited it before any call', async () => {
  const release = ({ attempt }: StepContext) => (attempt === 1 ? fail() : 'released');
  const flow: Flow = (context) =>
    obeySignal(context).finally(() =>
      context.step('release', release, { retries: 1, backoff: '1h', cancellable: false }),
    );
  const ended = await run(flow, { cancelAfter: 1 });
  expect([ended.outcome, ended.attempts, states(ended)]).toEqual(['cancelled', 2, ['release succeeded']]);
});

test('a cancellation does not wait for another call of a handler that has returned', async () => {
  const flow: Flow = async ({ step }) => {
    void step('backs off', fail, { retries: 1, backoff: '1d' }).catch(noop);
    await step('quick', noop);
  };
  expect(await run(flow, { cancelAfter: 60_000, graceMs: 5_000 })).toMatchObject({
    outcome: 'cancelled',
    elapsedMs: 60_000,
  });
});

test('a draining worker records the running step, and leaves the next one to another attempt', async () => {
  const taskId = newTaskId() as TaskId;
  const childAnswers = new ChildAnswers({}, taskId);
  const retry = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };
  const task = new VirtualTask({ taskId, childAnswers, retry, startedAt: 0 });
  const opened = jest.spyOn(task, 'openJournal');
  const pages = durableHandler({
    run: async (_: null, { step, attempt }) => {
      const drain = () => {
        opened.mock.lastCall?.[0].handOver();
        return nextTurn().then(() => attempt);
      };
      return [await step('first', drain), await step('second', () => attempt), await step('third', () => attempt)];
    },
  });
  const ended = await new TestRun(defineWorker({ handlers: { pages } }), {}, { taskId, childAnswers, task }).run(null);
  expect(ended.result).toEqual([1, 2, 2]);
});

test.each(['draining', 'session_lost'] as const)(
  'a step that returns after its attempt was stopped for %s is not recorded',
  async (reason) => {
    const taskId = newTaskId() as TaskId;
    const childAnswers = new ChildAnswers({}, taskId);
    const retry = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };
    const task = new VirtualTask({ taskId, childAnswers, retry, startedAt: 0 });
    const opened = jest.spyOn(task, 'openJournal');
    const stream = async ({ signal }: StepContext) => {
      if (opened.mock.calls.length === 1) opened.mock.lastCall?.[0].stop(reason);
      return signal.aborted ? 'The ans' : 'The answer';
    };
    const ask = durableHandler({ run: (_: null, { step }) => step('model', stream) });
    const worker = defineWorker({ handlers: { ask } });
    const ended = await new TestRun(worker, { retries: 1 }, { taskId, childAnswers, task }).run(null);
    expect(ended).toMatchObject({ result: 'The answer', attempts: 2 });
  },
);

test('a step keeps its failed tries after it has succeeded', async () => {
  const ask = (step: StepContext) => {
    if (step.attempt === 1) throw Object.assign(new Error('overloaded'), { responseBody: '{"wait":3}' });
    return step.attempt === 2 ? obeySignal(step) : 'answer';
  };
  const { steps } = await run(({ step }) => step('model', ask, { retries: 2, timeout: 10 }));
  expect(steps[0]).toMatchObject({
    state: 'succeeded',
    failedTries: [
      { attempt: 1, error: { message: 'overloaded' }, fields: { responseBody: '{"wait":3}' } },
      { attempt: 2, error: { code: 'timed_out' } },
    ],
  });
});
