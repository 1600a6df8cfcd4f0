import { beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, newTaskId, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runHandler, startReeve } from '../../src/testing.ts';

jest.setTimeout(60_000);

type Run = (context: DurableHandlerContext) => Promise<unknown>;

const ran: string[] = [];
let rooms = 0;
let isDown = true;

function note<T extends string>(effect: T): T {
  ran.push(effect);
  return effect;
}

function flaky(effect: string): string {
  if (isDown) throw new Error('down');
  return note(effect);
}

const hotel = handler({ name: 'hotel', run: (_: null) => note(`room ${++rooms}`) });
const cancel = (room: string | undefined) => note(`cancel ${room}`);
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

  test('undoes a child that has failed, without a result', async () => {
    const run = await runHandler(toHandler(trip), null, { children: { hotel: () => flaky('room') } });
    expect([run.error?.undoFailed, ran]).toEqual([undefined, ['hold', 'cancel undefined', 'release']]);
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

  test('undoes a plain child that the cancellation has interrupted', async () => {
    const run = await runHandler(toHandler(bookHotel), null, {
      children: { hotel: () => new Promise(() => {}) },
      cancelAfter: '1h',
    });
    expect([run.error?.undoFailed, ran]).toEqual([undefined, ['cancel undefined']]);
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
      slow: () => gate.promise.then(() => note(`room ${++rooms}`)),
    };
    const cluster = await startReeve({ handlers, onError: () => {} });
    atTestEnd(cluster.stop);
    reeve = cluster.reeve;
  }, 60_000);

  async function fail(run: Run) {
    program = run;
    const task = await reeve.submit('parent', null);
    expect((await task.finished()).outcome).toBe('failed');
    return task;
  }

  test('submits a new child in each run, and keeps a later success on request', async () => {
    const task = await fail(async (context) => {
      const room = await bookHotel(context);
      await context.step('mail', () => note('mail'));
      return context.step('flight', () => flaky(room));
    });
    await expect(task.retry()).rejects.toMatchObject({ code: 'retry_refused' });
    await task.retry({ keep: true });
    await task.finished();
    isDown = false;
    await task.retry({ keep: true });
    expect(await task.result()).toBe('room 3');
    expect(ran).toEqual(['room 1', 'mail', 'cancel room 1', 'room 2', 'cancel room 2', 'room 3', 'room 3']);
  });

  test('resumes a failed child with the result of the new one', async () => {
    const task = await fail(async (context) => {
      const room = await bookHotel(context);
      return (await context.submit('flight', room, { childKey: 'flight' })).result();
    });
    isDown = false;
    await task.retry();
    await task.result();
    expect(ran).toEqual(['room 1', 'cancel room 1', 'room 2', 'flight for room 2']);
  });

  test('replaces a detached child whose failure was undone', async () => {
    const task = await fail(async ({ submit }) =>
      (await submit('flight', 'Ada', { childKey: 'flight', detach: true, undo: () => note('refund') })).result(),
    );
    isDown = false;
    await task.retry();
    expect([await task.result(), ran]).toEqual(['flight for Ada', ['refund', 'flight for Ada']]);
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

  test('starts no fallback for a child whose undo has failed', async () => {
    const task = await fail(async ({ submit, step }) => {
      await (await submit('saga', null, { childKey: 'pay' })).result().catch(() => step('bank', () => note('bank')));
    });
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

  test('can begin at the child, whose undo then has a new idempotency key', async () => {
    const keys = new Set<string>();
    const task = await fail(async ({ submit, step }) => {
      const undo = (room: string | undefined, { idempotencyKey }: { idempotencyKey: string }) =>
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
