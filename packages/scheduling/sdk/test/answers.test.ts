import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { codeOf } from '@reeve/base';
import { JournalStore, readBlobReferences, readOpenWaits } from '@reeve/task-store';
import { type JournalEntry, toClosed } from '@reeve/tasks';
import { withSender } from '../src/following.ts';
import type { Reeve, ShareableTaskHandle } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  await stage.addWorker('w');
});

const WAIT: JournalEntry = { name: 'draft', kind: 'signal', state: 'pending', signals: ['yes', 'no'], startedAt: 0 };

async function openJournal({ taskId }: ShareableTaskHandle, run = 0): Promise<JournalStore> {
  const { spec, assignment } = await reeve.task(taskId).describe();
  if (assignment === undefined) await stage.assign('w', taskId);
  const owner = { taskId, workerId: 'w', submittedAt: spec.submittedAt, run };
  const store = new JournalStore(stage.client, stage.layout, {
    ...owner,
    batch: () => undefined,
    isActive: () => true,
  });
  await store.open();
  return store;
}

async function beginWait(entry = WAIT, handler = 'flow') {
  const task = await reeve.submit(handler);
  const store = await openJournal(task);
  await store.record(entry);
  const answer = (name = 'yes') => task.sendSignal(name, 1, { wait: 'draft' }).then(() => 'sent', codeOf);
  return { task, store, answer };
}

describe('sendSignal() to the root of nested workflows', () => {
  const inner = { handler: 'workflow:inner', payload: { workflow: { steps: { approve: { signal: 'approve' } } } } };
  const submit = () => reeve.workflows.submit('outer', { steps: { review: { task: inner } } });

  test('keeps the blobs of a root without a record, to which a nested journal may refer', async () => {
    const run = await submit();
    await run.sendSignal('approve');
    expect((await readBlobReferences(stage.client, stage.layout, [run.taskId])).get(run.taskId)).toBe('unreadable');
  });
});

test('readOpenWaits() leaves out a wait whose answer the worker consumes between its reads', async () => {
  const { task, store, answer } = await beginWait();
  await answer();
  const [{ client, layout }, { taskId }] = [stage, task];
  const multiRead = client.multiRead.bind(client);
  const spy = jest.spyOn(client, 'multiRead').mockImplementation(async (parts, options) => {
    if (parts[0]?.path === layout.cancel(taskId)) {
      spy.mockRestore();
      await store.receive(WAIT, 1);
    }
    return multiRead(parts, options);
  });
  expect(await readOpenWaits(client, { layout, taskId })).toEqual([]);
  expect((await task.steps()).signals).toEqual([]);
});

test('describe() and events() list an open wait, although their clock is past its timeout', async () => {
  const timeoutAt = Date.now() + 3_600_000;
  const { task } = await beginWait({ ...WAIT, wakeAt: timeoutAt });
  const clock = jest.spyOn(Date, 'now').mockReturnValue(timeoutAt + 1);
  try {
    const waits = [{ name: 'draft', timeoutAt }];
    expect(await task.describe()).toMatchObject({ waits });
    for await (const event of task.events({ waits: true })) {
      expect(event).toMatchObject({ type: 'waits', waits });
      break;
    }
  } finally {
    clock.mockRestore();
  }
});

describe('sendSignal() with wait', () => {
  test('accepts one of several concurrent answers, which only that wait receives', async () => {
    const { task, store, answer } = await beginWait();
    expect((await task.describe()).waits).toEqual([{ name: 'draft', signals: ['yes', 'no'], startedAt: 0 }]);
    expect((await Promise.all(['yes', 'no', 'yes'].map(answer))).toSorted()).toEqual([
      'sent',
      'wait_closed',
      'wait_closed',
    ]);
    expect((await task.describe()).waits).toBeUndefined();
    expect((await task.steps()).signals).toMatchObject([{ wait: 'draft', payload: 1 }]);
    expect(await store.receive({ ...WAIT, name: 'other' }, 1)).toBeUndefined();
    expect(await store.receive(WAIT, 1)).toMatchObject({ signal: { payload: 1 } });
    expect([await answer(), (await task.steps()).signals]).toEqual(['wait_closed', []]);
  });

  test('reports a repeated id as a duplicate, also after the task has finished', async () => {
    const { task, store } = await beginWait();
    const send = () => task.sendSignal('yes', null, { wait: 'draft', id: 'click' });
    await send();
    await store.receive(WAIT, 1);
    await stage.finish([task.taskId]);
    expect(await send()).toEqual({ duplicate: true });
  });

  test('rejects after a timeout that no worker has recorded, and after a cancellation', async () => {
    const late = await beginWait({ ...WAIT, wakeAt: Date.now() - 1 });
    expect([await late.answer(), (await late.task.describe()).waits]).toEqual(['wait_closed', undefined]);
    const { task, answer } = await beginWait();
    await task.cancel();
    expect(await answer()).toBe('wait_closed');
  });

  test.each([
    ['times out, and the task has had no signal', false, undefined],
    ['times out', true, undefined],
    ['is closed', true, toClosed(WAIT)],
  ])(
    'delivers an answer that arrives just before the write with which the wait %s',
    async (_, hasFolder, otherwise) => {
      const wakeAt = Date.now() + 3_600_000;
      const { task, store, answer } = await beginWait({ ...WAIT, wakeAt });
      if (hasFolder) await task.sendSignal('other');
      const multi = stage.client.multi.bind(stage.client);
      const spy = jest.spyOn(stage.client, 'multi').mockImplementationOnce(async (...args) => {
        expect(await answer()).toBe('sent');
        return multi(...args);
      });
      expect(await store.receive({ ...WAIT, wakeAt }, wakeAt, { otherwise })).toMatchObject({ signal: { payload: 1 } });
      spy.mockRestore();
    },
  );

  test('gives a retry neither the open wait nor the answer of the last run', async () => {
    const { task, answer } = await beginWait();
    await answer();
    await stage.finish([task.taskId], { outcome: 'failed' });
    await task.retry();
    expect(await answer()).toBe('wait_closed');
    const store = await openJournal(task, 1);
    expect([await store.receive(WAIT, 1), await answer()]).toEqual([undefined, 'wait_closed']);
    await store.record(WAIT);
    expect(await answer()).toBe('sent');
  });

  test('refuses a signal that the wait does not accept', async () => {
    expect(await (await beginWait()).answer('maybe')).toBe('invalid_argument');
  });
});

describe('sendSignal() with neither wait nor id', () => {
  const send = (task: ShareableTaskHandle, name = 'yes', options = {}) =>
    task.sendSignal(name, 1, options).then(() => 'sent', codeOf);

  test('accepts one of several concurrent decisions', async () => {
    const { task } = await beginWait();
    const results = await Promise.all(['yes', 'no', 'yes'].map((name) => send(task, name)));
    expect(results.toSorted()).toEqual(['sent', 'wait_closed', 'wait_closed']);
  });

  test('refuses a second click even if the next request is open, which a wait or an id can answer', async () => {
    const { task, store } = await beginWait();
    await send(task);
    await store.receive(WAIT, 1);
    await store.record({ ...WAIT, name: 'next' });
    expect([await send(task), (await task.steps()).signals]).toEqual(['wait_closed', []]);
    expect([await send(task, 'yes', { wait: 'next' }), await send(task, 'yes', { id: '2' })]).toEqual(['sent', 'sent']);
  });

  test('keeps a signal before the first request, and refuses one between two', async () => {
    const { task, store, answer } = await beginWait();
    await answer();
    expect(await send(task, 'no')).toBe('wait_closed');
    await store.receive(WAIT, 1);
    expect([await send(task, 'no'), await send(task, 'paid')]).toEqual(['wait_closed', 'sent']);
  });

  test('tells the repetition of an HTTP request from a second click', async () => {
    const task = await reeve.submit('flow');
    const post = (requestId: string) => task.sendSignal('yes', 1, withSender({}, { source: 'cli' }, requestId));
    expect([await post('a'), await post('a'), await post('b').catch(codeOf)]).toEqual([
      { duplicate: false },
      { duplicate: true },
      'wait_closed',
    ]);
  });
});

test('a wait whose request a retry has discarded takes only its own item, or a signal with an id', async () => {
  const { task, answer } = await beginWait({ ...WAIT, generation: 1, startedAt: 5 });
  const send = (options: object) => task.sendSignal('yes', 1, options).then(() => 'sent', codeOf);
  const refused = [await answer(), await send({}), await send({ wait: { name: 'draft', startedAt: 0 } })];
  expect(refused).toEqual(['wait_closed', 'wait_closed', 'wait_closed']);
  const wait = (await task.describe()).waits?.[0];
  expect([await send({ wait }), await send({ id: 'event' })]).toEqual(['sent', 'sent']);
});
