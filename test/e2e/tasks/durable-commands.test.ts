import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog } from '@reeve/console/answers';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { durableHandler, type ShareableTaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { reeve } from '../fleet.ts';

jest.setTimeout(90_000);

const executed: string[] = [];

const refund = durableHandler({
  name: 'refund',
  run: async (order: string, { step, waitForSignal }) => {
    await step('quote', () => executed.push(`quote ${order}`) && 'secret quote');
    try {
      return (await waitForSignal('approve', { timeout: '3d' }))?.payload;
    } finally {
      await step('release', () => void executed.push(`release ${order}`), { cancellable: false });
    }
  },
});

/** Replays once after its child has finished. */
const joiner = durableHandler({
  name: 'joiner',
  defaults: { retries: 1, backoff: 0 },
  run: async (_: null, { submit }) => {
    const child = await submit('echo', 'own', { childKey: 'child', unique: 'shared' });
    const result = await child.result();
    const isReplay = executed.includes('joiner');
    executed.push('joiner');
    if (!isReplay) throw new TypeError('first pass');
    return result;
  },
});

const sharer = durableHandler({
  name: 'sharer',
  run: async (unique: string, { submit }) => (await submit('echo', 'own', { childKey: 'child', unique })).result(),
});

/** Logs before and after its suspension. */
const approval = durableHandler({
  name: 'approval',
  defaults: { retain: { succeeded: '1h' } },
  run: async (_: null, { waitForSignal, log }) => {
    log('asking');
    await waitForSignal('approve');
    log('approved');
  },
});

let cluster: TestReeve;
let api: TestConsole;

beforeAll(async () => {
  cluster = await startReeve({ handlers: { refund, joiner, sharer, approval, echo: (payload: unknown) => payload } });
  atTestEnd(cluster.stop);
  api = await startConsole(cluster.connect);
}, 90_000);

async function cli(...words: readonly string[]): Promise<string> {
  const command = new TestProcess(reeve(...words, '--connect', cluster.connect), {});
  expect([await command.exited, command.stderr]).toMatchObject([{ code: 0 }, '']);
  return command.stdout;
}

function untilWaiting(task: ShareableTaskHandle): Promise<unknown> {
  const isWaiting = async () => (await task.steps()).entries.some(({ state }) => state === 'pending');
  return eventually(isWaiting, { what: 'the task waits' });
}

async function sendWith(may: readonly string[], path: string, body?: object) {
  const { key } = await api.ask<{ key: string }>('/tokens', { name: `key-${crypto.randomUUID()}`, may });
  const headers = { authorization: `Bearer ${key}`, ...(body && { 'content-type': 'application/json' }) };
  return api.send(`/api/v1${path}`, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) });
}

async function readAudit({ taskId }: ShareableTaskHandle): Promise<AuditLog['entries']> {
  return (await api.ask<AuditLog>('/audit')).entries.filter(({ about }) => about.id === taskId);
}

/** The journal of the earlier run may still show a pending step, so this first waits for the new run. */
async function untilWaitingAgain(task: ShareableTaskHandle, order: string): Promise<void> {
  await eventuallyPasses(() => expect(executed.filter((step) => step === `quote ${order}`)).toHaveLength(2));
  await untilWaiting(task);
}

async function submitRefund(order: string): Promise<ShareableTaskHandle> {
  const task = await cluster.reeve.submit(refund, order);
  await untilWaiting(task);
  return task;
}

test('a replay gets the result of a unique task that it had joined, and does not submit a new one', async () => {
  const holder = await cluster.reeve.submit('echo', 'joined', { unique: 'shared', delay: '1h' });
  const task = await cluster.reeve.submit(joiner, null);
  await eventually(async () => (await task.steps()).entries.length > 0, { what: 'the task joins the other' });
  await holder.start();
  expect(await task.result()).toBe('joined');
  expect(executed.filter((step) => step === 'joiner')).toHaveLength(2);
});

test('a retry gets the result of a joined task that was cancelled and has been retried since', async () => {
  const holder = await cluster.reeve.submit('echo', 'joined', { unique: 'retried', delay: '1h' });
  const task = await cluster.reeve.submit(sharer, 'retried');
  await eventually(async () => (await task.steps()).entries.length > 0, { what: 'the task joins the other' });
  await holder.cancel();
  await expect(task.result()).rejects.toMatchObject({ code: 'task_failed' });
  await holder.retry();
  await holder.start();
  await task.retry();
  expect(await task.result()).toBe('joined');
});

describe('the CLI', () => {
  test('shows the steps of a durable task, signals it with an audit entry, and retries it afresh', async () => {
    const task = await submitRefund('a');
    const { taskId } = task;
    expect(await cli('tasks', 'get', taskId)).toMatch(/approve +signal +waiting .* until \d{4}-/);
    await cli('tasks', 'signal', taskId, 'approve', '--payload', '{"by":"ada"}');
    expect(await task.result()).toEqual({ by: 'ada' });
    expect(await readAudit(task)).toMatchObject([
      { call: 'reeve tasks signal', about: { name: 'approve' }, unverified: true },
    ]);

    const retry = new TestProcess(reeve('tasks', 'retry', taskId, '--fresh', '--connect', cluster.connect), {});
    expect(await retry.exited).toMatchObject({ code: 0 });
    await untilWaitingAgain(task, 'a');
    await cli('tasks', 'cancel', taskId, '--force', '--cascade', '--wait-timeout', '60s');
    expect(executed.filter((step) => step.endsWith(' a'))).toEqual(['quote a', 'release a', 'quote a']);
  });

  test('lists what a suspended task waits for, and numbers its logs without resumptions', async () => {
    const task = await cluster.reeve.submit(approval, null);
    const { taskId } = task;
    const isSuspended = async () => (await task.describe()).reason?.code === 'awaiting_signal';
    await eventually(isSuspended, { what: 'the task is suspended', deadlineMs: 60_000 });
    expect(await cli('tasks', 'list', '--state', 'waiting')).toMatch(/approval .*awaiting signal approve\n/);
    const logs = (...words: readonly string[]) =>
      new TestProcess(reeve('tasks', 'logs', taskId, '--json', ...words, '--connect', cluster.connect), {});
    const follower = logs('--attempt', '1', '--follow');
    await task.sendSignal('approve');
    expect(await task.finished()).toMatchObject({ attempts: 2, resumptions: 1 });
    expect(await follower.exited).toMatchObject({ code: 0 });
    const chunks = follower.stdout.trim().split('\n');
    expect(chunks.map((line) => JSON.parse(line))).toEqual(
      ['asking\n', 'approved\n'].map((text) => ({ taskId, attempt: 1, text })),
    );
    expect(await sendWith(['read', 'payloads'], `/tasks/${taskId}/logs?attempt=1`)).toMatchObject({
      body: 'asking\napproved\n',
    });
    expect(await sendWith(['read', 'payloads'], `/tasks/${taskId}/logs?attempt=2`)).toMatchObject({ status: 404 });
  });

  test('runs a workflow file with signal and sleep steps', async () => {
    const file = join(temporaryDirectory(), 'release.yaml');
    const steps = [
      'approve: { signal: [approve, reject], timeout: 3d }',
      'wait: { after: approve, sleep: 10ms }',
      'ship: { after: wait, task: { handler: echo, payload: { $from: approve } } }',
    ];
    writeFileSync(file, `steps:\n  ${steps.join('\n  ')}\nresult: { $from: ship }\n`);
    const task = cluster.reeve.task((await cli('workflows', 'submit', file)).trim());
    const isSuspended = async () => (await task.describe()).reason?.code === 'awaiting_signal';
    await eventually(isSuspended, { what: 'the workflow is suspended', deadlineMs: 60_000 });
    await eventuallyPasses(async () =>
      expect(await api.ask(`/workflows/${task.taskId}`)).toMatchObject({
        steps: [{ state: 'waiting', signals: ['approve', 'reject'] }, { state: 'open' }, { state: 'open' }],
      }),
    );
    await task.sendSignal('reject', 7, { by: 'ada' });
    expect(await cli('token', 'audit')).toMatch(
      /ada \(unverified\) +task\.sendSignal\(\) +\{"id":".*","name":"reject"/,
    );
    expect(await task.result()).toEqual({ name: 'reject', payload: 7 });
  });
});

describe('the HTTP API', () => {
  test('signals the holder of a key that "reeve submit --signal" has started', async () => {
    const taskId = (await cli('submit', 'refund', '--payload', '"s"', '--unique', 's', '--signal', 'other')).trim();
    const body = { handler: 'refund', payload: 's', unique: 's', signal: { name: 'approve', payload: 7 } };
    expect(await api.ask('/tasks', body)).toEqual({ taskId, joined: true });
    const task = cluster.reeve.task(taskId);
    expect(await task.result()).toBe(7);
    expect((await task.steps()).signals).toMatchObject([{ name: 'other' }]);
    expect(await api.ask('/tasks', { ...body, signal: { nmae: 'approve' } })).toMatchObject({ status: 400 });
  });

  test('requires the right to submit for a signal, audits it, and hides values from a reader', async () => {
    const task = await submitRefund('b');
    const path = `/tasks/${task.taskId}`;
    const signal = { payload: 'secret answer', id: 'click' };
    expect(await sendWith(['read'], `${path}/signals/approve`, signal)).toMatchObject({ status: 403 });
    expect(await api.ask(`${path}/signals/other`, signal)).toMatchObject({ duplicate: false });
    expect(await api.ask(`${path}/signals/other`, signal)).toMatchObject({ duplicate: true });
    expect(await sendWith(['submit'], `${path}/signals/approve`, signal)).toMatchObject({ status: 200 });
    expect(await task.result()).toBe('secret answer');
    expect(await api.ask(`${path}/signals/approve`, {})).toMatchObject({ status: 409, code: 'task_finished' });

    expect((await readAudit(task)).map(({ by, about, unverified }) => [by, about.name, unverified])).toEqual([
      [expect.stringMatching(/^key-/), 'approve', undefined],
      ['the console', 'other', undefined],
    ]);
    expect(await api.ask(`${path}/steps`)).toMatchObject({
      steps: [{ value: 'secret quote' }, { signal: { payload: 'secret answer' } }, { name: 'release' }],
    });
    const { status, body } = await sendWith(['read'], `${path}/steps`);
    expect([status, body.includes('secret')]).toEqual([200, false]);
  });

  test('cancels with or without clean-up, and retries afresh', async () => {
    const task = await submitRefund('c');
    const path = `/tasks/${task.taskId}`;
    await api.ask(`${path}/cancel`, { force: true });
    await task.finished();
    await api.ask(`${path}/retry`, { fresh: true });
    await untilWaitingAgain(task, 'c');
    await api.ask(`${path}/cancel`, {});
    expect(await task.finished()).toMatchObject({ outcome: 'cancelled' });
    expect(executed.filter((step) => step.endsWith(' c'))).toEqual(['quote c', 'quote c', 'release c']);
  });
});

test('the SDK, the CLI and the HTTP API find and count a task that awaits a signal', async () => {
  const { reeve: client } = cluster;
  const { taskId } = await client.submit(approval, null, { unique: 'order-4711', fairnessKey: 'acme' });
  await eventuallyPasses(async () =>
    expect(await api.ask('/tasks?fairnessKey=acme&awaitingSignal=approve')).toMatchObject({ tasks: [{ taskId }] }),
  );
  const sleeping = await client.tasks.count({ queue: 'default', phase: 'sleeping' });
  expect(await api.ask('/queues/default/counts')).toMatchObject({ sleeping, counts: 'exact' });
  expect(await api.ask('/tasks/find?handler=approval&unique=order-4711')).toMatchObject({ taskId });
  expect(await cli('tasks', 'find', '--handler', 'approval', '--unique', 'order-4711')).toBe(`${taskId}\n`);
  const order = await client.find({ handler: approval, unique: 'order-4711' });
  await order?.sendSignal('approve');
  expect(await order?.finished()).toMatchObject({ outcome: 'succeeded' });
});

test("a worker records its handler's default retention, unless the submit has its own", async () => {
  const own = cluster.reeve.task((await cli('submit', 'approval', '--retain', 'succeeded=0,failed=3d')).trim());
  const plain = await cluster.reeve.submit('approval');
  for (const task of [own, plain]) await task.sendSignal('approve');
  expect([await own.finished(), await plain.finished()]).toMatchObject([{ retainMs: 0 }, { retainMs: 3_600_000 }]);
});
