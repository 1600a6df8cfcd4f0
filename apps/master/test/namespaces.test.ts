import { beforeAll, describe, expect, test } from '@jest/globals';
import { sleep } from '@reeve/base/timers';
import type { RunningMaster } from '@reeve/master';
import { addPlainFolders, listRequiredFolders, NamespaceStore, requireRoomForWorker } from '@reeve/task-store';
import { decodeRecord, encodePrimary, encodeRecord, Layout } from '@reeve/tasks';
import { atTestEnd, eventually, seededRandom, TEST_SEED } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

/** Creates an isolated cluster with these namespaces besides the default one. */
async function platform(...names: readonly string[]): Promise<Platform> {
  nth += 1;
  const root = `/platform-${nth}`;
  const stage = await Stage.open(coordinator, root);
  const store = new NamespaceStore(stage.client, root);
  for (const name of names) await store.create(name);
  return { stage, store, root };
}

interface Platform {
  readonly stage: Stage;
  readonly store: NamespaceStore;
  readonly root: string;
}

const leads = (master: RunningMaster) => [
  ...(master.report().role === 'primary' ? ['default'] : []),
  ...[...master.namespaces()].flatMap(([name, { role }]) => (role === 'primary' ? [name] : [])),
];

describe('masters and namespaces', () => {
  test('a new namespace is served, and left when it is deleted', async () => {
    const { stage, store, root } = await platform();
    const master = await stage.master('m');
    await store.create('images');
    const images = await Stage.open(coordinator, `${root}/namespaces/images`);
    const worker = await images.worker('w');
    const taskId = await images.submit();
    await eventually(async () => (await worker.assignment(taskId)) !== undefined, {
      what: 'the task is assigned',
    });
    const found = await store.known('images');
    await store.write(found, { phase: 'deleting' });
    await eventually(() => master.namespaces().size === 0, { what: 'the master has left' });
    const standing = async () => images.client.getChildren(images.layout.masters);
    await eventually(async () => (await standing()).length === 0, { what: 'the master leaves the election' });
    expect(master.role).toBe('primary');
  });

  test('a namespace is served again when its deletion is abandoned', async () => {
    const { stage, store } = await platform('images', 'audio');
    await store.write(await store.known('images'), { phase: 'deleting' });
    const master = await stage.master('m');
    await eventually(() => leads(master).length === 2, { what: 'the master is primary in the other namespaces' });
    await store.write(await store.known('images'), { phase: 'in_use' });
    await eventually(() => leads(master).length === 3, { what: 'the master is primary in all namespaces' });
  });

  test('a namespace is served when an older client completes its interrupted creation', async () => {
    const { stage, root } = await platform('audio');
    const images = new Layout(`${root}/namespaces/images`);
    await stage.client.create(images.root, null);
    const master = await stage.master('m');
    await eventually(() => leads(master).length === 2, { what: 'the master is primary in the other namespaces' });
    await addPlainFolders(stage.client, listRequiredFolders(images));
    await stage.client.setData(images.root, encodeRecord('namespace', { phase: 'in_use' }));
    await eventually(() => leads(master).length === 3, { what: 'the master is primary in all namespaces' });
  });

  test('a session that leaves during its start leaves no candidate, and can lead later', async () => {
    const { stage, store, root } = await platform('images');
    const master = await stage.master('m');
    const { client, layout } = await Stage.open(coordinator, `${root}/namespaces/images`);
    const random = seededRandom(TEST_SEED);
    for (let round = 0; round < 40; round += 1) {
      await store.write(await store.known('images'), { phase: round % 2 === 0 ? 'deleting' : 'in_use' });
      await sleep(random() * 15);
    }
    await eventually(() => leads(master).length === 2, { what: 'the master is primary in both namespaces' });
    expect(await client.getChildren(layout.masters)).toHaveLength(1);
    const followers = () => client.getChildren(`${layout.root}/config/followers`);
    await eventually(async () => (await followers()).length === 1, {
      what: 'the master subscribes to the configuration once',
    });
  });

  test('two masters share the namespaces, and one leads all when the other stops', async () => {
    const names = Array.from({ length: 12 }, (_, at) => `team-${at}`);
    const { stage } = await platform(...names);
    const first = await stage.master('first', { handOverAfterMs: 1 });
    await eventually(() => leads(first).length === 13, { what: 'the only one leads all' });
    const second = await stage.master('second', { handOverAfterMs: 1 });
    await eventually(() => leads(second).length > 2 && leads(first).length + leads(second).length === 13, {
      what: 'the masters share the namespaces',
    });
    expect(leads(first).length).toBeGreaterThan(2);
    await first.stop();
    await eventually(() => leads(second).length === 13, { what: 'the other leads all' });
  });

  test('a master with a lower rank takes over while tasks are assigned', async () => {
    const { stage } = await platform();
    const reserve = await stage.master('reserve', { rank: 2, handOverAfterMs: 1 });
    const worker = await stage.worker('w', { slots: 1_000 });
    const taskIds = [await stage.submit(), await stage.submit()];
    const preferred = await stage.master('preferred', { rank: 1, handOverAfterMs: 1 });
    taskIds.push(await stage.submit());
    await eventually(() => preferred.role === 'primary' && reserve.role === 'backup', {
      what: 'the preferred master is primary',
    });
    taskIds.push(await stage.submit());
    await worker.has(...taskIds);
  });

  test('with one namespace, the first of equal masters stays primary', async () => {
    const { stage } = await platform();
    const masters = [await stage.master('a', { handOverAfterMs: 1 })];
    for (const name of ['b', 'c', 'd', 'e']) masters.push(await stage.master(name, { handOverAfterMs: 1 }));
    expect((await stage.client.exists(stage.layout.primary))?.version).toBe(1);
    expect(masters.map(({ role }) => role)).toEqual(['primary', 'backup', 'backup', 'backup', 'backup']);
  });

  test('no handover involves a master without a rank', async () => {
    const { stage } = await platform();
    const master = await stage.master('new', { rank: 2, handOverAfterMs: 1 });
    const record = encodePrimary({ masterId: 'old', host: 'box', pid: 8, since: 1 });
    await stage.client.create(`${stage.layout.masters}/candidate-`, record, { mode: 'ephemeral_sequential' });
    const preferred = await stage.master('preferred', { rank: 1, handOverAfterMs: 1 });
    expect([master.role, preferred.role]).toEqual(['primary', 'backup']);
    expect(await stage.client.getChildren(stage.layout.masters)).toHaveLength(3);
  });
});

describe('namespace bounds', () => {
  test.each([
    ['tasks', { tasks: 3 }],
    ['bytes', { bytes: 100_000 }],
  ])('close the namespace at its limit of %s, and reopen it afterwards', async (bound, bounds) => {
    const { stage, store, root } = await platform('images');
    await store.limit('images', bounds);
    await stage.master('m');
    const images = await Stage.open(coordinator, `${root}/namespaces/images`);
    const isFull = async () => ((await images.client.exists(images.layout.full))?.dataLength ?? 0) > 0;
    const worker = await images.worker('w');
    // Large enough that the other records do not decide whether two tasks fit.
    const payload = 'x'.repeat(40_000);
    const work = { kind: 'handler', handler: 'echo', payload } as const;
    const taskIds = [await images.submit({ work }), await images.submit({ work })];
    await worker.has(...taskIds);
    expect(await isFull()).toBe(false);
    taskIds.push(await images.submit({ work }));
    await eventually(isFull, { what: 'the namespace is full' });
    const { data } = await images.client.getData(images.layout.full);
    expect(decodeRecord('fullness', data)).toEqual({ bound, max: Object.values(bounds)[0] });
    await worker.has(...taskIds);
    if (bound === 'tasks') for (const taskId of taskIds) await worker.end(taskId);
    else await store.limit('images', { bytes: null });
    await eventually(async () => !(await isFull()), { what: 'the namespace accepts tasks' });
  });

  test('reject an extra worker, and explain how to raise the limit', async () => {
    const { store, root } = await platform('images');
    await store.limit('images', { workers: 1 });
    const images = await Stage.open(coordinator, `${root}/namespaces/images`);
    await requireRoomForWorker(images.client, images.layout);
    await images.worker('w');
    await expect(requireRoomForWorker(images.client, images.layout)).rejects.toMatchObject({
      code: 'namespace_full',
      message: expect.stringMatching(/limit of 1 workers\. An operator .*limit images --workers/),
    });
  });
});
