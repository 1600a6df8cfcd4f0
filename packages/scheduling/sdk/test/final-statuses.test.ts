import { afterEach, expect, jest, test } from '@jest/globals';
import { Client } from '@reeve/client';
import { getSession } from '@reeve/sdk-core/connection/session-access';
import { WaitMonitor } from '@reeve/sdk-core/results/wait-monitor';
import { eventually, fourLetterWord } from '@reeve/testkit';
import { Stage } from './stage.ts';

test('a client with many waits stops watching all statuses once most belong to other clients', async () => {
  const stage = await Stage.open();
  const reeve = await stage.reeve();
  const submit = (length: number) => reeve.submitAll(Array.from({ length }, () => ({ handler: 'sync' })));
  const countWatches = async () => Number(/zk_watch_count\s+(\d+)/.exec(await fourLetterWord(stage.port, 'mntr'))?.[1]);
  const [own, others] = [await submit(70), await submit(1_200)];
  const before = await countWatches();
  const results = Promise.all(own.map((task) => task.result()));
  await eventually(async () => (await countWatches()) > before + 64, { what: 'the watches are set' });
  expect(await countWatches()).toBeLessThan(before + 70);
  await stage.finish(others.map(({ taskId }) => taskId));
  await eventually(async () => (await countWatches()) === before + 70, { what: 'each wait has its own watch' });
  await stage.finish(
    own.map(({ taskId }) => taskId),
    { result: 'done' },
  );
  expect(await results).toEqual(own.map(() => 'done'));
  expect(await countWatches()).toBe(before);
});

test.each([1, 100])(
  '%d waits on a lagging coordinator return the outcomes after the retries of another client',
  async (length) => {
    const stage = await Stage.open();
    const other = await stage.reeve();
    const tasks = await other.submitAll(Array.from({ length }, () => ({ handler: 'sync' })));
    const taskIds = tasks.map(({ taskId }) => taskId);
    await stage.finish(taskIds, { outcome: 'failed' });
    const reeve = await stage.reeve();
    const client = await getSession(reeve).connection.run(async (own) => own);
    // The coordinator seems to learn of the retries only when it is asked to catch up.
    let caughtUp: Promise<void> | undefined;
    let syncs = 0;
    client.sync = () => {
      syncs += 1;
      caughtUp ??= Promise.all(tasks.map((task) => task.retry())).then(() => stage.finish(taskIds, { result: 'done' }));
      return caughtUp;
    };
    expect(await Promise.all(taskIds.map((taskId) => reeve.task(taskId).result()))).toEqual(taskIds.map(() => 'done'));
    expect(syncs).toBeLessThan(10);
  },
);

afterEach(() => void jest.restoreAllMocks());

/** A connection, and the requests that it sends from now on. */
async function openObserved(stage: Stage) {
  const reeve = await stage.reeve();
  // The monitor would add requests of its own to any wait that lasts half a second.
  jest.spyOn(WaitMonitor.prototype, 'start').mockReturnValue();
  return { reeve, sync: jest.spyOn(Client.prototype, 'sync'), exists: jest.spyOn(Client.prototype, 'exists') };
}

test('a wait needs no sync if it follows its submit at once, but does in a later turn', async () => {
  const stage = await Stage.open();
  const { reeve, sync } = await openObserved(stage);
  const task = await reeve.submit('sync');
  await Promise.all([task.result(), stage.finish([task.taskId])]);
  expect(sync).not.toHaveBeenCalled();
  await task.result();
  expect(sync).toHaveBeenCalledTimes(1);
});

test('a submit sets the watch for its result if the last submit was awaited', async () => {
  const stage = await Stage.open();
  const { reeve, exists } = await openObserved(stage);
  const first = await reeve.submit('sync');
  expect(exists).not.toHaveBeenCalled();
  await Promise.all([first.result(), stage.finish([first.taskId])]);
  exists.mockClear();

  const second = await reeve.submit('sync');
  expect(exists.mock.calls.map(([path]) => path)).toEqual([stage.layout.status(second.taskId)]);
  const [result] = await Promise.all([second.result(), stage.finish([second.taskId], { result: 'done' })]);
  expect(result).toBe('done');
  expect(exists).toHaveBeenCalledTimes(1);

  const unawaited = await reeve.submit('sync');
  await reeve.submit('sync');
  expect(exists.mock.calls.filter(([path]) => path.startsWith(stage.layout.statuses))).toHaveLength(2);
  await stage.finish([unawaited.taskId], { result: 'early' });
  expect(await unawaited.result()).toBe('early');
});

test('closing a connection rejects a wait that follows its submit', async () => {
  const reeve = await (await Stage.open()).reeve();
  const result = (await reeve.submit('sync')).result();
  await Promise.all([expect(result).rejects.toMatchObject({ code: 'closed' }), reeve.close()]);
});
