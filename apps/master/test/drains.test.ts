import { beforeAll, expect, test } from '@jest/globals';
import { FleetPaths } from '@reeve/fleets';
import { FleetStore } from '@reeve/task-store/fleets';
import { atTestEnd, eventually } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

async function open() {
  nth += 1;
  const stage = await Stage.open(coordinator, `/drains-${nth}`);
  const first = await stage.master('first');
  const { root } = stage.layout;
  await eventually(() => first.report().role === 'primary', { what: 'the master is primary' });
  return { stage, first, store: new FleetStore(stage.client, root), places: new FleetPaths(root) };
}

test('workers on a drained host finish their tasks and get no new ones, also after a failover', async () => {
  const { stage, first, store } = await open();
  const worker = await stage.worker('a-0123456789', { host: 'h1' });
  const running = await stage.submit();
  await worker.has(running);
  expect(await store.drain(['h1'], { since: Date.now(), by: 'ada', reason: 'new disk' })).toBe('written');
  const other = await stage.worker('b-0123456789', { host: 'h2', slots: 100 });
  // The first tasks may be assigned before the primary sees the drain.
  await eventually(
    async () => {
      const task = await stage.submit();
      await stage.stands(task, 'running');
      return (await other.store.assigned()).includes(task);
    },
    { what: 'the other host receives the task' },
  );
  await stage.master('second');
  await first.stop();
  const later = [await stage.submit(), await stage.submit(), await stage.submit()];
  for (const task of later) await stage.stands(task, 'running');
  expect(await other.store.assigned()).toEqual(expect.arrayContaining(later));
  await worker.end(running);
  await stage.stands(running, 'succeeded');
  await other.leave();
  expect(await store.drain(['h1'], undefined)).toBe('written');
  await eventually(async () => (await worker.store.assigned()).includes(later[0] ?? running), {
    what: 'the resumed host receives tasks',
  });
});

test('a drain expires at its deadline', async () => {
  const { stage, store, places } = await open();
  const since = Date.now();
  await store.drain(['h1'], { since, until: since + 2_000 });
  const worker = await stage.worker('a-0123456789', { host: 'h1' });
  const task = await stage.submit();
  await worker.has(task);
  await stage.isGone(places.path('hosts', 'h1'));
});
