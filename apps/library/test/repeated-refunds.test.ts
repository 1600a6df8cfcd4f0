/** Plays short stories of failures, cancellations and manual retries against a provider that drops a repeated key. */
import { once } from 'node:events';
import { beforeAll, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { type DurableHandlerContext, durableHandler, handler, type Reeve, type TaskHandle } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

jest.setTimeout(120_000);

/** The ways in which a run ends, by how far it has got. Any run can also be cancelled while it is `queued`. */
const ENDINGS = [['tip fails', 'tip is cancelled'], ['fee fails', 'fee is cancelled'], ['sleep is cancelled']];
const RUNS = 3;
/** To save time, the test plays only every seventh story. Set this to 1 to play all. */
const STRIDE = 7;
const QUEUES = ['default', 'charges'];

interface Shape {
  readonly payment: 'step' | 'child';
  readonly refund: 'step' | 'child' | 'awaited child' | 'awaited detached child';
  readonly hasUndo: boolean;
  readonly variant: 'rethrows' | 'returns' | 'first refund fails';
}

class Order {
  readonly shape: Shape;
  readonly story: readonly string[];
  readonly log: string[] = [];
  readonly faults: string[] = [];
  /** How many charges each key is to reverse. */
  readonly #scopes = new Map<string, number>();
  /** The key that has reversed each number of charges. */
  readonly #refunds = new Map<number, string>();
  #charges = 0;
  run = 0;
  /** Resolves when the run has got to the place of its cancellation. */
  reached = deferred<void>();
  chargeId: string | undefined;
  refundId: string | undefined;
  /** The refund that the latest retry has left to the operator. */
  namedId: string | undefined;

  constructor(shape: Shape, story: readonly string[]) {
    this.shape = shape;
    this.story = story;
  }

  get ending() {
    return this.story[this.run];
  }

  get #isRefundDown() {
    return this.shape.variant === 'first refund fails' && this.run === 0;
  }

  async charge(name: string, signal: AbortSignal) {
    if (this.ending === `${name} fails`) throw new Error('declined');
    this.log.push(name);
    this.#charges += 1;
    if (this.ending !== `${name} is cancelled`) return;
    this.reached.resolve();
    await once(signal, 'abort');
    throw signal.reason;
  }

  refund(key: string) {
    this.log.push(`refund ${key.slice(-4)}`);
    // A child keeps the payload of its submit. A step that has failed sees the present amount.
    const scope = this.#scopes.get(key) ?? this.#charges;
    if (this.shape.refund !== 'step' || !this.#isRefundDown) this.#scopes.set(key, scope);
    if (this.#isRefundDown) throw new Error('down');
    if ((this.#refunds.get(scope) ?? key) !== key) this.faults.push(`run ${this.run + 1} refunds twice`);
    this.#refunds.set(scope, key);
  }

  endRun() {
    if (!this.#refunds.has(this.#charges) && !this.#isRefundDown)
      this.faults.push(`run ${this.run + 1} does not refund`);
    this.log.push('|');
    this.run += 1;
    this.reached = deferred();
  }
}

const orders: Order[] = [];
const find = (id: number) => orders[id] as Order;
const charge = handler({
  name: 'charge',
  defaults: { queue: 'charges' },
  run: ({ id, name }: { id: number; name: string }, { signal }) => find(id).charge(name, signal),
});
const refund = handler({ name: 'refund', run: (id: number, { taskId }) => find(id).refund(taskId) });

async function buy(id: number, { step, submit, sleep }: DurableHandlerContext) {
  const order = find(id);
  if (order.shape.hasUndo) await step('reserve', () => {}, { undo: () => {} });
  for (const name of ['fare', 'tip', 'fee']) {
    if (order.shape.payment === 'step') await step(name, ({ signal }) => order.charge(name, signal));
    else {
      const child = await submit(charge, { id, name }, { childKey: name });
      order.chargeId = child.taskId;
      await child.result();
    }
  }
  order.reached.resolve();
  await sleep('sleep', '1h');
}

async function payBack(id: number, { step, submit }: DurableHandlerContext) {
  const order = find(id);
  if (order.shape.refund === 'step') return await step('refund', ({ idempotencyKey }) => order.refund(idempotencyKey));
  const child = await submit(refund, id, { childKey: 'refund', detach: order.shape.refund.includes('detached') });
  order.refundId = child.taskId;
  if (order.shape.refund.startsWith('awaited')) await child.result();
}

const rethrowing = durableHandler({
  async run(id: number, context) {
    try {
      await buy(id, context);
    } catch (error) {
      await payBack(id, context);
      throw error;
    }
  },
});

const returning = durableHandler({
  async run(id: number, context) {
    try {
      await buy(id, context);
    } catch {
      await payBack(id, context);
    }
  },
});

/** Its mail waits in a queue that has no worker. */
const mailing = durableHandler({
  async run(id: number, context) {
    const order = find(id);
    try {
      await context.step('fare', ({ signal }) => order.charge('fare', signal));
      await context.submit('mail', null, { childKey: 'mail', queue: 'unserved', detach: true });
      order.reached.resolve();
      await context.sleep('sleep', '1h');
    } catch (error) {
      await payBack(id, context);
      throw error;
    }
  },
});

const isRefunding = deferred<void>();
const refunding = durableHandler({
  async run(_: null, { step, submit }) {
    try {
      await step('ticket', () => Promise.reject(new Error('sold out')));
    } catch (error) {
      const child = await submit('refund', null, { childKey: 'refund', queue: 'unserved', detach: true });
      isRefunding.resolve();
      await child.result();
      throw error;
    }
  },
});

const itemLog: string[] = [];
const isFirstRefundOpen = deferred<void>();
const refundItem = handler({
  name: 'refundItem',
  async run(item: string, { signal }) {
    if (itemLog.push(`refund ${item}`) > 2) return;
    isFirstRefundOpen.resolve();
    await once(signal, 'abort');
    throw signal.reason;
  },
});
const refundingItems = durableHandler({
  async run(_: null, { step, submit }) {
    try {
      await step('ticket', () => Promise.reject(new Error(`sold out ${itemLog.push('ticket')}`)));
    } catch (error) {
      for (const item of ['a', 'b']) await (await submit(refundItem, item, { childKey: item })).result();
      throw error;
    }
  },
});

function listStories(runs: number, from = 0): string[][] {
  if (runs === 0) return [[]];
  const begin = (ending: string, at: number) => listStories(runs - 1, at).map((rest) => [ending, ...rest]);
  const started = ENDINGS.flatMap((endings, at) => (at < from ? [] : endings.flatMap((ending) => begin(ending, at))));
  return runs === RUNS ? started : [...started, ...begin('queued', from)];
}

let reeve: Reeve;

beforeAll(async () => {
  const handlers = { rethrowing, returning, mailing, refunding, refundingItems, refundItem, charge, refund };
  const cluster = await startReeve({ handlers, queues: QUEUES, concurrency: 1_000, onError: () => {} });
  atTestEnd(cluster.stop);
  reeve = cluster.reeve;
}, 60_000);

function toNamedId({ warning }: { readonly warning?: string }): string | undefined {
  return warning?.match(/still needed, run "reeve tasks retry (\S+)"/)?.[1];
}

async function playRun(tasks: ReadonlyMap<Order, TaskHandle>, { isRetry }: { isRetry: boolean }) {
  const each = (act: (order: Order, task: TaskHandle) => Promise<unknown>) =>
    Promise.all([...tasks].map(([order, task]) => act(order, task)));
  if (isRetry) {
    for (const queue of QUEUES) await reeve.queues.pause(queue);
    await each(async (order, task) => {
      // The operator follows the warning about a detached refund that has failed.
      order.namedId = toNamedId(await reeve.task(task.taskId).retry());
      if (order.namedId !== undefined) await reeve.task(order.namedId).retry();
      if (order.ending !== 'queued') return;
      await task.cancel();
      if (order.chargeId !== undefined) await reeve.task(order.chargeId).finished();
    });
    for (const queue of QUEUES) await reeve.queues.resume(queue);
  }
  await each(async (order, task) => {
    const finished = task.finished();
    if (order.ending !== 'queued') await Promise.race([finished, order.reached.promise.then(() => task.cancel())]);
    await finished;
    for (const taskId of [order.refundId, order.namedId]) if (taskId) await reeve.task(taskId).finished();
    order.endRun();
  });
}

/** Returns the first fault of each story. */
async function play(played: readonly Order[], toHandler: (shape: Shape) => string): Promise<string[]> {
  const submit = async (order: Order) =>
    [order, await reeve.submit(toHandler(order.shape), orders.push(order) - 1)] as const;
  const tasks = new Map(await Promise.all(played.map(submit)));
  for (let run = 0; run < RUNS; run += 1) await playRun(tasks, { isRetry: run > 0 });
  return played.flatMap(({ shape, story, log, faults: [fault] }) =>
    fault ? `${Object.values(shape)}: ${story}: ${fault}: ${log.join(' ')}` : [],
  );
}

const shapes = (['rethrows', 'returns', 'first refund fails'] as const).flatMap((variant) =>
  (['step', 'child'] as const).flatMap((payment) =>
    (['step', 'child', 'awaited child', 'awaited detached child'] as const).flatMap((refund) =>
      [false, true].map((hasUndo): Shape => ({ variant, payment, refund, hasUndo })),
    ),
  ),
);

function isCovered({ variant, refund }: Shape, [first = '', ...later]: readonly string[]): boolean {
  // A handler that returns after a failure has succeeded.
  if (variant === 'returns') return ![first, ...later].some((ending) => ending.endsWith('fails'));
  // A cancellation stops the unfinished child of a clean-up that an error has begun, unless that child has `detach`.
  return (
    variant === 'rethrows' ||
    refund === 'step' ||
    refund.includes('detached') ||
    !first.endsWith('fails') ||
    later[0] !== 'queued'
  );
}

test('each run of a story refunds exactly what is new', async () => {
  const all = shapes.flatMap((shape) =>
    listStories(RUNS).flatMap((story) => (isCovered(shape, story) ? new Order(shape, story) : [])),
  );
  const chosen = all.filter((_, at) => at % STRIDE === 0);
  expect(await play(chosen, ({ variant }) => (variant === 'returns' ? 'returning' : 'rethrowing'))).toEqual([]);
});

test.each(['step', 'child'] as const)(
  'a child that the retry has not run again gives a %s no new key',
  async (refund) => {
    const shape: Shape = { variant: 'rethrows', payment: 'step', refund, hasUndo: false };
    const order = new Order(shape, ['sleep is cancelled', 'queued', 'sleep is cancelled']);
    expect(await play([order], () => 'mailing')).toEqual([]);
  },
);

test('a retry names the child that a clean-up was awaiting when the task was cancelled', async () => {
  const task = await reeve.submit('refunding', null);
  await isRefunding.promise;
  await task.cancel();
  await task.finished();
  expect((await task.retry()).cleanUps).toEqual([{ taskId: task.taskId, step: 'child refund' }]);
});

test('a retry that has completed an interrupted clean-up with a new child does not go on to the failed step', async () => {
  const task = await reeve.submit('refundingItems', null);
  await isFirstRefundOpen.promise;
  await task.cancel();
  await task.finished();
  await task.retry();
  await task.finished();
  expect(itemLog).toEqual(['ticket', 'refund a', 'refund a', 'refund b']);
  expect((await task.retry()).cleanUps.map(({ step }) => step)).toEqual(['child a', 'child b']);
});

async function failWithRefund(refund: Shape['refund'], story: readonly string[]) {
  const order = new Order({ variant: 'first refund fails', payment: 'step', refund, hasUndo: false }, story);
  const task = reeve.task((await reeve.submit('rethrowing', orders.push(order) - 1)).taskId);
  await task.finished();
  await reeve.task(order.refundId as string).finished();
  order.endRun();
  return { order, task, refundId: order.refundId };
}

test.each([
  ['child', { fresh: true }],
  ['child', { from: 'fare' }],
  ['awaited detached child', { fresh: true }],
  ['awaited detached child', { from: 'fare' }],
] as const)('a retry that starts over names the failed %s of a clean-up: %j', async (refund, options) => {
  const { task, refundId } = await failWithRefund(refund, ['tip fails', 'tip fails']);
  expect(toNamedId(await task.retry(options))).toBe(refundId);
  await task.finished();
});

test('a retry does not name a failed refund that a later one has replaced', async () => {
  const { order, task, refundId } = await failWithRefund('awaited detached child', ['tip fails', 'fee fails']);
  expect(toNamedId(await task.retry({ repeatCaught: true }))).toBe(refundId);
  await task.finished();
  expect(order.refundId).not.toBe(refundId);
  expect(toNamedId(await task.retry())).toBeUndefined();
  await task.finished();
});
