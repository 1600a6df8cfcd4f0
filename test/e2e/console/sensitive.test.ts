import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { handler, type ShareableTaskHandle } from '@reeve/sdk';
import { connect as connectHttp } from '@reeve/sdk-core/http';
import { MASK } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import {
  charge,
  createKey,
  findLeaks,
  listGetRequests,
  type Order,
  SECRET,
  startWorker,
  toOrder,
} from './sensitive-stage.ts';
import { startReceiver } from './webhook-receiver.ts';

jest.setTimeout(90_000);

let cluster: TestReeve;
let web: TestConsole;
let viewer: Awaited<ReturnType<typeof createKey>>;
let receiver: Awaited<ReturnType<typeof startReceiver>>;
let tasks: Readonly<Record<'early' | 'paid' | 'declined' | 'review' | 'workflow' | 'shards', ShareableTaskHandle>>;
let events = '';

const search = async (text: string) => (await viewer.read(`/tasks/counts?text=${text}`)).tasks;
const follow = async (token: string) =>
  (await web.send('/api/v1/browser/stream', { headers: { authorization: `Bearer ${token}` } })).body;
const later = handler({ name: 'later', run: (_: unknown, { stream }) => stream('notes').write(SECRET) });

beforeAll(async () => {
  cluster = await startReeve();
  atTestEnd(cluster.stop);
  const { reeve, connect } = cluster;
  [web, receiver] = await Promise.all([startConsole(connect, { notifyTo: ['127.0.0.1'] }), startReceiver()]);
  viewer = await createKey(web, 'viewer', ['read', 'payloads', 'submit', 'operate', 'admin']);
  // It fails before any worker declares a path, and the console indexes it as it is.
  const before = await startWorker(connect, { charge: charge.run });
  const early = await reeve.submit('charge', toOrder('early', { fails: true }));
  await early.finished();
  await eventually(async () => (await search(SECRET)) === 1, { what: 'the task is indexed' });
  await before.stop();
  const worker = await startWorker(connect);
  const notify = receiver.url;
  const steps = {
    pay: { task: { handler: 'charge', payload: { ...toOrder('step'), card: { $from: 'input.payment' } } } },
  };
  const workflow = { version: 3, steps, result: { receipt: { $from: 'pay.card.number' } } } as const;
  tasks = {
    early,
    paid: await reeve.submit('charge', toOrder('paid'), { notify, unique: 'found' }),
    declined: await reeve.submit('charge', toOrder('declined', { fails: true }), { notify, retries: 1, backoff: 1 }),
    review: await reeve.submit('review', { card: toOrder('').card }),
    workflow: reeve.task(
      (await reeve.workflows.submit('buy', workflow, { payment: toOrder('').card }, { notify })).taskId,
    ),
    shards: await reeve.submit('charge', toOrder('shards', { fails: true }), { shards: 2, notify }),
  };
  const url = `http://127.0.0.1:${web.port}/api/v1/events?task=${tasks.review.taskId}`;
  const response = await fetch(url, { headers: { authorization: `Bearer ${web.key}` } });
  await tasks.review.sendSignal('pay', { iban: `iban-${SECRET}`, reason: `Use card ${SECRET}` });
  for await (const bytes of response.body as AsyncIterable<Uint8Array>) {
    events += Buffer.from(bytes).toString();
    if (events.includes('"finished"')) break;
  }
  await reeve.schedules.put('nightly', {
    every: '1d',
    task: { handler: 'charge', payload: toOrder('n', { fails: true }) },
  });
  await reeve.task((await reeve.schedules.run('nightly')).taskId).finished();
  await Promise.all(Object.values(tasks).map((task) => task.finished()));
  await eventually(() => receiver.received.length === 4, { what: 'the webhooks arrive' });
  await worker.stop();
  await eventuallyPasses(async () =>
    expect((await viewer.read('/tasks/counts')).states).toMatchObject({ running: 0, waiting: 0 }),
  );
}, 90_000);

describe('sensitive values', () => {
  test('leave through no GET route, event or webhook, after the workers have gone', async () => {
    const taskIds = (await cluster.reeve.list({ limit: 100 })).tasks.map(({ taskId }) => taskId);
    expect(taskIds).toHaveLength(14);
    expect(await findLeaks(viewer.call, listGetRequests(taskIds, 'nightly'))).toEqual([]);
    expect(events + JSON.stringify(receiver.received)).not.toContain(SECRET);
    const sent = receiver.received.map(({ event }) => event);
    expect(sent).toContainEqual(expect.objectContaining({ text: `charge failed: ${MASK}` }));
    expect(sent.map(({ data }) => data.result)).toContainEqual({ receipt: MASK });
  });

  test('are masked in a view, whose other values stay', async () => {
    const masked = { order: 'paid', card: MASK, users: [{ email: MASK }] };
    expect(await viewer.read(`/tasks/${tasks.paid.taskId}`)).toMatchObject({
      masked: true,
      spec: { work: { payload: masked } },
      status: { result: masked },
    });
    const { error } = (await viewer.read(`/tasks/${tasks.early.taskId}`)).status;
    expect(error).toMatchObject({
      code: 'handler_failed',
      message: MASK,
      stack: MASK,
    });
    expect((await viewer.call(`/tasks/${tasks.paid.taskId}/logs`)).status).toBe(403);
  });

  test('match no search, count or bulk change', async () => {
    await eventuallyPasses(async () => expect(await search('early')).toBe(1));
    expect(await search(SECRET)).toBe(0);
    const change = (filter: object) => viewer.read('/tasks/change', { do: 'retry', filter, dryRun: true });
    expect((await change({ text: SECRET })).tasks).toBe(0);
    expect((await change({ cause: 'code:handler_failed', text: 'early' })).tasks).toBe(1);
  });

  test('reach a caller with "reveal", which is audited unless it asks for masks', async () => {
    const { read, call } = await createKey(web, 'revealer', ['read', 'payloads', 'reveal']);
    const listReveals = async () =>
      ((await web.ask('/audit')).entries as { readonly by: string }[]).filter(({ by }) => by === 'revealer');
    const { taskId } = tasks.paid;
    expect((await read(`/tasks/${taskId}?masked=true`)).masked).toBe(true);
    expect((await call(`/tasks/previews?id=${taskId}`)).body).not.toContain(SECRET);
    expect(await listReveals()).toEqual([]);
    expect((await read(`/tasks/${taskId}`)).spec.work.payload).toEqual(toOrder('paid'));
    await eventuallyPasses(async () =>
      expect(await listReveals()).toMatchObject([
        { action: 'task.reveal', object: `task:${taskId}`, call: 'GET /tasks/{id}' },
      ]),
    );
    for (const path of ['steps', 'stream'])
      expect((await call(`/tasks/${tasks.review.taskId}/${path}`)).body).toContain(SECRET);
    expect((await call(`/tasks/${taskId}/logs`)).body).toContain(SECRET);
  });

  test('are never returned as masks by reeve/http, or submitted as masks', async () => {
    const open = (apiKey: string) => connectHttp({ console: `http://127.0.0.1:${web.port}`, apiKey });
    const task = open(viewer.key).task(tasks.paid.taskId);
    for (const read of [() => task.result(), () => task.payload()])
      await expect(read()).rejects.toThrow(/"reveal" right/);
    await expect(task.events().next()).rejects.toMatchObject({ code: 'not_allowed' });
    expect(await open(web.key).task(task.taskId).result()).toEqual(toOrder('paid'));
    const { work } = (await task.describe()).spec;
    await expect(open(viewer.key).submit('plain', work)).rejects.toThrow(MASK);
  });

  test('cannot be passed to another handler by a corrected workflow', async () => {
    const workflow = { version: 3, steps: { copy: { task: { handler: 'plain', payload: { $from: 'input' } } } } };
    const { detail } = await viewer.read(`/workflows/${tasks.workflow.taskId}/retry`, { workflow });
    expect(detail).toContain('"reveal" right');
  });

  test('reach a task token only in the streams that it lists, and only if its creator may see them', async () => {
    const path = `/tasks/${tasks.review.taskId}/tokens`;
    const grant = { streams: ['notes'] };
    expect((await viewer.read(path, grant)).detail).toContain('"reveal" right');
    expect(await follow((await viewer.read(path, {})).token)).not.toContain(SECRET);
    const shop = await createKey(web, 'shop', ['read', 'payloads', 'reveal']);
    for (const token of [await tasks.review.createToken(grant), (await shop.read(path, grant)).token]) {
      const body = await follow(token);
      expect(body).toContain(`"value":{"card":"${MASK}","stage":"open"},"masked":true`);
      expect(body.replace(`"value":"Charging card-${SECRET}"`, 'CHUNK').match(/CHUNK|xyzzy/g)).toEqual(['CHUNK']);
    }
    const { entries } = await web.ask<{ readonly entries: readonly { readonly call?: string }[] }>('/audit');
    expect(entries.filter(({ call }) => call === 'GET /browser/stream')).toMatchObject([
      { action: 'task.reveal', object: `task:${tasks.review.taskId}`, by: expect.stringContaining('shop') },
    ]);
  });

  test('are masked by streamResponse() as for a task token', async () => {
    const http = connectHttp({ console: `http://127.0.0.1:${web.port}`, apiKey: web.key });
    for (const client of [cluster.reeve, http]) {
      const read = ({ taskId }: ShareableTaskHandle) => client.task(taskId).streamResponse({ headers: {} }).text();
      const [review, paid] = await Promise.all([read(tasks.review), read(tasks.paid)]);
      expect(review).toContain(`"value":{"card":"${MASK}","stage":"open"},"masked":true`);
      expect(review).toContain(`"value":"Charging card-${SECRET}"`);
      expect(paid).toContain('"order":"paid"');
      expect(paid).not.toContain(SECRET);
    }
  });

  test('are inherited by children and by the steps of a workflow', async () => {
    const { reeve, connect } = cluster;
    const forward = handler({
      sensitive: ['card'],
      run: async (order: Order, { submit }) => (await submit('plain', { card: order.card })).result(),
    });
    const worker = await startWorker(connect, { forward, plain: (payload: unknown) => payload });
    const { card } = toOrder('');
    const steps = { copy: { task: { handler: 'plain', payload: { renamed: { $from: 'input.payment' } } } } };
    const parents = [
      await reeve.submit('forward', { card }),
      await reeve.workflows.submit(
        'copy',
        { version: 3, steps },
        { payment: { card } },
        { sensitive: ['payment.card'] },
      ),
    ];
    await Promise.all(parents.map(({ taskId }) => reeve.task(taskId).result()));
    await worker.stop();
    const { tasks: children } = await reeve.tasks.list({ parent: parents.map(({ taskId }) => taskId) });
    expect(children).toHaveLength(2);
    for (const { taskId } of children) {
      const { body } = await viewer.call(`/tasks/${taskId}`);
      expect(body).toContain(`"card":"${MASK}"`);
      expect(body).not.toContain(SECRET);
    }
  });

  test('end the stream of a token whose API key lacks "reveal", once a path is declared', async () => {
    const worker = await startWorker(cluster.connect, { later });
    const task = await cluster.reeve.submit('later');
    await task.result();
    await worker.stop();
    const { token } = await viewer.read(`/tasks/${task.taskId}/tokens`, { streams: ['notes'] });
    expect(await follow(token)).toContain(SECRET);
    await web.ask('/workers', { protocol: 2, handlers: ['later'], defaults: { later: { sensitive: ['card'] } } });
    const body = await follow(token);
    expect(body).toContain('"code":"not_allowed"');
    expect(body).not.toContain(SECRET);
  });

  test('are masked before any worker has run, after a submit by reference or the registration of an HTTP worker', async () => {
    const byReference = await cluster.reeve.submit({ ...charge, name: 'unseen' }, toOrder('a'));
    const byName = await cluster.reeve.submit('remote', toOrder('b'));
    const register = (sensitive: string[]) =>
      web.ask('/workers', { protocol: 2, handlers: ['remote'], defaults: { remote: { sensitive } } });
    expect(await register(['users[0]'])).toMatchObject({ code: 'invalid_argument' });
    await register(['card', 'users']);
    const requests = [byReference, byName].flatMap(({ taskId }) => [
      `/tasks/${taskId}`,
      `/tasks/previews?id=${taskId}`,
    ]);
    expect(await findLeaks(viewer.call, requests)).toEqual([]);
  });
});
