import { beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler, type Reeve, type ShareableTaskHandle, type WorkflowV3 } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

const act = (name: string) => ({ handler: 'act', payload: name });
const nest = (steps: WorkflowV3['steps']) => ({
  handler: 'workflow:inner',
  payload: { workflow: { version: 3, steps } },
});
const payment = {
  card: { task: act('card') },
  refund: { undoes: 'card', task: act('refund') },
  invoice: { fallbackFor: 'card', task: act('invoice') },
  ship: { afterAny: ['card', 'invoice'], task: act('ship') },
  mail: { after: 'ship', task: act('mail') },
};

const ran: string[] = [];
let broken: readonly string[] = [];
let [packing, packed] = [deferred<undefined>(), deferred<undefined>()];
let reeve: Reeve;

beforeAll(async () => {
  const handlers = {
    act: (name: string) => {
      ran.push(name);
      if (broken.includes(name)) throw new TypeError('broken');
    },
    review: durableHandler({
      run: async (wait: string, context) => {
        if (wait === 'child') await (await context.submit('review', 'sleep', { childKey: 'inner' })).result();
        else if (wait === 'sleep') await context.sleep('pause', '1d');
        else await context.waitForSignal('approve');
      },
    }),
    pack: handler({
      run: async (_: unknown, { signal }) => {
        signal.addEventListener('abort', () => packed.reject(signal.reason));
        packing.resolve(undefined);
        await packed.promise;
        ran.push('pack');
      },
    }),
  };
  const started = await startReeve({ handlers, onError: () => {} });
  atTestEnd(started.stop);
  ({ reeve } = started);
});

async function start(steps: WorkflowV3['steps'], ...failing: readonly string[]) {
  [broken, packing, packed] = [failing, deferred(), deferred()];
  ran.length = 0;
  const run = await reeve.workflows.submit('order', { version: 3, steps });
  const finish = async () => `${(await run.finished()).outcome}: ${ran.splice(0).join(' ')}`;
  const retry = async (...next: readonly string[]) => {
    broken = next;
    return (await run.retry()).warning;
  };
  const read = async (name: string, taskId: string = run.taskId) =>
    (await reeve.workflows.get(taskId)).steps.find((step) => step.name === name);
  return { run, finish, retry, read };
}

test('an undone step stays failed while its fallback stands', async () => {
  const { finish, retry, read } = await start(payment, 'card', 'ship');
  expect(await finish()).toBe('failed: card invoice ship refund');
  expect(await retry('mail')).toBeUndefined();
  expect(await finish()).toBe('failed: ship mail');
  await retry();
  expect(await finish()).toBe('succeeded: mail');
  expect(await read('card')).toMatchObject({ state: 'failed', undone: true, tasks: { failed: 1 } });
});

test('a fallback stands after the retry of its task by id', async () => {
  const { finish, retry, read } = await start(payment, 'card', 'invoice');
  await finish();
  broken = [];
  const invoice = reeve.task((await read('invoice'))?.taskId as string);
  await invoice.retry();
  await invoice.finished();
  await retry();
  expect(await finish()).toBe('succeeded: invoice ship mail');
});

test.each([
  ['stands once all its items have succeeded', {}, ['second'], 'ship mail'],
  ['stands once its failures are within failuresMax', { failuresMax: 1 }, ['second', 'third'], 'third ship mail'],
  ['does not stand while another item has failed', {}, ['second', 'third'], 'card ship mail'],
  ['does not stand while an item has never run', { parallel: 1 }, ['second'], 'card ship mail'],
])('after the retry of an item by id, a fallback %s', async (_, options, failing, expected) => {
  const task = { handler: 'act', payload: { $from: 'item' } };
  const invoice = { fallbackFor: 'card', each: ['first', 'second', 'third'], task, ...options };
  const { run, finish, retry } = await start({ ...payment, invoice }, 'card', ...failing);
  await finish();
  broken = [];
  const { tasks } = await reeve.list({ parent: run.taskId, tags: { step: 'invoice', item: '1' } });
  const second = reeve.task(tasks[0]?.taskId as string);
  await second.retry();
  await second.finished();
  await retry();
  expect(await finish()).toBe(`succeeded: second ${expected}`);
});

test('a join stands when a retry takes the other branch, and the retry warns of it', async () => {
  const { finish, retry } = await start(payment, 'mail');
  await finish();
  expect(await retry('card')).toMatch(/step "card" runs again.*later results: step "ship"\./);
  expect(await finish()).toBe('succeeded: card invoice mail');
});

test('a step that stands is not reported as skipped by a run that ends before it', async () => {
  const { run, finish, retry, read } = await start(payment, 'mail');
  await finish();
  await retry('card', 'invoice');
  expect(await finish()).toBe('failed: card invoice refund');
  expect(await read('ship')).toMatchObject({ state: 'succeeded', kept: true, tasks: { succeeded: 1 } });
  expect((await run.finished()).error?.steps).toMatchObject({ ship: { state: 'succeeded' } });
});

test('a retry does not warn of an undone fallback that the last run did not need', async () => {
  const { finish, retry } = await start({ ...payment, void: { undoes: 'invoice', task: act('void') } }, 'card', 'ship');
  await finish();
  await retry();
  expect(await finish()).toBe('succeeded: card ship mail');
  expect(await retry()).toBeUndefined();
  expect(await finish()).toBe('succeeded: ');
});

const offer = { offer: { task: act('offer') }, withdraw: { undoes: 'offer', task: act('withdraw') } };
const awaitWait = (run: Pick<ShareableTaskHandle, 'describe'>, name: string) =>
  eventually(async () => (await run.describe()).waits?.some((wait) => wait.name === name), {
    what: `the wait ${name}`,
  });

const seats = { each: ['aisle', 'window'], parallel: 1, task: { handler: 'act', payload: { $from: 'item' } } };
const inner = { aisle: { task: act('aisle') }, window: { after: 'aisle', task: act('window') } };

test.each([
  ['item', seats, 'book[0]', 0],
  ['nested step', { task: nest(inner) }, 'aisle', 1],
  ['item two levels down', { task: nest({ book: { task: nest({ seats }) } }) }, 'seats[0]', 2],
])('a retry names the %s that it keeps behind an undone step', async (_, book, name, depth) => {
  const { run, finish, read } = await start({ ...offer, book: { after: 'offer', ...book } }, 'window');
  expect(await finish()).toBe('failed: offer aisle window withdraw');
  let taskId: string = run.taskId;
  for (let level = 0; level < depth; level += 1) taskId = (await read('book', taskId))?.taskId as string;
  broken = [];
  expect((await run.retry()).kept).toEqual([{ taskId, kind: 'step', name, after: 'offer' }]);
  expect(await finish()).toBe('succeeded: offer window');
});

test.each(['id', 'filter'])('a retry by %s waits again for the signal behind an undone step', async (by) => {
  const { run, finish } = await start(
    {
      terms: { signal: 'terms' },
      ...offer,
      offer: { ...offer.offer, after: 'terms' },
      approve: { after: 'offer', signal: 'approve' },
      notify: { after: 'approve', task: act('notify') },
      book: { after: 'notify', task: act('book') },
    },
    'book',
  );
  // The second approval stays pending.
  for (const id of ['click', 'spare']) await run.sendSignal('approve', null, { id });
  await run.sendSignal('terms', null, { id: 'click' });
  expect(await finish()).toBe('failed: offer notify book withdraw');
  broken = [];
  const { taskId, spec } = await run.describe();
  const filter = { handler: 'workflow:order', since: spec.submittedAt };
  if (by === 'filter') {
    expect(await reeve.tasks.retry(filter)).toMatchObject({ done: 0, leftOut: { cleanedUp: 1 } });
    expect(await reeve.tasks.retry(filter, { includeCleanedUp: true })).toMatchObject({ done: 1 });
  } else
    expect(await run.retry()).toMatchObject({
      awaitedAgain: [{ taskId, step: 'approve', signals: ['approve'] }],
      kept: [{ taskId, kind: 'step', name: 'notify', after: 'offer' }],
      warning: expect.stringContaining('waits again for "approve"'),
    });
  await awaitWait(run, 'approve');
  expect(ran).toEqual(['offer']);
  expect(await run.sendSignal('terms', null, { id: 'click' })).toEqual({ duplicate: true });
  expect(await run.sendSignal('approve', null, { id: 'click' })).toEqual({ duplicate: false });
  expect(await finish()).toBe('succeeded: offer book');
});

test.each([
  ['nested workflow', nest({ approve: { signal: 'approve' } })],
  ['durable step', { handler: 'review', payload: 'signal' }],
])('a bulk retry leaves out a workflow that would keep the signal of a %s', async (_, task) => {
  const book = { after: 'review', task: act('book') };
  const { run, finish, read } = await start({ ...offer, review: { after: 'offer', task }, book }, 'book');
  await eventually(async () => (await read('review'))?.taskId !== undefined, { what: 'the review begins' });
  const taskId = (await read('review'))?.taskId as string;
  await reeve.task(taskId).sendSignal('approve');
  await finish();
  const filter = { handler: 'workflow:order', since: (await run.describe()).spec.submittedAt };
  expect(await reeve.tasks.retry(filter)).toMatchObject({ done: 0, leftOut: { cleanedUp: 1 } });
  expect((await run.retry()).kept).toEqual([
    { taskId, kind: 'signal', name: 'approve', after: 'offer' },
    { taskId: run.taskId, kind: 'step', name: 'review', after: 'offer' },
  ]);
  await finish();
});

test('a failure cancels the durable steps that only wait, and lets a running task finish', async () => {
  const toReview = (payload: string) => ({ task: { handler: 'review', payload } });
  const reviews = { signal: toReview('signal'), sleep: toReview('sleep'), child: toReview('child') };
  const stock = { after: ['offer', 'go'], task: act('stock') };
  const steps = { ...offer, ...reviews, pack: { task: { handler: 'pack' } }, go: { signal: 'go' }, stock };
  const { run, finish, read } = await start(steps, 'stock');
  await packing.promise;
  await run.sendSignal('go');
  for (const name of Object.keys(reviews))
    await eventually(async () => (await read(name))?.cancelled, { what: `the step ${name} is cancelled` });
  packed.resolve(undefined);
  expect(await finish()).toBe('failed: offer stock pack withdraw');
});

const review = {
  approve: { signal: 'approve' },
  payout: { after: 'approve', task: act('payout') },
  pack: { task: { handler: 'pack' } },
  label: { after: 'pack', task: act('label') },
};

/** Fails a step while `pack` runs, and resolves when the failure has ended the wait beside it. */
async function failBesideReview(depth: number) {
  const inner = depth === 1 ? review : { review: { task: nest(review) } };
  const stock = { after: 'go', task: act('stock') };
  const started = await start({ go: { signal: 'go' }, stock, review: { task: nest(inner) } }, 'stock');
  await packing.promise;
  let taskId: string = started.run.taskId;
  for (let level = 0; level < depth; level += 1) taskId = (await started.read('review', taskId))?.taskId as string;
  await started.run.sendSignal('go');
  await eventually(async () => (await started.read('approve', taskId))?.why === 'stopped', { what: 'the wait ends' });
  return started;
}

test.each([1, 2])('a failure ends a wait at depth %i, and lets only the running task finish', async (depth) => {
  const { run, finish, retry } = await failBesideReview(depth);
  packed.resolve(undefined);
  expect(await finish()).toBe('failed: stock pack');
  await retry();
  await run.sendSignal('approve');
  await run.result();
  expect(ran.toSorted()).toEqual(['label', 'payout', 'stock']);
});

test('a cancellation reaches the running task of a nested workflow that a failure has stopped', async () => {
  const { run, finish, read } = await failBesideReview(1);
  await run.cancel();
  expect(await finish()).toBe('cancelled: stock');
  expect(await read('review')).toMatchObject({ state: 'failed', cancelled: true });
});
