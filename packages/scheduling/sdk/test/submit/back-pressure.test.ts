import { expect, jest, test } from '@jest/globals';
import { ClientError, connect as openClient } from '@reeve/client';
import { ChildTasks } from '@reeve/sdk-core/children/child-tasks';
import { FamilySizes } from '@reeve/sdk-core/children/family-sizes';
import { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { TaskWriter } from '@reeve/sdk-core/submit/task-writer';
import { encodeFullQueues, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { Stage } from '../stage.ts';

const FULL = new ClientError({ code: 'quota_exceeded', outcome: 'failed', path: '/reeve/tasks/00/a' }, 'full');

test('a full queue refuses submits, while other queues and children continue', async () => {
  const stage = await Stage.open();
  const reeve = await stage.reeve();
  const parent = await reeve.submit('resize');
  await stage.client.create(stage.layout.fullQueues, encodeFullQueues(new Map([['imports', 10]])));
  const refusal = { code: 'queue_full', facts: { retryAfterMs: 1000 } };
  await eventuallyPasses(() => expect(reeve.submit('resize', 1, { queue: 'imports' })).rejects.toMatchObject(refusal));
  const batch = [{ handler: 'resize' }, { handler: 'resize', queue: 'imports' }];
  await expect((await stage.reeve()).submitAll(batch)).rejects.toMatchObject(refusal);
  await reeve.submit('resize');
  const children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: '' });
  const request = { do: 'submit', task: { handler: 'resize', queue: 'imports' } } as const;
  const answer = await children.answer({ taskId: parent.taskId, run: 0 }, request, new AbortController().signal);
  expect(answer.kind).toBe('done');
  await stage.client.setData(stage.layout.fullQueues, encodeFullQueues(new Map()));
  await reeve.submit('resize', 1, { queue: 'imports' });
});

test('a child waits for room in a full coordinator, until its attempt ends', async () => {
  const stage = await Stage.open();
  const parent = { taskId: (await (await stage.reeve()).submit('resize')).taskId, run: 0 };
  const children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: '' });
  const attempt = new AbortController();
  const submit = () => children.answer(parent, { do: 'submit', task: { handler: 'resize' } }, attempt.signal);
  const multi = jest.spyOn(stage.client, 'multi').mockRejectedValueOnce(FULL).mockRejectedValueOnce(FULL);
  expect(await submit()).toMatchObject({ kind: 'done', value: { how: 'submitted' } });
  expect(new Set(multi.mock.calls.map(([[part]]) => part?.path)).size).toBe(1);
  multi.mockRejectedValue(FULL);
  const waiting = submit();
  attempt.abort();
  expect(await waiting).toMatchObject({ kind: 'failed', facts: { code: 'coordinator_full' } });
});

test('a hard znode quota is reported as refused, also to a child, and a soft one does not hide a full coordinator', async () => {
  const stage = await Stage.open({ quotas: 'enforced' });
  const reeve = await stage.reeve();
  const parent = { taskId: (await reeve.submit('resize')).taskId, run: 0 };
  const limits = '/zookeeper/quota/reeve/zookeeper_limits';
  await stage.client.create('/zookeeper/quota/reeve', null);
  await stage.client.create(limits, Buffer.from('count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1'));
  const facts = { code: 'refused', reason: 'quota_exceeded' };
  await expect(reeve.submit('resize')).rejects.toMatchObject({ facts });
  const children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: '' });
  const submit = () =>
    children.answer(parent, { do: 'submit', task: { handler: 'resize' } }, new AbortController().signal);
  expect(await submit()).toMatchObject({ kind: 'failed', facts });

  await stage.client.setData(limits, Buffer.from('count=1,bytes=-1=;byteHardLimit=-1;countHardLimit=-1'));
  const connection = new ReconnectingClient({
    client: stage.client,
    open: async () => stage.client,
    connect: '',
    timeoutMs: 30_000,
  });
  const refuse = () => connection.run(() => Promise.reject(FULL));
  await expect(refuse()).rejects.toMatchObject({ facts: { code: 'coordinator_full', retryAfterMs: 5000 } });
  // A quota that cannot be read may be a hard one.
  jest
    .spyOn(stage.client, 'multiRead')
    .mockImplementation(async (parts) => parts.map(() => ({ ok: false, code: 'no_auth' })));
  await expect(refuse()).rejects.toMatchObject({ facts });
});

test.each(['payloads', 'results'])(
  'a parent stops waiting for room if the %s of its children fill the coordinator',
  async (what) => {
    // This limit gives a capacity of 256 KiB.
    const stage = await Stage.open({ memoryLimitBytes: 4 * 1024 * 1024 });
    const parent = { taskId: (await (await stage.reeve()).submit('resize')).taskId, run: 0 };
    const children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: '' });
    const submit = (signal: AbortSignal, payload?: unknown) =>
      children.answer(parent, { do: 'submit', task: { handler: 'resize', payload } }, signal);
    const { signal } = new AbortController();
    const large = { text: 'x'.repeat(220_000) };
    const { value } = (await submit(signal, what === 'payloads' ? large : null)) as { value: { taskId: TaskId } };
    await stage.finish([value.taskId], { result: what === 'results' ? large : null });
    await children.answer(parent, { do: 'finished', taskId: value.taskId, how: 'submitted' }, signal);
    expect(await submit(signal)).toMatchObject({ kind: 'done' });

    const throttled = new ReeveError({ code: 'refused', reason: 'throttled_op' }, 'throttled');
    const timeout = new ReeveError({ code: 'deadline_exceeded' }, 'timed out', { cause: throttled });
    const write = jest.spyOn(TaskWriter.prototype, 'write').mockRejectedValueOnce(timeout);
    expect(await submit(new AbortController().signal)).toMatchObject({ kind: 'done' });
    write.mockRejectedValueOnce(timeout);
    expect(await submit(signal)).toMatchObject({ kind: 'failed', facts: { code: 'coordinator_full' } });
    write.mockRestore();
  },
);

test('a parent behind a chroot stops waiting for room too', async () => {
  const stage = await Stage.open({ memoryLimitBytes: 4 * 1024 * 1024 });
  await stage.client.create('/app', null);
  const connect = `127.0.0.1:${stage.port}/app`;
  const client = await openClient({ servers: connect });
  atTestEnd(() => client.close());
  const sizes = new FamilySizes(
    new ReconnectingClient({ client, open: async () => client, connect, timeoutMs: 30_000 }),
    '/reeve',
  );
  const { signal } = new AbortController();
  sizes.add(signal, 'x'.repeat(220_000));
  await expect(sizes.requireFit(signal)).rejects.toMatchObject({ code: 'coordinator_full' });
});

test('a full queue accepts the repeated submit of a task that it holds', async () => {
  const stage = await Stage.open();
  const { taskId } = await (await stage.reeve()).submit('resize', 1);
  await stage.client.create(stage.layout.fullQueues, encodeFullQueues(new Map([['default', 1]])));
  const reeve = await stage.reeve();
  expect((await reeve.submit('resize', 1, { id: taskId })).taskId).toBe(taskId);
  const batch = [{ handler: 'resize', payload: 1, id: taskId }, { handler: 'resize' }];
  await expect(reeve.submitAll(batch)).rejects.toMatchObject({ code: 'queue_full' });
});
