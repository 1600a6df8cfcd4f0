/* The timers here are real, and longer than the engine's pause, because they are the subject. */
import { once } from 'node:events';
import { setTimeout as wait } from 'node:timers/promises';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import type { JournalEntry } from '@reeve/tasks';
import { OPEN_BLOCK_ENTRY } from '@reeve/tasks/journal';
import { FiredTimers } from '../../../packages/scheduling/execution/src/durable/fired-timers.ts';
import { RetryGuard } from '../../../packages/scheduling/execution/src/durable/retry-guard.ts';
import { type RunDurableOptions, runHandler } from '../src/testing.ts';

type Act = (name: string) => Promise<unknown>;
type Flow = (act: Act, context: DurableHandlerContext) => Promise<unknown>;

const LONGER_THAN_PAUSE_MS = 2_300;

async function run(flow: Flow, options: RunDurableOptions = {}) {
  const effects: string[] = [];
  let passes = 0;
  const handler = durableHandler({
    run: (_: null, context) => {
      passes += 1;
      return flow((name) => context.step(name, () => void effects.push(name)), context);
    },
  });
  const result = await runHandler(handler, null, options);
  return {
    ...result,
    effects,
    passes,
    warnings: result.log.match(/context\.sleep\(\)/g)?.length ?? 0,
  };
}

function toStep(name: string, order: number): JournalEntry {
  return { name, kind: 'step', state: 'succeeded', order, startedAt: order, finishedAt: order };
}

afterEach(() => {
  jest.restoreAllMocks();
});

describe('a timer outside steps', () => {
  test('delays the suspension until its branch has continued', async () => {
    const ended = await run((act, { waitForSignal }) =>
      Promise.all([waitForSignal('paid'), wait(LONGER_THAN_PAUSE_MS).then(() => act('ask'))]),
    );
    expect(ended).toMatchObject({ effects: ['ask'], waitingFor: { signals: ['paid'] }, warnings: 0 });
  });

  test('does not time out a recorded step behind one that the code no longer calls', async () => {
    const flow: Flow = async (act) => {
      const done = new AbortController();
      const timeout = wait(4_000, 'timed out', { signal: done.signal }).catch(() => {});
      return Promise.race([act('b').then(() => 'b'), timeout]).finally(() => done.abort());
    };
    expect(await run(flow, { steps: [toStep('gone', 1), toStep('b', 2)] })).toMatchObject({ result: 'b', effects: [] });
  });

  test.each([
    ['the limit', 61_000, {}],
    ["half of the task's timeout", 20_000, { timeoutMs: 30_000 }],
  ])('causes a warning if it is due after %s', async (_, delayMs, options) => {
    let timer: NodeJS.Timeout | undefined;
    const ended = await run((_act, { waitForSignal }) => {
      timer = setTimeout(() => {}, delayMs);
      return waitForSignal('paid');
    }, options);
    clearTimeout(timer);
    expect(ended).toMatchObject({ waitingFor: { signals: ['paid'] }, warnings: 1 });
  });

  test("does not keep a polling loop on the worker until the task's timeout", async () => {
    let isOver = false;
    const poll = async () => {
      while (!isOver) await wait(50);
    };
    const ended = await run((_, { waitForSignal }) => Promise.all([waitForSignal('paid'), poll()]), {
      timeoutMs: 3_000,
    });
    isOver = true;
    expect(ended).toMatchObject({ waitingFor: { signals: ['paid'] }, passes: 1 });
  });

  test('is ignored if it is cleared, unreferenced, repeating or set in a step', async () => {
    const timers: NodeJS.Timeout[] = [];
    const fire = jest.fn();
    const ended = await run(async (_, { step, waitForSignal }) => {
      clearTimeout(setTimeout(fire, 30_000));
      timers.push(setTimeout(fire, 30_000).unref(), setInterval(fire, 30_000));
      await step('arm', () => void timers.push(setTimeout(fire, 30_000)), { timeout: '40s' });
      await waitForSignal('paid');
    });
    for (const timer of timers) clearTimeout(timer);
    expect(ended).toMatchObject({ waitingFor: { signals: ['paid'] }, warnings: 0 });
    expect(fire).not.toHaveBeenCalled();
  });

  test('makes the task resume at once if its worker drains', async () => {
    const create = jest.spyOn(RetryGuard, 'create');
    let timer: NodeJS.Timeout | undefined;
    const ended = await run(async (act, { waitForSignal }) => {
      const paid = waitForSignal('paid');
      await act('quote');
      if (timer === undefined) {
        timer = setTimeout(() => {}, 30_000);
        create.mock.calls[0]?.[0].handOver();
        await deferred().promise;
      }
      await Promise.all([paid, act('ask')]);
    });
    clearTimeout(timer);
    expect(ended).toMatchObject({ effects: ['quote', 'ask'], passes: 2 });
  });
});

test('a timeout on a step that a draining worker holds back leaves no trace', async () => {
  const create = jest.spyOn(RetryGuard, 'create');
  const record = jest.spyOn(FiredTimers.prototype, 'record');
  const timedOut = deferred<void>();
  const ended = await run(async (act, { step }) => {
    const isDraining = create.mock.calls.length === 1;
    const pay = async () => {
      await act('quote');
      if (isDraining) create.mock.calls[0]?.[0].handOver();
      const timeout = isDraining ? wait(1).then(() => Promise.reject(new Error('timed out'))) : deferred().promise;
      try {
        await Promise.race([act('charge'), timeout]);
      } catch {
        setImmediate(timedOut.resolve);
        await act('fallback');
      }
    };
    await Promise.all([step('label', () => timedOut.promise), pay()]);
  });
  expect(ended).toMatchObject({ outcome: 'succeeded', effects: ['quote', 'charge'], passes: 2 });
  expect(record).not.toHaveBeenCalled();
});

describe('a cancellation beside an open wait', () => {
  type Branches = (act: Act, context: DurableHandlerContext, cancel: () => void) => readonly Promise<unknown>[];

  /** Runs parallel branches, and then the step `release`. */
  function runCancelled(branches: Branches) {
    const cancellation = new AbortController();
    const cancel = () => void setImmediate(() => cancellation.abort());
    const flow: Flow = async (act, context) => {
      await Promise.allSettled(branches(act, context, cancel));
      await act('release');
    };
    return run(flow, { signal: cancellation.signal });
  }

  test('interrupts the step behind a backoff', async () => {
    const ended = await runCancelled((act, { waitForSignal }, cancel) => [
      waitForSignal('paid'),
      act('quote').then(async () => {
        cancel();
        await wait(LONGER_THAN_PAUSE_MS);
        await act('charge');
      }),
    ]);
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['quote', 'release'] });
  });

  test('interrupts that step although a parallel branch has made a later call', async () => {
    const ended = await runCancelled((act, { waitForSignal }, cancel) => [
      act('quote').then(() => wait(1_000).then(() => act('charge'))),
      act('label').then(() => {
        cancel();
        return waitForSignal('paid');
      }),
    ]);
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['quote', 'label', 'release'] });
  });

  test.each([
    ['listens to the abort signal', 30_000, true],
    ['ignores the abort signal', 500, false],
  ])('runs the finally block behind a timer that %s', async (_, delayMs, isListening) => {
    const ended = await runCancelled((act, { waitForSignal, signal }, cancel) => {
      const hold = async () => {
        try {
          await act('lock');
          cancel();
          await wait(delayMs, undefined, { signal: isListening ? signal : undefined });
        } finally {
          await act('unlock');
        }
        await act('ship');
      };
      return [waitForSignal('paid'), hold(), act('quote').then(() => wait(1_000).then(() => act('charge')))];
    });
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['lock', 'quote', 'unlock', 'release'] });
  });

  test('does not wait for the timeout of a call', async () => {
    const timeOut = jest.fn();
    const ended = await runCancelled((act, { waitForSignal }, cancel) => [
      act('quote').then(() => {
        cancel();
        const timer = setTimeout(timeOut, 30_000);
        return waitForSignal('paid').finally(() => clearTimeout(timer));
      }),
    ]);
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['quote', 'release'] });
    expect(timeOut).not.toHaveBeenCalled();
  });

  test('ends a polling loop through the abort signal', async () => {
    let rounds = 0;
    const ended = await runCancelled((act, { waitForSignal, signal }, cancel) => [
      waitForSignal('paid'),
      act('quote').then(async () => {
        cancel();
        for (; !signal.aborted; rounds += 1) await wait(500);
      }),
    ]);
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['quote', 'release'] });
    // Waiting for every round up to the limit for timers would take 120.
    expect(rounds).toBeLessThan(60);
  });
});

test.each([
  ['alone', false],
  ['beside an open wait', true],
])('a cancelled step is undone behind a timer that listens to the abort signal, %s', async (_, isParallel) => {
  const cancellation = new AbortController();
  const refund = jest.fn();
  const flow: Flow = async (act, { step, signal, waitForSignal }) => {
    const charge = ({ signal: stopped }: { signal: AbortSignal }) => {
      setImmediate(() => cancellation.abort());
      return once(stopped, 'abort').then(() => stopped.throwIfAborted());
    };
    const pay = async () => {
      await act('reserve');
      await wait(LONGER_THAN_PAUSE_MS, undefined, { signal });
      await step('charge', charge, { undo: () => void refund() });
    };
    await Promise.all([pay(), isParallel && waitForSignal('paid')]);
  };
  expect(await run(flow, { signal: cancellation.signal })).toMatchObject({ outcome: 'cancelled' });
  expect(refund).toHaveBeenCalledTimes(1);
});

test('a cancelled handler is not abandoned in a delay', async () => {
  const cancellation = new AbortController();
  const flow: Flow = async (act) => {
    try {
      await act('quote');
      setImmediate(() => cancellation.abort());
      await wait(2 * LONGER_THAN_PAUSE_MS);
      await act('charge');
    } finally {
      await act('release');
    }
  };
  const ended = await run(flow, { signal: cancellation.signal });
  expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['quote', 'release'] });
});

test('a cancellation in a replay undoes the unfinished step behind a timer that listens to the abort signal', async () => {
  const cancellation = new AbortController();
  const refund = jest.fn();
  const flow: Flow = async (act, { step, signal }) => {
    const label = ({ signal: stopped }: { signal: AbortSignal }) => {
      setImmediate(() => cancellation.abort());
      return wait(30_000, undefined, { signal: stopped });
    };
    const pay = async () => {
      await act('reserve');
      await wait(500, undefined, { signal });
      await step('charge', () => {}, { undo: () => void refund() });
    };
    await Promise.allSettled([pay(), step('label', label)]);
  };
  const charge = { name: 'charge', kind: 'step', state: 'pending', undoable: true, startedAt: 2 } as const;
  const ended = await run(flow, { steps: [toStep('reserve', 1), charge], signal: cancellation.signal });
  expect(ended.outcome).toBe('cancelled');
  expect(refund).toHaveBeenCalledTimes(1);
});

describe('a cancellation that aborts a timer through the signal', () => {
  function runCancelled(onAbort: 'throw' | 'continue', parallel?: Flow) {
    const cancellation = new AbortController();
    const flow: Flow = async (act, context) => {
      const pay = async () => {
        await act('reserve');
        setImmediate(() => cancellation.abort());
        const timer = wait(30_000, undefined, { signal: context.signal });
        await (onAbort === 'throw' ? timer : timer.catch(() => {}));
        await act('charge');
      };
      try {
        await Promise.all([pay(), parallel?.(act, context)]);
      } finally {
        await act('release');
        await act('notify');
      }
    };
    return run(flow, { signal: cancellation.signal });
  }
  const slowStep: Flow = (_, { step }) => step('slow', ({ signal }) => wait(30_000, undefined, { signal }));

  test.each([
    ['alone', 'throw', undefined],
    ['beside a running step', 'throw', slowStep],
    ['and no other step, if the branch continues', 'continue', slowStep],
  ] as const)('runs the whole finally block %s', async (_, onAbort, parallel) => {
    const ended = await runCancelled(onAbort, parallel);
    expect(ended).toMatchObject({ outcome: 'cancelled', effects: ['reserve', 'release', 'notify'] });
  });
});

describe('a race that a timer has won', () => {
  /** The timer takes longer than a pause, and the rival's outcome is there at once in the replay. */
  const race =
    (rival: Flow): Flow =>
    async (act, context) => {
      const timed = wait(LONGER_THAN_PAUSE_MS).then(async () => {
        await act('quote');
        return 'timer';
      });
      const winner = await Promise.race([timed, rival(act, context).then(() => 'rival')]);
      await act(`book-${winner}`);
      await context.sleep('nap', '1d');
    };

  test('has the same winner in a replay', async () => {
    const slow: Flow = (_, { step }) => step('slow', () => wait(LONGER_THAN_PAUSE_MS + 300));
    const ended = await run(race(slow));
    expect(ended).toMatchObject({ outcome: 'succeeded', effects: ['quote', 'book-timer'], passes: 2 });
  });

  test('does not time out a call that the replay holds back, even if earlier and later timers have the same delay', async () => {
    const ended = await run(async (act, { step, sleep }) => {
      const [due, started, done] = [deferred<void>(), deferred<void>(), new AbortController()];
      const timed = async () => {
        await wait(1_200);
        await wait(1_200);
        due.resolve();
        await step('quote', () => started.promise);
        await act('offer');
      };
      const limited = async () => {
        await step('start', () => due.promise);
        started.resolve();
        const timeout = wait(1_200, 'timeout', { signal: done.signal }).catch(() => {});
        const quoted = step('check', () => quote).then(() => 'checked');
        const reminded = wait(1_200).then(() => act('remind'));
        const [winner] = await Promise.all([Promise.race([quoted, timeout]).finally(() => done.abort()), reminded]);
        return winner;
      };
      const quote = timed();
      await act(`book-${await limited()}`);
      await sleep('nap', '1d');
    });
    expect(ended).toMatchObject({ outcome: 'succeeded', effects: ['offer', 'remind', 'book-checked'], passes: 2 });
  });

  test.each([
    ['fire between consecutive steps', false],
    ['lead to no call', true],
  ])('records no timers that %s', async (_, isForgotten) => {
    const record = jest.spyOn(FiredTimers.prototype, 'record');
    await run(async (act, { step }) => {
      const timer = wait(1);
      await (isForgotten ? step('a', () => timer) : timer);
      await act('b');
    });
    expect(record).not.toHaveBeenCalled();
  });
});

describe('a branch with a timer in front of its recorded calls', () => {
  /** The journal of an attempt that has crashed in the step `log` of a `finally` block. */
  const crashed: readonly JournalEntry[] = [
    toStep('charge', 1),
    { name: OPEN_BLOCK_ENTRY, kind: 'step', state: 'failed', value: { steps: ['log'], submits: 0 }, startedAt: 0 },
  ];
  const chargeAfter = async (delay: Promise<unknown>, act: Act) => {
    await delay;
    try {
      await act('charge');
    } finally {
      await act('log');
    }
  };

  test('reaches its clean-up after a crash', async () => {
    const flow: Flow = (act) => Promise.all([act('ship'), chargeAfter(wait(LONGER_THAN_PAUSE_MS), act)]);
    const { outcome, effects } = await run(flow, { steps: crashed });
    expect({ outcome, effects: effects.sort() }).toEqual({ outcome: 'succeeded', effects: ['log', 'ship'] });
  });

  test('leaves that to the next attempt if its worker drains', async () => {
    const create = jest.spyOn(RetryGuard, 'create');
    const left = new AbortController();
    const drain = async () => {
      if (create.mock.calls.length > 1) return;
      setImmediate(() => create.mock.calls[0]?.[0].handOver());
      await wait(30_000, undefined, { signal: left.signal }).catch(() => deferred().promise);
    };
    const ended = await run((act) => Promise.all([act('ship'), chargeAfter(drain(), act)]), { steps: crashed });
    left.abort();
    expect(ended).toMatchObject({ outcome: 'succeeded', passes: 2 });
  });

  test('reaches its changed() call', async () => {
    let passes = 0;
    const flow: Flow = (_, { changed, sleep }) => {
      passes += 1;
      const delay = passes === 2 ? wait(LONGER_THAN_PAUSE_MS) : Promise.resolve();
      return Promise.all([sleep('nap', '1d'), delay.then(() => changed('pricing'))]);
    };
    expect(await run(flow)).toMatchObject({ outcome: 'succeeded', passes: 2 });
  });
});

describe('changed() in a branch that other outcomes have overtaken', () => {
  test.each([
    ['directly after I/O', []],
    ['after I/O and a recorded step', ['reserve']],
  ])('is false %s if the old branch is recorded', async (_, before) => {
    const flow: Flow = (act, { changed, sleep }) => {
      const io = deferred<void>();
      const charge = async () => {
        await io.promise;
        for (const name of before) await act(name);
        await act((await changed('tax')) ? 'charge-tax' : 'charge');
      };
      const other = async () => {
        await act('x');
        await sleep('y', 0);
        setTimeout(io.resolve, 1);
      };
      return Promise.all([charge(), other()]);
    };
    const steps = [...before, 'charge', 'x'].map((name, index) => toStep(name, index + 1));
    expect(await run(flow, { steps })).toMatchObject({ outcome: 'succeeded', effects: [] });
  });

  test('is true after I/O if the replay has reached every record', async () => {
    const flow: Flow = async (act, { changed, sleep }) => {
      await act('x');
      await sleep('y', 0);
      await wait(1);
      await act((await changed('tax')) ? 'charge-tax' : 'charge');
    };
    expect(await run(flow, { steps: [toStep('x', 1)] })).toMatchObject({ effects: ['charge-tax'] });
  });
});
