import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, RetryAfter, type StepContext } from '@reeve/sdk';
import { findCleanUpSteps, findEarlierRuns, RUN_END_ENTRY, toResumedJournal } from '@reeve/tasks/journal';
import { atTestEnd } from '@reeve/testkit';
import { listAllEntries } from '../src/testing/run-durable.ts';
import { VirtualTime } from '../src/testing/virtual-time.ts';
import { type DurableRun, type RunDurableOptions, runHandler, startReeve } from '../src/testing.ts';
import { toRetried } from './manual-retry.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

const TASK_ID = '0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b';

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  const context = { taskId: TASK_ID } as NonNullable<RunDurableOptions['context']>;
  const handler = durableHandler({ run: (_: null, given) => flow(given) });
  return runHandler(handler, null, { graceMs: 10, context, ...options });
}

/** Continues the task as a manual retry does. */
function retry(flow: Flow, { steps }: DurableRun, options?: RunDurableOptions): Promise<DurableRun> {
  return run(flow, { ...options, steps: toRetried(steps) });
}

const cleanUpOf = ({ steps }: DurableRun) => findCleanUpSteps(listAllEntries(steps));
const hang = ({ signal }: Pick<StepContext, 'signal'>) =>
  new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));

/** An outside service. `act(name)` is a step function that fails while `down` lists its name. */
function createService(...down: string[]) {
  const service = {
    down,
    effects: [] as string[],
    keys: [] as string[],
    act:
      (name: string) =>
      ({ idempotencyKey }: StepContext) => {
        if (service.down.includes(name)) throw new Error(`${name} is down`);
        service.effects.push(name);
        service.keys.push(idempotencyKey);
        return `${name} ${service.effects.length}`;
      },
    undo: (name: string) => ({
      undo: (result: string | undefined, step: StepContext) => service.act(`${name}(${result})`)(step),
    }),
    take: () => service.effects.splice(0),
  };
  return service;
}

type Service = ReturnType<typeof createService>;

const book =
  ({ act, undo }: Service): Flow =>
  async ({ step }) => {
    await step('reserve', act('reserve'), undo('release'));
    await step('notify', act('notify'));
    await step('charge', act('charge'), undo('refund'));
    await step('ship', act('ship'), undo('recall'));
  };

const BOOKED = ['reserve', 'notify', 'charge'];
const UNDONE = ['refund(charge 3)', 'release(reserve 1)'];

describe('the undo of a step', () => {
  test('runs in reverse order with the result, except for the step that failed', async () => {
    const service = createService('ship');
    const ended = await run(book(service));
    expect(service.effects).toEqual([...BOOKED, ...UNDONE]);
    expect(ended).toMatchObject({ outcome: 'failed', error: { code: 'step_failed' }, thrown: { step: 'ship' } });
    expect(ended.steps.flatMap(({ undoes }) => undoes ?? [])).toEqual(['charge', 'reserve']);
    expect(cleanUpOf(ended)).toEqual([]);
  });

  test('does not run when the task succeeds, or before its last retry', async () => {
    const service = createService();
    let failures = 2;
    const flow: Flow = async (context) => {
      await book(service)(context);
      failures -= 1;
      if (failures >= 0) throw new Error('flaky');
    };
    expect((await run(flow, { retries: 2 })).outcome).toBe('succeeded');
    expect(service.effects).toEqual([...BOOKED, 'ship']);
  });

  test.each<[string, (context: DurableHandlerContext) => Promise<unknown>, RunDurableOptions, string]>([
    ['an error outside steps', () => Promise.reject(new Error('no')), { retries: 1 }, 'handler_failed'],
    ['a timeout outside steps', ({ signal }) => hang({ signal }), { timeoutMs: 100 }, 'timed_out'],
    ['misuse', ({ step }) => step('reserve', () => 1), {}, 'step_duplicate'],
    ['a result that is not JSON', async () => 1n, {}, 'result_invalid'],
    ['a cancellation', ({ sleep }) => sleep('wait', '1d'), { cancelAfter: '1h' }, 'cancelled'],
    ['a limit', ({ sleep }) => sleep('wait', '800d'), {}, 'step_limit'],
  ])('runs once after %s', async (_, end, options, code) => {
    const { act, undo, effects } = createService();
    const ended = await run(async (context) => {
      await context.step('reserve', act('reserve'), undo('release'));
      return end(context);
    }, options);
    expect([ended.error?.code, ...effects]).toEqual([code, 'reserve', 'release(reserve 1)']);
  });

  test.each<[string, { timeout?: number }, RunDurableOptions]>([
    ['was cancelled', {}, { cancelAfter: 10 }],
    ['timed out', { timeout: 10 }, {}],
  ])('gets undefined, and runs first, if the step %s', async (_, limit, options) => {
    const { act, undo, effects } = createService();
    await run(async ({ step }) => {
      await step('reserve', act('reserve'), undo('release'));
      await step<Promise<string>>('charge', hang, { ...limit, ...undo('refund') });
    }, options);
    expect(effects).toEqual(['reserve', 'refund(undefined)', 'release(reserve 1)']);
  });

  test('does not run for a step that a cancellation has kept from starting', async () => {
    const service = createService();
    await run(book(service), { signal: AbortSignal.abort() });
    expect(service.effects).toEqual([]);
  });

  test('covers a parallel step that finishes after the handler has thrown', async () => {
    const { act, undo, effects } = createService('flight');
    const slow = (step: StepContext) => new Promise(setImmediate).then(() => act('hotel')(step));
    await run(({ step }) => Promise.all([step('hotel', slow, undo('leave')), step('flight', act('flight'))]));
    expect(effects).toEqual(['hotel', 'leave(hotel 1)']);
  });

  test('can use the variables of the handler, and return anything', async () => {
    const released: string[] = [];
    const ended = await run(async ({ step }) => {
      const seat: string = await step('reserve', () => '12A', { undo: () => new Set([released.push(seat)]) });
      throw new Error('no');
    });
    expect([released, ended.error?.message]).toEqual([['12A'], 'no']);
  });

  test('starts nothing new if the replay does not throw again', async () => {
    const { act, undo, effects } = createService();
    let isBroken = true;
    const ended = await run(async ({ step, submit }) => {
      await step('reserve', act('reserve'), undo('release'));
      isBroken = !isBroken;
      if (!isBroken) throw new Error('once');
      await Promise.all([step('charge', act('charge')), submit('mail', null, { childKey: 'mail' })]);
    });
    expect([ended.outcome, ended.children, effects]).toEqual(['failed', [], ['reserve', 'release(reserve 1)']]);
  });

  test("has the step's retries, with one idempotency key, across suspensions and deferrals", async () => {
    const tries: [number, string][] = [];
    const undo = (_: unknown, { attempt, idempotencyKey }: StepContext) => {
      if (tries.push([attempt, idempotencyKey]) === 1) throw new RetryAfter('1s');
      if (attempt < 3) throw new Error('busy');
    };
    const ended = await run(async ({ step }) => {
      await step('reserve', () => 1, { undo, retries: 2, backoff: '1h' });
      throw new Error('no');
    });
    expect(tries.map(([attempt]) => attempt)).toEqual([1, 1, 2, 3]);
    expect(new Set(tries.map(([, key]) => key)).size).toBe(1);
    expect(ended.error?.message).toBe('no');
  });

  test.each([
    [2, 'step "2" did not complete: down; nor did that of step "1"'],
    [13, 'step "4", step "3" and 2 more'],
  ])('that fails for %i steps names them, up to a limit', async (count, expected) => {
    const undo = () => Promise.reject(new Error('down.'));
    const { error } = await run(async ({ step }) => {
      for (let index = 1; index <= count; index += 1) await step(`${index}`, () => index, { undo });
      throw new Error('no');
    });
    expect(error?.message).toContain(expected);
  });

  test('that fails is named, lets the others run, and leaves its step in place', async () => {
    const service = createService('ship', 'refund(charge 3)');
    const ended = await run(book(service));
    expect(service.take()).toEqual([...BOOKED, 'release(reserve 1)']);
    expect(ended.error?.message).toMatch(/ship is down; the undo of step "charge" did not complete: refund/);
    expect(cleanUpOf(ended)).toEqual(['undo charge']);
    service.down = [];
    await retry(book(service), ended);
    expect(service.effects).toEqual(['reserve', 'ship']);
  });

  test('that has failed is named at once if the retry ends before its step', async () => {
    const service = createService('ship', 'refund(charge 3)');
    const first = await run(book(service));
    service.down = ['reserve'];
    const ended = await retry(book(service), first);
    expect(ended.error?.message).toMatch(
      /the undo of step "charge" did not complete: that step belongs to an earlier run/,
    );
    expect([ended.attempts, cleanUpOf(ended)]).toEqual([2, ['undo charge']]);
  });

  test('that has failed for a step without an outcome does not lead the replay past a clean-up', async () => {
    const { act, undo, take } = createService('refund(undefined)');
    const flow =
      (reserve: (step: StepContext) => string | Promise<string>): Flow =>
      async ({ step }) => {
        try {
          await step<Promise<string>>('reserve', async (context) => reserve(context), undo('release'));
        } catch (error) {
          await step('warn', act('warn'), undo('retract'));
          throw error;
        }
        await step<Promise<string>>('charge', hang, { ...undo('refund'), timeout: '1ms' });
      };
    const first = await run(flow(act('reserve')));
    expect(take()).toEqual(['reserve', 'release(reserve 1)']);
    const ended = await retry(flow(hang), first, { cancelAfter: 10 });
    expect(take()).toEqual(['warn', 'release(undefined)', 'retract(warn 1)']);
    expect(ended.error?.message).toMatch(/the undo of step "charge" did not complete: that step belongs to an earlier/);
    expect(ended.attempts).toBe(2);
  });

  test('that a replay cannot reach is named, and the others still run', async () => {
    const { act, undo, effects } = createService();
    let passes = 0;
    const ended = await run(async ({ step }) => {
      passes += 1;
      await step('reserve', act('reserve'), undo('release'));
      if (passes === 1) await step('charge', act('charge'), undo('refund'));
      throw new Error('no');
    });
    expect(effects).toEqual(['reserve', 'charge', 'release(reserve 1)']);
    expect(ended.error?.message).toMatch(/^no; the undo of step "charge" did not complete: a replay/);
  });

  test('does not let a replay that is still outside steps repeat the next step', async () => {
    const { act, effects } = createService();
    const undoing = deferred<void>();
    const undo = () => {
      undoing.resolve();
      return new Promise(setImmediate);
    };
    await run(async (context) => {
      await context.step('reserve', act('reserve'), { undo });
      if (effects.includes('notify')) await undoing.promise;
      await context.step('notify', act('notify'));
      throw new Error('no');
    });
    expect(effects).toEqual(['reserve', 'notify']);
  });

  test('cannot contain a step', async () => {
    const ended = await run(async ({ step }) => {
      await step('reserve', () => 1, { undo: () => step('release', () => 1) });
      throw new Error('no');
    });
    expect(ended.error?.message).toMatch(/did not complete: Step "release" is called inside step/);
  });

  test('must be a function', async () => {
    const ended = await run(({ step }) => step('reserve', () => 1, { undo: Promise.resolve() as never }));
    expect(ended.error).toMatchObject({ code: 'step_invalid', message: expect.stringContaining('undo') });
  });

  test('makes each retry run the undone steps again with new keys, and no other', async () => {
    const service = createService('ship');
    const second = await retry(book(service), await run(book(service)));
    expect(service.take().slice(5)).toEqual(['reserve', 'charge', 'refund(charge 7)', 'release(reserve 6)']);
    service.down = [];
    expect((await retry(book(service), second)).outcome).toBe('succeeded');
    expect(service.effects).toEqual(['reserve', 'charge', 'ship']);
    expect(new Set(service.keys).size).toBe(service.keys.length);
  });

  test('survives a crash at every write', async () => {
    let service = createService('ship');
    const setup = () => {
      service = createService('ship');
    };
    const verify = () => {
      const once = service.effects.filter((_, at) => service.keys.indexOf(service.keys[at] as string) === at);
      // The step that fails is undone too if the crash has hidden how one of its tries ended.
      const certain = once.filter((effect) => effect !== 'recall(undefined)');
      expect(certain.map((effect) => effect.replace(/\(.*/, ''))).toEqual([...BOOKED, 'refund', 'release']);
    };
    const ended = await run((context) => book(service)(context), { crashTest: { setup, verify } });
    expect(ended.crashes).toBe(22);
  });
});

describe('a step behind a timer outside steps', () => {
  afterEach(() => void jest.restoreAllMocks());

  /** In the first pass, the timer fires at `fire()`. In a replay, it fires once the engine has paused for `delayMs`. */
  function createTimer(delayMs: number) {
    const fired = deferred<void>();
    let latest: typeof fired | undefined;
    const { pause } = VirtualTime.prototype;
    jest.spyOn(VirtualTime.prototype, 'pause').mockImplementation(async function (this: VirtualTime, ms, signal) {
      await pause.call(this, ms, signal);
      // A real timer fires after the waits that are already due.
      await this.wait({ until: this.now }, signal);
      await pause.call(this, ms, signal);
      if (signal.aborted || ms < delayMs || latest === fired) return;
      latest?.resolve();
      await pause.call(this, ms, signal);
    });
    const wait = () => {
      latest = latest === undefined ? fired : deferred<void>();
      return latest.promise;
    };
    return { wait, fire: () => fired.resolve() };
  }

  interface Branch {
    readonly delayMs: number;
    readonly before?: Flow;
    readonly after?: Flow;
  }

  const EFFECTS = ['reserve', 'charge', 'refund(charge 2)', 'release(reserve 1)'];

  /** Charges after the timer. The step `finish` of the other branch lasts until then, but takes no time in a replay. */
  function createFlow({ act, undo }: Service, { delayMs, before, after }: Branch): Flow {
    const timer = createTimer(delayMs);
    const charged = deferred<void>();
    const charge = (step: StepContext) => {
      charged.resolve();
      return act('charge')(step);
    };
    const outlast = () => {
      timer.fire();
      return charged.promise;
    };
    return (context) => {
      const { step } = context;
      const late = timer.wait().then(() => step('charge', charge, undo('refund')));
      const early = async () => {
        await step('reserve', act('reserve'), undo('release'));
        try {
          await before?.(context);
        } finally {
          await step('finish', outlast);
        }
        await after?.(context);
      };
      return Promise.all([late, early()]);
    };
  }

  describe.each([1_200, 50_000])('of %i ms is undone in order', (delayMs) => {
    test.each<[string, Flow, RunDurableOptions, string]>([
      ['a cancellation', ({ step }) => step('work', hang), { cancelAfter: 10 }, 'cancelled'],
      ['an error', () => Promise.reject(new Error('no')), {}, 'handler_failed'],
    ])('after %s', async (_, before, options, code) => {
      const service = createService();
      const { error } = await run(createFlow(service, { delayMs, before }), { timeoutMs: 0, ...options });
      expect([error?.code, error?.undoFailed, service.effects]).toEqual([code, undefined, EFFECTS]);
    });

    test('after misuse, which the handler does not catch in the replay either', async () => {
      const service = createService();
      const caught = jest.fn();
      const repeat: Flow = ({ step }) => step('reserve', () => 1).catch(caught);
      const { error } = await run(createFlow(service, { delayMs, after: repeat }), { timeoutMs: 0 });
      expect([error?.code, error?.undoFailed, service.effects]).toEqual(['step_duplicate', undefined, EFFECTS]);
      expect(caught).not.toHaveBeenCalled();
    });
  });

  test('is given up if the whole replay hangs before it', async () => {
    const { act, undo, effects } = createService();
    const flow: Flow = async ({ step }) => {
      await step('reserve', act('reserve'), undo('release'));
      if (effects.includes('charge')) await new Promise(() => {});
      await step('charge', act('charge'), undo('refund'));
      throw new Error('no');
    };
    const { error } = await run(flow, { timeoutMs: 0 });
    expect([error?.undoFailed, effects]).toEqual([true, ['reserve', 'charge', 'release(reserve 1)']]);
  });

  test.each([
    [50_000, ['first', 'second'], /^The task was cancelled$/],
    [Number.POSITIVE_INFINITY, ['first'], /abandoned outside a step/],
  ])('of %d ms in the clean-up of a cancelled task runs, or the error says so', async (delayMs, expected, message) => {
    const { act, effects } = createService();
    const timer = createTimer(delayMs);
    // The second wait behaves as in a replay.
    void timer.wait();
    const flow: Flow = async ({ step }) => {
      try {
        await step('work', hang);
      } finally {
        await step('first', act('first'));
        await timer.wait();
        await step('second', act('second'));
      }
    };
    const { error } = await run(flow, { timeoutMs: 0, cancelAfter: 10 });
    expect([effects, error?.message]).toEqual([expected, expect.stringMatching(message)]);
  });

  test.each<[string, number, RunDurableOptions]>([
    ['never fires', Number.POSITIVE_INFINITY, { timeoutMs: 0 }],
    ['would take most of the timeout', 50_000, { timeoutMs: 60_000 }],
  ])(
    'that %s in a replay is named with the error of that replay, and the others are undone',
    async (_, delayMs, options) => {
      const service = createService();
      const flow = createFlow(service, { delayMs, after: () => Promise.reject(new Error('no')) });
      const { error } = await run(flow, options);
      expect(service.effects).toEqual(['reserve', 'charge', 'release(reserve 1)']);
      expect(error?.message).toMatch(/step "charge" did not complete: a replay .* and ended with: no$/);
    },
  );
});

describe('a hand-written clean-up', () => {
  const guarded = ({ act }: Service, { check = () => {}, wrap = (error: unknown) => error } = {}): Flow =>
    async function booking({ step, sleep }) {
      try {
        await step('reserve', act('reserve'));
        check();
        await step('charge', act('charge'));
        await sleep('wait', '1d');
      } catch (error) {
        await step('release', act('release'));
        throw wrap(error);
      }
    };
  const failOnce = () => {
    let calls = 0;
    return () => {
      calls += 1;
      if (calls === 1) throw new Error('once');
    };
  };

  test('fails an automatic retry that would go on without it', async () => {
    const service = createService();
    const flow = guarded(service, { check: failOnce() });
    const ended = await run(flow, { retries: 3 });
    expect(ended).toMatchObject({ attempts: 2, error: { code: 'clean_up_skipped' } });
    expect([service.take(), cleanUpOf(ended)]).toEqual([['reserve', 'release'], ['release']]);
    await retry(flow, ended, { cancelAfter: '1h' });
    expect(service.effects).toEqual(['charge', 'release']);
  });

  test.each<[string, Flow]>([
    ['return', async () => 'booked'],
    ['wait', ({ waitForSignal }) => waitForSignal('paid')],
    ['submit a child', ({ submit }) => submit('charge', null, { childKey: 'charge' })],
  ])('fails an automatic retry that would %s without it', async (_, next) => {
    const check = failOnce();
    const flow: Flow = async (context) => {
      try {
        await context.step('reserve', () => 1);
        check();
        return await next(context);
      } catch (error) {
        await context.step('release', () => 1);
        throw error;
      }
    };
    expect(await run(flow, { retries: 1 })).toMatchObject({ error: { code: 'clean_up_skipped' }, children: [] });
  });

  test.each<[string, Flow]>([
    ['step', ({ step }) => step('charge', () => 1)],
    ['wait', ({ waitForSignal }) => waitForSignal('paid')],
    ['submit', ({ submit }) => submit('charge', null, { childKey: 'charge' })],
  ])('runs after a cancellation that finds the %s of such a retry held back', async (_, next) => {
    const [check, cancellation] = [failOnce(), new AbortController()];
    const flow: Flow = async (context) => {
      try {
        await context.step('reserve', () => 1);
        check();
        const held = next(context);
        cancellation.abort();
        return await held;
      } catch (error) {
        await context.step('release', () => 1);
        if (context.signal.aborted) await context.step('apologize', () => 1);
        throw error;
      }
    };
    const { outcome, steps, children } = await run(flow, { retries: 1, signal: cancellation.signal });
    const succeeded = steps.flatMap(({ name, state }) => (state === 'succeeded' ? name : []));
    expect([outcome, succeeded, children]).toEqual(['cancelled', ['reserve', 'release', 'apologize'], []]);
  });

  test('fails a replay that would go on without it, if its attempt has ended inside the block', async () => {
    const { act, take } = createService('refund');
    const check = failOnce();
    const flow: Flow = async ({ step }) => {
      try {
        await step('reserve', act('reserve'));
        check();
        await step('charge', act('charge'));
      } catch (error) {
        await step('release', act('release'));
        await step('refund', act('refund'), { retries: 1, backoff: '1h' });
        throw error;
      }
    };
    const ended = await run(flow);
    expect([ended.error?.code, take(), cleanUpOf(ended)]).toEqual([
      'clean_up_skipped',
      ['reserve', 'release'],
      ['release'],
    ]);
    expect((await retry(flow, ended)).outcome).toBe('succeeded');
  });

  test('does not keep code from changing once the handler has left a finally block', async () => {
    const flow =
      (names: string[]): Flow =>
      async ({ step, waitForSignal }) => {
        try {
          for (const name of names) await step(name, () => 1);
        } finally {
          await step('unlock', () => 1);
        }
        await waitForSignal('go');
      };
    const { steps } = await run(flow(['a']));
    expect((await run(flow(['new', 'a']), { steps, signals: [{ name: 'go' }] })).outcome).toBe('succeeded');
  });

  test('does not keep code from changing once an automatic retry has got past the error', async () => {
    const check = failOnce();
    const flow =
      (names: string[]): Flow =>
      async ({ step, waitForSignal }) => {
        for (const name of names) await step(name, () => 1);
        check();
        await waitForSignal('go');
        return step('last', () => 'done');
      };
    const { steps } = await run(flow(['a', 'b']), { retries: 1 });
    expect((await run(flow(['a']), { steps, signals: [{ name: 'go' }] })).result).toBe('done');
  });

  test('is named after an error outside steps', async () => {
    expect(cleanUpOf(await run(guarded(createService(), { check: failOnce() })))).toEqual(['release']);
  });

  test('is named after an error outside steps that the catch block wraps', async () => {
    const wrap = (cause: unknown) => new Error('booking failed', { cause });
    expect(cleanUpOf(await run(guarded(createService(), { check: failOnce(), wrap })))).toEqual(['release']);
  });

  test.each<[string, (error: unknown) => unknown]>([
    ['rethrown', (error) => error],
    ['the cause of another', (cause) => new Error('booking failed', { cause })],
    ['replaced by another', () => new Error('booking failed')],
  ])('is named, and runs again with a new key in each run that needs it, if the error is %s', async (_, wrap) => {
    const service = createService('reserve');
    const flow = guarded(service, { wrap });
    const first = await run(flow);
    service.down = ['charge'];
    const second = await retry(flow, first);
    service.down = [];
    const third = await retry(flow, second, { cancelAfter: '1h' });
    expect(service.effects).toEqual(['release', 'reserve', 'release', 'charge', 'release']);
    expect(new Set(service.keys).size).toBe(5);
    expect([first, second, third].map(cleanUpOf)).toEqual([['release'], ['release'], ['release']]);
  });

  test('is named and runs again if a worker of version 1.2 has recorded it', async () => {
    const service = createService('reserve');
    const flow = guarded(service);
    // A copy lacks the hidden entries, which that version did not write.
    const steps = [...(await run(flow)).steps];
    expect(findCleanUpSteps(steps)).toEqual(['release']);
    service.down = ['charge'];
    await run(flow, { steps: toResumedJournal(steps) });
    expect(service.effects).toEqual(['release', 'reserve', 'release']);
  });

  test('fails an automatic retry if a worker of version 1.2 has recorded it', async () => {
    const service = createService();
    const flow = guarded(service, { check: failOnce() });
    const steps = [...(await run(flow)).steps];
    // The first attempt times out, and so fails without a record too.
    const resume: Flow = (context) => (context.attempt === 1 ? hang(context) : flow(context));
    const ended = await run(resume, { steps, retries: 1, timeoutMs: 100 });
    expect([ended.error?.code, cleanUpOf(ended)]).toEqual(['clean_up_skipped', ['release']]);
    expect(service.effects).toEqual(['reserve', 'release']);
  });

  test('in a finally block runs again when the retry succeeds', async () => {
    const service = createService('lock');
    const flow: Flow = ({ step }) =>
      step('lock', service.act('lock')).finally(() => step('unlock', service.act('unlock')));
    const first = await run(flow);
    service.down = [];
    await retry(flow, first);
    expect(service.effects).toEqual(['unlock', 'lock', 'unlock']);
  });

  test.each<[string, (context: DurableHandlerContext, branches: Promise<unknown>[]) => Promise<unknown>]>([
    ['context.all()', ({ all }, branches) => all(branches)],
    [
      'Promise.allSettled()',
      async (_, branches) => {
        for (const one of await Promise.allSettled(branches)) if (one.status === 'rejected') throw one.reason;
      },
    ],
  ])('does not include a parallel branch of %s', async (_, join) => {
    const service = createService('a');
    const flow: Flow = async (context) => {
      const act = (name: string) => context.step(name, service.act(name));
      try {
        await join(context, [act('a'), act('b1').then(() => act('b2'))]);
      } finally {
        await act('stop');
      }
    };
    const first = await run(flow);
    service.down = [];
    await retry(flow, first);
    expect(service.effects).toEqual(['b1', 'b2', 'stop', 'a', 'stop']);
  });

  test.each(['1', '2'])('does not include the rest of a loop that collects the error of item %s', async (item) => {
    const service = createService(`send ${item}`);
    const flow: Flow = async ({ step }) => {
      const errors: unknown[] = [];
      for (const name of ['1', '2', '3']) {
        try {
          await step(`send ${name}`, service.act(`send ${name}`));
          await step(`log ${name}`, service.act(`log ${name}`));
        } catch (error) {
          errors.push(error);
        }
      }
      if (errors.length > 0) throw new AggregateError(errors);
    };
    const first = await run(flow);
    service.take();
    service.down = [];
    expect([cleanUpOf(first), (await retry(flow, first)).outcome]).toEqual([[], 'succeeded']);
    expect(service.effects).toEqual([`send ${item}`, `log ${item}`]);
  });
});

describe('a manual retry', () => {
  test.each<[string, (service: Service, context: DurableHandlerContext) => unknown]>([
    ['a step', ({ act }, { step }) => step('ship', act('ship'))],
    ['other code', ({ act }) => act('ship')({} as StepContext)],
  ])('keeps the branch of a caught failure if %s failed later', async (_, ship) => {
    const service = createService('card', 'ship');
    const flow: Flow = async (context) => {
      await context.step('card', service.act('card')).catch(() => context.step('invoice', service.act('invoice')));
      await ship(service, context);
    };
    const first = await run(flow);
    service.down = [];
    expect((await retry(flow, first)).outcome).toBe('succeeded');
    expect(service.effects).toEqual(['invoice', 'ship']);
  });

  test('runs a caught step again if the handler throws once more, although it has passed a new wait', async () => {
    const service = createService('quote');
    const flow: Flow = async ({ step, sleep }) => {
      const quote = await step('quote', service.act('quote')).catch(() => undefined);
      await step('log', service.act('log'));
      if (service.down.length === 0) await sleep('pause', 0);
      if (quote === undefined) throw new Error('no quote');
    };
    const first = await run(flow);
    service.down = [];
    expect((await retry(flow, first)).outcome).toBe('succeeded');
  });

  test('runs every failed step of context.all() again', async () => {
    const service = createService('a2', 'b');
    const flow: Flow = ({ all, step }) => {
      const act = (name: string) => step(name, service.act(name));
      return all([
        act('a0')
          .then(() => act('a1'))
          .then(() => act('a2')),
        act('b'),
      ]);
    };
    const first = await run(flow);
    service.down = [];
    expect((await retry(flow, first)).outcome).toBe('succeeded');
  });
});

describe('a task that reaches a limit', () => {
  test.each<[string, Flow, string]>([
    [
      'steps',
      ({ step }) => Promise.all(Array.from({ length: 1_100 }, (_, at) => step(`tool ${at}`, () => at))),
      'step_limit',
    ],
    ['a wait', ({ sleep }) => sleep('wait', '800d'), 'step_limit'],
    [
      'a stream',
      ({ step, stream }) =>
        step('talk', async () => {
          for (;;) await stream('text').write('x'.repeat(50_000));
        }),
      'stream_limit',
    ],
  ])('of %s runs its clean-up, across a suspension, and fails whatever it returns', async (_, work, code) => {
    const { act, undo, effects } = createService();
    const stop = (step: StepContext) => (step.attempt === 1 ? Promise.reject(new Error('busy')) : act('stop')(step));
    const ended = await run(async (context) => {
      await context.step('start', act('start'), undo('destroy'));
      await work(context).catch(() => context.step('stop', stop, { retries: 1, backoff: '1h' }));
    });
    expect([ended.outcome, ended.error?.code, effects]).toEqual([
      'failed',
      code,
      ['start', 'stop', 'destroy(start 1)'],
    ]);
  });
});

describe('a cancellation', () => {
  test('undoes a step that throws only if it has interrupted that step', async () => {
    const seen = new Set<string>();
    for (let ticks = 0; ticks < 12; ticks += 1) {
      const cancellation = new AbortController();
      const undo = jest.fn();
      let signal: AbortSignal | undefined;
      const flow: Flow = ({ step, stream }) => {
        const pay = (context: StepContext) => {
          signal = context.signal;
          void stream('log').write('paying');
          void (async () => {
            for (let tick = 0; tick < ticks; tick += 1) await null;
            cancellation.abort();
          })();
          throw new Error('declined');
        };
        return step('pay', pay, { undo });
      };
      await run(flow, { signal: cancellation.signal });
      seen.add(`interrupted ${signal?.aborted}, undone ${undo.mock.calls.length}`);
    }
    expect([...seen]).toEqual(['interrupted true, undone 1', 'interrupted false, undone 0']);
  });

  test.each<[string, Flow]>([
    ['', async () => {}],
    [' beside a wait that has lost a race', ({ step, sleep }) => Promise.race([step('a', () => 1), sleep('b', '1d')])],
  ])('that interrupts nothing%s lets the task succeed', async (_, begin) => {
    const cancellation = new AbortController();
    const flow: Flow = async (context) => {
      await begin(context);
      await context.step('pay', () => cancellation.abort(), { cancellable: false, undo: () => expect(1).toBe(0) });
      return 'paid';
    };
    expect(await run(flow, { signal: cancellation.signal })).toMatchObject({ outcome: 'succeeded', result: 'paid' });
  });

  test('undoes a step that another branch has run after the handler threw', async () => {
    const { act, undo, effects } = createService();
    const [cancellation, thrown] = [new AbortController(), deferred<void>()];
    const decline = () => {
      cancellation.abort();
      throw new Error('declined');
    };
    const flow: Flow = ({ step }) => {
      const book = async () => {
        await step('quote', () => thrown.promise, { cancellable: false });
        await step('reserve', act('reserve'), { cancellable: false, ...undo('release') });
      };
      return Promise.all([book(), step('pay', decline, { cancellable: false })]).finally(thrown.resolve);
    };
    const { outcome, error } = await run(flow, { signal: cancellation.signal });
    expect(effects).toEqual(['reserve', 'release(reserve 1)']);
    expect([outcome, error?.undoFailed]).toEqual(['cancelled', undefined]);
  });

  test('that follows the timeout of a running step is taken by that step, not by its clean-up', async () => {
    const { act, effects } = createService();
    const cancellation = new AbortController();
    const work = (step: StepContext) => hang(step).finally(() => cancellation.abort());
    const flow: Flow = ({ step }) => step('work', work, { timeout: 10 }).finally(() => step('release', act('release')));
    expect([(await run(flow, { signal: cancellation.signal })).outcome, effects]).toEqual(['cancelled', ['release']]);
  });
});

test.each([
  ['removed', ['a', 'c']],
  ['added', ['a', 'new', 'b', 'c']],
])('a step that is %s delays one replay, and no later one', async (_, names) => {
  const flow =
    (steps: string[], naps: number): Flow =>
    async ({ step, sleep }) => {
      for (const name of steps) await step(name, () => 1);
      for (let nap = 0; nap < naps; nap += 1) await sleep(`nap ${nap}`, '1h');
    };
  const { steps } = await run(flow(['a', 'b', 'c'], 0));
  const pause = jest.spyOn(VirtualTime.prototype, 'pause');
  expect((await run(flow(names, 3), { steps })).attempts).toBe(4);
  expect(pause).toHaveBeenCalledTimes(1);
  pause.mockRestore();
});

test("a later attempt asks for a child's result again if its failure has ended the attempt before", async () => {
  const flow: Flow = async ({ submit }) => (await submit('flaky', null, { childKey: 'flaky' })).result();
  const first = await run(flow, { children: { flaky: () => Promise.reject(new Error('no')) } });
  const second = await run(flow, { steps: listAllEntries(first.steps), children: { flaky: () => 'ok' } });
  expect([first.outcome, second.result]).toEqual(['failed', 'ok']);
});

test('a failed step without a clean-up leaves nothing for a retry to heed', async () => {
  const { act } = createService('charge');
  const ended = await run(({ step }) => step('reserve', act('reserve')).then(() => step('charge', act('charge'))));
  const entries = listAllEntries(ended.steps);
  expect(entries.map(({ name }) => name)).toEqual(['reserve', 'charge', RUN_END_ENTRY]);
  expect([findCleanUpSteps(entries), findEarlierRuns(toResumedJournal(entries))]).toEqual([[], undefined]);
});

test('a retry does not ask to reverse a step that it keeps, and that a later failure undoes', async () => {
  const service = createService('ship', 'refund(charge 3)');
  const order = durableHandler({ run: (_: null, context) => book(service)(context) });
  const { reeve, stop } = await startReeve({ handlers: { order } });
  atTestEnd(stop);
  const task = await reeve.submit('order');
  await task.finished();
  service.down = ['ship'];
  const { notUndone, warning } = await task.retry();
  await task.finished();
  expect([notUndone, service.effects]).toMatchObject([[{ step: 'charge' }], expect.arrayContaining([UNDONE[0]])]);
  expect(warning).toContain('step charge is still in place');
  expect(warning).not.toContain('undoes only the new work');
}, 60_000);

test.each([false, true])(
  'a retry names an interrupted child that it may repeat; after an undo: %s',
  async (hasUndo) => {
    const began = deferred<void>();
    let invoices = 0;
    const invoice = handler({
      name: 'invoice',
      async run(_: number, { signal }) {
        if (++invoices > 1) return;
        began.resolve();
        await new Promise((_resolve, reject) => signal.addEventListener('abort', reject));
      },
    });
    let payments = 0;
    const order = durableHandler({
      async run(_: null, { step, submit }) {
        const payment = await step('charge', () => ++payments, hasUndo ? { undo: () => {} } : {});
        await (await submit(invoice, payment, { childKey: 'invoice', undo: () => {} })).result();
      },
    });
    const { reeve, stop } = await startReeve({ handlers: { order, invoice } });
    atTestEnd(stop);
    const task = await reeve.submit('order');
    await began.promise;
    await task.cancel();
    await task.finished();
    const { warning, notUndone } = await task.retry();
    expect((await task.finished()).error?.code).toBe(hasUndo ? 'step_changed' : undefined);
    expect(notUndone).toEqual([{ taskId: task.taskId, step: 'child invoice' }]);
    expect(warning).toContain('does not undo the earlier work of step "child invoice"');
    expect(warning).not.toContain('a later failure undoes it,');
  },
  60_000,
);
