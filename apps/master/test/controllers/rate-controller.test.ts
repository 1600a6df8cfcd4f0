import { beforeAll, expect, test } from '@jest/globals';
import { ConfigPublisher } from '@reeve/configuration';
import { ThrottleReader } from '@reeve/task-store';
import { configPath, toHoldPath } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { newId, RestartableCoordinator, Stage } from '../stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

test('a new primary keeps the usage of a slow limit and the holds, and deletes what has elapsed', async () => {
  const stage = await Stage.open(coordinator, '/rates');
  const { client, layout } = stage;
  const set = { 'rates/keys/api': { limit: 1, periodMs: 3_600_000 } };
  const first = await stage.master('first');
  const worker = await stage.worker('w');
  await new ConfigPublisher(client, { path: configPath(layout.root) }).publish({ set });
  await worker.has(await stage.submit({ keys: ['api:used'] }));
  await first.stop();
  const hold = (key: string, until: number) =>
    client.create(`${layout.holds}/${toHoldPath({ key, until }, newId())}`, null);
  const [elapsed] = await Promise.all([hold('user:free', 1), hold('user:held', Date.now() + 3_600_000)]);
  const blocked = [await stage.submit({ keys: ['api:used'] }), await stage.submit({ keys: ['user:held'] })];
  const free = [await stage.submit({ keys: ['api:unused'] }), await stage.submit({ keys: ['user:free'] })];

  await stage.master('second');
  for (const taskId of free) await stage.stands(taskId, 'running');
  await stage.isGone(elapsed);
  for (const taskId of blocked) expect(await stage.store.describe(taskId)).toMatchObject({ state: 'waiting' });
  expect((await new ThrottleReader(client, layout).listBuckets()).toSorted()).toEqual([
    'key:api:unused',
    'key:api:used',
  ]);
});
