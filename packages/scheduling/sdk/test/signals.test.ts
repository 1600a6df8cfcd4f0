import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { addBucket, JournalStore, TaskChangesStore } from '@reeve/task-store';
import { encodeRecord, type JournalEntry, SIGNALS_PENDING_MAX, type WakeConditions } from '@reeve/tasks';
import { RUN_END_ENTRY } from '@reeve/tasks/journal';
import type { Reeve, ShareableTaskHandle } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  await stage.addPrimary('m');
  await stage.addWorker('w');
});

const WAIT: JournalEntry = { name: 'wait', kind: 'signal', state: 'pending', signals: ['yes', 'no'], startedAt: 0 };
const step = (name: string, state: JournalEntry['state']): JournalEntry => ({
  name,
  kind: 'step',
  state,
  startedAt: 0,
});

/** Opens a task's journal as its worker would. */
async function openJournal(task: ShareableTaskHandle, run = 0) {
  const { taskId, spec, assignment } = await task.describe();
  if (assignment === undefined) await stage.assign('w', taskId);
  const owner = { taskId, workerId: 'w', submittedAt: spec.submittedAt, run };
  const store = new JournalStore(stage.client, stage.layout, {
    ...owner,
    batch: () => undefined,
    isActive: () => true,
  });
  return { store, opened: await store.open() };
}

const unassign = ({ taskId }: ShareableTaskHandle) => stage.client.delete(stage.layout.assignment('w', taskId));

describe('sendSignal()', () => {
  test('delivers signals in the order of sending, each once', async () => {
    const task = await reeve.submit('flow');
    await task.sendSignal('other');
    await task.sendSignal('no', { n: 1 }, { by: 'ada' });
    await task.sendSignal('yes');
    const { store } = await openJournal(task);
    const receive = (name: string) => store.receive({ ...WAIT, name }, 1);
    expect(await receive('a')).toMatchObject({
      state: 'succeeded',
      signal: { name: 'no', payload: { n: 1 }, by: 'ada' },
    });
    expect(await receive('b')).toMatchObject({ signal: { name: 'yes' } });
    expect(await receive('c')).toBeUndefined();
    expect(await task.steps()).toMatchObject({ entries: [{ name: 'a' }, { name: 'b' }], signals: [{ name: 'other' }] });
  });

  test('drops a repeated id, also after the signal was consumed and the task has finished', async () => {
    const task = await reeve.submit('flow');
    const send = () => task.sendSignal('yes', null, { id: 'click/17' });
    expect((await Promise.all([send(), send()])).filter(({ duplicate }) => duplicate)).toHaveLength(1);
    await (await openJournal(task)).store.receive(WAIT, 1);
    await stage.finish([task.taskId]);
    expect(await send()).toEqual({ duplicate: true });
    await expect(task.sendSignal('yes')).rejects.toMatchObject({ code: 'task_finished' });
  });

  test('keeps the limit on pending signals among concurrent senders', async () => {
    const task = await reeve.submit('flow');
    for (let sent = 0; sent < SIGNALS_PENDING_MAX - 3; sent += 1)
      await task.sendSignal('yes', null, { id: `a${sent}` });
    const results = await Promise.all(
      Array.from({ length: 5 }, (_, at) => task.sendSignal('yes', null, { id: `b${at}` }).then(() => 'sent', codeOf)),
    );
    expect(results.toSorted()).toEqual(['sent', 'sent', 'sent', 'signals_full', 'signals_full']);
  });

  test.each<[string, Parameters<ShareableTaskHandle['sendSignal']>]>([
    ['an empty name', ['']],
    ['a slash in the name', ['a/b']],
    ['a function', ['yes', () => 1]],
    ['a symbol', ['yes', Symbol()]],
    ['a large payload', ['yes', 'é'.repeat(33_000)]],
    ['an empty id', ['yes', null, { id: '' }]],
  ])('rejects %s', async (_, args) => {
    const task = await reeve.submit('flow');
    await expect(task.sendSignal(...args)).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

describe('a journal', () => {
  test('lets a signal win over the timeout only if it was sent in time', async () => {
    const task = await reeve.submit('flow');
    await task.sendSignal('yes');
    const sentAt = (await task.steps()).signals[0]?.sentAt as number;
    const { store } = await openJournal(task);
    const late = await store.receive({ ...WAIT, name: 'late', wakeAt: sentAt }, sentAt - 1);
    expect(late).toEqual({ ...WAIT, name: 'late', wakeAt: sentAt, state: 'succeeded', finishedAt: sentAt - 1 });
    expect(await store.receive({ ...WAIT, wakeAt: sentAt + 1 }, sentAt + 9_000)).toMatchObject({
      signal: { name: 'yes' },
    });
  });

  test('takes no write from a worker that has lost the task', async () => {
    const task = await reeve.submit('flow');
    await task.sendSignal('yes');
    const { store } = await openJournal(task);
    await unassign(task);
    expect([await store.record(step('a', 'succeeded')), await store.receive(WAIT, 1)]).toEqual(['taken', 'taken']);
    expect(await task.steps()).toMatchObject({ entries: [], signals: [{ name: 'yes' }] });
  });

  test('keeps its run and successful steps after a retry, and nothing after a fresh one', async () => {
    const task = await reeve.submit('flow');
    const { store } = await openJournal(task);
    await store.record(step('a', 'succeeded'));
    await store.record(step('b', 'failed'));
    await task.sendSignal('yes');
    await stage.finish([task.taskId], { outcome: 'failed' });
    await task.retry();
    expect((await openJournal(task, 1)).opened).toMatchObject({
      record: { firstRun: 0 },
      entries: [{ name: 'a' }, { name: 'b', state: 'pending' }, { name: RUN_END_ENTRY }],
    });
    await stage.finish([task.taskId], { outcome: 'failed' });
    await task.retry({ fresh: true });
    expect(await task.steps()).toEqual({ entries: [], signals: [] });
    expect((await openJournal(task, 2)).opened).toMatchObject({ record: { firstRun: 2 } });
  });

  test('is deleted with its task', async () => {
    const task = await reeve.submit('flow');
    await (await openJournal(task)).store.record(step('a', 'succeeded'));
    await task.sendSignal('yes');
    await stage.finish([task.taskId]);
    await new TaskChangesStore(stage.client, stage.layout).remove([task.taskId]);
    const folders = [stage.layout.stepsOf(task.taskId), stage.layout.signalsOf(task.taskId)];
    expect(await Promise.all(folders.map((path) => stage.client.exists(path)))).toEqual([undefined, undefined]);
  });

  test('is not inherited by a new task with the id of one that an earlier release has deleted', async () => {
    const old = await reeve.submit('flow');
    await (await openJournal(old)).store.record(step('a', 'succeeded'));
    await old.sendSignal('yes', 'old', { id: '1' });
    await stage.client.delete(stage.layout.task(old.taskId));
    const task = await reeve.submit('flow', null, { id: old.taskId });
    expect(await task.steps()).toEqual({ entries: [], signals: [] });
    await task.sendSignal('yes', 'new', { id: '1' });
    const { store, opened } = await openJournal(task);
    expect(opened).toMatchObject({ entries: [] });
    expect(await store.receive(WAIT, 1)).toMatchObject({ signal: { payload: 'new' } });
  });
});

describe('a suspended task', () => {
  async function suspend(suspended: WakeConditions): Promise<ShareableTaskHandle> {
    const task = await reeve.submit('flow');
    const record = { attempts: 1, workersLost: 1, notBefore: Date.now() + 3_600_000, suspended };
    await stage.client.create(stage.layout.retry(task.taskId), encodeRecord('retry', record));
    return task;
  }
  const reasonOf = async (task: ShareableTaskHandle) => (await task.describe()).reason?.code;

  test('reports what it waits for, until that has arrived', async () => {
    const sleeper = await suspend({ until: Date.now() + 3_600_000 });
    const tasks = [await suspend({ signals: ['yes'] }), await suspend({ allOf: [sleeper.taskId] })];
    expect(await Promise.all([sleeper, ...tasks].map(reasonOf))).toEqual([
      'sleeping',
      'awaiting_signal',
      'awaiting_children',
    ]);
    const listAwaited = async () => (await reeve.status()).reasons.filter(({ code }) => code.startsWith('awaiting_'));
    expect(await listAwaited()).toHaveLength(2);
    await tasks[0]?.sendSignal('yes');
    await stage.finish([sleeper.taskId]);
    expect(await Promise.all(tasks.map(reasonOf))).toEqual(['handler_not_loaded', 'handler_not_loaded']);
    expect(await listAwaited()).toEqual([]);
  });

  test('cannot be started early', async () => {
    await expect((await suspend({})).start()).rejects.toMatchObject({ code: 'invalid_argument' });
  });

  test('keeps the reason of its cancellation when a second request adds force', async () => {
    const task = await suspend({});
    await task.cancel({ reason: 'first' });
    await task.cancel({ reason: 'second', force: true });
    const { data } = await stage.client.getData(stage.layout.cancel(task.taskId));
    expect(JSON.parse(String(data))).toEqual({ v: 1, reason: 'first', force: true });
  });
});

test('JournalStore.open() of a first attempt creates the journal without a read, or finds an existing one', async () => {
  const { taskId, spec } = await (await reeve.submit('flow')).describe();
  await stage.assign('w', taskId);
  await addBucket(stage.client, stage.layout.steps, taskId);
  const owner = { taskId, workerId: 'w', submittedAt: spec.submittedAt, run: 0, isFirst: true };
  const createStore = () =>
    new JournalStore(stage.client, stage.layout, { ...owner, batch: () => undefined, isActive: () => true });
  const [first, second] = [createStore(), createStore()];
  const read = jest.spyOn(stage.client, 'multiRead');
  expect(await first.open()).toMatchObject({ entries: [] });
  expect(read).not.toHaveBeenCalled();
  read.mockRestore();
  await first.record(step('charge', 'succeeded'));
  expect(await second.open()).toMatchObject({ entries: [{ name: 'charge' }] });
  expect([first.isCreator, second.isCreator]).toEqual([true, false]);
});
