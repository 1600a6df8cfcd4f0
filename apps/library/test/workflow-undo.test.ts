import { randomUUID } from 'node:crypto';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler, type Reeve, type WorkflowDefinition } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/changing';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const act = (name: string, value?: unknown) => ({ handler: 'act', payload: { name, value } });
const undo = (name: string, undoes: string) => ({ undoes, task: act(name, { $from: undoes }) });
const nest = (workflow: WorkflowDefinition) => ({ task: { handler: 'workflow:inner', payload: { workflow } } });

const order = {
  reserve: { task: act('reserve') },
  mail: { after: 'reserve', task: act('mail') },
  charge: { after: 'mail', task: act('charge') },
  ship: { after: 'charge', task: act('ship') },
  label: { after: 'ship', task: act('label') },
  release: undo('release', 'reserve'),
  refund: undo('refund', 'charge'),
  recall: undo('recall', 'ship'),
  shred: undo('shred', 'label'),
};

const ran: string[] = [];
const broken = new Set<string>();
const calls = new Map<string, number>();
let hanging = deferred<undefined>();
let reeve: Reeve;

/** Records `name(value)` and returns the name with the number of its call. It fails while either is in `broken`. */
function perform({ name, value }: { readonly name: string; readonly value?: unknown }): string {
  const call = value === undefined ? name : `${name}(${value})`;
  ran.push(call);
  calls.set(name, (calls.get(name) ?? 0) + 1);
  if (broken.has(name) || broken.has(call)) throw new TypeError('broken');
  return `${name}${calls.get(name)}`;
}

beforeAll(async () => {
  const handlers = {
    act: perform,
    echo: (value: unknown) => void ran.push(`echo(${value})`),
    list: () => ['a', 'b'].map((item) => item + perform({ name: 'list' }).at(-1)),
    hang: handler({
      run: (_: unknown, { signal }) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason));
          hanging.resolve(undefined);
        }),
    }),
    stages: durableHandler({
      run: async (value: unknown, { step }) => {
        for (const name of ['first', 'second']) await step(name, () => perform({ name, value }));
      },
    }),
    book: durableHandler({
      run: async (_: unknown, { step }) => {
        try {
          for (const name of ['hold', 'pay']) await step(name, () => perform({ name }));
        } catch (error) {
          await step('free', () => perform({ name: 'free' }));
          throw error;
        }
      },
    }),
    saga: durableHandler({
      run: async (_: unknown, { step }) => {
        await step('charge', () => perform({ name: 'charge' }), { undo: () => void perform({ name: 'refund' }) });
        await step('ship', () => perform({ name: 'ship' }));
      },
    }),
    stuck: durableHandler({
      run: async (_: unknown, { step, waitForSignal }) => {
        await step('charge', () => perform({ name: 'charge' }), { undo: () => void perform({ name: 'refund' }) });
        hanging.resolve(undefined);
        if (broken.has('stuck')) await waitForSignal('never');
      },
    }),
    payer: durableHandler({
      run: async (_: unknown, { step, submit }) => {
        await step('seat', () => perform({ name: 'seat' }), { undo: () => {} });
        await (await submit('saga', null, { childKey: 'pay' })).result();
      },
    }),
    covers: durableHandler({
      run: async (task: { readonly handler: string; readonly payload: unknown }, { submit }) =>
        (await submit(task.handler, task.payload, { childKey: 'pay', undo: () => {} })).result(),
    }),
    looks: durableHandler({
      run: async (_: unknown, { step }) => {
        await step('lookup', () => perform({ name: 'lookup' }), { undo: () => {} });
        await step('card', () => perform({ name: 'card' }));
      },
    }),
    careful: durableHandler({
      run: async (_: unknown, { submit }) =>
        (await (await submit('stuck', null, { childKey: 'pay' })).finished()).error?.undoFailed,
    }),
    trip: durableHandler({
      run: async (_: unknown, { submit }) => (await submit('book', null, { childKey: 'book' })).result(),
    }),
  };
  const started = await startReeve({ handlers, onError: () => {} });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

async function start(workflow: WorkflowDefinition, ...failing: readonly string[]) {
  for (const collection of [broken, calls]) collection.clear();
  for (const name of failing) broken.add(name);
  ran.length = 0;
  hanging = deferred();
  const tags = { test: randomUUID() };
  const run = await reeve.workflows.submit('order', workflow, undefined, { tags });
  /** Returns the outcome of the run and its calls. */
  const finish = async () => [(await run.finished()).outcome, ...ran.splice(0)];
  const retry = async (options = {}, ...next: readonly string[]) => {
    broken.clear();
    for (const name of next) broken.add(name);
    await reeve.workflows.retry(run.taskId, options);
    return finish();
  };
  const states = async () => {
    const { steps } = await reeve.workflows.get(run.taskId);
    return Object.fromEntries(steps.map(({ name, state, undone }) => [name, undone ? `${state}, undone` : state]));
  };
  return { tags, run, finish, retry, states, hanging: hanging.promise };
}

describe.each([
  ['a workflow', { steps: order }],
  ['a nested workflow', { steps: { inner: nest({ steps: order }) } }],
])('%s with undo steps', (_, workflow) => {
  const undone = (run: number) => ['recall(null)', `refund(charge${run})`, `release(reserve${run})`];

  test('undoes the steps that began after every failure, and its retry repeats only those', async () => {
    const { finish, retry } = await start(workflow, 'ship');
    expect(await finish()).toEqual(['failed', 'reserve', 'mail', 'charge', 'ship', ...undone(1)]);
    expect(await retry({}, 'ship')).toEqual(['failed', 'reserve', 'charge', 'ship', ...undone(2)]);
    expect(await retry({}, 'reserve')).toEqual(['failed', 'reserve', 'release(null)']);
    expect(await retry()).toEqual(['succeeded', 'reserve', 'charge', 'ship', 'label']);
  });

  test('continues after a failed undo, and completes that before it runs any step', async () => {
    const { finish, retry } = await start(workflow, 'ship', 'refund');
    expect((await finish()).slice(-3)).toEqual(undone(1));
    expect(await retry({}, 'refund')).toEqual(['failed', 'refund(charge1)']);
    expect(await retry()).toEqual(['succeeded', 'refund(charge1)', 'reserve', 'charge', 'ship', 'label']);
  });
});

test('workflows.get() and the error show what was undone', async () => {
  const { run, finish, retry, states } = await start({ steps: order }, 'ship', 'release');
  await finish();
  expect((await run.finished()).error?.message).toMatch(/^step ship.*undo step release.*broken/);
  expect(await states()).toMatchObject({
    ...{ reserve: 'succeeded', charge: 'succeeded, undone', ship: 'failed, undone' },
    ...{ release: 'failed', refund: 'succeeded', shred: 'skipped' },
  });
  await retry();
  expect(await states()).toMatchObject({ charge: 'succeeded', release: 'skipped', refund: 'skipped' });
});

test('the error names each undo step that failed', async () => {
  const { run } = await start({ steps: order }, 'ship', 'recall', 'refund', 'release');
  expect((await run.finished()).error?.message).toMatch(/undo step recall.*broken.*undo steps refund, release failed/);
});

test('the error names each item whose undo failed', async () => {
  const steps = {
    pick: { each: ['a', 'b', 'c'], task: act('pick') },
    ship: { after: 'pick', task: act('ship') },
    unpick: { undoes: 'pick', task: act('unpick') },
  };
  const { run } = await start({ steps }, 'ship', 'unpick');
  const { error } = await run.finished();
  expect(error?.message.match(/unpick\[\d]/g)?.sort()).toEqual(['unpick[0]', 'unpick[1]', 'unpick[2]']);
});

test('a cancellation undoes the interrupted step, unless it is forced', async () => {
  const steps = { reserve: order.reserve, charge: { after: 'reserve', task: { handler: 'hang' } } };
  const undoSteps = { release: { undoes: 'reserve', task: { handler: 'echo' } }, refund: order.refund };
  const plain = await start({ steps: { ...steps, ...undoSteps } });
  await plain.hanging;
  await plain.run.cancel();
  expect(await plain.finish()).toEqual(['cancelled', 'reserve', 'refund(null)', 'echo(reserve1)']);

  const failing = { after: 'reserve', task: act('check') };
  const forced = await start({ steps: { ...steps, ...undoSteps, failing }, onFailure: 'continue' }, 'check');
  await forced.hanging;
  await forced.run.cancel({ force: true });
  expect(await forced.finish()).not.toContain('echo(reserve1)');
  expect(await forced.states()).toMatchObject({ reserve: 'succeeded', release: 'skipped' });
});

test('--from and --fresh start over, and --from rejects an undo step', async () => {
  const { finish, retry } = await start({ steps: order }, 'ship', 'refund');
  await finish();
  await expect(retry({ from: 'refund' })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect((await retry({ from: 'charge' }, 'ship')).slice(0, 4)).toEqual(['failed', 'reserve', 'charge', 'ship']);
  expect(await retry({ fresh: true })).toEqual(['succeeded', 'reserve', 'mail', 'charge', 'ship', 'label']);
});

describe('a retry that starts succeeded steps over', () => {
  const corrected = { steps: { ...order, ship: { after: 'charge', task: act('ship', 'fast') } } };

  test.each([
    ['from', { from: 'ship' }, 'steps ship, label'],
    ['a corrected definition', { workflow: corrected }, 'steps ship, label'],
    ['fresh', { fresh: true }, 'steps ship, label'],
  ])('with %s names them, and so does each failure until they have succeeded again', async (_, options, names) => {
    const { run, finish, retry } = await start({ steps: order });
    await finish();
    broken.add('ship');
    const { warning } = await reeve.workflows.retry(run.taskId, options);
    expect(warning).toContain('fresh' in options ? 'of steps reserve, charge, ship, label,' : `of ${names},`);
    const named = (steps: string) => ({ undoFailed: true, message: expect.stringContaining(`not undone: ${steps})`) });
    expect((await run.finished()).error).toMatchObject(named(names));
    const { steps } = await reeve.workflows.get(run.taskId);
    const noted = steps.filter(({ message }) => message?.includes('not undone'));
    expect(noted.map(({ name }) => name)).toEqual(['ship', 'label']);
    await retry({ fresh: true }, 'label');
    expect((await run.finished()).error).toMatchObject(named('step label'));
    expect((await retry())[0]).toBe('succeeded');
  });

  test('names those after a step that was retried by its id', async () => {
    const { run, finish } = await start({ steps: order });
    await finish();
    const { steps } = await reeve.workflows.get(run.taskId);
    const ship = reeve.task(steps.find(({ name }) => name === 'ship')?.taskId ?? '');
    await ship.retry();
    await ship.finished();
    expect((await run.retry()).warning).toContain('of step label,');
    await finish();
  });

  test('names none that were undone', async () => {
    const { run, finish } = await start({ steps: order }, 'ship');
    await finish();
    expect((await reeve.workflows.retry(run.taskId, { from: 'reserve' })).warning).toBeUndefined();
    expect((await run.finished()).error?.undoFailed).toBeUndefined();
  });
});

describe('a failed undo inside a step', () => {
  const { reserve, release, ship } = order;
  const pay = { task: { handler: 'saga' } };
  const nested = nest({ steps: { charge: { task: act('charge') }, refund: order.refund, ship } });
  const afterReserve = { reserve, release, pay: { ...pay, after: 'reserve' } };
  const blocked = { undoFailed: true, message: expect.stringContaining('--from pay') };

  async function fail(steps: WorkflowDefinition['steps']) {
    const started = await start({ version: 3, steps }, 'ship', 'refund');
    await started.finish();
    return { ...started, readError: async () => (await started.run.finished()).error };
  }

  test.each([
    ['a durable step', pay],
    ['a nested workflow', nested],
  ])('refuses a definition that changes or drops %s', async (_, step) => {
    const { retry } = await fail({ pay: step });
    const workflow = { version: 3, steps: { pay: { task: { ...step.task, timeout: '1h' } } } };
    await expect(retry({ workflow })).rejects.toMatchObject({ code: 'invalid_argument', message: blocked.message });
    await expect(retry({ workflow: { version: 3, steps: { reserve } } })).rejects.toThrow('--fresh');
    expect(await retry({ workflow, from: 'pay' })).toEqual(['succeeded', 'charge', 'ship']);
  });

  test('is named by a run that fails before the step, until the step has resumed', async () => {
    const { retry, readError } = await fail(afterReserve);
    await retry({}, 'reserve');
    expect(await readError()).toMatchObject({ undoFailed: true, message: expect.stringContaining('in step pay') });
    expect(await retry({}, 'ship')).toEqual(['failed', 'reserve', 'ship', 'refund', 'release(reserve3)']);
    expect((await readError())?.undoFailed).toBeUndefined();
  });

  test('keeps a fallback above it from running', async () => {
    const { retry } = await fail({
      card: nest({ steps: afterReserve }),
      bank: { fallbackFor: 'card', task: act('bank') },
    });
    expect(await retry({}, 'reserve')).toEqual(['failed', 'reserve', 'release(null)']);
  });

  const task = { ...pay.task, payload: { $from: 'reserve' } };
  const when = { value: { $from: 'reserve' }, equals: 'reserve1' };
  test.each([
    ['another payload', { reserve, release, pay: { task } }, ['reserve', 'release(reserve2)']],
    ['its own undo step', { pay, back: undo('back', 'pay') }, []],
    ['another branch', { reserve, release, pay: { ...pay, when } }, ['reserve', 'release(reserve2)']],
  ])('is not abandoned for %s', async (_, steps, calls) => {
    const { tags, retry, readError } = await fail(steps);
    expect(await reeve.tasks.retry({ tags }, { dryRun: true })).toMatchObject({ tasks: 0 });
    expect(await retry()).toEqual(['failed', ...calls]);
    expect(await readError()).toMatchObject(blocked);
    expect((await retry({ from: 'pay' }))[0]).toBe('succeeded');
  });

  test('is not given up by --from with an earlier step', async () => {
    const { retry, readError } = await fail({ reserve, pay: afterReserve.pay });
    expect(await retry({ from: 'reserve' })).toEqual(['failed', 'reserve']);
    expect(await readError()).toMatchObject(blocked);
    expect(await retry({ from: 'pay' })).toEqual(['succeeded', 'charge', 'ship']);
  });
});

describe('an undo that a forced cancellation has skipped', () => {
  const charge = { task: act('charge') };
  const hangs = { charge, refund: order.refund, wait: { after: 'charge', task: { handler: 'hang' } } };
  const bank = { fallbackFor: 'card', task: act('bank') };
  const findCard = async ({ taskId }: { readonly taskId: string }) =>
    reeve.task((await reeve.workflows.get(taskId)).steps.find(({ name }) => name === 'card')?.taskId ?? '');

  test.each([
    ['a durable step', { task: { handler: 'stuck' } }],
    ['a nested workflow', nest({ steps: hangs })],
  ])('in %s stops the fallback, and is passed only on request', async (_, card) => {
    const { run, tags, finish, retry, hanging } = await start({ version: 3, steps: { card, bank } }, 'stuck');
    await hanging;
    const step = await findCard(run);
    await step.cancel({ force: true });
    expect(await finish()).toEqual(['failed', 'charge']);
    expect((await run.finished()).error).toMatchObject({ undoFailed: true });
    const workflow = { version: 3, steps: { card: charge } };
    await expect(retry({ workflow })).rejects.toMatchObject({ code: 'invalid_argument' });
    const count = async (options: object) => (await reeve.tasks.retry({ tags }, { ...options, dryRun: true })).tasks;
    expect([await count({ fresh: true }), await count({ fresh: true, includeCleanedUp: true })]).toEqual([0, 1]);
    const { notUndone } = await reeve.workflows.retry(run.taskId, { workflow, from: 'card' });
    expect([notUndone, await finish()]).toEqual([[{ taskId: step.taskId, step: 'charge' }], ['succeeded', 'charge']]);
  });

  test('is visible to a durable parent', async () => {
    const { run, hanging } = await start({ steps: { card: { task: { handler: 'careful' } } } }, 'stuck');
    await hanging;
    const card = await findCard(run);
    const { tags } = (await card.describe()).spec;
    await reeve.tasks.cancel({ handler: 'stuck', tags }, { force: true });
    expect(await card.result()).toBe(true);
    await run.finished();
  });

  test.each([
    ['itself', { task: { handler: 'hang' } }],
    ['in a nested workflow', nest({ steps: { pay: { task: { handler: 'hang' } } } })],
  ])('is named by the retry that gives the interrupted step a new task: %s', async (_, charge) => {
    const { run, tags, hanging } = await start({ steps: { charge, refund: order.refund } });
    await hanging;
    await run.cancel({ force: true });
    await run.finished();
    const filter = { tags, handler: 'workflow:order', state: ['cancelled'] } as const;
    expect(await reeve.tasks.retry(filter, { dryRun: true })).toMatchObject({ tasks: 0, leftOut: { cleanedUp: 1 } });
    expect((await run.retry()).notUndone).toEqual([{ taskId: run.taskId, step: 'charge' }]);
    await run.cancel({ force: true });
    await run.finished();
  });
});

test.each([
  ['fresh', { fresh: true }],
  ['from an earlier step', { from: 'seat' }],
])('the retry of a durable task names the failed undo in a child that it starts over: %s', async (_, options) => {
  broken.add('ship').add('refund');
  const task = await reeve.submit('payer', null);
  await task.finished();
  const { notUndone, cleanUps, warning } = await task.retry(options);
  expect([notUndone, cleanUps]).toMatchObject([[{ step: 'charge' }], []]);
  expect(warning).toContain('reverse it yourself');
  await task.finished();
});

test('a durable task that fails before it reaches its child again still reports the failed undo there', async () => {
  const { run, finish, retry } = await start({ steps: { pay: { task: { handler: 'payer' } } } }, 'ship', 'refund');
  await finish();
  expect(await retry({}, 'seat')).toEqual(['failed', 'seat']);
  const [pay] = (await reeve.workflows.get(run.taskId)).steps;
  expect((await reeve.task(pay?.taskId ?? '').finished()).error?.undoFailed).toBe(true);
});

describe('a failed child with an `undo`', () => {
  const charge = { task: { handler: 'hang', timeoutMs: 50 } };
  const named = [{ step: 'child pay' }];

  test.each([
    ['an interrupted step', { charge }, true, [1, 1]],
    ['one in a grandchild', { inner: nest({ steps: { charge } }) }, true, [1, 1]],
    ['one that it has undone', { charge, refund: order.refund }, undefined, [0, 0]],
    ['a succeeded step', { reserve: order.reserve, mail: order.mail }, undefined, [0, 1]],
  ])('that has left %s', async (_, steps, undoFailed, leftOut) => {
    broken.add('mail');
    const tags = { test: randomUUID() };
    const task = await reeve.submit('covers', nest({ steps }).task, { tags });
    expect((await task.finished()).error?.undoFailed).toBe(undoFailed);
    const count = async (fresh: boolean) =>
      1 - (await reeve.tasks.retry({ tags, handler: 'covers' }, { fresh, dryRun: true })).tasks;
    expect([await count(false), await count(true)]).toEqual(leftOut);
    expect((await task.retry()).notUndone ?? []).toMatchObject(undoFailed ? named : []);
    await task.finished();
  });
});

test('a fresh retry of a durable task remembers the work in place until its step has succeeded again', async () => {
  broken.clear();
  broken.add('ship').add('refund');
  const task = await reeve.submit('saga', null, { queue: 'default' });
  await task.finished();
  const retry = async (fresh: boolean) => [(await task.retry({ fresh })).notUndone, (await task.finished()).error];
  const reported = [[{ step: 'charge' }], { undoFailed: true }];
  broken.add('charge');
  for (const fresh of [true, true, false]) expect(await retry(fresh)).toMatchObject(reported);
  await reeve.queues.pause('default');
  await task.retry({ fresh: true });
  await task.cancel({ force: true });
  await task.finished();
  await reeve.queues.resume('default');
  const filter = { handler: 'saga', since: (await task.describe()).spec.submittedAt };
  expect(await reeve.tasks.retry({ ...filter, state: ['cancelled'] })).toMatchObject({
    done: 0,
    leftOut: { cleanedUp: 1 },
  });
  for (const name of ['charge', 'refund']) broken.delete(name);
  expect((await retry(false))[0]).toMatchObject([{ step: 'charge' }]);
  expect(await retry(false)).toEqual([undefined, expect.not.objectContaining({ undoFailed: true })]);
});

test.each([
  ['its own step', { steps: order }, 'charge'],
  ['a nested step', { steps: { inner: nest({ steps: order }) } }, 'inner'],
])('a fresh retry of a workflow remembers the failed undo of %s', async (_, workflow, step) => {
  const { run, finish, retry } = await start(workflow, 'ship', 'refund');
  await finish();
  await retry({ fresh: true }, 'reserve');
  expect((await run.retry()).notUndone).toEqual([{ taskId: run.taskId, step }]);
  await finish();
});

test('the error of a lost task names the work that was not undone', async () => {
  const { run, hanging } = await start({ steps: { charge: { task: { handler: 'hang' } }, refund: order.refund } });
  await hanging;
  await run.cancel({ force: true });
  const status = { ...(await run.finished()), outcome: 'lost', error: { code: 'worker_lost', message: 'lost' } };
  const { connection, layout } = getSession(reeve);
  const data = Buffer.from(JSON.stringify({ v: 1, ...status }));
  await connection.run((client) => client.multi([{ op: 'setData', path: layout.status(run.taskId), data }]), {});
  const error = { message: 'lost; the work of step charge was not undone', undoFailed: true };
  expect((await run.describe()).status?.error).toMatchObject(error);
  expect((await reeve.task(run.taskId).finished()).error).toMatchObject(error);
});

test('a durable step falls back if its succeeded step has an undo that does nothing', async () => {
  const steps = { card: { task: { handler: 'looks' } }, refund: undo('refund', 'card') };
  const { finish } = await start(
    { version: 3, steps: { ...steps, bank: { fallbackFor: 'card', task: act('bank') } } },
    'card',
  );
  expect(await finish()).toEqual(['succeeded', 'lookup', 'card', 'bank']);
});

describe('a step that has timed out', () => {
  const charge = { task: { handler: 'hang', timeoutMs: 50 } };
  const bank = { fallbackFor: 'charge', task: act('bank') };
  const guarded = { ...order.refund, when: { value: { $from: 'charge' }, exists: true } };

  test('gets no new task after the condition of its undo step was not met, unless `from` names it', async () => {
    const { run, finish, retry } = await start({ steps: { charge, refund: guarded } });
    const readCharge = async () => (await reeve.workflows.get(run.taskId)).steps[0]?.taskId;
    await finish();
    expect((await run.finished()).error?.undoFailed).toBe(true);
    const first = await readCharge();
    await retry();
    expect((await run.finished()).error).toMatchObject({ message: expect.stringContaining('--from charge') });
    expect(await reeve.tasks.count({ parent: run.taskId })).toBe(1);
    expect((await reeve.workflows.retry(run.taskId, { from: 'charge' })).notUndone).toMatchObject([{ step: 'charge' }]);
    await finish();
    expect(await readCharge()).not.toBe(first);
  });

  test.each([
    ['by itself', charge],
    ['in a nested workflow', nest({ steps: { charge } })],
  ])('%s stops retries until a corrected undo step has run', async (_, step) => {
    const { run, finish, retry } = await start({ steps: { charge: step, refund: guarded } });
    await finish();
    await retry();
    expect((await run.finished()).error?.message).toContain('--from charge');
    const workflow = { steps: { charge: step, refund: order.refund } };
    expect(await retry({ workflow })).toEqual(['failed', 'refund(null)']);
    const { error } = await run.finished();
    expect(error?.message).toContain('this run has undone it');
    expect(JSON.stringify(error)).not.toMatch(/still in place|undoFailed/);
  });

  test('differs from a nested workflow whose steps have succeeded or thrown, which resumes', async () => {
    const inner = nest({ steps: { reserve: order.reserve, mail: order.mail } });
    const { finish, retry } = await start({ steps: { charge: inner, refund: guarded } }, 'mail');
    await finish();
    expect(await retry()).toEqual(['succeeded', 'mail']);
  });

  test.each([
    ['a fallback', { charge, bank }],
    ['allowFailure', { charge: { ...charge, allowFailure: true } }],
    ['failuresMax', { charge: { ...charge, each: [1], failuresMax: 1 } }],
    ['a fallback for its workflow', { charge: nest({ steps: { charge } }), bank }],
  ])('is undone in spite of %s', async (_, steps) => {
    const { finish } = await start({ version: 3, steps: { ...steps, refund: order.refund } });
    expect(await finish()).toEqual(['failed', 'refund(null)']);
  });

  test.each([
    ['a handler', act('first')],
    ['a durable handler', { handler: 'stages' }],
  ])('differs from %s that has only thrown', async (_, task) => {
    const replaced = await start({ version: 3, steps: { charge: { task }, bank, refund: order.refund } }, 'first');
    expect((await replaced.finish()).at(0)).toBe('succeeded');
    const { run, finish, retry } = await start({ steps: { charge: { task }, refund: guarded } }, 'first');
    await finish();
    expect((await run.finished()).error?.undoFailed).toBeUndefined();
    expect((await retry())[0]).toBe('succeeded');
  });
});

test('a fresh retry names an undone step whose task is deleted', async () => {
  const { run, tags, finish } = await start({ steps: order }, 'ship');
  await finish();
  await reeve.tasks.delete({ tags: { ...tags, step: 'ship' } });
  expect((await run.retry({ fresh: true })).notUndone).toEqual([{ taskId: run.taskId, step: 'ship' }]);
  await finish();
});

test('a retry does not say that a step runs again whose fallback was retried by its id', async () => {
  const steps = { card: { task: act('card') }, bank: { fallbackFor: 'card', task: act('bank') } };
  const { run, finish } = await start({ version: 3, steps }, 'card', 'bank');
  await finish();
  broken.clear();
  const bank = reeve.task((await reeve.workflows.get(run.taskId)).steps[1]?.taskId ?? '');
  await bank.retry();
  await bank.finished();
  expect((await run.retry()).warning).toBeUndefined();
  expect(await finish()).toEqual(['succeeded', 'bank']);
});

describe('a failed undo step', () => {
  const steps = { charge: { task: act('charge') }, ship: order.ship, refund: order.refund };
  const correct = (when: object) => ({ workflow: { steps: { ...steps, refund: { ...order.refund, when } } } });

  test('is called off by a corrected condition only if its step has no result', async () => {
    const failed = await start({ steps }, 'charge', 'refund');
    expect(await failed.finish()).toEqual(['failed', 'charge', 'refund(null)']);
    const exists = { value: { $from: 'charge' }, exists: true };
    expect(await failed.retry(correct(exists), 'refund')).toEqual(['succeeded', 'charge', 'ship']);
    const paid = await start({ steps }, 'ship', 'refund');
    await paid.finish();
    expect(await paid.retry(correct({ ...exists, exists: false }), 'refund')).toEqual(['failed', 'refund(charge1)']);
  });

  test.each([
    ['the task that it undoes', 'charge', [['succeeded', 'refund(null)', 'charge', 'ship']]],
    [
      'its own task',
      'refund',
      [
        ['failed', 'refund(null)'],
        ['succeeded', 'charge', 'ship'],
      ],
    ],
  ])('is completed after the deletion of %s', async (_, step, runs) => {
    const { tags, finish, retry } = await start({ steps }, 'charge', 'refund');
    await finish();
    expect(await reeve.tasks.delete({ tags: { ...tags, step } })).toMatchObject({ done: 1 });
    for (const expected of runs) expect(await retry()).toEqual(expected);
  });
});

test('a corrected definition cannot lose an undo that has run', async () => {
  const { charge, ship, refund } = { ...order, charge: { task: act('charge') } };
  const { finish, retry } = await start({ steps: { charge, ship, refund } }, 'ship');
  await finish();
  const workflow = { steps: { charge, ship, payBack: refund } };
  await expect(retry({ workflow })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect(await retry({ workflow, from: 'charge' })).toEqual(['succeeded', 'charge', 'ship']);
});

test('each item that began is undone with its own result, and the retry may have another list', async () => {
  const steps = {
    list: { task: { handler: 'list' } },
    book: { each: { $from: 'list' }, parallel: 1, failuresMax: 2, task: act('book', { $from: 'item' }) },
    pay: { after: 'book', task: act('pay') },
    unlist: { undoes: 'list', task: act('unlist') },
    unbook: { undoes: 'book', task: act('unbook', [{ $from: 'item' }, { $from: 'book' }]) },
  };
  const { finish, retry } = await start({ steps }, 'book(b2)', 'pay');
  expect((await finish()).slice(3)).toEqual([
    'book(a1)',
    'book(b2)',
    'pay',
    'unbook(b2,)',
    'unbook(a1,book1)',
    'unlist',
  ]);
  expect(await retry()).toEqual(['succeeded', 'list', 'list', 'book(a3)', 'book(b4)', 'pay']);
});

test('a retry that completes the undo of the last item may have another list', async () => {
  const steps = {
    list: { task: { handler: 'list' } },
    book: { each: { $from: 'list' }, parallel: 1, task: act('book', { $from: 'item' }) },
    unlist: { undoes: 'list', task: act('unlist') },
    unbook: { undoes: 'book', task: act('unbook', { $from: 'item' }) },
  };
  const { finish, retry } = await start({ steps }, 'book(b2)', 'unbook(a1)');
  await finish();
  expect(await retry()).toEqual(['succeeded', 'unbook(a1)', 'list', 'list', 'book(a3)', 'book(b4)']);
});

test('items that were not undone are neither repeated nor taken for those of another list, unless `from` names them', async () => {
  const steps = {
    list: { task: { handler: 'list' } },
    book: { each: { $from: 'list' }, parallel: 1, task: act('book', { $from: 'item' }) },
    unlist: { undoes: 'list', task: act('unlist') },
  };
  const { finish, retry } = await start({ steps }, 'book(b2)');
  await finish();
  expect(await retry()).toEqual(['failed', 'list', 'list', 'unlist']);
  expect(await retry({ from: 'book' })).toEqual(['succeeded', 'list', 'list', 'book(a5)', 'book(b6)']);
});

test.each([
  ['it was undone', { second: { undoes: 'stages', task: act('undo') } }, 'x', ['first(x)', 'second(x)']],
  [
    'its payload has changed',
    { release: order.release },
    { $from: 'reserve' },
    ['first(reserve2)', 'second(reserve2)'],
  ],
  ['neither', { release: order.release }, { $from: 'reserve.x', default: 'x' }, ['second(x)']],
])(
  'a failed durable step starts over only if it was undone or its payload has changed: %s',
  async (_, more, payload, calls) => {
    const stages = { after: 'reserve', task: { handler: 'stages', payload } };
    const { finish, retry } = await start({ steps: { reserve: order.reserve, stages, ...more } }, 'second');
    await finish();
    expect((await retry()).filter((call) => call !== 'reserve')).toEqual(['succeeded', ...calls]);
  },
);

test.each([
  [
    'a nested workflow',
    {
      handler: 'workflow:inner',
      payload: {
        input: { $from: 'reserve' },
        workflow: { steps: { stages: { task: { handler: 'stages', payload: { $from: 'input' } } } } },
      },
    },
  ],
  ['a shard', { handler: 'stages', payload: { $from: 'reserve' }, shards: 1 }],
])('a durable task in %s does not resume with a result that was undone', async (_, task) => {
  const { finish, retry } = await start(
    { steps: { reserve: order.reserve, release: order.release, use: { task } } },
    'second',
  );
  await finish();
  expect(await retry()).toEqual(['succeeded', 'reserve', 'first(reserve2)', 'second(reserve2)']);
});

test('the retry of an undone durable step by its own id names the undo step', async () => {
  const steps = { stages: { task: { handler: 'stages' } }, revert: undo('revert', 'stages') };
  const { run, finish } = await start({ steps }, 'second');
  await finish();
  const task = reeve.task((await reeve.workflows.get(run.taskId)).steps[0]?.taskId as string);
  expect(await task.retry()).toMatchObject({ cleanUps: [{ taskId: run.taskId, step: 'revert' }] });
  await task.finished();
});

test('an undone nested workflow starts over, and a step whose undo was skipped is kept', async () => {
  const steps = {
    inner: nest({ steps: { reserve: order.reserve, release: order.release } }),
    charge: { after: 'inner', task: act('charge') },
    ship: order.ship,
    outer: { undoes: 'inner', task: act('outer') },
    refund: { ...order.refund, when: { value: { $from: 'charge' }, equals: 'other' } },
  };
  const { finish, retry } = await start({ steps }, 'ship');
  expect(await finish()).toEqual(['failed', 'reserve', 'charge', 'ship', 'outer']);
  expect(await retry()).toEqual(['succeeded', 'reserve', 'ship']);
});

test('a result that cannot be built undoes the steps', async () => {
  const { finish } = await start({
    steps: { reserve: order.reserve, release: order.release },
    result: { $from: 'reserve.id' },
  });
  expect(await finish()).toEqual(['failed', 'reserve', 'release(reserve1)']);
});

test('a clean-up step runs again after a step that is redone', async () => {
  const steps = { ...order, tidy: { after: 'mail', run: 'finished', task: act('tidy') } } as const;
  const { finish, retry } = await start({ steps }, 'ship');
  await finish();
  expect(await retry()).toContain('tidy');
});

test('a bulk retry leaves out a workflow that would redo an at-most-once step', async () => {
  const charge = { ...order.charge, task: { ...order.charge.task, repeat: 'once' } };
  const { tags, finish, retry } = await start({ steps: { ...order, charge } }, 'ship');
  await finish();
  expect(await reeve.tasks.retry({ handler: 'workflow:order', tags })).toMatchObject({ done: 0, leftOut: { once: 1 } });
  expect(await retry()).toContain('charge');
});

describe('the retry of a task whose hand-written clean-up has run', () => {
  const steps = {
    charge: { task: act('charge') },
    ship: order.ship,
    refund: { after: 'ship', run: 'failed', task: act('refund') },
    unused: { after: 'charge', run: 'failed', task: act('unused') },
  } as const;

  test.each([
    ['a workflow', { steps }, 'refund'],
    ['a nested workflow', { steps: { inner: nest({ steps }) } }, 'refund'],
    ['a durable step', { steps: { book: { task: { handler: 'book' } } } }, 'free'],
    ['the child of a durable step', { steps: { trip: { task: { handler: 'trip' } } } }, 'free'],
    ['a shard', { steps: { book: { task: { handler: 'book', shards: 1 } } } }, 'free'],
  ])('names it, and is left out of a bulk retry: %s', async (_, workflow, step) => {
    const { run, tags, finish } = await start(workflow, 'ship', 'pay');
    await finish();
    const skipped = await reeve.tasks.retry({ tags });
    expect(skipped).toMatchObject({ tasks: 0, leftOut: { children: 0 } });
    expect(skipped.leftOut.cleanedUp).toBeGreaterThan(1);
    for (const options of [{ fresh: true }, { includeCleanedUp: true }])
      expect(await reeve.tasks.retry({ tags }, { ...options, dryRun: true })).toMatchObject({ tasks: 1 });
    expect(await run.retry()).toMatchObject({ cleanUps: [{ step }], warning: expect.stringContaining('--fresh') });
    expect(await finish()).toEqual(['failed', expect.stringMatching(/ship|pay/), step]);
  });

  test('names none that a fresh retry has discarded, and no undo step', async () => {
    const { run, retry, finish } = await start({ steps }, 'ship');
    await finish();
    expect(await retry({ fresh: true })).toEqual(['succeeded', 'charge', 'ship']);
    expect(await run.retry()).toEqual({ taskId: run.taskId, cleanUps: [] });
    await finish();
    const undone = await start({ steps: order }, 'ship');
    await undone.finish();
    expect(await undone.run.retry()).toMatchObject({ cleanUps: [] });
    await undone.finish();
  });
});
