import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { decodeCounts } from '@reeve/tasks';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

test('a primary publishes counts, and keeps its term and applies `retain` when it may not', async () => {
  const coordinator = new RestartableCoordinator();
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  const stage = await Stage.open(coordinator, '/counted');
  const { client, layout } = stage;
  const problems: object[] = [];
  const log = (facts: object) => void problems.push(facts);
  await stage.master('m', { retainGraceMs: 1, logger: { ...silent, warn: log, error: log } });
  const taskId = await stage.submit({ retainMs: { cancelled: 0 } });
  await eventuallyPasses(async () =>
    expect(decodeCounts((await client.getData(layout.counts)).data)?.queues?.get('default')).toEqual({ ready: 1 }),
  );
  await client.setAcl(layout.counts, [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]);
  await stage.changes.cancel([taskId], {});
  await stage.isGone(layout.task(taskId));
  expect(problems).toEqual([{ event: 'counts_unpublished', code: 'no_auth' }]);
});
