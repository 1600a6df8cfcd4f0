import { beforeAll, describe, expect, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { type Client, type ClientOptions, connect as connectClient } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
import { initialise, NamespaceStore, readCapacity, setZooKeeperCapacity, toWriteLimit } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import {
  atTestEnd,
  type Engine,
  eventuallyPasses,
  RawClient,
  startApacheZooKeeper,
  startProcess,
  TestProcess,
} from '@reeve/testkit';
import { reeve as command } from '../e2e/fleet.ts';
import { LASTING_MS } from './session-times.ts';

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
    expect(output).toMatch(/CRITICAL - Reeve uses 16 MiB of its capacity of 16 MiB.*has a heap of 2\d\d MiB/s);
  });

  test('is accepted again once there is room', async () => {
    await run('coordinator', 'capacity', '--set', '32M');
    await eventuallyPasses(async () => void (await images.submit('import', PAYLOAD)));
  });
});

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
