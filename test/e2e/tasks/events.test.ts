import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import {
  batchHandler,
  connect,
  durableHandler,
  type Emitted,
  event,
  type Handler,
  handler,
  type Reeve,
  runWorker,
} from '@reeve/library';
import { runHandler, startReeve } from '@reeve/library/testing';
import { getSession } from '@reeve/sdk/following';
import { connect as connectHttp } from '@reeve/sdk-core/http';
import { EventStore } from '@reeve/task-store';
import { buckets, decodeUnique, SUBSCRIBERS_MAX } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import * as z from 'zod';
import { run, succeed } from '../backup/site.ts';
import { startConsole } from '../console-stage.ts';

jest.setTimeout(60_000);

const signedUp = event({
  name: 'user.signed-up',
  payload: z.object({ email: z.string(), at: z.date().optional() }),
  sensitive: ['email'],
});
const welcome = handler({ on: signedUp, defaults: { queue: 'mail', priority: 5 }, run: ({ email }) => email.length });
const index = durableHandler({ on: signedUp, sensitive: ['at'], run: (user, { step }) => step('copy', () => user) });
const ANN = { email: 'ann@example.com', at: new Date(7) };
const encryption = { keys: { main: randomBytes(32).toString('base64') } };

const announce = handler({
  name: 'announce',
  defaults: { retries: 1, backoff: 1 },
  run: async (_: null, { emit, attempt }) => {
    const emitted = [await emit(signedUp, { email: `${attempt}` }), await emit(signedUp, ANN, { key: 'second' })];
    if (attempt === 1) throw new RangeError('after the emits');
    await expect(emit(signedUp, ANN)).rejects.toMatchObject({ code: 'invalid_task' });
    return emitted;
  },
});

const announceTwice = durableHandler({
  name: 'announceTwice',
  run: async (round: number, context) => {
    const emitted = await context.emit('round', round);
    await context.sleep('pause', 1);
    return round === 1 ? context.restart(2) : emitted;
  },
});

let address: string;
let reeve: Reeve;
let origin: string;

async function serve(handlers: Readonly<Record<string, Handler>>, options = {}) {
  const worker = await runWorker({
    connect: address,
    handlers,
    signals: [],
    onError: () => {},
    encryption,
    ...options,
  });
  atTestEnd(() => worker.stop());
  return worker;
}

const cli = (...words: string[]) => succeed(words, { REEVE_CONNECT: address });
const listResults = ({ tasks }: Emitted) => Promise.all(tasks.map(({ taskId }) => reeve.task(taskId).result()));
const listSpecs = ({ tasks }: Emitted) =>
  Promise.all(tasks.map(async ({ taskId }) => (await reeve.task(taskId).describe()).spec));
const listPayloads = async (name: string) =>
  (await reeve.list({ handler: name })).tasks.map(({ spec }) => Object(spec?.work).payload).sort();
const listen = (on: string, defaults = {}) => handler({ on, defaults, run: () => on });

beforeAll(async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  address = cluster.connect;
  reeve = await connect({ connect: address, encryption });
  atTestEnd(() => reeve.close());
  origin = `http://127.0.0.1:${(await startConsole(address, { apiPort: 0 })).apiPort}`;
  await serve({ welcome, index, announce, announceTwice, counted: listen('round') });
});

describe('reeve.emit()', () => {
  test('creates a task for each subscriber, with its defaults and the sensitive paths of all', async () => {
    const emitted = await reeve.emit(signedUp, ANN, { tags: { plan: 'pro' }, fairnessKey: 7 });
    const common = { event: signedUp.name, tags: { plan: 'pro' }, fairnessKey: '7', sensitive: ['at', 'email'] };
    expect(await listResults(emitted)).toEqual([ANN, 15]);
    expect(await listSpecs(emitted)).toMatchObject([
      { ...common, queue: 'default', priority: 0 },
      { ...common, queue: 'mail', priority: 5 },
    ]);
  });

  test('refuses an invalid emit, and an event that has never had a subscriber', async () => {
    // @ts-expect-error: the payload is typed.
    await expect(reeve.emit(signedUp, { email: 1 })).rejects.toMatchObject({ code: 'invalid_task' });
    // @ts-expect-error: a queue belongs to the subscriber.
    await expect(reeve.emit(signedUp, ANN, { queue: 'a' })).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(reeve.emit(signedUp, ANN, { idFor: '1h' })).rejects.toMatchObject({ code: 'invalid_task' });
    await expect(reeve.emit('../tasks')).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(reeve.emit('user.signedup', null, { timeoutMs: 9_000 })).rejects.toMatchObject({
      code: 'event_unknown',
    });
  });

  test('repeats no id, whoever has subscribed or left in between, and misses no consumer that is down', async () => {
    await (await serve({ early: listen('shipped') })).drain();
    const [first, ...others] = await Promise.all([1, 2, 3].map(() => reeve.emit('shipped', 1, { id: 'a' })));
    expect(others).toEqual([1, 2].map(() => ({ tasks: first?.tasks, duplicate: true })));
    expect(await reeve.subscriptions.remove('shipped', 'early')).toBe(true);
    expect(await reeve.emit('shipped', 2, { id: 'b' })).toEqual({ tasks: [], duplicate: false });
    await serve({ early: listen('shipped'), late: listen('shipped') });
    expect(await reeve.emit('shipped', 1, { id: 'a' })).toEqual(others[0]);
    expect(await reeve.emit('shipped', 2, { id: 'b' })).toEqual({ tasks: [], duplicate: true });
    await listResults(await reeve.emit('shipped', 3));
    expect(await listResults(first as Emitted)).toEqual(['shipped']);
    expect([await listPayloads('early'), await listPayloads('late')]).toEqual([[1, 3], [3]]);
  });

  test('creates no task while the queue of one subscriber is full, but recognizes a duplicate', async () => {
    await (await serve({ free: listen('busy'), narrow: listen('busy', { queue: 'narrow' }) })).drain();
    await reeve.emit('busy', 0, { id: 'first' });
    await reeve.queues.set('narrow', { maxBacklog: 1 });
    const full = { code: 'queue_full' };
    await eventuallyPasses(() => expect(reeve.emit('busy', 1)).rejects.toMatchObject(full));
    const before = await listPayloads('free');
    await expect(reeve.emit('busy', 2)).rejects.toMatchObject(full);
    expect(await reeve.emit('busy', 0, { id: 'first' })).toMatchObject({ duplicate: true });
    expect(await listPayloads('free')).toEqual(before);
    await reeve.subscriptions.remove('busy', 'narrow');
    expect((await reeve.emit('busy', 3)).tasks).toHaveLength(1);
  });

  test('limits the subscribers of an event, and the size of their tasks', async () => {
    const all = Array.from({ length: SUBSCRIBERS_MAX }, (_, at) => [`wide${at}`, listen('wide')]);
    await serve(Object.fromEntries(all));
    await expect(serve({ extra: listen('wide') })).rejects.toMatchObject({ code: 'subscription_refused' });
    await expect(reeve.emit('wide', 'x'.repeat(30_000))).rejects.toMatchObject({ code: 'invalid_task' });
    expect(await listResults(await reeve.emit('wide', 'x'.repeat(16_000)))).toHaveLength(SUBSCRIBERS_MAX);
  });

  test('passes through middleware, which can choose the encryption key', async () => {
    const own = await connect({
      connect: address,
      encryption,
      middleware: [(task, next) => Object.assign(task, { encryptionKeyId: task.event && 'main' }) && next()],
    });
    atTestEnd(() => own.close());
    const emitted = await own.emit(signedUp, ANN);
    expect(await listResults(emitted)).toEqual([ANN, 15]);
    const keyless = await connect({ connect: address });
    atTestEnd(() => keyless.close());
    expect(JSON.stringify(await keyless.task(emitted.tasks[0]?.taskId ?? '').describe())).not.toContain(ANN.email);
  });
});

describe('a subscription', () => {
  test('that a deployment moves gives each worker only the event that it subscribes to', async () => {
    const old = await serve({ mover: listen('created') });
    await serve({ mover: listen('deleted') });
    const events = ['created', 'deleted', 'created', 'deleted', 'deleted', 'created'];
    for (const name of events) expect(await listResults(await reeve.emit(name))).toEqual([name]);
    await expect(reeve.subscriptions.remove('created', 'mover')).rejects.toMatchObject({
      code: 'subscription_offered',
    });
    await old.drain();
    const task = reeve.task((await reeve.emit('created')).tasks[0]?.taskId ?? '');
    const { reason } = await task.describe();
    expect(reason?.message).toBe('no worker of queue default subscribes handler mover to event created');
    await task.cancel();
  });

  test('of a batch handler gets the payloads of several emits in one call', async () => {
    const viewed = event({ name: 'viewed', payload: z.number() });
    await serve({
      tally: batchHandler({ on: viewed, size: 2, wait: '1m', run: (all) => all.map((n) => n + all.length) }),
    });
    const emitted = await Promise.all([10, 20].map((n) => reeve.emit(viewed, n)));
    expect(await Promise.all(emitted.map(listResults))).toEqual([[12], [22]]);
  });

  test('is refused with a default that only a submit can apply, or with an undefined event', async () => {
    await expect(serve({ once: listen('e', { unique: 'k' }) })).rejects.toThrow('"unique"');
    await expect(serve({ costly: listen('e', { cost: { llm: 5 } }) })).rejects.toThrow('llm');
    expect(() => listen(undefined as never)).toThrow('Invalid event name');
    expect(() => listen(['a', 'b'] as never)).toThrow('Expected one event; got an array');
    expect(() => listen({ gpu: 'yes' } as never)).toThrow('an object without `name`');
  });

  test('is reported by "reeve status" after a day without a worker, and the CLI emits to it and removes it', async () => {
    const { connection, layout } = getSession(reeve);
    const offers = new Map([['forgotten', [{ handler: 'gone', options: {}, sensitive: [] }]]]);
    await connection.run(async (client) => {
      await new EventStore(client, layout).offer(offers, { workerId: 'w', isNew: true });
      const { data } = await client.getData(layout.event('forgotten'));
      await client.setData(
        layout.event('forgotten'),
        Buffer.from(`${data}`.replace(/"offeredAt":\d+/, '"offeredAt":0')),
      );
    });
    expect((await cli('status')).abandonedSubscriptions).toMatchObject([{ event: 'forgotten', handler: 'gone' }]);
    expect(JSON.stringify(await run(['status', '--check'], { REEVE_CONNECT: address }))).toContain('handler gone');
    const emitted = await cli('events', 'emit', 'forgotten', '--payload', '5', '--id', 'x', '--id-for', '1h');
    expect(await listSpecs(emitted)).toMatchObject([{ work: { handler: 'gone', payload: 5 } }]);
    await expect(reeve.subscriptions.remove('gone', 'forgotten')).rejects.toMatchObject({ code: 'invalid_argument' });
    expect(await reeve.subscriptions.remove('forgotten', 'other')).toBe(false);
    expect(await cli('events', 'unsubscribe', 'forgotten', 'gone')).toMatchObject({ removed: true });
    expect((await reeve.status()).abandonedSubscriptions).toBeUndefined();
  });
});

describe('context.emit()', () => {
  test('emits once across the attempts of a task, with its encryption key', async () => {
    const emitted = await (await reeve.submit(announce, null, { encryptionKeyId: 'main' })).result();
    expect(emitted).toMatchObject([{ duplicate: false }, { duplicate: false }]);
    expect(await listResults(emitted[0] as Emitted)).toEqual([{ email: '1' }, 1]);
    expect(await listSpecs(emitted[1] as Emitted)).toMatchObject([1, 2].map(() => ({ encryptionKeyId: 'main' })));
  });

  test('emits once in each run of a durable task', async () => {
    await (await reeve.submit(announceTwice, 1)).result();
    expect(await listPayloads('counted')).toEqual([1, 2]);
  });

  test('leaves receipts that are swept after their task, or after a day if that task restarts', async () => {
    const { taskId } = await reeve.submit(announceTwice, 1);
    const { tasks } = await reeve
      .task(taskId)
      .result()
      .then((last) => last as Emitted);
    const { connection, layout } = getSession(reeve);
    const receipts = await connection.run(async (client) => {
      const names = await Promise.all(buckets.map((bucket) => client.getChildren(`${layout.uniques}/${bucket}`)));
      return Promise.all(
        names.flat().map(async (name) => decodeUnique((await client.getData(layout.unique(name))).data)),
      );
    });
    const listTimes = (owner: unknown) => receipts.filter((one) => one.taskId === owner).map((one) => one.storedForMs);
    expect([listTimes(taskId), listTimes(tasks[0]?.taskId)]).toEqual([[0], [86_400_000]]);
  });

  test('is recorded by runHandler()', async () => {
    const payloads = ({ emitted = [] }: { readonly emitted?: readonly { payload: unknown }[] }) =>
      emitted.map(({ payload }) => payload);
    expect(payloads(await runHandler(announce, null))).toEqual([{ email: '1' }, ANN]);
    expect(payloads(await runHandler(announceTwice, 1, { crashTest: true }))).toEqual([1, 2]);
  });
});

describe('the HTTP API', () => {
  const createKey = async (name: string, ...flags: string[]) =>
    (await cli('token', 'create', name, '--may', 'submit,work', ...flags)).key as string;

  test('emits once although a response is lost, with a payload that the console cannot read', async () => {
    let requests = 0;
    const lossy: typeof fetch = async (...args) => {
      const response = await fetch(...args);
      requests += 1;
      return requests === 1 ? Promise.reject(new TypeError('lost')) : response;
    };
    const client = connectHttp({ console: origin, apiKey: await createKey('all'), fetch: lossy, encryption });
    const before = await reeve.tasks.count({ handler: 'welcome' });
    const emitted = await client.emit(signedUp, ANN, { encryptionKeyId: 'main' });
    expect([requests, emitted.duplicate, await listResults(emitted)]).toEqual([2, false, [ANN, 15]]);
    await eventually(async () => (await reeve.tasks.count({ handler: 'welcome' })) === before + 1, {
      what: 'one task',
    });
  });

  test('lets a restricted key emit only to its queues, and not subscribe', async () => {
    const apiKey = await createKey('restricted', '--queue', 'default');
    const client = connectHttp({ console: origin, apiKey });
    await expect(client.emit(signedUp, ANN)).rejects.toThrow('restricted to: default');
    expect(await listResults(await client.emit('round', 3))).toEqual(['round']);
    const response = await fetch(`${origin}/api/v1/workers`, {
      method: 'POST',
      headers: { authorization: `Bearer ${apiKey}`, 'content-type': 'application/json' },
      body: JSON.stringify({ protocol: 2, handlers: ['spy'], subscribed: { spy: signedUp.name } }),
    });
    expect(response.status).toBe(403);
  });
});
