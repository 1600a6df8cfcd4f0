import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, type StepContext } from '@reeve/sdk';
import { describeCaughtFailures, findCleanUpSteps, toResumedJournal } from '@reeve/tasks/journal';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { type DurableRun, type RunDurableOptions, runHandler } from '../src/testing.ts';

type Act = (name: string) => () => void;
type Flow = (context: DurableHandlerContext, act: Act) => Promise<unknown>;

const TASK_ID = '0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b';

/** A task whose `act(name)` fails as often as `failures` lists the name. */
function createTask(flow: Flow, ...failures: string[]) {
  const effects: string[] = [];
  const act: Act = (name) => () => {
    if (failures.includes(name)) throw new Error(`${failures.splice(failures.indexOf(name), 1)} is down`);
    effects.push(name);
  };
  const context = { taskId: TASK_ID } as NonNullable<RunDurableOptions['context']>;
  const handler = durableHandler({ run: (_: null, given) => flow(given, act) });
  const run = (options?: RunDurableOptions) => runHandler(handler, null, { graceMs: 10, context, ...options });
  const retry = ({ steps }: DurableRun, options?: RunDurableOptions) =>
    run({ ...options, steps: toResumedJournal(listAllEntries(steps)) });
  return { effects, run, retry };
}

const cleanUpOf = ({ steps }: DurableRun) => findCleanUpSteps(listAllEntries(steps));

/** Affects the next script that is looked up, so the handler has to be in a new one. */
function denyInspector(): void {
  jest.spyOn(process, 'getBuiltinModule').mockImplementationOnce(() => {
    throw new Error('Access to this API has been restricted');
  });
}

afterEach(() => {
  jest.restoreAllMocks();
});

describe('a step outside catch and finally blocks', () => {
  test.each<[string, Flow]>([
    [
      'Promise.allSettled()',
      async ({ step }, act) => {
        const results = await Promise.allSettled(['a', 'b'].map((name) => step(name, act(name))));
        await step('charge', act('charge'));
        for (const result of results) if (result.status === 'rejected') throw result.reason;
      },
    ],
    [
      'a list',
      async ({ step }, act) => {
        const errors: unknown[] = [];
        await step('a', act('a'));
        try {
          await step('b', act('b'));
        } catch (error) {
          errors.push(error);
        }
        await step('charge', act('charge'));
        if (errors.length > 0) throw errors[0];
      },
    ],
  ])('runs once in all retries if it follows an error that is collected in %s', async (_, flow) => {
    const { run, retry, effects } = createTask(flow, 'b', 'b');
    expect((await retry(await retry(await run()))).outcome).toBe('succeeded');
    expect(effects).toEqual(['a', 'charge', 'b']);
  });

  test('is named, and never repeated, if the inspector is not available', async () => {
    denyInspector();
    const flow = new Function(`return async ({ step }, act) => {
      const [result] = await Promise.allSettled([step('mail', act('mail'))]);
      await step('charge', act('charge'));
      if (result.reason) throw result.reason;
    }`)() as Flow;
    const { run, retry, effects } = createTask(flow, 'mail', 'mail');
    const first = await run();
    await retry(await retry(first));
    expect([cleanUpOf(first), effects]).toEqual([['charge'], ['charge', 'mail']]);
  });

  test('is not repeated if the finally block of a queue has started it', async () => {
    const flow: Flow = async ({ step }, act) => {
      const names = ['a', 'b', 'c'];
      const errors: unknown[] = [];
      const done = deferred<void>();
      const runNext = async () => {
        const name = names.shift();
        if (name === undefined) return done.resolve();
        try {
          await step(name, act(name));
        } catch (error) {
          errors.push(error);
        } finally {
          void runNext();
        }
      };
      await Promise.all([runNext(), done.promise]);
      if (errors.length > 0) throw errors[0];
    };
    const { run, retry, effects } = createTask(flow, 'a', 'a');
    await retry(await retry(await run()));
    expect(effects).toEqual(['b', 'c', 'a']);
  });

  test('is not named because it follows an optional step', async () => {
    const flow: Flow = async ({ step }, act) => {
      await step('cache', act('cache')).catch(() => null);
      await step('charge', act('charge'));
      throw new Error('bug');
    };
    expect(cleanUpOf(await createTask(flow, 'cache').run())).toEqual([]);
  });

  test('does not fail an automatic retry whose code has gained an earlier step', async () => {
    const flow: Flow = async ({ step, attempt }, act) => {
      if (attempt > 1) await step('audit', act('audit'));
      await step('reserve', act('reserve'));
      await step('confirm', act('confirm'));
      if (attempt === 1) throw new Error('bug');
      await step('charge', act('charge'));
    };
    const { run, effects } = createTask(flow);
    expect((await run({ retries: 1 })).outcome).toBe('succeeded');
    expect(effects).toEqual(['reserve', 'confirm', 'audit', 'charge']);
  });
});

describe('a manual retry', () => {
  test('repeats only the finally block of the item that it runs again', async () => {
    const flow: Flow = async ({ step }, act) => {
      const errors: unknown[] = [];
      for (const item of [1, 2, 3]) {
        try {
          await step(`send ${item}`, act(`send ${item}`));
        } catch (error) {
          errors.push(error);
        } finally {
          await step(`unlock ${item}`, act(`unlock ${item}`));
        }
      }
      if (errors.length > 0) throw new AggregateError(errors);
    };
    const { run, retry, effects } = createTask(flow, 'send 1');
    const first = await run();
    effects.length = 0;
    await retry(first);
    expect(effects).toEqual(['send 1', 'unlock 1']);
  });

  test('does not repeat a fallback if its step fails again', async () => {
    const flow: Flow = async ({ step }, act) => {
      await step('card', act('card')).catch(() => step('invoice', act('invoice')));
      throw new Error('no address');
    };
    const { run, retry, effects } = createTask(flow, 'card', 'card');
    await retry(await run());
    expect(effects).toEqual(['invoice']);
  });

  test('repeats all steps of a function that a callback calls, if the same step fails again', async () => {
    const flow: Flow = ({ step }, act) => {
      const reverse = async () => {
        await step('release', act('release'));
        await step('refund', act('refund'));
        throw new Error('booking failed');
      };
      return step('ship', act('ship')).catch(() => reverse());
    };
    const { run, retry, effects } = createTask(flow, 'ship', 'ship');
    await retry(await run());
    expect(effects).toEqual(['release', 'refund', 'release', 'refund']);
  });
});

describe('a caught failure in a handler that throws an error of its own', () => {
  const inCatch: Flow = ({ step }, act) => step('card', act('card')).catch(() => step('paypal', act('paypal')));
  const inLoop: Flow = async ({ step }, act) => {
    for (const name of ['card', 'paypal']) {
      try {
        return await step(name, act(name));
      } catch {}
    }
  };

  test.each([
    ['a catch block', inCatch],
    ['a loop', inLoop],
  ])('stays failed while a retry repeats other work, with a fallback in %s', async (_, pay) => {
    const flow: Flow = async (context, act) => {
      await pay(context, act);
      await context.step('ticket', act('ticket')).catch(() => Promise.reject(new Error('no ticket')));
      act('print')();
    };
    const { run, retry, effects } = createTask(flow, 'card', 'ticket', 'ticket', 'print');
    expect((await retry(await retry(await run()), { retries: 1 })).outcome).toBe('succeeded');
    expect(effects).toEqual(['paypal', 'ticket', 'print']);
  });

  test('stays failed, with a warning, if its fallback has succeeded and the retry gets no further', async () => {
    const flow: Flow = async (context, act) => {
      await inCatch(context, act);
      throw new Error('no address');
    };
    const { run, retry, effects } = createTask(flow, 'card');
    expect((await retry(await run())).log).toContain('A retry keeps the failure of');
    expect(effects).toEqual(['paypal']);
  });

  test('runs again in the same retry if the handler throws the same error after the other steps have succeeded', async () => {
    const flow: Flow = async ({ step }, act) => {
      let failed = 0;
      for (const name of ['a', 'b', 'c']) await step(name, act(name)).catch(() => (failed += 1));
      if (failed > 0) throw new Error(`${failed} failed`);
    };
    const { run, retry, effects } = createTask(flow, 'a', 'c');
    expect([(await retry(await run())).outcome, effects]).toEqual(['succeeded', ['b', 'c', 'a']]);
  });
});

describe('the idempotency key of a repeated clean-up', () => {
  /** Returns the number of the key with which each run has called the refund. */
  async function listKeys(...failures: string[]): Promise<readonly number[]> {
    const keys: string[] = [];
    const flow: Flow = async ({ step }, act) => {
      const refund = ({ idempotencyKey }: StepContext) => {
        keys.push(idempotencyKey);
        if (keys.length === 2) act('second refund')();
      };
      try {
        for (const name of ['charge', 'ticket', 'ship']) await step(name, act(name));
      } catch (error) {
        await step('refund', refund);
        await step('audit', act('audit'));
        throw error;
      }
    };
    const { run, retry } = createTask(flow, ...failures);
    await retry(await retry(await run()));
    return keys.map((key) => keys.indexOf(key));
  }

  test.each([
    [
      ['ticket', 'ticket', 'ticket'],
      [0, 0, 0],
    ],
    [
      ['ticket', 'ticket', 'ship'],
      [0, 0, 2],
    ],
    [
      ['ticket', 'ship', 'ship'],
      [0, 1, 1],
    ],
    [
      ['ticket', 'ticket', 'second refund', 'ship'],
      [0, 0, 2],
    ],
  ])('is new only after a step has succeeded: the failures %j give the keys %j', async (failures, keys) => {
    expect(await listKeys(...failures)).toEqual(keys);
  });

  test('stays the same if only an undone step has run again', async () => {
    const keys: string[] = [];
    const flow: Flow = async ({ step }, act) => {
      await step('reserve', act('reserve'), { undo: act('release') });
      await step('charge', act('charge'));
      try {
        await step('ship', act('ship'));
      } catch (error) {
        await step('refund', ({ idempotencyKey }) => void keys.push(idempotencyKey));
        throw error;
      }
    };
    const { effects, run, retry } = createTask(flow, 'ship', 'ship');
    await retry(await run());
    expect(effects).toEqual(['reserve', 'charge', 'release', 'reserve', 'release']);
    expect(keys).toEqual([keys[0], keys[0]]);
  });
});

describe('a clean-up outside catch blocks', () => {
  const attempt = async ({ step }: DurableHandlerContext, act: Act) => {
    await step('reserve', act('reserve'));
    act('check')();
    await step('charge', act('charge'));
  };
  const settle = (...args: Parameters<Flow>) =>
    attempt(...args).then(
      () => undefined,
      (error: Error) => error,
    );

  describe.each<[string, Flow]>([
    [
      'a branch that throws',
      async (context, act) => {
        const [result] = await Promise.allSettled([attempt(context, act)]);
        if (result.status === 'rejected') {
          await context.step('release', act('release'));
          throw result.reason;
        }
      },
    ],
    [
      'the code after an early return',
      async (context, act) => {
        const error = await settle(context, act);
        if (error === undefined) return;
        await context.step('release', act('release'));
        throw error;
      },
    ],
    [
      'a branch that tests the error',
      async (context, act) => {
        const error = await settle(context, act);
        if (error) await context.step('release', act('release'));
        if (error) throw error;
      },
    ],
  ])('in %s', (_, flow) => {
    test('is named, and not repeated', async () => {
      const { run, retry, effects } = createTask(flow, 'charge', 'charge');
      const first = await run();
      expect([first, await retry(first)].map(cleanUpOf)).toEqual([['release'], ['release']]);
      expect(effects.filter((effect) => effect === 'release')).toHaveLength(1);
    });

    test('fails an automatic retry that would go on without it', async () => {
      expect((await createTask(flow, 'check').run({ retries: 1 })).error?.code).toBe('clean_up_skipped');
    });
  });

  test('is named if it follows the failed step that a helper throws', async () => {
    const flow: Flow = async (context, act) => {
      const error = await settle(context, act);
      await context.step('release', act('release'));
      await Promise.reject(error);
    };
    expect(cleanUpOf(await createTask(flow, 'charge').run())).toEqual(['release']);
  });

  test('does not include a parallel branch', async () => {
    const flow: Flow = async ({ step }, act) => {
      const branch = async () => {
        for (const name of ['b1', 'b2']) await step(name, act(name));
        await step('b3', act('b3'));
      };
      const [result] = await Promise.allSettled([step('a', act('a')), branch()]);
      if (result.status === 'rejected') throw result.reason;
    };
    expect(cleanUpOf(await createTask(flow, 'a').run())).toEqual([]);
  });
});

describe('a clean-up after an error outside steps', () => {
  test('is named, although another branch of Promise.all() has started a step during it', async () => {
    const { run } = createTask(async ({ step }, act) => {
      const [releasing, mailed] = [deferred(), deferred()];
      const book = async () => {
        try {
          await step('reserve', act('reserve'));
          act('validate')();
        } catch (error) {
          const released = step('release', () => mailed.promise);
          releasing.resolve();
          await released;
          throw error;
        }
      };
      const notify = async () => {
        await releasing.promise;
        await step('mail', () => mailed.resolve());
      };
      await Promise.all([book(), notify()]);
    }, 'validate');
    expect(cleanUpOf(await run())).toEqual(['release']);
  });

  const release: Flow = ({ step }, act) => step('release', act('release'));
  const check = (act: Act) => new Promise<void>((resolve) => queueMicrotask(resolve)).then(act('check'));

  test.each<[string, (error: unknown) => unknown]>([
    ['comes from a callback', (error) => error],
    ['is replaced by another', () => new Error('booking failed')],
  ])('is named, and runs again after a new failure, if the error %s', async (_, wrap) => {
    const flow: Flow = async (context, act) => {
      try {
        await context.step('reserve', act('reserve'));
        await check(act);
        await context.step('charge', act('charge'));
      } catch (error) {
        await release(context, act);
        throw wrap(error);
      }
    };
    const { run, retry, effects } = createTask(flow, 'check', 'charge');
    const first = await run();
    expect(cleanUpOf(first)).toEqual(['release']);
    await retry(first);
    expect(effects.filter((effect) => effect !== 'check')).toEqual(['reserve', 'release', 'release']);
  });

  test('fails an automatic retry if the inspector is not available', async () => {
    denyInspector();
    const flow = new Function(`return ({ step }, act) =>
      step('reserve', act('reserve')).then(act('check')).catch((error) => step('release', act('release')).then(() => { throw error; }))
    `)() as Flow;
    expect((await createTask(flow, 'check').run({ retries: 1 })).error?.code).toBe('clean_up_skipped');
  });

  test('fails an automatic retry if it is passed to catch() by name', async () => {
    const flow: Flow = ({ step }, act) => {
      async function cleanUp(): Promise<never> {
        await step('release', act('release'));
        throw new Error('booking failed');
      }
      return step('reserve', act('reserve')).then(act('check')).catch(cleanUp);
    };
    expect((await createTask(flow, 'check').run({ retries: 1 })).error?.code).toBe('clean_up_skipped');
  });
});

describe('a queue in a cancelled task', () => {
  /** Runs one job at a time. Like p-limit, it starts the next one however the last has ended. */
  function createQueue() {
    let last: Promise<unknown> = Promise.resolve();
    return <T>(job: () => Promise<T>): Promise<T> => {
      const result = last.then(job);
      last = result.catch(() => {});
      return result;
    };
  }

  async function cancel(flow: Flow) {
    const { run, effects } = createTask(flow);
    const { outcome, children } = await run({ cancelAfter: '1m' });
    return [outcome, ...effects, ...children.map(({ handler }) => handler)];
  }

  test.each(['all', 'allSettled'] as const)('starts no further job of a batch in Promise.%s()', async (method) => {
    const flow: Flow = async ({ step, sleep }, act) => {
      const queue = createQueue();
      const queueStep = (name: string, run: () => void) => queue(() => step(name, run));
      const pay = async (name: string) => {
        await step(`pay ${name}`, act(`pay ${name}`));
        await sleep(`settle ${name}`, '1h');
      };
      try {
        await queueStep('lock', () => act('lock')());
        await Promise[method as 'all'](['a1', 'b2', 'c3'].map((name) => queue(() => pay(name))));
      } finally {
        await queueStep('unlock', () => act('unlock')());
      }
    };
    expect(await cancel(flow)).toEqual(['cancelled', 'lock', 'pay a1', 'unlock']);
  });

  test.each(['NAME', 'NAME 7', 'seat-7-NAME'])(
    'runs a clean-up "%s" that shares a queueing helper with the work',
    async (pattern) => {
      const flow: Flow = async ({ step, sleep }, act) => {
        const queue = createQueue();
        const call = (name: string) => queue(() => step(pattern.replace('NAME', name), () => act(name)()));
        try {
          await call('reserve');
          await sleep('pay', '1h');
        } catch (error) {
          await call('release');
          throw error;
        }
      };
      expect(await cancel(flow)).toEqual(['cancelled', 'reserve', 'release']);
    },
  );

  test('submits no further child, but runs the finally block of each job', async () => {
    const flow: Flow = async ({ step, sleep, submit }, act) => {
      const queue = createQueue();
      const send = async (childKey: string) => {
        try {
          await submit('send', null, { childKey });
          if (childKey === '2') await sleep('settle', '1h');
        } finally {
          await step(`unlock ${childKey}`, act(`unlock ${childKey}`));
        }
      };
      await Promise.allSettled(['1', '2', '3'].map((name) => queue(() => send(name))));
    };
    expect(await cancel(flow)).toEqual(['cancelled', 'unlock 1', 'unlock 2', 'unlock 3', 'send', 'send']);
  });
});

describe('a clean-up that is a child task', () => {
  const book =
    (charge: Flow): Flow =>
    async (context, act) => {
      try {
        await context.step('reserve', act('reserve'));
        await context.submit('mail', null, { childKey: 'mail' });
        act('check')();
        await charge(context, act);
      } catch (error) {
        await context.submit('release', null, { childKey: 'release' });
        throw error;
      }
    };
  const inStep: Flow = ({ step }, act) => step('charge', act('charge'));

  /** After its refunds, each run has a replay that sees a new step. */
  const refundAll: Flow = async (context, act) => {
    try {
      for (const name of ['charge', 'ticket', 'ship']) await context.step(name, act(name));
    } catch (error) {
      for (const childKey of ['card', 'voucher']) await (await context.submit('refund', null, { childKey })).result();
      await context.step(`report ${runs}`, () => {});
      await context.sleep(`pause ${runs}`, '1h');
      throw error;
    }
  };
  let runs = 0;

  test.each([
    { failures: ['ticket', 'ticket', 'ticket'], tasks: [2, 2, 2] },
    { failures: ['ticket', 'ticket', 'ship'], tasks: [2, 2, 4] },
    { failures: ['ticket', 'ship', 'ship'], tasks: [2, 4, 4] },
    { failures: ['charge', 'ticket', 'ship'], tasks: [2, 4, 6] },
  ])(
    'is a new task only after a step has succeeded: the failures $failures give $tasks tasks',
    async ({ failures, tasks }) => {
      const { run, retry } = createTask(refundAll, ...failures);
      const options = { children: { refund: () => null } };
      const ids = new Set<string>();
      const counts: number[] = [];
      let last: DurableRun | undefined;
      for (runs = 1; runs <= 3; runs += 1) {
        last = await (last === undefined ? run(options) : retry(last, options));
        for (const { taskId } of last.children) ids.add(taskId);
        counts.push(ids.size);
      }
      expect(counts).toEqual(tasks);
    },
  );

  test('is named', async () => {
    expect(cleanUpOf(await createTask(book(inStep), 'charge').run())).toEqual(['child release']);
  });

  test.each<[string, Flow]>([
    ['a step', inStep],
    ['another child', ({ submit }) => submit('charge', null, { childKey: 'charge' })],
  ])('fails an automatic retry that would go on with %s', async (_, charge) => {
    const { run, effects } = createTask(book(charge), 'check', 'check');
    const ended = await run({ retries: 5 });
    expect(ended).toMatchObject({ attempts: 3, error: { code: 'clean_up_skipped' } });
    expect([effects, ended.children.length, cleanUpOf(ended)]).toEqual([['reserve', 'check'], 2, ['child release']]);
  });
});

test('a retry that has repeated an undone fallback does not reopen the failure behind it', async () => {
  const flow: Flow = async ({ step }, act) => {
    try {
      try {
        await step('card', act('card'));
      } catch {
        await step('invoice', act('invoice'), { undo: act('void') });
      }
      await step('ship', act('ship')).catch(() => {
        throw new Error('cannot ship');
      });
    } finally {
      await step('unlock', () => {});
    }
  };
  const { effects, run, retry } = createTask(flow, 'card', 'ship');
  expect((await retry(await run())).outcome).toBe('succeeded');
  expect(effects).toEqual(['invoice', 'void', 'invoice', 'ship']);
});

test('a retry first reopens the caught failure that only the clean-up has followed', async () => {
  const flow: Flow = async ({ step }, act) => {
    const fails = (name: string) => step(name, act(name)).catch(() => true);
    try {
      if (await fails('card')) await step('invoice', act('invoice'));
      if (await fails('ship')) throw new Error('cannot ship');
    } finally {
      await step('unlock', () => {});
    }
  };
  const { effects, run, retry } = createTask(flow, 'card', 'ship');
  expect((await retry(await run())).outcome).toBe('succeeded');
  expect(effects).toEqual(['invoice', 'ship']);
});

describe('a retry of a task that was cancelled after one of its branches had failed', () => {
  const pay: Flow = async ({ step }, act) => {
    try {
      await step('pay', act('pay'), { retries: 0 });
    } catch (error) {
      await step('release', act('release'), { cancellable: false });
      throw error;
    }
  };
  const besideSleep =
    (branch: Flow): Flow =>
    async (context, act) => {
      const results = await Promise.allSettled([context.sleep('z', '1h'), branch(context, act)]);
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    };

  test('names the step and its clean-up, and runs the step again when the handler throws its failure', async () => {
    const { run, retry, effects } = createTask(besideSleep(pay), 'pay');
    const cancelled = await run({ cancelAfter: '1m' });
    expect((await retry(cancelled)).outcome).toBe('succeeded');
    expect(effects).toEqual(['release', 'pay']);
    expect(cleanUpOf(cancelled)).toEqual(['release']);
    const facts = { wasRetried: false, canRepeat: true };
    expect(describeCaughtFailures(listAllEntries(cancelled.steps), facts)).toContain('failure of step "pay" at first');
  });

  test('fails with the new error if the step fails again', async () => {
    const { run, retry, effects } = createTask(besideSleep(pay), 'pay', 'pay');
    const failed = await retry(await run({ cancelAfter: '1m' }));
    expect(failed.outcome).toBe('failed');
    expect((await retry(failed)).outcome).toBe('succeeded');
    expect(effects).toEqual(['release', 'release', 'pay']);
  });

  test.each<[string, Flow, string[]]>([
    [
      'has a fallback',
      ({ step }, act) => step('pay', act('pay'), { retries: 0 }).catch(() => step('invoice', act('invoice'))),
      ['invoice'],
    ],
    ['swallows the rethrown error', (context, act) => pay(context, act).catch(() => {}), ['release']],
  ])('keeps the failure if the branch %s', async (_, branch, expected) => {
    const { run, retry, effects } = createTask(besideSleep(branch), 'pay');
    expect((await retry(await run({ cancelAfter: '1m' }))).outcome).toBe('succeeded');
    expect(effects).toEqual(expected);
  });
});

describe('the error of a handler that throws while a parallel step is open', () => {
  const FAILURE = 'Step "boom" failed: boom is down';
  /** Fails once, and so stays open during its backoff. */
  const work: Flow = ({ step }, act) => step('work', act('work'), { retries: 1, backoff: '1h' });
  const boom: Flow = async ({ step, sleep }, act) => {
    await sleep('delay', '1s');
    await step('boom', act('boom'), { retries: 0 });
  };
  const locked =
    (lock?: Flow): Flow =>
    async (context, act) => {
      try {
        if (lock !== undefined) await lock(context, act);
        await work(context, act);
      } finally {
        await context.step('unlock', act('unlock'));
      }
    };

  test.each<[string, Flow]>([
    ['a later step', locked(({ step }, act) => step('lock', act('lock')))],
    ['its first step', locked()],
  ])('reports a branch that was abandoned at %s', async (_, branch) => {
    const flow: Flow = (context, act) => Promise.all([boom(context, act), branch(context, act)]);
    const { error } = await createTask(flow, 'boom', 'work').run();
    expect(error?.code).toBe('step_failed');
    expect(error?.message).toBe(
      `${FAILURE} (an unfinished parallel branch was abandoned at step "work", so any catch or finally block there did not run; use Promise.allSettled() to let every branch finish)`,
    );
  });

  test('is unchanged if the step is an item of Promise.all() itself', async () => {
    const flow: Flow = (context, act) => Promise.all([boom(context, act), work(context, act)]);
    expect((await createTask(flow, 'boom', 'work').run()).error?.message).toBe(FAILURE);
  });

  test('is unchanged if Promise.allSettled() has let the branch finish', async () => {
    const flow: Flow = async (context, act) => {
      const [first] = await Promise.allSettled([boom(context, act), locked()(context, act)]);
      if (first.status === 'rejected') throw first.reason;
    };
    const { run, effects } = createTask(flow, 'boom', 'work');
    expect((await run()).error?.message).toBe(FAILURE);
    expect(effects).toEqual(['work', 'unlock']);
  });
});

describe('a retry of a cancelled task whose handler has thrown the failure of a step', () => {
  const cancellation = { children: { kid: () => new Promise(() => {}) }, cancelAfter: '1m' } as const;
  const children = { kid: () => null };
  const awaitChild: Flow = async ({ submit }) => (await submit('kid', null, { childKey: 'kid' })).result();
  const payBeside =
    (wait: Flow): Flow =>
    async (context, act) => {
      await context.step('reserve', act('reserve'), { undo: act('release') });
      const pay = () => context.step('pay', act('pay'), { retries: 0 });
      const other = async () => {
        await context.step('pack', act('pack'), { undo: act('unpack') });
        await wait(context, act);
      };
      const results = await Promise.allSettled([pay(), other()]);
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    };

  test.each<[string, Flow]>([
    ['a child', awaitChild],
    [
      'a child with an undo',
      async ({ submit }) => (await submit('kid', null, { childKey: 'kid', undo: () => {} })).result(),
    ],
    [
      'a child behind a condition',
      async (context, act) => {
        if (await context.step('is local', () => false)) await context.sleep('z', '1h');
        else await awaitChild(context, act);
      },
    ],
  ])('runs the step again although another branch has submitted %s', async (_, wait) => {
    const { run, retry, effects } = createTask(payBeside(wait), 'pay');
    const cancelled = await run(cancellation);
    expect(cancelled.outcome).toBe('cancelled');
    expect((await retry(cancelled, { children })).outcome).toBe('succeeded');
    expect(effects.filter((name) => name === 'pay')).toEqual(['pay']);
    const facts = { wasRetried: false, canRepeat: true };
    expect(describeCaughtFailures(listAllEntries(cancelled.steps), facts)).toContain('failure of step "pay" at first');
  });

  test('keeps the failure if the handler threw it only because its fallback was cancelled', async () => {
    const { run, retry, effects } = createTask(async (context, act) => {
      try {
        await context.step('pay', act('pay'), { retries: 0 });
      } catch (error) {
        await awaitChild(context, act).catch(() => Promise.reject(error));
      }
    }, 'pay');
    const cancelled = await run(cancellation);
    expect(cancelled.outcome).toBe('cancelled');
    expect((await retry(cancelled, { children })).outcome).toBe('succeeded');
    expect(effects).toEqual([]);
  });
});
