import { randomUUID } from 'node:crypto';
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import {
  durableHandler,
  handler,
  type Reeve,
  type RetryOptions,
  type ShareableTaskHandle,
  type WorkflowDefinition,
} from '@reeve/sdk';
import { atTestEnd, eventually } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

/** The effects at a provider that honours idempotency keys. */
const ledger: string[] = [];
const keys = new Set<string>();
/** `down` fails before its effect, `lossy` after it, and `slow` has its effect and never answers. */
const faults = new Map<string, 'down' | 'lossy' | 'slow'>();
let reeve: Reeve;

async function provide(name: string, key: string, signal: AbortSignal): Promise<string> {
  const fault = faults.get(name);
  if (fault === 'down') throw new Error(`${name} is down`);
  if (!keys.has(key)) ledger.push(name);
  keys.add(key);
  if (fault === 'lossy') throw new Error(`the reply of ${name} was lost`);
  if (fault === 'slow') await new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
  return key;
}

const handlers = {
  act: handler({ run: (name: string, { taskId, signal }) => provide(name, taskId, signal) }),
  each: handler({
    run: async ({ names, byKey }: { names: readonly string[]; byKey: boolean }, { submit }) => {
      const children = await Promise.all(names.map((name) => submit('act', name, byKey ? { childKey: name } : {})));
      await Promise.all(children.map((child) => child.finished()));
      for (const child of children) await child.result();
    },
  }),
  plainOrder: handler({
    run: async (_: unknown, { submit }) => {
      await (await submit('act', 'charge')).result();
      await (await submit('act', 'ship')).result().catch(async (error: unknown) => {
        await (await submit('act', 'refund')).result();
        throw error;
      });
    },
  }),
  plainPayment: handler({
    run: async (_: unknown, { submit }) => {
      const card = await submit('act', 'card');
      await card.result().catch(async () => (await submit('act', 'invoice')).result());
      return card.taskId;
    },
  }),
  durableOrder: durableHandler({
    run: async (_: unknown, { step, submit }) => {
      const payment = await step('charge', ({ idempotencyKey, signal }) => provide('charge', idempotencyKey, signal), {
        undo: (_payment, { idempotencyKey, signal }) => provide('refund', idempotencyKey, signal),
      });
      return (await submit('shipPaid', payment, { childKey: 'ship' })).result();
    },
  }),
  shipPaid: handler({
    run: (payment: string, { taskId, signal }) => provide('ship', taskId, signal).then(() => payment),
  }),
};

beforeAll(async () => {
  const started = await startReeve({ handlers, onError: () => {} });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

beforeEach(() => {
  ledger.length = 0;
  faults.clear();
});

const act = (name: string, options = {}) => ({ task: { handler: 'act', payload: name, ...options } });
const submit = (steps: WorkflowDefinition['steps'], options = {}) =>
  reeve.workflows.submit('order', { version: 3, steps }, null, options);
const finish = async (task: ShareableTaskHandle) => [(await task.finished()).outcome, ...ledger];
const refusal = (reason: string, ...names: readonly string[]) => ({
  code: 'retry_refused',
  facts: { reason, inPlace: names.map((name) => ({ name })) },
});

/** Repairs the providers, and returns the outcome of the retry with the whole ledger. */
async function retry(task: ShareableTaskHandle, options: RetryOptions = {}) {
  await task.finished();
  faults.clear();
  await task.retry(options);
  return finish(task);
}

test('the failed child of a plain parent needs keep once other work has followed it', async () => {
  faults.set('card', 'down');
  const parent = await reeve.submit('plainPayment');
  const card = reeve.task((await parent.result()) as string);
  faults.clear();
  await expect(card.retry()).rejects.toMatchObject({
    code: 'retry_refused',
    facts: { inPlace: [{ name: 'child 2' }] },
  });
  expect(await reeve.tasks.retry({ parent: parent.taskId, state: 'failed' })).toMatchObject({
    leftOut: { refused: 1 },
  });
  expect(ledger).toEqual(['invoice']);
  await card.retry({ keep: true });
  await card.result();
  expect(ledger).toEqual(['invoice', 'card']);
});

describe('the retry of a plain parent', () => {
  test.each([false, true])(
    'keeps its succeeded children, and resumes the others under their ids (by key: %s)',
    async (byKey) => {
      faults.set('bob', 'lossy').set('cy', 'down');
      const task = await reeve.submit('each', { names: ['ada', 'bob', 'cy'], byKey });
      await task.finished();
      const { reopen } = await task.retry({ keep: true });
      expect(reopen.map(({ name }) => name).sort()).toEqual(byKey ? ['child bob', 'child cy'] : ['child 2', 'child 3']);
      expect((await retry(task, { keep: true })).sort()).toEqual(['ada', 'bob', 'cy', 'succeeded']);
      expect(await retry(task, { fresh: true })).toHaveLength(7);
    },
  );

  test('is refused after a succeeded child was deleted, until it is fresh', async () => {
    faults.set('bob', 'down');
    const task = await reeve.submit('each', { names: ['ada', 'bob'], byKey: true });
    await task.finished();
    expect(await reeve.tasks.delete({ parent: task.taskId, state: 'succeeded' })).toMatchObject({ done: 1 });
    await expect(retry(task)).rejects.toMatchObject({ code: 'task_not_resumable' });
    faults.set('bob', 'down');
    await task.retry({ fresh: true });
    expect(await retry(task, { keep: true })).toEqual(['succeeded', 'ada', 'ada', 'bob']);
  });

  test('is refused after a child has reacted to the failure of another', async () => {
    faults.set('ship', 'down');
    const task = await reeve.submit('plainOrder');
    await expect(retry(task)).rejects.toMatchObject(refusal('work_in_place', 'child 3'));
    expect(await retry(task, { fresh: true })).toEqual(['succeeded', 'charge', 'refund', 'charge', 'ship']);
  });
});

describe('the retry of a durable parent', () => {
  test('completes a failed refund, and then resumes its child with the new payment', async () => {
    faults.set('ship', 'down').set('refund', 'down');
    const task = await reeve.submit('durableOrder');
    expect(await retry(task)).toEqual(['succeeded', 'charge', 'refund', 'charge', 'ship']);
    expect(await task.result()).toBe([...keys].at(-2));
    expect(await reeve.tasks.count({ parent: task.taskId })).toBe(1);
  });

  test('cannot be replaced by that of its child', async () => {
    faults.set('ship', 'down');
    const task = await reeve.submit('durableOrder');
    await task.finished();
    const [child] = (await reeve.tasks.list({ parent: task.taskId })).tasks;
    await expect(retry(reeve.task(child?.taskId ?? ''))).rejects.toMatchObject(refusal('not_root'));
    expect(await reeve.tasks.retry({ parent: task.taskId })).toMatchObject({ done: 0, leftOut: { refused: 1 } });
  });
});

describe('a failed step of a workflow', () => {
  const card = act('card', { timeoutMs: 200 });
  const invoice = { fallbackFor: 'card', ...act('invoice') };
  const refund = { undoes: 'card', ...act('refund') };

  test.each(['lossy', 'slow'] as const)('is retried under its id: %s', async (fault) => {
    faults.set('card', fault);
    expect(await retry(await submit({ card }))).toEqual(['succeeded', 'card']);
  });

  test.each(['lossy', 'slow'] as const)(
    'is undone before its fallback, and stays failed in a retry: %s',
    async (fault) => {
      faults.set('card', fault).set('ship', 'down');
      const run = await submit({ card, invoice, refund, ship: { afterAny: ['card', 'invoice'], ...act('ship') } });
      expect(await retry(run)).toEqual(['succeeded', 'card', 'refund', 'invoice', 'ship']);
    },
  );

  test('gets no fallback if its undo fails', async () => {
    faults.set('card', 'lossy').set('refund', 'down');
    const run = await submit({ card, invoice, refund });
    expect(await run.finished()).toMatchObject({ outcome: 'failed', error: { undoFailed: true } });
    expect(await retry(run)).toEqual(['succeeded', 'card', 'refund', 'card']);
  });

  test.each([
    [false, ['failed', 'card']],
    [true, ['succeeded', 'card', 'invoice']],
  ])('without an undo gets a fallback after a timeout only if it is repeatable: %s', async (repeatable, expected) => {
    faults.set('card', 'slow');
    expect(await finish(await submit({ card: { ...card, repeatable }, invoice }))).toEqual(expected);
  });

  test('that was allowed runs again only with repeatCaught', async () => {
    faults.set('mail', 'down');
    const run = await submit({ mail: { allowFailure: true, ...act('mail') }, ship: { after: 'mail', ...act('ship') } });
    expect(await retry(run)).toEqual(['succeeded', 'ship']);
    expect(await retry(run, { repeatCaught: true })).toEqual(['succeeded', 'ship', 'mail']);
  });
});

describe('the retry of a workflow', () => {
  const charge = act('charge');
  const ship = { after: 'charge', ...act('ship') };
  const cleanUp = { after: 'ship', run: 'failed', ...act('refund') } as const;
  const refund = { undoes: 'charge', ...act('refund') };

  test('is refused after a clean-up step, by id, in a dry run and in bulk', async () => {
    faults.set('ship', 'down');
    const tags = { test: randomUUID() };
    const run = await submit({ charge, ship, cleanUp }, { tags });
    for (const dryRun of [true, false])
      await expect(retry(run, { dryRun })).rejects.toMatchObject(refusal('work_in_place', 'cleanUp'));
    const warning = expect.stringContaining('"cleanUp"');
    expect(await reeve.tasks.retry({ tags })).toMatchObject({ done: 0, leftOut: { refused: 1, children: 1 }, warning });
    const plan = { reopen: [{ name: 'ship' }], discard: [], kept: [{ name: 'cleanUp' }] };
    expect(await run.retry({ keep: true, dryRun: true })).toMatchObject(plan);
    expect(await reeve.tasks.retry({ tags }, { from: 'charge' })).toMatchObject({ done: 1 });
    expect(await finish(run)).toEqual(['succeeded', 'charge', 'refund', 'charge', 'ship']);
  });

  test('with a renamed step is refused, until from names the old one', async () => {
    faults.set('ship', 'down');
    const run = await submit({ charge, ship });
    await run.finished();
    faults.clear();
    const workflow = { steps: { pay: charge, ship: { ...ship, after: 'pay' } } };
    for (const keep of [false, true])
      await expect(reeve.workflows.retry(run.taskId, { workflow, keep })).rejects.toMatchObject(
        refusal('work_in_place', 'charge'),
      );
    await reeve.workflows.retry(run.taskId, { workflow, from: 'charge' });
    expect(await finish(run)).toEqual(['succeeded', 'charge', 'charge', 'ship']);
  });

  test('with a correction keeps a changed result on request, and the id of a step whose task is the same', async () => {
    faults.set('ship', 'lossy');
    const run = await submit({ charge, ship });
    await run.finished();
    faults.clear();
    const check = { after: 'charge', ...act('check') };
    const workflow = { steps: { charge: act('charge', { retries: 1 }), check, ship: { ...ship, after: 'check' } } };
    await expect(reeve.workflows.retry(run.taskId, { workflow })).rejects.toMatchObject(
      refusal('work_in_place', 'charge'),
    );
    await reeve.workflows.retry(run.taskId, { workflow, keep: true });
    expect(await finish(run)).toEqual(['succeeded', 'charge', 'ship', 'check']);
  });

  test('with a correction starts a failed step over whose task has changed', async () => {
    faults.set('ship', 'down');
    const run = await submit({ charge, ship: { ...ship, task: { handler: 'shipPaid' } } });
    await run.finished();
    await reeve.workflows.retry(run.taskId, { workflow: { steps: { charge, ship: { ...ship, ...act('post') } } } });
    expect(await finish(run)).toEqual(['succeeded', 'charge', 'post']);
  });

  test('repeats a repeatable step that follows an undone one', async () => {
    faults.set('ship', 'down');
    const run = await submit({
      charge,
      refund,
      mail: { after: 'charge', repeatable: true, ...act('mail') },
      ship: { ...ship, after: 'mail' },
    });
    expect(await retry(run)).toEqual(['succeeded', 'charge', 'mail', 'refund', 'charge', 'mail', 'ship']);
  });

  test.each([{ from: 'charge' }, { fresh: true }])(
    'with %j needs force to repeat work that was not undone',
    async (flags) => {
      const run = await submit({ charge, refund });
      await expect(retry(run, flags)).rejects.toMatchObject(refusal('undo_not_run', 'charge'));
      expect(await retry(run, { ...flags, force: true })).toEqual(['succeeded', 'charge', 'charge']);
    },
  );

  test('is refused if a signal follows an undone step, unless it keeps that', async () => {
    faults.set('ship', 'down');
    const run = await submit({
      charge,
      refund,
      paid: { after: 'charge', signal: 'paid' },
      ship: { ...ship, after: 'paid' },
    });
    await run.sendSignal('paid');
    await expect(retry(run)).rejects.toMatchObject(refusal('work_in_place', 'paid', 'ship'));
    expect(await retry(run, { keep: true })).toEqual(['succeeded', 'charge', 'refund', 'charge', 'ship']);
  });

  test('gives a command that resumes the new result of an undone step', async () => {
    const check = { task: { argv: ['test', { $from: 'charge' }, '=', { $from: 'input', default: '' }] } };
    const run = await submit({ charge, refund, check });
    const readCheck = async () =>
      reeve.task((await reeve.workflows.get(run.taskId)).steps.at(-1)?.taskId ?? '').describe();
    await run.finished();
    const first = await readCheck();
    await retry(run);
    expect(await readCheck()).toMatchObject({
      taskId: first.taskId,
      spec: { work: { argv: ['test', [...keys].at(-2), '=', ''] } },
    });
  });

  test('resumes only the failed parts of a sharded step, under their ids', async () => {
    faults.set('part', 'lossy');
    expect(await retry(await submit({ parts: act('part', { shards: 2 }) }))).toEqual(['succeeded', 'part', 'part']);
  });
});

test('the retry of a workflow does not run a tolerated item again that was deleted', async () => {
  faults.set('bob', 'down').set('ship', 'down');
  const task = await submit({
    bill: { each: ['ada', 'bob'], failuresMax: 1, task: { handler: 'act', payload: { $from: 'item' } } },
    ship: { after: 'bill', ...act('ship') },
  });
  await task.finished();
  expect(await reeve.tasks.delete({ parent: task.taskId, state: 'failed' })).toMatchObject({ done: 2 });
  expect(await retry(task)).toEqual(['succeeded', 'ada', 'ship']);
});

test('a cancelled workflow names the steps that it has cut off, unless they are undone or repeatable', async () => {
  for (const name of ['charge', 'reserve', 'read']) faults.set(name, 'slow');
  const task = await submit({
    charge: act('charge'),
    reserve: act('reserve'),
    release: { undoes: 'reserve', ...act('release') },
    read: { ...act('read'), repeatable: true },
  });
  await eventually(() => ledger.length === 3, { what: 'the steps run' });
  await task.cancel();
  expect((await task.finished()).error?.message).toMatch(
    /; step "?charge"? may have had an effect, which no undo reverses$/,
  );
});
