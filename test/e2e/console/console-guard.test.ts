import { connect as connectSocket } from 'node:net';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog } from '@reeve/console/answers';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd } from '@reeve/testkit';
import { type Asking, startConsole, type TestConsole } from '../console-stage.ts';

jest.setTimeout(60_000);

let connect: string;
let it: TestConsole;
let cookie: string;

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
  it = await startConsole(connect);
  const entered = await it.send('/api/v1/session', json('POST', { key: it.key }));
  cookie = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
}, 90_000);

function json(method: string, body: unknown, headers: Readonly<Record<string, string>> = {}): Asking {
  return { method, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) };
}

const codeOf = ({ body }: { readonly body: string }) => (JSON.parse(body) as { readonly code: string }).code;
const bearer = (key: string) => ({ authorization: `Bearer ${key}` });
const TASK = { argv: ['true'] };

describe('a console refuses', () => {
  test.each<[string, () => Asking, number, string]>([
    ['whoever has no key', () => ({}), 401, 'no_key'],
    ['a wrong key', () => ({ headers: bearer('reeve_wrong') }), 401, 'no_key'],
    ['a cookie that it has not made', () => ({ headers: { cookie: `${cookie}x` } }), 401, 'no_key'],
    ['another kind of login', () => ({ headers: { authorization: 'Basic eDp5' } }), 401, 'no_key'],
    [
      'to change anything for a key that may only look',
      () => json('POST', TASK, bearer(it.readOnlyKey)),
      403,
      'not_allowed',
    ],
    [
      'a name that is not its own, with the right key',
      () => ({ headers: { host: 'evil.example', ...bearer(it.key) } }),
      421,
      'host_refused',
    ],
    [
      'a page of another site',
      () => json('POST', TASK, { cookie, 'sec-fetch-site': 'cross-site' }),
      403,
      'other_origin',
    ],
    [
      'a page on another port of this machine',
      () => json('POST', TASK, { cookie, 'sec-fetch-site': 'same-site' }),
      403,
      'other_origin',
    ],
    ['another origin', () => json('POST', TASK, { cookie, origin: 'http://127.0.0.1:1' }), 403, 'other_origin'],
    [
      'another origin that only reads',
      () => ({ headers: { cookie, origin: 'http://evil.example' } }),
      403,
      'other_origin',
    ],
    [
      'a cookie that changes things, sent by nobody knows whom',
      () => json('POST', TASK, { cookie }),
      403,
      'other_origin',
    ],
    [
      'what a form of any page can send',
      () => ({
        method: 'POST',
        headers: { 'content-type': 'text/plain', ...bearer(it.key) },
        body: '{"argv":["true"]}',
      }),
      415,
      'unsupported_media_type',
    ],
    [
      'a body of more than 1 MiB',
      () => json('POST', { argv: ['x'.repeat(2 ** 20)] }, bearer(it.key)),
      413,
      'too_large',
    ],
    [
      'a number that would become another',
      () => ({ ...json('POST', 0, bearer(it.key)), body: '{"handler":"a","payload":12345678901234567890}' }),
      400,
      'invalid_argument',
    ],
    [
      'a field that it does not know',
      () => json('POST', { handler: 'a', paylod: 1 }, bearer(it.key)),
      400,
      'invalid_argument',
    ],
    [
      'a task that cannot be',
      () => json('POST', { handler: 'a', queue: 'no queue' }, bearer(it.key)),
      400,
      'invalid_task',
    ],
  ])('%s', async (_, asking, status, code) => {
    const answer = await it.send('/api/v1/tasks', asking());
    expect({ status: answer.status, code: codeOf(answer) }).toEqual({ status, code });
    expect(answer.headers['content-type']).toMatch(/^application\/problem\+json/);
  });

  test('guessing of keys, and still lets in the right one', async () => {
    const guesses = [];
    for (let at = 0; at < 12; at += 1) guesses.push(await it.send('/api/v1/tasks', { headers: bearer(`reeve_${at}`) }));
    expect(guesses.at(-1)).toMatchObject({ status: 429, headers: { 'retry-after': '60' } });
    expect((await it.send('/api/v1/tasks', { headers: bearer(it.key) })).status).toBe(200);
  });

  test('a request that does not come to an end', async () => {
    const socket = connectSocket(it.port, '127.0.0.1');
    socket.write('GET /api/v1/tasks HTTP/1.1\r\nHost: localhost\r\n');
    const closed = new Promise((resolve) => socket.on('close', resolve));
    socket.on('error', () => {});
    socket.resume();
    await closed;
  });

  test('more streams of events than a key may have', async () => {
    const { port, key } = it;
    const gone = new AbortController();
    const stream = () => fetch(`http://127.0.0.1:${port}/api/v1/events`, { headers: bearer(key), signal: gone.signal });
    const all = await Promise.all(Array.from({ length: 21 }, stream));
    expect(all.filter(({ status }) => status === 429)).toHaveLength(1);
    gone.abort();
  });
});

describe('a console lets in', () => {
  test('its own page, by the cookie that it has given for the key', async () => {
    const { host, ...own } = { host: `127.0.0.1:${it.port}`, cookie };
    for (const sender of [{ 'sec-fetch-site': 'same-origin' }, { origin: `http://${host}` }]) {
      const answer = await it.send('/api/v1/tasks', json('POST', TASK, { ...own, ...sender }));
      expect(answer.status).toBe(201);
    }
  });

  test('a cookie that no script can read, and no other site sends', async () => {
    const { headers } = await it.send('/api/v1/session', json('POST', { key: it.key }));
    expect(headers['set-cookie']?.[0]).toMatch(/; HttpOnly; SameSite=Strict; Max-Age=2592000$/);
  });

  test('whoever asks whether it is well, and tells nothing else', async () => {
    expect(await it.send('/healthz')).toMatchObject({ status: 200, body: 'ok\n' });
  });
});

describe('a page of another origin', () => {
  const origin = 'https://app.example.com';
  const sender = { origin, 'sec-fetch-site': 'cross-site' };
  const preflight = (from: string) => {
    const headers = { origin: from, 'access-control-request-method': 'POST', 'sec-fetch-site': 'cross-site' };
    return other.send('/api/v1/tasks', { method: 'OPTIONS', headers });
  };
  let other: TestConsole;

  beforeAll(async () => {
    other = await startConsole(connect, { allowOrigins: [origin] });
  });

  test('that was allowed uses the API with a key, and is told why where it may not', async () => {
    const allowed = { 'access-control-allow-origin': origin };
    const asked = await preflight(origin);
    expect(asked).toMatchObject({ status: 204, headers: allowed });
    expect(asked.headers['access-control-allow-headers']).toContain('authorization');
    const done = await other.send('/api/v1/tasks', json('POST', TASK, { ...sender, ...bearer(other.key) }));
    expect(done).toMatchObject({ status: 201, headers: allowed });
    const refused = await other.send('/api/v1/tasks', json('POST', TASK, { ...sender, ...bearer(other.readOnlyKey) }));
    expect(refused).toMatchObject({ status: 403, headers: allowed });
    expect(done.headers).not.toHaveProperty('access-control-allow-credentials');
  });

  test('that was allowed gets nowhere by a cookie, and is given none', async () => {
    const entered = await other.send('/api/v1/session', json('POST', { key: other.key }));
    const own = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    const headers = { ...sender, cookie: own };
    expect((await other.send('/api/v1/tasks', { headers: { cookie: own } })).status).toBe(200);
    expect(codeOf(await other.send('/api/v1/tasks', { headers }))).toBe('no_key');
    expect(codeOf(await other.send('/api/v1/tasks', json('POST', TASK, headers)))).toBe('no_key');
    expect(codeOf(await other.send('/api/v1/session', json('POST', { key: other.key }, sender)))).toBe('other_origin');
  });

  test('that nobody has named is refused, also with a key', async () => {
    const foreign = 'https://evil.example';
    const answers = [
      await preflight(foreign),
      await other.send('/api/v1/tasks', { headers: { ...sender, ...bearer(other.key), origin: foreign } }),
      await it.send('/api/v1/tasks', { headers: { ...sender, ...bearer(it.key) } }),
    ];
    for (const answer of answers) {
      expect(codeOf(answer)).toBe('other_origin');
      expect(answer.headers).not.toHaveProperty('access-control-allow-origin');
    }
  });
});

test('who comes by a proxy that logs people in may look, and what they do by the link has their name', async () => {
  const proxy = { addresses: ['127.0.0.1'], header: 'X-Forwarded-Email' };
  const behind = await startConsole(connect, { proxy });
  const ada = { 'x-forwarded-email': 'ada@example.com', 'sec-fetch-site': 'same-origin' };
  const session = await behind.send('/api/v1/session', { headers: ada });
  expect(JSON.parse(session.body)).toEqual({ name: 'ada@example.com', may: ['read', 'payloads'] });
  expect(codeOf(await behind.send('/api/v1/tasks', json('POST', TASK, ada)))).toBe('not_allowed');
  const entered = await behind.send('/api/v1/session', json('POST', { key: behind.key }, ada));
  const own = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  expect((await behind.send('/api/v1/tasks', json('POST', TASK, { ...ada, cookie: own }))).status).toBe(201);
  const { entries } = await behind.ask<AuditLog>('/audit');
  expect(entries[0]).toMatchObject({ by: 'ada@example.com', call: 'POST /tasks' });
  // Where no proxy was named, a header is nothing.
  expect(codeOf(await it.send('/api/v1/tasks', { headers: ada }))).toBe('no_key');
});

test('a page may run and show only what comes from the console', async () => {
  const { headers, status } = await it.send('/tasks?state=failed');
  expect(status).toBe(200);
  const policy = String(headers['content-security-policy']);
  expect(policy).toMatch(/default-src 'none'.*script-src 'self';.*style-src 'self';.*frame-ancestors 'none'/);
  expect(policy).not.toMatch(/unsafe|\*/);
});

test('to see the first page takes less than 100 kB', async () => {
  const { port } = it;
  const page = await (await fetch(`http://127.0.0.1:${port}/`)).text();
  const files = [...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => `http://127.0.0.1:${port}${path}`);
  const sizes = await Promise.all(files.map(async (url) => Number((await fetch(url)).headers.get('content-length'))));
  expect(files.length).toBeGreaterThan(2);
  expect(sizes.every((size) => size > 0)).toBe(true);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(100_000);
});
