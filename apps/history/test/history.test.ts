import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { AccessRules, AccessStore } from '@reeve/access';
import { silent } from '@reeve/base';
import type { Client } from '@reeve/client';
import { type HistoryOptions, runHistory } from '@reeve/history';
import { HistoryStore, initialise, NamespaceStore } from '@reeve/task-store';
import { encodeRecord, encodeWorker, type HistoryErasure, Layout, namespaceRoot } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses, freePort, startFaultProxy, temporaryDirectory } from '@reeve/testkit';
import { LogFetcher } from '../src/archiver/log-fetcher.ts';
import { StoreMonitor } from '../src/blobs/store-monitor.ts';
import { Registrar } from '../src/registrar.ts';
import { finish, startCoordinator } from './cluster.ts';
import { idOf, makeRun } from './runs.ts';

let client: Client;
let port: number;
let roots = 0;

beforeAll(async () => {
  ({ client, port } = await startCoordinator());
});

afterEach(() => void jest.restoreAllMocks());

async function start(changes: Partial<HistoryOptions> = {}) {
  const root = changes.root ?? `/history-${++roots}`;
  const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 0 } as const;
  const history = await runHistory({ connect: `127.0.0.1:${port}`, root, database, ...changes });
  atTestEnd(() => history.stop());
  const open = (namespace: string) => {
    const layout = new Layout(namespaceRoot({ root, namespace }));
    const store = new HistoryStore(client, layout.root);
    const call = async (name: string, body: unknown, token?: string) => {
      const headers = { authorization: `Bearer ${token ?? (await store.read())?.token}` };
      const url = `${history.address}/v1/namespaces/${namespace}/${name}`;
      const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
      return { http: response.status, ...((await response.json()) as object) } as Record<string, unknown>;
    };
    const holds = (runs: number) =>
      eventually(async () => (await call('status', {})).runs === runs, { what: `${namespace} has ${runs} runs` });
    const erase = async (erasure: HistoryErasure) => {
      await store.requestErasure(erasure);
      const isDone = async () => (await client.getChildren(`${layout.root}/history/erasures`)).length === 0;
      await eventually(isDone, { what: 'the erasure is done' });
    };
    return { layout, store, call, holds, erase };
  };
  return { history, database, root, open, ...open('default') };
}

test('each namespace is archived, queried with its own token, and erased only by its own or the root', async () => {
  const { root, open, layout, call, holds, erase, store } = await start();
  const namespaces = new NamespaceStore(client, root);
  await namespaces.create('images');
  const images = open('images');
  await finish(client, layout, [makeRun(1), makeRun(2)]);
  await finish(client, images.layout, [makeRun(3)]);
  await Promise.all([holds(2), images.holds(1)]);
  expect(await images.call('list', { limit: 5 })).toMatchObject({ http: 200, runs: [{ taskId: idOf(3) }] });
  expect(await images.call('list', { limit: 5 }, (await store.read())?.token)).toMatchObject({ http: 401 });
  await images.erase({ namespace: 'default' });
  await erase({ taskIds: [idOf(1)] });
  await erase({ namespace: 'images' });
  expect(await call('list', { limit: 5 })).toMatchObject({ runs: [{ taskId: idOf(2) }] });
  await images.holds(0);
});

test('an erasure that has waited for history spares a task that finished after its cut-off', async () => {
  const { history, database, root, layout, store, holds } = await start();
  const runs = [makeRun(1), makeRun(2), makeRun(3)];
  await finish(client, layout, runs);
  await holds(3);
  await history.stop();
  // As in a real deletion. Otherwise a history that had not yet saved its cursor would archive the tasks again.
  for (const { taskId } of runs) {
    await client.delete(layout.status(taskId));
    await client.delete(layout.task(taskId));
  }
  const finishedUntil = runs[0]?.status.finishedAt;
  await store.requestErasure({ taskIds: [idOf(1), idOf(2)], finishedUntil });
  await store.requestErasure({ taskIds: [idOf(3)] });
  const restarted = await start({ root, database });
  await restarted.erase({ taskIds: [idOf(2)], finishedUntil });
  expect(await restarted.call('list', { limit: 5 })).toMatchObject({ runs: [{ taskId: idOf(2) }] });
});

test('a query during start-up fails as unavailable, not as unauthorized', async () => {
  const [proxy, queryPort] = [await startFaultProxy(port), await freePort()];
  proxy.stall();
  const starting = start({ connect: proxy.address, port: queryPort });
  await eventually(() => proxy.accepted > 0, { what: 'history connects' });
  const { status } = await fetch(`http://127.0.0.1:${queryPort}/v1/namespaces/default/status`, { method: 'POST' });
  proxy.resume();
  await starting;
  expect(status).toBe(503);
});

test('/healthz fails until the process has verified its store and is registered', async () => {
  const probe = async (at: number, query = '') => (await fetch(`http://127.0.0.1:${at}/healthz${query}`)).status;
  const queryPort = await freePort();
  const statuses: number[] = [];
  const { reconcile } = Registrar.prototype;
  jest.spyOn(Registrar.prototype, 'reconcile').mockImplementation(async function (this: Registrar) {
    // The processes of earlier tests reconcile too, maybe before this one listens.
    const status = await probe(queryPort).catch(() => undefined);
    if (status !== undefined && statuses.length === 0) statuses.push(status);
    return reconcile.call(this);
  });
  await start({ port: queryPort });
  statuses.push(await probe(queryPort));
  // As with a store that does not answer.
  jest.spyOn(StoreMonitor.prototype, 'check').mockResolvedValue();
  const { port } = (await start()).history;
  statuses.push(await probe(port), await probe(port, '?check=live'));
  expect(statuses).toEqual([503, 200, 503, 200]);
});

/** Runs `work` whenever the archiver has read a run, and before it stores the run. */
function duringEachRead(work: (taskId: string) => Promise<unknown>): void {
  jest.spyOn(LogFetcher.prototype, 'fetchAll').mockImplementation(async ({ taskId }) => {
    await work(taskId);
    // A round trip lets the archiver receive the events of that work.
    await client.exists('/');
    return [];
  });
}

test('a stream of erasures does not stop the archiving of any namespace', async () => {
  const { root, open, layout, holds, store } = await start();
  const namespaces = new NamespaceStore(client, root);
  await namespaces.create('images');
  const images = open('images');
  duringEachRead(() => store.requestErasure({ taskIds: [idOf(9)] }));
  await finish(client, images.layout, [makeRun(3)]);
  await images.holds(1);
  await finish(client, layout, [makeRun(1), makeRun(2)]);
  await holds(2);
});

test('a task that is deleted while its run is being read is not archived', async () => {
  const { layout, call, holds, store } = await start();
  duringEachRead(async (taskId) => {
    if (taskId !== idOf(1)) return;
    await client.multi([layout.status(idOf(1)), layout.task(idOf(1))].map((path) => ({ op: 'delete', path })));
    await store.requestErasure({ taskIds: [idOf(1)] });
  });
  await finish(client, layout, [makeRun(1), makeRun(2), makeRun(3)]);
  await holds(2);
  expect(await call('list', { limit: 5 })).toMatchObject({ runs: [{ taskId: idOf(3) }, { taskId: idOf(2) }] });
});

test('a namespace whose znodes are being deleted is not reported as stalled', async () => {
  const warn = jest.fn();
  const { root, open, layout, holds } = await start({ logger: { ...silent, warn } });
  const namespaces = new NamespaceStore(client, root);
  await namespaces.create('images');
  const images = open('images');
  await finish(client, images.layout, [makeRun(1)]);
  await images.holds(1);
  await client.delete(`${images.layout.root}/history/erasures`);
  // The archiver serves every namespace between these two runs.
  for (const n of [1, 2]) {
    await finish(client, layout, [makeRun(n)]);
    await holds(n);
  }
  expect(warn).not.toHaveBeenCalled();
});

test('Registrar reports when a namespace of an older client has inherited its roles, and registers only then', async () => {
  const [root, onChanged] = [`/history-${++roots}`, jest.fn()];
  await initialise(client, new Layout(root));
  const namespaces = new NamespaceStore(client, root);
  await namespaces.create('images');
  await namespaces.write(await namespaces.known('images'), { phase: 'in_use', roles: 'to_inherit' });
  const record = { address: 'http://history', host: 'h', pid: 1, startedAt: 0, database: 'sqlite' } as const;
  const registrar = new Registrar({ client, root, record, access: new AccessRules(), logger: silent, onChanged });
  await registrar.reconcile();
  expect([...registrar.registrations.keys()]).toEqual(['default']);
  await namespaces.rolesInherited('images');
  await eventually(() => onChanged.mock.calls.length > 0, { what: 'the change is reported' });
  await registrar.reconcile();
  expect([...registrar.registrations.keys()]).toEqual(['default', 'images']);
});

test('invalid requests are rejected, and a second database is refused', async () => {
  const { call, root, store } = await start();
  for (const body of [
    { limit: 0 },
    { limit: 1, filter: { key: ['a'] } },
    { limit: 1, before: 'x' },
    'x'.repeat(300_000),
  ])
    expect(await call('list', body)).toMatchObject({ http: 400, code: 'invalid_request' });
  expect(await call('constructor', {})).toMatchObject({ http: 404 });
  await expect(start({ root })).rejects.toMatchObject({ code: 'database_conflict' });
  expect(await store.disable()).toBe('running');
});

test('tasks that finish during a disconnect are archived, and so are all retained ones after a loss of the database', async () => {
  const proxy = await startFaultProxy(port);
  const { history, root, layout, holds } = await start({ connect: proxy.address });
  await finish(client, layout, [makeRun(1)]);
  await holds(1);
  await proxy.refuse();
  await finish(client, layout, [makeRun(2)]);
  await proxy.accept();
  await holds(2);
  await history.stop();
  await (await start({ root })).holds(2);
});

test('a replaced token is refused at once', async () => {
  const { root, store, call } = await start();
  const former = (await store.read())?.token;
  await client.setData(`${root}/history/token`, Buffer.from('next'));
  expect([(await call('status', {}, former)).http, (await call('status', {})).http]).toEqual([401, 200]);
});

test('tasks that are deleted while history is disabled are erased from its files when it returns', async () => {
  const { history, database, root, layout, store, holds } = await start();
  const work = { kind: 'handler', handler: 'echo', payload: 'personal'.repeat(5_000) } as const;
  await finish(client, layout, [makeRun(1, { spec: { work } }), makeRun(2), makeRun(3)]);
  await holds(3);
  await history.stop();
  await store.disable();
  for (const taskId of [idOf(1), idOf(2)]) {
    for (const path of [layout.status(taskId), layout.task(taskId)]) await client.delete(path);
    await store.requestErasure({ taskIds: [taskId] });
  }
  const listRequests = () => client.getChildren(`${root}/history/erasures`);
  expect(await listRequests()).toHaveLength(1);
  const next = await start({ root, database });
  await eventually(async () => (await listRequests()).length === 0, { what: 'the erasure is done' });
  await next.holds(1);
  for (const name of ['history.db', 'history.db-wal'])
    expect(readFileSync(`${database.directory}/${name}`).includes('personal')).toBe(false);
  await eventuallyPasses(async () => expect((await store.read())?.gaps).toMatchObject([{ cause: 'interrupted' }]));
  await next.history.stop();
  await store.disable();
  await store.forget();
  expect(await store.requestErasure({ taskIds: [idOf(3)] })).toEqual({ kind: 'no_history' });
});

test('queries hide deleted tasks before a process is elected to erase them', async () => {
  const { history, database, root, layout, store, holds } = await start();
  await finish(client, layout, [makeRun(1), makeRun(2), makeRun(3)]);
  await holds(3);
  await history.stop();
  await store.requestErasure({ taskIds: [idOf(1)] });
  // The receipt of an erasure that a restore of the database has undone.
  await client.create(`${root}/history-erased`, null);
  await client.create(`${root}/history-erased/1-1`, Buffer.from(JSON.stringify({ v: 1, taskIds: [idOf(2)] })));
  await client.create(`${root}/history/archivers/candidate-`, null, { mode: 'ephemeral_sequential' });
  const { call } = await start({ root, database });
  expect(await call('list', { limit: 5 })).toMatchObject({ runs: [{ taskId: idOf(3) }] });
  expect(await call('get', { taskIds: [idOf(1), idOf(2)] })).toMatchObject({ runs: [] });
  expect(await call('runs', { taskId: idOf(1) })).toMatchObject({ runs: [] });
  expect(await call('status', {})).toMatchObject({ runs: 3 });
});

test('queries hide the tasks of a deleted namespace whose name is in use again', async () => {
  const { history, database, root, open, store } = await start();
  const namespaces = new NamespaceStore(client, root);
  await namespaces.create('images');
  await finish(client, open('images').layout, [makeRun(1)]);
  await open('images').holds(1);
  await history.stop();
  await store.requestErasure({ namespace: 'images' });
  await client.create(`${root}/history/archivers/candidate-`, null, { mode: 'ephemeral_sequential' });
  const { call } = (await start({ root, database })).open('images');
  expect(await call('list', { limit: 5 })).toMatchObject({ runs: [] });
});

test('a restore of the coordinators is a gap up to the time of the restore', async () => {
  const { history, database, root, layout, store, holds } = await start();
  await finish(client, layout, [makeRun(1)]);
  await holds(1);
  await history.stop();
  await client.create(layout.restored, null);
  await finish(client, layout, [makeRun(2)]);
  await (await start({ root, database })).holds(2);
  const to = (await client.exists(layout.restored))?.mtime;
  expect((await store.read())?.gaps).toMatchObject([{ cause: 'coordinators_restored', to }]);
});

test('a new retention that would delete the archive is reported, and old runs are still archived', async () => {
  const { history, database, root, layout, holds } = await start();
  const status = { finishedAt: Date.now() - 86_400_000 };
  await finish(client, layout, [makeRun(1, { status })]);
  await holds(1);
  await history.stop();
  const next = await start({ root, database, retainMs: 360_000 });
  await finish(client, layout, [makeRun(2, { status })]);
  await next.holds(2);
  expect(await next.call('status', {})).toMatchObject({ retentionHeldUntil: expect.any(Number) });
});

test('a low disk pauses archiving and is reported', async () => {
  const database = { kind: 'sqlite', directory: temporaryDirectory(), freeBytesMin: 2 ** 52 } as const;
  const { history, layout, store, call } = await start({ database });
  await finish(client, layout, [makeRun(1)]);
  expect(await eventually(async () => (await store.read())?.problem, { what: 'a problem' })).toContain('--min-free');
  await eventuallyPasses(async () => expect(await call('status', {})).toMatchObject({ runs: 0, lag: { runs: 1 } }));
  const metrics = await (await fetch(`${history.address}/metrics`)).text();
  expect(metrics).toContain('reeve_history_stalled{reeve_namespace="default"} 1');
  const reference = readFileSync(new URL('../../../docs/reference/metrics.md', import.meta.url), 'utf8');
  const listNames = (text: string) => new Set(text.match(/reeve_history_\w+/g));
  expect(listNames(metrics)).toEqual(listNames(reference));
});

test('an unreadable status is a gap, and does not block the others', async () => {
  const { layout, holds, store } = await start();
  await client.multi(
    [layout.task(idOf(1)), layout.status(idOf(1))].map((path) => ({ op: 'create', path, data: Buffer.from('{') })),
  );
  await finish(client, layout, [makeRun(2)]);
  await holds(1);
  await eventuallyPasses(async () =>
    expect((await store.read())?.gaps).toMatchObject([{ reason: 'unreadable', count: 1 }]),
  );
});

test('a run is archived with its steps and with the logs that its status does not hold', async () => {
  const { layout, holds, call } = await start();
  const logs: Readonly<Record<string, Buffer>> = {
    1: Buffer.from('first'),
    3: Buffer.from(`${'x'.repeat(2 ** 20)}end`),
  };
  const worker = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://worker');
    const [log, from] = [logs[pathname.slice(-1)], Number(searchParams.get('from'))];
    if (log === undefined) response.writeHead(404).end();
    else
      response
        .writeHead(200, { 'x-log-from': from, 'x-log-bytes': log.length })
        .end(log.subarray(from, from + 600_000));
  });
  await once(worker.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(() => void worker.close().closeAllConnections());
  const address = `http://127.0.0.1:${(worker.address() as AddressInfo).port}`;
  const record = {
    host: 'h',
    pid: 1,
    slots: 1,
    queues: ['default'],
    handlers: [],
    labels: {},
    fleet: 'f',
    startedAt: 0,
  };
  await client.create(
    layout.worker('w'),
    encodeWorker({ ...record, runs: ['handlers'], phase: 'accepting', logs: address }),
  );
  const failedTries = [
    { attempt: 1, startedAt: 1, finishedAt: 2, error: { message: 'busy' }, fields: { status: 503 } },
  ];
  const lastTry = { startedAt: 300, waitedMs: 200, log: 'charged\n' };
  const step = { name: 'charge', kind: 'step', state: 'succeeded', startedAt: 1 } as const;
  const journal = layout.stepsOf(idOf(1));
  for (const path of [layout.steps, journal.slice(0, journal.lastIndexOf('/'))]) await client.create(path, null);
  await client.create(journal, encodeRecord('journal', { submittedAt: 1, firstRun: 0, run: 0 }));
  await client.create(`${journal}/a`, encodeRecord('step', { ...step, failedTries, lastTry, value: 'large' }));
  const history = [1, 2].map((attempt) => ({ attempt, workerId: 'w', endedAt: 1, code: 'handler_failed' }));
  await finish(client, layout, [
    makeRun(1, { status: { workerId: 'w', attempts: 3, history, log: '…end' } }),
    makeRun(2, { status: { workerId: 'gone', log: '…end' } }),
  ]);
  await holds(2);
  const found = [
    { attempt: 1, state: 'complete', bytes: 5 },
    { attempt: 3, state: 'truncated', bytes: 2 ** 20 + 3 },
  ];
  expect((await call('runs', { taskId: idOf(1) })).runs).toEqual([
    // A console of version 1.2 would show any further field of a step to every caller.
    expect.objectContaining({ steps: [step], stepTries: [{ name: 'charge', failedTries, lastTry }], logs: found }),
  ]);
  expect(await call('runs', { taskId: idOf(2) })).toMatchObject({ runs: [{ logs: [{ state: 'unavailable' }] }] });
  const { log } = await call('log', { taskId: idOf(1), run: 0, attempt: 3 });
  expect((log as { text: string }).text === `${'x'.repeat(2 ** 20 - 3)}end`).toBe(true);
});

test('runs that were archived under roles are read or erased by another cluster only after a confirmation', async () => {
  const auth = [{ scheme: 'digest', auth: Buffer.from('ada:secret') }];
  await client.addAuth('digest', Buffer.from('ada:secret'));
  const applyRoles = async (root: string) => {
    const store = new AccessStore(client, root);
    await store.grant('operator', [`digest:ada:${hash('sha1', 'ada:secret', 'base64')}`]);
    await store.apply();
  };
  await initialise(client, new Layout('/with-roles'));
  await applyRoles('/with-roles');
  const before = await start({ auth, root: '/with-roles' });
  await finish(client, before.layout, [makeRun(1)]);
  await before.holds(1);
  await before.history.stop();
  const { database } = before;
  const other = await start({ auth, database });
  expect(await other.call('list', { limit: 5 })).toMatchObject({ http: 503 });
  await other.history.stop();
  await other.store.requestErasure({ taskIds: [idOf(1)] });
  await applyRoles(other.root);
  const cursor = `${other.root}/history/cursor`;
  await client.setData(cursor, null);
  const unconfirmed = await start({ auth, database, root: other.root, confirmedCluster: 'wrong' });
  await eventuallyPasses(async () =>
    expect(String((await client.getData(cursor)).data)).toContain('--confirm-cluster'),
  );
  const { message } = await unconfirmed.call('list', { limit: 5 });
  await unconfirmed.history.stop();

  const confirmedCluster = /--confirm-cluster (\w+)/.exec(String(message))?.[1];
  for (const [changes, runs] of [
    [{ root: before.root }, 1],
    [{ root: other.root, confirmedCluster }, 0],
    [{ root: other.root }, 0],
  ] as const) {
    const { holds, history } = await start({ auth, database, ...changes });
    await holds(runs);
    await history.stop();
  }
});
