import { describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, RetryAfter, type StepContext } from '@reeve/sdk';
import { type DurableRun, type RunDurableOptions, runHandler } from '../../src/testing.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

const TASK_ID = '0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b';

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  const context = { taskId: TASK_ID } as NonNullable<RunDurableOptions['context']>;
  const handler = durableHandler({ run: (_: null, given) => flow(given) });
  return runHandler(handler, null, { graceMs: 10, context, ...options });
}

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
const UNDONE = ['recall(undefined)', 'refund(charge 3)', 'release(reserve 1)'];

describe('the undo of a step', () => {
  test('runs in reverse order with the result, or without one for the step that failed', async () => {
    const service = createService('ship');
    const ended = await run(book(service));
    expect(service.effects).toEqual([...BOOKED, ...UNDONE]);
    expect(ended).toMatchObject({ outcome: 'failed', error: { code: 'step_failed' }, thrown: { step: 'ship' } });
    expect(ended.steps.flatMap(({ undoes }) => undoes ?? [])).toEqual(['ship', 'charge', 'reserve']);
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
    ['a result that cannot be stored', async () => Symbol(), {}, 'result_invalid'],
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

  test('that fails is named, and lets the others run', async () => {
    const service = createService('ship', 'refund(charge 3)');
    const ended = await run(book(service));
    expect(service.take()).toEqual([...BOOKED, 'recall(undefined)', 'release(reserve 1)']);
    expect(ended.error?.message).toMatch(/ship is down; the undo of step "charge" did not complete: refund/);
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

  test('survives a crash at every write', async () => {
    let service = createService('ship');
    const setup = () => {
      service = createService('ship');
    };
    const verify = () => {
      const once = service.effects.filter((_, at) => service.keys.indexOf(service.keys[at] as string) === at);
      expect(once.map((effect) => effect.replace(/\(.*/, ''))).toEqual([...BOOKED, 'recall', 'refund', 'release']);
    };
    const ended = await run((context) => book(service)(context), { crashTest: { setup, verify } });
    expect(ended.crashes).toBe(26);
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
      await work(context).catch(() => context.step('stop', stop, { retries: 1, backoff: '1h', cancellable: false }));
    });
    expect([ended.outcome, ended.error?.code, effects]).toEqual([
      'failed',
      code,
      ['start', 'stop', 'destroy(start 1)'],
    ]);
  });
});

describe('a cancellation', () => {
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
    const flow: Flow = ({ step }) =>
      step('work', work, { timeout: 10 }).finally(() => step('release', act('release'), { cancellable: false }));
    expect([(await run(flow, { signal: cancellation.signal })).outcome, effects]).toEqual(['cancelled', ['release']]);
  });
});
