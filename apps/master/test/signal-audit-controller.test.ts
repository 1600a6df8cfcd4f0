import { beforeAll, expect, test } from '@jest/globals';
import { addPlainFolders, initialise, SignalAuditStore, SignalStore } from '@reeve/task-store';
import {
  encodeSignalAuditRequest,
  SIGNAL_AUDIT_BACKLOG_MAX,
  SIGNAL_AUDIT_ENTRIES_MAX,
  SIGNAL_AUDIT_INBOXES,
  type SignalAuditInbox,
} from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { newId, RestartableCoordinator, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

async function openStage(root: string) {
  const stage = await Stage.open(coordinator, root);
  await initialise(stage.client, stage.layout);
  const audit = new SignalAuditStore(stage.client, stage.layout);
  const isEmpty = async () => (await audit.listInboxes()).flat().length === 0;
  return { stage, audit, untilMoved: () => eventually(isEmpty, { what: 'the primary empties the inboxes' }) };
}

test('a signal has one audit entry before and after the primary moves it, and a duplicate has none', async () => {
  const { stage, audit, untilMoved } = await openStage('/audit-once');
  const taskId = await stage.submit();
  const signals = new SignalStore(stage.client, stage.layout);
  const send = (id: string) =>
    signals.send(taskId, { name: 'go', id, payload: 'secret', sender: { source: 'sdk', by: id } });
  expect([await send('ada'), await send('ada')]).toEqual(['sent', 'duplicate']);
  const first = { source: 'sdk', by: 'ada', taskId, name: 'go', at: expect.any(Number), isVerified: false };
  expect(await audit.read()).toEqual([first]);

  const master = await stage.master('m1');
  await untilMoved();
  await send('bob');
  await master.stop();
  await stage.master('m2');
  await untilMoved();
  expect(await audit.read()).toEqual([{ ...first, by: 'bob' }, first]);
});

test('a flood of signals evicts only entries of its own source, and cannot pass for verified', async () => {
  const { stage, audit, untilMoved } = await openStage('/audit-flood');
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

  const entries = await audit.read();
  const newest = Array.from({ length: SIGNAL_AUDIT_ENTRIES_MAX }, (_, at) => String(699 - at));
  expect(entries.map(({ by }) => by).toSorted()).toEqual([...newest, 'claimed', 'verified'].toSorted());
  expect(entries.filter(({ isVerified }) => isVerified)).toMatchObject([{ by: 'verified' }]);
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
  expect(await new SignalAuditStore(client, layout).read()).toEqual([]);
});
