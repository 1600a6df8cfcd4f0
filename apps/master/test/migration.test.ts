import { hash } from 'node:crypto';
import { beforeAll, expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { deferred, silent } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import {
  addBucket,
  addPlainFolders,
  type FamilyTask,
  initialise,
  initialiseForWorker,
  openFamily,
  PrimaryStore,
  readFamilyTask,
  readStoredRecord,
  requireCurrentData,
  SignalStore,
  writePages,
} from '@reeve/task-store';
import { AuditLogStore } from '@reeve/task-store/audit';
import { childId } from '@reeve/task-store/child-id';
import { type MigrationOptions, migrate, prepareMigration } from '@reeve/task-store/migration';
import { decodePrimary, decodeRecord, encodeRecord, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import { atTestEnd, eventually, eventuallyPasses } from '@reeve/testkit';
import { newId, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
let roots = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

const toJson = (value: unknown) => Buffer.from(JSON.stringify(value));
const hashEntryName = (name: string) => hash('sha256', JSON.stringify(name), 'base64url').slice(0, 22);
const steps = { a: { task: { handler: 'echo' } }, b: { task: { handler: 'echo' } } };
const WORKFLOW = { kind: 'handler', handler: 'workflow:w', payload: { workflow: { steps } } } as const;

/** A namespace as version 1.2 leaves it: without a data version, and without the folder of family records. */
async function openOldStage(): Promise<Stage> {
  roots += 1;
  const stage = await Stage.open(coordinator, `/old-${roots}`);
  await initialise(stage.client, stage.layout);
  for (const path of [stage.layout.dataVersion, stage.layout.links]) await stage.client.delete(path);
  return stage;
}

async function submitAs({ store }: Stage, taskId: TaskId, spec: Partial<TaskSpec>): Promise<TaskId> {
  const work = { kind: 'handler', handler: 'echo', payload: null } as const;
  await store.submit([{ taskId, spec: { work, ...SPEC_DEFAULTS, submittedAt: 1, ...spec } }]);
  return taskId;
}

function submitStep(stage: Stage, parent: TaskId, key: string): Promise<TaskId> {
  return submitAs(stage, childId({ taskId: parent, run: 0 }, { key }), { parent, tags: { step: key } });
}

/** Stores something for each step of the migration. */
async function addOldData(stage: Stage) {
  const { client, layout } = stage;
  const workflow = await stage.submit({ work: WORKFLOW, submittedAt: 1 });
  const [a, b] = [await submitStep(stage, workflow, 'a'), await submitStep(stage, workflow, 'b')];
  const durable = await stage.submit();
  await addBucket(client, layout.steps, durable);
  await client.create(layout.stepsOf(durable), encodeRecord('journal', { submittedAt: 0, firstRun: 0, run: 0 }));
  const ownId = await submitAs(stage, newId(), { parent: durable, attached: true });
  const failedChild = { state: 'failed', order: 2, value: { taskIds: [ownId] } } as const;
  for (const entry of [
    { name: 'charge', order: 1 },
    { name: 'reeve:order of failure x', ...failedChild },
    { name: 'reeve:order of earlier runs' },
  ]) {
    const path = `${layout.stepsOf(durable)}/${hashEntryName(entry.name)}`;
    await client.create(path, encodeRecord('step', { kind: 'step', state: 'succeeded', startedAt: 1, ...entry }));
  }
  await addBucket(client, layout.signals, workflow);
  await client.create(layout.signalsOf(workflow), null);
  const send = (name: string) =>
    client.create(
      `${layout.signalsOf(workflow)}/${name}~${'0'.repeat(22)}`,
      encodeRecord('signal', { name, submittedAt: 1 }),
    );
  await send('early');
  // A retry raises the version of the spec.
  await client.setData(layout.task(workflow), (await client.getData(layout.task(workflow))).data);
  await send('late');
  const change = { by: 'ada', call: 'POST /tokens', about: { name: 'k' }, firstAt: 1, lastAt: 1, times: 1 };
  await client.create(`${layout.root}/audit`, toJson({ v: 1, last: {}, entries: [change] }));
  const signal = { source: 'cli', taskId: 't', name: 'go', at: 5, isVerified: false };
  await client.setData(layout.signalAudit, toJson({ v: 1, entries: [signal, signal] }));
  return { workflow, a, b, durable, ownId };
}

async function readTask(stage: Stage, taskId: TaskId): Promise<FamilyTask> {
  return (await readFamilyTask(stage, taskId)) as FamilyTask;
}

async function readEntries(stage: Stage, taskId: TaskId) {
  return (await readStoredRecord(stage, await readTask(stage, taskId)))?.entries ?? [];
}

async function expectMigrated(stage: Stage, ids: Awaited<ReturnType<typeof addOldData>>): Promise<void> {
  const { client, layout } = stage;
  await requireCurrentData(client, layout);
  const links = (await readEntries(stage, ids.workflow)).map(
    (entry) => entry.kind === 'child' && `${entry.key} ${entry.taskId}`,
  );
  expect(links.toSorted()).toEqual([`a ${ids.a}`, `b ${ids.b}`]);
  expect(await readEntries(stage, ids.durable)).toMatchObject([{ taskId: ids.ownId, run: 0, inferred: true }]);
  const folder = layout.signalsOf(ids.workflow);
  const names = (await client.getChildren(folder)).toSorted();
  const signals = await Promise.all(
    names.map(async (name) => decodeRecord('signal', (await client.getData(`${folder}/${name}`)).data)),
  );
  expect(signals.map(({ name, sentIn }) => [name, sentIn])).toEqual([
    ['early', undefined],
    ['late', 1],
  ]);
  const { entries } = await new AuditLogStore(client, layout).read();
  expect(entries.map(({ object }) => object).toSorted()).toEqual(['key:k', 'task:t', 'task:t']);
}

async function takeOver({ client, layout }: Stage): Promise<PrimaryStore> {
  await prepareMigration({ client, layout });
  const record = { masterId: 'killed', host: 'box', pid: 1, since: 0 };
  return PrimaryStore.takeOver(client, { layout, record, candidatePath: layout.masters });
}

function migrateWith({ client, layout }: Stage, store: MigrationOptions['store']): Promise<void> {
  return migrate({ client, layout, store, onStep: () => {} });
}

/** A primary that is killed after this many atomic writes. */
function killAfter(store: PrimaryStore, writes: number): MigrationOptions['store'] {
  let left = writes;
  const write: PrimaryStore['write'] = async (batch) => {
    const refusals = await store.write({ ...batch, items: batch.items.slice(0, left) });
    left -= batch.items.length;
    if (left < 0) throw new Error('killed');
    return refusals;
  };
  return { write, since: store.since, epoch: store.epoch };
}

test('the next master completes a migration that was killed after any write', async () => {
  let writes = 0;
  for (let isKilled = true; isKilled; writes += 1) {
    const stage = await openOldStage();
    const ids = await addOldData(stage);
    const outcome = await migrateWith(stage, killAfter(await takeOver(stage), writes)).catch(({ message }) => message);
    isKilled = outcome !== undefined;
    if (isKilled) {
      expect(outcome).toBe('killed');
      await expect(requireCurrentData(stage.client, stage.layout)).rejects.toMatchObject({ code: 'data_not_migrated' });
    }
    const master = await stage.master('next');
    await expectMigrated(stage, ids);
    await master.stop();
  }
  expect(writes).toBeGreaterThan(8);
}, 120_000);

test('a master with only its role says what blocks the migration, and completes it after the ACLs are renewed', async () => {
  const stage = await openOldStage();
  const { client, layout } = stage;
  const ids = await addOldData(stage);
  const [operator, master] = [`ada:${'a'.repeat(20)}`, `masters:${'m'.repeat(20)}`];
  const toId = (login: string) => `${login.split(':')[0]}:${hash('sha1', login, 'base64')}`;
  await client.addAuth('digest', Buffer.from(operator));
  const access = new AccessStore(client, layout.root);
  await access.grant('operator', [`digest:${toId(operator)}`]);
  await access.grant('master', [`digest:${toId(master)}`]);
  await access.apply();
  const readOnly = { perms: 1, id: { scheme: 'world', id: 'anyone' } };
  const all = { perms: 31, id: { scheme: 'digest', id: toId(operator) } };
  await client.setAcl(`${layout.stepsOf(ids.durable)}/${hashEntryName('charge')}`, [readOnly, all]);
  await stage.master('m', { auth: [{ scheme: 'digest', auth: Buffer.from(master) }] });
  const readFailure = async () => decodePrimary((await client.getData(layout.primary)).data)?.failing?.reason;
  await eventually(async () => (await readFailure())?.includes('reeve access apply'), {
    what: 'the primary publishes the reason',
    deadlineMs: 50_000,
  });
  await access.apply();
  await eventuallyPasses(() => expectMigrated(stage, ids));
}, 90_000);

test('a deposed primary migrates nothing', async () => {
  const stage = await openOldStage();
  const { workflow } = await addOldData(stage);
  const deposed = await takeOver(stage);
  await takeOver(stage);
  await expect(migrateWith(stage, deposed)).rejects.toMatchObject({ code: 'deposed' });
  expect(await readEntries(stage, workflow)).toEqual([]);
});

test.each([
  ['is trusted if only primaries of 1.3 have run', { features: ['families'] }, ['a']],
  ['is completed after a rollback to 1.2', {}, ['a', 'b']],
  ['is completed after a rollback and another upgrade', { features: ['families'], familiesSince: 7 }, ['a', 'b']],
])('a family record %s', async (_, primary, keys) => {
  const stage = await openOldStage();
  const { client, layout } = stage;
  const workflow = await stage.submit({ work: WORKFLOW, submittedAt: 1 });
  const [taskId] = [await submitStep(stage, workflow, 'a'), await submitStep(stage, workflow, 'b')];
  await addBucket(client, layout.links, workflow);
  await client.create(layout.linksOf(workflow), toJson({ submittedAt: 1, familiesSince: 0 }));
  await client.create(`${layout.linksOf(workflow)}/00000-a`, toJson([{ kind: 'child', key: 'a', taskId, run: 0 }]));
  await client.setData(layout.primary, toJson({ v: 1, masterId: 'old', ...primary }));
  // The interrupted term overwrites the record of the last primary.
  await takeOver(stage);
  await stage.master('m');
  expect(await readEntries(stage, workflow)).toMatchObject(keys.map((key) => ({ key })));
});

test('the replay of a durable task replaces the inferred link of a child', async () => {
  const stage = await openOldStage();
  const { durable, ownId } = await addOldData(stage);
  await migrateWith(stage, await takeOver(stage));
  const { record, writer } = await openFamily(stage, await readTask(stage, durable));
  expect(record.entries).toEqual([]);
  const link = { kind: 'child', key: 'mail', taskId: ownId, run: 0 } as const;
  await writePages(stage, writer.toPages([link]));
  expect(await readEntries(stage, durable)).toEqual([link]);
});

test('old data takes submits and signals, but no workers and no signals to workflows', async () => {
  const stage = await openOldStage();
  const { client, layout } = stage;
  const send = (taskId: TaskId) =>
    new SignalStore(client, layout).send(taskId, { name: 'go', id: 'a', sender: { source: 'sdk' } });
  const refusal = { code: 'data_not_migrated' };
  expect(await send(await stage.submit())).toBe('sent');
  await expect(send(await stage.submit({ work: WORKFLOW }))).rejects.toMatchObject(refusal);
  await expect(initialiseForWorker(client, layout)).rejects.toMatchObject(refusal);
});

test.each(['master', 'history process', 'worker'] as const)(
  'the migration waits for a %s of protocol 1',
  async (kind) => {
    const stage = await openOldStage();
    const { client, layout } = stage;
    const [history, taskId] = [`${layout.root}/history`, await stage.submit()];
    await addPlainFolders(client, [
      history,
      `${history}/servers`,
      layout.assignmentsOf('busy'),
      layout.assignment('busy', taskId),
    ]);
    const create = (path: string, host: string): TransactionPart => ({
      op: 'create',
      path,
      data: toJson({ v: 1, host, pid: 7 }),
    });
    // Behind this master in the election.
    const path = {
      master: `${layout.masters}/z-9999999999`,
      'history process': `${history}/servers/1`,
      worker: layout.worker('busy'),
    }[kind];
    await client.multi([create(path, 'old-host'), create(layout.worker('idle'), 'idle-host')]);
    const blocked = deferred<string>();
    const warn = ({ event, reason }: { event?: string; reason?: string }) =>
      void (event === 'migration_blocked' && blocked.resolve(`${reason}`));
    await stage.master('m', { logger: { ...silent, warn } });
    expect(await blocked.promise).toContain(`: the ${kind} on old-host (process 7).`);
    await expect(requireCurrentData(client, layout)).rejects.toMatchObject({ code: 'data_not_migrated' });
    await client.delete(path);
    await eventually(
      () =>
        requireCurrentData(client, layout).then(
          () => true,
          () => false,
        ),
      { what: 'the data is migrated' },
    );
  },
);

test.each([{ version: 3 }, 'unreadable'])('masters and workers refuse data with the version %j', async (record) => {
  const stage = await openOldStage();
  await stage.client.create(stage.layout.dataVersion, toJson(record));
  await expect(stage.master('m')).rejects.toMatchObject({ code: 'data_newer' });
  await expect(initialiseForWorker(stage.client, stage.layout)).rejects.toMatchObject({ code: 'data_newer' });
});
