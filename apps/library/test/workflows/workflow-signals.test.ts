import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import type { Reeve, ShareableTaskHandle, WorkflowDefinition } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/changing';
import { encodeRecord } from '@reeve/tasks';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

type Steps = WorkflowDefinition['steps'];
type Run = Pick<ShareableTaskHandle, 'taskId' | 'describe' | 'sendSignal' | 'finished'>;

let reeve: Reeve;
let failuresLeft = 0;

beforeAll(async () => {
  const flaky = () => (failuresLeft-- > 0 ? Promise.reject(new TypeError('broken')) : undefined);
  const started = await startReeve({
    handlers: { pass: () => {}, flaky },
    queues: ['default', 'paused'],
    onError: () => {},
  });
  atTestEnd(() => started.stop());
  ({ reeve } = started);
});

beforeEach(() => {
  failuresLeft = 1;
});

const [PASS, FLAKY] = [{ handler: 'pass' }, { handler: 'flaky' }];
const APPROVAL = { version: 3, steps: { approve: { signal: 'approve' } }, result: { $from: 'approve.payload' } };
const nest = (workflow: object) => ({ handler: 'workflow:inner', payload: { workflow } });
const submit = (steps: Steps, result: string, input?: unknown) =>
  reeve.workflows.submit('release', { version: 3, steps, result: { $from: result } }, input);
const refuse = (run: Run, name: string, options?: object) => run.sendSignal(name, null, options).catch(codeOf);
const awaitWaits = (run: Run, names: readonly string[]) =>
  eventuallyPasses(async () => expect((await run.describe()).waits?.map(({ name }) => name)).toEqual(names));

/** Sends a signal as version 1.2 does, without the number of the run. */
async function sendUnstamped(run: Run, payload: string): Promise<void> {
  const { connection, layout } = getSession(reeve);
  const data = encodeRecord('signal', {
    name: 'approve',
    payload,
    submittedAt: (await run.describe()).spec.submittedAt,
  });
  await connection.run((client) => client.create(`${layout.signalsOf(run.taskId)}/approve~${payload}`, data), {});
}

test.each([
  ['its own step', { signal: 'approve' }, 'review.payload', 'review'],
  ['a nested step', { task: nest(APPROVAL) }, 'review', 'review/approve'],
])('a signal from before a rerun does not approve the new result in %s', async (_, review, result, wait) => {
  const steps = {
    gate: { signal: 'go' },
    build: { after: 'gate', task: FLAKY },
    review: { after: 'build', ...review },
  };
  const run = await submit(steps, result);
  await run.sendSignal('approve', 'stale', { id: 'click' });
  await sendUnstamped(run, 'older');
  await run.sendSignal('go');
  await run.finished();
  await run.retry();
  await awaitWaits(run, [wait]);
  expect(await run.sendSignal('approve', 'stale', { id: 'click' })).toEqual({ duplicate: true });
  await run.sendSignal('approve', 'current', { id: 'new click' });
  expect(await run.result()).toBe('current');
  for (const options of [{ from: 'build' }, { fresh: true }]) {
    await reeve.workflows.retry(run.taskId, options);
    if (options.fresh) await run.sendSignal('go', null, { id: 'again' });
    await run.sendSignal('approve', 'again', { id: JSON.stringify(options) });
    expect(await run.result()).toBe('again');
  }
});

test('a retry discards a signal that was sent to a nested workflow directly', async () => {
  const steps = {
    gate: { signal: 'go' },
    build: { after: 'gate', task: FLAKY },
    approve: { after: 'build', signal: 'approve' },
  };
  const run = await submit({ review: { task: nest({ ...APPROVAL, steps }) } }, 'review');
  await awaitWaits(run, ['review/gate']);
  const inner = reeve.task((await reeve.workflows.get(run.taskId)).steps[0]?.taskId as string);
  await inner.sendSignal('approve', 'stale', { id: 'click' });
  await run.sendSignal('go');
  await run.finished();
  await run.retry();
  await awaitWaits(run, ['review/approve']);
  expect(await inner.sendSignal('approve', 'stale', { id: 'click' })).toEqual({ duplicate: true });
  await inner.sendSignal('approve', 'current');
  expect(await run.result()).toBe('current');
});

test('a retry keeps a signal if it reruns nothing in front of its step', async () => {
  const workflow = { ...APPROVAL, steps: { side: { task: FLAKY }, ...APPROVAL.steps } };
  const run = await reeve.workflows.submit('release', workflow, null, { queue: 'paused' });
  await run.finished();
  await reeve.queues.pause('paused');
  await run.retry();
  await run.sendSignal('approve', 'early', { id: 'click' });
  await run.cancel({ force: true });
  await run.finished();
  await run.retry();
  await reeve.queues.resume('paused');
  expect(await run.result()).toBe('early');
});

test.each([
  ['keeps a signal for a nested step if it reruns nothing in front of it', APPROVAL.steps, 'early'],
  [
    'discards it if it reruns a step inside',
    { build: { task: FLAKY }, approve: { after: 'build', signal: 'approve' } },
    'current',
  ],
])('a retry %s', async (_, steps, expected) => {
  const inner = { steps: { deep: { task: nest({ ...APPROVAL, steps }) } }, result: { $from: 'deep' } };
  await reeve.queues.pause('paused');
  const workflow = { version: 3, steps: { review: { task: nest(inner) } }, result: { $from: 'review' } };
  const run = await reeve.workflows.submit('release', workflow, null, { queue: 'paused' });
  await run.sendSignal('approve', 'early');
  // The first workflow ends before it starts, and the second one fails in front of its signal step.
  if (expected === 'early') await run.cancel({ force: true }).then(() => run.finished());
  await reeve.queues.resume('paused');
  await run.finished();
  await run.retry();
  if (expected === 'current') {
    await awaitWaits(run, ['review/deep/approve']);
    await run.sendSignal('approve', 'current');
  }
  expect(await run.result()).toBe(expected);
});

test('a signal waits in the root for a workflow that is two levels down and does not exist yet', async () => {
  const inner = { steps: { deep: { task: nest(APPROVAL) } }, result: { $from: 'deep' } };
  const run = await submit({ gate: { signal: 'go' }, review: { after: 'gate', task: nest(inner) } }, 'review');
  await run.sendSignal('approve', 'early', { id: 'click' });
  expect(await refuse(run, 'approve', { wait: 'review/deep/approve' })).toBe('wait_closed');
  await run.sendSignal('go');
  expect(await run.result()).toBe('early');
  expect(await run.sendSignal('approve', 'early', { id: 'click' })).toEqual({ duplicate: true });
});

test('each signal approves one item, and wait names the item', async () => {
  const run = await submit({ review: { each: [0, 1, 2], task: nest(APPROVAL) } }, 'review');
  const events = reeve.task(run.taskId).events({ waits: true });
  const awaitCount = async (count: number) => {
    for (let event = await events.next(); !event.done; event = await events.next())
      if (event.value.type === 'waits' && event.value.waits.length === count) return event.value.waits;
    return [];
  };
  expect((await awaitCount(3)).map(({ name }) => name).sort()).toEqual([0, 1, 2].map((at) => `review[${at}]/approve`));
  await run.sendSignal('approve', 'named', { wait: 'review[1]/approve' });
  expect(await refuse(run, 'approve', { wait: 'review[1]/approve' })).toBe('wait_closed');
  expect(await refuse(run, 'reject', { wait: 'review[0]/approve' })).toBe('invalid_argument');
  expect(await awaitCount(2)).toHaveLength(2);
  await events.return();
  await Promise.all([1, 2].map((id) => run.sendSignal('approve', 'any', { id: `${id}` })));
  expect(await run.result()).toEqual(['any', 'named', 'any']);
});

test('a signal reaches a nested workflow whose definition is a reference', async () => {
  const run = await submit({ review: { task: nest({ $from: 'input' }) } }, 'review', APPROVAL);
  await awaitWaits(run, ['review/approve']);
  expect(await refuse(run, 'other')).toBe('wait_closed');
  await run.sendSignal('approve', 'found');
  expect(await run.result()).toBe('found');
});

test('a signal is refused if no step has its name, or those steps have ended or were skipped', async () => {
  const run = await submit(
    {
      first: { signal: 'first' },
      skipped: { when: { value: { $from: 'input' }, equals: true }, signal: 'skipped' },
      review: { task: nest(APPROVAL) },
      pass: { after: ['first', 'review'], task: PASS },
      last: { after: 'pass', signal: 'last' },
    },
    'review',
    false,
  );
  await expect(run.sendSignal('aprove')).rejects.toMatchObject({
    code: 'invalid_argument',
    facts: { advice: expect.stringContaining('"approve"') },
  });
  for (const name of ['first', 'approve']) await run.sendSignal(name, 'sent');
  await awaitWaits(run, ['last']);
  for (const name of ['first', 'skipped', 'approve'])
    expect([name, await refuse(run, name)]).toEqual([name, 'wait_closed']);
  await run.sendSignal('last');
  expect(await run.result()).toBe('sent');
});
