import { createHash, randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { AccessStore, openAt } from '@reeve/access';
import { codeOf } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { type Client, type ClientOptions, connect as connectClient } from '@reeve/client';
import { runWorker } from '@reeve/library/worker';
import { connect, type Reeve } from '@reeve/sdk';
import {
  initialise,
  NamespaceStore,
  readCapacity,
  setZooKeeperCapacity,
  toWriteLimit,
  WorkerStore,
} from '@reeve/task-store';
import { type Completion, decodeRecord, decodeStatus, Layout, newTaskId, type TaskId } from '@reeve/tasks';
import {
  atTestEnd,
  type Engine,
  eventuallyPasses,
  freePort,
  RawClient,
  startApacheZooKeeper,
  startProcess,
  TestProcess,
} from '@reeve/testkit';
import { reeve as command } from '../../e2e/fleet.ts';
import { LASTING_MS } from '../client/session-times.ts';

const PAYLOAD = 'x'.repeat(200_000);

let engine: Engine;
let client: Client;

async function open(options: Partial<ClientOptions> = {}): Promise<Client> {
  const opened = await connectClient({ servers: engine.address, sessionTimeoutMs: LASTING_MS, ...options });
  atTestEnd(() => opened.close());
  return opened;
}

async function readUsedBytes(root: string, reader = client): Promise<number> {
  const capacity = await readCapacity(reader, root);
  return capacity.server === 'zookeeper' ? capacity.usedBytes : Number.NaN;
}

beforeAll(async () => {
  engine = await startApacheZooKeeper({ properties: ['zookeeper.enforceQuota=true'] });
  client = await open();
}, 60_000);

test("the test kit's ZooKeeper refuses a multiRead of over 1,000 operations, like current releases", async () => {
  const raw = await RawClient.open(engine.port);
  const read = (length: number) => raw.ask('multiRead', Array(length).fill({ op: 'getData', path: '/', watch: false }));
  expect([await read(1_000), await read(1_001)]).toMatchObject([{ error: 'ok' }, { error: 'bad_arguments' }]);
});

// The tests build on each other.
describe('a flood of a cluster behind a chroot', () => {
  let servers: string;
  let cluster: Reeve;
  let images: Reeve;

  async function run(...words: readonly string[]): Promise<{ code: number | null; output: string }> {
    const child = new TestProcess(command(...words), { env: { REEVE_CONNECT: servers } });
    const { code } = await child.exited;
    return { code, output: child.stdout + child.stderr };
  }

  beforeAll(async () => {
    servers = `${engine.address}/shared`;
    const argv = command('master', '--connect', servers, '--session-timeout', '10s');
    const master = await startProcess(argv, { ready: /elected as primary/, readyDeadlineMs: 60_000 });
    await master.stop();
    cluster = await connect({ connect: servers });
    await cluster.namespaces.create('images');
    images = await connect({ connect: servers, namespace: 'images' });
    atTestEnd(async () => void (await Promise.all([cluster.close(), images.close()])));
    expect(await run('coordinator', 'capacity', '--set', '16M')).toMatchObject({ code: 0 });
  }, 90_000);

  test('is refused at the capacity in all namespaces together, even without a master', async () => {
    await cluster.submit('first', PAYLOAD, { id: '01900000-0000-7000-8000-000000000001' });
    const tasks = Array.from({ length: 200 }, () => ({ handler: 'import', payload: PAYLOAD }));
    const [bulk, singles] = await Promise.all([
      images.submitAll(tasks).catch(codeOf),
      Promise.all(tasks.map(({ handler }) => cluster.submit(handler, PAYLOAD).then(() => 'ok', codeOf))),
    ]);
    expect([bulk, singles.at(-1)]).toEqual(['coordinator_full', 'coordinator_full']);
    expect(Math.floor((await readUsedBytes('/reeve', await open({ servers }))) / MEBIBYTE)).toBe(16);
  });

  test('leaves a repeated submit successful', async () => {
    await cluster.submit('first', PAYLOAD, { id: '01900000-0000-7000-8000-000000000001' });
  });

  test("is critical for status --check, which also finds the test server's small heap", async () => {
    const { code, output } = await run('status', '--check');
    expect(code).toBe(2);
    expect(output).toMatch(/CRITICAL.*Reeve uses 16 MiB of its capacity of 16 MiB.*has a heap of 2\d\d MiB/s);
  });

  test('shows in status, coordinator status and the metrics of a master', async () => {
    const problem = expect.stringContaining('Reeve uses 16 MiB of its capacity of 16 MiB');
    const [status, ensemble] = await Promise.all([run('status'), run('coordinator', 'status')]);
    expect([status, ensemble]).toEqual([
      { code: 0, output: problem },
      { code: 1, output: problem },
    ]);
    const port = await freePort();
    const argv = command('master', '--connect', servers, '--session-timeout', '10s', '--metrics-port', String(port));
    const master = await startProcess(argv, { ready: /elected as primary/, readyDeadlineMs: 60_000 });
    await eventuallyPasses(async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      expect(metrics).toMatch(/^reeve_zookeeper_capacity_bytes\S* 16777216$/m);
      expect(metrics).toMatch(/^reeve_zookeeper_used_bytes\S* 1[67]\d{6}$/m);
    });
    await master.stop();
  }, 90_000);

  test('is accepted again once there is room', async () => {
    await run('coordinator', 'capacity', '--set', '32M');
    await eventuallyPasses(async () => void (await images.submit('import', PAYLOAD)));
  });
});

test('a checkpoint without room defers its task, which frees its slot and finishes once there is room', async () => {
  const servers = `${engine.address}/checkpoints`;
  const argv = command('master', '--connect', servers, '--session-timeout', '10s');
  const master = await startProcess(argv, { ready: /elected as primary/, readyDeadlineMs: 60_000 });
  const [cluster, admin] = await Promise.all([connect({ connect: servers }), open({ servers })]);
  const deferred = await cluster.submit('save', null, { retries: 0 });
  const once = await cluster.submit('save', null, { once: true });
  await setZooKeeperCapacity(admin, '/reeve', 1);
  const worker = await runWorker({
    connect: servers,
    concurrency: 1,
    signals: [],
    handlers: { save: (_payload, { save }) => save('x'.repeat(60_000)).then(() => 'saved') },
  });
  expect(await once.result()).toBe('saved');
  const layout = new Layout('/reeve');
  const record = decodeRecord('retry', (await admin.getData(layout.retry(deferred.taskId as TaskId))).data);
  expect(record).toMatchObject({ deferrals: 1, lastError: { code: 'deferred' } });
  for (const { taskId } of [deferred, once])
    expect(await admin.exists(layout.checkpoint(taskId as TaskId))).toBeUndefined();
  await setZooKeeperCapacity(admin, '/reeve', 16 * MEBIBYTE);
  await deferred.start();
  expect(await deferred.result()).toBe('saved');
  await Promise.all([worker.stop(), cluster.close(), master.stop()]);
}, 120_000);

test('a full cluster refuses new work first, results last, and small outcomes never', async () => {
  const layout = new Layout('/ranks');
  await initialise(client, layout);
  const usedBytes = await readUsedBytes(layout.root);
  const large = { outcome: 'succeeded', result: PAYLOAD };
  const writes = [
    ['tasks', {}],
    ['tasks', { parent: 'p' }],
    ['statuses', large],
    ['statuses', { outcome: 'succeeded' }],
  ] as const;
  const tryAll = async (share: number) => {
    await setZooKeeperCapacity(client, layout.root, Math.floor(usedBytes / share));
    const codes: unknown[] = [];
    for (const [folder, record] of writes) {
      const limited = await open({ writeLimit: toWriteLimit(layout.root) });
      const path = `${layout[folder]}/00/id`;
      const created = limited.create(path, Buffer.from(JSON.stringify(record)));
      codes.push(await created.then(() => client.delete(path), codeOf));
      expect(await client.exists(path)).toBeUndefined();
    }
    return codes;
  };
  expect(await tryAll(0.99)).toEqual([undefined, undefined, undefined, undefined]);
  expect(await tryAll(1.01)).toEqual(['quota_exceeded', undefined, undefined, undefined]);
  expect(await tryAll(1.1)).toEqual(['quota_exceeded', 'throttled_op', undefined, undefined]);
  expect(await tryAll(1.2)).toEqual(['quota_exceeded', 'throttled_op', 'throttled_op', undefined]);
});

test('a full cluster records failures without their output, and keeps a final error whole', async () => {
  const layout = new Layout('/details');
  await initialise(client, layout);
  await setZooKeeperCapacity(client, layout.root, 1);
  const [retried, failed] = [newTaskId(1, randomBytes(10)), newTaskId(2, randomBytes(10))];
  await client.create(`${layout.assignments}/w`, null);
  for (const taskId of [retried, failed]) await client.create(layout.assignment('w', taskId), null);
  const log = 'x'.repeat(16_000);
  const error = { code: 'handler_failed', message: '"'.repeat(149), stack: 'at'.repeat(1_000) };
  const completions: readonly Completion[] = [
    { kind: 'retry', taskId: retried, record: { attempts: 1, workersLost: 0, notBefore: 7, log, lastError: error } },
    { kind: 'final', taskId: failed, status: { outcome: 'failed', attempts: 1, finishedAt: 1, log, error } },
  ];
  const store = new WorkerStore(await open({ writeLimit: toWriteLimit(layout.root) }), 'w', layout);
  expect(await store.finish(completions)).toEqual(['written', 'written']);
  const dropped = expect.stringContaining('dropped');
  expect(decodeRecord('retry', (await client.getData(layout.retry(retried))).data)).toEqual({
    ...{ attempts: 1, workersLost: 0, notBefore: 7, log: dropped },
    lastError: { code: error.code, message: error.message },
  });
  expect(decodeStatus((await client.getData(layout.status(failed))).data)).toMatchObject({ error, log: dropped });
});

test('only an operator may set the capacity, and every client may read it', async () => {
  const root = '/guarded';
  const identify = (name: string) => `digest:${name}:${createHash('sha1').update(`${name}:pw`).digest('base64')}`;
  const openAs = (name: string) =>
    openAt(root, (aclOf) => open({ aclOf, auth: [{ scheme: 'digest', auth: Buffer.from(`${name}:pw`) }] }));
  await client.create(root, null);
  await setZooKeeperCapacity(client, root, 1_000);
  const access = new AccessStore(await openAs('ada'), root);
  await access.assign({ operator: [identify('ada')], viewer: [identify('vic')] });
  await access.apply();
  for (const other of [client, await openAs('vic')])
    await expect(setZooKeeperCapacity(other, root, 2_000)).rejects.toMatchObject({ code: 'no_auth' });
  await setZooKeeperCapacity(await openAs('ada'), root, 3_000);
  expect(await readCapacity(client, `${root}/namespaces/images`)).toMatchObject({ capacityBytes: 3_000 });
});

test('a write that waits for the usage keeps its place among the requests of its session', async () => {
  const layout = new Layout('/order');
  await initialise(client, layout);
  const limited = await open({ writeLimit: toWriteLimit(layout.root) });
  const steps = Array.from({ length: 30 }, (_, at) => [
    limited.create(`${layout.tasks}/00/${at}`, Buffer.from(PAYLOAD)).then(() => at),
    limited.getChildren(`${layout.tasks}/00`).then(({ length }) => length - 1),
  ]);
  expect(await Promise.all(steps.flat())).toEqual(steps.flatMap((_, at) => [at, at]));
});

test("an operator's hard quota above the root stays in effect, and counts the cluster", async () => {
  await client.create('/zookeeper/quota/team', null);
  for (const name of ['limits', 'stats'])
    await client.create(
      `/zookeeper/quota/team/zookeeper_${name}`,
      Buffer.from('count=-1,bytes=-1=;byteHardLimit=300000'),
    );
  const layout = new Layout('/team/reeve');
  await initialise(client, layout);
  const before = await readUsedBytes(layout.root);
  const create = (name: string) => client.create(`${layout.tasks}/00/${name}`, Buffer.from(PAYLOAD));
  await create('a');
  await expect(create('b')).rejects.toMatchObject({ code: 'quota_exceeded' });
  expect((await readUsedBytes(layout.root)) - before).toBe(200_400);
});

test('a namespace is counted once, while its byte quota comes and goes', async () => {
  const store = new NamespaceStore(client, '/bounded');
  await store.create('images');
  const before = await readUsedBytes('/bounded');
  await client.create('/bounded/namespaces/images/tasks/00/a', Buffer.from(PAYLOAD));
  for (const bytes of [MEBIBYTE, null]) {
    await store.limit('images', { bytes });
    expect(Math.floor(((await readUsedBytes('/bounded')) - before) / 1_000)).toBe(200);
  }
});
