import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { durableHandler, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

jest.setTimeout(60_000);

/** The kind of child, what it gets, and whether it is submitted before the step. */
type Plan = 'seat' | 'constant' | 'first' | 'sharded' | 'durable' | 'durable seat' | 'saga seat';

const ran: string[] = [];
let broken: 'reserve' | 'ticket' | 'end' | undefined;
let seats = 0;
let reeve: Reeve;

const book = durableHandler({
  async run(plan: Plan, { step, submit }) {
    const options = { childKey: 'ticket', ...(plan === 'sharded' && { shards: 1 }) };
    const child = plan === 'saga seat' ? 'saga' : plan.startsWith('durable') ? 'deliver' : 'ticket';
    const print = (text: string) => submit(child, text, options);
    const early = plan === 'first' ? await print('any') : undefined;
    const reserve = () => {
      if (broken === 'reserve') throw new Error('Sold out');
      seats += 1;
      ran.push(`seat ${seats}`);
      return `seat ${seats}`;
    };
    const seat = await step('reserve', reserve, { undo: (old) => ran.push(`release ${old}`) });
    if (plan === 'constant') await step('label', () => seat);
    const ticket = await (early ?? (await print(plan.endsWith('seat') ? seat : 'any'))).result();
    if (broken === 'end') throw new Error('no');
    return [seat, ticket];
  },
});

const deliver = durableHandler({
  async run(text: string, { step }) {
    await step('bill', () => ran.push('bill'));
    return step('print', () => ticket(text));
  },
});

const saga = durableHandler({
  async run(text: string, { step }) {
    await step('bill', () => ran.push(`bill ${text}`), { undo: () => {} });
    return step('print', () => ticket(text));
  },
});

const quote = durableHandler({
  async run(_: null, { step, waitForSignal }) {
    const seat = await step('offer', () => ++seats, { undo: () => {} });
    await waitForSignal('review');
    return step('book', () => (seat === 1 ? Promise.reject(new Error('no')) : seat), { retries: 0 });
  },
});

const tour = durableHandler({
  async run(_: null, { step, submit }) {
    await step('reserve', () => ++seats, { undo: (seat) => ran.push(`release seat ${seat}`) });
    const printed = await submit('ticket', 'any', { childKey: 'ticket', undo: () => ran.push('shred') });
    await printed.result();
    await step('mail', () => {}, { undo: () => ran.push('recall') });
    throw new Error('no');
  },
});

function ticket(text: string): string {
  ran.push(`print ${text}`);
  if (broken === 'ticket') throw new Error('The printer is down');
  return text;
}

beforeAll(async () => {
  const handlers = { book, deliver, quote, saga, ticket, tour };
  const cluster = await startReeve({ handlers });
  atTestEnd(cluster.stop);
  reeve = cluster.reeve;
}, 60_000);

beforeEach(() => {
  seats = 0;
});

async function failOnce(plan: Plan, fault: typeof broken) {
  broken = fault;
  const task = await reeve.submit('book', plan);
  await task.finished();
  expect(ran.splice(0)).toContain('release seat 1');
  broken = undefined;
  return task;
}

test('a retry runs a failed child after the undone step, with its new result', async () => {
  const task = await failOnce('seat', 'ticket');
  await task.retry();
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', 'seat 2'],
    ['seat 2', 'print seat 2'],
  ]);
});

test('a retry undoes the new task of an undone child before the step in front of it, which has run again', async () => {
  broken = 'ticket';
  const task = await reeve.submit('tour', null);
  await task.finished();
  expect(ran.splice(0)).toEqual(['print any', 'shred', 'release seat 1']);
  broken = undefined;
  await task.retry();
  await task.finished();
  expect(ran.splice(0)).toEqual(['print any', 'recall', 'shred', 'release seat 2']);
});

test('a failed child waits for the undone step also if a retry has not got past that step', async () => {
  const task = await failOnce('seat', 'ticket');
  broken = 'reserve';
  await task.retry();
  expect([(await task.finished()).outcome, ran.splice(0)]).toEqual(['failed', ['release undefined']]);
  broken = undefined;
  await task.retry();
  await task.result();
  expect(ran.splice(0)).toEqual(['seat 2', 'print seat 2']);
});

test('a retry keeps the steps of a failed child behind an undone step only on request', async () => {
  const task = await failOnce('durable', 'ticket');
  await expect(task.retry()).rejects.toMatchObject({ facts: { inPlace: [{ name: 'child ticket' }] } });
  await task.retry({ keep: true });
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', 'any'],
    ['seat 2', 'print any'],
  ]);
});

test('a retry starts a failed durable child over with the new result, if it has undone all its work', async () => {
  const task = await failOnce('saga seat', 'ticket');
  await task.retry();
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', 'seat 2'],
    ['seat 2', 'bill seat 2', 'print seat 2'],
  ]);
});

test('a retry resumes a failed sharded child after the undone step', async () => {
  const task = await failOnce('sharded', 'ticket');
  await task.retry();
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', ['any']],
    ['seat 2', 'print any'],
  ]);
});

test.each<[string, Plan, typeof broken]>([
  ['a failed child that preceded the undone step', 'first', 'ticket'],
  ['a succeeded child whose payload is the same', 'constant', 'end'],
])('a retry resumes with %s', async (_, plan, fault) => {
  const task = await failOnce(plan, fault);
  const { kept } = await task.retry({ keep: plan !== 'first' });
  expect(kept.map(({ kind, name }) => `${kind} ${name}`)).toEqual(
    plan === 'first' ? [] : ['step label', 'child child ticket'],
  );
  expect(await task.result()).toEqual(['seat 2', 'any']);
  ran.length = 0;
});

test('a retry that would discard a signal is refused, by id and in bulk', async () => {
  const task = await reeve.submit('quote', null);
  await task.sendSignal('review');
  await task.finished();
  expect(await reeve.tasks.retry({ handler: 'quote' })).toMatchObject({ done: 0, leftOut: { refused: 1 } });
  await expect(task.retry()).rejects.toMatchObject({ facts: { inPlace: [{ name: 'review' }, { name: 'book' }] } });
  expect(await reeve.tasks.retry({ handler: 'quote' }, { keep: true })).toMatchObject({ done: 1 });
  expect(await task.result()).toBe(2);
});

test.each<[string, Plan, typeof broken]>([
  ['succeeded child', 'seat', 'end'],
  ['failed child with recorded steps', 'durable seat', 'ticket'],
])('a retry is refused if a %s was given the undone result, and `from` replaces it', async (_, plan, fault) => {
  const task = await failOnce(plan, fault);
  await expect(task.retry()).rejects.toMatchObject({ code: 'retry_refused' });
  await task.retry({ from: 'reserve' });
  expect(await task.result()).toEqual(['seat 2', 'seat 2']);
  ran.length = 0;
});
