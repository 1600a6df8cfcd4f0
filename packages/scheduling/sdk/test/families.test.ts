import { beforeAll, describe, expect, test } from '@jest/globals';
import type { TransactionPart } from '@reeve/client';
import { addPlainFolders, JoinStore, TaskChangesStore, UniqueStore, type UniqueTask } from '@reeve/task-store';
import { bucketOf, type TaskId, type TaskStatus, toCascadeReason } from '@reeve/tasks';
import { eventuallyPasses } from '@reeve/testkit';
import { getSession, TaskDeleter } from '../src/changing.ts';
import { ChildTasks, childId } from '../src/children/child-tasks.ts';
import { newTaskId, type Reeve, type SubmitOptions } from '../src/index.ts';
import { Stage } from './stage.ts';

let stage: Stage;
let reeve: Reeve;
let service: ChildTasks;
let keys = 0;

const { signal } = new AbortController();
const FAILED = { outcome: 'failed' } as const;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  service = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: 'test' });
});

function newKey(): string {
  keys += 1;
  return `key-${keys}`;
}

async function addJournal(taskId: TaskId): Promise<TaskId> {
  const { layout, client } = stage;
  await addPlainFolders(client, [layout.steps, `${layout.steps}/${bucketOf(taskId)}`, layout.stepsOf(taskId)]);
  return taskId;
}

function submitChild(parent: TaskId, options: object = {}) {
  const request = {
    do: 'submit',
    task: { handler: 'job', ...options },
    mark: { key: newKey() },
    attached: true,
  } as const;
  return service.answer({ taskId: parent, redriven: 0 }, request, signal);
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
  'a deletion waits for a cancellation to reach the children, with cascade: %s',
  async (cascade) => {
    const parent = cascade ? (await submit()).taskId : await addDurable();
    const child = await addChild(parent);
    await stage.finish([parent], { outcome: 'cancelled', cancellation: cascade ? { cascade } : {} });
    const deleteParent = () => new TaskDeleter(getSession(reeve)).delete([parent], {});
    expect(await deleteParent()).toEqual([]);
    await reeve.task(child).cancel();
    expect(await deleteParent()).toEqual([parent]);
  },
);

test('a succeeded child cannot be retried until its durable parent has finished', async () => {
  const [durable, plain] = [await addDurable(), (await submit()).taskId];
  const child = reeve.task(await addChild(durable, {}));
  await expect(child.retry()).rejects.toMatchObject({ code: 'task_not_finished' });
  await expect(child.retry({ fresh: true })).rejects.toThrow(durable);
  await reeve.task(await addChild(durable, FAILED)).retry();
  await reeve.task(await addChild(plain, {})).retry();
  await stage.finish([durable]);
  await child.retry();
  expect(await stateOf(child.taskId)).toBe('waiting');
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
    await stage.finish([parent], FAILED);
    await reeve.task(parent).retry();
    expect(await Promise.all(children.map(stateOf))).toEqual([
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
    await reeve.task(child).retry({ fresh: true });
    await stage.finish([child], FAILED);
    await reeve.task(parent).retry();
    expect((await reeve.task(child).describe()).retried).toMatchObject({ freshRun: 1 });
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

  test.each([false, true])('waits for the clean-up of a cancelled grandchild, with fresh: %s', async (fresh) => {
    const parent = await addDurable();
    const child = await addJournal(await addChild(parent));
    const grandchild = await addChild(child);
    await stage.finish([child, parent], { outcome: 'cancelled' });
    await expect(reeve.task(parent).retry({ fresh, timeoutMs: 500 })).rejects.toMatchObject({
      code: 'deadline_exceeded',
    });
    expect(await stateOf(parent)).toBe('cancelled');
    await stage.finish([grandchild], { outcome: 'cancelled' });
    await reeve.task(parent).retry({ fresh });
    expect(await Promise.all([parent, child].map(stateOf))).toEqual(['waiting', fresh ? 'cancelled' : 'waiting']);
  });

  test('reruns each child once, in order, if a shared key makes it take several calls', async () => {
    const [parent, unique] = [await addDurable(), newKey()];
    const children = [];
    for (let count = 0; count < 4; count += 1) children.push(await addChild(parent, FAILED, { unique }));
    await stage.finish([parent], FAILED);
    for (const child of children.slice(0, -1)) {
      await expect(reeve.task(parent).retry()).rejects.toMatchObject({ code: 'key_taken' });
      expect(await stateOf(child)).toBe('waiting');
      await stage.finish([child], FAILED);
    }
    await reeve.task(parent).retry();
    expect(await Promise.all(children.map(stateOf))).toEqual(['failed', 'failed', 'failed', 'waiting']);
  });

  test('reruns a child again for the next run', async () => {
    const parent = await addDurable();
    const child = await addChild(parent);
    for (let run = 0; run < 2; run += 1) {
      await stage.finish([child, parent], FAILED);
      await reeve.task(parent).retry();
      expect(await stateOf(child)).toBe('waiting');
    }
  });

  test('reopens serial children in the order of their submits', async () => {
    const parent = await addDurable();
    const children = [];
    for (let count = 0; count < 10; count += 1) children.push(await addChild(parent, FAILED, { keys: ['serial:a'] }));
    await stage.finish([parent], FAILED);
    await reeve.task(parent).retry();
    const stats = await Promise.all(children.map((child) => stage.client.exists(stage.layout.task(child))));
    const zxids = stats.map((stat) => stat?.mzxid ?? 0);
    expect(zxids).toEqual(zxids.toSorted((a, b) => a - b));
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
      get: (target, name) => (name === 'multi' ? multi : Reflect.get(target, name).bind(target)),
    });
    return new TaskChangesStore(client, stage.layout);
  }

  async function addFamily() {
    const parent = await addDurable();
    const child = await addChild(parent, {});
    await stage.finish([parent], FAILED);
    return { parent, child };
  }

  test('a retry is refused once a succeeded child is deleted', async () => {
    const { parent, child } = await addFamily();
    const store = overtakenBy(parent, () => remove(child));
    await expect(store.redrive(parent)).rejects.toMatchObject({ code: 'task_not_resumable' });
  });

  test.each([false, true])('a deletion keeps the child of a retried parent, with the parent: %s', async (isWhole) => {
    const { parent, child } = await addFamily();
    const store = overtakenBy(parent, () => reeve.task(parent).retry());
    expect(await store.remove(isWhole ? [parent, child] : [child])).toEqual([]);
    expect(await stage.client.exists(stage.layout.incomplete(parent))).toBeUndefined();
  });

  test('a deletion that misses a retried child leaves the parent resumable', async () => {
    const { parent, child } = await addFamily();
    expect(await overtakenBy(child, () => reeve.task(child).retry()).remove([child])).toEqual([]);
    await reeve.task(parent).retry();
  });

  test('a deletion that misses its first child marks the parent with the next', async () => {
    const { parent, child } = await addFamily();
    const newest = await addChild(parent, {});
    expect(await overtakenBy(newest, () => reeve.task(newest).retry()).remove([newest, child])).toEqual([child]);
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
    await expect(store.redrive(parent, { run: 0 })).rejects.toMatchObject({ code: 'task_not_finished' });
  });

  test('the check before a retry fails once the task is deleted', async () => {
    const { parent } = await addFamily();
    await remove(parent);
    const store = new TaskChangesStore(stage.client, stage.layout);
    await expect(store.checkRedrive(parent, {})).rejects.toMatchObject({ code: 'task_unknown' });
  });
});

describe('a submit that joins a unique task', () => {
  async function join(steps: number) {
    const unique = newKey();
    const [holder, { taskId }] = [await submit({ unique }), await submit()];
    const parent = { taskId, redriven: 0 };
    const answers = await Promise.all(
      Array.from({ length: steps }, (_, nth) =>
        service.answer(parent, { do: 'submit_step', task: { handler: 'job', unique }, mark: { nth } }, signal),
      ),
    );
    return { holder, parent, answers };
  }

  test('is recorded with both tasks, also after a fresh retry of the joined one', async () => {
    const { holder, parent, answers } = await join(1);
    expect(answers).toEqual([{ kind: 'done', value: { taskId: holder.taskId, how: 'joined' } }]);
    await stage.finish([holder.taskId], FAILED);
    await holder.retry({ fresh: true });
    const find = (nth: number) =>
      service.answer(parent, { do: 'find_joined', taskId: parent.taskId, childId: childId(parent, { nth }) }, signal);
    expect([await find(0), await find(1)]).toEqual([{ kind: 'done', value: holder.taskId }, { kind: 'done' }]);
    const joiners = await new JoinStore(stage.client, stage.layout).listJoiners([holder.taskId]);
    expect([...joiners.values()]).toEqual([[parent.taskId]]);
  });

  test('succeeds without a record beyond 1,000 joins', async () => {
    const { holder, answers } = await join(1_001);
    expect(answers.filter((answer) => JSON.stringify(answer).includes('isUnrecorded'))).toEqual([
      { kind: 'done', value: { taskId: holder.taskId, how: 'joined', isUnrecorded: true } },
    ]);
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

  test('resumes a durable shard once per run, and no plain one', async () => {
    const { taskId } = await submit({ shards: 2 });
    const [plain, durable] = [await addChild(taskId, FAILED), await addJournal(await addChild(taskId, FAILED))];
    const resume = async (part: TaskId, redriven: number) => {
      await service.answer({ taskId, redriven }, { do: 'resume_step', taskId: part }, signal);
      return stateOf(part);
    };
    expect([await resume(plain, 1), await resume(durable, 1)]).toEqual(['failed', 'waiting']);
    await stage.finish([durable], FAILED);
    expect([await resume(durable, 1), await resume(durable, 2)]).toEqual(['failed', 'waiting']);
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
