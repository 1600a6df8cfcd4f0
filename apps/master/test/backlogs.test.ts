import { beforeAll, expect, test } from '@jest/globals';
import { ConfigPublisher } from '@reeve/configuration';
import { configPath, decodeFullQueues } from '@reeve/tasks';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

test('a primary publishes a full queue until it drains, and withdraws the list with the last maximum', async () => {
  const stage = await Stage.open(coordinator, '/backlogs');
  const config = new ConfigPublisher(stage.client, { path: configPath('/backlogs'), author: 'test' });
  const expectFull = (expected: object | null) =>
    eventuallyPasses(async () => {
      const { data } = await stage.client.getData(stage.layout.fullQueues);
      expect(data && Object.fromEntries(decodeFullQueues(data))).toEqual(expected);
    });
  await stage.master('m');
  await config.publish({ set: { 'backlogs/default': 2, 'backlogs/other': 2 } });
  await stage.submit();
  await expectFull({});
  await stage.submit();
  await expectFull({ default: 2 });
  await stage.worker('w');
  await expectFull({});
  await config.publish({ remove: ['backlogs/default', 'backlogs/other'] });
  await expectFull(null);
});
