import { connect as connectSocket } from 'node:net';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { AuditLog } from '@reeve/console/answers';
import { parseGrant } from '@reeve/console/grants';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd } from '@reeve/testkit';
import { type Asking, startConsole, type TestConsole } from '../../console-stage.ts';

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

describe('a console rejects', () => {
  test.each<[string, () => Asking, number, string]>([
    ['a request without a key', () => ({}), 401, 'no_key'],
    ['a wrong key', () => ({ headers: bearer('reeve_wrong') }), 401, 'no_key'],
    ['a forged cookie', () => ({ headers: { cookie: `${cookie}x` } }), 401, 'no_key'],
    ['another authorization scheme', () => ({ headers: { authorization: 'Basic eDp5' } }), 401, 'no_key'],
    ['a write with a read-only key', () => json('POST', TASK, bearer(it.readOnlyKey)), 403, 'not_allowed'],
    [
      'an unknown host name, even with a valid key',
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
    ['a read from another origin', () => ({ headers: { cookie, origin: 'http://evil.example' } }), 403, 'other_origin'],
    ['a write with a cookie but no origin', () => json('POST', TASK, { cookie }), 403, 'other_origin'],
    [
      'a form content type',
      () => ({
        method: 'POST',
        headers: { 'content-type': 'text/plain', ...bearer(it.key) },
        body: '{"argv":["true"]}',
      }),
      415,
      'unsupported_media_type',
    ],
    [
      'a body of more than 48 MiB',
      () => json('POST', {}, { ...bearer(it.key), 'content-length': `${48 * 2 ** 20 + 1}` }),
      413,
      'too_large',
    ],
    [
      'a number that would lose precision',
      () => ({ ...json('POST', 0, bearer(it.key)), body: '{"handler":"a","payload":12345678901234567890}' }),
      400,
      'invalid_argument',
    ],
    ['an unknown field', () => json('POST', { handler: 'a', paylod: 1 }, bearer(it.key)), 400, 'invalid_argument'],
    ['an invalid task', () => json('POST', { handler: 'a', queue: 'no queue' }, bearer(it.key)), 400, 'invalid_task'],
  ])('%s', async (_, asking, status, code) => {
    const answer = await it.send('/api/v1/tasks', asking());
    expect({ status: answer.status, code: codeOf(answer) }).toEqual({ status, code });
    expect(answer.headers['content-type']).toMatch(/^application\/problem\+json/);
  });

  test('repeated invalid keys, while still accepting a valid one', async () => {
    const guesses = [];
    for (let at = 0; at < 12; at += 1) guesses.push(await it.send('/api/v1/tasks', { headers: bearer(`reeve_${at}`) }));
    expect(guesses.at(-1)).toMatchObject({ status: 429, headers: { 'retry-after': '60' } });
    expect((await it.send('/api/v1/tasks', { headers: bearer(it.key) })).status).toBe(200);
  });

  test('a request that never completes', async () => {
    const socket = connectSocket(it.port, '127.0.0.1');
    socket.write('GET /api/v1/tasks HTTP/1.1\r\nHost: localhost\r\n');
    const closed = new Promise((resolve) => socket.on('close', resolve));
    socket.on('error', () => {});
    socket.resume();
    await closed;
  });

  test('event streams above the limit of an API key', async () => {
    const { port, key } = it;
    const gone = new AbortController();
    const stream = () => fetch(`http://127.0.0.1:${port}/api/v1/events`, { headers: bearer(key), signal: gone.signal });
    const all = await Promise.all(Array.from({ length: 21 }, stream));
    expect(all.filter(({ status }) => status === 429)).toHaveLength(1);
    gone.abort();
  });
});

describe('a console accepts', () => {
  test('the session cookie from its own pages', async () => {
    const { host, ...own } = { host: `127.0.0.1:${it.port}`, cookie };
    for (const sender of [{ 'sec-fetch-site': 'same-origin' }, { origin: `http://${host}` }]) {
      const answer = await it.send('/api/v1/tasks', json('POST', TASK, { ...own, ...sender }));
      expect(answer.status).toBe(201);
    }
  });

  test('a key in exchange for an HttpOnly, SameSite cookie', async () => {
    const { headers } = await it.send('/api/v1/session', json('POST', { key: it.key }));
    expect(headers['set-cookie']?.[0]).toMatch(/; HttpOnly; SameSite=Strict; Max-Age=2592000$/);
  });

  test('health checks without a key, and reveals nothing else', async () => {
    expect(await it.send('/healthz')).toMatchObject({ status: 200, body: 'ok\n' });
  });
});

describe('a cross-origin page', () => {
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

  test('from an allowed origin can use the API with a key and read errors', async () => {
    const allowed = { 'access-control-allow-origin': origin };
    const asked = await preflight(origin);
    expect(asked).toMatchObject({ status: 204, headers: allowed });
    expect(asked.headers['access-control-allow-headers']).toMatch(/authorization.*last-event-id/);
    const done = await other.send('/api/v1/tasks', json('POST', TASK, { ...sender, ...bearer(other.key) }));
    expect(done).toMatchObject({ status: 201, headers: allowed });
    const refused = await other.send('/api/v1/tasks', json('POST', TASK, { ...sender, ...bearer(other.readOnlyKey) }));
    expect(refused).toMatchObject({ status: 403, headers: allowed });
    expect(done.headers).not.toHaveProperty('access-control-allow-credentials');
  });

  test('from an allowed origin can neither use nor obtain a cookie', async () => {
    const entered = await other.send('/api/v1/session', json('POST', { key: other.key }));
    const own = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    const headers = { ...sender, cookie: own };
    expect((await other.send('/api/v1/tasks', { headers: { cookie: own } })).status).toBe(200);
    expect(codeOf(await other.send('/api/v1/tasks', { headers }))).toBe('no_key');
    expect(codeOf(await other.send('/api/v1/tasks', json('POST', TASK, headers)))).toBe('no_key');
    expect(codeOf(await other.send('/api/v1/session', json('POST', { key: other.key }, sender)))).toBe('other_origin');
  });

  test('from another origin is rejected even with a key', async () => {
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

test('a proxy user has the rights of their grant, and their changes are audited under their name', async () => {
  const proxy = { addresses: ['127.0.0.1'], header: 'X-Forwarded-Email' };
  const behind = await startConsole(connect, { proxy, grants: [parseGrant('email:ada@example.com=read,payloads')] });
  const ada = { 'x-forwarded-email': 'ada@example.com', 'sec-fetch-site': 'same-origin' };
  const session = await behind.send('/api/v1/session', { headers: ada });
  expect(JSON.parse(session.body)).toMatchObject({ name: 'ada@example.com', may: ['read', 'payloads'] });
  expect(codeOf(await behind.send('/api/v1/tasks', json('POST', TASK, ada)))).toBe('not_allowed');
  const entered = await behind.send('/api/v1/session', json('POST', { key: behind.key }, ada));
  const own = entered.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  expect((await behind.send('/api/v1/tasks', json('POST', TASK, { ...ada, cookie: own }))).status).toBe(201);
  const { entries } = await behind.ask<AuditLog>('/audit');
  expect(entries[0]).toMatchObject({ by: 'ada@example.com', call: 'POST /tasks' });
  // Without a trusted proxy, the header is ignored.
  expect(codeOf(await it.send('/api/v1/tasks', { headers: ada }))).toBe('no_key');
});

test('pages have a content security policy that allows only the console', async () => {
  const { headers, status } = await it.send('/tasks?state=failed');
  expect(status).toBe(200);
  const policy = String(headers['content-security-policy']);
  expect(policy).toMatch(/default-src 'none'.*script-src 'self';.*style-src 'self';.*frame-ancestors 'none'/);
  expect(policy).not.toMatch(/unsafe|\*/);
});

test('the overview page loads less than 100 kB', async () => {
  const { port } = it;
  const page = await (await fetch(`http://127.0.0.1:${port}/`)).text();
  const files = [...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => `http://127.0.0.1:${port}${path}`);
  const sizes = await Promise.all(files.map(async (url) => Number((await fetch(url)).headers.get('content-length'))));
  expect(files.length).toBeGreaterThan(2);
  expect(sizes.every((size) => size > 0)).toBe(true);
  expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(100_000);
});
