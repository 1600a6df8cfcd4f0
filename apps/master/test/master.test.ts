import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { AccessRules } from '@reeve/access';
import { Client } from '@reeve/client';
import { FleetPaths } from '@reeve/fleets';
import { type MasterOptions, runMaster } from '@reeve/master';
import { JournalStore, PrimaryStore, recordWorkerStop, TaskChangesStore, UniqueStore } from '@reeve/task-store';
import { SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, freePort, startFaultProxy } from '@reeve/testkit';
import { MasterSession } from '../src/election/master-session.ts';
import { completeOptions } from '../src/master-options.ts';
import { newId, RestartableCoordinator, record, Stage } from './stage.ts';

const coordinator = new RestartableCoordinator();
let nth = 0;

beforeAll(async () => {
  await coordinator.start();
  atTestEnd(() => coordinator.stop());
});

function stage(): Promise<Stage> {
  nth += 1;
  return Stage.open(coordinator, `/fleet-${nth}`);
}

function createSession(client: Client, root: string): MasterSession {
  return new MasterSession({
    client,
    access: new AccessRules(),
    settings: completeOptions({ connect: coordinator.address, root }),
    onRole: () => {},
    namespace: 'default',
    equals: () => 'spread',
    runExclusive: (work) => work(),
  });
}

describe('primary', () => {
  test('assigns a task, and reassigns it when its worker is lost', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const first = await fleet.worker('first');
    const taskId = await fleet.submit();
    await first.has(taskId);
    const second = await fleet.worker('second');
    await first.leave();
    await second.has(taskId);
    expect(await second.assignment(taskId)).toEqual({
      attempt: 2,
      left: 'nothing',
      workersLost: 1,
      repeat: 'repeatable',
    });
    await fleet.isGone(fleet.layout.assignmentsOf('first'));
    await second.end(taskId);
    await fleet.stands(taskId, 'succeeded');
    await fleet.isGone(fleet.layout.retry(taskId));
  });

  test('assigns a task that it has preloaded as a standby', async () => {
    const fleet = await stage();
    const first = await fleet.master('first');
    const taskId = await fleet.submit();
    const second = await fleet.master('second');
    await eventually(async () => second.report().preloaded === 1, { what: 'the standby has read the task' });
    await first.stop();
    await (await fleet.worker('w')).has(taskId);
  });

  test('starts no term if it is stopped while it takes over', async () => {
    const { client, layout } = await stage();
    const session = createSession(client, layout.root);
    const { takeOver } = PrimaryStore;
    const spy = jest.spyOn(PrimaryStore, 'takeOver').mockImplementation(async (...args) => {
      await session.stop();
      return takeOver(...args);
    });
    await session.start();
    expect(spy).toHaveBeenCalled();
    spy.mockRestore();
    expect(session.report().term).toBeUndefined();
    await session.leave();
  });

  test('sends the independent reads of a takeover without waiting for a reply', async () => {
    const { client, layout } = await stage();
    const session = createSession(client, layout.root);
    const wanted = [layout.batches, new FleetPaths(layout.root).folder('hosts'), layout.counts, layout.restored];
    const inFlight = new Set<string>();
    let inFlightMax = 0;
    const multiRead = client.multiRead.bind(client);
    jest.spyOn(client, 'multiRead').mockImplementation((parts, options) => {
      const path = parts[0]?.path ?? '';
      if (wanted.includes(path)) inFlight.add(path);
      inFlightMax = Math.max(inFlightMax, inFlight.size);
      return multiRead(parts, options).finally(() => inFlight.delete(path));
    });
    await session.start();
    await eventually(async () => session.report().role === 'primary', { what: 'the term has begun' });
    await session.leave();
    expect(inFlightMax).toBe(wanted.length);
  });

  test('embeds the spec in the assignment', async () => {
    const fleet = await stage();
    const master = await fleet.master('m');
    const worker = await fleet.worker('w');
    const taskId = await fleet.submit();
    await worker.has(taskId);
    const assignment = await fleet.client.getData(fleet.layout.assignment('w', taskId));
    const [read] = await worker.store.read([taskId]);
    expect(read?.spec.kind).toBe('found');
    expect(worker.store.carried(taskId, assignment)).toEqual(read);
    await Promise.all([master.stop(), worker.leave()]);
  });

  test('marks an at-most-once task as lost when its worker is lost', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const worker = await fleet.worker('w', { host: 'h7', labels: { release: '4f2a' } });
    const taskId = await fleet.submit({ repeat: 'once' });
    await worker.has(taskId);
    await worker.announceStart(taskId);
    await worker.leave();
    expect(await fleet.stands(taskId, 'lost')).toMatchObject({
      status: { error: { code: 'worker_lost' }, attempts: 1, host: 'h7', release: '4f2a' },
    });
  });

  test.each([
    ['idle', { attempt: 1, workersLost: 0 }, undefined],
    ['busy', { attempt: 2, workersStopped: 1 }, 'worker_stopped'],
  ] as const)('does not report a worker as lost that was stopped while %s', async (stop, assignment, code) => {
    const fleet = await stage();
    const master = await fleet.master('m');
    const first = await fleet.worker('first');
    const once = { repeat: 'once' } as const;
    const [plain, begun, unbegun] = [await fleet.submit(), await fleet.submit(once), await fleet.submit(once)];
    await first.has(plain, begun, unbegun);
    await first.announceStart(begun);
    await master.stop();
    await recordWorkerStop(fleet.client, { layout: fleet.layout, workerId: 'first', stop });
    await first.leave();
    await fleet.master('successor');
    const second = await fleet.worker('second');
    await second.has(plain, unbegun);
    expect(await second.assignment(plain)).toMatchObject(assignment);
    expect((await fleet.store.describe(plain))?.retry?.lastError?.code).toBe(code);
    expect(await fleet.stands(begun, 'lost')).toMatchObject({ status: { error: { code: 'worker_stopped' } } });
  });

  test('reassigns an at-most-once task that had not started', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const first = await fleet.worker('first', { slots: 2 });
    const [begun, unbegun] = [await fleet.submit({ repeat: 'once' }), await fleet.submit({ repeat: 'once' })];
    await first.has(begun, unbegun);
    expect(await first.announceStart(begun)).toBe('announced');
    const second = await fleet.worker('second');
    await first.leave();
    await second.has(unbegun);
    expect(await second.assignment(unbegun)).toEqual({
      attempt: 1,
      workersLost: 0,
      repeat: 'once',
      started: 'not_yet',
    });
    await fleet.stands(begun, 'lost');
  });

  test('withholds the start of a cancelled task', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const worker = await fleet.worker('w');
    const taskId = await fleet.submit({ repeat: 'once' });
    await worker.has(taskId);
    await fleet.changes.cancel([taskId]);
    await eventually(async () => (await worker.assignment(taskId))?.cancel === 'requested', { what: 'the wish' });
    expect(await worker.announceStart(taskId)).toBe('withheld');
    await worker.end(taskId, { outcome: 'cancelled' });
    expect(await worker.announceStart(taskId)).toBe('withheld');
  });

  const HOUR_MS = 3_600_000;

  test.each([
    ['its own clock is an hour behind', { own: -HOUR_MS, submitter: 0 }],
    ['its own clock is an hour ahead', { own: HOUR_MS, submitter: 0 }],
    ["the submitter's clock is an hour behind", { own: 0, submitter: -HOUR_MS }],
    ["the submitter's clock is an hour ahead", { own: 0, submitter: HOUR_MS }],
  ])('honours a delay when %s', async (_what, off) => {
    const fleet = await stage();
    await fleet.master('m', { clock: { now: () => Date.now() + off.own } });
    const worker = await fleet.worker('w');
    const submittedAt = Date.now() + off.submitter;
    const taskId = await fleet.submit({ submittedAt, notBefore: submittedAt + 300 });
    await worker.has(taskId);
    expect(Date.now() + off.submitter).toBeGreaterThanOrEqual(submittedAt + 300);
  });

  test('starts a retry when it is due, and reassigns a requeued task', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const worker = await fleet.worker('w');
    const taskId = await fleet.submit();
    await worker.has(taskId);
    const notBefore = Date.now() + 300;
    await worker.store.finish([{ kind: 'retry', taskId, record: { attempts: 1, workersLost: 0, notBefore } }]);
    await eventually(async () => (await worker.assignment(taskId))?.attempt === 2, { what: 'the second attempt' });
    expect(Date.now()).toBeGreaterThanOrEqual(notBefore);
    await worker.store.handBack([taskId]);
    await worker.has(taskId);
  });

  test('starts a delayed task on time without any event', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const worker = await fleet.worker('w');
    const notBefore = Date.now() + 300;
    const taskId = await fleet.submit({ notBefore });
    await worker.has(taskId);
    expect(Date.now()).toBeGreaterThanOrEqual(notBefore);
  });

  test('assigns nothing to a draining worker', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const leaving = await fleet.worker('leaving');
    const taskId = await fleet.submit();
    await leaving.has(taskId);
    await leaving.store.update({ ...record, phase: 'draining' });
    const staying = await fleet.worker('staying', { slots: 1 });
    await fleet.submit();
    await fleet.submit();
    await eventually(async () => (await staying.store.assigned()).length === 1, { what: 'the other works' });
    await leaving.has(taskId);
    await staying.end((await staying.store.assigned())[0] as TaskId);
    await eventually(async () => (await staying.store.assigned()).length === 1, { what: 'the other works on' });
    await leaving.has(taskId);
  });

  test('cancels a waiting task, and relays the request for a running one', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const worker = await fleet.worker('w');
    const running = await fleet.submit();
    const waiting = await fleet.submit({ queue: 'nobody' });
    await worker.has(running);
    await fleet.changes.cancel([running, waiting]);
    expect(await fleet.stands(waiting, 'cancelled')).toMatchObject({ status: { attempts: 0 } });
    await eventually(async () => (await worker.assignment(running))?.cancel, {
      what: 'the assignment carries the cancellation',
    });
    await worker.end(running, { outcome: 'cancelled' });
    await fleet.stands(running, 'cancelled');
    await fleet.isGone(fleet.layout.cancel(running));
  });

  test('fails an unreadable task, and skips one from a later release', async () => {
    const fleet = await stage();
    await fleet.master('m');
    const later = newId();
    const bad = newId();
    await fleet.client.create(fleet.layout.task(later), Buffer.from('{"v":5}'));
    await fleet.client.create(fleet.layout.task(bad), Buffer.from('nonsense'));
    const status = async (taskId: TaskId) => (await fleet.store.readStatuses([taskId]))[0];
    await eventually(async () => (await status(bad))?.kind === 'found', { what: 'the unreadable task fails' });
    expect(await status(bad)).toMatchObject({ value: { outcome: 'failed', error: { code: 'spec_invalid' } } });
    expect(await status(later)).toEqual({ kind: 'missing' });
  });

  test.each<[string, Partial<MasterOptions>]>([
    ['the count limit', { retainFinishedMax: 2 }],
    ['the size limit', { retainFinishedBytes: 25_000 }],
  ])('deletes the oldest finished tasks beyond %s, but no failed ones', async (_, options) => {
    const fleet = await stage();
    await fleet.master('m', options);
    const worker = await fleet.worker('w');
    const ids: TaskId[] = [];
    for (const outcome of ['failed', ...Array<'succeeded'>(5).fill('succeeded')] as const) {
      const taskId = await fleet.submit();
      await worker.has(taskId);
      await worker.end(taskId, { outcome, result: 'x'.repeat(10_000) });
      ids.push(taskId);
    }
    const kinds = async () => (await fleet.store.readStatuses(ids)).map(({ kind }) => kind).join();
    await eventually(async () => (await kinds()) === 'found,missing,missing,missing,found,found', {
      what: 'three are gone',
    });
    expect(await fleet.store.describe(ids[1] as TaskId)).toBeUndefined();
  });

  test('keeps the children of an unfinished task, however they finished', async () => {
    const fleet = await stage();
    await fleet.master('m', { retainFinishedMax: 1 });
    const worker = await fleet.worker('w');
    const parent = await fleet.submit();
    const [ended, old] = [await fleet.submit({ parent }), await fleet.submit({ parent })];
    await worker.has(parent, ended, old);
    await worker.end(ended, { parent });
    // Like a worker of an earlier release, which does not record the parent.
    await worker.end(old);
    const cancelled = await fleet.submit({ parent, queue: 'nobody' });
    await fleet.changes.cancel([cancelled]);
    const leaving = await fleet.worker('leaving', { queues: ['leaving'] });
    const lost = await Promise.all([1, 2].map(() => fleet.submit({ parent, queue: 'leaving', repeat: 'once' })));
    await leaving.has(...lost);
    for (const taskId of lost) await leaving.announceStart(taskId);
    await leaving.leave();
    for (const taskId of lost) await fleet.stands(taskId, 'lost');
    await fleet.stands(cancelled, 'cancelled');

    const children = [ended, old, cancelled, ...lost];
    const left = async (taskIds: readonly TaskId[]) =>
      (await fleet.store.readStatuses(taskIds)).filter(({ kind }) => kind === 'found').length;
    const others = await Promise.all([1, 2, 3].map(() => fleet.submit()));
    await worker.has(parent, ...others);
    for (const taskId of others) await worker.end(taskId);
    await eventually(async () => (await left(others)) === 1, { what: 'others that finished later are gone' });
    expect(await left(children)).toBe(5);

    await worker.end(parent);
    await eventually(async () => (await left(children)) === 1, { what: 'only the lost task is retained' });
  });
});

test('never assigns a replaced task, and never replaces an assigned one', async () => {
  const fleet = await stage();
  await fleet.master('m');
  const { client, layout } = fleet;
  const submitUnique = async () => {
    const unique = { key: 'k', hash: 'f'.repeat(40), ifTaken: 'replace' } as const;
    const work = { kind: 'handler', handler: 'echo', payload: null } as const;
    const task = { taskId: newId(), spec: { work, ...SPEC_DEFAULTS, submittedAt: Date.now(), unique } };
    const [outcome] = await new UniqueStore(client, layout).submit([task]);
    return { taskId: task.taskId, outcome };
  };
  const [first, second] = [await submitUnique(), await submitUnique()];
  const worker = await fleet.worker('w');
  await worker.has(second.taskId);
  expect(await fleet.stands(first.taskId, 'cancelled')).toMatchObject({ status: { error: { code: 'replaced' } } });
  expect((await submitUnique()).outcome).toEqual({ kind: 'taken', by: second.taskId });
});

/** Returns the path of the first candidate. */
async function leaderPath({ client, layout }: Stage): Promise<string> {
  const [first] = [...(await client.getChildren(layout.masters))].toSorted();
  return `${layout.masters}/${first}`;
}

describe('failover', () => {
  test('a standby takes over immediately when the primary stops', async () => {
    const fleet = await stage();
    const first = await fleet.master('first');
    const second = await fleet.master('second');
    await eventually(() => first.role === 'primary', { what: 'the first leads' });
    expect(second.role).toBe('backup');
    const taskId = await fleet.submit();
    await first.stop();
    expect(first.role).toBe('away');
    await eventually(() => second.role === 'primary', { what: 'the second leads' });
    const worker = await fleet.worker('w');
    await worker.has(taskId);
  });

  test('masters survive a coordinator restart and catch up', async () => {
    const fleet = await stage();
    const master = await fleet.master('m');
    const worker = await fleet.worker('w');
    const roles: string[] = [];
    master.onRole((role) => roles.push(role));
    const before = await fleet.submit();
    await worker.has(before);
    await coordinator.stop();
    await eventually(() => master.role === 'away', { what: 'the master is disconnected' });
    await coordinator.start();
    await worker.end(before);
    const after = await fleet.submit();
    await worker.has(after);
    expect(roles).toEqual(['away', 'primary']);
    expect((await fleet.client.exists(fleet.layout.primary))?.version).toBe(2);
  });

  test('masters notice a task that was moved while they were disconnected', async () => {
    const fleet = await stage();
    const proxy = await startFaultProxy(Number(coordinator.address.split(':')[1]));
    const master = await fleet.master('m', { connect: proxy.address });
    await eventually(() => master.role === 'primary', { what: 'the master is primary' });
    const taskId = await fleet.submit();
    await eventually(() => master.report().term?.queues[0]?.ready === 1, { what: 'the task is ready' });
    await proxy.refuse();
    await eventually(() => master.role === 'away', { what: 'the master is disconnected' });
    await new TaskChangesStore(fleet.client, fleet.layout).move([taskId], 'other');
    await proxy.accept();
    const worker = await fleet.worker('w', { queues: ['other'] });
    await worker.has(taskId);
  });

  test.each(['primary', 'standby'])(
    'after a reconnect, a %s reads only the task that was started meanwhile',
    async (role) => {
      const fleet = await stage();
      const first = role === 'standby' ? await fleet.master('first') : undefined;
      const proxy = await startFaultProxy(Number(coordinator.address.split(':')[1]));
      const master = await fleet.master('m', { connect: proxy.address });
      const delayed = { notBefore: Date.now() + 3_600_000 };
      const [started, ...others] = [
        await fleet.submit(delayed),
        await fleet.submit(delayed),
        await fleet.submit(delayed),
      ];
      const countRead = ({ term, preloaded } = master.report()) => term?.queues[0]?.delayed ?? preloaded;
      await eventually(() => countRead() === 3, { what: 'the tasks are read' });
      const worker = await fleet.worker('w');
      await proxy.refuse();
      await eventually(() => master.role === 'away', { what: 'the master is disconnected' });
      await first?.stop();
      await fleet.changes.start([started]);
      const multiRead = jest.spyOn(Client.prototype, 'multiRead');
      await proxy.accept();
      await worker.has(started);
      await eventually(() => countRead() === 2, { what: 'the other tasks are delayed' });
      const paths = multiRead.mock.calls.flatMap(([parts]) => parts.map(({ path }) => path));
      multiRead.mockRestore();
      expect(others.filter((taskId) => paths.includes(fleet.layout.task(taskId)))).toEqual([]);
    },
  );

  test('a listing of changes names the children that were created, written or given a child since a zxid', async () => {
    const { client } = await stage();
    for (const path of ['', '/same', '/written', '/parent']) await client.create(`/changes${path}`, null);
    const { mzxid } = await client.setData('/changes/written', null);
    for (const path of ['/changes/parent/child', '/changes/created']) await client.create(path, null);
    const list = (changedSince: number) =>
      client.multiRead([{ op: 'getChildren', path: '/changes' }], { changedSince });
    expect(await list(mzxid)).toEqual([{ ok: true, children: ['written', 'parent', 'created'] }]);
    expect(await list(mzxid + 1)).toEqual([{ ok: true, children: ['parent', 'created'] }]);
    expect(await list(mzxid + 2 ** 31)).toEqual([{ ok: true, children: [] }]);
  });

  test('a master rejoins the election when its candidate is deleted', async () => {
    const fleet = await stage();
    const master = await fleet.master('m');
    await eventually(() => master.role === 'primary', { what: 'the master is primary' });
    await fleet.client.delete(await leaderPath(fleet));
    await eventually(async () => (await fleet.client.exists(fleet.layout.primary))?.version === 2, {
      what: 'a second term',
    });
    expect(master.role).toBe('primary');
  });

  test('stop() finishes while the coordinator is stopping or gone', async () => {
    const fleet = await stage();
    const masters = [await fleet.master('first'), await fleet.master('second')];
    await Promise.all([coordinator.stop(), masters[0]?.stop()]);
    await eventually(() => masters[1]?.role === 'away', { what: 'the second is out of touch' });
    await masters[1]?.stop();
    await coordinator.start();
    expect(masters.map(({ role }) => role)).toEqual(['away', 'away']);
  });

  test('runMaster() reports why it cannot start', async () => {
    const connect = `127.0.0.1:${await freePort()}`;
    await expect(runMaster({ connect, sessionTimeoutMs: 300 })).rejects.toMatchObject({ code: 'unreachable' });
    await expect(runMaster({ connect, lookahead: 0 })).rejects.toMatchObject({
      code: 'invalid_option',
      facts: { option: 'lookahead', value: 0 },
    });
  });
});

test("a task's journal counts towards the size limit of retention", async () => {
  const fleet = await stage();
  await fleet.master('m', { retainFinishedBytes: 25_000 });
  const worker = await fleet.worker('w');
  const finishWithStep = async () => {
    const taskId = await fleet.submit({ submittedAt: 1 });
    await worker.has(taskId);
    const owner = { taskId, workerId: 'w', submittedAt: 1, run: 0, batch: () => undefined, isActive: () => true };
    const journal = new JournalStore(fleet.client, fleet.layout, owner);
    await journal.open();
    await journal.record({ name: 'big', kind: 'step', state: 'succeeded', startedAt: 0, value: 'x'.repeat(20_000) });
    await worker.end(taskId);
    return taskId;
  };
  const [older, newer] = [await finishWithStep(), await finishWithStep()];
  await fleet.isGone(fleet.layout.task(older));
  await fleet.isGone(fleet.layout.stepsOf(older));
  expect(await fleet.store.describe(newer)).toMatchObject({ state: 'succeeded' });
});
