import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Coordination } from '@reeve/client';
import { runWorker } from '@reeve/library/worker';
import { ensurePath } from '@reeve/recipes';
import { durableHandler, type OpenWait, ReeveError, type TaskHandle } from '@reeve/sdk';
import { getSession, type SubmittedTask } from '@reeve/sdk/following';
import { connect, type FollowedEvent, newTaskId, openTask } from '@reeve/sdk-core/http';
import { TaskChangesStore } from '@reeve/task-store';
import { atTestEnd, eventually } from '@reeve/testkit';
import { CHAT_TEXT, chat, type HttpStage, hasWait, readUntil, startHttpStage, toText } from './http-stage.ts';

const GRANT = { streams: ['answer'], signals: ['approve'], cancel: true };

const rounds = durableHandler({
  run: async (round: number, context) => {
    await context.waitForSignal('approve');
    return context.restart(round + 1);
  },
});

const parent = durableHandler({
  run: async (_: null, context) => {
    const child = await context.submit(chat, 'q', { childKey: 'chat', queue: 'default' });
    context.publish(child.taskId);
    return child.result();
  },
});

const quote = durableHandler({ run: (_: null, { step }) => step('price', () => 42) });

let stage: HttpStage;

beforeAll(async () => {
  stage = await startHttpStage({ history: true });
  const worker = await runWorker({ connect: stage.connect, handlers: { rounds, parent, quote }, signals: [] });
  atTestEnd(() => worker.stop());
});

afterEach(() => void jest.restoreAllMocks());

const open = async (taskId: string) =>
  openTask({ console: stage.url, token: await stage.reeve.task(taskId).createToken(GRANT) });

function awaitWait(task: TaskHandle, after?: OpenWait): Promise<OpenWait> {
  const find = async () => (await task.describe()).waits?.find(({ startedAt }) => startedAt !== after?.startedAt);
  return eventually(find, { what: 'a wait opens' });
}

/** Deletes a task from the tree once it is archived, as retention does. */
async function expire(task: TaskHandle): Promise<void> {
  const { connection, layout, history } = getSession(stage.reeve);
  await eventually(async () => (await history.get([task.taskId])).size > 0, { what: 'the task is archived' });
  await connection.run((client) => new TaskChangesStore(client, layout).remove([task.taskId]));
}

/** Runs `interfere` before the first matching call of a method by any client in this process. */
async function interpose<Name extends 'watch' | 'multi' | 'multiRead'>(
  name: Name,
  matches: (first: Parameters<Coordination[Name]>[0]) => boolean,
  interfere: () => Promise<unknown>,
): Promise<void> {
  const prototype = await getSession(stage.reeve).connection.run(async (client) => Object.getPrototypeOf(client));
  const original = prototype[name];
  const spy = jest.spyOn(prototype, name as string).mockImplementation(async function (this: unknown, ...args) {
    if (matches(args[0] as never)) {
      spy.mockRestore();
      await interfere();
    }
    return original.apply(this, args);
  });
}

test('events() reports a wait after the text that precedes it, even if both appear while it reads', async () => {
  const task = await stage.reeve.submit(chat, 'q', { delay: '1h' });
  const steps = getSession(stage.reeve).layout.stepsOf(task.taskId);
  await interpose(
    'watch',
    (path) => path === steps,
    () => task.start().then(() => awaitWait(task)),
  );
  expect(toText(await readUntil<FollowedEvent>(task.events({ waits: true }), hasWait))).toBe(CHAT_TEXT);
});

test('a token outlasts a restart, and its answer to an earlier wait does not reach the new one', async () => {
  const task = await stage.reeve.submit('rounds', 1);
  const browser = await open(task.taskId);
  const first = await awaitWait(task);
  await browser.sendSignal('approve', null, { wait: first });
  const second = await awaitWait(task, first);
  await expect(browser.sendSignal('approve', null, { wait: first })).rejects.toMatchObject({ code: 'wait_closed' });
  expect(await readUntil<FollowedEvent>(browser.follow(), hasWait)).toContainEqual(
    expect.objectContaining({ waits: [{ ...first, startedAt: second.startedAt }] }),
  );
  await browser.sendSignal('approve', null, { wait: second });
  await browser.cancel();
  expect((await task.finished()).outcome).toBe('cancelled');
});

test('an answer to a wait from before a manual retry is refused', async () => {
  const task = await stage.reeve.submit(chat, 'q');
  const first = await awaitWait(task);
  await task.cancel();
  await task.finished();
  await task.retry();
  const second = await awaitWait(task, first);
  await expect(task.sendSignal('approve', 'old', { wait: first })).rejects.toMatchObject({ code: 'wait_closed' });
  await task.sendSignal('approve', 'new', { wait: second });
  expect(await task.result()).toEqual({ approved: 'new' });
});

test("a child's token follows and answers the child, and its parent's does not", async () => {
  const task = await stage.reeve.submit('parent');
  const childId = await eventually(async () => (await task.describe()).published as string, { what: 'the child' });
  const [ofParent, ofChild] = await Promise.all([open(task.taskId), open(childId)]);
  expect(toText(await readUntil<FollowedEvent>(ofChild.follow(), hasWait))).toBe(CHAT_TEXT);
  const wait = await awaitWait(stage.reeve.task(childId));
  await expect(ofParent.sendSignal('approve', 'parent', { wait })).rejects.toMatchObject({ code: 'wait_closed' });
  await ofChild.sendSignal('approve', 'child', { wait });
  expect(await task.result()).toEqual({ approved: 'child' });
  expect(toText(await readUntil<FollowedEvent>(ofParent.follow()))).toBe('');
});

test.each(['sendSignal', 'cancel'] as const)(
  "a token's %s() misses a task that takes the id just before its write",
  async (call) => {
    const id = newTaskId();
    const first = await stage.reeve.submit('idle', null, { id });
    const bound = (first as SubmittedTask).bindTo((await first.describe()).spec.submittedAt);
    const cancelPath = getSession(stage.reeve).layout.cancel(id);
    const replace = jest.fn(async () => {
      await first.cancel();
      await expire(first);
      await stage.reeve.submit('idle', null, { id });
    });
    await interpose(
      'multi',
      (parts) => parts.some(({ path }) => path === cancelPath || path.includes('/approve~')),
      replace,
    );
    await Promise.allSettled([call === 'cancel' ? bound.cancel() : bound.sendSignal('approve')]);
    expect(replace).toHaveBeenCalled();
    const second = stage.reeve.task(id);
    await expect(bound.cancel()).rejects.toMatchObject({ code: 'task_finished' });
    await expect(bound.sendSignal('approve')).rejects.toMatchObject({ code: 'task_finished' });
    const { state, cancel } = await second.describe();
    expect([state, cancel, (await second.steps()).signals]).toEqual(['waiting', undefined, []]);
  },
);

test('the token of an archived task gets nothing, and the tries of its steps are kept', async () => {
  const task = await stage.reeve.submit('flaky');
  const browser = await open(task.taskId);
  await expire(task);
  await expect(open(task.taskId)).rejects.toMatchObject({ code: 'stream_expired' });
  await expect(readUntil(browser.follow())).rejects.toMatchObject({ code: 'stream_expired' });
  await expect(browser.sendSignal('approve')).rejects.toMatchObject({ code: 'task_unknown' });
  await expect(browser.cancel()).rejects.toMatchObject({ code: 'task_unknown' });
  expect((await task.steps()).entries).toMatchObject([{ archived: true, failedTries: [{ attempt: 1 }], lastTry: {} }]);
});

describe('for an outbox row,', () => {
  beforeAll(async () => {
    const { connection, layout } = getSession(stage.reeve);
    // An outbox without a report may hold any row.
    await connection.run((client) => ensurePath(client, `${layout.outboxes}/shop`));
  });

  test.each(['reeve', 'reeve/http'])('createToken() waits in %s until the task is submitted', async (module) => {
    const reeve = module === 'reeve' ? stage.reeve : connect({ console: `${stage.url}/#key=${stage.console.key}` });
    const id = newTaskId();
    const joinPath = getSession(stage.reeve).layout.outboxJoin(id);
    await interpose(
      'multiRead',
      (parts) => parts.some(({ path }) => path === joinPath),
      () => stage.reeve.submit('echo', 'relayed', { id }),
    );
    const browser = openTask({ console: stage.url, token: await reeve.task(id).createToken() });
    expect((await readUntil<FollowedEvent>(browser.follow())).at(-1)).toMatchObject({ result: 'relayed' });
  });

  test.each<[string, (task: SubmittedTask) => Promise<unknown>]>([
    ['createToken()', (task) => task.createToken()],
    ['describe()', (task) => task.describe()],
    ['steps()', (task) => task.steps()],
  ])('%s finds a task that is submitted and finishes during the search of history', async (_, read) => {
    const { history } = getSession(stage.reeve);
    const id = newTaskId();
    jest.spyOn(history, 'get').mockImplementationOnce(async () => {
      await stage.reeve.submit('quote', null, { id });
      await eventually(async () => (await history.get([id])).size > 0, { what: 'history has the task' });
      return history.get([id]);
    });
    const task = stage.reeve.task(id) as SubmittedTask;
    const [raced, later] = [await read(task), await read(task)];
    expect(raced).toEqual(typeof later === 'string' ? expect.any(String) : later);
  });

  test('retry() submits no copy of a task that is submitted and finishes during the search of history', async () => {
    const { history } = getSession(stage.reeve);
    const id = newTaskId();
    jest.spyOn(history, 'get').mockImplementationOnce(async () => {
      await stage.reeve.submit('echo', 'relayed', { id });
      await eventually(async () => (await history.get([id])).size > 0, { what: 'history has the task' });
      return history.get([id]);
    });
    await expect(stage.reeve.task(id).retry()).rejects.toMatchObject({ code: 'task_unknown' });
  });

  test.each([
    ['describe', 1],
    ['createToken', 3],
  ] as const)('%s() finds a task that is submitted during failed search %i of history', async (method, search) => {
    const id = newTaskId();
    let searches = 0;
    jest.spyOn(getSession(stage.reeve).history, 'get').mockImplementation(async () => {
      if (++searches === search) await stage.reeve.submit('echo', 'relayed', { id });
      throw new ReeveError({ code: 'history_unavailable' }, 'Task history is unavailable.');
    });
    await stage.reeve.task(id)[method]();
    expect(searches).toBe(search);
  });

  test('createToken() rejects with task_unknown if the relay is down', async () => {
    await expect(stage.reeve.task(newTaskId()).createToken()).rejects.toMatchObject({
      facts: { code: 'task_unknown', reason: 'outbox_pending' },
    });
  });
});
