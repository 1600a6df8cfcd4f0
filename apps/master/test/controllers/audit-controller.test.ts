import { beforeAll, expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { addPlainFolders, initialise, type PrimaryStore, SignalStore, writeMulti } from '@reeve/task-store';
import { AuditLogStore, ConsoleMarks } from '@reeve/task-store/audit';
import {
  encodeSignalAuditRequest,
  SIGNAL_AUDIT_BACKLOG_MAX,
  SIGNAL_AUDIT_INBOXES,
  type SignalAuditInbox,
} from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { AuditController } from '../../src/controllers/audit-controller.ts';
import { newId, RestartableCoordinator, Stage } from '../stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

async function openStage(root: string) {
  const stage = await Stage.open(coordinator, root);
  await initialise(stage.client, stage.layout);
  const log = new AuditLogStore(stage.client, stage.layout);
  const isEmpty = async () => (await log.listInboxes()).length === 0;
  const read = async () => (await log.read()).entries;
  return { stage, log, read, untilMoved: () => eventually(isEmpty, { what: 'the primary empties the inboxes' }) };
}

/** A controller without a master, whose clock the test moves. */
function createController({ client, layout }: Stage) {
  let now = Date.now();
  const write: PrimaryStore['write'] = (batch) => writeMulti(client, batch);
  const store = { since: now, epoch: 1, write } as PrimaryStore;
  const controller = new AuditController({ client, layout, store, clock: { now: () => now }, logger: silent });
  return async (afterMs = 1_000) => {
    now += afterMs;
    controller.changed(layout.auditLog.consoles, 'created');
    await controller.work()?.();
  };
}

test('a signal has one audit entry before and after the primary moves it, and a duplicate has none', async () => {
  const { stage, read, untilMoved } = await openStage('/audit-once');
  const taskId = await stage.submit();
  const signals = new SignalStore(stage.client, stage.layout);
  const send = (id: string) =>
    signals.send(taskId, { name: 'go', id, payload: 'secret', sender: { source: 'sdk', by: id } });
  expect([await send('ada'), await send('ada')]).toEqual(['sent', 'duplicate']);
  const first = { by: 'ada', action: 'task.signal', object: `task:${taskId}`, unverified: true, times: 1 };
  expect(await read()).toMatchObject([first]);

  const master = await stage.master('m1');
  await untilMoved();
  await send('bob');
  await master.stop();
  await stage.master('m2');
  await untilMoved();
  expect(await read()).toMatchObject([first, { ...first, by: 'bob' }]);
});

test('a flood of signals is logged whole, and cannot pass for verified', async () => {
  const { stage, read, untilMoved } = await openStage('/audit-flood');
  const { client, layout } = stage;
  await addPlainFolders(client, layout.signalAuditFolders);
  const create = (inbox: SignalAuditInbox, data: Buffer) =>
    ({ op: 'create', path: `${layout.signalAuditInbox(inbox)}/s-`, mode: 'persistent_sequential', data }) as const;
  const request = { taskId: newId(), name: 'go' };
  const forged = (by: number) => ({ ...request, source: 'http', by: String(by), isVerified: true }) as const;
  await client.multi([
    ...SIGNAL_AUDIT_INBOXES.map((inbox) =>
      create(inbox, encodeSignalAuditRequest({ ...request, source: inbox === 'verified' ? 'http' : 'cli', by: inbox })),
    ),
    create('claimed', Buffer.from('not an entry')),
    ...Array.from({ length: 700 }, (_, at) => create('claimed', encodeSignalAuditRequest(forged(at)))),
  ]);
  await stage.master('m');
  await untilMoved();

  const logged = await read();
  expect([logged.length, logged.filter(({ unverified }) => !unverified).length]).toEqual([702, 1]);
});

test('a signal is rejected while the inbox is full', async () => {
  const { stage } = await openStage('/audit-full');
  const { client, layout } = stage;
  await addPlainFolders(client, layout.signalAuditFolders);
  const path = `${layout.signalAuditInbox('claimed')}/s-`;
  const parts = Array(2_000).fill({ op: 'create', path, mode: 'persistent_sequential', data: null });
  for (let count = 0; count < SIGNAL_AUDIT_BACKLOG_MAX; count += parts.length) await client.multi(parts);
  const signal = { name: 'go', id: 'a', sender: { source: 'sdk' } } as const;
  expect(await new SignalStore(client, layout).send(await stage.submit(), signal)).toBe('audit_full');
});

test('a console that stays away becomes a gap, and one that returns does not', async () => {
  const { stage, read } = await openStage('/audit-consoles');
  const { client, layout } = stage;
  const [run, marks] = [createController(stage), new ConsoleMarks(client, layout)];
  for (const id of ['dead', 'away']) {
    await marks.set(id, `${id}-host`);
    await client.delete(`${layout.auditLog.consoles}/${id}/${client.sessionId}`);
  }
  const diedAt = Date.now();
  await run(3_600_000);
  await run(90_000);
  await marks.set('away', 'away-host');
  expect(await read()).toEqual([]);
  await run(60_000);
  expect(await read()).toMatchObject([{ action: 'audit.gap', reason: 'console_lost', about: { host: 'dead-host' } }]);
  expect((await read())[0]?.firstAt).toBeLessThan(diedAt);
  expect(await marks.list()).toMatchObject([{ id: 'away', isConnected: true }]);
});

test('a restore of the coordinators becomes one gap', async () => {
  const { stage, read } = await openStage('/audit-restored');
  const run = createController(stage);
  await stage.client.create(stage.layout.restored, null);
  for (const _ of [1, 2]) await run();
  expect(await read()).toMatchObject([{ action: 'audit.gap', reason: 'coordinators_restored' }]);
});
