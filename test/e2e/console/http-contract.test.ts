import { execFile } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog } from '@reeve/console/answers';
import type { FleetReport } from '@reeve/console/fleet-answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import type { Statistics } from '@reeve/console/statistics-answers';
import type { TurnAnswer } from '@reeve/console/turns';
import { handler } from '@reeve/library';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import { newTaskId } from '@reeve/sdk';
import { atTestEnd, eventually, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { addFleet } from './fleet-fixture.ts';
import { apiDocument, checkedOperations } from './openapi-check.ts';

jest.setTimeout(90_000);

interface Submitted {
  readonly taskId: string;
}

interface CallOptions {
  readonly key?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly via?: TestConsole;
}

const LINES = { 'content-type': 'application/x-ndjson' };
const handlers = {
  pong: handler({ on: 'pinged', run: () => {} }),
  echo: (payload: unknown) => payload,
  fail: () => {
    throw new Error('outer', { cause: new AggregateError([new TypeError('inner')], 'all failed') });
  },
};

let cluster: TestReeve;
let first: TestConsole;
/** Shares the cluster and the secret, like another instance behind a load balancer. */
let second: TestConsole;

beforeAll(async () => {
  cluster = await startReeve({ handlers, history: true, onError: () => {} });
  atTestEnd(cluster.stop);
  await addFleet(cluster.connect, 'listening\n');
  const secret = Buffer.alloc(32, 7);
  [first, second] = await Promise.all([
    startConsole(cluster.connect, { secret }),
    startConsole(cluster.connect, { secret }),
  ]);
});

/** Sends a request such as `POST /tasks`. The response is validated against the OpenAPI document. */
async function send(route: string, body?: object | string, { key, headers, via = first }: CallOptions = {}) {
  const [method = '', path] = route.split(' ');
  const all = {
    authorization: `Bearer ${first.key}`,
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...(key !== undefined && { 'idempotency-key': key }),
    ...headers,
  };
  const bytes = typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body);
  return via.send(`/api/v1${path}`, { method, headers: all, ...(body !== undefined && { body: bytes }) });
}

async function call<T = Submitted>(route: string, body?: object, options?: CallOptions): Promise<T> {
  const response = await send(route, body, options);
  expect([route, response.status < 400 ? '' : response.body]).toEqual([route, '']);
  return JSON.parse(response.body) as T;
}

async function finish(taskId: string): Promise<{ readonly state: string }> {
  return call(`GET /tasks/${taskId}?waitMs=30000`);
}

async function sendBatch(tasks: readonly object[], options: CallOptions) {
  const text = tasks.map((task) => JSON.stringify(task)).join('\n');
  const { body } = await send('POST /tasks', text, { ...options, headers: LINES });
  return body
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Partial<Submitted> & { readonly problem?: object });
}

describe('Idempotency-Key', () => {
  test.each(['batch-1', newTaskId()])(
    '%s submits each line of a batch once, even after it has finished',
    async (key) => {
      const tasks = [{ handler: 'echo' }, { handler: 'echo' }, { handler: 'echo', unique: key }];
      const ids = (await sendBatch(tasks, { key })).map(({ taskId = '' }) => taskId);
      expect(new Set(ids).size).toBe(3);
      await Promise.all(ids.map(finish));
      expect((await sendBatch(tasks, { key, via: second })).map(({ taskId }) => taskId)).toEqual(ids);
      const changed = await sendBatch([{ handler: 'fail' }, { handler: 'echo' }], { key });
      expect(changed).toMatchObject([{ problem: { code: 'task_exists' } }, { taskId: ids[1] }]);
    },
  );

  test('audits each created task once, also beside a line that conflicts or joins', async () => {
    const task = { handler: 'audited', queue: 'audited' };
    const { taskId: taken } = await call('POST /tasks', { handler: 'echo' });
    const lines = [{ id: newTaskId() }, { unique: 'own' }, { unique: 'own' }, { id: taken }];
    const tasks = lines.map((line) => ({ ...task, ...line }));
    for (let tries = 0; tries < 2; tries += 1) {
      expect((await sendBatch(tasks, { key: 'audited' })).at(-1)).toMatchObject({ problem: { code: 'task_exists' } });
      await call('POST /tasks/batch', { tasks: [task, { ...task, unique: 'own' }] }, { key: 'audited' });
    }
    const { entries } = await call<AuditLog>('GET /audit?object=handler:audited&outcome=ok');
    expect(entries.reduce((sum, { times }) => sum + times, 0)).toBe(3);
  });

  test('runs a schedule once, for concurrent and for later repeats', async () => {
    await call('PUT /schedules/yearly', { cron: '0 0 1 1 *', task: { handler: 'echo' } });
    const run = (key: string, via = first) => call('POST /schedules/yearly/run', {}, { key, via });
    const [one, concurrent] = await Promise.all([run('a'), run('a', second)]);
    await finish(one.taskId);
    expect([concurrent.taskId, (await run('a', second)).taskId]).toEqual([one.taskId, one.taskId]);
    expect((await run('b')).taskId).not.toBe(one.taskId);
  });

  test('retries a task once, and rejects the key for a different request', async () => {
    const { taskId } = await call('POST /tasks', { handler: 'fail' });
    await finish(taskId);
    await call(`POST /tasks/${taskId}/retry`, {}, { key: 'again' });
    const retried = await finish(taskId);
    await call(`POST /tasks/${taskId}/retry`, {}, { key: 'again', via: second });
    expect(await finish(taskId)).toEqual(retried);
    expect((await send(`POST /tasks/${taskId}/retry`, { by: 'ada' }, { key: 'again' })).status).toBe(400);
  });

  test('does not repeat a bulk retry for tasks that have failed again', async () => {
    const { taskId } = await call('POST /tasks', { handler: 'fail', tags: { case: 'bulk' } });
    const failures = async () =>
      (await call<{ tasks: readonly { finishedAt?: number }[] }>('GET /tasks?tag.case=bulk&state=failed')).tasks;
    const [before] = await eventually(async () => ((await failures()).length > 0 ? failures() : undefined), {
      what: 'it has failed',
    });
    const retry = async () =>
      (await send('POST /tasks/change', { do: 'retry', filter: { 'tag.case': 'bulk' } }, { key: 'bulk' })).body;
    expect(await retry()).toContain('"done":1');
    await finish(taskId);
    await eventually(async () => (await failures()).some(({ finishedAt }) => finishedAt !== before?.finishedAt), {
      what: 'it has failed again',
    });
    const failed = await call(`GET /tasks/${taskId}`);
    expect(await retry()).toContain('"done":1');
    expect(await call(`GET /tasks/${taskId}`)).toEqual(failed);
  });

  test('does not go beyond the limit of a repeated bulk change', async () => {
    const task = { handler: 'nobody', queue: 'limited' };
    for (let count = 0; count < 3; count += 1) await call('POST /tasks', task);
    const move = { do: 'move', to: 'elsewhere', filter: { queue: 'limited' }, limit: 2 };
    expect(await call('POST /tasks/change', move, { key: 'limited' })).toMatchObject({ done: 2 });
    expect(await call('POST /tasks/change', move, { key: 'limited', via: second })).toMatchObject({ done: 2 });
    expect(await call('POST /tasks/change', move, { key: 'another' })).toMatchObject({ done: 1 });
  });

  test('does not go beyond the limit of a repeated bulk retry', async () => {
    const task = { handler: 'fail', tags: { case: 'limited' } };
    for (let count = 0; count < 3; count += 1) await finish((await call('POST /tasks', task)).taskId);
    const retry = { do: 'retry', filter: { 'tag.case': 'limited' }, limit: 1 };
    const tried = await call('POST /tasks/change', retry, { key: 'trial' });
    expect(tried).toMatchObject({ done: 1, taskId: expect.any(String) });
    expect(await call('POST /tasks/change', retry, { key: 'trial', via: second })).toEqual(tried);
    const inSeconds = { do: 'retry', filter: { since: 1_700_000_000 } };
    expect((await send('POST /tasks/change', inSeconds)).status).toBe(400);
  });

  test('returns the same API key, but never revives a revoked one', async () => {
    const request = { name: 'deploy', may: ['read'] };
    const create = (via = first) => call<{ key: string }>('POST /tokens', request, { key: 'token', via });
    const { key } = await create();
    expect((await create(second)).key).toBe(key);
    expect((await send('POST /tokens', request, { key: 'other' })).status).toBe(409);
    await call('DELETE /tokens/deploy');
    expect((await create()).key).not.toBe(key);
  });

  test('registers one worker', async () => {
    const register = () =>
      call<{ workerId: string; lease: string }>('POST /workers', { protocol: 2, handlers: ['remote'] }, { key: 'w' });
    const { workerId, lease } = await register();
    expect((await register()).workerId).toBe(workerId);
    const next = await call<{ lease: string }>(`POST /workers/${workerId}/turn`, { lease, free: 1 });
    await call(`DELETE /workers/${workerId}`, { lease: next.lease });
  });
});

test('a worker downloads and uploads large values at another console than it polls', async () => {
  const registration = { protocol: 2, handlers: ['large'], queues: ['large'] };
  const { workerId, lease } = await call<{ workerId: string; lease: string }>('POST /workers', registration);
  const value = 'x'.repeat(300_000);
  const { taskId } = await call('POST /tasks', { handler: 'large', queue: 'large', payload: value });
  const path = `POST /workers/${workerId}`;
  const given = await call<TurnAnswer>(`${path}/turn`, { lease, free: 1, waitMs: 10_000, downloads: true });
  const { fence, payload, payloadReference } = given.tasks[0] ?? {};
  expect(payload).toBeUndefined();
  for (const via of [first, second])
    expect(await call(`${path}/download`, { reference: payloadReference }, { via })).toEqual({ value });
  const upload = { lease: given.lease, taskId, fence, of: 'result', value };
  expect((await send(`${path}/upload`, { ...upload, lease })).status).toBe(404);
  const { reference } = await call<{ reference: string }>(`${path}/upload`, upload, { via: second });
  const finished = [{ taskId, fence, resultReference: reference }];
  await call(`${path}/turn`, { lease: given.lease, free: 0, finished });
  expect(await finish(taskId)).toMatchObject({ status: { result: value } });
  await call(`DELETE /workers/${workerId}`, { lease: given.lease });
});

describe('request bodies', () => {
  const text = JSON.stringify({ handler: 'echo', payload: 'Müller' });

  test.each([
    ['Windows-1252', Buffer.from(text, 'latin1')],
    ['UTF-16', Buffer.from(text.replace('ü', 'u'), 'utf16le')],
    ['UTF-16 with a byte order mark', Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('in %s are rejected', async (_, bytes) => {
    expect(JSON.parse((await send('POST /tasks', bytes)).body)).toMatchObject({
      status: 400,
      detail: expect.stringContaining('UTF-8'),
    });
  });

  test('may start with a UTF-8 byte order mark', async () => {
    const { taskId } = await call('POST /tasks', Buffer.from(`\uFEFF${text}`));
    expect(await finish(taskId)).toMatchObject({ status: { result: 'Müller' } });
  });

  test('that are compressed are rejected with 415', async () => {
    expect((await send('POST /tasks', text, { headers: { 'content-encoding': 'gzip' } })).status).toBe(415);
  });

  test.each([
    ['POST /tasks', { shell: 'echo hi', queue: 'idle' }],
    ['PUT /schedules/shell', { cron: '0 0 1 1 *', task: { shell: 'echo hi' } }],
    ['POST /workflows', { name: 'shell', workflow: { steps: { a: { task: { shell: 'echo hi', queue: 'idle' } } } } }],
  ])('of %s accept "shell" without "argv", which requires the "commands" right', async (route, body) => {
    const { key } = await call<{ key: string }>('POST /tokens', { name: newTaskId(), may: ['submit', 'operate'] });
    expect((await send(route, body, { headers: { authorization: `Bearer ${key}` } })).status).toBe(403);
    await call(route, body);
  });
});

test.each([
  ['DELETE /tasks', 'GET, HEAD, POST'],
  ['GET /tasks/change', 'POST'],
  ['PUT /tasks/groups', 'GET, HEAD'],
  ['POST /queues/default', 'PATCH'],
  ['PUT /session', 'DELETE, GET, HEAD, POST'],
])('%s responds with 405 and Allow: %s', async (route, allow) => {
  expect(await send(route)).toMatchObject({ status: 405, headers: { allow } });
});

test('of concurrent changes to one revision of a rate limit, only one is made', async () => {
  const path = '/rates/key/contested';
  const { revision } = await call<{ revision: string }>(`PUT ${path}`, { rate: '1/s', revision: null });
  const writes = [first, second, first, second].map((via, at) =>
    send(`PUT ${path}`, { rate: `${at + 2}/s`, revision }, { via }),
  );
  expect((await Promise.all(writes)).map(({ status }) => status).sort()).toEqual([200, 409, 409, 409]);
  expect((await send(`DELETE ${path}`, { revision })).body).toContain('rate_changed');
  expect(await call(`DELETE ${path}`)).toMatchObject({ removed: true });
});

describe('a bulk change', () => {
  test('stops with its connection, and a repeat through another console changes the rest', async () => {
    await call('POST /tasks/batch', {
      tasks: Array.from({ length: 60 }, () => ({ handler: 'nobody', queue: 'left' })),
    });
    const order = { do: 'move', to: 'arrived', filter: { queue: 'left' } };
    const headers = { authorization: `Bearer ${first.key}`, 'content-type': 'application/json' };
    const url = `http://127.0.0.1:${first.port}/api/v1/tasks/change`;
    const { body } = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ ...order, perSecond: 1 }) });
    for await (const _ of body ?? []) break;
    const stopped = await eventually(
      async () => (await call<AuditLog>('GET /audit?action=tasks.move&outcome=unknown')).entries[0],
      { what: 'the change has stopped' },
    );
    expect(stopped).toMatchObject({ reason: 'stopped', about: { tasks: 60 } });
    const { done } = await call<{ done: number }>('POST /tasks/change', order, { via: second });
    expect(done + Number(stopped.about?.done)).toBe(60);
  });

  test('retries each task once if two consoles receive it at the same time', async () => {
    const batch = { tasks: Array.from({ length: 10 }, () => ({ handler: 'fail', tags: { case: 'twice' } })) };
    const { tasks } = await call<{ tasks: readonly Submitted[] }>('POST /tasks/batch', batch);
    await Promise.all(tasks.map(({ taskId }) => finish(taskId)));
    const retry = { do: 'retry', filter: { 'tag.case': 'twice' }, upTo: Date.now() };
    const runs = [first, second].map((via) => call<{ done: number }>('POST /tasks/change', retry, { via }));
    expect((await Promise.all(runs)).reduce((sum, { done }) => sum + done, 0)).toBe(10);
  });
});

describe('fleets', () => {
  const readOnly = () => ({ headers: { authorization: `Bearer ${first.readOnlyKey}` } });

  test('scale and roll back by adding one audited revision, even if the request is repeated', async () => {
    expect(await call('GET /fleets/images')).toMatchObject({ revision: 2, progress: { healthy: 1 } });
    for (const via of [first, second])
      expect(await call('POST /fleets/images/scale', { workers: { min: 1, max: 3 } }, { via })).toMatchObject({
        revision: 3,
      });
    for (const via of [second, first])
      expect(await call('POST /fleets/images/rollback', { to: 1, comment: 'bad' }, { via })).toMatchObject({
        revision: 4,
      });
    await eventuallyPasses(async () => {
      const { revisions } = await call<FleetReport>('GET /fleets/images');
      expect(revisions.slice(2)).toMatchObject([
        { spec: { scale: { max: 3 } } },
        { comment: 'bad', spec: revisions[0]?.spec ?? {} },
      ]);
    });
    await eventually(async () => (await send('GET /audit')).body.includes('"fleet":"images","to":1'), {
      what: 'the rollback is audited',
    });
  });

  test('reject invalid and unauthorized changes', async () => {
    const responses = await Promise.all([
      send('POST /fleets/images/scale', { workers: { min: 3, max: 1 } }),
      send('POST /fleets/images/scale', { workers: 2 }, readOnly()),
      send('POST /fleets/images/rollback', { to: 99 }),
      send('POST /fleets/other/rollback', { to: 1 }),
      send('GET /fleets/images/logs?worker=other'),
    ]);
    expect(responses.map(({ status }) => status)).toEqual([400, 403, 404, 404, 404]);
  });

  test('show logs and environment variables only with the "payloads" right', async () => {
    expect(await call('GET /fleets/images/logs?worker=images-1')).toMatchObject({ host: 'h1', text: 'listening\n' });
    const { key } = await call<{ readonly key: string }>('POST /tokens', { name: 'fleet-reader', may: ['read'] });
    const options = { headers: { authorization: `Bearer ${key}` } };
    expect((await send('GET /fleets/images/logs?worker=images-1', undefined, options)).status).toBe(403);
    expect((await send('GET /fleets/images')).body).toContain('hunter2');
    expect(JSON.stringify(await call('GET /fleets/images', undefined, options))).not.toContain('hunter2');
  });
});

test('statistics and the queue list cover finished tasks, within the queues of an API key', async () => {
  await call('POST /tasks', { handler: 'echo' });
  const { taskId } = await call('POST /tasks', { handler: 'echo', queue: 'unserved' });
  await call(`POST /tasks/${taskId}/cancel`, {});
  const { key } = await call<{ readonly key: string }>('POST /tokens', {
    name: 'one-queue',
    may: ['read'],
    queues: ['unserved'],
  });
  const options = { headers: { authorization: `Bearer ${key}` } };
  const read = () => call<Statistics>('GET /statistics?range=15m&by=queue', undefined, options);
  await eventuallyPasses(async () =>
    expect((await read()).groups).toEqual([{ queue: 'unserved', submitted: 1, succeeded: 0, failed: 0, cancelled: 1 }]),
  );
  const isListed = async () => (await send('GET /queues', undefined, options)).body.includes('"unserved","waiting":0');
  await eventually(isListed, { what: 'the empty queue is listed' });
  expect((await send('GET /statistics?range=5')).status).toBe(400);
});

test('the routes for people follow a key from one owner to their removal', async () => {
  await call('POST /tokens', { name: 'passed-on', may: ['read'] });
  await call('PATCH /tokens/passed-on', { owner: ' email:ada@example.com' });
  expect(await call('GET /people')).toEqual({ people: [{ name: 'ada@example.com', keys: 1, removed: false }] });
  await call('POST /people/ADA%40example.com/sign-out', { handOverTo: 'bob' });
  expect(await call('GET /people/bob')).toMatchObject({ keys: [{ name: 'passed-on', owner: 'bob' }] });
  expect((await send('POST /people/bob/remove', { handOverTo: 'Bob' })).status).toBe(400);
  expect(await call('POST /people/bob/remove', {})).toMatchObject({
    done: 'partly removed',
    removed: true,
    keys: [{ name: 'passed-on' }],
  });
  expect(await call('POST /people/bob/readmit', {})).toMatchObject({ removed: false, keys: [] });
  expect((await send('POST /people/bob/readmit', {})).status).toBe(404);
});

describe('views of tasks', () => {
  const withKey = async (name: string, token: object) => {
    const { key } = await call<{ readonly key: string }>('POST /tokens', { name, ...token });
    return { headers: { authorization: `Bearer ${key}` } };
  };

  test('count and filter waiting tasks by phase', async () => {
    const tags = { case: 'phases' };
    const delayed = await call('POST /tasks', { handler: 'echo', tags, delayMs: 600_000 });
    await call('POST /tasks', { handler: 'fail', tags, retries: 1, backoffMs: 600_000, backoffMaxMs: 600_000 });
    const read = () => call<TaskChildren['counts']>('GET /tasks/counts?tag.case=phases');
    await eventuallyPasses(async () =>
      expect(await read()).toMatchObject({
        tasks: 2,
        states: { waiting: 2 },
        phases: { ready: 0, delayed: 1, retrying: 1 },
      }),
    );
    expect(await call('GET /tasks?tag.case=phases&phase=delayed')).toMatchObject({ tasks: [delayed] });
    const change = { do: 'cancel', filter: { 'tag.case': 'phases', phase: 'delayed' }, dryRun: true };
    expect(await call('POST /tasks/change', change)).toMatchObject({ tasks: 1 });
    expect((await send('GET /tasks?phase=asleep')).status).toBe(400);
  });

  test('list children with failures first, by step, within the queues of an API key', async () => {
    const steps = {
      // This tag makes the workflow name its steps in the tag "reeve.step".
      first: { task: { handler: 'echo', tags: { step: 'second' } } },
      second: { task: { handler: 'fail' }, after: 'first' },
    };
    const { taskId } = await call('POST /workflows', { name: 'family', workflow: { steps } });
    await finish(taskId);
    const read = (query = '', options = {}) =>
      call<TaskChildren>(`GET /tasks/${taskId}/children${query}`, undefined, options);
    await eventually(async () => (await read()).counts.states.failed === 1, { what: 'the children are indexed' });
    expect(await read('?limit=1')).toMatchObject({ children: [{ state: 'failed' }], counts: { tasks: 2 } });
    expect(await read('?state=succeeded')).toMatchObject({ children: [{ state: 'succeeded' }], counts: { tasks: 2 } });
    const filter = { parent: taskId, 'tag.reeve.step': 'second' };
    expect(await read('?step=second')).toMatchObject({ children: [{ state: 'failed' }], filter });
    const restricted = await withKey('no-children', { may: ['read'], queues: ['other'] });
    expect(await read('', restricted)).toMatchObject({ children: [], counts: { tasks: 0 } });
  });

  test('do not reveal the deduplication keys of other queues', async () => {
    const restricted = await withKey('no-lookups', { may: ['read'], queues: ['other'] });
    const lookUp = async (options?: CallOptions) =>
      (await send('GET /tasks/find?handler=echo&unique=order-4711', undefined, options)).status;
    await call('POST /tasks', { handler: 'echo', unique: 'order-4711' });
    expect([await lookUp(), await lookUp(restricted)]).toEqual([200, 404]);
  });

  test('preview payloads only with the "payloads" right and access to the queue', async () => {
    const { taskId } = await call('POST /tasks', { handler: 'echo', payload: { to: 'ada' } });
    const route = `GET /tasks/previews?id=${taskId}&id=${newTaskId()}`;
    expect(await call(route)).toEqual({ previews: { [taskId]: 'to: "ada"' } });
    expect((await send(route, undefined, await withKey('no-payloads', { may: ['read'] }))).status).toBe(403);
    const restricted = await withKey('no-queue', { may: ['read', 'payloads'], queues: ['other'] });
    expect(await call(route, undefined, restricted)).toEqual({ previews: {} });
  });
});

test('a request without a key gets a Bearer challenge', async () => {
  expect(await first.send('/metrics')).toMatchObject({
    status: 401,
    headers: { 'www-authenticate': 'Bearer realm="reeve"' },
  });
});

test('every operation has a successful response that matches the OpenAPI document', async () => {
  const retrying = await call('POST /tasks', {
    handler: 'fail',
    retries: 1,
    backoffMs: 600_000,
    backoffMaxMs: 600_000,
    keys: ['customer:1'],
  });
  const path = `/tasks/${retrying.taskId}`;
  await eventually(async () => 'retry' in (await call(`GET ${path}`)), { what: 'the first attempt has failed' });
  const workflow = await call('POST /workflows', {
    name: 'failing',
    workflow: { steps: { a: { task: { handler: 'fail' } } } },
  });
  await finish(workflow.taskId);
  const delayed = newTaskId();
  await call(`PUT /tasks/${delayed}`, { handler: 'echo', delayMs: 600_000 });
  await call('PATCH /queues/idle', { paused: { reason: 'test' }, limit: 3, lateMs: 1_000 });
  await call('PATCH /handlers/other', { paused: {} });
  await call('PATCH /keys/customer', { limit: 2 });
  await call('PATCH /weights/acme', { weight: 3 });
  await call(`PATCH /hosts/${hostname()}`, { drain: false });
  await call('POST /schedules/yearly/pause', {});
  await call('PUT /rates/queue/idle', { rate: '10/s' });
  await call('GET /rates');
  await call('PUT /breakers/key/api', { failures: 3 });
  await call('GET /breakers');
  await call('POST /breakers/key/api/close', {});
  await call('DELETE /breakers/key/api');
  await call('POST /tasks', { handler: 'echo', unique: 'contract' });
  await call('GET /tasks/find?handler=echo&unique=contract');
  await call('DELETE /rates/queue/idle');
  const lists = [
    'overview',
    'workers',
    'masters',
    'coordinators',
    'fleets',
    'queues',
    'queues/default/tenants',
    'queues/default/counts',
    'keys',
    'weights',
    'shares',
    'handlers',
    'tasks',
    'tasks/groups',
    'failures',
  ];
  const more = [
    'workflows',
    `workflows/${workflow.taskId}`,
    'schedules',
    'schedules/yearly',
    'schedules/yearly/next',
    'tokens',
    'audit',
    'session',
  ];
  for (const name of [...lists, ...more]) await call(`GET /${name}`);
  await send(`GET ${path}/logs`);
  await call(`POST ${path}/signals/go`, { payload: 1 });
  await call(`GET ${path}/steps`);
  const withPayload = await call('POST /tasks', { handler: 'unloaded', payload: [1] });
  expect(await call(`GET /tasks/${withPayload.taskId}/value?of=payload`)).toEqual({ value: [1] });
  await call('POST /tasks/batch', { tasks: [{ handler: 'echo' }] });
  const shared = await call('POST /tasks', { handler: 'unloaded' });
  const grant = { signals: ['go'], cancel: true };
  const { token } = await call<{ token: string }>(`POST /tasks/${shared.taskId}/tokens`, grant);
  const asBrowser = { headers: { authorization: `Bearer ${token}` } };
  await call('POST /browser/signals/go', {}, asBrowser);
  await call('POST /browser/cancel', {}, asBrowser);
  expect((await send('GET /browser/stream', undefined, asBrowser)).body).toContain('"outcome":"cancelled"');
  await call(`POST ${path}/start`, {});
  await call(`POST /tasks/${delayed}/cancel`, {});
  expect((await send(`GET /tasks/${delayed}/stream`)).body).toContain('"type":"finished"');
  await call(`DELETE /tasks/${delayed}`);
  expect((await send(`DELETE /tasks/${withPayload.taskId}`)).status).toBe(409);
  await call('POST /emits', { event: 'pinged' });
  await call('GET /subscriptions');
  await call('DELETE /subscriptions/pinged/absent');
  await call(`POST /workflows/${workflow.taskId}/retry`, {});
  await call('POST /tasks/change', { do: 'delete', filter: {}, dryRun: true });
  await call('POST /schedules/yearly/resume', {});
  await call('POST /schedules/yearly/backfill', { from: '2020-01-01', until: '2021-01-02' });
  await call('DELETE /schedules/shell');
  await send('GET /session/methods');
  await send('DELETE /session');
  const all = Object.values(apiDocument.paths).flatMap((methods) =>
    Object.values(methods).map(({ operationId }) => operationId),
  );
  expect(new Set(all).size).toBe(all.length);
  // The event stream has no end. Its own tests read it.
  expect(all.filter((operationId) => !checkedOperations.has(operationId))).toEqual(['streamEvents']);
});

test('a client generated from the OpenAPI document compiles, submits a task and reads its result', async () => {
  const directory = temporaryDirectory();
  const modules = fileURLToPath(new URL('../../node_modules', import.meta.url));
  symlinkSync(modules, join(directory, 'node_modules'));
  writeFileSync(join(directory, 'package.json'), '{"type": "module"}');
  writeFileSync(join(directory, 'openapi.json'), (await send('GET /openapi.json')).body);
  writeFileSync(
    join(directory, 'main.ts'),
    `import { ok } from '@oazapfts/runtime';
    import { defaults, getTask, submitTask, type Task } from './api.js';
    defaults.baseUrl = '${new URL(first.link).origin}';
    defaults.headers = { authorization: 'Bearer ${first.key}' };
    const submitted = await submitTask({ handler: 'echo', payload: 42 }, { idempotencyKey: 'generated' });
    if (submitted.status !== 201) throw new Error(JSON.stringify(submitted.data));
    const task: Task = await ok(getTask(submitted.data.taskId, { waitMs: 30000 }));
    console.log(task.state, task.status?.result);`,
  );
  const node = (...args: readonly string[]) => promisify(execFile)(process.execPath, args, { cwd: directory });
  await node(join(modules, 'oazapfts/dist/cli.js'), 'openapi.json', 'api.ts');
  const flags = [
    '--strict',
    '--skipLibCheck',
    '--module',
    'es2022',
    '--moduleResolution',
    'bundler',
    '--target',
    'es2022',
  ];
  await node(join(modules, 'typescript-5/bin/tsc'), ...flags, 'main.ts');
  expect((await node('main.js')).stdout).toBe('succeeded 42\n');
});
