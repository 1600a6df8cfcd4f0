import { beforeAll, expect, test } from '@jest/globals';
import { durableHandler, type Reeve } from '@reeve/sdk';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

/** An order runs `reserve`, the child `checkout`, which waits for `go` and then for `paid`, and `ticket`. */
interface Order {
  readonly root: 'workflow' | 'durable';
  readonly child: 'workflow' | 'durable';
  readonly signal: 'pending' | 'received';
  /** `undone`: the child succeeds and is undone. `changed`: it fails behind the undone `reserve`. `unchanged`: it only fails. */
  readonly change: 'undone' | 'changed' | 'unchanged';
}

let reeve: Reeve;
let seats = 0;
/** The child of each durable order. */
const children = new Map<string, string>();

const fail = () => Promise.reject(new TypeError('down'));
const [PASS, FAIL] = [{ handler: 'pass' }, { handler: 'fail' }];
const toCheckout = ({ signal, change }: Order) => ({
  version: 3,
  steps: {
    go: { signal: 'go' },
    invoice: { after: 'go', task: signal === 'pending' && change !== 'undone' ? FAIL : PASS },
    paid: { after: 'invoice', signal: 'paid' },
    pack: { after: 'paid', task: change === 'undone' ? PASS : FAIL },
  },
});

const checkout = durableHandler({
  run: async ({ order: { signal, change } }: { order: Order }, { step, waitForSignal }) => {
    await waitForSignal('go');
    if (signal === 'pending' && change !== 'undone') await step('invoice', fail);
    await waitForSignal('paid');
    if (change !== 'undone') await step('pack', fail);
  },
});

function toChild(order: Order, seat: unknown) {
  return order.child === 'durable'
    ? { handler: 'checkout', payload: { order, seat } }
    : { handler: 'workflow:checkout', payload: { workflow: toCheckout(order), input: seat } };
}

const durableOrder = durableHandler({
  run: async (order: Order, { step, submit, taskId }) => {
    const undo = { undo: () => {} };
    const seat = await step('reserve', () => seats++, order.change === 'changed' ? undo : {});
    const { handler, payload } = toChild(order, seat);
    const child = await submit(handler, payload, { childKey: 'checkout', ...(order.change === 'undone' && undo) });
    children.set(taskId, child.taskId);
    await child.result();
    await step('ticket', fail);
  },
});

const quote = durableHandler({
  run: async (_: null, { step, waitForSignal }) => {
    await step('quote', () => seats++, { undo: () => {} });
    await waitForSignal('review');
  },
});

beforeAll(async () => {
  const handlers = { pass: () => {}, reserve: () => seats++, fail, checkout, order: durableOrder, quote };
  const started = await startReeve({ handlers, concurrency: 32, onError: () => {} });
  atTestEnd(() => started.stop());
  ({ reeve } = started);
});

function submitOrder(order: Order, tags: Record<string, string>) {
  if (order.root === 'durable') return reeve.submit('order', order, { tags });
  const steps = {
    reserve: { task: { handler: 'reserve' } },
    checkout: { task: toChild(order, { $from: 'reserve' }) },
    ticket: { after: 'checkout', task: FAIL },
    ...(order.change !== 'unchanged' && {
      reverse: { undoes: order.change === 'undone' ? 'checkout' : 'reserve', task: PASS },
    }),
  };
  return reeve.workflows.submit('order', { version: 3, steps }, null, { tags });
}

/** Runs an order until it has failed. */
async function failOrder(order: Order) {
  const task = await submitOrder(order, { safe: String(isSafe(order)) });
  const findChild = async () =>
    order.root === 'durable'
      ? children.get(task.taskId)
      : (await reeve.workflows.get(task.taskId)).steps.find(({ name }) => name === 'checkout')?.taskId;
  await eventuallyPasses(async () => expect(await findChild()).toBeDefined());
  const child = reeve.task((await findChild()) as string);
  await child.sendSignal('paid');
  // A child that succeeds takes the first one.
  if (order.signal === 'pending' && order.change === 'undone') await child.sendSignal('paid');
  await child.sendSignal('go');
  await task.finished();
  return { order, task, child };
}

/** A workflow that resumes discards a pending signal behind its failed step. */
const isDiscarded = ({ child, signal }: Order) => child === 'workflow' && signal === 'pending';
const isSafe = (order: Order) => order.change === 'unchanged' && !isDiscarded(order);

const KINDS = ['workflow', 'durable'] as const;
const ORDERS = KINDS.flatMap((root) =>
  KINDS.flatMap((child) =>
    (['pending', 'received'] as const).flatMap((signal) =>
      (['undone', 'changed', 'unchanged'] as const).map((change) => ({ root, child, signal, change })),
    ),
  ),
);

test('retries name each signal of a child that they cannot prove to keep, and no other', async () => {
  const failed = await Promise.all(ORDERS.map(failOrder));
  const preview = (safe: boolean, options: object = {}) =>
    reeve.tasks.retry(
      { tags: { safe: String(safe) }, handler: ['order', 'workflow:order'] },
      { ...options, dryRun: true },
    );
  const counted = (tasks: number) => ({ tasks, warning: expect.stringContaining(`${tasks} tasks may wait again`) });
  expect(await preview(false)).toMatchObject({ tasks: 0, leftOut: { cleanedUp: 18 } });
  expect(await preview(false, { includeCleanedUp: true })).toMatchObject(counted(18));
  expect(await preview(true, { fresh: true })).toMatchObject(counted(6));
  const quiet = await preview(true);
  expect([quiet.tasks, quiet.warning]).toEqual([6, undefined]);

  const checkById = async ({ order, task, child }: (typeof failed)[number]) => {
    const { awaitedAgain = [], kept = [], warning } = await task.retry();
    const expected =
      order.change === 'undone'
        ? { taskId: task.taskId, step: 'checkout', signals: ['go', 'paid'] }
        : { taskId: child.taskId, step: 'paid', signals: ['paid'], ...(!isDiscarded(order) && { kind: 'uncertain' }) };
    expect({
      order,
      paid: awaitedAgain.filter(({ signals }) => signals.includes('paid')),
      kept: kept.filter(({ kind }) => kind === 'signal'),
      warning,
    }).toEqual({
      order,
      paid: isSafe(order) ? [] : [expected],
      kept: [],
      warning: isSafe(order) ? undefined : expect.stringContaining('tasks list --parent'),
    });
  };
  await Promise.all(failed.map(checkById));
}, 60_000);

test.each(KINDS)('the retry of a %s names a wait that reopens behind an undone step', async (root) => {
  const tags = { quote: root };
  const steps = {
    quote: { task: PASS },
    withdraw: { undoes: 'quote', task: PASS },
    review: { after: 'quote', signal: 'review' },
  };
  const task = await (root === 'durable'
    ? reeve.submit('quote', null, { tags })
    : reeve.workflows.submit('quote', { version: 3, steps }, null, { tags }));
  await eventuallyPasses(async () => expect((await task.describe()).waits).toHaveLength(1));
  await task.cancel();
  await task.finished();
  expect(await reeve.tasks.retry({ tags, state: 'cancelled' })).toMatchObject({ done: 0, leftOut: { cleanedUp: 1 } });
  expect(await task.retry()).toMatchObject({
    awaitedAgain: [{ taskId: task.taskId, step: 'review', signals: ['review'], kind: 'reopened' }],
    warning: expect.stringContaining('Earlier links and buttons'),
  });
});
