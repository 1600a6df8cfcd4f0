import { afterEach, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { ignoreCodes } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { toComparable, toCopy } from '@reeve/operations/copied-records';
import { ChildTasks, type StepPlacement } from '@reeve/sdk-core/children/child-tasks';
import type { ChildRequest } from '@reeve/sdk-core/in-handler';
import {
  addPlainFolders,
  IdScan,
  listAllTasks,
  listJoiners,
  PrimaryStore,
  RetryStore,
  readFamilyTask,
  readStoredRecord,
  TaskChangesStore,
  UniqueStore,
  type UniqueTask,
  writeMulti,
} from '@reeve/task-store';
import { DeletionStore } from '@reeve/task-store/families';
import {
  bucketOf,
  encodeFamilyRequest,
  encodePrimary,
  encodeRecord,
  type TaskId,
  type TaskStatus,
  toCascadeReason,
} from '@reeve/tasks';
import { eventuallyPasses } from '@reeve/testkit';
import { getSession, TaskDeleter } from '../../src/changing.ts';
import { newTaskId, type Reeve, type RetryOptions, type SubmitOptions } from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
let reeve: Reeve;
let service: ChildTasks;
let primary: RetryStore;
let keys = 0;
let scans = 0;
let terms = 0;
const attempts = new Map<string, AbortSignal>();

const FAILED = { outcome: 'failed' } as const;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  service = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: 'test' });
  await takeOver();
});

async function takeOver() {
  const { client, layout } = stage;
  terms += 1;
  const record = { masterId: 'test', host: 'box', pid: 8, since: terms };
  const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath: layout.masters });
  primary = new RetryStore({ ...toTarget(), store, now: Date.now, onSkipped: () => {} });
}

function toTarget() {
  const { client, layout } = stage;
  const listTasks = () => {
    scans += 1;
    return listAllTasks({ client, layout });
  };
  return { client, layout, scan: new IdScan(listTasks) };
}

function ask(taskId: TaskId, request: ChildRequest, run = 0) {
  const name = `${taskId} ${run}`;
  attempts.set(name, attempts.get(name) ?? new AbortController().signal);
  return service.answer({ taskId, run }, request, attempts.get(name) as AbortSignal);
}

/** Does what the primary does until it would assign the task. */
async function prepare(taskId: TaskId) {
  const progress = await primary.examine(taskId);
  return progress.kind === 'ready' ? primary.resumeChildren(taskId) : progress;
}

async function retry(taskId: TaskId, options?: RetryOptions) {
  await reeve.task(taskId).retry(options);
  return prepare(taskId);
}

async function readEntries(taskId: TaskId) {
  const target = toTarget();
  const parent = await readFamilyTask(target, taskId);
  return (await readStoredRecord(target, parent as NonNullable<typeof parent>))?.entries ?? [];
}

function newKey(): string {
  keys += 1;
  return `key-${keys}`;
}

async function addJournal(taskId: TaskId): Promise<TaskId> {
  const { layout, client } = stage;
  await addPlainFolders(client, [layout.steps, `${layout.steps}/${bucketOf(taskId)}`]);
  const { submittedAt } = (await reeve.task(taskId).describe()).spec;
  await client.create(
    layout.stepsOf(taskId),
    encodeRecord('journal', { submittedAt, firstRun: 0, run: 0, hasSchema: false }),
  );
  return taskId;
}

function submitChild(parent: TaskId, options: object = {}) {
  const request = {
    do: 'submit',
    task: { handler: 'job', ...options },
    mark: 'id' in options ? undefined : { key: newKey() },
    attached: true,
  } as const;
  return ask(parent, request);
}

async function addChild(parent: TaskId, status?: Partial<TaskStatus>, options?: object): Promise<TaskId> {
  const { value } = (await submitChild(parent, options)) as { value: { taskId: TaskId } };
  if (status !== undefined) await stage.finish([value.taskId], status);
  return value.taskId;
}

const submit = (options: SubmitOptions = {}) => reeve.submit('job', null, options);
const addDurable = async () => addJournal((await submit()).taskId);
const stateOf = async (taskId: TaskId) => (await reeve.task(taskId).describe()).state;
const remove = (taskId: TaskId) => new TaskChangesStore(stage.client, stage.layout).remove([taskId]);

describe.each([{}, { unique: 'fenced' }])('the submit of a child with the options %j', (options) => {
  async function submitAs(holder: { workerId: string; batch?: string }, taskId: TaskId, signal: AbortSignal) {
    const task = { handler: 'job', ...('unique' in options && { unique: newKey() }) };
    const request = { do: 'submit', task, mark: { key: 'a' }, attached: true } as const;
    return service.answer({ taskId, run: 0, holder }, request, signal);
  }

  test('succeeds after the batch of its parent has become single assignments', async () => {
    const [parent, workerId, { layout, client }] = [await addDurable(), newKey(), stage];
    await addPlainFolders(client, [layout.assignmentsOf(workerId), layout.assignment(workerId, parent)]);
    const answer = await submitAs({ workerId, batch: 'gone' }, parent, new AbortController().signal);
    await client.delete(layout.assignment(workerId, parent));
    expect(answer).toMatchObject({ kind: 'done', value: { how: 'submitted' } });
  });

  test('creates nothing if its parent has lost its assignment', async () => {
    const [parent, attempt, multi] = [await addDurable(), new AbortController(), stage.client.multi.bind(stage.client)];
    // The worker learns of the loss only after the write.
    const spy = jest
      .spyOn(stage.client, 'multi')
      .mockImplementation((parts, request) =>
        multi(parts, request).finally(() => parts.some(({ path }) => path.includes('/tasks/')) && attempt.abort()),
      );
    const answer = await submitAs({ workerId: 'lost' }, parent, attempt.signal).finally(() => spy.mockRestore());
    expect(answer).toMatchObject({ kind: 'failed', facts: { code: 'aborted' } });
    expect(await readEntries(parent)).toEqual([]);
  });
});

test('a deletion skips what an unfinished task would run again or has joined, until that task finishes', async () => {
  const [durable, plain, unique] = [await addDurable(), (await submit()).taskId, newKey()];
  const once = ((await submitChild(plain, { once: true })) as { value: { taskId: TaskId } }).value.taskId;
  const joined = (await submit({ unique })).taskId;
  await submitChild(plain, { unique });
  await stage.finish([once, joined]);
  const needed = [await addChild(durable, {}), once, joined];
  expect((await Promise.all(needed.map(remove))).flat()).toEqual([]);
  expect(await remove(await addChild(plain, {}))).toHaveLength(1);
  await stage.finish([durable, plain]);
  expect((await Promise.all(needed.map(remove))).flat()).toEqual(needed);
});

test.each([false, true])(
  'a deletion passes on a cancellation that the primary has not, with cascade: %s',
  async (cascade) => {
    const parent = cascade ? (await submit()).taskId : await addDurable();
    const child = await addChild(parent);
    await stage.finish([parent], { outcome: 'cancelled', cancellation: cascade ? { cascade } : {} });
    expect(await new TaskDeleter(getSession(reeve)).delete([parent], {})).toEqual([parent]);
    expect(await reeve.task(child).describe()).toMatchObject({ cancel: 'requested' });
  },
);

describe('with a master', () => {
  const path = '/reeve/masters/candidate';
  beforeEach(async () => {
    const record = encodePrimary({ masterId: 'm1', host: 'box', pid: 8, since: 1 });
    await stage.client.create(path, record);
  });
  afterEach(() => stage.client.delete(path).catch(ignoreCodes('no_node')));

  async function addFailedFamily(options?: SubmitOptions) {
    const parent = await addJournal((await submit(options)).taskId);
    const child = await addChild(parent, FAILED);
    await stage.finish([parent], FAILED);
    return { parent, child };
  }

  async function requestDeletion(taskIds: readonly TaskId[]) {
    const { client, layout } = stage;
    const deleted = new TaskDeleter(getSession(reeve)).delete(taskIds, {});
    await eventuallyPasses(async () => expect(await client.getChildren(layout.deletions)).toHaveLength(1));
    const [name] = await client.getChildren(layout.deletions);
    const deletions = new DeletionStore({ ...toTarget(), write: (batch) => writeMulti(client, batch) });
    return { deleted, carryOut: () => deletions.carryOut(`${layout.deletions}/${name}`) };
  }

  test('a deletion only writes its request, and resolves when the family is gone', async () => {
    const { parent, child } = await addFailedFamily();
    const { deleted, carryOut } = await requestDeletion([child, parent]);
    expect(await Promise.all([parent, child].map(stateOf))).toEqual(['failed', 'failed']);
    await carryOut();
    expect(await deleted).toEqual([child, parent]);
    await expect(stateOf(child)).rejects.toMatchObject({ code: 'task_unknown' });
  });

  test('a deletion keeps a run that began after its request', async () => {
    const { child } = await addFailedFamily();
    const { deleted, carryOut } = await requestDeletion([child]);
    await new TaskChangesStore(stage.client, stage.layout).retry(child, {});
    await stage.finish([child]);
    await carryOut();
    expect([await deleted, await stateOf(child)]).toEqual([[], 'succeeded']);
  });

  test('a deletion completes when the last master stops', async () => {
    const { parent, child } = await addFailedFamily();
    const { deleted } = await requestDeletion([child, parent]);
    await stage.client.delete(path);
    expect([await deleted, await stage.client.getChildren(stage.layout.deletions)]).toEqual([[child, parent], []]);
  });

  test.each(['waiting', 'failed'])(
    'a retry resolves with a child that is %s, if the master stays or stops',
    async (state) => {
      const { parent, child } = await addFailedFamily();
      const seen = reeve
        .task(parent)
        .retry({ timeoutMs: 3_600_000 })
        .then(() => stateOf(child));
      await eventuallyPasses(async () => expect(await stateOf(parent)).toBe('waiting'));
      await (state === 'waiting' ? primary.examine(parent) : stage.client.delete(path));
      expect(await seen).toBe(state);
    },
  );

  test('the children of a task with concurrency keys are not retried before it has a worker', async () => {
    const { parent, child } = await addFailedFamily({ keys: ['serial:parent'] });
    await stage.client.delete(path);
    await reeve.task(parent).retry();
    expect([await primary.examine(parent), await stateOf(child)]).toEqual([{ kind: 'ready' }, 'failed']);
    await primary.resumeChildren(parent);
    expect(await stateOf(child)).toBe('waiting');
  });
});

test('a child is retried alone only if its parent is plain, or is still running and has not received its failure', async () => {
  const [durable, plain] = [await addDurable(), (await submit()).taskId];
  const refusal = { code: 'retry_refused', facts: { reason: 'not_root', advice: expect.stringContaining(durable) } };
  await expect(reeve.task(await addChild(durable, {})).retry({ fresh: true })).rejects.toMatchObject(refusal);
  await reeve.task(await addChild(durable, FAILED)).retry();
  await reeve.task(await addChild(plain, {})).retry();
  const child = await addChild(durable, FAILED);
  await stage.finish([durable], FAILED);
  await expect(reeve.task(child).retry()).rejects.toMatchObject(refusal);
});

describe('the retry of a durable task', () => {
  test('reruns the children that failed or were cancelled with it, and no others', async () => {
    const parent = await addDurable();
    const children = [
      await addChild(parent, FAILED),
      await addChild(parent, { outcome: 'cancelled', cancellation: { reason: toCascadeReason(parent) } }),
      await addChild(parent, { outcome: 'cancelled', cancellation: { source: 'handler' } }),
      await addChild(parent, { outcome: 'cancelled', error: { code: 'replaced', message: '' } }),
      await addChild(parent, {}),
    ];
    children.unshift(await addChild(parent, FAILED, { id: newTaskId() }));
    await stage.finish([parent], FAILED);
    const scansBefore = scans;
    await reeve.task(parent).retry();
    expect(await stateOf(children[0] as TaskId)).toBe('failed');
    expect([await primary.examine(parent), await prepare(parent), scans]).toEqual([
      { kind: 'done' },
      { kind: 'done' },
      scansBefore,
    ]);
    expect(await Promise.all(children.map(stateOf))).toEqual([
      'waiting',
      'waiting',
      'waiting',
      'cancelled',
      'cancelled',
      'succeeded',
    ]);
  });

  test('is refused without a change after a succeeded grandchild was deleted, unless it is fresh', async () => {
    const parent = await addDurable();
    const sibling = await addChild(parent, FAILED);
    const child = await addJournal(await addChild(parent));
    const grandchild = await addChild(child, {});
    await stage.finish([child, parent], FAILED);
    await remove(grandchild);
    await expect(reeve.task(parent).retry()).rejects.toMatchObject({ code: 'task_not_resumable' });
    expect(await Promise.all([parent, child, sibling].map(stateOf))).toEqual(['failed', 'failed', 'failed']);
    await retry(parent, { fresh: true });
    expect(await stateOf(parent)).toBe('waiting');
  });

  test('is refused without a change while another task holds its key', async () => {
    const unique = newKey();
    const parent = await addJournal((await reeve.submit('order', null, { unique })).taskId);
    const child = await addChild(parent, FAILED);
    await stage.finish([parent], FAILED);
    await reeve.submit('order', null, { unique });
    await expect(reeve.task(parent).retry()).rejects.toMatchObject({ code: 'key_taken' });
    expect(await stateOf(child)).toBe('failed');
  });

  test("is refused if another task takes a child's key just before the write", async () => {
    const [unique, parent] = [newKey(), await addDurable()];
    await addChild(parent, FAILED, { unique });
    await stage.finish([parent], FAILED);
    const { multi } = stage.client;
    const spy = jest.spyOn(Object.getPrototypeOf(stage.client) as typeof stage.client, 'multi');
    spy.mockImplementation(async function (this: typeof stage.client, parts, request) {
      if (parts.some(({ op, path }) => op === 'setData' && path === stage.layout.task(parent))) {
        spy.mockRestore();
        await submit({ unique });
      }
      return multi.call(this, parts, request);
    });
    await expect(reeve.task(parent).retry()).rejects.toMatchObject({ code: 'key_taken' });
    expect(await stateOf(parent)).toBe('failed');
  });

  test.each([false, true])('waits for the clean-up of a cancelled grandchild, with fresh: %s', async (fresh) => {
    const parent = await addDurable();
    const child = await addJournal(await addChild(parent));
    const grandchild = await addChild(child);
    await stage.finish([child, parent], { outcome: 'cancelled' });
    expect(await retry(parent, { fresh })).toEqual({ kind: 'waiting', taskIds: [grandchild] });
    expect(await reeve.task(grandchild).describe()).toMatchObject({ cancel: 'requested' });
    await stage.finish([grandchild], { outcome: 'cancelled' });
    expect(await prepare(parent)).toEqual({ kind: 'done' });
    expect(await Promise.all([parent, child].map(stateOf))).toEqual(['waiting', fresh ? 'cancelled' : 'waiting']);
  });

  test.each([false, true])('stops the running children of a failed run only with fresh: %s', async (fresh) => {
    const parent = await addDurable();
    const child = await addChild(parent);
    await stage.finish([parent], FAILED);
    expect(await retry(parent, { fresh })).toMatchObject({ kind: fresh ? 'waiting' : 'done' });
    expect((await reeve.task(child).describe()).cancel).toBe(fresh ? 'requested' : undefined);
  });

  test.each([
    ['cancelled', false, 'expired'],
    ['failed', true, 'expired'],
    ['failed', true, 'cancelled'],
  ] as const)(
    'of a %s run, with fresh: %s, passes its wait on if it is %s before it starts',
    async (outcome, fresh, end) => {
      const parent = await addDurable();
      const child = await addJournal(await addChild(parent));
      const grandchild = await addChild(child);
      await stage.finish([child, parent], { outcome });
      await retry(parent, { fresh });
      for (let run = 0; run < 2; run += 1) {
        await stage.finish([parent], { outcome: end, attempts: 0 });
        expect(await prepare(parent)).toEqual({ kind: 'done' });
        expect(await retry(parent)).toEqual({ kind: 'waiting', taskIds: [grandchild] });
      }
      expect((await reeve.task(parent).describe()).retried).not.toHaveProperty('stop');
      await stage.finish([grandchild], { outcome: 'cancelled' });
      expect([await prepare(parent), await stateOf(child)]).toEqual([{ kind: 'done' }, fresh ? outcome : 'waiting']);
    },
  );

  test('takes over the children that an expired retry has resumed', async () => {
    const parent = await addDurable();
    const child = await addChild(parent, { outcome: 'cancelled' });
    await stage.finish([parent], { outcome: 'cancelled' });
    await retry(parent);
    await stage.finish([parent], { outcome: 'expired', attempts: 0 });
    expect(await retry(parent)).toEqual({ kind: 'done' });
    const { state, cancel } = await reeve.task(child).describe();
    expect([state, cancel]).toEqual(['waiting', undefined]);
  });

  test('reruns children that share a key one after the other, each once', async () => {
    const [parent, unique] = [await addDurable(), newKey()];
    const children = [];
    for (let count = 0; count < 3; count += 1) children.push(await addChild(parent, FAILED, { unique }));
    await stage.finish([parent], FAILED);
    await reeve.task(parent).retry();
    for (const child of children.slice(0, -1)) {
      expect(await prepare(parent)).toEqual({ kind: 'waiting', taskIds: [child] });
      await stage.finish([child], FAILED);
    }
    expect(await prepare(parent)).toEqual({ kind: 'done' });
    expect(await Promise.all(children.map(stateOf))).toEqual(['failed', 'failed', 'waiting']);
  });

  test('keeps a deletion from the children of a child that it has yet to resume', async () => {
    const parent = await addDurable();
    const child = await addJournal(await addChild(parent));
    const grandchild = await addChild(child, {});
    await stage.finish([child], FAILED);
    await stage.finish([parent], FAILED);
    await reeve.task(parent).retry();
    expect(await remove(grandchild)).toEqual([]);
  });

  test('reruns a child again for the next run', async () => {
    const parent = await addDurable();
    const child = await addChild(parent);
    for (let run = 0; run < 2; run += 1) {
      await stage.finish([child, parent], FAILED);
      await retry(parent);
      expect(await stateOf(child)).toBe('waiting');
    }
  });

  test('reopens serial children in the order of their submits', async () => {
    const parent = await addDurable();
    const children = [];
    for (let count = 0; count < 10; count += 1) children.push(await addChild(parent, FAILED, { keys: ['serial:a'] }));
    await stage.finish([parent], FAILED);
    await retry(parent);
    const stats = await Promise.all(children.map((child) => stage.client.exists(stage.layout.task(child))));
    const zxids = stats.map((stat) => stat?.mzxid ?? 0);
    expect(zxids).toEqual([...new Set(zxids)].sort((a, b) => a - b));
    expect(stats.map((stat) => stat?.version)).toEqual(children.map(() => 1));
  });

  test('is possible after a failed plain child was deleted', async () => {
    const parent = await addDurable();
    const child = await addChild(parent, FAILED);
    await stage.finish([parent], FAILED);
    await remove(child);
    await reeve.task(parent).retry();
    expect(await stateOf(parent)).toBe('waiting');
  });
});

describe('a change that another client overtakes', () => {
  /** A store whose first write to a path with this text waits for `other`. */
  function overtakenBy(text: string, other: () => Promise<unknown>) {
    const pending = [other];
    const multi = async (parts: TransactionPart[]) => {
      if (parts.some(({ path }) => path.includes(text))) await pending.pop()?.();
      return stage.client.multi(parts);
    };
    const client = new Proxy(stage.client, {
      get(target, name) {
        const member = name === 'multi' ? multi : Reflect.get(target, name);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
    return new TaskChangesStore(client, stage.layout);
  }

  const resume = (child: TaskId) => new TaskChangesStore(stage.client, stage.layout).retry(child, {});

  async function addFamily() {
    const parent = await addDurable();
    const child = await addChild(parent, {});
    await stage.finish([parent], FAILED);
    return { parent, child };
  }

  test('a retry is refused once a succeeded child is deleted', async () => {
    const { parent, child } = await addFamily();
    const store = overtakenBy(parent, () => remove(child));
    await expect(store.retry(parent)).rejects.toMatchObject({ code: 'task_not_resumable' });
  });

  test.each([false, true])('a deletion keeps the child of a retried parent, with the parent: %s', async (isWhole) => {
    const { parent, child } = await addFamily();
    const store = overtakenBy(parent, () => reeve.task(parent).retry());
    expect(await store.remove(isWhole ? [parent, child] : [child])).toEqual([]);
    expect(await stage.client.exists(stage.layout.incomplete(parent))).toBeUndefined();
  });

  test('a deletion that misses a retried child leaves the parent resumable', async () => {
    const { parent, child } = await addFamily();
    expect(await overtakenBy(child, () => resume(child)).remove([child])).toEqual([]);
    await reeve.task(parent).retry();
  });

  test('a deletion that misses its first child marks the parent with the next', async () => {
    const { parent, child } = await addFamily();
    const newest = await addChild(parent, {});
    expect(await overtakenBy(newest, () => resume(newest)).remove([newest, child])).toEqual([child]);
    await expect(reeve.task(parent).retry()).rejects.toMatchObject({ code: 'task_not_resumable' });
  });

  test('a deletion of a family that takes several writes keeps all children of a retried parent', async () => {
    const parent = await addDurable();
    const children = await Promise.all(Array.from({ length: 510 }, () => addChild(parent)));
    await stage.finish([...children, parent]);
    const store = overtakenBy(stage.layout.status(parent), () => reeve.task(parent).retry());
    expect(await store.remove([...children, parent])).toEqual([]);
    await stage.finish([parent]);
    expect(await store.remove([...children, parent])).toHaveLength(511);
  });

  test('the retry of one run leaves the next alone', async () => {
    const { parent } = await addFamily();
    const store = overtakenBy(parent, async () => {
      await reeve.task(parent).retry();
      await stage.finish([parent], FAILED);
    });
    await expect(store.retry(parent, { run: 0 })).rejects.toMatchObject({ code: 'task_not_finished' });
  });

  test('the check before a retry fails once the task is deleted', async () => {
    const { parent } = await addFamily();
    await remove(parent);
    const store = new TaskChangesStore(stage.client, stage.layout);
    await expect(store.checkRetry(parent, {})).rejects.toMatchObject({ code: 'task_unknown' });
  });
});

test('a child with its own id is found again after a submit in a clean-up', async () => {
  const [parent, id] = [await addDurable(), newTaskId()];
  const request = { do: 'submit', task: { handler: 'job', id }, mark: undefined } as const;
  await ask(parent, { ...request, attached: false });
  expect(await ask(parent, { ...request, attached: true }, 1)).toMatchObject({ kind: 'done', value: { taskId: id } });
});

test('a replay that gives a child another id is refused', async () => {
  const parent = await addDurable();
  const [first, second] = [newTaskId(), newTaskId()];
  const replay = (id: TaskId) => {
    const request = { do: 'submit', task: { handler: 'job', id }, childKey: 'a', attached: true } as const;
    return service.answer({ taskId: parent, run: 0 }, request, new AbortController().signal);
  };
  expect([await replay(first), await replay(second), await replay(first)]).toMatchObject([
    { kind: 'done' },
    { facts: { code: 'task_exists', taskId: first } },
    { kind: 'done' },
  ]);
  await expect(stateOf(second)).rejects.toMatchObject({ code: 'task_unknown' });
});

test('a child that starts over is refused the id of its earlier task', async () => {
  const [parent, id] = [await addDurable(), newTaskId()];
  const submitAs = (childKey: string) =>
    service.answer(
      { taskId: parent, run: 0 },
      { do: 'submit', task: { handler: 'job', id }, childKey, attached: true },
      new AbortController().signal,
    );
  expect([await submitAs('a'), await submitAs('a (run 2)')]).toMatchObject([
    { kind: 'done' },
    { facts: { code: 'task_exists' } },
  ]);
});

test('a request that a migration has copied stops a child whose copy is newer than the finished run', async () => {
  const { client, layout } = stage;
  const parent = await addDurable();
  const child = await addChild(parent, FAILED);
  await reeve.task(child).retry();
  await stage.finish([parent], FAILED);
  await reeve.task(parent).retry({ fresh: true });
  const path = layout.request(parent);
  const original = await client.getData(path);
  await client.setData(path, toCopy(path, original));
  await client.setData(layout.task(child), (await client.getData(layout.task(child))).data);
  expect(await prepare(parent)).toEqual({ kind: 'waiting', taskIds: [child] });
  expect(toComparable(path, toCopy(path, original))).toEqual(toComparable(path, original.data));
});

test('children that are submitted together share a page, and a replay adds none', async () => {
  const parent = await addDurable();
  const submitAll = (attempt: AbortSignal) =>
    Promise.all(
      ['a', 'b', 'c'].map((key) =>
        service.answer(
          { taskId: parent, run: 0 },
          { do: 'submit', task: { handler: 'job' }, mark: { key }, attached: true },
          attempt,
        ),
      ),
    );
  await submitAll(new AbortController().signal);
  await submitAll(new AbortController().signal);
  expect(await stage.client.getChildren(stage.layout.linksOf(parent))).toHaveLength(1);
  expect(await readEntries(parent)).toMatchObject([{ key: 'a' }, { key: 'b' }, { key: 'c' }]);
});

async function submitStep(workflow: TaskId, key: string, options: object = {}): Promise<TaskId> {
  const task = { handler: 'job', tags: { step: key }, ...options };
  const answer = await ask(workflow, { do: 'submit_step', task, mark: { key }, attached: true });
  return (answer as { value: StepPlacement }).value.taskId;
}

const job = { task: { handler: 'job' } };
const addWorkflow = async () =>
  (await reeve.workflows.submit('flow', { steps: { a: job, b: { ...job, after: 'a' } } })).taskId;

test('a step that joins a unique task is recorded with both tasks, also after a fresh retry of the joined one', async () => {
  const unique = newKey();
  const [holder, workflow] = [await submit({ unique }), await addWorkflow()];
  expect(await submitStep(workflow, 'a', { unique })).toBe(holder.taskId);
  await stage.finish([holder.taskId], FAILED);
  await holder.retry({ fresh: true });
  expect(await readEntries(workflow)).toMatchObject([{ key: 'a', taskId: holder.taskId, joined: true }]);
  const joiners = await listJoiners(stage, [holder.taskId]);
  expect([...joiners.values()]).toEqual([[workflow]]);
});

describe('the retry of a workflow', () => {
  test('from a step, or with a corrected definition, deletes nothing', async () => {
    const workflow = await addWorkflow();
    const a = await submitStep(workflow, 'a');
    await stage.finish([a, workflow]);
    await reeve.workflows.retry(workflow, { from: 'a' });
    await stage.finish([workflow], FAILED);
    const steps = { a: job, b: { after: 'a', task: { handler: 'fixed' } }, c: { sleep: '1s' } };
    await reeve.workflows.retry(workflow, { workflow: { steps } });
    const resets = (await readEntries(workflow)).flatMap((one) =>
      one.kind === 'reset' ? `${one.step}@${one.run}` : [],
    );
    expect([resets, await stateOf(a)]).toEqual([['a@1', 'b@1', 'b@2'], 'succeeded']);
    expect((await reeve.workflows.get(workflow)).steps.map(({ name }) => name)).toEqual(['a', 'b', 'c']);
  });

  test('is refused after a succeeded child of a durable step was deleted, unless that step starts over', async () => {
    const workflow = await addWorkflow();
    const step = await addJournal(await submitStep(workflow, 'a'));
    const child = await addChild(step, {});
    await stage.finish([step, workflow], FAILED);
    await remove(child);
    await expect(reeve.workflows.retry(workflow)).rejects.toMatchObject({ code: 'task_not_resumable' });
    await reeve.workflows.retry(workflow, { from: 'a' });
  });

  async function resume(workflow: TaskId, taskId: TaskId, task?: object) {
    const request = { do: 'resume_step', taskId, taskRun: 1, entries: [], ...(task && { task }) } as ChildRequest;
    let answer: unknown;
    void ask(workflow, request).then((one) => {
      answer = one;
    });
    await eventuallyPasses(async () => {
      await primary.examine(taskId);
      expect(answer).toBeDefined();
    });
    return answer;
  }

  test('has the primary resume a step once, and no task of another workflow', async () => {
    const [workflow, other] = [await addWorkflow(), await addWorkflow()];
    const step = await addJournal(await submitStep(workflow, 'a'));
    await stage.finish([step], FAILED);
    expect(await resume(other, step)).toMatchObject({ facts: { code: 'refused' } });
    expect([await resume(workflow, step), await stateOf(step)]).toEqual([{ kind: 'done' }, 'waiting']);
    await stage.finish([step], FAILED);
    expect([await resume(workflow, step), await stateOf(step)]).toEqual([{ kind: 'done' }, 'failed']);
  });

  test.each([
    [true, 'waiting'],
    [false, 'failed'],
  ])('has the primary resume a step only while the workflow is assigned: %s', async (isAssigned, state) => {
    const [workflow, workerId, { client, layout }] = [await addWorkflow(), newKey(), stage];
    const step = await addJournal(await submitStep(workflow, 'a'));
    await stage.finish([step], FAILED);
    const assignment = isAssigned ? [layout.assignmentsOf(workerId), layout.assignment(workerId, workflow)] : [];
    await addPlainFolders(client, [layout.requests, `${layout.requests}/${bucketOf(step)}`, ...assignment]);
    const [resumedBy, holder] = [
      { taskId: workflow, redriven: 0 },
      { workerId, batch: 'split' },
    ];
    await client.create(layout.request(step), encodeFamilyRequest({ do: 'resume', run: 0, resumedBy, holder }));
    await primary.examine(step);
    for (const path of assignment.toReversed()) await client.delete(path);
    expect(await stateOf(step)).toBe(state);
  });

  test('gives a nested workflow its new input, and no step another handler', async () => {
    const workflow = await addWorkflow();
    const nest = (input: number) => ({
      handler: 'workflow:inner',
      payload: { workflow: { steps: { a: job } }, input },
    });
    const [nested, durable] = [
      await submitStep(workflow, 'a', nest(1)),
      await addJournal(await submitStep(workflow, 'b')),
    ];
    await stage.finish([nested, durable], FAILED);
    expect(await resume(workflow, durable, { handler: 'other' })).toMatchObject({
      facts: { code: 'task_not_resumable' },
    });
    await resume(workflow, nested, nest(2));
    expect(await reeve.task(nested).describe()).toMatchObject({
      state: 'waiting',
      spec: { work: { payload: { input: 2 } } },
    });
  });
});

describe('a sharded task', () => {
  test('is not retried after a succeeded shard was deleted', async () => {
    const task = await submit({ shards: 2 });
    const shard = await addChild(task.taskId, {});
    await stage.finish([task.taskId], FAILED);
    await remove(shard);
    await expect(task.retry()).rejects.toMatchObject({ code: 'task_not_resumable' });
  });

  test('refuses signals', async () => {
    const { taskId } = await submit({ shards: 2 });
    await expect(reeve.task(taskId).sendSignal('go')).rejects.toMatchObject({ code: 'invalid_argument' });
  });
});

describe('a submit with the deduplication key', () => {
  test.each<[string, (key: string) => SubmitOptions]>([
    ['unique', (key) => ({ unique: key })],
    ['throttle', (key) => ({ unique: { key, forMs: 3_600_000 } })],
    ['debounce', (key) => ({ debounce: { key, wait: '1h' } })],
  ])('of a task that is being cancelled creates a task: %s', async (_, toOptions) => {
    const options = toOptions(newKey());
    const first = await submit(options);
    await first.cancel();
    expect((await submit(options)).joined).toBe(false);
  });

  test('of a running task that is being cancelled follows that task, also through a cancelled successor', async () => {
    const unique = newKey();
    const first = await submit({ unique });
    const hash = (await first.describe()).spec.unique?.hash ?? '';
    await stage.client.delete(stage.layout.unstarted(hash, first.taskId));
    await first.cancel();
    const second = await submit({ unique });
    await stage.finish([second.taskId], { outcome: 'cancelled' });
    await expect(second.retry()).rejects.toMatchObject({ code: 'key_taken' });
    expect((await (await submit({ unique })).describe()).spec.unique?.follows).toBe(first.taskId);
  });

  test.each([
    [1, false],
    [600_000, true],
  ])(
    'of a task with a deadline of %i ms joins it, although the clock of the submitter is ahead: %s',
    async (deadlineMs, joined) => {
      const unique = newKey();
      const { taskId } = await submit({ unique, deadlineMs });
      const { ctime = 0 } = (await stage.client.exists(stage.layout.task(taskId))) ?? {};
      await eventuallyPasses(() => expect(Date.now()).toBeGreaterThan(ctime + 1));
      const spec = { ...(await reeve.task(taskId).describe()).spec, submittedAt: Date.now() + 3_600_000 };
      const [outcome] = await new UniqueStore(stage.client, stage.layout).submit([
        { taskId: newTaskId(), spec } as UniqueTask,
      ]);
      expect(outcome).toEqual(joined ? { kind: 'taken', by: taskId } : { kind: 'submitted' });
    },
  );

  test.each<[TaskStatus['outcome'], boolean]>([
    ['succeeded', true],
    ['lost', true],
    ['failed', false],
    ['cancelled', false],
    ['expired', false],
  ])('of a throttled task that has %s joins it: %s', async (outcome, joined) => {
    const unique = { key: newKey(), forMs: 3_600_000 };
    await stage.finish([(await submit({ unique })).taskId], { outcome });
    expect((await submit({ unique })).joined).toBe(joined);
  });

  test('of its submitter, or of the sharded task that the submitter is part of, is refused', async () => {
    const refused = { kind: 'failed', facts: { code: 'task_deadlock' } };
    const unique = newKey();
    const { taskId } = await submit({ unique });
    expect(await submitChild(taskId, { unique })).toMatchObject(refused);
    expect(await submitChild(await addChild(taskId), { unique })).toMatchObject({ value: { how: 'joined' } });
    const whole = await submit({ unique, shards: 2 });
    expect(await submitChild(await addChild(whole.taskId), { unique, shards: 2 })).toMatchObject(refused);
  });
});
