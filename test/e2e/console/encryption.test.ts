import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { PROTOCOL } from '@reeve/base';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { runWorker } from '@reeve/library/worker';
import { connect, durableHandler, handler, newTaskId, type TaskHandle } from '@reeve/sdk';
import { NodeCipher } from '@reeve/sdk-core/encryption';
import { connect as connectHttp } from '@reeve/sdk-core/http';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { createKey, findLeaks, listGetRequests, SECRET } from './sensitive-stage.ts';

jest.setTimeout(90_000);

const keys = { old: randomBytes(32), new: randomBytes(32) };
const cipher = new NodeCipher('old', keys.old);
let cluster: TestReeve;

beforeAll(async () => {
  cluster = await startReeve();
});

afterAll(() => cluster.stop());

const review = durableHandler({
  name: 'review',
  run: async ({ card }: { readonly card: string }, { step, stream, publish, waitForSignal, log }) => {
    publish({ card });
    log(`checking ${card}`);
    await step('quote', () =>
      stream('notes')
        .write(card)
        .then(() => card),
    );
    const { payload } = (await waitForSignal<string>('pay')) ?? {};
    if (payload === 'fail') throw new Error(`bad ${card}`);
    return { card, payload };
  },
});

const charge = handler({ name: 'charge', sensitive: ['card'], run: (order: { readonly card: string }) => order });

async function start() {
  const encryption = { keys, keyId: 'old' };
  const worker = await runWorker({
    connect: cluster.connect,
    handlers: { review, charge },
    signals: [],
    onError: () => {},
    encryption,
  });
  const reeve = await connect({ connect: cluster.connect, encryption });
  atTestEnd(async () => void (await Promise.all([worker.stop(), reeve.close()])));
  return reeve;
}

const toUrl = ({ port }: TestConsole) => `http://127.0.0.1:${port}`;

test('a console with keys shows values only to a caller with reveal, and audits that', async () => {
  const reeve = await start();
  const web = await startConsole(cluster.connect, { encryption: { keys: { old: keys.old } } });
  const task = await reeve.submit(review, { card: SECRET });
  await web.ask(`/tasks/${task.taskId}/signals/pay`, { payload: 'fail' });
  await task.finished();
  const erased = await reeve.submit(
    review,
    { card: SECRET },
    { encryptionKeyId: 'new', signal: { name: 'pay', payload: 'fail' }, unique: 'a' },
  );
  await erased.finished();

  const [reader, revealer] = [
    await createKey(web, 'reader', ['read', 'payloads']),
    await createKey(web, 'revealer', ['read', 'payloads', 'reveal', 'submit']),
  ];
  const listRequests = (taskId: string) =>
    listGetRequests([taskId], 'review').filter((path) => path.startsWith('/tasks') || path.startsWith('/failures'));
  expect(await findLeaks(reader.call, listRequests(task.taskId))).toEqual([]);
  expect(await findLeaks(revealer.call, listRequests(erased.taskId))).toEqual([]);
  const path = `/tasks/${task.taskId}`;
  for (const rest of ['', '/steps', '/logs', '/stream', '/value?of=payload', '/value?step=quote'])
    expect([rest, (await revealer.call(path + rest)).body]).toEqual([rest, expect.stringContaining(SECRET)]);
  expect((await revealer.call(`${path}/logs?from=-11`)).body).toBe(`${SECRET}\n`);
  expect(await revealer.read(`${path}?masked=true`)).toMatchObject({
    masked: true,
    status: { error: { message: '[encrypted with key old]' } },
  });
  await eventuallyPasses(async () => {
    const { body } = await web.send('/api/v1/audit?action=task.reveal', {
      headers: { authorization: `Bearer ${web.key}` },
    });
    expect([body.includes(task.taskId), body.includes(erased.taskId)]).toEqual([true, false]);
  });

  const { token } = await revealer.read(`${path}/tokens`, { streams: ['notes'] });
  const events = await fetch(`${toUrl(web)}/api/v1/browser/stream`, { headers: { authorization: `Bearer ${token}` } });
  expect(await events.text()).toContain(SECRET);
});

test('reeve/http encrypts through a console without keys, also across a rotation', async () => {
  await start();
  const web = await startConsole(cluster.connect);
  const { key: apiKey, call } = await createKey(web, 'shop', ['read', 'payloads', 'submit']);
  const bodies: unknown[] = [];
  const open = (keyId: string) =>
    connectHttp({
      console: toUrl(web),
      apiKey,
      encryption: { keys, keyId },
      fetch: (url, init) => {
        bodies.push(init?.body);
        return fetch(url, init);
      },
    });
  const [before, after] = [open('old'), open('new')];
  const id = newTaskId();
  await before.submit(review, { card: SECRET }, { id });
  const task = await after.submit(review, { card: SECRET }, { id });
  await after.submitAll([{ handler: 'review', payload: { card: SECRET }, id }]);
  await expect(after.submit(review, { card: 'other' }, { id })).rejects.toMatchObject({ code: 'task_exists' });
  expect((await call(`/tasks/${id}/signals/pay`, { payload: SECRET })).status).toBe(409);
  const wrong = connectHttp({ console: toUrl(web), apiKey, encryption: { keys: { old: keys.new } } });
  await expect(wrong.task(id).sendSignal('pay', 'wrong')).rejects.toMatchObject({ code: 'decryption_failed' });
  await task.sendSignal('pay', SECRET);
  expect(await task.result()).toEqual({ card: SECRET, payload: SECRET });
  expect(await Array.fromAsync(task.stream('notes'))).toMatchObject([{ value: SECRET }]);
  expect(bodies.join()).not.toContain(SECRET);
  expect(
    JSON.parse((await call('/tasks', { handler: 'review', payload: 1, encryptionKeyId: 'old' })).body),
  ).toMatchObject({ code: 'encryption_key_missing' });

  // The console cannot mask a path inside ciphertext, and this response goes to a browser.
  const charged = await before.submit(charge, { card: SECRET });
  expect(await charged.streamResponse(new Request('http://app/events')).text()).not.toContain(SECRET);
});

async function register(web: TestConsole, registration: object) {
  const { workerId, lease: first } = await web.ask<{ workerId: string; lease: string }>('/workers', {
    protocol: PROTOCOL,
    handlers: ['remote'],
    ...registration,
  });
  let lease = first;
  const poll = async (report: { free?: number; waitMs?: number; finished?: object[] } = {}) => {
    const answer = await web.ask<{ lease: string; tasks: { taskId: string; fence: number; attempt: number }[] }>(
      `/workers/${workerId}/turn`,
      { lease, free: 1, ...report },
    );
    expect(answer).toMatchObject({ finished: (report.finished ?? []).map(() => ({ is: 'written' })) });
    lease = answer.lease;
    return answer;
  };
  const take = () => eventually(async () => (await poll({ waitMs: 500 })).tasks[0], { what: 'a task' });
  return { poll, take, leave: () => web.ask(`/workers/${workerId}`, { lease }, 'DELETE') };
}

const lacksKey = async (task: Pick<TaskHandle, 'describe'>) =>
  (await task.describe()).reason?.code === 'encryption_key_missing';

test('a console gives an HTTP worker ciphertext, takes a task back without a start, and refuses plaintext', async () => {
  const reeve = await start();
  const web = await startConsole(cluster.connect);
  const task = await reeve.submit('remote', SECRET, { once: true });
  const keyless = await register(web, {});
  await eventually(async () => (await keyless.poll()).tasks.length === 0 && lacksKey(task), {
    what: 'the reason',
  });
  await keyless.leave();

  const worker = await register(web, { encryption: 'optional' });
  const { taskId, fence, ...given } = await worker.take();
  expect(given).toMatchObject({ encryptionKeyId: 'old', payload: { $reeve: 'encrypted' } });
  await worker.poll({ free: 0, finished: [{ taskId, fence, missingKey: 'old' }] });
  const again = await worker.take();
  await worker.poll({
    finished: [{ taskId, fence: again.fence, result: cipher.encryptValue(SECRET), log: cipher.encryptLog('done\n') }],
  });
  expect(await task.finished()).toMatchObject({ result: SECRET, log: 'done\n', attempts: 1 });

  for (const plaintext of [
    { result: SECRET },
    { error: { message: cipher.encryptText('a'), cause: { message: SECRET } } },
  ]) {
    const leaky = await reeve.submit('remote', null, { retries: 1 });
    await worker.poll({ finished: [{ taskId: leaky.taskId, fence: (await worker.take()).fence, ...plaintext }] });
    const status = await leaky.finished();
    expect([status.error?.code, JSON.stringify(status).includes(SECRET)]).toEqual(['plaintext_refused', false]);
  }
});
