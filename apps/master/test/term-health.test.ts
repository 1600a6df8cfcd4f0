import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { decodePrimary } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

test('a primary whose writes keep failing logs an error and publishes the reason', async () => {
  const coordinator = new RestartableCoordinator();
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
  const stage = await Stage.open(coordinator, '/failing');
  const events: unknown[] = [];
  const error = ({ event }: { event?: string }) => events.push(event);
  await stage.master('m', { logger: { ...silent, error } });
  await stage.worker('w');
  await stage.client.setAcl(stage.layout.assignmentsOf('w'), [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]);
  await stage.submit();
  const readFailure = async () => decodePrimary((await stage.client.getData(stage.layout.primary)).data).failing;
  await eventually(async () => (await readFailure()) !== undefined, { what: 'the published failure' });
  expect(await readFailure()).toMatchObject({ reason: expect.stringContaining('assignments/w') });
  await eventuallyPasses(() => expect(events).toEqual(expect.arrayContaining(['primary_failed', 'primary_failing'])));
});
