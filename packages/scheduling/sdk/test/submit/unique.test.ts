import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Client } from '@reeve/client';
import { buildSpec } from '@reeve/sdk-core/submit/task-request';
import { TaskChangesStore, UniqueStore, type UniqueTask } from '@reeve/task-store';
import { type HandlerCall, NOTICE_QUEUE, type Notice, type TaskId, type UniqueKey } from '@reeve/tasks';
import {
  newTaskId,
  type Reeve,
  type SubmitOptions,
  type TaskRequest,
  type UniqueOptions,
  type UniqueThen,
} from '../../src/index.ts';
import { Stage } from '../stage.ts';

let stage: Stage;
let reeve: Reeve;
let keys = 0;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
});

/** Returns a key that no other test uses. */
function freshKey(): string {
  keys += 1;
  return `key-${keys}`;
}

function refusing(key: string, what: UniqueThen = 'refuse'): UniqueOptions {
  // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
  return { key, then: what };
}

function submit(unique: UniqueOptions, options: SubmitOptions = {}): ReturnType<Reeve['submit']> {
  return reeve.submit('sync', null, { ...options, unique });
}

async function listNotices(url: string): Promise<readonly unknown[]> {
  const { tasks } = await reeve.list({ queue: NOTICE_QUEUE });
  const specs = await Promise.all(tasks.map(async ({ taskId }) => (await reeve.task(taskId).describe()).spec));
  const notices = specs.map(({ work }) => (work as HandlerCall).payload as Notice);
  return notices.filter(({ to }) => to === url).map(({ event }) => event.data);
}

describe('a submit with an id that has joined another task', () => {
  async function join(options: SubmitOptions = {}) {
    const [key, id] = [freshKey(), newTaskId()];
    const holder = await submit({ key });
    const repeat = () => submit({ key }, { ...options, id });
    expect(await repeat()).toMatchObject({ taskId: holder.taskId, joined: true });
    await stage.finish([holder.taskId], { result: 7 });
    return { key, id, holder, repeat };
  }

  test('gets that task again when the key is free, and when another task has it', async () => {
    const { key, holder, repeat } = await join();
    expect(await repeat()).toMatchObject({ taskId: holder.taskId, joined: true });
    expect((await submit({ key })).joined).toBe(false);
    expect(await repeat()).toMatchObject({ taskId: holder.taskId, joined: true });
  });

  test('creates its own task once that task is deleted', async () => {
    const { id, holder, repeat } = await join();
    await new TaskChangesStore(stage.client, stage.layout).remove([holder.taskId]);
    for (const task of await Promise.all([repeat(), repeat()]))
      expect(task).toMatchObject({ taskId: id, joined: false });
  });

  test('loses to a submit with the same id that has taken the key since it was read', async () => {
    const [key, id] = [freshKey(), newTaskId()];
    const holder = await submit({ key });
    const store = new UniqueStore(stage.client, stage.layout);
    const spec = buildSpec({ handler: 'sync', unique: { key } }, Date.now()) as UniqueTask['spec'];
    const [outcome] = await store.submit([{ taskId: id as TaskId, spec, needsReceipt: true }]);
    await stage.finish([holder.taskId]);
    expect((await submit({ key }, { id })).taskId).toBe(id);
    const receipt = outcome?.kind === 'taken' ? outcome.receipt : undefined;
    expect(await store.join([{ holder: holder.taskId, receipt }])).toEqual(['conflict']);
  });

  test('is remembered although another submit has joined with the same webhook', async () => {
    const [key, notify] = [freshKey(), 'https://example.com/shared'];
    const holder = await submit({ key });
    const requests = [newTaskId(), newTaskId()].map((id) => ({ handler: 'sync', unique: key, notify, id }));
    await reeve.submitAll(requests);
    await stage.finish([holder.taskId]);
    expect((await reeve.submitAll(requests)).map(({ taskId }) => taskId)).toEqual([holder.taskId, holder.taskId]);
  });

  test.each(['remove', 'retry'] as const)('gets its webhook once if %s() precedes the primary', async (change) => {
    const notify = `https://example.com/${change}`;
    const { holder, repeat } = await join({ notify });
    await repeat();
    const store = new TaskChangesStore(stage.client, stage.layout);
    await (change === 'remove' ? store.remove([holder.taskId]) : store.retry(holder.taskId));
    expect(await listNotices(notify)).toMatchObject([{ taskId: holder.taskId, outcome: 'succeeded', result: 7 }]);
  });
});

describe('a submit with a webhook, if the holder of its key is deleted', () => {
  const notify = 'https://example.com/deleted';

  async function remove(taskId: TaskId): Promise<void> {
    await stage.finish([taskId], { finishedAt: Date.now() });
    await new TaskChangesStore(stage.client, stage.layout).remove([taskId]);
  }

  test('just before the join, starts a task of its own', async () => {
    const key = freshKey();
    const holder = await submit({ key });
    const join = jest.spyOn(UniqueStore.prototype, 'join');
    join.mockImplementationOnce(async function (this: UniqueStore, ...args) {
      join.mockRestore();
      await remove(holder.taskId);
      return this.join(...args);
    });
    const task = await submit({ key }, { notify });
    expect([task.joined, (await task.describe()).spec.notify]).toEqual([false, notify]);
  });

  test('right after it has received the signal of that submit, gets the webhook', async () => {
    const key = freshKey();
    const { taskId } = await submit({ key });
    const send = (url: string) => reeve.submit('sync', null, { unique: key, notify: url, signal: { name: 'stop' } });
    await send(`${notify}/twice`);
    await send(`${notify}/twice`);
    const prototype = Object.getPrototypeOf(stage.client) as Client;
    const { multi } = prototype;
    const spy = jest.spyOn(prototype, 'multi').mockImplementation(async function (this: Client, parts, options) {
      const results = await multi.call(this, parts, options);
      if (!parts.some(({ path }) => path.startsWith(`${stage.layout.signalsOf(taskId)}/stop`))) return results;
      spy.mockRestore();
      await remove(taskId);
      return results;
    });
    await send(`${notify}/last`);
    for (const url of [`${notify}/twice`, `${notify}/last`]) expect(await listNotices(url)).toMatchObject([{ taskId }]);
  });

  test('during its throttle, starts none', async () => {
    const unique = { key: freshKey(), forMs: 3_600_000 };
    const { taskId } = await submit(unique);
    await remove(taskId);
    expect(await submit(unique, { notify })).toMatchObject({ taskId, joined: true });
  });
});

describe('a task with a deduplication key', () => {
  test('is joined by later submits until it finishes', async () => {
    const key = freshKey();
    const first = await submit({ key });
    const second = await submit({ key });
    expect(first.joined).toBe(false);
    expect(second).toMatchObject({ taskId: first.taskId, joined: true });
    await stage.finish([first.taskId], { result: 7 });
    expect(await second.result()).toBe(7);
    const third = await submit({ key });
    expect(third.joined).toBe(false);
    expect(third.taskId).not.toBe(first.taskId);
  });

  test('reports its key', async () => {
    const key = freshKey();
    const { spec } = await (await submit({ key, forMs: 5 })).describe();
    expect(spec.unique).toMatchObject({ key, forMs: 5 });
  });

  test('rejects a duplicate with then: refuse', async () => {
    const key = freshKey();
    const { taskId } = await submit(refusing(key));
    await expect(submit(refusing(key))).rejects.toMatchObject({ code: 'task_duplicate', facts: { taskId } });
    await stage.finish([taskId]);
    expect((await submit(refusing(key))).joined).toBe(false);
  });

  test('does not block submits after it is deleted, even if its key remains', async () => {
    const key = freshKey();
    const { taskId } = await submit({ key });
    await stage.client.delete(stage.layout.task(taskId));
    expect((await submit({ key })).joined).toBe(false);
  });

  test('is unique per handler, among commands, or among all tasks', async () => {
    const key = freshKey();
    const requests: readonly TaskRequest[] = [
      { handler: 'sync', unique: { key } },
      { handler: 'mail', unique: { key } },
      { argv: ['sync'], unique: { key } },
      { handler: 'sync', unique: { key, scope: 'all' } },
      { argv: ['mail'], unique: { key } },
      { argv: ['mail'], unique: { key, scope: 'all' } },
    ];
    const tasks = await reeve.submitAll(requests);
    expect(tasks.map(({ joined }) => joined)).toEqual([false, false, false, false, true, true]);
  });

  test.each([
    ['is behind', { first: -7_200_000, second: 0, forMs: 3_600_000 }, true],
    ['is ahead of the next', { first: 7_200_000, second: 0, forMs: 0 }, false],
    ['is followed by one that is ahead', { first: 0, second: 7_200_000, forMs: 3_600_000 }, true],
  ])("counts forMs on the coordinators' clock if its submitter's clock %s", async (_, clocks, isJoined) => {
    const store = new UniqueStore(stage.client, stage.layout);
    const unique = { key: freshKey(), forMs: clocks.forMs };
    const submitAt = async (skewMs: number) => {
      const spec = buildSpec({ handler: 'sync', unique }, Date.now() + skewMs) as UniqueTask['spec'];
      const taskId = newTaskId();
      return { taskId, outcome: (await store.submit([{ taskId, spec }]))[0] };
    };
    await stage.finish([(await submitAt(clocks.first)).taskId]);
    expect((await submitAt(clocks.second)).outcome?.kind).toBe(isJoined ? 'taken' : 'submitted');
  });

  test('holds its key for forMs even after it finishes', async () => {
    const key = freshKey();
    const first = await submit({ key, forMs: 3_600_000 });
    await stage.finish([first.taskId], { result: 'done' });
    const second = await submit({ key, forMs: 3_600_000 });
    expect(second).toMatchObject({ taskId: first.taskId, joined: true });
    expect(await second.result()).toBe('done');
    await stage.client.multi([
      { op: 'delete', path: stage.layout.task(first.taskId) },
      { op: 'delete', path: stage.layout.status(first.taskId) },
    ]);
    const third = await submit({ key });
    expect(third.taskId).toBe(first.taskId);
    await expect(third.result()).rejects.toMatchObject({ code: 'task_unknown' });
  });

  test('releases its key on assignment with while: waiting', async () => {
    const options = { key: freshKey(), while: 'waiting' } as const;
    const first = await submit(options);
    expect(await submit(options)).toMatchObject({ taskId: first.taskId, joined: true });
    await give(first);
    const second = await submit(options);
    expect(second.joined).toBe(false);
    expect(await submit(options)).toMatchObject({ taskId: second.taskId, joined: true });
  });

  test('can be replaced until it is assigned', async () => {
    const options = refusing(freshKey(), 'replace');
    const first = await submit(options);
    const second = await submit(options);
    expect(second.joined).toBe(false);
    await expect(first.result()).rejects.toMatchObject({
      code: 'task_cancelled',
      message: expect.stringContaining(second.taskId),
      facts: { status: { error: { code: 'replaced' } } },
    });
    await give(second);
    expect(await submit(options)).toMatchObject({ taskId: second.taskId, joined: true });
  });

  test('can be replaced again after a manual retry', async () => {
    const options = refusing(freshKey(), 'replace');
    const first = await submit(options);
    await give(first);
    await stage.finish([first.taskId]);
    await first.retry();
    expect((await submit(options)).joined).toBe(false);
    expect((await first.finished()).error?.code).toBe('replaced');
  });

  test('accepts a plain string key in any Unicode normalization form', async () => {
    const key = freshKey();
    const first = await reeve.submit('sync', null, { unique: `Zu\u0308rich ${key}` });
    expect(await reeve.submit('sync', null, { unique: `Z\u00fcrich ${key}` })).toMatchObject({ taskId: first.taskId });
  });

  test.each<[UniqueOptions, string]>([
    [{ key: '' }, 'Invalid deduplication key ""'],
    [{ key: 'a\tb' }, 'Invalid deduplication key'],
    [{ key: 'x'.repeat(513) }, 'Invalid deduplication key'],
    [{ key: 'a', scope: 'queue' as 'all' }, '`unique.scope` must be one of handler, all; got "queue"'],
    [refusing('a', 'drop' as 'refuse'), '`unique.then` must be one of'],
    [{ key: 'a', forMs: -1 }, '`unique.forMs` must be an integer'],
    [{ key: 'a', while: 'running' as 'waiting' }, '`unique.while` must be one of'],
    [{ key: 'a', latestOnly: 'yes' as never }, '`unique.latestOnly` must be true or false'],
    [{ key: 'a', expectLatest: 'latest' }, '`unique.expectLatest` must be a task id'],
    [{ key: 'a', replaceWithinMs: 5 }, 'applies only to tasks that replace others'],
    [42 as unknown as UniqueOptions, '`unique` must be a string or an object'],
  ])('rejects %j', async (unique, message) => {
    await expect(submit(unique)).rejects.toMatchObject({
      code: 'invalid_task',
      message: expect.stringContaining(message),
    });
  });
});

/** Assigns the task to a worker as the primary would. */
async function give(task: Awaited<ReturnType<Reeve['submit']>>): Promise<void> {
  const { spec } = await task.describe();
  const { client, layout } = stage;
  await client.delete(layout.unstarted(spec.unique?.hash as string, task.taskId));
}

describe('a submit with a deduplication key', () => {
  test('and expectLatest is a duplicate of any task that the submitter has not seen', async () => {
    const key = freshKey();
    const follow = (expectLatest: string) => submit({ key, expectLatest });
    const first = await follow('none');
    await stage.finish([first.taskId]);
    expect(await follow('none')).toMatchObject({ taskId: first.taskId, joined: true });
    const [one, other] = await Promise.all([follow(first.taskId), follow(first.taskId)]);
    expect([one.taskId === first.taskId, other.taskId]).toEqual([false, one.taskId]);
    await stage.finish([one.taskId]);
    expect(await follow(first.taskId)).toMatchObject({ taskId: one.taskId, joined: true });
    const { finishedAt } = await one.finished();
    expect(await follow(`${one.taskId}@${finishedAt - 1}`)).toMatchObject({ taskId: one.taskId, joined: true });
    expect(await follow(`${one.taskId}@${finishedAt}`)).toMatchObject({ joined: false });
  });

  test('is idempotent by id, even after the task has finished and another holds the key', async () => {
    const key = freshKey();
    const id = newTaskId();
    const first = await submit({ key }, { id });
    expect(await submit({ key }, { id })).toMatchObject({ taskId: id, joined: false });
    await stage.finish([first.taskId]);
    const other = await submit({ key });
    expect(await submit({ key }, { id })).toMatchObject({ taskId: id, joined: false });
    expect(await submit({ key }, { id: newTaskId() })).toMatchObject({ taskId: other.taskId, joined: true });
  });

  test('rejects the id of a different task', async () => {
    const id = newTaskId();
    await submit({ key: freshKey() }, { id });
    await expect(submit({ key: freshKey() }, { id })).rejects.toMatchObject({ code: 'task_exists' });
  });
});

describe('a batch with deduplication keys', () => {
  test('creates one task for a repeated key', async () => {
    const [a, b] = [freshKey(), freshKey()];
    const requests = [a, b, a, undefined, a, b, undefined].map((key) => ({
      handler: 'sync',
      ...(key === undefined ? {} : { unique: { key } }),
    }));
    const tasks = await reeve.submitAll(requests, { batchMax: 3 });
    const ids = tasks.map(({ taskId }) => taskId);
    expect(tasks.filter(({ joined }) => !joined)).toHaveLength(4);
    expect(new Set([ids[0], ids[2], ids[4]]).size).toBe(1);
    expect(new Set([ids[1], ids[5]]).size).toBe(1);
    expect(new Set(ids).size).toBe(4);
  });

  test('rejects with the first refused duplicate', async () => {
    const key = freshKey();
    const { taskId } = await submit({ key });
    const submitting = reeve.submitAll([{ handler: 'sync' }, { handler: 'sync', unique: refusing(key) }]);
    await expect(submitting).rejects.toMatchObject({ code: 'task_duplicate', facts: { taskId } });
  });
});

describe('a finished task with a deduplication key', () => {
  test('takes its key again when it is retried', async () => {
    const key = freshKey();
    const task = await submit({ key });
    await stage.finish([task.taskId]);
    await task.retry();
    expect(await submit({ key })).toMatchObject({ taskId: task.taskId, joined: true });
  });

  test('cannot be retried while another task holds the key', async () => {
    const key = freshKey();
    const task = await submit({ key });
    await stage.finish([task.taskId]);
    const other = await submit({ key });
    await expect(task.retry()).rejects.toMatchObject({ code: 'key_taken', facts: { taskId: other.taskId } });
    await stage.finish([other.taskId]);
    await task.retry();
    expect(await submit({ key })).toMatchObject({ taskId: task.taskId, joined: true });
    await expect(other.retry()).rejects.toMatchObject({ code: 'key_taken' });
  });
});

describe('a finished task with latestOnly', () => {
  const SUPERSEDED = { code: 'key_taken', facts: { reason: 'superseded' } };

  async function finish(key: string, options?: SubmitOptions) {
    const task = await submit({ key, latestOnly: true }, options);
    await stage.finish([task.taskId]);
    return task;
  }

  test('can be retried only while it is the last to have taken its key', async () => {
    const key = freshKey();
    const [first, second] = [await finish(key), await finish(key)];
    await expect(first.retry()).rejects.toMatchObject({ ...SUPERSEDED, facts: { taskId: second.taskId } });
    await expect(first.retry({ fresh: true })).rejects.toMatchObject(SUPERSEDED);
    await second.retry();
    expect(await submit({ key })).toMatchObject({ taskId: second.taskId, joined: true });
  });

  test('stays superseded when its successor and the key are deleted', async () => {
    const key = freshKey();
    const [first, second] = [await finish(key), await finish(key, { tags: { turn: key } })];
    const { client, layout } = stage;
    const path = layout.unique(((await second.describe()).spec.unique as UniqueKey).hash);
    expect(await reeve.tasks.delete({ tags: { turn: key } })).toMatchObject({ done: 1 });
    await expect(first.retry()).rejects.toMatchObject(SUPERSEDED);
    await client.multi([
      { op: 'delete', path: `${path}/${second.taskId}` },
      { op: 'delete', path },
    ]);
    await expect(first.retry()).rejects.toMatchObject(SUPERSEDED);
  });

  test('is superseded by a task that runs between the read and the write of its retry', async () => {
    const key = freshKey();
    const first = await finish(key);
    const { client, layout } = stage;
    jest.spyOn(client, 'multi').mockImplementationOnce(async (parts) => {
      await finish(key);
      return client.multi(parts);
    });
    const retried = new TaskChangesStore(client, layout).retry(first.taskId as TaskId);
    await expect(retried).rejects.toMatchObject({ code: 'task_superseded' });
  });
});

test('a task that is retried just before its key is taken over keeps the key', async () => {
  const key = freshKey();
  const first = await submit({ key });
  await stage.finish([first.taskId]);
  const { spec } = await first.describe();
  const task = { taskId: newTaskId(), spec: { ...spec, unique: spec.unique as UniqueKey } };
  // The store has read the key and is about to write.
  const { client, layout } = stage;
  jest.spyOn(client, 'multi').mockImplementationOnce(async (parts) => {
    await first.retry();
    return client.multi(parts);
  });
  const store = new UniqueStore(client, layout);
  expect(await store.submit([task])).toEqual([{ kind: 'taken', by: first.taskId }]);
  expect(await store.submit([task])).toEqual([{ kind: 'taken', by: first.taskId }]);
});

describe('concurrent submits of one key, while its tasks finish and are retried,', () => {
  test('never create two unfinished tasks, and always get a task', async () => {
    const key = freshKey();
    const follower = await Unfinished.follow(stage);
    const clients = await Promise.all(Array.from({ length: 6 }, () => stage.reeve()));
    const request = { handler: 'sync', unique: { key } };
    const accepted = new Set<TaskId>();
    const submitters = clients.map(async (client, i) => {
      for (let round = 0; round < 30; round += 1) {
        const requests = i % 2 === 0 ? [request] : [request, request];
        const tasks = await client.submitAll(requests);
        expect(tasks).toHaveLength(requests.length);
        for (const { taskId, joined } of tasks) if (!joined) accepted.add(taskId);
      }
    });
    const submitting = Promise.all(submitters);
    await follower.finishUntil(submitting, async () => {
      const [first] = accepted;
      if (first !== undefined) await reeve.task(first).retry().catch(expectRefusal);
    });
    expect(follower.most).toBe(1);
    expect(accepted.size).toBeGreaterThan(1);
  });
});

/** Tracks the unfinished tasks exactly, by observing every change in order. */
class Unfinished {
  readonly #stage: Stage;
  readonly #tasks = new Set<TaskId>();
  readonly #known = new Set<TaskId>();
  /** The peak count. */
  most = 0;

  private constructor(stage: Stage) {
    this.#stage = stage;
  }

  static async follow(stage: Stage): Promise<Unfinished> {
    const unfinished = new Unfinished(stage);
    await stage.client.watch(stage.layout.root, 'persistent_recursive', (event) => unfinished.#see(event));
    return unfinished;
  }

  /** Keeps finishing all unfinished tasks, and runs a callback in between. */
  async finishUntil(over: Promise<unknown>, between: () => Promise<void>): Promise<void> {
    let isOver = false;
    const ending = over.finally(() => {
      isOver = true;
    });
    ending.catch(() => {});
    while (!isOver) {
      for (const taskId of [...this.#tasks]) await this.#stage.finish([taskId]);
      await this.#stage.client.exists(this.#stage.layout.root);
      await between();
    }
    await ending;
  }

  #see({ type, path }: { readonly type: string; readonly path: string }): void {
    const place = this.#stage.layout.locate(path);
    if (place?.kind !== 'task' && place?.kind !== 'status') return;
    if (place.kind === 'task') this.#known.add(place.taskId);
    const isUnfinished = place.kind === 'task' ? type === 'created' : type === 'deleted';
    if (isUnfinished && this.#known.has(place.taskId)) this.#tasks.add(place.taskId);
    else this.#tasks.delete(place.taskId);
    this.most = Math.max(this.most, this.#tasks.size);
  }
}

function expectRefusal(error: unknown): void {
  expect(error).toMatchObject({ code: expect.stringMatching(/^(key_taken|task_not_finished)$/) });
}
