import { createHash } from 'node:crypto';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { startReeve } from '@reeve/library/testing';
import { connect as connectSdk } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { connect, type FollowedEvent, newTaskId, openTask, type TokenOptions } from '@reeve/sdk-core/http';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { apiDocument } from '../console/openapi-check.ts';
import { startConsole } from '../console-stage.ts';
import { CHAT_TEXT, chat, fail, type HttpStage, hasWait, readUntil, startHttpStage, toText } from './http-stage.ts';

const ALL: TokenOptions = { streams: ['answer'], signals: ['approve'], cancel: true };

let stage: HttpStage;

beforeAll(async () => {
  stage = await startHttpStage();
});

async function send(token: string, route: string, { body = {}, url = stage.url, headers = {} } = {}) {
  const [method = '', path] = route.split(' ');
  const response = await fetch(`${url}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json', ...headers },
    ...(method !== 'GET' && { body: JSON.stringify(body) }),
  });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

async function withKey(name: string, grant: object) {
  const { key } = await stage.console.ask<{ key: string }>('/tokens', { name, ...grant });
  return connect({ console: stage.url, apiKey: key });
}

const follow = (token: string, url = stage.url) => openTask({ console: url, token }).follow();
const refused = (reason: string) => ({ code: 'refused', facts: { reason } });

function listRoutes(taskId: string): readonly string[] {
  const operations = Object.entries(apiDocument.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  return [...operations, 'GET /api/v1/openapi.json', 'GET /metrics']
    .filter((route) => !route.includes('/browser/') && !route.endsWith('/session/methods'))
    .map((route) => route.replace('{id}', taskId).replaceAll(/\{\w+\}/g, 'approve'));
}

describe('a task token', () => {
  test('gets nothing from any other route, for its own task or another, on either port', async () => {
    const [own, other] = [await stage.reeve.submit('idle'), await stage.reeve.submit('idle')];
    const token = await own.createToken(ALL);
    const routes = new Set([...listRoutes(own.taskId), ...listRoutes(other.taskId)]);
    expect(routes.size).toBeGreaterThan(80);
    const main = `http://127.0.0.1:${stage.console.port}`;
    for (const route of routes) {
      // As the key of a sign-in, a token is too long.
      const [body, expected] = route === 'POST /api/v1/session' ? [{ key: token }, 400] : [{}, 401];
      expect([route, (await send(token, route, { body, url: main })).status]).toEqual([route, expected]);
      const { status } = await send(token, route, { body });
      expect([route, [401, 404, 405].includes(status)]).toEqual([route, true]);
    }
    const forged = token.replace(own.taskId, other.taskId);
    for (const route of ['GET /stream', 'POST /signals/approve', 'POST /cancel']) {
      const path = route.replace(' ', ' /api/v1/browser');
      for (const wrong of [forged, stage.console.key, `${token}A`]) expect((await send(wrong, path)).status).toBe(401);
    }
    await openTask({ console: stage.url, token }).cancel({ reason: 'enough' });
    expect((await own.finished()).outcome).toBe('cancelled');
    expect([(await other.describe()).state, (await other.steps()).signals]).toEqual(['waiting', []]);
  });

  test.each<[string, object, number]>([
    ['POST /cancel', { force: true }, 400],
    ['POST /cancel', { cascade: true }, 400],
    ['POST /signals/approve', { by: 'the boss' }, 400],
    ['POST /signals/approve', { payload: 'x'.repeat(70_000) }, 413],
    ['GET /stream?name=notes', {}, 400],
  ])('cannot widen %s (%#)', async (route, body, status) => {
    const token = await (await stage.reeve.submit('idle')).createToken(ALL);
    expect((await send(token, route.replace(' ', ' /api/v1/browser'), { body })).status).toBe(status);
  });

  test('reveals no payload, error message, or other stream, signal or wait', async () => {
    const failed = await readUntil<FollowedEvent>(follow(await (await stage.reeve.submit(fail)).createToken()));
    expect(failed.at(-1)).toMatchObject({ outcome: 'failed', error: { code: expect.any(String) } });
    const task = await stage.reeve.submit(chat, 'a secret question');
    await readUntil<FollowedEvent>(task.events({ waits: true }), hasWait);
    const bare = await readUntil<FollowedEvent>(follow(await task.createToken()), ({ type }) => type === 'state');
    expect(bare).toMatchObject([{ type: 'published' }, { type: 'waits', waits: [] }, { type: 'state' }]);
    const token = await task.createToken({ signals: ['other'] });
    const signal = (wait: string) => send(token, 'POST /api/v1/browser/signals/other', { body: { wait } });
    const errors = [await signal('approval'), await signal('closed')];
    expect(errors.map(({ status }) => status)).toEqual([400, 409]);
    expect(JSON.stringify([failed, bare, errors])).not.toMatch(/secret|approv/);
  });

  test('follows its task through a retry, and not a later task with the same id', async () => {
    const id = newTaskId();
    const task = await stage.reeve.submit(chat, 'q', { id, delay: '1h', tags: { case: 'reused' } });
    const token = await task.createToken(ALL);
    await task.cancel();
    await task.finished();
    await task.retry({ fresh: true });
    await task.start();
    expect(toText(await readUntil<FollowedEvent>(follow(token), hasWait))).toBe(CHAT_TEXT);
    await task.sendSignal('approve');
    await task.finished();
    await stage.reeve.tasks.delete({ tags: { case: 'reused' } });
    await eventuallyPasses(() => expect(task.describe()).rejects.toMatchObject({ code: 'task_unknown' }));
    await stage.reeve.submit(chat, 'another user', { id });
    const browser = openTask({ console: stage.url, token });
    await expect(readUntil(browser.follow())).rejects.toMatchObject({ code: 'stream_expired' });
    await expect(browser.sendSignal('approve')).rejects.toMatchObject({ code: 'task_unknown' });
    await expect(browser.cancel()).rejects.toMatchObject({ code: 'task_unknown' });
  });

  test('works at every console of its namespace, and in no other namespace', async () => {
    await stage.reeve.namespaces.create('other');
    const elsewhere = await connectSdk({ connect: stage.connect, namespace: 'other' });
    atTestEnd(() => elsewhere.close());
    const { taskId } = await stage.reeve.submit(fail);
    const foreign = await (await elsewhere.submit('idle', null, { id: taskId })).createToken();
    await expect(readUntil(follow(foreign))).rejects.toMatchObject(refused('no_key'));
    const token = await connect({ console: stage.console.link }).task(taskId).createToken();
    const { port } = await startConsole(stage.connect);
    expect((await readUntil<FollowedEvent>(follow(token, `http://127.0.0.1:${port}`))).at(-1)?.type).toBe('finished');
  });

  test('never exceeds its API key', async () => {
    const { taskId } = await stage.reeve.submit('idle', null, { queue: 'shared' });
    const reader = (await withKey('reader', { may: ['payloads'], queues: ['shared'] })).task(taskId);
    const [blind, foreign] = [{ may: ['read', 'submit'] }, { may: ['payloads'], queues: ['mail'] }];
    for (const create of [
      () => reader.createToken({ signals: ['approve'] }),
      () => reader.createToken({ cancel: true }),
      async () => (await withKey('blind', blind)).task(taskId).createToken(),
      async () => (await withKey('foreign', foreign)).task(taskId).createToken(),
    ])
      await expect(create()).rejects.toMatchObject(refused('not_allowed'));
    expect(await stage.console.ask(`/tasks/${taskId}/tokens`, {})).toMatchObject({ code: 'not_allowed' });
    const token = await reader.createToken();
    await stage.reeve.tasks.move({ queue: 'shared' }, { to: 'private' });
    await expect(readUntil(follow(token))).rejects.toMatchObject(refused('not_allowed'));
  });

  test('ends with its API key and at its expiry, also in an open stream', async () => {
    const task = await stage.reeve.submit('idle');
    const ofKey = await (await withKey('revoked', { may: ['payloads'] })).task(task.taskId).createToken();
    const open = follow(ofKey);
    await open.next();
    await stage.console.ask('/tokens/revoked', undefined, 'DELETE');
    const expiring = follow(await task.createToken({ expires: 500 }));
    await Promise.all([open, expiring].map((one) => expect(readUntil(one)).rejects.toMatchObject(refused('no_key'))));
  });

  test('works from any origin, after a flood of invalid tokens from the same address', async () => {
    const token = await (await stage.reeve.submit(fail)).createToken();
    const headers = { origin: 'https://app.example', 'sec-fetch-site': 'cross-site' };
    const stream = (given: string) => send(given, 'GET /api/v1/browser/stream', { headers });
    const flood = await Promise.all(Array.from({ length: 50 }, (_, n) => stream(`${token}${n}`)));
    const preflight = await send('', 'OPTIONS /api/v1/browser/signals/approve', { headers });
    const responses = [...flood, preflight, await stream(token)];
    const seen = responses.map(({ status, headers: got }) => `${status} ${got.get('access-control-allow-origin')}`);
    expect([...new Set(seen)]).toEqual(['401 *', '204 *', '200 *']);
    expect((await send(stage.console.key, 'POST /api/v1/tasks', { headers })).status).toBe(403);
  });

  test('ends when the key of its namespace is deleted, and is then refreshed', async () => {
    const task = await stage.reeve.submit(chat, 'q');
    const token = await task.createToken(ALL);
    const refresh = async () => task.sendSignal('approve', 1, { id: 'once' }).then(() => task.createToken(ALL));
    const events = openTask({ console: stage.url, token, refresh }).follow();
    const { value: first = [] } = await events.next();
    await getSession(stage.reeve).connection.run((client) => client.delete('/reeve/task-token-key'));
    expect(toText([...first, ...(await readUntil<FollowedEvent>(events))])).toBe(CHAT_TEXT);
  });
});

test('the port with the API alone serves no pages, sign-in or administration, even to an administrator', async () => {
  const served: string[] = [];
  for (const route of [...listRoutes('ID'), 'GET /', 'GET /clients/worker.go'])
    if (!/"(not_found|method_not_allowed)"/.test((await send('', route, { body: [] })).text)) served.push(route);
  const tasks = ['POST ', 'GET /ID', 'PUT /ID', 'GET /find', 'POST /batch', 'GET /ID/value', 'GET /ID/steps'];
  const more = ['GET /ID/stream', 'POST /ID/cancel', 'POST /ID/retry', 'POST /ID/signals/approve', 'POST /ID/tokens'];
  const takenForIds = ['GET /groups', 'GET /counts', 'GET /previews'];
  const expected = [...tasks, ...more, ...takenForIds].map((route) => route.replace(' ', ' /api/v1/tasks'));
  expected.push('POST /api/v1/emits');
  expect(served.filter((route) => !route.includes('/workers')).sort()).toEqual(expected.sort());
  expect((await send(stage.console.key, 'GET /api/v1/tasks/groups')).text).toContain('invalid_task');
  expect((await send(stage.console.key, 'GET /api/v1/tokens')).status).toBe(404);
  const session = await stage.console.send('/api/v1/session', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ key: stage.console.key }),
  });
  const cookie = session.headers['set-cookie']?.[0]?.split(';')[0] as string;
  const read = async (port?: number) =>
    (await fetch(`http://127.0.0.1:${port}/api/v1/tasks/${newTaskId()}`, { headers: { cookie } })).status;
  expect([await read(stage.console.port), await read(stage.console.apiPort)]).toEqual([404, 401]);
});

test('with roles, only a submitter or operator creates tokens, and they end when a submitter is removed', async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  const { taskId } = await cluster.reeve.submit('idle');
  const authOf = (role: string) => [{ scheme: 'digest', auth: Buffer.from(`${role}:${role}`) }];
  const holding = (role: string) => [`digest:${role}:${createHash('sha1').update(`${role}:${role}`).digest('base64')}`];
  const open = async (role: string) => {
    const reeve = await connectSdk({ connect: cluster.connect, auth: authOf(role) });
    atTestEnd(() => reeve.close());
    return reeve;
  };
  const operator = getSession(await open('operator')).connection;
  const apply = (submitter: string) =>
    operator.run(async (client) => {
      const store = new AccessStore(client, '/reeve');
      await store.assign({ operator: holding('operator'), viewer: holding('viewer'), submitter: holding(submitter) });
      await store.apply();
    });
  await apply('app');
  const task = (await open('app')).task(taskId);
  await expect(task.createToken()).rejects.toMatchObject({ facts: { advice: expect.stringContaining('console') } });
  const { port } = await startConsole(cluster.connect, { auth: authOf('operator') });
  const events = follow(await task.createToken(), `http://127.0.0.1:${port}`);
  expect((await events.next()).done).toBe(false);
  await expect((await open('viewer')).task(taskId).createToken()).rejects.toMatchObject({ code: 'refused' });
  await apply('successor');
  await expect(readUntil(events)).rejects.toMatchObject(refused('no_key'));
});
