import { randomUUID } from 'node:crypto';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler, type Reeve, type WorkflowDefinition } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/changing';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

const act = (name: string, value?: unknown) => ({ handler: 'act', payload: { name, value } });
const undo = (name: string, undoes: string) => ({ undoes, task: act(name, { $from: undoes }) });
const nest = (workflow: WorkflowDefinition) => ({ task: { handler: 'workflow:inner', payload: { workflow } } });

const order = {
  reserve: { task: act('reserve') },
  mail: { after: 'reserve', repeatable: true, task: act('mail') },
  charge: { after: 'mail', task: act('charge') },
  ship: { after: 'charge', task: act('ship') },
  label: { after: 'ship', task: act('label') },
  release: undo('release', 'reserve'),
  refund: undo('refund', 'charge'),
  recall: undo('recall', 'ship'),
  shred: undo('shred', 'label'),
};

const refused = { code: 'retry_refused', facts: { reason: 'undo_not_run' } };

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

  test('undoes the steps that began after every failure, and its retry repeats them', async () => {
    const { finish, retry } = await start(workflow, 'ship');
    expect(await finish()).toEqual(['failed', 'reserve', 'mail', 'charge', 'ship', ...undone(1)]);
    expect(await retry({}, 'ship')).toEqual(['failed', 'reserve', 'mail', 'charge', 'ship', ...undone(2)]);
    expect(await retry({}, 'reserve')).toEqual(['failed', 'reserve', 'release(null)']);
    expect(await retry()).toEqual(['succeeded', 'reserve', 'mail', 'charge', 'ship', 'label']);
  });

  test('continues after a failed undo, and completes that before it runs any step', async () => {
    const { finish, retry } = await start(workflow, 'ship', 'refund');
    expect((await finish()).slice(-3)).toEqual(undone(1));
    expect(await retry({}, 'refund')).toEqual(['failed', 'refund(charge1)']);
    expect(await retry()).toEqual(['succeeded', 'refund(charge1)', 'reserve', 'mail', 'charge', 'ship', 'label']);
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
  expect((await retry({ from: 'charge', force: true }, 'ship')).slice(0, 4)).toEqual([
    'failed',
    'reserve',
    'mail',
    'charge',
  ]);
  expect(await retry({ fresh: true })).toEqual(['succeeded', 'reserve', 'mail', 'charge', 'ship', 'label']);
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
    await expect(retry({ workflow })).rejects.toMatchObject(refused);
    await expect(retry({ workflow: { version: 3, steps: { reserve } } })).rejects.toMatchObject(refused);
    expect(await retry({ workflow, force: true })).toEqual(['succeeded', 'charge', 'ship']);
  });

  test('is named by a run that fails before the step, until the step has resumed', async () => {
    const { retry, readError } = await fail(afterReserve);
    await retry({}, 'reserve');
    expect(await readError()).toMatchObject({ undoFailed: true, message: expect.stringContaining('in step pay') });
    expect(await retry({}, 'ship')).toEqual([
      'failed',
      'reserve',
      'refund',
      'charge',
      'ship',
      'refund',
      'release(reserve3)',
    ]);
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
    ['another payload', { reserve, release, pay: { task } }, ['reserve']],
    ['its own undo step', { pay, back: undo('back', 'pay') }, []],
  ])('is completed in spite of %s', async (_, steps, calls) => {
    const { retry } = await fail(steps);
    expect(await retry()).toEqual(['succeeded', ...calls, 'refund', 'charge', 'ship']);
  });

  test('fails a retry that takes another branch', async () => {
    const { retry, readError } = await fail({ reserve, release, pay: { ...pay, when } });
    expect(await retry()).toEqual(['failed', 'reserve', 'release(reserve2)']);
    expect(await readError()).toMatchObject(blocked);
    expect((await retry({ from: 'pay', force: true }))[0]).toBe('succeeded');
  });

  test('is not given up by --from with an earlier step', async () => {
    const { retry } = await fail({ reserve, pay: afterReserve.pay });
    await expect(retry({ from: 'reserve' })).rejects.toMatchObject(refused);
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
    await expect(retry({ workflow })).rejects.toMatchObject({ facts: { inPlace: [{ name: 'card' }] } });
    await expect(retry({ workflow, from: 'card' })).rejects.toMatchObject({
      facts: { inPlace: [{ taskId: step.taskId, name: 'charge' }] },
    });
    const count = async (options: object) => (await reeve.tasks.retry({ tags }, { ...options, dryRun: true })).tasks;
    expect([await count({ fresh: true }), await count({ fresh: true, force: true })]).toEqual([0, 1]);
    expect(await retry({ workflow, from: 'card', force: true })).toEqual(['succeeded', 'charge']);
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
});

test.each([{ fresh: true }, { from: 'seat' }])(
  'a durable task does not start a child with a failed undo over: %j',
  async (options) => {
    broken.add('ship').add('refund');
    const task = await reeve.submit('payer', null);
    await task.finished();
    await expect(task.retry(options)).rejects.toMatchObject(refused);
  },
);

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

test('a durable step that has left nothing in place falls back without its undo step', async () => {
  const steps = { card: { task: { handler: 'saga' } }, back: undo('back', 'card') };
  const { finish } = await start(
    { version: 3, steps: { ...steps, bank: { fallbackFor: 'card', task: act('bank') } } },
    'charge',
  );
  expect(await finish()).toEqual(['succeeded', 'charge', 'refund', 'bank']);
});

describe('a step that has timed out', () => {
  const charge = { task: { handler: 'hang', timeoutMs: 50 } };
  const bank = { fallbackFor: 'charge', task: act('bank') };
  const guarded = { ...order.refund, when: { value: { $from: 'charge' }, exists: true } };

  test.each([
    ['by itself', charge],
    ['in a nested workflow', nest({ steps: { charge } })],
  ])('%s fails an undo step whose condition excludes it', async (_, step) => {
    const { run, finish, retry } = await start({ steps: { charge: step, refund: guarded } });
    expect(await finish()).toEqual(['failed']);
    expect((await run.finished()).error?.undoFailed).toBe(true);
    await expect(retry({ from: 'charge' })).rejects.toMatchObject(refused);
    expect(await retry({ workflow: { steps: { charge: step, refund: order.refund } } })).toEqual([
      'failed',
      'refund(null)',
    ]);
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
  ])('is undone before the workflow continues with %s', async (_, steps) => {
    const { finish } = await start({ version: 3, steps: { ...steps, refund: order.refund } });
    expect(await finish()).toEqual(['succeeded', 'refund(null)', ...('bank' in steps ? ['bank'] : [])]);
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

describe('a failed undo step', () => {
  const steps = { charge: { task: act('charge') }, ship: order.ship, refund: order.refund };

  test('is given up only by a forced retry that names the work to repeat', async () => {
    const { run, finish, retry } = await start({ steps }, 'charge', 'refund');
    await finish();
    await expect(run.retry({ force: true })).rejects.toMatchObject({ code: 'invalid_argument' });
    expect(await retry({ from: 'charge', force: true }, 'refund')).toEqual(['succeeded', 'charge', 'ship']);
  });

  test('can be retried alone, and is then not repeated', async () => {
    const { run, finish, retry } = await start({ steps }, 'ship', 'refund');
    await finish();
    broken.clear();
    const refund = reeve.task((await reeve.workflows.get(run.taskId)).steps.at(-1)?.taskId ?? '');
    await refund.retry();
    await refund.finished();
    expect(await retry()).toEqual(['succeeded', 'refund(charge1)', 'charge', 'ship']);
  });

  test.each([
    ['the task that it undoes', 'charge', ['succeeded', 'refund(null)', 'charge', 'ship']],
    ['its own task', 'refund', ['failed']],
  ])('is not passed after the deletion of %s', async (_, step, expected) => {
    const { tags, finish, retry } = await start({ steps }, 'charge', 'refund');
    await finish();
    expect(await reeve.tasks.delete({ tags: { ...tags, step } })).toMatchObject({ done: 1 });
    expect(await retry()).toEqual(expected);
  });
});

test('a corrected definition that renames an undo step repeats what that has undone, and is refused if it has failed', async () => {
  const { charge, ship, refund } = { ...order, charge: { task: act('charge') } };
  const workflow = { steps: { charge, ship, payBack: refund } };
  const undone = await start({ steps: { charge, ship, refund } }, 'ship');
  await undone.finish();
  expect(await undone.retry({ workflow })).toEqual(['succeeded', 'charge', 'ship']);
  const failed = await start({ steps: { charge, ship, refund } }, 'ship', 'refund');
  await failed.finish();
  await expect(failed.retry({ workflow })).rejects.toMatchObject(refused);
});

test('each item that began is undone with its own result, and the retry may have another list', async () => {
  const steps = {
    list: { task: { handler: 'list' } },
    book: { each: { $from: 'list' }, parallel: 1, failuresMax: 2, task: act('book', { $from: 'item' }) },
    pay: { after: 'book', repeatable: true, task: act('pay') },
    unlist: { undoes: 'list', task: act('unlist') },
    unbook: { undoes: 'book', task: act('unbook', [{ $from: 'item' }, { $from: 'book' }]) },
  };
  const { finish, retry } = await start({ steps }, 'book(b2)', 'pay');
  expect((await finish()).slice(3)).toEqual([
    'book(a1)',
    'book(b2)',
    'unbook(b2,)',
    'pay',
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
  await expect(retry()).rejects.toMatchObject({ code: 'retry_refused' });
  expect(await retry({ keep: true })).toEqual(['failed', 'list', 'list', 'unlist']);
  expect(await retry({ from: 'book' })).toEqual(['succeeded', 'list', 'list', 'book(a5)', 'book(b6)']);
});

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
    'first',
  );
  await finish();
  expect(await retry()).toEqual(['succeeded', 'reserve', 'first(reserve2)', 'second(reserve2)']);
});

test('a failed durable step starts over if it was undone, and keeps work behind an undone step only on request', async () => {
  const stages = { after: 'reserve', task: { handler: 'stages', payload: 'x' } };
  const undone = await start({ steps: { reserve: order.reserve, stages, back: undo('back', 'stages') } }, 'second');
  await undone.finish();
  expect(await undone.retry()).toEqual(['succeeded', 'first(x)', 'second(x)']);
  const { finish, retry } = await start(
    { steps: { reserve: order.reserve, release: order.release, stages } },
    'second',
  );
  await finish();
  await expect(retry()).rejects.toMatchObject({ facts: { inPlace: [{ name: 'stages' }] } });
  expect(await retry({ keep: true })).toEqual(['succeeded', 'reserve', 'second(x)']);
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
  expect(await retry({ keep: true })).toEqual(['succeeded', 'reserve', 'ship']);
});

test('a result that cannot be built undoes the steps', async () => {
  const { finish } = await start({
    steps: { reserve: order.reserve, release: order.release },
    result: { $from: 'reserve.id' },
  });
  expect(await finish()).toEqual(['failed', 'reserve', 'release(reserve1)']);
});

test('a repeatable clean-up step runs again after a step that is redone', async () => {
  const steps = { ...order, tidy: { after: 'mail', run: 'finished', repeatable: true, task: act('tidy') } } as const;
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
  ])('is refused, by id and in bulk: %s', async (_, workflow, name) => {
    const { run, tags, finish } = await start(workflow, 'ship', 'pay');
    await finish();
    expect(await reeve.tasks.retry({ tags })).toMatchObject({ tasks: 0, leftOut: { refused: 1 } });
    for (const options of [{ fresh: true }, { keep: true }])
      expect(await reeve.tasks.retry({ tags }, { ...options, dryRun: true })).toMatchObject({ tasks: 1 });
    await expect(run.retry()).rejects.toMatchObject({ code: 'retry_refused', facts: { inPlace: [{ name }] } });
    await run.retry({ keep: true });
    expect(await finish()).toEqual(['failed', expect.stringMatching(/ship|pay/)]);
  });
});
