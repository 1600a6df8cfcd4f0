import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog, TaskPage } from '@reeve/console/answers';
import { newKey, TokenStore } from '@reeve/console/tokens';
import { startReeve } from '@reeve/library/testing';
import { newTaskId, connect as openReeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { atTestEnd, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { reeve } from '../../fleet.ts';

jest.setTimeout(60_000);

let it: TestConsole;
let connect = '';
const mailId = newTaskId();

beforeAll(async () => {
  const started = await startReeve({ handlers: { add: (secret: string) => ({ secret }) } });
  atTestEnd(started.stop);
  connect = started.connect;
  it = await startConsole(connect);
  await it.ask(`/tasks/${mailId}`, { handler: 'add', payload: 'a secret' }, 'PUT');
  await it.ask(`/tasks/${mailId}?waitMs=30000`);
}, 90_000);

async function run(...words: readonly string[]): Promise<{ readonly code: number | null; readonly stdout: string }> {
  const child = new TestProcess(reeve(...words, '--connect', connect), {});
  const { code } = await child.exited;
  return { code, stdout: child.stdout };
}

async function keyOf(name: string, ...words: readonly string[]): Promise<string> {
  const { code, stdout } = await run('token', 'create', name, ...words);
  expect(code).toBe(0);
  return stdout.trim();
}

/** Sends a request with a key. Returns the status and, for an error, its code. */
async function answerTo(key: string, [method, path, body]: readonly [string, string, object?]) {
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
  const { status, body: text } = await it.send(`/api/v1${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  return { status, json: JSON.parse(text) as Record<string, unknown> };
}

/** Waits for a streaming response to begin. Returns a function that waits for it to end. */
async function begin(path: string, asking: RequestInit): Promise<() => Promise<void>> {
  const { body } = await fetch(`http://127.0.0.1:${it.port}/api/v1${path}`, asking);
  const reader = (body as ReadableStream<Uint8Array>).getReader();
  expect(await reader.read()).toMatchObject({ done: false });
  return async () => {
    try {
      while (!(await reader.read()).done);
    } catch {
      // The server closed the connection.
    }
  };
}

const REQUESTS = {
  read: ['GET', '/tasks'],
  submit: ['POST', '/tasks', { handler: 'add' }],
  commands: ['POST', '/tasks', { argv: ['true'] }],
  operate: ['POST', '/tasks/change', { do: 'retry', filter: {}, dryRun: true }],
  admin: ['GET', '/tokens'],
} as const;
type Named = keyof typeof REQUESTS;

describe('an API key', () => {
  test.each<[string, readonly Named[]]>([
    ['read', ['read']],
    ['submit', ['submit']],
    ['submit,commands', ['submit', 'commands']],
    ['read,operate', ['read', 'operate']],
    ['admin', ['admin']],
  ])('with the rights %s allows only their operations', async (may, allowed) => {
    const key = await keyOf(`only-${may.replace(',', '-')}`, '--may', may);
    const answers = await Promise.all(Object.values(REQUESTS).map((request) => answerTo(key, request)));
    const names = Object.keys(REQUESTS) as Named[];
    expect(names.filter((_, at) => (answers[at]?.status ?? 500) < 300)).toEqual(allowed);
    for (const { status, json } of answers) if (status >= 300) expect(json).toMatchObject({ code: 'not_allowed' });
  });

  test('without the "payloads" right sees tasks but not their data', async () => {
    const key = await keyOf('curious', '--may', 'read');
    const { json } = await answerTo(key, ['GET', `/tasks/${mailId}`]);
    expect(json).toMatchObject({ state: 'succeeded', omitted: ['payload', 'result', 'log'] });
    expect(JSON.stringify(json)).not.toContain('a secret');
    const all = await answerTo(await keyOf('trusted', '--may', 'read,payloads'), ['GET', `/tasks/${mailId}`]);
    expect(all.json).toMatchObject({ status: { result: { secret: 'a secret' } } });
  });

  test('without the "payloads" right does not see the payload of a schedule', async () => {
    const session = await openReeve({ connect });
    atTestEnd(() => session.close());
    const task = { handler: 'add', payload: 'a secret' };
    await session.schedules.put('nightly', { everyMs: 3_600_000, task });
    const key = await keyOf('planner', '--may', 'read,operate');
    const answers = [
      await answerTo(key, ['GET', '/schedules/nightly']),
      await answerTo(key, ['GET', '/schedules']),
      await answerTo(key, ['POST', '/schedules/nightly/pause', {}]),
    ];
    for (const { status, json } of answers) {
      expect(status).toBe(200);
      expect(JSON.stringify(json)).toContain('"work":{"kind":"handler","handler":"add"}');
    }
    expect(await it.ask('/schedules/nightly')).toMatchObject({ task: { work: { payload: 'a secret' } } });
  });

  test('for one queue cannot replace a task of another through its deduplication key', async () => {
    const key = await keyOf('replacer', '--may', 'submit', '--queue', 'pictures');
    // biome-ignore lint/suspicious/noThenProperty: the option of the SDK has this name, and is never a function.
    const task = { handler: 'nobody', unique: { key: 'cat.png', then: 'replace' } };
    const { taskId } = await it.ask('/tasks', { ...task, queue: 'letters' });
    const replace = (queue: string) => answerTo(key, ['POST', '/tasks', { ...task, queue }]);
    expect(await replace('pictures')).toMatchObject({ status: 403, json: { code: 'not_allowed' } });
    await it.ask(`/tasks/${taskId}/cancel`, {});
    await it.ask(`/tasks/${taskId}?waitMs=30000`);
    expect(await replace('pictures')).toMatchObject({ status: 201 });
    expect(await replace('pictures')).toMatchObject({ status: 201 });
  });

  test('for one queue cannot take the retries from a debounced task of another', async () => {
    const key = await keyOf('debouncer', '--may', 'submit,commands', '--queue', 'pictures');
    const task = { argv: ['false'], debounce: { key: 'index', wait: '1ms' }, retries: 1, backoff: '1h' };
    const { taskId } = await it.ask('/tasks', task);
    const hasFailed = async () => JSON.stringify(await it.ask(`/tasks/${taskId}`)).includes('"exitCode":1');
    await eventually(hasFailed, { what: 'the first attempt fails' });
    expect(await answerTo(key, ['POST', '/tasks', { ...task, queue: 'pictures' }])).toMatchObject({ status: 403 });
  });

  test('for one queue gets no webhook for a task of another, and cannot mark it as rerun', async () => {
    const key = await keyOf('listener', '--may', 'submit,payloads', '--queue', 'pictures');
    const task = { handler: 'nobody', unique: 'payroll' };
    const { taskId } = await it.ask('/tasks', task);
    const submit = async (options: object) =>
      (await answerTo(key, ['POST', '/tasks', { ...task, queue: 'pictures', ...options }])).status;
    const notify = 'http://127.0.0.1:9/hook';
    expect([await submit({ notify }), await submit({ unique: 'other', retryOf: taskId })]).toEqual([403, 403]);
    const own = { unique: 'own', notify };
    expect([await submit({}), await submit(own), await submit(own)]).toEqual([201, 201, 201]);
  });

  test('without "payloads" gets no webhook for a task that it may join, also through a workflow', async () => {
    const key = await keyOf('sender', '--may', 'submit');
    const submit = async (path: string, body: object) => (await answerTo(key, ['POST', path, body])).status;
    const notify = 'http://127.0.0.1:9/hook';
    const task = { handler: 'nobody', unique: 'salaries' };
    const workflow = { version: 3, steps: { a: { task } } };
    expect(await submit('/tasks', { ...task, notify })).toBe(403);
    expect(await submit('/workflows', { name: 'copy', workflow, notify })).toBe(403);
    expect(await submit('/workflows', { name: 'copy', workflow })).toBe(201);
    expect([await submit('/tasks', task), await submit('/tasks', { handler: 'nobody', notify })]).toEqual([201, 201]);
  });

  test('for one queue cannot submit a step that may join or replace a task of another', async () => {
    const key = await keyOf('joiner', '--may', 'submit', '--queue', 'pictures');
    const submit = (options: object) => {
      const workflow = { steps: { a: { task: { handler: 'nobody', queue: 'pictures', ...options } } } };
      return answerTo(key, ['POST', '/workflows', { name: 'album', queue: 'pictures', workflow }]);
    };
    for (const options of [{ unique: 'free' }, { debounce: { key: 'free', wait: '1s' } }])
      expect(await submit(options)).toMatchObject({ status: 403, json: { code: 'not_allowed' } });
    // biome-ignore lint/suspicious/noThenProperty: the option of the SDK has this name, and is never a function.
    expect(await submit({ unique: { key: 'free', then: 'refuse' } })).toMatchObject({ status: 201 });
  });

  test('that is revoked closes its event streams and bulk changes', async () => {
    const lines = Array.from({ length: 30 }, () => it.ask('/tasks', { handler: 'nobody', queue: 'slow' }));
    await Promise.all(lines);
    const listed = async () => (await it.ask<TaskPage>('/tasks?queue=slow&state=waiting')).tasks.length;
    await eventually(async () => (await listed()) === 30, { what: 'all are listed' });
    const key = await keyOf('leaver', '--may', 'read,operate');
    const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json' };
    const order = { do: 'cancel', filter: { queue: 'slow' }, perSecond: 1 };
    const begun = await Promise.all([
      begin('/events', { headers }),
      begin('/tasks/change', { headers, method: 'POST', body: JSON.stringify(order) }),
    ]);
    expect((await run('token', 'revoke', 'leaver')).code).toBe(0);
    await Promise.all(begun.map((ended) => ended()));
    expect(await listed()).toBeGreaterThan(0);
  });

  test('for one queue cannot see tasks of another', async () => {
    const key = await keyOf('images', '--may', 'read,submit,operate', '--queue', 'images');
    const submitted = await answerTo(key, ['POST', '/tasks', { handler: 'add', queue: 'images' }]);
    expect(submitted.status).toBe(201);
    const list = async () => (await answerTo(key, ['GET', '/tasks'])).json as unknown as TaskPage;
    await eventually(async () => (await list()).tasks.length > 0, { what: 'its task is listed' });
    expect((await list()).tasks).toMatchObject([{ taskId: submitted.json.taskId }]);
    const refused = [
      ['POST', '/tasks', { handler: 'add' }],
      ['GET', `/tasks/${mailId}`],
      ['POST', `/tasks/${mailId}/retry`, {}],
      ['GET', '/overview'],
      ['POST', '/session', { key }],
    ] as const;
    for (const request of refused)
      expect({ request, ...(await answerTo(key, request)) }).toMatchObject({ request, status: 403 });
    const counted = await answerTo(key, [
      'POST',
      '/tasks/change',
      { do: 'retry', filter: { queue: 'default' }, dryRun: true },
    ]);
    expect(counted.json).toMatchObject({ tasks: 0 });
  });

  test('cannot submit to the notification queue, or work on it', async () => {
    const task = { handler: 'reeve.notify', payload: { to: 'https://example.com/', event: {} } };
    const orders = [
      ['/tasks', { ...task, queue: 'reeve-notify' }],
      ['/tasks/change', { do: 'move', to: 'reeve-notify', filter: {} }],
      ['/workers', { protocol: 2, handlers: ['reeve.notify'], queues: ['reeve-notify'] }],
    ] as const;
    for (const [path, order] of orders) expect(await it.ask(path, order)).toMatchObject({ code: 'not_allowed' });
  });

  test('is recorded as the author of a cancellation', async () => {
    const key = await keyOf('ci', '--may', 'submit,operate');
    const { json } = await answerTo(key, ['POST', '/tasks', { handler: 'nobody', queue: 'nowhere' }]);
    await answerTo(key, ['POST', `/tasks/${json.taskId}/cancel`, {}]);
    expect(await it.ask(`/tasks/${json.taskId}?waitMs=30000`)).toMatchObject({
      status: { cancellation: { by: 'ci' } },
    });
  });

  test('is shown once, is stored as a hash, and is rejected once revoked or expired', async () => {
    const key = await keyOf('short', '--may', 'read');
    expect((await answerTo(key, REQUESTS.read)).status).toBe(200);
    await eventually(async () => /short .*ago/.test((await run('token', 'list')).stdout), {
      what: "the key's last use is listed",
    });
    const { stdout } = await run('znode', 'get', '/reeve/tokens/short');
    expect(stdout).toMatch(/"hash":"[0-9a-f]{64}"/);
    expect(stdout).not.toContain(key);
    expect((await run('token', 'create', 'short', '--may', 'read')).code).toBe(5);
    expect((await run('token', 'revoke', 'short')).code).toBe(0);
    expect((await run('token', 'revoke', 'short')).code).toBe(3);
    await eventually(async () => (await answerTo(key, REQUESTS.read)).status === 401, { what: 'the key is rejected' });
    expect((await answerTo(await keyOf('over', '--may', 'read', '--expires', '1ms'), REQUESTS.read)).status).toBe(401);
    expect((await answerTo(await keyOf('over', '--may', 'read'), REQUESTS.read)).status).toBe(200);
  });

  test('stays listed for 30 days after it expires', async () => {
    const direct = await openReeve({ connect });
    const { connection, layout } = getSession(direct);
    const names = async () =>
      (await connection.run((client) => new TokenStore(client, layout.root).list())).map(({ name }) => name);
    const day = 24 * 3_600_000;
    for (const [name, days] of [
      ['lately', 29],
      ['long-ago', 31],
    ] as const) {
      const grant = { may: ['read' as const], expiresAt: Date.now() - days * day };
      await connection.run((client) => new TokenStore(client, layout.root).create({ name, key: name, ...grant }));
    }
    const isRemoved = async () => {
      await it.ask('/tokens');
      return !(await names()).includes('long-ago');
    };
    await eventually(isRemoved, { what: 'the older one is removed', deadlineMs: 30_000 });
    expect(await names()).toContain('lately');
    await direct.close();
  });

  test('cannot grant a right that it lacks', async () => {
    const key = await keyOf('helper', '--may', 'admin,read');
    const made = await answerTo(key, ['POST', '/tokens', { name: 'reader', may: ['read'], expiresInMs: 60_000 }]);
    expect(made).toMatchObject({ status: 201, json: { name: 'reader', createdBy: 'helper' } });
    expect((await answerTo(String(made.json.key), REQUESTS.read)).status).toBe(200);
    expect(await answerTo(key, ['POST', '/tokens', { name: 'root', may: ['submit', 'commands'] }])).toMatchObject({
      status: 403,
    });
    expect(await answerTo(key, ['DELETE', '/tokens/reader'])).toMatchObject({ json: { done: 'revoked' } });
    expect((await answerTo(String(made.json.key), REQUESTS.read)).status).toBe(401);
  });
});

test('long polls do not block other requests', async () => {
  const { taskId } = await it.ask('/tasks', { handler: 'nobody', queue: 'nowhere' });
  const waiting: Promise<Record<string, unknown>>[] = [];
  while (waiting.length < 100) {
    for (let at = 0; at < 20; at += 1) waiting.push(it.ask(`/tasks/${taskId}?waitMs=5000`));
    expect(await it.ask(`/tasks/${taskId}`)).toMatchObject({ state: 'waiting' });
  }
  const answers = await Promise.all(waiting);
  expect(answers.filter(({ state }) => state !== 'waiting')).toEqual([]);
});

test('a key above its concurrency limit is rejected while other keys are served', async () => {
  const { key } = await it.ask<{ readonly key: string }>('/tokens', { name: 'greedy', may: ['read', 'submit'] });
  const gone = new AbortController();
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/x-ndjson' };
  const submit = () => {
    // These streams of lines never end.
    const body = new ReadableStream({ start: (lines) => lines.enqueue(Buffer.from('\n')) });
    const asked = { method: 'POST', headers, body, duplex: 'half', signal: gone.signal } as const;
    return fetch(`http://127.0.0.1:${it.port}/api/v1/tasks`, asked).catch(() => undefined);
  };
  const all = Array.from({ length: 64 }, submit);
  const status = async (of: string) =>
    (await it.send('/api/v1/tasks', { headers: { authorization: `Bearer ${of}` } })).status;
  await eventually(async () => (await status(key)) === 429, { what: 'the request is throttled', deadlineMs: 30_000 });
  expect(await status(it.key)).toBe(200);
  gone.abort();
  await Promise.all(all);
  await eventually(async () => (await status(key)) === 200, {
    what: 'the request is served again',
    deadlineMs: 30_000,
  });
});

test('a large audit entry does not push other entries out', async () => {
  await it.ask('/tasks', { handler: 'add', queue: 'before' });
  const names = Array.from({ length: 100 }, (_, at) => `${at}`.padEnd(256, 'x'));
  const filter = { queue: names, handler: names, command: names, schedule: names, worker: names, host: names };
  const { tasks } = await it.ask('/tasks/change', { do: 'cancel', filter });
  expect(tasks).toBe(0);
  const { entries } = await it.ask<AuditLog>('/audit');
  expect(entries.slice(0, 2)).toMatchObject([
    { call: 'POST /tasks/change', about: { start: expect.stringMatching(/^{"do":"cancel"/) } },
    { call: 'POST /tasks', about: { handler: 'add', queue: 'before' } },
  ]);
});

test('the audit log keeps changes with their filter after the console stops', async () => {
  const other = await startConsole(connect);
  await other.ask('/tasks', { handler: 'add', queue: 'audited' });
  await other.ask('/tasks', { handler: 'add', queue: 'audited' });
  await other.ask('/tasks/change', { do: 'cancel', filter: { queue: 'audited' }, dryRun: true });
  await other.ask('/tasks/change', { do: 'cancel', filter: { queue: 'audited' } });
  await other.stop();
  const { entries } = await it.ask<AuditLog>('/audit');
  const [change, submit] = entries.filter(({ about }) => JSON.stringify(about).includes('audited'));
  expect(change).toMatchObject({
    by: 'the console',
    call: 'POST /tasks/change',
    about: { do: 'cancel', filter: { queue: ['audited'] } },
    times: 1,
  });
  expect(submit).toMatchObject({ call: 'POST /tasks', about: { handler: 'add', queue: 'audited' }, times: 2 });
  expect((await run('token', 'audit')).stdout).toMatch(/the console +POST \/tasks\/change +.*audited/);
});

test('every acknowledged change is audited, even if the console is killed immediately', async () => {
  const keyFile = join(temporaryDirectory(), 'key');
  const command = reeve('console', '--connect', connect, '--port', '0', '--json', '--key-file', keyFile);
  const victim = await startProcess(command, { ready: /"readOnly".*\n/, readyDeadlineMs: 60_000 });
  const { console: link } = JSON.parse(victim.stdout) as { console: string };
  const place = new URL(link).origin;
  const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ argv: ['true'], queue: 'sudden' });
  const submit = async () => (await fetch(`${place}/api/v1/tasks`, { method: 'POST', headers, body })).status;
  const statuses = await Promise.all(Array.from({ length: 50 }, submit));
  victim.kill('SIGKILL');
  expect(new Set(statuses)).toEqual(new Set([201]));
  const { entries } = await it.ask<AuditLog>('/audit');
  const counts = entries.filter(({ about }) => about.queue === 'sudden').map(({ times }) => times);
  expect(counts.reduce((sum, times) => sum + times, 0)).toBe(50);
}, 90_000);

test('a key created elsewhere works immediately, despite the cache', async () => {
  const elsewhere = await openReeve({ connect });
  atTestEnd(() => elsewhere.close());
  const { connection, layout } = getSession(elsewhere);
  for (const name of ['first', 'second', 'third']) {
    const token = { name: `at-once-${name}`, key: newKey(), may: ['read'] as const, createdBy: 'a test' };
    await connection.run((client) => new TokenStore(client, layout.root).create(token));
    expect((await answerTo(token.key, ['GET', '/tasks'])).status).toBe(200);
  }
});
