import { beforeAll, describe, expect, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { connect, type FollowedEvent, type HttpReeve, newTaskId, openTask } from '@reeve/sdk-core/http';
import { describeExactly } from '@reeve/testkit/values';
import {
  add,
  CHAT_TEXT,
  chat,
  echo,
  fail,
  flaky,
  gates,
  type HttpStage,
  hasWait,
  readUntil,
  startHttpStage,
  toText,
} from './http-stage.ts';

let stage: HttpStage;

beforeAll(async () => {
  stage = await startHttpStage({ history: true });
});

const CLIENTS: Readonly<Record<string, () => HttpReeve>> = {
  // The assignment proves that the SDK has every member of the HTTP client.
  reeve: () => stage.reeve satisfies Record<keyof HttpReeve, unknown> as unknown as HttpReeve,
  'reeve/http': () => connect({ console: `${stage.url}/#key=${stage.console.key}` }),
};

describe.each(Object.keys(CLIENTS))('%s', (name) => {
  let reeve: HttpReeve;
  beforeAll(() => {
    reeve = CLIENTS[name]?.() as HttpReeve;
  });
  const startChat = async () => {
    const task = await reeve.submit(chat, 'a secret question');
    const before = await readUntil<FollowedEvent>(task.events({ waits: true }), hasWait);
    return { task, before };
  };

  test('submit() applies the defaults of a handler under its own options, and types the result', async () => {
    const task = await reeve.submit(add, { a: 1, b: 2 }, { priority: 5, tags: { a: 'b' }, runAt: new Date(0) });
    const { sum }: { sum: number } = await task.result();
    expect([sum, task.joined]).toEqual([3, false]);
    expect(await task.describe()).toMatchObject({
      taskId: task.taskId,
      state: 'succeeded',
      spec: { queue: 'sums', priority: 5, timeoutMs: 60_000, tags: { a: 'b' } },
    });
    expect(await task.describe()).toEqual(await stage.reeve.task(task.taskId).describe());
  });

  test('submit() takes a name, with the type of its handler', async () => {
    const task = await reeve.submit<typeof add>('add', { a: 2, b: 2 });
    expect((await task.result()).sum).toBe(4);
    // @ts-expect-error The payload has the wrong type.
    const wrong = await reeve.submit<typeof add>('add', { a: 'one' });
    expect((await wrong.finished()).outcome).toBe('failed');
    expect(await (await reeve.submit('echo')).result()).toBeNull();
  });

  test('submit() is idempotent by id, and returns the id of a task that it joins', async () => {
    const id = newTaskId();
    await reeve.submit('idle', 1, { id, delay: '1h' });
    expect(await reeve.submit('idle', 1, { id, delay: '1h' })).toMatchObject({ taskId: id, joined: false });
    await expect(reeve.submit('idle', 2, { id })).rejects.toMatchObject({ code: 'task_exists', facts: { taskId: id } });
    const { taskId } = await reeve.submit('idle', 1, { unique: name });
    expect(await reeve.submit('idle', 2, { unique: name })).toMatchObject({ taskId, joined: true });
    // biome-ignore lint/suspicious/noThenProperty: the option has this name.
    const refused = reeve.submit('idle', 3, { unique: { key: name, then: 'refuse' } });
    await expect(refused).rejects.toMatchObject({ code: 'task_duplicate', facts: { taskId } });
    expect((await reeve.find({ handler: { name: 'idle' }, unique: name }))?.taskId).toBe(taskId);
    expect(await reeve.find({ handler: 'idle', unique: 'a&b=c d' })).toBeUndefined();
  });

  test('submit() sends a signal to the holder of the key, or to the new task', async () => {
    const signal = { name: 'approve', payload: 7, by: 'ann' };
    const started = await reeve.submit(chat, 'q', { unique: `new ${name}`, signal });
    expect([started.joined, await started.result()]).toEqual([false, { approved: 7 }]);
    const holder = await reeve.submit(chat, 'q', { unique: `held ${name}` });
    const joined = await reeve.submit(chat, 'q', { unique: `held ${name}`, signal });
    expect([joined.taskId, joined.joined, await joined.result()]).toEqual([holder.taskId, true, { approved: 7 }]);
  });

  test('rich values arrive equal, inline and through the blob store', async () => {
    for (const size of [1, 250_000]) {
      const sent = { at: new Date(5), byId: new Map([[1n, Buffer.alloc(size)]]), note: undefined };
      const echoed = await reeve.submit(echo, sent);
      const { task } = await startChat();
      await task.sendSignal('approve', sent);
      const last = (await readUntil<FollowedEvent>(task.events())).at(-1) as { result?: { approved: unknown } };
      const arrived = [await echoed.result(), await echoed.payload(), last.result?.approved];
      expect(arrived.map((one) => describeExactly(one) === describeExactly(sent))).toEqual([true, true, true]);
    }
  });

  test('large payloads, results and signals arrive whole', async () => {
    const large = 'ü'.repeat(1_200_000);
    const echoed = await reeve.submit(echo, large);
    expect([(await echoed.result()) === large, (await echoed.payload()) === large]).toEqual([true, true]);
    expect(await (await reeve.submit(echo, { small: 1 })).payload()).toEqual({ small: 1 });
    const { task } = await startChat();
    await task.sendSignal('approve', large);
    const last = (await readUntil<FollowedEvent>(task.events())).at(-1);
    expect(JSON.stringify(last).includes(large)).toBe(true);
  });

  test('submitAll() keeps the order across batches, and submits none if one is invalid', async () => {
    const requests = [0, 1, 2, 3, 4].map((payload) => ({ handler: 'echo', payload, id: newTaskId() }));
    const invalid = reeve.submitAll([...requests, { handler: 'echo', priority: 1e6 }], { batchMax: 2 });
    await expect(invalid).rejects.toMatchObject({ code: 'invalid_task', facts: { index: 5 } });
    await expect(reeve.task(requests[0]?.id ?? '').describe()).rejects.toMatchObject({ code: 'task_unknown' });
    const tasks = await reeve.submitAll(requests, { batchMax: 2 });
    expect(await Promise.all(tasks.map((task) => task.result()))).toEqual([0, 1, 2, 3, 4]);
    const twice = await reeve.submitAll([1, 2].map(() => ({ handler: 'idle', unique: `all ${name}` })));
    expect(twice[1]).toMatchObject({ taskId: twice[0]?.taskId, joined: true });
    expect(await reeve.submitAll([])).toEqual([]);
  });

  test('an unknown option is refused', async () => {
    await expect(reeve.submit(echo, 1, { retrys: 1 } as object)).rejects.toMatchObject({ code: 'invalid_task' });
  });

  test('result() rejects with the final status, and waits for an id that is yet to be submitted', async () => {
    const failed = (await reeve.submit(fail)).result();
    const status = { outcome: 'failed', error: { message: 'a secret message' } };
    await expect(failed).rejects.toMatchObject({ name: 'ReeveError', code: 'task_failed', facts: { status } });
    const id = newTaskId();
    const early = Promise.all([reeve.task(id).result(), readUntil<FollowedEvent>(reeve.task(id).events())]);
    await expect(reeve.task(id).describe()).rejects.toMatchObject({ code: 'task_unknown' });
    await reeve.submit(echo, 'late', { id });
    expect(await early).toMatchObject(['late', [{ type: 'finished', result: 'late' }]]);
  });

  test('cancel() cancels once, and later writes get the final status', async () => {
    const task = await reeve.submit('idle');
    await task.cancel({ reason: 'not needed' });
    await expect(task.result()).rejects.toMatchObject({ code: 'task_cancelled' });
    const finished = { code: 'task_finished', facts: { status: { outcome: 'cancelled' } } };
    await expect(task.cancel()).rejects.toMatchObject(finished);
    await expect(task.sendSignal('approve')).rejects.toMatchObject(finished);
  });

  test('retry() runs a finished task again, and refuses an unfinished one', async () => {
    const { task } = await startChat();
    await expect(task.retry()).rejects.toMatchObject({ code: 'task_not_finished' });
    await task.cancel();
    await task.finished();
    const { taskId } = task;
    const reopen = [{ taskId, name: 'approval', kind: 'signal', state: 'interrupted' }];
    expect(await task.retry()).toEqual({ taskId, reopen, discard: [], kept: [] });
    expect((await task.describe()).status).toBeUndefined();
  });

  test('sendSignal() answers one wait, once per id', async () => {
    const { task } = await startChat();
    expect(await task.sendSignal('approve', 1, { wait: 'approval', id: 'a' })).toEqual({ duplicate: false });
    expect(await task.sendSignal('approve', 1, { wait: 'approval', id: 'a' })).toEqual({ duplicate: true });
    await expect(task.sendSignal('approve', 2, { wait: 'approval' })).rejects.toMatchObject({ code: 'wait_closed' });
    expect(await task.result()).toEqual({ approved: 1 });
  });

  test('stream() and events() filter, and resume after any event', async () => {
    const { task, before } = await startChat();
    await task.sendSignal('approve');
    await task.result();
    const chunks = await readUntil<FollowedEvent>(task.stream('answer'));
    expect([toText(before), toText(chunks), chunks.length]).toEqual([CHAT_TEXT, CHAT_TEXT, 3]);
    expect(await readUntil(task.stream('answer', { after: chunks[0]?.id }))).toEqual(chunks.slice(1));
    const none = await readUntil<FollowedEvent>(task.events({ streams: [] }));
    expect(none).toMatchObject([{ type: 'published' }, { type: 'finished', result: { approved: null } }]);
    expect(await readUntil(task.events({ after: none[1]?.id }))).toEqual(none);
    const both = await readUntil<FollowedEvent>(task.events({ streams: ['notes', 'answer'] }));
    expect(both.filter(({ type }) => type === 'chunk')).toHaveLength(4);
  });

  test('events() reports each state, and a reset when a step runs again', async () => {
    const [id, gate] = [newTaskId(), deferred()];
    gates.set(id, gate.promise);
    const task = await reeve.submit(flaky, null, { id, delay: '1h' });
    const seen: string[] = [];
    for await (const event of task.events({ state: true })) {
      seen.push(event.type === 'state' ? event.state : event.type === 'chunk' ? `${event.value}` : event.type);
      if (seen.length === 1) await stage.reeve.task(id).start();
      if (seen.includes('running') && seen.includes('try 1')) gate.resolve();
    }
    expect(seen[0]).toBe('waiting');
    expect(seen.filter((one) => !/waiting|running/.test(one))).toEqual(['try 1', 'reset', 'try 2', 'finished']);
  });

  test('streamResponse() sends the state if the request asks, and the waits only if the route offers them', async () => {
    const { task } = await startChat();
    const read = async (query: string, options = {}) => {
      const text = await task.streamResponse(new Request(`http://app/?${query}`), options).text();
      return [...text.matchAll(/^data: (.*)$/gm)].map(([, json = '']) => JSON.parse(json).type).join();
    };
    const backlog = 'chunk,chunk,chunk,chunk,published';
    expect(await read('pollMs=0&waits=true')).toBe(`${backlog},state`);
    expect(await read('pollMs=0', { waits: true })).toBe(`${backlog},waits,state`);
    const fetch = async (url: unknown, init?: RequestInit) =>
      task.streamResponse(new Request(`${url}`, init), { waits: true });
    const followed = await readUntil<FollowedEvent>(openTask({ url: 'http://app/?a=1', fetch }).follow(), hasWait);
    expect(toText(followed)).toBe(CHAT_TEXT);
    await task.sendSignal('approve');
    await task.result();
    expect(await read('')).toBe(`${backlog},finished`);
    expect(task.streamResponse(new Request('http://app/?lastEventId=0-end')).status).toBe(204);
    expect(task.streamResponse(new Request('http://app/?lastEventId=x')).status).toBe(400);
  });

  test('createToken() lets a browser read the listed streams, see and answer the listed waits, and get the result', async () => {
    const { task } = await startChat();
    const token = await task.createToken({ streams: ['answer'], signals: ['approve'], by: 'ann' });
    const browser = openTask({ console: stage.url, token });
    const before = await readUntil<FollowedEvent>(browser.follow(), ({ type }) => type === 'state');
    expect(toText(before)).toBe(CHAT_TEXT);
    expect(before.find(hasWait)).toMatchObject({ waits: [{ name: 'approval', signals: ['approve'] }] });
    const notAllowed = { code: 'refused', facts: { reason: 'not_allowed' } };
    await expect(browser.sendSignal('secret-override')).rejects.toMatchObject(notAllowed);
    await expect(browser.cancel()).rejects.toMatchObject(notAllowed);
    await browser.sendSignal('approve', 'yes', { wait: 'approval' });
    const after = await readUntil<FollowedEvent>(browser.follow({ after: before.at(-1)?.id }));
    expect(after.at(-1)).toMatchObject({ type: 'finished', result: { approved: 'yes' } });
    expect(JSON.stringify([before, after])).not.toContain('secret');
    const { entries } = await stage.reeve.task(task.taskId).steps();
    expect(entries.at(-1)?.signal?.by).toMatch(/^ann, by a task token/);
  });

  const unknown = () => reeve.task(newTaskId());
  const idle = () => reeve.submit('idle');
  test.each<[code: string, subject: string, () => Promise<unknown>]>([
    ['invalid_task', 'a payload that its schema rejects', () => reeve.submit(add, { a: 1 } as never)],
    ['invalid_task', 'a payload that cannot be stored', () => reeve.submit('echo', Symbol())],
    ['invalid_task', 'a function as the payload', () => reeve.submit('echo', () => {})],
    ['invalid_task', 'an option out of range', () => reeve.submit('echo', 1, { retries: -1 })],
    ['invalid_task', 'an option of the wrong type', () => reeve.submit('echo', 1, { priority: 'high' as never })],
    ['invalid_task', 'a malformed duration', () => reeve.submit('echo', 1, { delay: 'soon' })],
    ['invalid_task', 'a malformed id', async () => reeve.task('../tokens')],
    [
      'invalid_task',
      'a signal to a plain handler',
      () => reeve.submit(echo, 1, { unique: 'a', signal: { name: 'a' } }),
    ],
    ['invalid_argument', 'a malformed signal name', async () => (await idle()).sendSignal('../cancel')],
    ['invalid_argument', 'a malformed stream name', async () => readUntil((await idle()).stream('a b'))],
    ['invalid_argument', 'a malformed event id', async () => readUntil((await idle()).events({ after: 'x' }))],
    ['invalid_argument', 'a lookup without a handler', () => reeve.find({ unique: 'a' })],
    ['invalid_argument', 'a token for two days', async () => (await idle()).createToken({ expires: '2d' })],
    ['invalid_argument', 'a misspelt grant', async () => (await idle()).createToken({ stream: ['a'] } as never)],
    ['task_unknown', 'a token for no task', () => unknown().createToken()],
    ['task_unknown', 'cancelling no task', () => unknown().cancel()],
    ['task_unknown', 'signalling no task', () => unknown().sendSignal('approve')],
    ['deadline_exceeded', 'a wait that times out', async () => (await idle()).result({ timeoutMs: 20 })],
    ['deadline_exceeded', 'a stream that times out', async () => readUntil((await idle()).events({ timeoutMs: 20 }))],
    ['aborted', 'an aborted submit', () => reeve.submit('echo', 1, { signal: AbortSignal.abort() })],
    ['aborted', 'an aborted wait', async () => (await idle()).result({ signal: AbortSignal.timeout(20) })],
  ])('rejects with %s for %s', async (code, _, call) => {
    await expect(call()).rejects.toMatchObject({ name: 'ReeveError', code });
  });
});

test('the HTTP API refuses a malformed tag with its path', async () => {
  const { taskId } = await stage.reeve.submit('idle');
  const payload = { at: { $reeve: 'Date', value: 'today' } };
  const requests = { tasks: { handler: 'echo', payload }, [`tasks/${taskId}/signals/go`]: { payload } };
  for (const [path, body] of Object.entries(requests)) {
    const headers = { authorization: `Bearer ${stage.console.key}`, 'content-type': 'application/json' };
    const response = await fetch(`${stage.url}/api/v1/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    expect([response.status, await response.text()]).toEqual([
      400,
      expect.stringContaining('payload.at is a malformed Date'),
    ]);
  }
});
