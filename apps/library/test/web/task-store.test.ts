import { afterEach, expect, jest, test } from '@jest/globals';
import type { TaskSnapshot } from '../../src/browser/task-snapshot.ts';
import type { TaskSource } from '../../src/browser/task-source.ts';
import { TaskStore } from '../../src/browser/task-store.ts';
import { CONSOLE, FakeConsole, toRefusal, toToken, toWaits, until } from './fake-console.ts';

const RUNNING = { type: 'state', state: 'running' };
const chunk = (value: string, step = 'a', stream = 'answer') => ({ type: 'chunk', stream, step, value });

const subscriptions: (() => void)[] = [];
afterEach(() => {
  for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
  jest.useRealTimers();
});

/** Stops the store's timers, and returns a wait that needs none. */
function freezeTime() {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
  return async (holds: () => unknown) => {
    for (let turns = 0; turns < 1_000 && !holds(); turns += 1) await new Promise(setImmediate);
    expect(holds()).toBeTruthy();
  };
}

function open(server: FakeConsole, source: TaskSource = { console: CONSOLE, token: toToken(1) }) {
  const store = new TaskStore({ ...source, fetch: server.fetch });
  const rendered: TaskSnapshot[] = [];
  const unsubscribe = store.subscribe(() => rendered.push(store.getSnapshot()));
  subscriptions.push(unsubscribe);
  const click = (name: string, seen = store.getSnapshot()) => store.sendSignal({ name, payload: 1 }, seen.waits);
  return { store, rendered, unsubscribe, click, now: store.getSnapshot };
}

test('TaskStore shows a backlog at once, applies resets, and ends with the result', async () => {
  const until = freezeTime();
  const server = new FakeConsole();
  server.send(chunk('a1'), chunk('b1', 'b'), chunk('x', 'b', 'other'), { type: 'published', value: 5 }, RUNNING);
  const { rendered, now } = open(server);
  await until(() => now().state);
  expect(rendered).toMatchObject([
    { connection: 'open', published: 5, streams: { answer: ['a1', 'b1'], other: ['x'] } },
  ]);

  server.send({ type: 'reset', stream: 'answer', step: 'b' }, chunk('b2', 'b'));
  await until(() => now().streams.answer?.at(-1) === 'b2');
  expect(now().streams.answer).toEqual(['a1', 'b2']);
  expect(now().streams.other).toBe(rendered[0]?.streams.other);

  server.send({ type: 'reset' }, { type: 'finished', outcome: 'succeeded', result: 7 });
  await until(() => now().connection === 'closed');
  expect([now().state, now().result, now().streams]).toEqual(['succeeded', 7, {}]);
});

test('TaskStore resumes without a gap after an error, an expired token and a new subscription', async () => {
  const server = new FakeConsole();
  server.send(chunk('1'), RUNNING);
  const { store, now, rendered, unsubscribe } = open(server, {
    console: CONSOLE,
    token: toToken(1),
    refresh: () => toToken(1, 1),
  });
  await until(() => now().state);
  server.refuse = ({ token }) => (token === toToken(1) ? toRefusal(401, 'no_key') : undefined);
  server.disconnect();
  server.send(chunk('2'));
  await until(() => now().streams.answer?.length === 2);

  unsubscribe();
  await until(() => server.readers === 0);
  server.send(chunk('3'), RUNNING);
  subscriptions.push(store.subscribe(() => {}));
  await until(() => now().streams.answer?.at(-1) === '3');
  expect(now()).toMatchObject({ connection: 'open', streams: { answer: ['1', '2', '3'] } });
  expect(rendered.map(({ connection }) => connection)).toContain('reconnecting');
  expect(server.reads.at(-1)).toEqual({ after: '3', token: toToken(1, 1) });
});

test('TaskStore stops for good when the task is gone', async () => {
  const server = new FakeConsole();
  server.send(toWaits('a'), RUNNING, { type: 'unavailable', code: 'stream_expired' });
  const { store, now, unsubscribe } = open(server);
  await until(() => now().connection === 'closed');
  unsubscribe();
  subscriptions.push(store.subscribe(() => {}));
  store.update({ console: CONSOLE, token: toToken(1, 1), fetch: server.fetch });
  expect(now()).toMatchObject({
    state: 'unavailable',
    connection: 'closed',
    waits: [],
    error: { code: 'stream_expired' },
  });
  expect(server.reads).toHaveLength(1);
});

test('TaskStore continues after a refusal when it gets a new token', async () => {
  const server = new FakeConsole();
  server.send(RUNNING);
  server.refuse = ({ token }) => (token === toToken(1) ? toRefusal(403, 'not_allowed') : undefined);
  const { store, now } = open(server);
  await until(() => now().state === 'unavailable');
  store.update({ console: CONSOLE, token: toToken(1, 1), fetch: server.fetch });
  await until(() => now().state === 'running');
  expect(now().error).toBeUndefined();
});

test('sendSignal() sends one decision for a double click, and none for a late click', async () => {
  const until = freezeTime();
  const server = new FakeConsole();
  server.send(toWaits('first'), RUNNING);
  const { now, click } = open(server);
  await until(() => now().state);
  const stale = now();
  expect(await Promise.all([click('approve'), click('approve', stale), click('reject', stale)])).toEqual([
    true,
    false,
    false,
  ]);

  server.send(toWaits('second'), chunk('seen'));
  await until(() => now().streams.answer);
  expect([now().waits, await click('approve')]).toEqual([[], false]);
  jest.advanceTimersByTime(500);
  expect([now().waits.length, await click('approve', stale)]).toEqual([1, false]);
  expect(server.writes).toMatchObject([['/signals/approve', { wait: { name: 'first', startedAt: 1 }, payload: 1 }]]);
});

test('sendSignal() shows the wait again after a failure, and refuses to guess between two waits', async () => {
  const server = new FakeConsole();
  server.send(toWaits('a', 'b'), RUNNING);
  const { store, now, click } = open(server);
  await until(() => now().state);
  await expect(click('approve')).rejects.toMatchObject({ code: 'invalid_argument' });
  const answer = () => store.sendSignal({ name: 'approve', payload: 1, wait: 'b' }, now().waits);
  server.refuse = () => toRefusal(403, 'not_allowed');
  await expect(answer()).rejects.toMatchObject({ code: 'refused' });
  server.refuse = () => toRefusal(409, 'wait_closed');
  expect([await answer(), now().waits.map(({ name }) => name)]).toEqual([false, ['a']]);
});

test("TaskStore reads the application's route, and calls its actions", async () => {
  const server = new FakeConsole();
  server.send(toWaits('a'), RUNNING);
  const sendSignal = jest.fn(async (..._: unknown[]) => false);
  const { store, now, click } = open(server, { url: '/events', sendSignal });
  await until(() => now().state);
  expect([await click('approve'), sendSignal.mock.calls]).toEqual([
    false,
    [['approve', 1, { wait: toWaits('a').waits[0] }]],
  ]);
  await expect(store.cancel()).rejects.toMatchObject({ code: 'invalid_argument' });
});
