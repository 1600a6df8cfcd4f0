import { beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { handler, type Reeve, type WorkflowV3 } from '@reeve/sdk';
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

test('a join stands when a retry takes the other branch, and the retry warns of it', async () => {
  const { finish, retry } = await start(payment, 'mail');
  await finish();
  expect(await retry('card')).toMatch(/runs "card" again.*later steps: "ship"\..*--from card/);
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
