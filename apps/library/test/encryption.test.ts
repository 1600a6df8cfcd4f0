import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { connect, durableHandler, type EncryptionOptions, handler, newTaskId, type TaskHandle } from '@reeve/sdk';
import { getSession, listReceivedKeys } from '@reeve/sdk/changing';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { startReeve, type TestReeve } from '../src/testing.ts';
import { runWorker } from '../src/worker.ts';

jest.setTimeout(60_000);

const keys = { old: randomBytes(32), new: randomBytes(32) };
let server: TestReeve;
let queue = '';

beforeAll(async () => {
  server = await startReeve();
});
afterAll(() => server.stop());

/** Gives the test a queue of its own. */
async function open(encryption: EncryptionOptions = { keys, keyId: 'old' }) {
  queue = expect.getState().currentTestName?.replaceAll(/\W/g, '').slice(0, 100) as string;
  const reeve = await connect({ connect: server.connect, encryption });
  atTestEnd(() => reeve.close());
  return reeve;
}

async function work(handlers: object, encryption?: EncryptionOptions) {
  const options = { connect: server.connect, queues: [queue], signals: [], onError: () => {}, encryption };
  const worker = await runWorker({ ...options, handlers: handlers as never });
  atTestEnd(() => worker.stop());
  return worker;
}

function waitsFor(task: Pick<TaskHandle, 'describe'>, code: string) {
  return eventually(async () => (await task.describe()).reason?.code === code, { what: code });
}

const echo = handler({ name: 'echo', run: (payload: unknown) => payload });

const approve = durableHandler({
  name: 'approve',
  run: async (payload: string, { step, waitForSignal }) => {
    const draft = await step('draft', () => `${payload}!`);
    return [draft, (await waitForSignal('go'))?.payload];
  },
});

test('tasks whose key is missing wait in order, and use neither a retry nor an at-most-once start', async () => {
  const reeve = await open();
  const ran: unknown[] = [];
  const note = handler({ name: 'note', run: (payload: string, { attempt }) => void ran.push([payload, attempt]) });
  const available = new Map<string, Uint8Array>();
  await work({ note }, { keys: available });
  const options = { queue, keys: ['serial:notes'] };
  const first = await reeve.submit(note, 'first', { ...options, once: true });
  const second = await server.reeve.submit(note, 'second', options);
  await waitsFor(first, 'encryption_key_missing');
  const reason = expect.objectContaining({ code: 'encryption_key_missing', tasks: 1 });
  await eventuallyPasses(async () => expect((await reeve.status()).reasons).toContainEqual(reason));
  const since = (await first.describe()).retry;
  const isLater = (retry?: typeof since) => retry?.notBefore !== since?.notBefore && retry;
  const next = await eventually(async () => isLater((await first.describe()).retry), { what: 'another try' });
  expect(next).toMatchObject({ attempts: 0, awaitsKeySince: since?.awaitsKeySince });
  available.set('old', keys.old);
  expect(await first.finished()).toMatchObject({ outcome: 'succeeded', attempts: 1 });
  await second.result();
  expect(ran).toEqual([
    ['first', 1],
    ['second', 1],
  ]);
});

test('a suspended task that wakes without its key, or with a wrong one, waits and then continues', async () => {
  const reeve = await open();
  const worker = await work({ approve }, { keys });
  const task = await reeve.submit(approve, 'text', { queue });
  await eventually(async () => (await task.describe()).waits, { what: 'the wait' });
  await worker.drain();
  await waitsFor(task, 'awaiting_signal');
  const wrong = await work({ approve }, { keys: { old: keys.new } });
  await task.sendSignal('go', 'yes');
  await waitsFor(task, 'encryption_key_missing');
  await wrong.drain();
  await work({ approve }, { keys });
  expect(await task.result()).toEqual(['text!', 'yes']);
});

test('a client without the key reads no value, sends no plaintext, and can still cancel', async () => {
  const reeve = await open();
  await work({ echo }, { keys });
  const done = await reeve.submit(echo, 'secret', { queue });
  expect(await done.result()).toBe('secret');
  const erased = server.reeve.task(done.taskId);
  expect(JSON.stringify(await erased.describe())).not.toContain('secret');
  for (const read of [erased.result(), erased.payload(), server.reeve.submit(echo, 1, { encryptionKeyId: 'old' })].map(
    (one) => one.catch((error) => error),
  ))
    expect(await read).toMatchObject({ code: 'encryption_key_missing' });

  const waiting = server.reeve.task((await reeve.submit(approve, 'x', { queue, unique: 'one' })).taskId);
  await expect(waiting.sendSignal('go', 'secret')).rejects.toMatchObject({ code: 'encryption_key_mismatch' });
  const joining = server.reeve.submit(approve, 'x', {
    queue,
    unique: 'one',
    signal: { name: 'go', payload: 'secret' },
  });
  await expect(joining).rejects.toMatchObject({ code: 'encryption_key_mismatch' });
  await waiting.cancel();
  expect(await waiting.finished()).toMatchObject({ outcome: 'cancelled' });
  await expect(reeve.submitCommand(['true'])).rejects.toMatchObject({ code: 'invalid_task' });
});

test('a worker with a default key leaves a plain task waiting', async () => {
  await open();
  await work({ echo }, { keys, keyId: 'old' });
  const task = await server.reeve.submit(echo, 1, { queue });
  await waitsFor(task, 'encryption_required');
  await work({ echo });
  await task.start();
  expect(await task.result()).toBe(1);
});

test('after a rotation, a repeated submit finds its task, and signals reach a task with the old key', async () => {
  const [before, after] = [await open(), await open({ keys, keyId: 'new' })];
  const id = newTaskId();
  await before.submit(echo, { a: 1, b: 2 }, { id, queue });
  await after.submit(echo, { b: 2, a: 1 }, { id, queue });
  await expect(after.submit(echo, { a: 1, b: 3 }, { id, queue })).rejects.toMatchObject({ code: 'task_exists' });

  await work({ approve }, { keys });
  const [sent, joined] = [
    await before.submit(approve, 'a', { queue }),
    await before.submit(approve, 'b', { queue, unique: 'b' }),
  ];
  await after.task(sent.taskId).sendSignal('go', 1);
  await after.submit(approve, 'c', { queue, unique: 'b', signal: { name: 'go', payload: 2 } });
  expect(await Promise.all([sent.result(), joined.result()])).toEqual([
    ['a!', 1],
    ['b!', 2],
  ]);
  const { entries } = await server.reeve.task(sent.taskId).steps();
  expect(entries.at(-1)?.signal?.payload).toMatchObject({ key: 'old' });
});

test('a signal with a wrong key under the right id is refused, and leaves its task unharmed', async () => {
  const [reeve, wrong] = [await open(), await open({ keys: { old: keys.new }, keyId: 'old' })];
  const task = await reeve.submit(approve, 'a', { queue, unique: 'wrong' });
  const flow = await reeve.workflows.submit('wait', { steps: { go: { signal: 'go' } } }, undefined, { queue });
  const refusal = { code: 'decryption_failed', facts: { encryptionKeyId: 'old' } };
  for (const { taskId } of [task, flow])
    await expect(wrong.task(taskId).sendSignal('go', 'no')).rejects.toMatchObject(refusal);
  const signal = { name: 'go', payload: 'no' };
  await expect(wrong.submit(approve, 'b', { queue, unique: 'wrong', signal })).rejects.toMatchObject(refusal);
  await work({ approve }, { keys });
  await task.sendSignal('go', 'yes');
  expect(await task.result()).toEqual(['a!', 'yes']);
});

test('the key of a joining signal is listed, and its task waits for that key by name', async () => {
  const [before, after] = [await open(), await open({ keys, keyId: 'new' })];
  const submit = (unique: string) => before.submit(approve, 'a', { queue, unique });
  const [paid, poked] = [await submit('paid'), await submit('poked')];
  await after.submit(approve, 'b', { queue, unique: 'paid', signal: { name: 'go', payload: 1 } });
  await after.submit(approve, 'b', { queue, unique: 'poked', signal: { name: 'other' } });
  const listKeys = async () => {
    const found = await listReceivedKeys(getSession(server.reeve), [paid.taskId, poked.taskId], {});
    return [paid, poked].map(({ taskId }) => [...new Set(found.get(taskId))]);
  };
  expect(await listKeys()).toEqual([['new'], ['new']]);
  const lacking = await work({ approve }, { keys: { old: keys.old, new: keys.old } });
  await waitsFor(paid, 'encryption_key_missing');
  await lacking.drain();
  expect((await paid.describe()).reason?.message).toContain('"new"');
  await work({ approve }, { keys });
  expect(await paid.finished()).toMatchObject({ result: ['a!', 1], attempts: 1 });
  expect(await listKeys()).toEqual([['new'], ['new']]);
});

test('a parent replays without the key of a child whose result it has, and a plain one waits for it', async () => {
  const reeve = await open();
  const parent = durableHandler({
    name: 'parent',
    run: async (payload: string, { submit, step, waitForSignal }) => {
      const child = await submit(echo, 'covered', { queue, childKey: 'a', encryptionKeyId: 'new' });
      const result = await child.result().catch(() => 'not covered');
      await step('charge', () => payload);
      await waitForSignal('go');
      return result;
    },
  });
  const first = await work({ parent, echo }, { keys });
  const [encrypted, plain] = [
    await reeve.submit(parent, 'a', { queue }),
    await server.reeve.submit(parent, 'b', { queue }),
  ];
  for (const task of [encrypted, plain])
    await eventually(async () => (await task.describe()).waits, { what: 'the wait' });
  await first.drain();
  const erased = await work({ parent }, { keys: { old: keys.old } });
  for (const task of [encrypted, plain]) await task.sendSignal('go');
  expect(await encrypted.result()).toBe('covered');
  await waitsFor(plain, 'encryption_key_missing');
  for (const { taskId } of [encrypted, plain])
    expect(JSON.stringify(await server.reeve.task(taskId).steps())).not.toContain('covered');
  await erased.drain();
  await work({ parent }, { keys });
  // The second attempt resumes the suspension. The hand-backs are none.
  expect(await plain.finished()).toMatchObject({ result: 'covered', attempts: 2 });
});

test('a retried parent finds its children and its checkpoint, and a child may have another key', async () => {
  const reeve = await open();
  const parent = handler({
    name: 'parent',
    run: async (payload: string, { submit, attempt, save, saved }) => {
      const children = [
        await submit(echo, payload, { queue }),
        await submit(echo, 2, { queue, encryptionKeyId: 'new' }),
      ];
      const results = await Promise.all(children.map((child) => child.result()));
      if (attempt > 1) return { results, saved };
      await save('half');
      throw new Error(`${'long '.repeat(50)}${payload}`);
    },
  });
  await work({ parent, echo }, { keys });
  const task = await reeve.submit(parent, 'secret', { queue, retries: 1, backoff: 1 });
  const { result, history } = await task.finished();
  expect(result).toEqual({ results: ['secret', 2], saved: 'half' });
  expect(history?.[0]?.message).toBe(`${'long '.repeat(20)}…`);
  const { tasks } = await reeve.list({ parent: task.taskId });
  expect(tasks.map(({ spec }) => spec?.encryptionKeyId).sort()).toEqual(['new', 'old']);
});

test('a failed task undoes its steps, and keeps its error through the suspension', async () => {
  const reeve = await open();
  const undone: unknown[] = [];
  const book = durableHandler({
    name: 'book',
    run: async (payload: string, { step }) => {
      await step('hold', () => payload, { undo: (held) => void undone.push(held) });
      throw new Error(`no ${payload}`);
    },
  });
  await work({ book }, { keys });
  const { error } = await (await reeve.submit(book, 'seat', { queue })).finished();
  expect([error?.message, undone]).toEqual(['no seat', ['seat']]);
});

test('a workflow resumes with a corrected definition, and repeats no unchanged step', async () => {
  const reeve = await open();
  const calls: unknown[] = [];
  const check = handler({
    name: 'check',
    run: (payload: string) =>
      calls.push(payload) && payload === 'bad' ? Promise.reject(new Error('refused')) : payload,
  });
  await work({ check }, { keys });
  const define = (payload: string) => ({
    steps: {
      list: { task: { handler: 'check', queue }, each: ['a', { $from: 'input' }] },
      last: { task: { handler: 'check', queue, payload }, after: 'list' as const },
    },
    result: { list: { $from: 'list' }, last: { $from: 'last' }, kind: 'literal' },
  });
  const task = await reeve.workflows.submit('checks', define('bad'), 'b', { queue });
  expect((await task.finished()).error?.message).toContain('refused');
  expect((await server.reeve.workflows.get(task.taskId)).steps).toMatchObject([
    { state: 'succeeded' },
    { state: 'failed' },
  ]);
  await reeve.workflows.retry(task.taskId, { workflow: define('good') });
  expect(await task.result()).toEqual({ list: ['a', 'b'], last: 'good', kind: 'literal' });
  expect(calls.sort()).toEqual(['a', 'b', 'bad', 'good']);
});

test('putting an unchanged schedule changes nothing, and its shards inherit the key', async () => {
  const reeve = await open();
  await work({ echo }, { keys, keyId: 'old' });
  const request = { cron: '0 0 1 1 *', task: { handler: 'echo', payload: 'secret', queue, shards: 2 } };
  await reeve.schedules.put('yearly', request);
  expect(await reeve.schedules.put('yearly', request)).toMatchObject({ result: 'unchanged' });
  expect(JSON.stringify(await server.reeve.schedules.get('yearly'))).not.toContain('secret');
  const { taskId } = await eventually(() => reeve.schedules.run('yearly').catch(() => undefined), { what: 'a run' });
  expect(await reeve.task(taskId).result()).toEqual(['secret', 'secret']);
});
