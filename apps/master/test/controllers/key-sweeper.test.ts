import { beforeAll, expect, test } from '@jest/globals';
import { initialise, PrimaryStore, UniqueStore } from '@reeve/task-store';
import { buckets, encodeUnique, type Layout, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { KeySweeper } from '../../src/controllers/key-sweeper.ts';
import { newId, RestartableCoordinator, Stage } from '../stage.ts';

const coordinator = new RestartableCoordinator();
const NOW = 1_000_000;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

/** One key per bucket. */
const hashes = buckets.map((bucket) => bucket.padStart(40, '0'));

async function sweeperOf({ client, layout }: Stage): Promise<KeySweeper> {
  await initialise(client, layout);
  const candidatePath = await client.create(`${layout.masters}/candidate`, null);
  const record = { masterId: 'm', host: 'h', pid: 1, since: 0 };
  const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath });
  return new KeySweeper({ client, layout, store, clock: { now: () => NOW }, isGone: () => true });
}

async function leaveKeys({ client, layout }: Stage, storedUntil: number): Promise<void> {
  const taskId = newId();
  const data = encodeUnique({ taskId, storedUntil });
  await client.multi(hashes.map((hash) => ({ op: 'create', path: layout.unique(hash), data })));
  // This task never started, so its marker still exists.
  await client.create(layout.unstarted(hashes[7] as string, taskId), null);
}

async function keysLeft({ client }: Stage, layout: Layout): Promise<number> {
  const found = await client.multiRead(hashes.map((hash) => ({ op: 'getData', path: layout.unique(hash) })));
  return found.filter(({ ok }) => ok).length;
}

test('deletes stale keys in proportion to the number of deleted tasks', async () => {
  const fleet = await Stage.open(coordinator, '/old-keys');
  const sweeper = await sweeperOf(fleet);
  await leaveKeys(fleet, NOW);
  await sweeper.tasksDeleted(1);
  expect(await keysLeft(fleet, fleet.layout)).toBe(255);
  await sweeper.tasksDeleted(40);
  expect(await keysLeft(fleet, fleet.layout)).toBe(255);
  await sweeper.tasksDeleted(20_000);
  expect(await keysLeft(fleet, fleet.layout)).toBe(0);
});

test('continues while buckets are full of stale entries, as after a task that many submits have joined', async () => {
  const fleet = await Stage.open(coordinator, '/many-receipts');
  const { client, layout } = fleet;
  const sweeper = await sweeperOf(fleet);
  const data = encodeUnique({ taskId: newId() });
  // The first primary of a namespace starts at bucket 101.
  const folders = buckets.slice(101, 104).map((bucket) => `${layout.uniques}/${bucket}`);
  const paths = folders.flatMap((folder) => buckets.map((name) => `${folder}/id-${name}-${folder.slice(-2)}`));
  await client.multi(paths.map((path) => ({ op: 'create', path, data })));
  await sweeper.tasksDeleted(1);
  expect(await Promise.all(folders.map((folder) => client.getChildren(folder)))).toEqual([[], [], []]);
});

test('keeps keys within their hold time, and keys whose tasks still exist', async () => {
  const fleet = await Stage.open(coordinator, '/kept-keys');
  const sweeper = await sweeperOf(fleet);
  await leaveKeys(fleet, NOW + 1);
  const unique = { key: 'k', hash: 'f'.repeat(40) };
  const work = { kind: 'handler', handler: 'echo', payload: null } as const;
  const taskId: TaskId = newId();
  const task = { taskId, spec: { work, ...SPEC_DEFAULTS, submittedAt: NOW, unique } };
  await new UniqueStore(fleet.client, fleet.layout).submit([task]);
  await sweeper.tasksDeleted(20_000);
  expect(await keysLeft(fleet, fleet.layout)).toBe(256);
  expect(await fleet.client.exists(fleet.layout.unique(unique.hash))).toBeDefined();
});

test('keeps the key of a deleted task until the task that it followed is gone too', async () => {
  const fleet = await Stage.open(coordinator, '/followed-keys');
  const { client, layout } = fleet;
  const sweeper = await sweeperOf(fleet);
  const follows = newId();
  await client.create(layout.task(follows), null);
  await client.create(layout.unique(hashes[0] as string), encodeUnique({ taskId: newId(), follows }));
  await sweeper.tasksDeleted(20_000);
  expect(await keysLeft(fleet, layout)).toBe(1);
  await client.delete(layout.task(follows));
  await sweeper.tasksDeleted(20_000);
  expect(await keysLeft(fleet, layout)).toBe(0);
});
