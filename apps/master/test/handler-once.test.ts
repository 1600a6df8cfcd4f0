import { beforeAll, expect, test } from '@jest/globals';
import { initialise } from '@reeve/task-store';
import { decodeSpec, type TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
const READ_ONLY = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

test("the primary applies the once of a worker's handlers, also to a task whose ACL denies recording it", async () => {
  const stage = await Stage.open(coordinator, '/handler-once');
  const { client, layout } = stage;
  await initialise(client, layout);
  const submit = (handler: string) => stage.submit({ work: { kind: 'handler', handler, payload: null } });
  const taskIds = [await submit('charge'), await submit('charge'), await submit('unknown'), await submit('mail')];
  await client.setAcl(layout.task(taskIds[0] as TaskId), READ_ONLY);
  await stage.master('m');
  const worker = await stage.worker('w', {
    slots: 4,
    handlers: ['charge', 'mail', '*'],
    onceHandlers: ['charge', '*'],
  });
  await worker.has(...taskIds);
  const readRepeats = async (taskId: TaskId) => ({
    assigned: (await worker.assignment(taskId))?.repeat,
    stored: decodeSpec((await client.getData(layout.task(taskId))).data).repeat,
  });
  expect(await Promise.all(taskIds.map(readRepeats))).toEqual([
    { assigned: 'once', stored: 'repeatable' },
    { assigned: 'once', stored: 'once' },
    { assigned: 'once', stored: 'once' },
    { assigned: 'repeatable', stored: 'repeatable' },
  ]);
});
