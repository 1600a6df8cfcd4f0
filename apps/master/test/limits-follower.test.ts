import { expect, jest, test } from '@jest/globals';
import { ConfigPublisher } from '@reeve/configuration';
import { configPath, type TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

test('a task that is submitted right after a pause does not overtake it', async () => {
  const coordinator = new RestartableCoordinator();
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  const stage = await Stage.open(coordinator, '/pauses');
  const queues = Array.from({ length: 10 }, (_, at) => `q${at}`);
  await stage.master('m');
  const worker = await stage.worker('w', { queues: ['default', ...queues], slots: 100 });
  const publisher = new ConfigPublisher(stage.client, { path: configPath(stage.layout.root) });
  const paused: TaskId[] = [];
  const multi = stage.client.multi.bind(stage.client);
  const spy = jest.spyOn(stage.client, 'multi');
  for (const queue of queues) {
    // The submit follows the pause without a round trip, so that their events arrive together.
    spy.mockImplementationOnce(async (parts) => {
      const [results, taskId] = await Promise.all([multi(parts), stage.submit({ queue })]);
      paused.push(taskId);
      return results;
    });
    await publisher.publish({ set: { [`pauses/${queue}`]: { since: 0, by: 'test' } } });
  }
  await worker.has(await stage.submit());
  const reports = await Promise.all(paused.map((taskId) => stage.store.describe(taskId)));
  expect(reports.map((report) => report?.state)).toEqual(queues.map(() => 'waiting'));
});
