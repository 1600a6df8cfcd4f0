import { beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, newTaskId, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runHandler, startReeve } from '../src/testing.ts';

jest.setTimeout(60_000);

type Run = (context: DurableHandlerContext) => Promise<unknown>;

const ran: string[] = [];
let rooms = 0;
let isDown = true;
let isRefused = false;

function note<T extends string>(effect: T): T {
  ran.push(effect);
  return effect;
}

function flaky(effect: string): string {
  if (isDown) throw new Error('down');
  return note(effect);
}

function flakyRoom(): string {
  if (isRefused) throw new Error('refused');
  return 'room';
}

function hold({ signal }: { signal: AbortSignal }): string | Promise<string> {
  if (!isDown || isRefused) return flakyRoom();
  return new Promise((_resolve, reject) => signal.addEventListener('abort', reject));
}

const hotel = handler({ name: 'hotel', run: (_: null) => note(`room ${++rooms}`) });
const cancel = (room: string) => note(`cancel ${room.toLowerCase()}`);
const submitHotel = ({ submit }: DurableHandlerContext) => submit(hotel, null, { childKey: 'hotel', undo: cancel });
const bookHotel = async (context: DurableHandlerContext) => (await submitHotel(context)).result();

const trip: Run = async (context) => {
  await context.step('hold', () => note('hold'), { undo: () => note('release') });
  const room = await bookHotel(context);
  await context.step('mail', () => note(`mail ${room}`));
  await context.step('car', () => note('car'), { undo: () => note('return car') });
  await context.step('flight', () => flaky('flight'));
  return room;
};

beforeEach(() => {
  ran.length = 0;
  rooms = 0;
  isDown = true;
  isRefused = false;
});

describe('runHandler()', () => {
  const children = { hotel: () => note('room 1') };
  const toHandler = (run: Run) => durableHandler({ run: (_: null, context) => run(context) });

  test('undoes a child in reverse order with the steps, and passes no function in its options', async () => {
    const run = await runHandler(toHandler(trip), null, { children });
    expect([run.outcome, run.children.map(({ options }) => options)]).toEqual(['failed', [{ childKey: 'hotel' }]]);
    expect(ran).toEqual(['hold', 'room 1', 'mail room 1', 'car', 'return car', 'cancel room 1', 'release']);
  });

  test('undoes a child at every crash of the crash test', async () => {
    const verify = () => expect(new Set(ran.filter((effect) => /^(cancel )?room/.test(effect))).size).toBe(2);
    const crashTest = { setup: () => void ran.splice(0), verify };
    expect((await runHandler(toHandler(trip), null, { children, crashTest })).outcome).toBe('failed');
  });

  test('does not undo a child that has failed', async () => {
    const run = await runHandler(toHandler(trip), null, { children: { hotel: () => flaky('room') } });
    expect([run.error?.undoFailed, ran]).toEqual([undefined, ['hold', 'release']]);
  });

  test('names a child whose undo has failed', async () => {
    const run: Run = async ({ submit }) => {
      await submit(hotel, null, { childKey: 'hotel', retries: 2, undo: () => flaky(note('try')) });
      throw new Error('no');
    };
    const { error } = await runHandler(toHandler(run), null, { children });
    expect(error).toMatchObject({ undoFailed: true, message: expect.stringMatching(/undo of child "hotel".*down/) });
    expect(ran).toEqual(['room 1', 'try', 'try', 'try']);
  });

  test('names a plain child that the cancellation has interrupted', async () => {
    const run = await runHandler(toHandler(bookHotel), null, {
      children: { hotel: () => new Promise(() => {}) },
      cancelAfter: '1h',
    });
    expect(run.error).toMatchObject({ undoFailed: true, message: expect.stringMatching(/"hotel".*may have had/) });
  });

  test('undoes only the child of the last run after a restart', async () => {
    const loop = durableHandler({
      async run(turn: number, context) {
        await bookHotel(context as DurableHandlerContext);
        return turn === 0 ? context.restart(1) : flaky('end');
      },
    });
    await runHandler(loop, 0, { children: { hotel: () => note(`room ${++rooms}`) } });
    expect(ran).toEqual(['room 1', 'room 2', 'cancel room 2']);
  });

  test.each<[string, object]>([
    ['"id"', { id: newTaskId() }],
    ['"unique"', { unique: 'a' }],
    ['"debounce"', { debounce: { key: 'a', wait: 1 } }],
    ['"shards"', { shards: 2 }],
    ['"eachHost"', { eachHost: true }],
    ['must be a function', { undo: 'cancel' }],
  ])('refuses an undo: %s', async (text, options) => {
    const run: Run = ({ submit }) => submit(hotel, null, { childKey: 'hotel', undo: cancel, ...options });
    const { error } = await runHandler(toHandler(run), null, { children });
    expect([error, ran]).toMatchObject([{ code: 'step_invalid', message: expect.stringContaining(text) }, []]);
  });

  test('refuses an undo in a plain handler', async () => {
    const plain = handler({ run: (_: null, { submit }) => submit(hotel, null, { undo: cancel } as object) });
    const { error } = await runHandler(plain, null, { children });
    expect([error?.message, ran]).toEqual([expect.stringContaining('requires a durable parent'), []]);
  });
});

describe('a manual retry', () => {
  let reeve: Reeve;
  let program: Run;
  let gate = deferred();

  beforeAll(async () => {
    const handlers = {
      hotel,
      parent: durableHandler({ run: (_: null, context) => program(context) }),
      flight: (room: string) => flaky(`flight for ${room}`),
      saga: durableHandler({
        async run(_: null, { step }) {
          await step('charge', () => note('charge'), { undo: () => flaky('refund') });
          return step('ship', () => flaky('ship'));
        },
      }),
      hangs: (_: null, { signal }: { signal: AbortSignal }) =>
        isDown && !isRefused
          ? new Promise((_resolve, reject) => signal.addEventListener('abort', reject))
          : flakyRoom(),
      holds: durableHandler({
        run: (_: unknown, { step }) => step('hold', hold, { timeout: isRefused ? '1m' : 20, undo: () => {} }),
      }),
      holdsForGood: durableHandler({
        run: (_: unknown, { step }) => step('hold', hold, { timeout: isRefused ? '1m' : 20 }),
      }),
      slow: () => gate.promise.then(() => note(`room ${++rooms}`)),
    };
    const cluster = await startReeve({ handlers, queues: ['default', 'cars'], onError: () => {} });
    atTestEnd(cluster.stop);
    reeve = cluster.reeve;
  }, 60_000);

  async function fail(run: Run) {
    program = run;
    const task = await reeve.submit('parent', null);
    expect((await task.finished()).outcome).toBe('failed');
    return task;
  }

  test('submits a new child in each run, and names the later successes', async () => {
    const task = await fail(async (context) => {
      const room = await bookHotel(context);
      await context.step('mail', () => note('mail'));
      return context.step('flight', () => flaky(room));
    });
    const kept = [{ taskId: task.taskId, kind: 'step', name: 'mail', after: 'child hotel' }];
    expect((await task.retry()).kept).toEqual(kept);
    await task.finished();
    isDown = false;
    expect((await task.retry()).kept).toEqual(kept);
    expect(await task.result()).toBe('room 3');
    expect(ran).toEqual(['room 1', 'mail', 'cancel room 1', 'room 2', 'cancel room 2', 'room 3', 'room 3']);
  });

  test('resumes a failed child with the result of the new one', async () => {
    const task = await fail(async (context) => {
      const room = await bookHotel(context);
      return (await context.submit('flight', room, { childKey: 'flight', undo: () => note('refund') })).result();
    });
    isDown = false;
    expect((await task.retry()).kept).toBeUndefined();
    await task.result();
    expect(ran).toEqual(['room 1', 'cancel room 1', 'room 2', 'flight for room 2']);
  });

  test('resumes a failed child that is detached', async () => {
    const task = await fail(async ({ submit }) =>
      (await submit('flight', 'Ada', { childKey: 'flight', detach: true, undo: () => note('refund') })).result(),
    );
    isDown = false;
    await task.retry();
    expect([await task.result(), ran]).toEqual(['flight for Ada', ['flight for Ada']]);
  });

  test('names an interrupted child as work that may be repeated, and not as a clean-up', async () => {
    const task = await fail(async ({ submit }) =>
      (await submit('hangs', null, { childKey: 'hotel', timeout: 20, undo: () => note('cancel') })).result(),
    );
    expect((await task.finished()).error?.undoFailed).toBe(true);
    isDown = false;
    expect(await task.retry()).toMatchObject({ cleanUps: [], notUndone: [{ step: 'child hotel' }] });
    expect([await task.result(), ran]).toEqual(['room', []]);
  });

  test('remembers the interrupted attempt of a child whose retry throws', async () => {
    const task = await fail(async ({ submit }) =>
      (await submit('hangs', null, { childKey: 'hotel', timeout: 20, undo: () => {} })).result(),
    );
    isRefused = true;
    await task.retry();
    expect((await task.finished()).error?.undoFailed).toBe(true);
  });

  test.each<[string, true | undefined]>([
    ['holds', undefined],
    ['holdsForGood', true],
  ])('after a timed-out step of the child %s, and runs that only throw, has undoFailed %s', async (child, flag) => {
    const task = await fail(async ({ submit }) =>
      (await submit(child, null, { childKey: 'car', undo: () => {} })).result(),
    );
    isRefused = true;
    for (const _ of [2, 3]) {
      await task.retry();
      expect((await task.finished()).error?.undoFailed).toBe(flag);
    }
  });

  test('has no doubt about a durable child that it has started over, and that is cancelled in its queue', async () => {
    isRefused = true;
    const task = await fail(async (context) => {
      const room = await bookHotel(context);
      const car = await context.submit('holds', room, { childKey: 'car', queue: 'cars', undo: () => {} });
      if (room === 'room 2' || room === 'room 3') gate.resolve();
      return car.result();
    });
    await reeve.queues.pause('cars');
    for (const _ of [2, 3]) {
      gate = deferred();
      await task.retry();
      await gate.promise;
      await task.cancel();
      const { outcome, error } = await task.finished();
      expect([outcome, error?.undoFailed]).toEqual(['cancelled', undefined]);
    }
    await reeve.queues.resume('cars');
    [isDown, isRefused] = [false, false];
    await task.retry();
    expect(await task.result()).toBe('room');
  });

  test('undoes a child of a clean-up that has failed in one cancelled run and succeeded in the next', async () => {
    program = async (context) => {
      try {
        await context.step('wait', ({ signal }) => {
          gate.resolve();
          return new Promise((_resolve, reject) => signal.addEventListener('abort', reject));
        });
      } catch (error) {
        await (await context.submit('holds', null, { childKey: 'room', undo: () => note('release') })).result();
        throw error;
      }
    };
    [gate, isRefused] = [deferred(), true];
    const task = await reeve.submit('parent', null);
    await gate.promise;
    await task.cancel();
    await task.finished();
    [gate, isDown, isRefused] = [deferred(), false, false];
    await task.retry();
    await gate.promise;
    await task.cancel();
    const { outcome, error } = await task.finished();
    expect([outcome, error?.undoFailed, ran]).toEqual(['cancelled', undefined, ['release']]);
  });

  test('names an undone child by its label in front of a signal that the task has not received', async () => {
    gate = deferred();
    program = async (context) => {
      await bookHotel(context);
      await context.step('flight', () => gate.promise.then(() => flaky('flight')));
    };
    const task = await reeve.submit('parent', null);
    await task.sendSignal('paid');
    gate.resolve();
    await task.finished();
    const { kept, warning } = await task.retry();
    await task.finished();
    expect(kept).toEqual([{ taskId: task.taskId, kind: 'signal', name: 'paid', after: 'child hotel' }]);
    expect(warning).not.toContain('reeve:child');
  });

  test('names the steps of a succeeded task that it starts over, also in the error of that run', async () => {
    isDown = false;
    program = ({ step }) => step('charge', () => flaky('charge'), { undo: () => {} });
    const task = await reeve.submit('parent', null);
    await task.result();
    isDown = true;
    expect((await task.retry({ from: 'charge' })).notUndone).toEqual([{ taskId: task.taskId, step: 'charge' }]);
    expect((await task.finished()).error).toMatchObject({
      undoFailed: true,
      message: expect.stringContaining('not undone: step "charge"'),
    });
  });

  const FAILED_UNDO = { undoFailed: true, message: expect.stringMatching(/undo (of|in) child "pay"/) };

  test.each<[string, Run]>([
    [
      'is to undo',
      async ({ submit }) => {
        await submit('saga', null, { childKey: 'pay', undo: () => {} });
        throw new Error('no');
      },
    ],
    ['fails with', async ({ submit }) => (await submit('saga', null, { childKey: 'pay' })).result()],
    [
      'awaits behind another failure',
      async ({ submit, all }) =>
        all([submit('flight', 'Ada', { childKey: 'flight' }), submit('saga', null, { childKey: 'pay' })]),
    ],
  ])('forgets the failed undo in a child that the parent %s, once that child has succeeded', async (_, run) => {
    const task = await fail(async (context) => {
      await run(context);
      throw new Error('no');
    });
    expect((await task.finished()).error).toMatchObject(FAILED_UNDO);
    isDown = false;
    await task.retry();
    const { outcome, error } = await task.finished();
    expect([outcome, error?.undoFailed, ran.includes('ship')]).toEqual(['failed', undefined, true]);
  });

  test('keeps the failed undo in a child whose failure it keeps', async () => {
    const task = await fail(async ({ submit, step }) => {
      await (await submit('saga', null, { childKey: 'pay' })).result().catch(() => step('bank', () => {}));
      await step('flight', () => flaky('flight'));
    });
    await task.retry();
    expect([(await task.finished()).error, ran]).toMatchObject([FAILED_UNDO, ['charge']]);
  });

  test('finds the failed undo of an awaited child in the error of a cancelled parent', async () => {
    gate = deferred();
    program = async ({ submit, waitForSignal }) => {
      await (await submit('saga', null, { childKey: 'pay' })).finished();
      gate.resolve();
      await waitForSignal('never');
    };
    const task = await reeve.submit('parent', null);
    await gate.promise;
    await task.cancel();
    expect(await task.finished()).toMatchObject({ outcome: 'cancelled', error: FAILED_UNDO });
  });

  test('follows a run that has waited for its unfinished child', async () => {
    gate = deferred();
    const task = await fail(async ({ submit, step }) => {
      const child = await submit('slow', null, { childKey: 'hotel', undo: (room) => cancel(room as string) });
      await step('car', () => {}, { undo: () => gate.resolve() });
      await step('flight', () => flaky('flight'));
      return child.result();
    });
    expect(ran).toEqual(['room 1', 'cancel room 1']);
    isDown = false;
    await task.retry();
    expect(await task.result()).toBe('room 2');
  });

  test('starts a timer again that has raced with the undone child', async () => {
    const task = await fail(async (context) => {
      await Promise.race([bookHotel(context), context.sleep('patience', '1h')]);
      return context.step('flight', () => flaky('flight'));
    });
    const findWakeAt = async () => (await task.steps()).entries.find(({ name }) => name === 'patience')?.wakeAt ?? 0;
    const first = await findWakeAt();
    await task.retry();
    await task.finished();
    expect(await findWakeAt()).toBeGreaterThan(first);
  });

  test('keeps the idempotency key of a clean-up if only an undone child has run since', async () => {
    const keys: string[] = [];
    const task = await fail(async (context) => {
      await context.step('charge', () => {});
      try {
        await bookHotel(context);
        await context.step('flight', () => flaky('flight'));
      } catch (error) {
        await context.step('refund', ({ idempotencyKey }) => keys.push(idempotencyKey));
        throw error;
      }
    });
    await task.retry();
    await task.finished();
    expect([rooms, keys]).toEqual([2, [keys[0], keys[0]]]);
  });

  test('can begin at the child, whose undo then has a new idempotency key', async () => {
    const keys = new Set<string>();
    const task = await fail(async ({ submit, step }) => {
      const undo = (room: string, { idempotencyKey }: { idempotencyKey: string }) =>
        keys.add(idempotencyKey) && cancel(room);
      await (await submit(hotel, null, { childKey: 'hotel', undo })).result();
      await step('mail', () => note('mail'));
      await step('flight', () => flaky('flight'));
    });
    await task.retry({ from: 'child hotel' });
    await task.finished();
    expect([keys.size, ran]).toEqual([2, ['room 1', 'mail', 'cancel room 1', 'room 2', 'mail', 'cancel room 2']]);
  });
});
