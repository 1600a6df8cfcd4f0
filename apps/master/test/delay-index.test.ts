import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { Client } from '@reeve/client';
import type { RunningMaster } from '@reeve/master';
import { SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { eventually, startFaultProxy } from '@reeve/testkit';
import { newId, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
beforeAll(() => coordinator.start());
afterAll(() => coordinator.stop());
afterEach(() => void jest.restoreAllMocks());

const TASKS = 600;
const WORK = { kind: 'handler', handler: 'echo', payload: null } as const;
const countDelayed = (master: RunningMaster) =>
  Object.fromEntries(master.report().term?.queues.map(({ queue, delayed }) => [queue, delayed]) ?? []);

/** Submits tasks that are due in an hour, and waits until a primary has stored all their rows. */
async function storeBacklog(stage: Stage): Promise<{ readonly primary: RunningMaster; readonly taskIds: TaskId[] }> {
  const primary = await stage.master('first', { indexPageRowsMin: TASKS });
  const spec = { work: WORK, ...SPEC_DEFAULTS, submittedAt: Date.now(), notBefore: Date.now() + 3_600_000 };
  const taskIds = Array.from({ length: TASKS }, newId);
  await stage.store.submit(taskIds.map((taskId) => ({ taskId, spec })));
  await eventually(async () => (await listPages(stage)).length === 1, { what: 'a page is stored' });
  return { primary, taskIds };
}

const listPages = ({ client, layout }: Stage) => client.getChildren(layout.delayIndex);

/** Returns a function that lists the tasks that masters have since read, or received in a listing. */
function spyOnReads({ layout, client }: Stage): () => Promise<string[]> {
  const { mock } = jest.spyOn(Client.prototype, 'multiRead');
  return async () => {
    const names = mock.calls.map(async ([parts], call) => {
      const results = mock.contexts[call] === client ? [] : await mock.results[call]?.value;
      return (results as Awaited<ReturnType<Client['multiRead']>>).flatMap((result, at) => {
        const { path = '' } = parts[at] ?? {};
        if (!path.startsWith(`${layout.tasks}/`)) return [];
        return 'children' in result ? result.children : (path.slice(layout.tasks.length).split('/')[2] ?? []);
      });
    });
    return [...new Set((await Promise.all(names)).flat())].sort();
  };
}

test('a new master reads only the delayed tasks that changed while no master ran', async () => {
  const stage = await Stage.open(coordinator, '/changed');
  const { primary, taskIds } = await storeBacklog(stage);
  await primary.stop();
  const [started, moved, cancelled, deleted] = taskIds as [TaskId, TaskId, TaskId, TaskId];
  await stage.changes.start([started]);
  await stage.changes.move([moved], 'other');
  await stage.changes.cancel([cancelled]);
  await stage.client.delete(stage.layout.task(deleted));
  const added = await stage.submit();
  const listRead = spyOnReads(stage);
  const master = await stage.master('second');
  await eventually(() => countDelayed(master).other === 1, { what: 'the moved task is counted' });
  expect((await listRead()).filter((taskId) => taskId !== cancelled)).toEqual([started, moved, added].sort());
  expect(countDelayed(master)).toEqual({ default: TASKS - 4, other: 1 });
  await (await stage.worker('w')).has(started, added);
  await stage.stands(cancelled, 'cancelled');
});

test('a master reads no delayed task after a restart of the coordinator', async () => {
  const stage = await Stage.open(coordinator, '/restart');
  const { primary } = await storeBacklog(stage);
  await coordinator.stop();
  const listRead = spyOnReads(stage);
  await coordinator.start();
  await eventually(() => primary.report().term?.epoch === 2, { what: 'a second term' });
  expect([await listRead(), countDelayed(primary)]).toEqual([[], { default: TASKS }]);
});

test('after a reconnect, a master notices a deleted task although its bucket has gained another', async () => {
  const stage = await Stage.open(coordinator, '/reconnect');
  const { primary, taskIds } = await storeBacklog(stage);
  await primary.stop();
  const proxy = await startFaultProxy(Number(coordinator.address.split(':')[1]));
  const master = await stage.master('second', { connect: proxy.address });
  await eventually(() => master.role === 'primary', { what: 'the master is primary' });
  await proxy.refuse();
  await eventually(() => master.role === 'away', { what: 'the master is disconnected' });
  const deleted = taskIds[0] as TaskId;
  const added = (newId().slice(0, -2) + deleted.slice(-2)) as TaskId;
  await stage.client.delete(stage.layout.task(deleted));
  await stage.store.submit([{ taskId: added, spec: { work: WORK, ...SPEC_DEFAULTS, submittedAt: Date.now() } }]);
  await proxy.accept();
  await (await stage.worker('w')).has(added);
  expect(countDelayed(master)).toEqual({ default: TASKS - 1 });
});

test('the primary replaces a page of which most rows are outdated', async () => {
  const stage = await Stage.open(coordinator, '/compaction');
  const { primary, taskIds } = await storeBacklog(stage);
  const [before] = await listPages(stage);
  await stage.changes.start(taskIds.slice(10));
  await stage.isGone(`${stage.layout.delayIndex}/${before}`);
  await primary.stop();
  const listRead = spyOnReads(stage);
  const master = await stage.master('second');
  await eventually(() => master.report().term?.unread === 0, { what: 'the backlog is read' });
  expect(await listRead()).toEqual(taskIds.slice(10).sort());
  expect(countDelayed(master)).toEqual({ default: 10 });
});

test('masters ignore and replace the pages in a copy of the folder', async () => {
  const stage = await Stage.open(coordinator, '/copy');
  const { client, layout } = stage;
  await (await storeBacklog(stage)).primary.stop();
  const path = `${layout.delayIndex}/${(await listPages(stage))[0]}`;
  const { data } = await client.getData(path);
  for (const old of [path, layout.delayIndex]) await client.delete(old);
  await client.create(layout.delayIndex, null);
  await client.create(path, data);
  const listRead = spyOnReads(stage);
  const master = await stage.master('second');
  await stage.isGone(path);
  await eventually(() => countDelayed(master).default === TASKS, { what: 'the tasks are counted' });
  expect(await listRead()).toHaveLength(TASKS);
});
