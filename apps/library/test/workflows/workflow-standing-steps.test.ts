import { beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, handler, type Reeve, type ShareableTaskHandle, type WorkflowV3 } from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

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
    return (await run.retry({ keep: true })).kept.map(({ name }) => name);
  };
  const read = async (name: string, taskId: string = run.taskId) =>
    (await reeve.workflows.get(taskId)).steps.find((step) => step.name === name);
  return { run, finish, retry, read };
}

test('an undone step stays failed while its fallback stands', async () => {
  const { finish, retry, read } = await start(payment, 'card', 'ship');
  expect(await finish()).toBe('failed: card refund invoice ship');
  expect(await retry('mail')).toEqual([]);
  expect(await finish()).toBe('failed: ship mail');
  await retry();
  expect(await finish()).toBe('succeeded: mail');
  expect(await read('card')).toMatchObject({ state: 'failed', undone: true, tasks: { failed: 1 } });
});

test('a join stands when a retry that keeps it takes the other branch', async () => {
  const { finish, retry } = await start(payment, 'mail');
  await finish();
  expect(await retry('card')).toEqual(['ship']);
  expect(await finish()).toBe('succeeded: card refund invoice mail');
});

test('a step that stands is not reported as skipped by a run that ends before it', async () => {
  const { run, finish, retry, read } = await start(payment, 'mail');
  await finish();
  await retry('card', 'invoice');
  expect(await finish()).toBe('failed: card refund invoice');
  expect(await read('ship')).toMatchObject({ state: 'succeeded', kept: true, tasks: { succeeded: 1 } });
  expect((await run.finished()).error?.steps).toMatchObject({ ship: { state: 'succeeded' } });
});

test('a step stays failed if its fallback was undone, and the fallback runs again', async () => {
  const { finish, retry } = await start({ ...payment, void: { undoes: 'invoice', task: act('void') } }, 'card', 'ship');
  await finish();
  await retry();
  expect(await finish()).toBe('succeeded: invoice ship mail');
});

const offer = { offer: { task: act('offer') }, withdraw: { undoes: 'offer', task: act('withdraw') } };
const awaitWait = (run: Pick<ShareableTaskHandle, 'describe'>, name: string) =>
  eventually(async () => (await run.describe()).waits?.some((wait) => wait.name === name), {
    what: `the wait ${name}`,
  });

const seats = { each: ['aisle', 'window'], parallel: 1, task: { handler: 'act', payload: { $from: 'item' } } };
const inner = { aisle: { task: act('aisle') }, window: { after: 'aisle', task: act('window') } };

test.each([
  ['an item', seats, 'book[0]'],
  ['a nested step', { task: nest(inner) }, 'book'],
  ['an item two levels down', { task: nest({ book: { task: nest({ seats }) } }) }, 'book'],
])('a retry is refused for %s behind an undone step, unless it keeps that', async (_, book, name) => {
  const { run, finish, retry } = await start({ ...offer, book: { after: 'offer', ...book } }, 'window');
  expect(await finish()).toBe('failed: offer aisle window withdraw');
  await expect(run.retry()).rejects.toMatchObject({ facts: { inPlace: [{ name }] } });
  await retry();
  expect(await finish()).toBe('succeeded: offer window');
});

test('a retry waits again for an answer behind an undone step', async () => {
  const approve = { after: 'offer', signal: 'approve' };
  const { run, finish } = await start(
    {
      ...offer,
      approve,
      book: { after: 'approve', task: act('book') },
      unbook: { undoes: 'book', task: act('unbook') },
    },
    'book',
  );
  await awaitWait(run, 'approve');
  await run.sendSignal('approve', null, { wait: 'approve' });
  expect(await finish()).toBe('failed: offer book unbook withdraw');
  broken = [];
  await run.retry();
  await awaitWait(run, 'approve');
  expect(ran).toEqual(['offer']);
  await run.sendSignal('approve', null, { id: 'new' });
  expect(await finish()).toBe('succeeded: offer book');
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
