import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { durableHandler, type Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

jest.setTimeout(60_000);

/** What the child gets, and whether it is submitted before the step. */
type Plan = 'seat' | 'constant' | 'first';

const ran: string[] = [];
let broken: 'ticket' | 'end' | undefined;
let seats = 0;
let reeve: Reeve;

const book = durableHandler({
  async run(plan: Plan, { step, submit }) {
    const print = (text: string) => submit('ticket', text, { childKey: 'ticket' });
    const early = plan === 'first' ? await print('any') : undefined;
    const reserve = () => {
      seats += 1;
      ran.push(`seat ${seats}`);
      return `seat ${seats}`;
    };
    const seat = await step('reserve', reserve, { undo: (old) => ran.push(`release ${old}`) });
    if (plan === 'constant') await step('label', () => seat);
    const ticket = await (early ?? (await print(plan === 'seat' ? seat : 'any'))).result();
    if (broken === 'end') throw new Error('no');
    return [seat, ticket];
  },
});

const quote = durableHandler({
  async run(_: null, { step, waitForSignal }) {
    const seat = await step('offer', () => ++seats, { undo: () => {} });
    await waitForSignal('review');
    return step('book', () => (seat === 1 ? Promise.reject(new Error('no')) : seat), { retries: 0 });
  },
});

function ticket(text: string): string {
  ran.push(`print ${text}`);
  if (broken === 'ticket') throw new Error('The printer is down');
  return text;
}

beforeAll(async () => {
  const cluster = await startReeve({ handlers: { book, quote, ticket } });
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

test('a retry is refused if a failed child would run before the undone step that it followed', async () => {
  const task = await failOnce('seat', 'ticket');
  await expect(task.retry()).rejects.toMatchObject({
    code: 'task_not_resumable',
    message: expect.stringMatching(/"reserve", which was undone.*--fresh/),
  });
  expect(await reeve.tasks.retry({ handler: 'book' })).toMatchObject({ done: 0, failed: 1 });
  await task.retry({ fresh: true });
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', 'seat 2'],
    ['seat 2', 'print seat 2'],
  ]);
});

test.each<[string, Plan, typeof broken]>([
  ['a failed child that preceded the undone step', 'first', 'ticket'],
  ['a succeeded child whose payload is the same', 'constant', 'end'],
])('a retry resumes with %s', async (_, plan, fault) => {
  const task = await failOnce(plan, fault);
  const { kept = [] } = await task.retry();
  expect(kept.map(({ kind, name }) => `${kind} ${name}`)).toEqual(
    plan === 'first' ? [] : ['step label', 'child ticket'],
  );
  expect(await task.result()).toEqual(['seat 2', 'any']);
  ran.length = 0;
});

test('a bulk retry leaves out a task that would keep a signal after an undone step, and a retry by id names it', async () => {
  const task = await reeve.submit('quote', null);
  await task.sendSignal('review');
  await task.finished();
  const filter = { handler: 'quote' };
  expect(await reeve.tasks.retry(filter)).toMatchObject({ done: 0, leftOut: { cleanedUp: 1 } });
  expect(await reeve.tasks.retry(filter, { includeCleanedUp: true, dryRun: true })).toMatchObject({ tasks: 1 });
  expect(await task.retry()).toMatchObject({
    kept: [{ taskId: task.taskId, kind: 'signal', name: 'review', after: 'offer' }],
    warning: expect.stringMatching(/"offer" was undone.*signal "review".*--fresh/),
  });
  expect(await task.result()).toBe(2);
});

test('a retry fails if a succeeded child was given the undone result', async () => {
  const task = await failOnce('seat', 'end');
  await task.retry();
  const { error } = await task.finished();
  expect(error).toMatchObject({ code: 'step_changed', message: expect.stringMatching(/"ticket".*"reserve".*--fresh/) });
  expect(ran.splice(0)).toEqual(['seat 2', 'release seat 2']);
});
