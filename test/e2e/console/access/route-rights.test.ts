import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { parseGrant } from '@reeve/console/grants';
import { RIGHTS, type Right } from '@reeve/console/rights';
import { newKey, TokenStore } from '@reeve/console/tokens';
import { startReeve } from '@reeve/library/testing';
import { handler } from '@reeve/sdk';
import { atTestEnd, eventuallyPasses } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { type Row, TABLE, type Target } from './route-table.ts';

type Headers = Readonly<Record<string, string>>;

interface Route {
  readonly method: string | readonly string[];
  readonly url: string;
}

/** Each right has a group for all queues, and one for each queue. A grant cannot limit "admin". */
const GRANTS = RIGHTS.flatMap((right) => [
  `group:${right}=${right}`,
  ...(right === 'admin' ? [] : ['billing', 'mail']).map((queue) => `group:${right}-${queue}=${right} queues:${queue}`),
]);

let it: TestConsole;
let tokens: TokenStore;
let [billing, mail] = [] as unknown as [Target, Target];
/** The routes that the main port and the API port have registered. */
const registered: string[][] = [];
const keys = new Map<string, Headers>();

/** Fastify announces each new server on this channel, before it has routes. */
function recordRoutes(message: unknown): void {
  const routes: string[] = [];
  registered.push(routes);
  const { fastify } = message as { fastify: { addHook(name: 'onRoute', hook: (route: Route) => void): void } };
  fastify.addHook('onRoute', ({ method, url }) => void routes.push(...[method].flat().map((one) => `${one} ${url}`)));
}

async function createTarget(queue: string): Promise<Target> {
  const submit = async (path: string, body: object) => {
    const { taskId } = await it.ask<{ readonly taskId: string }>(path, { ...body, queue });
    return taskId;
  };
  const workflow = { version: 3, steps: { only: { task: { handler: 'none', queue } } } };
  const taskId = await submit('/tasks', { handler: 'none', unique: queue, payload: `secret of ${queue}` });
  const workflowId = await submit('/workflows', { name: `flow-${queue}`, workflow });
  const failedId = await submit('/tasks', { handler: 'broken' });
  const sensitiveId = await submit('/tasks', { handler: 'pay', payload: { card: '4242' } });
  await it.ask(`/rates/queue/${queue}`, { rate: '9/s' }, 'PUT');
  await it.ask(`/tasks/${failedId}?waitMs=30000`);
  const children = `/tasks/${workflowId}/children`;
  await eventuallyPasses(async () => expect(JSON.stringify(await it.ask(children))).toContain(queue));
  return { queue, taskId, workflowId, sensitiveId, newId: `${taskId.slice(0, -12)}${'0'.repeat(12)}` };
}

beforeAll(async () => {
  const handlers = {
    pay: handler({ sensitive: ['card'], run: (_: { readonly card: string }) => {} }),
    bill: handler({ on: 'billing', defaults: { queue: 'billing' }, run: () => {} }),
    send: handler({ on: 'mail', defaults: { queue: 'mail' }, run: () => {} }),
    broken: () => Promise.reject(new TypeError('broken')),
  };
  const cluster = await startReeve({ handlers, queues: ['billing', 'mail'], onError: () => {} });
  atTestEnd(cluster.stop);
  const client = await connect({ servers: cluster.connect });
  atTestEnd(() => client.close());
  tokens = new TokenStore(client, '/reeve');
  subscribe('fastify.initialization', recordRoutes);
  const proxy = { addresses: ['127.0.0.1'], header: 'X-User', groupsHeader: 'X-Groups' };
  it = await startConsole(cluster.connect, { apiPort: 0, proxy, grants: GRANTS.map(parseGrant) });
  unsubscribe('fastify.initialization', recordRoutes);
  [billing, mail] = await Promise.all([createTarget('billing'), createTarget('mail')]);
  await eventuallyPasses(async () => expect(JSON.stringify(await it.ask('/failures'))).toContain('"tasks":2'));
}, 90_000);

async function withKey(may: readonly Right[], queues?: readonly string[]): Promise<Headers> {
  const name = [...may, ...(queues ?? [])].join('-');
  if (!keys.has(name)) {
    // The API refuses to create a key with a right that it cannot use, but such keys may be stored.
    const key = newKey();
    await tokens.create({ name: `key-${keys.size}`, key, may, ...(queues && { queues }) });
    keys.set(name, { authorization: `Bearer ${key}` });
  }
  return keys.get(name) as Headers;
}

function asUser(groups: readonly string[]): Headers {
  return { 'x-user': 'ada', 'x-groups': groups.join(','), 'sec-fetch-site': 'same-origin' };
}

function toUrl(path: string): string {
  return path.startsWith('/') ? path : `/api/v1/${path}`;
}

function toRoute({ call }: Pick<Row, 'call'>): string {
  const [method, path = ''] = call.split(' ');
  return `${method} ${toUrl(path)}`;
}

interface Sending {
  readonly on?: Target;
  readonly port?: number | undefined;
  readonly method?: string;
}

async function send(row: Pick<Row, 'call' | 'build'>, given: Headers, { on = billing, ...more }: Sending = {}) {
  const [method = '', pattern = ''] = toRoute(row).split(' ');
  const { url = pattern.replace(':id', on.taskId).replace(/:\w+/g, on.queue), body = {} } = row.build(on);
  const json = ['POST', 'PUT', 'PATCH'].includes(method) ? JSON.stringify(body) : undefined;
  const headers = { ...given, ...(json && { 'content-type': 'application/json' }) };
  const sent = request({ host: '127.0.0.1', port: it.port, path: toUrl(url), method, headers, ...more });
  const [response] = (await once(sent.end(json), 'response')) as [IncomingMessage];
  const isEndless = response.headers['content-type']?.startsWith('text/event-stream') === true;
  if (isEndless) response.destroy();
  return { status: response.statusCode ?? 0, body: isEndless ? '' : await text(response) };
}

/** Any other response, such as 404 for an unknown fleet, comes from behind the check of rights. */
async function judge(row: Row, headers: Headers, sending?: Sending): Promise<string> {
  const { status, body } = await send(row, headers, sending);
  if (status === 401) return 'unknown';
  if (status === 403) return JSON.parse(body).code === 'not_allowed' ? 'refused' : body;
  return status === 500 || status === 405 || status === 429 ? body : 'allowed';
}

test('every route has a row, and the API port serves only the marked ones', async () => {
  expect(registered).toHaveLength(2);
  for (const [at, port] of [it.port, it.apiPort].entries()) {
    const served: string[] = [];
    for (const call of new Set(registered[at])) {
      if (call.startsWith('HEAD')) continue;
      // A path is also registered for the methods that it does not support.
      if ((await send({ call, build: () => ({}) }, {}, { port })).status !== 405) served.push(call);
    }
    const rows = TABLE.filter(({ isOnApiPort }) => isOnApiPort || port === it.port);
    expect(served.sort()).toEqual([...new Set(rows.map(toRoute))].sort());
  }
});

const guarded = TABLE.flatMap((row) => (typeof row.needs === 'string' ? [] : [{ ...row, needs: row.needs }]));

// These come before the changes, which the lists would show.
describe('a list leaves out the queues in which the caller lacks a right', () => {
  test.each(guarded.filter(({ reach }) => reach === 'list'))('$call', async (row) => {
    const { trace = mail.queue } = row.build(mail);
    const sees = async (headers: Headers) => {
      const { status, body } = await send(row, headers, { on: mail });
      // An error may repeat the request.
      return status === 200 && body.includes(trace);
    };
    expect(await sees(asUser(row.needs))).toBe(true);
    expect(await sees(await withKey(RIGHTS, ['billing']))).toBe(false);
    for (const limited of row.needs) expect([limited, await sees(asUser(limitOne(limited)))]).toEqual([limited, false]);
  });
});

/** The groups of a user who holds one right only in the queue `billing`, and the others everywhere. */
function limitOne(limited: Right): readonly string[] {
  return RIGHTS.map((right) => (right === limited ? `${right}-billing` : right));
}

describe('a route requires exactly its rights', () => {
  test.each(guarded)('$call: $needs, $reach', async (row) => {
    const { needs, reach, isForKeys, isOnApiPort } = row;
    const expected: Record<string, string> = {};
    const answers: Promise<readonly [string, string]>[] = [];
    const check = (who: string, outcome: string, ...sending: [Headers, Sending?]) => {
      const isKnownUser = 'x-user' in sending[0] && outcome !== 'unknown';
      expected[who] = outcome;
      if (isKnownUser && isForKeys) expected[who] = 'refused';
      answers.push(judge(row, ...sending).then((actual) => [who, actual]));
    };
    const inOwnQueue = reach === 'cluster' ? 'refused' : 'allowed';
    const inOtherQueue = reach === 'cluster' || reach === 'queue' ? 'refused' : 'allowed';

    check('no credentials', 'unknown', {});
    if (row.call.startsWith('GET')) check('no credentials, HEAD', 'unknown', {}, { method: 'HEAD' });
    check('a user without a grant', 'refused', asUser(['guests']));
    check('a key with the rights', 'allowed', await withKey(needs));
    check('a user with the rights', 'allowed', asUser(needs));
    for (const right of RIGHTS.filter((one) => needs.length > 1 || !needs.includes(one)))
      check(`a key with only ${right}`, 'refused', await withKey([right]));

    const limitedKey = await withKey(RIGHTS, ['billing']);
    check('a key for billing, in billing', inOwnQueue, limitedKey);
    check('a key for billing, in mail', inOtherQueue, limitedKey, { on: mail });
    for (const right of needs) {
      check(`a user without ${right}`, 'refused', asUser(RIGHTS.filter((one) => one !== right)));
      check(`${right} only in billing, in mail`, inOtherQueue, asUser(limitOne(right)), { on: mail });
    }
    // The other rights are for another queue, and must neither help nor hinder.
    const mixed = asUser(RIGHTS.map((right) => `${right}-${needs.includes(right) ? 'billing' : 'mail'}`));
    check('a mixed user, in billing', inOwnQueue, mixed);
    check('a mixed user, in mail', inOtherQueue, mixed, { on: mail });

    if (isOnApiPort) {
      const port = { port: it.apiPort };
      check('API port: a key with the rights', 'allowed', await withKey(needs), port);
      check('API port: a key with another right', 'refused', await withKey(['admin']), port);
      check('API port: a key for billing, in mail', inOtherQueue, limitedKey, { ...port, on: mail });
      check('API port: a user', 'unknown', asUser(RIGHTS), port);
    }
    expect(Object.fromEntries(await Promise.all(answers))).toEqual(expected);
  });
});

test.each(TABLE.filter(({ needs }) => needs === 'nothing'))('$call needs no credentials', async (row) => {
  expect(await judge(row, {})).toBe('allowed');
});

test.each(TABLE.filter(({ needs }) => needs === 'any caller'))('$call needs credentials, but no right', async (row) => {
  const callers = [{}, await withKey(['work']), { ...asUser(['guests']), 'x-user': row.call }];
  expect(await Promise.all(callers.map((caller) => judge(row, caller)))).toEqual(['unknown', 'allowed', 'allowed']);
});

test.each(TABLE.filter(({ needs }) => needs === 'task token'))('$call accepts only a task token', async (row) => {
  const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' };
  const body = JSON.stringify({ signals: ['billing'], cancel: true });
  const created = await it.send(`/api/v1/tasks/${billing.taskId}/tokens`, { method: 'POST', headers, body });
  const token = { authorization: `Bearer ${JSON.parse(created.body).token}` };
  for (const port of [it.port, it.apiPort]) {
    const callers = [token, {}, await withKey(RIGHTS), asUser(RIGHTS)];
    const outcomes = await Promise.all(callers.map((caller) => judge(row, caller, { port })));
    expect(outcomes).toEqual(['allowed', 'unknown', 'unknown', 'unknown']);
  }
});
