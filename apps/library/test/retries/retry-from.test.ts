import { beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { DoNotRetry, type DurableHandlerContext, durableHandler, type Reeve } from '@reeve/sdk';
import { getSession, selectTasks } from '@reeve/sdk/changing';
import { type TaskId, taskIdTime } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../../src/index.ts';
import { startReeve } from '../../src/testing.ts';

/** What has run for each order: the name of a step and its idempotency key, or of a child and its id. */
const effects = new Map<string, [name: string, key: string][]>();
const broken = new Set<string>();

function note(order: string, name: string, key: string): void {
  effects.set(order, [...(effects.get(order) ?? []), [name, key]]);
}

const listEffects = (order: string) =>
  effects
    .get(order)
    ?.map(([name]) => name)
    .join(' ');
const countKeys = (order: string) => new Set(effects.get(order)?.map(([, key]) => key)).size;

const part = ([order, name]: [string, string], { taskId }: { taskId: string }) => {
  note(order, name, taskId);
  if (broken.has(`${order} ${name}`)) throw new DoNotRetry('broken');
};

const checkout = durableHandler({
  run: async (order: string, { step, submit, sleep, all }) => {
    const act = (name: string) => step(name, ({ idempotencyKey }) => note(order, name, idempotencyKey));
    const child = (name: string) => submit('part', [order, name], { childKey: name });
    await act('quote');
    await (await child('stock')).result();
    await act('charge');
    await sleep('settle', 1);
    await all([child('label'), act('mail')]);
  },
});

const approval = durableHandler({
  run: async (_: null, { step, waitForSignal }) => {
    await step('draft', () => 1);
    return (await waitForSignal('approve'))?.payload;
  },
});

const booking = durableHandler({
  run: async (order: string, { step, submit }) => {
    const act =
      (name: string) =>
      ({ idempotencyKey }: { idempotencyKey: string }) =>
        note(order, name, idempotencyKey);
    await step('reserve', act('reserve'), { undo: (_, undo) => act('release')(undo) });
    await step('print', act('print'));
    await (await submit('part', [order, 'ticket'], { childKey: 'ticket' })).result();
  },
});

let reeve: Reeve;
let connect: string;

beforeAll(async () => {
  const started = await startReeve({ handlers: { checkout, approval, booking, part }, onError: () => {} });
  atTestEnd(started.stop);
  ({ reeve, connect } = started);
});

test('retry({ from }) repeats the step and all later work with new keys and children, each time', async () => {
  const task = await reeve.submit('checkout', 'a');
  await task.result();
  for (const from of ['charge', 'settle', 'quote']) {
    const before = effects.get('a')?.length;
    await task.retry({ from });
    await task.result();
    const repeated = effects
      .get('a')
      ?.slice(before)
      .map(([name]) => name)
      .sort();
    const earlier = { charge: ['charge'], settle: [], quote: ['charge', 'quote', 'stock'] }[from] ?? [];
    expect(repeated).toEqual([...earlier, 'label', 'mail'].sort());
  }
  expect(countKeys('a')).toBe(effects.get('a')?.length);
});

test('retry({ from }) does not retry a discarded child, and a later retry resumes its replacement', async () => {
  broken.add('b label');
  const task = await reeve.submit('checkout', 'b');
  await task.finished();
  await task.retry({ from: 'charge' });
  await task.finished();
  broken.clear();
  await task.retry();
  await task.result();
  const [first, second, third, ...others] =
    effects.get('b')?.flatMap(([name, id]) => (name === 'label' ? id : [])) ?? [];
  expect([second === first, third === second, others]).toEqual([false, true, []]);
});

test('retry({ from }) repeats what has built on an undone step, and undoes the new run with a new key', async () => {
  broken.add('e ticket');
  const task = await reeve.submit('booking', 'e');
  await task.finished();
  await task.retry({ from: 'reserve' });
  await task.finished();
  expect([listEffects('e'), countKeys('e')]).toEqual(['reserve print ticket release reserve print ticket release', 8]);
});

test('retry({ from }) retains a later signal, and waits again for an answer or for the wait that it names', async () => {
  const task = await reeve.submit('approval', null);
  await task.sendSignal('approve', 'plain');
  await task.result();
  expect((await task.retry({ from: 'draft' })).kept).toMatchObject([{ name: 'approve' }]);
  expect(await task.result()).toBe('plain');
  for (const from of ['approve', 'draft']) {
    await task.retry({ from });
    await untilWaiting(task.taskId, 'approve');
    const [wait = 'approve'] = (await task.describe()).waits ?? [];
    await task.sendSignal('approve', from, { wait });
    expect(await task.result()).toBe(from);
  }
});

test('retry({ from }) refuses an unknown step with the names that exist, also in bulk', async () => {
  const task = await reeve.submit('checkout', 'c', { tags: { order: 'c' } });
  await task.result();
  const refusal = { code: 'invalid_argument', message: expect.stringContaining('"quote", "charge", "settle"') };
  await expect(task.retry({ from: 'chrage' })).rejects.toMatchObject(refusal);
  await expect(
    reeve.tasks.retry({ tags: { order: 'c' }, state: 'succeeded' }, { from: 'chrage' }),
  ).rejects.toMatchObject(refusal);
  await expect(task.retry({ from: 'charge', fresh: true })).rejects.toMatchObject({ code: 'invalid_argument' });
  expect((await task.describe()).state).toBe('succeeded');
});

test('retry({ from }) starts the step of a workflow over', async () => {
  const run = (name: string) => ({ handler: 'part', payload: ['d', name] });
  const steps = { one: { task: run('one') }, two: { after: 'one', task: run('two') } };
  const task = await reeve.workflows.submit('flow', { steps }, null);
  await task.result();
  await task.retry({ from: 'two' });
  await task.result();
  expect(listEffects('d')).toBe('one two two');
});

test('fromRelease repairs the steps of a workflow that have run on the release', async () => {
  const queue = 'flows';
  const worker = await runWorker({ connect, release: 'bad', queues: [queue], handlers: { part }, signals: [] });
  const run = (name: string) => ({ handler: 'part', payload: ['e', name] });
  const submit = (second: object) =>
    reeve.workflows.submit(
      'mixed',
      { steps: { one: { task: run('one') }, two: { after: 'one', task: { ...run('two'), ...second } } } },
      null,
    );
  const [affected, other] = [await submit({ queue }), await submit({})];
  await Promise.all([affected.result(), other.result()]);
  await worker.drain();
  const fixed = await runWorker({ connect, release: 'fixed', queues: [queue], handlers: { part }, signals: [] });
  atTestEnd(() => fixed.stop());
  effects.delete('e');
  const options = { fromRelease: 'bad' };
  const repair = () => reeve.tasks.retry({ handler: 'workflow:mixed', state: 'succeeded' }, options);
  expect(await repair()).toMatchObject({ done: 1 });
  await affected.result();
  expect([listEffects('e'), await repair()]).toMatchObject(['two', { tasks: 0 }]);
});

test('a bulk retry with fromRelease repairs each task from its first step of that release', async () => {
  const isQuoted = deferred();
  const deploy = (release: string) => {
    const run = durableHandler({
      run: async (order: string, { step, waitForSignal }) => {
        const act = (name: string) =>
          step(name, ({ idempotencyKey }) => {
            note(order, name, idempotencyKey);
            return release;
          });
        const quoted = await act('quote');
        if (order === 'old') isQuoted.resolve();
        if (order === 'old') await waitForSignal('go');
        const price = await act('price');
        if ([quoted, price].includes('v2') || order === 'other') throw new DoNotRetry('wrong price');
      },
    });
    return runWorker({ connect, release, queues: ['repair'], handlers: { run }, signals: [], onError: () => {} });
  };
  const submit = (order: string) => reeve.submit('run', order, { queue: 'repair' });
  const first = await deploy('v1');
  const [old, other] = [await submit('old'), await submit('other')];
  await Promise.all([other.finished(), isQuoted.promise]);
  await first.drain();
  const bad = await deploy('v2');
  await old.sendSignal('go');
  const recent = await submit('recent');
  await Promise.all([old.finished(), recent.finished()]);
  await bad.drain();
  const fixed = await deploy('v3');
  atTestEnd(() => fixed.stop());
  const warning = 'These calls have succeeded, and run again: "price" (2 tasks), "quote" (1 task).';
  expect(await reeve.tasks.retry({}, { fromRelease: 'v2', dryRun: true })).toMatchObject({ tasks: 2, warning });
  const fromPrice = await reeve.tasks.retry({ queue: 'repair' }, { from: 'price', dryRun: true });
  expect(fromPrice.warning).toContain('again: "price" (3 tasks).');
  expect(await reeve.tasks.retry({}, { fromRelease: 'v2' })).toMatchObject({ tasks: 2, done: 2, warning });
  await Promise.all([old.result(), recent.result()]);
  expect(['old', 'recent', 'other'].map(listEffects)).toEqual([
    'quote price price',
    'quote price quote price',
    'quote price',
  ]);
  const releases = (await reeve.task(old.taskId).steps()).entries.filter(({ kind }) => kind === 'step');
  expect(releases.map(({ release }) => release)).toEqual(['v1', 'v3']);
  expect((await reeve.tasks.retry({}, { fromRelease: 'v2' })).tasks).toBe(0);
});

/** Runs a worker whose handlers note their steps as `name@release`. The release `bad` computes the price 1. */
async function deployShop(queue: string, release: string) {
  type Run = (order: string, context: DurableHandlerContext) => Promise<unknown>;
  const define = (run: Run, pinned = false) => durableHandler({ run, pinned });
  const act = <T>(order: string, { step }: DurableHandlerContext, name: string, value?: T) =>
    step(name, () => {
      note(order, `${name}@${release}`, '');
      return value;
    });
  const submit = (order: string, context: DurableHandlerContext, name: string) =>
    context.submit(name, order, { childKey: name, queue });
  const call = async (order: string, context: DurableHandlerContext, name: string) =>
    (await submit(order, context, name)).result();
  const price = release === 'bad' ? 1 : 100;
  const requireFixed = () => {
    if (release === 'bad') throw new DoNotRetry('bug');
  };
  const handlers = {
    rate: (order: string) => {
      note(order, `rate@${release}`, '');
      return price;
    },
    quote: define(async (order, context) => {
      await act(order, context, 'hold');
      await context.waitForSignal('go');
      return act(order, context, 'price', await call(order, context, 'rate'));
    }),
    sale: define(async (order, context) => {
      await act(order, context, 'open');
      await act(order, context, `charge-${await call(order, context, 'quote')}`);
    }),
    ship: define(async (order, context) => {
      await context.step('check', requireFixed);
      await act(order, context, 'ship');
    }),
    pinned: define(async (order, context) => {
      const child = await submit(order, context, 'ship');
      await act(order, context, 'pack');
      await child.result();
    }, true),
    delegating: define(async (order, context) => void (await call(order, context, 'ship'))),
    tolerant: define(async (order, context) => {
      await act(order, context, 'pack');
      await (await submit(order, context, 'ship')).finished();
    }),
    undoing: define(async (order, context) => {
      await context.step('seat', () => note(order, `seat@${release}`, ''), { undo: () => {} });
      await context.waitForSignal('go', { timeout: 60_000 });
      await act(order, context, `charge-${await call(order, context, 'rate')}`);
      requireFixed();
    }),
    branching: define(async (order, context) => {
      await context.waitForSignal('go');
      if (release !== 'good' && (await context.changed?.('tax'))) {
        requireFixed();
        await act(order, context, 'tax');
      }
      await act(order, context, 'ship');
    }),
    napping: define(async (order, context) => {
      await context.waitForSignal('go');
      await Promise.all([context.sleep('cool', release === 'bad' ? '100d' : 1), context.waitForSignal('end')]);
      await act(order, context, 'ship');
    }),
    hasty: define(async (order, context) => {
      await context.waitForSignal('go');
      if (!(await context.waitForSignal('end', { timeout: release === 'bad' ? 1 : '1h' })))
        throw new DoNotRetry('late');
      await act(order, context, 'ship');
    }),
    billing: define(async (order, context) => {
      await act(order, context, 'open');
      await call(order, context, 'rate');
      await context.step('check', requireFixed);
    }),
    stepless: define(async () => requireFixed()),
    chat: define(async (order, context) => {
      const message = await context.waitForSignal('message');
      await context.step('check', requireFixed);
      await act(order, context, `answer-${message?.payload}`);
      await context.waitForSignal('end');
    }),
  };
  const worker = await runWorker({ connect, release, queues: [queue], handlers, signals: [], onError: () => {} });
  atTestEnd(() => worker.stop());
  return worker;
}

async function untilWaiting(taskId: string, wait = 'go'): Promise<void> {
  for await (const event of reeve.task(taskId).events({ waits: true }))
    if (event.type === 'waits' && event.waits.some(({ name }) => name === wait)) return;
}

/** Submits one task per handler, which waits for `go` on the release `good`. Then deploys the release `bad`. */
async function beginOnGood<const Names extends readonly string[]>(queue: string, names: Names) {
  const good = await deployShop(queue, 'good');
  const tasks = await Promise.all(names.map((name, at) => reeve.submit(name, `${queue} ${at}`, { queue })));
  await Promise.all(tasks.map(({ taskId }) => untilWaiting(taskId)));
  await good.drain();
  return { tasks: tasks as { [At in keyof Names]: (typeof tasks)[number] }, bad: await deployShop(queue, 'bad') };
}

test.each([
  ['good', 'ship@good'],
  ['fixed', 'tax@fixed ship@fixed'],
])('fromRelease repeats the sleeps, timeouts and changed() calls of the release on %s code', async (next, branch) => {
  const queue = `waits-${next}`;
  const { tasks, bad } = await beginOnGood(queue, ['branching', 'hasty', 'napping']);
  const [branching, hasty, napping] = tasks;
  await Promise.all(tasks.map((task) => task.sendSignal('go')));
  await Promise.all([branching.finished(), hasty.finished(), untilWaiting(napping.taskId, 'end')]);
  await bad.drain();
  await deployShop(queue, next);
  await napping.cancel();
  await napping.finished();
  await napping.retry({ fromRelease: 'bad' });
  expect(await reeve.tasks.retry({ queue }, { fromRelease: 'bad' })).toMatchObject({ done: 2 });
  await Promise.all([hasty, napping].map((task) => task.sendSignal('end', null, { id: 'late' })));
  await Promise.all(tasks.map((task) => task.result()));
  expect(tasks.map((_, at) => listEffects(`${queue} ${at}`))).toEqual([branch, `ship@${next}`, `ship@${next}`]);
  expect((await reeve.tasks.retry({ queue, state: 'succeeded' }, { fromRelease: 'bad' })).tasks).toBe(0);
});

test('fromRelease selects no cancelled task by filter', async () => {
  const filter = { state: ['failed', 'cancelled'] } as const;
  await expect(reeve.tasks.retry(filter, { fromRelease: 'bad' })).rejects.toThrow('by filter');
});

test('fromRelease does not select the children that an earlier repair has replaced', async () => {
  const queue = 'replaced';
  const bad = await deployShop(queue, 'bad');
  const task = await reeve.submit('billing', 'billing', { queue });
  await task.finished();
  await bad.drain();
  await deployShop(queue, 'fixed');
  const repair = () => reeve.tasks.retry({ queue, state: ['succeeded', 'failed'] }, { fromRelease: 'bad' });
  const warning = expect.stringContaining('"child rate" (1 task)');
  expect(await repair()).toMatchObject({ done: 1, leftOut: { children: 1 }, warning });
  await task.result();
  expect(await repair()).toMatchObject({ tasks: 0 });
});

test('fromRelease repairs the descendants under their ids, and repeats only what followed their results', async () => {
  const queue = 'family';
  const good = await deployShop(queue, 'good');
  const sale = await reeve.submit('sale', 'sale', { queue });
  const undoing = await reeve.submit('undoing', 'undoing', { queue });
  await untilWaiting(undoing.taskId);
  let quoteId: string | undefined;
  while (quoteId === undefined) quoteId = (await reeve.tasks.list({ parent: sale.taskId })).tasks[0]?.taskId;
  await untilWaiting(quoteId);
  await good.drain();
  const bad = await deployShop(queue, 'bad');
  await Promise.all([reeve.task(quoteId).sendSignal('go'), undoing.sendSignal('go')]);
  await Promise.all([sale.result(), undoing.finished()]);
  await bad.drain();
  await deployShop(queue, 'fixed');
  const repair = (filter: object, options = {}) =>
    reeve.tasks.retry({ queue, state: ['succeeded', 'failed'], ...filter }, { fromRelease: 'bad', ...options });
  expect(await repair({ handler: 'quote' })).toMatchObject({ tasks: 0, leftOut: { refused: 1, children: 0 } });
  // The child of `undoing` is in place behind an undone step.
  expect(await repair({}, { dryRun: true })).toMatchObject({ tasks: 1, leftOut: { refused: 1, children: 3 } });
  expect(await repair({}, { keep: true })).toMatchObject({ done: 2, leftOut: { refused: 0, children: 3 } });
  await Promise.all([sale.result(), undoing.result()]);
  expect(listEffects('sale')).toBe(
    'open@good hold@good rate@bad price@bad charge-1@bad rate@fixed price@fixed charge-100@fixed',
  );
  expect(listEffects('undoing')).toBe('seat@good rate@bad charge-1@bad seat@fixed rate@fixed charge-100@fixed');
  expect(await repair({})).toMatchObject({ tasks: 0 });
});

test('fromRelease repairs each failure once, whether the states are retried together or in turn', async () => {
  const queue = 'failures';
  const bad = await deployShop(queue, 'bad');
  const names = ['pinned', 'delegating', 'stepless', 'tolerant'];
  const tasks = await Promise.all(names.map((name) => reeve.submit(name, name, { queue })));
  await Promise.all(tasks.map((task) => task.finished()));
  await bad.drain();
  await deployShop(queue, 'fixed');
  const done: number[] = [];
  for (const state of ['failed', 'succeeded', 'failed', 'succeeded'] as const) {
    done.push((await reeve.tasks.retry({ queue, state }, { fromRelease: 'bad' })).done);
    await Promise.all(tasks.map((task) => task.result()));
  }
  expect(done).toEqual([3, 1, 0, 0]);
  expect(names.map((name) => listEffects(name)?.split(' ').sort().join(' '))).toEqual([
    'pack@bad pack@fixed ship@fixed',
    'ship@fixed',
    undefined,
    'pack@bad pack@fixed ship@fixed',
  ]);
});

test('fromRelease revives the oldest holder of a key', async () => {
  const queue = 'chats';
  const bad = await deployShop(queue, 'bad');
  const taskIds: string[] = [];
  for (const payload of [1, 2, 3]) {
    const task = await reeve.submit('chat', 'chat', { queue, unique: 'chat', signal: { name: 'message', payload } });
    await task.finished();
    taskIds.push(task.taskId);
  }
  await bad.drain();
  await deployShop(queue, 'fixed');
  const [oldest = ''] = taskIds;
  for (const done of [1, 0]) {
    const result = await reeve.tasks.retry({ queue }, { fromRelease: 'bad' });
    expect(result).toMatchObject({ done, failed: 2 });
  }
  await reeve.task(oldest).sendSignal('end');
  await reeve.task(oldest).result();
  expect(listEffects('chat')).toBe('answer-1@fixed');
});

/** Runs tasks that fail on a release, one after the other. A durable one fails after a step that is named as its payload. */
async function failOn(queue: string, release: string, tasks: readonly { step?: string; once?: boolean }[]) {
  const plain = () => {
    throw new DoNotRetry('bug');
  };
  const stepped = durableHandler({
    run: async (name: string, { step }) => {
      await step(name, () => {});
      plain();
    },
  });
  const handlers = { plain, stepped };
  const worker = await runWorker({ connect, release, queues: [queue], handlers, signals: [], onError: () => {} });
  const taskIds: TaskId[] = [];
  for (const { step, once = false } of tasks) {
    const task = await reeve.submit(step === undefined ? 'plain' : 'stepped', step ?? null, { queue, once });
    await task.finished();
    taskIds.push(task.taskId);
  }
  await worker.drain();
  return taskIds;
}

test('fromRelease counts only the at-most-once tasks of that release as left out', async () => {
  const queue = 'once-release';
  await failOn(queue, 'a', [{ once: true }]);
  await failOn(queue, 'b', [{ once: true }, { once: true }, {}]);
  const preview = (options: object) => reeve.tasks.retry({ queue }, { ...options, dryRun: true });
  expect(await preview({ fromRelease: 'b' })).toMatchObject({ tasks: 1, leftOut: { once: 2 } });
  expect(await preview({ fromRelease: 'b', includeOnce: true })).toMatchObject({ tasks: 3, leftOut: { once: 0 } });
  expect(await preview({ fromRelease: 'nosuch' })).toMatchObject({ tasks: 0, leftOut: { once: 0 } });
  expect(await preview({})).toMatchObject({ tasks: 1, leftOut: { once: 3 } });
});

test('fromRelease repeats an at-most-once child only on request, and once', async () => {
  const queue = 'once-child';
  const deploy = (release: string) => {
    const parent = durableHandler({
      run: async (_: null, { step, submit }) => {
        await step('open', () => {});
        await (await submit('child', null, { childKey: 'child', queue, once: true })).result();
      },
    });
    return runWorker({ connect, release, queues: [queue], handlers: { parent, child: () => {} }, signals: [] });
  };
  const bad = await deploy('bad');
  const task = await reeve.submit('parent', null, { queue });
  await task.result();
  await bad.drain();
  const fixed = await deploy('fixed');
  atTestEnd(() => fixed.stop());
  const repair = (options: object) =>
    reeve.tasks.retry({ queue, state: 'succeeded' }, { fromRelease: 'bad', ...options });
  expect(await repair({})).toMatchObject({ tasks: 0, leftOut: { once: 2 } });
  expect(await repair({ includeOnce: true })).toMatchObject({ done: 1 });
  await task.result();
  expect(await repair({ includeOnce: true })).toMatchObject({ tasks: 0 });
});

test('from counts only the at-most-once tasks with that step as left out', async () => {
  const queue = 'once-step';
  await failOn(queue, 'a', [{ once: true }, { step: 'pay' }, { step: 'pack' }]);
  const preview = (options: object) => reeve.tasks.retry({ queue }, { ...options, dryRun: true });
  expect(await preview({ from: 'pay' })).toMatchObject({ tasks: 1, leftOut: { once: 0 } });
  expect(await preview({ from: 'pay', includeOnce: true })).toMatchObject({ tasks: 1 });
});

test('the groups of a retry from a release describe only the tasks that it retries', async () => {
  const queue = 'groups';
  await failOn(queue, 'a', [{}]);
  const taskIds = await failOn(queue, 'b', [{}, {}]);
  await failOn(queue, 'c', [{}]);
  const [firstAt, lastAt] = taskIds.map(taskIdTime);
  const choice = { do: 'retry', filter: { queue: [queue] }, upTo: Date.now() } as const;
  const options = { fromRelease: 'b', signal: new AbortController().signal };
  const { counts } = await selectTasks(getSession(reeve), choice, options);
  expect(counts.by).toEqual([{ handler: 'plain', queue, tasks: 2, firstAt, lastAt, latest: taskIds[1] }]);
});
