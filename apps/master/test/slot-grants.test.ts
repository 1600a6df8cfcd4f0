import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { ConfigPublisher } from '@reeve/configuration';
import { type StoredGrant, specBytes, submitGranted, watchSlotGrant } from '@reeve/task-store';
import { configPath, SPEC_DEFAULTS } from '@reeve/tasks';
import { eventually } from '@reeve/testkit';
import { newId, RestartableCoordinator, Stage } from './stage.ts';

jest.setTimeout(60_000);

const coordinator = new RestartableCoordinator();
beforeAll(() => coordinator.start());
afterAll(() => coordinator.stop());

const spec = { ...SPEC_DEFAULTS, work: { kind: 'handler', handler: 'echo', payload: null }, submittedAt: 1 } as const;

async function granting(root: string) {
  const stage = await Stage.open(coordinator, root);
  const master = await stage.master('first');
  const worker = await stage.worker('w', { slots: 100, workflows: 'run' });
  const read = () => watchSlotGrant(stage.client, stage.layout, () => {});
  const runTasks = async () => {
    const taskIds = Array.from({ length: 8 }, newId);
    await stage.store.submit(taskIds.map((taskId) => ({ taskId, spec })));
    await worker.has(...taskIds);
    await Promise.all(taskIds.map((taskId) => worker.end(taskId)));
    return read();
  };
  const stored = await eventually(runTasks, { what: 'the primary has published a grant', deadlineMs: 50_000 });
  const submit = (under: StoredGrant) => {
    const taskId = newId();
    const task = { taskId, spec, data: specBytes(taskId, spec) };
    return submitGranted(stage.client, { layout: stage.layout, stored: under, task, workerId: 'w' });
  };
  expect(await submit(stored)).toBe('written');
  return { stage, master, stored, read, submit };
}

test('any change of the configuration voids a slot grant, and the primary renews it', async () => {
  const { stage, stored, read, submit } = await granting('/settings');
  await new ConfigPublisher(stage.client, { path: configPath('/settings') }).publish({
    set: { 'shop/banner': 'sale' },
  });
  expect(await submit(stored)).toBe('revoked');
  const isRenewed = async () => (await submit((await read()) ?? stored)) === 'written';
  await eventually(isRenewed, { what: 'the grant is renewed' });
});

test('a slot grant ends with its primary', async () => {
  const { master, stored, read, submit } = await granting('/stopped');
  await master.stop();
  expect([await read(), await submit(stored)]).toEqual([undefined, 'revoked']);
});

test('the primary revokes its slot grant when roles are applied', async () => {
  const { stage, read } = await granting('/roles');
  const access = new AccessStore(stage.client, '/roles');
  await access.grant('operator', ['world:anyone']);
  await access.apply();
  await eventually(async () => (await read()) === undefined, { what: 'the grant is revoked', deadlineMs: 8_000 });
});
