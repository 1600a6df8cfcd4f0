import { expect, test } from '@jest/globals';
import { connect, newTaskId, type Reeve, type TaskId } from '@reeve/sdk';
import { taskIdTime } from '@reeve/tasks';
import {
  atTestEnd,
  eventually,
  startApacheZooKeeper,
  startProcess,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { startCoordinator } from '../../../apps/history/test/cluster.ts';
import { Member, reeve } from '../../e2e/fleet.ts';

const RETAINED = 5;
const SOON = { deadlineMs: 60_000 };

/** Starts history, a master that retains few tasks, and a worker. */
async function startCluster(address: string, dataDir: string) {
  const argv = reeve('history', '--connect', address, '--data-dir', dataDir, '--port', '0');
  const history = await startProcess(argv, { ready: /History started/, readyDeadlineMs: 60_000 });
  const members = [
    new Member('master', 'm', ['--connect', address, '--retain-max', `${RETAINED}`]),
    new Member('worker', 'w', ['--connect', address, '--commands']),
  ];
  for (const member of members) member.start();
  atTestEnd(async () => void (await Promise.all(members.map((member) => member.stop()))));
  await Promise.all(members.map((member) => member.ready()));
  const sdk = await connect({ connect: address });
  atTestEnd(() => sdk.close());
  const stop = async () => {
    await Promise.all([sdk.close(), ...members.map((member) => member.stop())]);
    await history.stop(20_000);
  };
  return { sdk, history, stop };
}

/** Runs tasks that print their number. They stay below twice the retention, beyond which history may have a gap. */
async function runTasks(sdk: Reeve, numbers: readonly number[]): Promise<readonly TaskId[]> {
  const taskIds: TaskId[] = [];
  for (const number of numbers) {
    const task = await sdk.submitCommand(['echo', `${number}`]);
    await task.result();
    taskIds.push(task.taskId);
  }
  return taskIds;
}

function waitUntilOnlyArchived(sdk: Reeve, taskId: TaskId | undefined): Promise<unknown> {
  const isOnlyArchived = async () => (await sdk.task(taskId ?? '').describe()).archived;
  return eventually(isOnlyArchived, { what: 'retention has deleted the task', ...SOON });
}

test('history archives on Apache ZooKeeper, and continues in the same database after a migration', async () => {
  const [dataDir, zooKeeper] = [temporaryDirectory(), await startApacheZooKeeper()];
  const before = await startCluster(zooKeeper.address, dataDir);
  const earlier = await runTasks(before.sdk, [0, 1, 2, 3, 4, 5, 6, 7]);
  await waitUntilOnlyArchived(before.sdk, earlier[2]);
  await before.stop();

  const address = `127.0.0.1:${(await startCoordinator()).port}`;
  const migration = new TestProcess(
    reeve('migrate', '--from', zooKeeper.address, '--to', address, '--all-persistent'),
    {},
  );
  expect(await migration.exited).toMatchObject({ code: 0 });

  const { sdk } = await startCluster(address, dataDir);
  const later = await runTasks(sdk, [8, 9, 10, 11]);
  // Retention orders the copied statuses by the time of their copy, so any of them may be the one that stays.
  await eventually(async () => (await sdk.tasks.count()) === RETAINED, { what: 'retention has caught up', ...SOON });
  const taskIds = [...earlier, ...later];
  expect((await sdk.list()).tasks.map(({ taskId }) => taskId)).toEqual(taskIds.toReversed());
  for (const [number, taskId] of taskIds.entries()) {
    expect(await sdk.task(taskId).result()).toMatchObject({ stdout: `${number}\n` });
  }
  const status = new TestProcess(reeve('history', 'status', '--connect', address, '--json'), {});
  await status.exited;
  expect(JSON.parse(status.stdout)).toMatchObject({ gaps: [] });
}, 180_000);

test('a submit and a backfill do not repeat tasks that only history has', async () => {
  const { sdk, history } = await startCluster(`127.0.0.1:${(await startCoordinator()).port}`, temporaryDirectory());
  const id = newTaskId();
  await (await sdk.submitCommand(['echo', 'once'], { id })).result();
  await sdk.schedules.put('report', { cron: '0 0 1 1 *', task: { argv: ['echo', 'report'] } });
  const range = { from: '2026-01-01', until: '2026-01-02' };
  const [tick] = await sdk.schedules.backfill('report', range);
  const { taskId: runId } = await sdk.schedules.run('report');
  await sdk.task(runId).result();
  await runTasks(sdk, [0, 1, 2, 3, 4]);
  for (const taskId of [id, tick?.taskId, runId]) await waitUntilOnlyArchived(sdk, taskId);

  expect(await (await sdk.submitCommand(['echo', 'once'], { id })).describe()).toMatchObject({ archived: true });
  await expect(sdk.submitCommand(['echo', 'other'], { id })).rejects.toMatchObject({ code: 'task_exists' });
  expect(await sdk.schedules.backfill('report', range)).toEqual([{ ...tick, skipped: 'succeeded' }]);
  await sdk.schedules.run('report', { id: runId });
  expect(await sdk.task(runId).describe()).toMatchObject({
    archived: true,
    spec: { schedule: { previousAt: expect.any(Number) } },
  });

  const unused = newTaskId();
  await history.stop(20_000);
  await expect(sdk.submitCommand(['echo', 'once'], { id })).rejects.toMatchObject({ code: 'history_unavailable' });
  await eventually(() => Date.now() - taskIdTime(unused) > 1_000, { what: 'the unused id is not new' });
  expect(await (await sdk.submitCommand(['echo', 'later'], { id: unused })).result()).toMatchObject({ exitCode: 0 });
}, 180_000);
