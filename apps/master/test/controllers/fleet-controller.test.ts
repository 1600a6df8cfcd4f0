import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Client, connect } from '@reeve/client';
import { type AgentRecord, decodeRecord, encodeRecord, FleetPaths, type FleetSpec } from '@reeve/fleets';
import type { MasterOptions } from '@reeve/master';
import { FleetStore } from '@reeve/task-store/fleets';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from '../stage.ts';

const HOUR_MS = 3_600_000;
const coordinator = new RestartableCoordinator();
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

const spec: FleetSpec = {
  handlers: [],
  offers: [],
  commands: 'allowed',
  count: 1,
  per: 'fleet',
  hosts: {},
  slots: 1,
  queues: ['default'],
  labels: {},
  env: {},
  secrets: {},
  memoryMb: 0,
  drainMs: 1_000,
  roll: { parallel: 1, surge: 1, healthyMs: 1_000, deadlineMs: 2_000, onFailure: 'back' },
};
const agent: Omit<AgentRecord, 'host'> = {
  pid: 1,
  startedAt: 0,
  address: 'http://127.0.0.1:1',
  labels: {},
  memoryMb: 0,
  platform: 'linux-x64',
  node: '24.0.0',
  workers: [],
};

/** A primary, and what fleets are to be, without any process. */
async function open(options: Partial<MasterOptions> = {}) {
  nth += 1;
  const stage = await Stage.open(coordinator, `/keeper-${nth}`);
  const master = await stage.master('m', options);
  const { client } = stage;
  const places = new FleetPaths(stage.layout.root);
  const join = async (host: string): Promise<Client> => {
    const session = await connect({ servers: coordinator.address });
    atTestEnd(() => session.close());
    const data = encodeRecord('agent', { ...agent, host });
    await session.create(places.path('agents', host), data, { mode: 'ephemeral' });
    return session;
  };
  const apply = (name: string, different: Partial<FleetSpec> = {}) => {
    const revisions = [{ revision: 1, at: 0, author: 'test', spec: { ...spec, ...different } }];
    return client.create(places.path('fleets', name), encodeRecord('fleet', { revisions }));
  };
  const planned = async (host: string) => {
    const { data } = await client.getData(places.path('host-plans', host));
    return decodeRecord('host plan', data).workers.map(({ fleet }) => fleet);
  };
  const runs = (host: string, ...fleets: readonly string[]) =>
    eventually(async () => (await planned(host)).join() === fleets.join(), { what: `${host} runs ${fleets}` });
  return { stage, master, client, places, join, apply, runs };
}

test('a host is drained for as long as was said, whatever the clock of who said it', async () => {
  const { client, places, join, apply, runs, stage, master } = await open();
  await join('h1');
  const since = Date.now() - 5 * HOUR_MS;
  await client.create(places.path('hosts', 'h1'), encodeRecord('host', { drain: { since, until: since + 1_500 } }));
  await apply('f');
  await eventually(async () => (await client.exists(places.path('fleet-states', 'f'))) !== undefined, {
    what: 'the fleet has no host',
  });
  expect(master.report().term?.missingWorkers).toEqual(new Map([['f', 1]]));
  await runs('h1', 'f');
  await stage.isGone(places.path('hosts', 'h1'));
  expect(master.report().term?.missingWorkers).toEqual(new Map([['f', 0]]));
});

test('the workers of a fleet get no tasks on a drained host, although no other host can replace them', async () => {
  const { client, places, join, apply, runs, stage, master } = await open();
  await join('h1');
  await apply('f');
  await runs('h1', 'f');
  await new FleetStore(client, stage.layout.root).drain(['h1'], { since: Date.now() });
  const { data } = await client.getData(places.path('host-plans', 'h1'));
  const [{ name } = { name: '' }] = decodeRecord('host plan', data).workers;
  // A new primary reads the drains before it assigns a task.
  await stage.master('second');
  await master.stop();
  const planned = await stage.worker(`${name}-0123456789`, { host: 'h1', fleet: 'f', slots: 100 });
  const other = await stage.worker('other-0123456789', { host: 'h2', slots: 1 });
  const [first, second] = [await stage.submit(), await stage.submit()];
  await other.has(first);
  await other.end(first);
  await other.has(second);
  expect(await planned.store.assigned()).toEqual([]);
  await other.leave();
  await new FleetStore(client, stage.layout.root).drain(['h1'], undefined);
  await planned.has(second);
});

describe('a worker that has outlived its agent', () => {
  const planned = { name: 'f-1-1', fleet: 'f', revision: 1 };

  async function outlive() {
    const { client, places, join, apply, runs, stage, master } = await open();
    const session = await join('h1');
    await apply('f');
    await runs('h1', 'f');
    const worker = await stage.worker('f-1-1-0123456789', { host: 'h1', fleet: 'f' });
    const taskId = await stage.submit();
    await worker.has(taskId);
    await worker.end(taskId);
    await session.close();
    const store = new FleetStore(client, stage.layout.root);
    const isListedAs = (phase: string) =>
      eventuallyPasses(async () =>
        expect(await store.hosts()).toContainEqual({ host: 'h1', offlineWorkers: [{ ...planned, phase }] }),
      );
    /** Resolves once the new primary has planned a new fleet. */
    const failOver = async () => {
      await master.stop();
      await join('h2');
      await apply('later', { hosts: { nowhere: ['yes'] } });
      await stage.master('next');
      await eventually(() => client.exists(places.path('fleet-states', 'later')), { what: 'the fleet is planned' });
    };
    await isListedAs('healthy');
    return { client, places, stage, store, worker, isListedAs, failOver };
  }

  test('is listed until its session ends', async () => {
    const { store, worker } = await outlive();
    await worker.leave();
    await eventually(async () => (await store.hosts()).length === 0, { what: 'the host is lost' });
  });

  test('stays in the plan after a failover', async () => {
    const { stage, isListedAs, failOver } = await outlive();
    // Its folder takes a synced write, so the new primary knows the fleets before it knows any worker.
    await stage.worker('slow-0123456789');
    await failOver();
    await isListedAs('healthy');
  });

  test('gets no tasks once it is retired, even after a failover', async () => {
    const { client, places, stage, worker, isListedAs, failOver } = await outlive();
    await client.delete(places.path('fleets', 'f'));
    await isListedAs('stopping');
    const other = await stage.worker('other-0123456789', { slots: 1 });
    await failOver();
    // The later task shows that the primary has passed over the free slot of the retired worker.
    const [first, second] = [await stage.submit(), await stage.submit()];
    await other.has(first);
    await other.end(first);
    await other.has(second);
    expect(await worker.store.assigned()).toEqual([]);
    await isListedAs('stopping');
  });
});

test("keeps a fleet's workers running when a newer release has written its definition", async () => {
  const { client, places, join, apply, runs } = await open();
  await join('h1');
  await apply('a');
  await runs('h1', 'a');
  await client.setData(places.path('fleets', 'a'), Buffer.from('{"v":2}'));
  await apply('b');
  await runs('h1', 'a', 'b');
});

test('the first task of a fleet without workers starts one at once, and not when the numbers are fitted next', async () => {
  // Time stands still, so nothing becomes due.
  const { join, apply, runs, stage } = await open({ clock: { now: () => 1_000_000 } });
  await join('h1');
  await apply('awake', { scale: { min: 1, max: 2, clearWithinMs: 60_000 } });
  await runs('h1', 'awake');
  await apply('asleep', { queues: ['rare'], scale: { min: 0, max: 2, clearWithinMs: 60_000 }, count: 0 });
  await stage.stands(await stage.submit({ queue: 'rare' }), 'waiting');
  await runs('h1', 'asleep', 'awake');
});

test('nothing is kept of a host that is gone', async () => {
  const { places, join, apply, runs, stage } = await open();
  const session = await join('h1');
  await apply('f');
  await runs('h1', 'f');
  await join('h2');
  await session.close();
  await runs('h2', 'f');
  await stage.isGone(places.path('host-plans', 'h1'));
  expect(await stage.client.getChildren(places.folder('host-plans'))).toEqual(['h2']);
});

test('recreates a deleted fleet only after a primary has seen the deletion', async () => {
  const { client, places, join, apply, runs, master, stage } = await open();
  await join('h1');
  await apply('f');
  await runs('h1', 'f');
  await master.stop();
  await client.delete(places.path('fleets', 'f'));
  const store = new FleetStore(client, stage.layout.root);
  const record = { revisions: [{ revision: 1, at: 0, author: 'test', spec }] };
  expect(await store.write('f', record, undefined)).toBe('still_planned');
  await stage.master('next');
  await runs('h1');
  expect(await store.write('f', record, undefined)).toBe('written');
});
