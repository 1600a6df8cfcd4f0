import { once } from 'node:events';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import { VirtualTime } from '../src/testing/virtual-time.ts';
import { type DurableRun, type RunDurableOptions, runHandler } from '../src/testing.ts';

type Flow = (context: DurableHandlerContext) => Promise<unknown>;

const PROTECTED = { cancellable: false } as const;

function run(flow: Flow, options?: RunDurableOptions): Promise<DurableRun> {
  const handler = durableHandler({ run: (_: null, given) => flow(given) });
  return runHandler(handler, null, { graceMs: 10, timeoutMs: 0, cancelAfter: 10, ...options });
}

/** Returns a timer outside steps. It fires if the engine pauses for `delayMs`, which takes no time in a test. */
function createTimer(delayMs: number): () => Promise<void> {
  let latest = deferred<void>();
  const { pause } = VirtualTime.prototype;
  jest.spyOn(VirtualTime.prototype, 'pause').mockImplementation(async function (this: VirtualTime, ms, signal) {
    await pause.call(this, ms, signal);
    if (signal.aborted || ms < delayMs) return;
    latest.resolve();
    await pause.call(this, ms, signal);
  });
  return () => {
    latest = deferred<void>();
    return latest.promise;
  };
}

const nothing = () => {};
const jam = () => Promise.reject(new Error('the printer is jammed'));
const failStep: Flow = ({ step }) => step('ticket', jam, { retries: 0 });
const unlock: Flow = ({ step }) => step('unlock', nothing, PROTECTED);
const skip: Flow = async () => {};

interface Saga {
  readonly work: Flow;
  /** The part of the clean-up before its timer. */
  readonly first: Flow;
  readonly delayMs?: number;
  readonly cancellable?: boolean;
}

function createSaga({ work, first, delayMs = 50_000, cancellable = false }: Saga) {
  const [timer, release] = [createTimer(delayMs), jest.fn(nothing)];
  const flow: Flow = async (context) => {
    await context.step('reserve', nothing);
    try {
      await work(context);
    } finally {
      await first(context);
      await timer();
      await context.step('release', release, { cancellable });
    }
  };
  return { flow, release };
}

afterEach(() => void jest.restoreAllMocks());

describe('a cancellation lets a clean-up await a timer outside steps', () => {
  test.each<[string, Flow, Flow]>([
    ['after a failed step and a clean-up step', failStep, unlock],
    ['directly after a failed step', failStep, skip],
    ['after an error outside steps and a clean-up step', jam, unlock],
    ['directly after an interrupted wait', ({ waitForSignal }) => waitForSignal('paid'), skip],
  ])('%s', async (_, work, first) => {
    const { flow, release } = createSaga({ work, first });
    const { outcome, error } = await run(flow);
    expect([outcome, release.mock.calls.length]).toEqual(['cancelled', 1]);
    expect(error?.message).not.toContain('abandoned');
  });

  test('in the replay of a task that was suspended in the block', async () => {
    const first: Flow = ({ sleep }) => sleep('settle', '1d').catch(nothing);
    const { flow, release } = createSaga({ work: failStep, first });
    await run(flow, { cancelAfter: '1h' });
    expect(release).toHaveBeenCalledTimes(1);
  });

  test('in the replay of an attempt that was cut off in the block', async () => {
    const { steps } = await run(
      async (context) => {
        await context.step('reserve', nothing);
        await failStep(context).catch(nothing);
        await unlock(context);
        await context.waitForSignal('never');
      },
      { cancelAfter: undefined },
    );
    const { flow, release } = createSaga({ work: failStep, first: unlock });
    await run(flow, { steps: steps.filter(({ kind }) => kind === 'step') });
    expect(release).toHaveBeenCalledTimes(1);
  });

  test('after a parallel branch has run further steps', async () => {
    const failed = deferred<void>();
    const { flow, release } = createSaga({ work: failStep, first: async () => failed.resolve() });
    const other: Flow = async ({ step }) => {
      await failed.promise;
      await step('notify', nothing);
    };
    await run((context) => Promise.all([flow(context), other(context)]));
    expect(release).toHaveBeenCalledTimes(1);
  });
});

describe('a cancellation does not wait for a timer outside steps', () => {
  test.each<[string, Flow]>([
    ['before the first step', skip],
    ['after a step', ({ step }) => step('work', nothing)],
    ['beside a sleep that has lost a race', ({ step, sleep }) => Promise.race([step('a', nothing), sleep('b', '1d')])],
    ['beside a wait that is not awaited yet', async ({ waitForSignal }) => void waitForSignal('paid')],
    [
      'once the handler has continued after a failure',
      async (context) => {
        try {
          await failStep(context);
        } catch {
          await unlock(context);
        }
        await context.step('work', nothing);
      },
    ],
  ])('%s', async (_, before) => {
    const [timer, after] = [createTimer(5_000), jest.fn()];
    const { error } = await run(async (context) => {
      await before(context);
      await timer();
      after();
    });
    expect(after).not.toHaveBeenCalled();
    expect(error?.message).toMatch(/^The task was cancelled \(its handler was abandoned[^(]*$/);
  });

  test('that listens to context.signal, even in a clean-up', async () => {
    const [timer, isAborted] = [createTimer(5_000), jest.fn()];
    await run(async (context) => {
      await failStep(context).catch(nothing);
      await Promise.race([timer(), once(context.signal, 'abort')]);
      isAborted(context.signal.aborted);
    });
    expect(isAborted.mock.calls).toEqual([[true]]);
  });
});

describe('the error of a cancelled task names the failure that began its clean-up', () => {
  const failUnlock: Flow = ({ step }) => step('unlock', () => Promise.reject(new Error('stuck')), { retries: 0 });

  test.each<[string, Partial<Saga>]>([
    ['completes', {}],
    ['is abandoned', { delayMs: Number.POSITIVE_INFINITY }],
    ['is interrupted at its next step', { cancellable: true }],
    ['has caught another failure', { cancellable: true, first: (context) => failUnlock(context).catch(nothing) }],
  ])('once, if the block %s', async (_, saga) => {
    const { error } = await run(createSaga({ work: failStep, first: unlock, ...saga }).flow);
    expect([error?.code, error?.message.match(/the printer is jammed/g)?.length]).toEqual(['cancelled', 1]);
  });
});

describe('the error of a task that is cancelled during a wait', () => {
  const retry: Flow = async (context) => {
    for (const attempt of [1, 2]) {
      try {
        return await context.step(`ticket ${attempt}`, attempt === 1 ? jam : nothing, { retries: 0 });
      } catch {}
    }
  };
  const fallBack: Flow = async (context) => {
    try {
      await failStep(context);
    } catch {
      await context.step('mail', nothing);
    }
  };
  const ignore: Flow = (context) => failStep(context).catch(nothing);
  const pack: Flow = ({ step }) => step('pack', nothing);
  const waits: [string, Flow][] = [
    ['a signal wait', ({ waitForSignal }) => waitForSignal('go')],
    ['a sleep', ({ sleep }) => sleep('nap', '1d')],
    ['a sleep until a time', ({ sleepUntil }) => sleepUntil('nap', Date.now() + 86_400_000)],
  ];
  const cancel = async (flow: Flow) => (await run(flow, { cancelAfter: '1h' })).error?.message;

  describe.each(waits)('such as %s', (_, wait) => {
    test.each<[string, Flow]>([
      ['retried in a parallel branch', (context) => Promise.allSettled([retry(context), pack(context)])],
      ['replaced with a fallback', fallBack],
      ['ignored', ignore],
    ])('omits a failure that the handler has %s', async (_, recover) => {
      const message = await cancel(async (context) => {
        try {
          await recover(context);
          await wait(context);
        } finally {
          await unlock(context);
        }
      });
      expect(message).toBe('The task was cancelled');
    });

    const cleanUp: Flow = async (context) => {
      try {
        await failStep(context);
      } finally {
        await wait(context);
      }
    };
    const work: Flow = async (context) => {
      await context.sleep('delay', '1m');
      await pack(context);
    };

    test.each<[string, Flow]>([
      ['alone', cleanUp],
      ['beside a branch that has continued', (context) => Promise.all([cleanUp(context), work(context)])],
    ])('names the failure whose block waits %s', async (_, flow) => {
      expect(await cancel(flow)).toContain('the printer is jammed');
    });
  });
});

describe('the error says that a clean-up did not complete', () => {
  const options = { cancelAfter: undefined, retries: 0 };

  test('if the attempt times out outside a step', async () => {
    const { error } = await run(() => new Promise(nothing), { ...options, timeoutMs: 100 });
    expect(error).toMatchObject({ code: 'timed_out', message: expect.stringContaining('did not complete') });
  });

  test('if the handler is abandoned after it has reached a limit', async () => {
    const work: Flow = ({ sleep }) => sleep('wait', '800d');
    const { error } = await run(createSaga({ work, first: unlock, delayMs: Number.POSITIVE_INFINITY }).flow, options);
    expect(error).toMatchObject({ code: 'step_limit', message: expect.stringContaining('did not complete') });
  });
});
