import { beforeAll, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { DoNotRetry, durableHandler, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runWorker } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';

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
    await waitForSignal('go');
    return (await waitForSignal('approve', { timeout: 1 }))?.name ?? 'unapproved';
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
  expect((await task.retry({ from: 'reserve' })).warning).toBeUndefined();
  await task.finished();
  expect([listEffects('e'), countKeys('e')]).toEqual(['reserve print ticket release reserve print ticket release', 8]);
});

test('retry({ from }) discards pending signals', async () => {
  const task = await reeve.submit('approval', null);
  for (const name of ['approve', 'approve', 'go']) await task.sendSignal(name);
  expect(await task.result()).toBe('approve');
  await task.retry({ from: 'draft' });
  await task.sendSignal('go');
  expect(await task.result()).toBe('unapproved');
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
  expect(await reeve.tasks.retry({}, { fromRelease: 'v2' })).toMatchObject({ tasks: 2, done: 2 });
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
