import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Client, connect } from '@reeve/client';
import { ClusterState, type TaskView } from '@reeve/scheduler';
import {
  initialise,
  PrimaryStore,
  sweepKeys,
  TaskChangesStore,
  TaskStore,
  type TaskStoreError,
  UniqueStore,
  WorkerStore,
} from '@reeve/task-store';
import {
  type Completion,
  completeAttempt,
  completeLostAttempt,
  Layout,
  newTaskId,
  RECORD_BYTES_MAX,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  type UniqueKey,
} from '@reeve/tasks';
import { atTestEnd, type Engine, engineKinds, eventually } from '@reeve/testkit';
import { LASTING_MS } from '../client/session-times.ts';

const succeeded: TaskStatus = { outcome: 'succeeded', result: 7, attempts: 1, finishedAt: 5 };
const ONCE = { attempt: 1, workersLost: 0, repeat: 'once' } as const;
const REPEATABLE = { attempt: 1, workersLost: 0, repeat: 'repeatable' } as const;

function specOf(different: Partial<TaskSpec> = {}): TaskSpec {
  return { work: { kind: 'handler', handler: 'echo', payload: 1 }, ...SPEC_DEFAULTS, submittedAt: 1, ...different };
}

function newIds(count: number): TaskId[] {
  return Array.from({ length: count }, () => newTaskId(Date.now(), crypto.getRandomValues(new Uint8Array(10))));
}

describe.each(engineKinds)('the task store on $name', ({ start }) => {
  let engine: Engine;
  let client: Client;
  let layout: Layout;
  let store: TaskStore;
  let changes: TaskChangesStore;
  let nth = 0;

  async function open(): Promise<Client> {
    const opened = await connect({ servers: engine.address, sessionTimeoutMs: LASTING_MS });
    atTestEnd(() => opened.close());
    return opened;
  }

  beforeAll(async () => {
    engine = await start();
    client = await open();
  }, 60_000);

  async function freshRoot(): Promise<void> {
    nth += 1;
    layout = new Layout(`/tasks-store/${nth}`);
    store = new TaskStore(client, layout);
    changes = new TaskChangesStore(client, layout);
    await initialise(client, layout);
  }

  async function submitted(count = 1, different: Partial<TaskSpec> = {}): Promise<readonly TaskId[]> {
    const ids = newIds(count);
    await store.submit(ids.map((taskId) => ({ taskId, spec: specOf(different) })));
    return ids;
  }

  async function takeOver(masterId = 'm'): Promise<PrimaryStore> {
    const candidatePath = await client.create(`${layout.masters}/candidate-`, null, { mode: 'ephemeral_sequential' });
    const record = { masterId, host: 'h', pid: 1, since: 1 };
    return PrimaryStore.takeOver(client, { layout, record, candidatePath });
  }

  async function registered(workerId = 'w'): Promise<WorkerStore> {
    const worker = new WorkerStore(client, workerId, layout);
    const offer = { slots: 1, queues: ['default'], handlers: ['echo'], runs: ['handlers'] as const };
    const self = { host: 'h', pid: 1, phase: 'accepting' as const, labels: {}, fleet: 'f', startedAt: 1 };
    await worker.register({ ...offer, ...self });
    return worker;
  }

  async function assigned(count: number, assignment: typeof ONCE | typeof REPEATABLE = REPEATABLE) {
    const primary = await takeOver();
    const worker = await registered();
    const ids = await submitted(count);
    await primary.assign(ids.map((taskId) => ({ taskId, workerId: 'w', assignment })));
    return { primary, worker, ids };
  }

  const final = (taskId: TaskId): Completion => ({ kind: 'final', taskId, status: succeeded });

  describe('the directories', () => {
    test('can be created by several masters at once, idempotently', async () => {
      layout = new Layout(`/tasks-store/many/deep-${engine.port}`);
      await Promise.all([1, 2, 3].map(async () => initialise(await open(), layout)));
      expect(await client.getChildren(layout.root)).toHaveLength(24);
      expect(await client.getChildren(layout.signals)).toEqual([]);
      expect(await client.getChildren(layout.signalAudit)).toHaveLength(2);
      expect(await client.getChildren(layout.uniques)).toHaveLength(256);
      expect(await client.getChildren(layout.tasks)).toHaveLength(256);
      await initialise(client, layout);
    });
  });

  describe('submitting', () => {
    test('is idempotent per id', async () => {
      await freshRoot();
      const ids = newIds(40);
      const tasks = ids.map((taskId) => ({ taskId, spec: specOf() }));
      await store.submit(tasks.slice(10, 20));
      await store.submit(tasks);
      await store.submit(tasks);
      expect((await store.readSpecs(ids)).every(({ kind }) => kind === 'found')).toBe(true);
    });

    test('splits tasks across several transactions', async () => {
      await freshRoot();
      const ids = await submitted(1_200);
      expect(await client.getAllChildrenNumber(layout.tasks)).toBe(256 + ids.length);
    });

    test('is rejected before a master has created the directories', async () => {
      const nowhere = new TaskStore(client, new Layout('/tasks-store/nowhere'));
      const [taskId = '' as TaskId] = newIds(1);
      await expect(nowhere.submit([{ taskId, spec: specOf() }])).rejects.toMatchObject({ code: 'not_initialised' });
    });

    test('is rejected for an id that maps to no bucket', async () => {
      await freshRoot();
      const taskId = 'my-task' as TaskId;
      const invalid = { code: 'task_id_invalid', facts: { taskId } };
      await expect(store.submit([{ taskId, spec: specOf() }])).rejects.toMatchObject(invalid);
      expect(await store.describe(taskId)).toBeUndefined();
    });

    test('is rejected as a whole when a spec is too large', async () => {
      await freshRoot();
      const [small = '' as TaskId, large = '' as TaskId] = newIds(2);
      const payload = 'x'.repeat(RECORD_BYTES_MAX);
      const work = { kind: 'handler', handler: 'echo', payload } as const;
      const tasks = [
        { taskId: small, spec: specOf() },
        { taskId: large, spec: specOf({ work }) },
      ];
      await expect(store.submit(tasks)).rejects.toMatchObject({ code: 'spec_too_large', facts: { taskId: large } });
      expect(await store.describe(small)).toBeUndefined();
    });
  });

  describe('an attempt', () => {
    test('is read with its spec and fencing token', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(1);
      expect(await worker.assigned()).toEqual(ids);
      const [task] = await worker.read(ids);
      const { czxid } = (await client.getData(layout.assignment('w', ids[0] as TaskId))).stat;
      expect(task?.assignment).toMatchObject({ kind: 'found', value: REPEATABLE, czxid });
      expect(task?.spec).toMatchObject({ kind: 'found', value: specOf() });
    });

    test('finishes once: a worker whose assignment was revoked cannot write', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(5);
      const taken = ids[2] as TaskId;
      await client.delete(layout.assignment('w', taken));
      expect(await worker.finish(ids.map(final))).toEqual(['written', 'written', 'taken', 'written', 'written']);
      expect(await store.describe(taken)).toMatchObject({ state: 'waiting' });
      expect(await worker.finish(ids.map(final))).toEqual(ids.map(() => 'taken'));
      expect(await store.describe(ids[0] as TaskId)).toMatchObject({ state: 'succeeded', status: succeeded });
    });

    test('writes its outcome before deleting its assignment, so a mirror never sees the task as waiting', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(20);
      const phases: string[] = [];
      const cluster = new ClusterState(layout);
      for (const taskId of ids) {
        cluster.apply({ type: 'created', path: layout.task(taskId) });
        cluster.apply({ type: 'created', path: layout.assignment('w', taskId) });
      }
      cluster.listener = { ...cluster.listener, taskChanged: (view) => phases.push(view.phase) };
      const watch = await client.watch(layout.root, 'persistent_recursive', (event) => cluster.apply(event));
      await worker.finish(ids.map(final));
      await eventually(() => phases.length === 2 * ids.length, { what: 'all events arrive' });
      expect(new Set(phases)).toEqual(new Set(['finished']));
      await watch.close();
    });

    test('writes a retry record after each failure, and waits again', async () => {
      await freshRoot();
      const { primary, worker, ids } = await assigned(1);
      const taskId = ids[0] as TaskId;
      for (const attempt of [1, 2]) {
        const record = { attempts: attempt, workersLost: 0, notBefore: 5, lastError: { code: 'x', message: 'y' } };
        expect(await worker.finish([{ kind: 'retry', taskId, record }])).toEqual(['written']);
        expect(await store.describe(taskId)).toMatchObject({ state: 'waiting', retry: record });
        const assignment = { ...REPEATABLE, attempt: attempt + 1 };
        await primary.assign([{ taskId, workerId: 'w', assignment }]);
      }
    });

    test('writes its retry record whether or not one was expected', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(2);
      const [a, b] = ids as [TaskId, TaskId];
      await client.create(layout.retry(a), null);
      const record = { attempts: 1, workersLost: 0, notBefore: 0 };
      const endings: Completion[] = [
        { kind: 'retry', taskId: a, record },
        { kind: 'retry', taskId: b, record: { ...record, attempts: 2 } },
      ];
      expect(await worker.finish(endings)).toEqual(['written', 'written']);
      expect(await store.describe(b)).toMatchObject({ state: 'waiting', retry: { attempts: 2 } });
    });

    test('fails when its result is too large to store', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(1);
      const taskId = ids[0] as TaskId;
      const attempt = { taskId, workerId: 'w', assignment: REPEATABLE };
      const result = 'x'.repeat(RECORD_BYTES_MAX);
      await worker.finish([
        completeAttempt(
          attempt,
          { kind: 'succeeded', result },
          { now: 5, random: () => 0, policy: SPEC_DEFAULTS.retry },
        ),
      ]);
      expect(await store.describe(taskId)).toMatchObject({
        state: 'failed',
        status: { error: { code: 'result_invalid' } },
      });
    });

    test('that never started can be requeued repeatedly', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(3);
      await worker.handBack(ids.slice(1));
      await worker.handBack(ids.slice(1));
      expect(await worker.assigned()).toEqual(ids.slice(0, 1));
      expect(await store.describe(ids[1] as TaskId)).toMatchObject({ state: 'waiting' });
    });
  });

  describe('a primary', () => {
    test('raises the epoch, which fences all writes of earlier primaries', async () => {
      await freshRoot();
      const first = await takeOver('first');
      const second = await takeOver('second');
      expect(second.epoch).toBe(first.epoch + 1);
      const worker = await registered();
      const [taskId = '' as TaskId] = await submitted(1);
      const completion = { completion: final(taskId), workerId: 'w' };
      const deposed = { code: 'deposed', facts: { epoch: first.epoch } };
      await expect(first.assign([{ taskId, workerId: 'w', assignment: ONCE }])).rejects.toMatchObject(deposed);
      await expect(first.end([completion])).rejects.toMatchObject(deposed);
      await expect(first.endWaiting([{ taskId, status: succeeded, hasCancelRequest: false }])).rejects.toMatchObject(
        deposed,
      );
      await expect(first.removeFolders(['w'])).rejects.toMatchObject(deposed);
      expect(await worker.assigned()).toEqual([]);
      expect(await store.describe(taskId)).toMatchObject({ state: 'waiting' });
    });

    test('takes over only while its candidate znode exists', async () => {
      await freshRoot();
      const candidatePath = `${layout.masters}/candidate-gone`;
      const record = { masterId: 'm', host: 'h', pid: 1, since: 1 };
      await expect(PrimaryStore.takeOver(client, { layout, record, candidatePath })).rejects.toMatchObject({
        code: 'no_node',
      });
      expect((await client.exists(layout.primary))?.version).toBe(0);
    });

    test('skips tasks that are already assigned or whose worker is gone', async () => {
      await freshRoot();
      const { primary, ids } = await assigned(1);
      const [a, b] = (await submitted(2)) as [TaskId, TaskId];
      const decisions = [
        { taskId: a, workerId: 'gone', assignment: ONCE },
        { taskId: ids[0] as TaskId, workerId: 'w', assignment: ONCE },
        { taskId: b, workerId: 'w', assignment: ONCE },
      ];
      const refusals = await primary.assign(decisions);
      expect(refusals.map((refusal) => refusal?.code)).toEqual(['no_node', 'node_exists', undefined]);
      expect(await store.describe(b)).toMatchObject({ state: 'running', assignment: { workerId: 'w', attempt: 1 } });
    });

    test("requeues a lost worker's tasks, and marks at-most-once tasks as lost", async () => {
      await freshRoot();
      const { primary, worker, ids } = await assigned(2);
      const [a, b] = ids as [TaskId, TaskId];
      const endings = [
        completeLostAttempt({ taskId: a, workerId: 'w', assignment: REPEATABLE }, 9),
        completeLostAttempt({ taskId: b, workerId: 'w', assignment: ONCE }, 9),
      ];
      await primary.end(endings.map((completion) => ({ completion, workerId: 'w' })));
      expect(await store.describe(a)).toMatchObject({ state: 'waiting', retry: { attempts: 1, workersLost: 1 } });
      expect(await store.describe(b)).toMatchObject({ state: 'lost', status: { error: { code: 'worker_lost' } } });
      expect(await worker.finish(ids.map(final))).toEqual(['taken', 'taken']);
    });

    test('forwards a cancel request to the worker once', async () => {
      await freshRoot();
      const { primary, worker, ids } = await assigned(1);
      await changes.cancel(ids);
      await changes.cancel(ids);
      const keys = ids.map((taskId) => ({ taskId, workerId: 'w' }));
      await primary.relayCancels(keys);
      await primary.relayCancels(keys);
      const [read] = await worker.readAssignments(ids);
      expect(read).toMatchObject({ kind: 'found', value: { ...REPEATABLE, cancel: 'requested' }, version: 1 });
      expect(await store.describe(ids[0] as TaskId)).toMatchObject({ state: 'running', cancel: 'requested' });
    });

    test('finishes a waiting task that has a cancel request', async () => {
      await freshRoot();
      const primary = await takeOver();
      const ids = await submitted(2);
      await changes.cancel(ids);
      const status = { ...succeeded, outcome: 'cancelled' as const };
      await primary.endWaiting(ids.map((taskId) => ({ taskId, status, hasCancelRequest: true })));
      expect(await store.describe(ids[1] as TaskId)).toMatchObject({ state: 'cancelled' });
      expect(await client.getChildren(`${layout.cancels}/${ids[0]?.slice(-2)}`)).toEqual([]);
    });

    test('deletes finished tasks with all their records, except those retried meanwhile', async () => {
      await freshRoot();
      const { primary, worker, ids } = await assigned(2);
      await worker.finish(ids.map(final));
      const cluster = new ClusterState(layout);
      const views = ids.map((taskId) => {
        cluster.apply({ type: 'created', path: layout.task(taskId) });
        cluster.apply({ type: 'created', path: layout.status(taskId) });
        return cluster.task(taskId) as TaskView;
      });
      await changes.retry(ids[0] as TaskId);
      await primary.sweep(views);
      expect(await store.describe(ids[0] as TaskId)).toMatchObject({ state: 'waiting' });
      expect(await store.describe(ids[1] as TaskId)).toBeUndefined();
      expect(await client.exists(layout.status(ids[1] as TaskId))).toBeUndefined();
    });

    test("deletes a departed worker's directory only if it is empty", async () => {
      await freshRoot();
      const { primary } = await assigned(1);
      await registered('empty');
      await primary.removeFolders(['w', 'empty', 'never-there']);
      expect(await client.getChildren(layout.assignments)).toEqual(['w']);
    });
  });

  describe('a unique key', () => {
    const unique = { key: 'k', hash: 'ab'.repeat(20) };

    async function submitUnique(different: Partial<UniqueKey> = {}) {
      const [taskId] = newIds(1) as [TaskId];
      const spec = { ...specOf(), unique: { ...unique, ...different } };
      const [outcome] = await new UniqueStore(client, layout).submit([{ taskId, spec }]);
      return { taskId, outcome };
    }

    test('is taken, can be replaced until its task is assigned, is reused after it finishes, and is cleaned up', async () => {
      await freshRoot();
      const primary = await takeOver();
      const worker = await registered();
      const first = await submitUnique();
      expect((await submitUnique()).outcome).toEqual({ kind: 'taken', by: first.taskId });
      const { taskId } = await submitUnique({ ifTaken: 'replace' });
      const assign = (id: TaskId) =>
        primary.assign([{ taskId: id, workerId: 'w', assignment: REPEATABLE, unstarted: unique.hash }]);
      expect(await assign(first.taskId)).toEqual([{ code: 'no_node', part: 1 }]);
      expect(await assign(taskId)).toEqual([undefined]);
      expect((await submitUnique({ ifTaken: 'replace' })).outcome).toEqual({ kind: 'taken', by: taskId });
      await worker.finish([final(taskId)]);
      const next = await submitUnique();
      expect(next.outcome).toEqual({ kind: 'submitted' });
      await expect(changes.retry(taskId)).rejects.toMatchObject({ code: 'key_taken' });
      await client.delete(layout.task(next.taskId));
      await sweepKeys({ client, layout, store: primary, bucket: 'ab', isGone: () => true, now: 0 });
      expect(await client.exists(layout.unique(unique.hash))).toBeUndefined();
    });
  });

  describe('a manual retry', () => {
    const code = async (promise: Promise<void>) =>
      promise.then(
        () => 'done',
        (error: TaskStoreError) => error.code,
      );

    test('restarts a finished task from its first attempt, and rejects an unfinished one', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(2);
      const [a, b] = ids as [TaskId, TaskId];
      await worker.finish([{ kind: 'retry', taskId: a, record: { attempts: 1, workersLost: 0, notBefore: 0 } }]);
      expect(await code(changes.retry(a))).toBe('task_not_finished');
      expect(await code(changes.retry(b))).toBe('task_not_finished');
      await client.create(layout.status(a), null);
      expect(await code(changes.retry(a))).toBe('done');
      const found = await store.describe(a);
      expect(found).toMatchObject({ state: 'waiting' });
      expect(found).not.toHaveProperty('retry');
      expect(await code(changes.retry(newIds(1)[0] as TaskId))).toBe('task_unknown');
    });

    test('succeeds while the primary concurrently deletes records of earlier attempts', async () => {
      await freshRoot();
      const { worker, ids } = await assigned(1);
      const [taskId] = ids as [TaskId];
      await worker.finish([{ kind: 'retry', taskId, record: { attempts: 1, workersLost: 0, notBefore: 0 } }]);
      await client.create(layout.status(taskId), null);
      const late = await open();
      const { multi } = late;
      late.multi = async (...write) => {
        late.multi = multi;
        await client.delete(layout.retry(taskId));
        return late.multi(...write);
      };
      expect(await code(new TaskChangesStore(late, layout).retry(taskId))).toBe('done');
      expect(await store.describe(taskId)).toMatchObject({ state: 'waiting' });
    });
  });
});
