import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler, type Reeve, type TaskId } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../src/testing.ts';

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

interface Trip {
  readonly child: string;
  /** `seat` stands for the result of the step "reserve". */
  readonly payload: unknown;
  readonly hasUndo?: boolean;
}

let submitted = deferred<TaskId>();
let begun = deferred();

const trip = durableHandler({
  async run({ child, payload, hasUndo }: Trip, { step, submit }) {
    const reserve = () => (broken === 'reserve' ? Promise.reject(new Error('Sold out')) : `seat ${++seats}`);
    const seat = await step('reserve', reserve, { undo: () => {} });
    await step('insure', () => 'policy', { undo: () => {} });
    const options = { childKey: 'leg', ...(hasUndo && { undo: () => {} }) };
    const leg = await submit(child, payload === 'seat' ? seat : payload, options);
    submitted.resolve(leg.taskId);
    return leg.result();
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

const subscribe = durableHandler({
  async run(_: null, { step }) {
    const plan = () => (broken === 'reserve' ? Promise.reject(new Error('no')) : 'card');
    await step('plan', plan, { undo: () => {} });
    await step('charge', () => {}, { undo: () => Promise.reject(new Error('no')) });
    throw new Error('no');
  },
});

const approve = durableHandler({
  async run(_: null, { step, waitForSignal }) {
    await waitForSignal('ok');
    await step('mail', () => {});
    await step('hold', () => {}, { undo: () => {} });
    return step('print', () => ticket('any'));
  },
});

const refund = durableHandler({
  async run(_: null, { step }) {
    await step('charge', () => {}, { undo: () => Promise.reject(new Error('no')) });
    return step('print', () => ticket('any'));
  },
});

/** Waits for the cancellation if it has the first seat. */
async function hang(seat: string, { signal }: { signal: AbortSignal }): Promise<string> {
  begun.resolve();
  if (seat === 'seat 1') await new Promise((resolve) => signal.addEventListener('abort', resolve));
  return seat;
}

/** Is cancelled in front of its step, or inside it. */
const pause = (where: 'before' | 'before undo' | 'inside') =>
  durableHandler({
    async run(seat: string, context) {
      if (where !== 'inside') await hang(seat, context);
      return context.step('hold', (step) => hang(seat, step), where === 'before undo' ? { undo: () => {} } : {});
    },
  });

function ticket(text: string): string {
  ran.push(`print ${text}`);
  if (broken === 'ticket') throw new Error('The printer is down');
  return text;
}

beforeAll(async () => {
  const pauses = { before: pause('before'), 'before-undo': pause('before undo'), inside: pause('inside') };
  const hangs = (seat: string, context: { signal: AbortSignal }) =>
    hang(seat, context).then(() => context.signal.throwIfAborted());
  const handlers = { approve, book, deliver, hangs, quote, refund, saga, subscribe, ticket, tour, trip, ...pauses };
  const cluster = await startReeve({ handlers });
  atTestEnd(cluster.stop);
  reeve = cluster.reeve;
}, 60_000);

beforeEach(() => {
  seats = 0;
  [submitted, begun] = [deferred<TaskId>(), deferred()];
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
  expect((await task.retry()).kept).toBeUndefined();
  expect([await task.result(), ran.splice(0)]).toEqual([
    ['seat 2', 'seat 2'],
    ['seat 2', 'print seat 2'],
  ]);
});

test('a retry undoes a resumed child before the step in front of it, which has run again', async () => {
  broken = 'ticket';
  const task = await reeve.submit('tour', null);
  await task.finished();
  expect(ran.splice(0)).toEqual(['print any', 'release seat 1']);
  broken = undefined;
  await task.retry();
  await task.finished();
  expect(ran.splice(0)).toEqual(['print any', 'recall', 'shred', 'release seat 2']);
});

test('a failed child waits for the undone step also if a retry has not got past that step', async () => {
  const task = await failOnce('seat', 'ticket');
  broken = 'reserve';
  await task.retry();
  expect([(await task.finished()).outcome, ran]).toEqual(['failed', []]);
  broken = undefined;
  await task.retry();
  await task.result();
  expect(ran.splice(0)).toEqual(['seat 2', 'print seat 2']);
});

test('a retry resumes a failed durable child after the undone step', async () => {
  const task = await failOnce('durable', 'ticket');
  await task.retry();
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
    warning: expect.stringMatching(/"offer" runs again.*signal "review".*--fresh/),
  });
  expect(await task.result()).toBe(2);
});

test.each<[string, Plan, typeof broken]>([
  ['succeeded child', 'seat', 'end'],
  ['failed child with recorded steps', 'durable seat', 'ticket'],
])('a retry fails if a %s was given the undone result, and the next one has to start over', async (_, plan, fault) => {
  const task = await failOnce(plan, fault);
  await task.retry();
  const { error } = await task.finished();
  expect(error).toMatchObject({ code: 'step_changed', message: expect.stringMatching(/"ticket".*"reserve".*--fresh/) });
  expect(ran.splice(0)).toEqual(['seat 2', 'release seat 2']);
  await expect(task.retry()).rejects.toMatchObject({
    code: 'task_not_resumable',
    message: expect.stringMatching(/--from "reserve".*--fresh/),
  });
  await task.retry({ from: 'reserve' });
  expect(await task.result()).toEqual(['seat 3', 'seat 3']);
  ran.length = 0;
});

const APPROVAL = {
  steps: { ok: { signal: 'ok' }, print: { after: 'ok', task: { handler: 'ticket', payload: 'any' } } },
};

test.each<[string, Trip, string[]]>([
  ['child', { child: 'approve', payload: null }, ['mail']],
  ['child with an undo', { child: 'approve', payload: null, hasUndo: true }, ['mail']],
  [
    'workflow',
    { child: 'workflow:leg', payload: { input: null, workflow: { version: 3, ...APPROVAL } }, hasUndo: true },
    [],
  ],
])(
  'a retry names what a failed %s keeps behind an undone step, and a bulk retry leaves the task out',
  async (_, plan, names) => {
    broken = 'ticket';
    const task = await reeve.submit('trip', plan, { tags: { test: 'kept' } });
    const taskId = await submitted.promise;
    await reeve.task(taskId).sendSignal('ok');
    // The second run does not get to the child.
    for (const fault of ['reserve', undefined] as const) {
      await task.finished();
      expect(await reeve.tasks.retry({ tags: { test: 'kept' }, handler: 'trip' })).toMatchObject({
        done: 0,
        leftOut: { cleanedUp: 1 },
      });
      broken = fault;
      const { kept = [], awaitedAgain, warning } = await task.retry();
      expect(kept).toEqual(names.map((name) => ({ taskId, kind: 'step', name, after: 'reserve' })));
      expect(awaitedAgain).toEqual([{ taskId, step: 'ok', signals: ['ok'], kind: 'uncertain' }]);
      expect(warning).toContain(`"ok" of task ${taskId}`);
    }
    await task.result();
    ran.length = 0;
  },
);

test.each<[string, string, string | undefined]>([
  ['a plain child that was running', 'hangs', 'step_changed'],
  ['a child inside a step', 'inside', 'step_changed'],
  ['a child in front of a step', 'before', undefined],
  ['a child in front of a step with an undo', 'before-undo', undefined],
])('after the cancellation of %s (%s), a retry with another payload has the error %s', async (_, child, code) => {
  const task = await reeve.submit('trip', { child, payload: 'seat', hasUndo: true });
  await begun.promise;
  await task.cancel();
  await task.finished();
  await task.retry();
  const { error, result } = await task.finished();
  const changed = { code, message: expect.stringContaining('--from "reserve"') };
  expect(error ?? result).toEqual(code === undefined ? 'seat 2' : expect.objectContaining(changed));
});

test('a retry says that an undo in a child did not complete', async () => {
  broken = 'ticket';
  const task = await reeve.submit('trip', { child: 'refund', payload: null });
  await task.finished();
  broken = undefined;
  const { notUndone, warning } = await task.retry();
  expect(notUndone).toMatchObject([{ step: 'charge' }]);
  expect(warning).toMatch(/The step "undo charge" of task \S+ did not complete/);
  expect(warning).not.toContain('reversed');
  await task.result();
  ran.length = 0;
});

test('a retry names a failed undo also if the retry before it has failed in the undone step', async () => {
  broken = undefined;
  const task = await reeve.submit('subscribe', null);
  await task.finished();
  broken = 'reserve';
  for (const _ of [1, 2]) {
    expect((await task.retry()).notUndone).toEqual([{ taskId: task.taskId, step: 'charge' }]);
    await task.finished();
  }
});
