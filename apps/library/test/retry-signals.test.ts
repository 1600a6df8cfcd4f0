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

const fail = () => Promise.reject(new TypeError('down'));
const [PASS, FAIL] = [{ handler: 'pass' }, { handler: 'fail' }];
const toCheckout = ({ signal, change }: Order) => ({
  version: 3,
  steps: {
    go: { signal: 'go' },
    invoice: { after: 'go', task: signal === 'pending' && change !== 'undone' ? FAIL : PASS },
    // A child that succeeds with a pending signal has received its first one.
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
  run: async (order: Order, { step, submit }) => {
    const undo = { undo: () => {} };
    const seat = await step('reserve', () => seats++, order.change === 'changed' ? undo : {});
    const { handler, payload } = toChild(order, seat);
    await (await submit(handler, payload, { childKey: 'checkout', ...(order.change === 'undone' && undo) })).result();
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

async function findChild(order: Order, parent: string) {
  const filter = { parent, handler: toChild(order, null).handler };
  await eventuallyPasses(async () => expect((await reeve.tasks.list(filter)).tasks).toHaveLength(1));
  return reeve.task((await reeve.tasks.list(filter)).tasks[0]?.taskId as string);
}

const KINDS = ['workflow', 'durable'] as const;
const ORDERS = KINDS.flatMap((root) =>
  KINDS.flatMap((child) =>
    (['pending', 'received'] as const).flatMap((signal) =>
      (['undone', 'changed', 'unchanged'] as const).map((change) => ({ root, child, signal, change })),
    ),
  ),
);

test.concurrent.each(ORDERS)('retries of a $root with a $signal signal in a $child child: $change', async (order) => {
  const tags = { order: Object.values(order).join('-') };
  const task = await submitOrder(order, tags);
  const child = await findChild(order, task.taskId);
  await child.sendSignal('paid');
  if (order.signal === 'pending' && order.change === 'undone') await child.sendSignal('paid');
  await child.sendSignal('go');
  await task.finished();
  // A workflow that resumes discards a pending signal behind its failed step.
  const isDiscarded = order.child === 'workflow' && order.signal === 'pending';
  const isSafe = order.change === 'unchanged' && !isDiscarded;
  const filter = { tags, handler: order.root === 'durable' ? 'order' : 'workflow:order' };
  const preview = (options: object) => reeve.tasks.retry(filter, { ...options, dryRun: true });
  expect(await preview({})).toMatchObject({ tasks: Number(isSafe), leftOut: { cleanedUp: Number(!isSafe) } });
  const counted = expect.stringContaining('1 task may wait again');
  expect((await preview({ includeCleanedUp: true })).warning).toEqual(isSafe ? undefined : counted);
  expect(await preview({ fresh: true })).toMatchObject({ tasks: 1, warning: counted });

  const { awaitedAgain = [], kept = [], warning } = await task.retry();
  const paid = awaitedAgain.filter(({ signals }) => signals.includes('paid'));
  const inChild = { taskId: child.taskId, step: 'paid', signals: ['paid'] };
  expect(kept.filter(({ kind }) => kind === 'signal')).toEqual([]);
  expect(warning).toEqual(isSafe ? undefined : expect.stringContaining('tasks list --parent'));
  if (isSafe) expect(paid).toEqual([]);
  else if (order.change === 'undone')
    expect(paid).toEqual([{ taskId: task.taskId, step: 'checkout', signals: ['go', 'paid'] }]);
  else expect(paid).toEqual([isDiscarded ? inChild : { ...inChild, kind: 'uncertain' }]);
});

test.concurrent.each(KINDS)('the retry of a %s names a wait that reopens behind an undone step', async (root) => {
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
