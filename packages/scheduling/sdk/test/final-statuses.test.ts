import { expect, test } from '@jest/globals';
import { eventually, fourLetterWord } from '@reeve/testkit';
import { getSession } from '../src/connection/session-access.ts';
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
