import { beforeAll, expect, test } from '@jest/globals';
import { initialise } from '@reeve/task-store';
import { decodeSpec, type TaskId } from '@reeve/tasks';
import { atTestEnd } from '@reeve/testkit';
import { RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
const READ_ONLY = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
const keys = ['serial:ledger'];

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

async function openStage(root: string) {
  const stage = await Stage.open(coordinator, root);
  await initialise(stage.client, stage.layout);
  const readSpec = async (taskId: TaskId) => decodeSpec((await stage.client.getData(stage.layout.task(taskId))).data);
  return { stage, readSpec };
}

test('tasks that were read before their worker registered get its defaults, which hold after a failover', async () => {
  const { stage, readSpec } = await openStage('/defaults-failover');
  const master = await stage.master('m1');
  const first = await stage.submit();
  const second = await stage.submit({ priority: 5 });
  const own = await stage.submit({ keys, queue: 'ledger', priority: 9 });
  // The primary has read the earlier tasks once it has assigned a later one.
  const other = await stage.worker('other', { handlers: ['other'] });
  await other.has(await stage.submit({ work: { kind: 'handler', handler: 'other', payload: null } }));
  const declared = { echo: { keys, queue: 'ledger' } };
  const worker = await stage.worker('w', { slots: 4, queues: ['ledger'], declared });
  await worker.has(first);
  await master.stop();
  await stage.master('m2');
  const unlimited = await stage.submit({ explicit: ['keys'] });
  await worker.has(first, unlimited);
  expect(await Promise.all([second, own].map((taskId) => worker.assignment(taskId)))).toEqual([undefined, undefined]);
  expect(await readSpec(second)).toMatchObject({ keys, keepOrder: true, queue: 'ledger', priority: 5 });
  expect((await readSpec(own)).defaultsWrite).toBeUndefined();
});

test('the primary applies the defaults to a task whose ACL denies storing them', async () => {
  const { stage } = await openStage('/defaults-denied');
  const taskId = await stage.submit();
  await stage.client.setAcl(stage.layout.task(taskId), READ_ONLY);
  await stage.master('m');
  const worker = await stage.worker('w', { queues: ['mail'], declared: { echo: { queue: 'mail' } } });
  await worker.has(taskId);
});
