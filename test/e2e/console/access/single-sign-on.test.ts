import { randomBytes } from 'node:crypto';
import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import type { ConsoleOptions } from '@reeve/console';
import { parseGrant } from '@reeve/console/grants';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses, TestProcess } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { reeve } from '../../fleet.ts';
import { CLIENT, IdentityProvider } from './identity-provider.ts';

jest.setTimeout(90_000);

const ADA = { email: 'ada@example.com', email_verified: true, groups: ['on-call'] };
const GRANTS = ['group:on-call=read,admin', 'group:on-call=operate queues:billing'];
const provider = new IdentityProvider();
const secret = randomBytes(32);
let connect = '';
/** Behind one load balancer: a sign-in starts on the first, and finishes on the second. */
let consoles: readonly [TestConsole, TestConsole];

function startWith(oidc: Partial<ConsoleOptions['oidc']> = {}): Promise<TestConsole> {
  return startConsole(connect, {
    secret,
    publicUrl: new URL('http://reeve.test'),
    grants: GRANTS.map(parseGrant),
    oidc: { issuer: new URL(provider.issuer.replace(/\/$/, '')), ...CLIENT, ...oidc },
  });
}

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
  await provider.start();
  atTestEnd(async () => provider.stop());
  consoles = [await startWith(), await startWith()];
}, 90_000);

beforeEach(() => {
  Object.assign(provider, { claims: ADA, userInfo: {}, fault: undefined, refusedScopes: [] });
});

const toCookie = ({ headers }: Awaited<ReturnType<TestConsole['send']>>) =>
  (headers['set-cookie'] ?? []).map((cookie) => cookie.split(';')[0]).join('; ');

const navigate = ({ send }: TestConsole, path: string, cookie = '') =>
  send(path, { headers: { host: 'reeve.test', 'sec-fetch-site': 'cross-site', cookie } });

async function signIn({ edit = (path: string) => path, finisher = consoles[1] } = {}) {
  const started = await navigate(consoles[0], '/api/v1/oidc/start?return=/tasks');
  const page = await navigate(finisher, edit(provider.approve(started.headers.location ?? '')), toCookie(started));
  return { ...page, cookie: toCookie(page), reason: /data-reason="(\w+)"/.exec(page.body)?.[1] };
}

async function call(cookie: string, route: string, body?: object) {
  const [method = '', path] = route.split(' ');
  const headers = { cookie, 'sec-fetch-site': 'same-origin', ...(body && { 'content-type': 'application/json' }) };
  const answer = await consoles[0].send(`/api/v1${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  return { ...answer, json: JSON.parse(answer.body || '{}') };
}

test('a user gets the rights of their grants, and cannot create a key with more', async () => {
  const { cookie, body } = await signIn();
  expect(body).toContain('content="0;url=/tasks"');
  const rights = { read: 'all', operate: ['billing'], admin: 'all' };
  expect((await call(cookie, 'GET /session')).json).toMatchObject({ name: ADA.email, kind: 'user', rights });
  expect((await call(cookie, 'PATCH /queues/billing', { paused: {} })).status).toBe(200);
  expect((await call(cookie, 'PATCH /queues/mail', { paused: {} })).status).toBe(403);
  const create = (queues?: string[]) => call(cookie, 'POST /tokens', { name: 'of-ada', may: ['operate'], queues });
  expect([(await create()).status, (await create(['billing', 'mail'])).status]).toEqual([403, 403]);
  expect((await create(['billing'])).json).toMatchObject({ createdBy: ADA.email });
});

test('UserInfo completes the ID token, and a user without a grant learns only who they are', async () => {
  Object.assign(provider, { claims: {}, userInfo: { ...ADA, groups: ['sales'] } });
  const { cookie } = await signIn();
  const user = { groups: ['sales'], grantee: 'email:ada@example.com' };
  expect((await call(cookie, 'GET /session')).json).toMatchObject({ may: [], user });
  expect((await call(cookie, 'GET /tasks')).status).toBe(403);
});

test.each<[string, object]>([
  ['audience', { aud: 'other' }],
  ['issuer', { iss: 'http://127.0.0.1:1/' }],
  ['nonce', { nonce: 'other' }],
  ['expiry', { exp: 1 }],
])('an ID token with a wrong %s is refused', async (_, claims) => {
  provider.claims = { ...ADA, ...claims };
  const { reason, cookie } = await signIn();
  expect([reason, (await call(cookie, 'GET /session')).status]).toEqual(['invalid_token', 401]);
});

test('a wrong state, a foreign return address and a forged signature are refused', async () => {
  expect(await signIn({ edit: (path) => `${path}x` })).toMatchObject({ status: 400, reason: 'wrong_state' });
  const foreign = await navigate(consoles[0], `/api/v1/oidc/start?return=${encodeURIComponent('//other.test/<b>')}`);
  expect([foreign.status, foreign.headers.location, foreign.body.includes('<b>')]).toEqual([400, undefined, false]);
  provider.fault = 'forged';
  expect((await signIn()).reason).toBe('invalid_token');
});

test.each([
  ['groups', 200, 'content="0;url=/tasks"'],
  ['profile', 502, '--oidc-scopes'],
])('if the provider refuses the scope %s, a second attempt leaves out groups', async (scope, status, text) => {
  provider.refusedScopes = [scope];
  const refused = await signIn();
  const { location = '' } = refused.headers;
  expect(new URL(location).searchParams.get('scope')).toBe('openid email profile');
  const page = await navigate(consoles[0], provider.approve(location), refused.cookie);
  expect([page.status, page.body]).toEqual([status, expect.stringContaining(text)]);
});

test('a rotated signing key is accepted at once', async () => {
  expect((await signIn()).status).toBe(200);
  provider.rotateKey();
  expect((await signIn()).status).toBe(200);
});

test('a rejected client secret is reported, and not shown', async () => {
  const { reason, body } = await signIn({ finisher: await startWith({ clientSecret: 'wrong-secret' }) });
  expect([reason, body.includes('REEVE_OIDC_SECRET'), body.includes('wrong-secret')]).toEqual([
    'provider_error',
    true,
    false,
  ]);
});

test.each([
  ['down', 'status 503'],
  ['silent', 'no response within'],
  ['huge', 'larger than 1 MiB'],
] as const)('a console starts while the provider is %s, serves sessions and keys, and says why', async (fault, why) => {
  const { cookie } = await signIn();
  provider.fault = fault;
  const late = await startWith(fault === 'silent' ? { timeoutMs: 100 } : {});
  expect((await navigate(late, '/api/v1/oidc/start')).body).toContain(why);
  for (const headers of [{ cookie }, { authorization: `Bearer ${late.key}` }])
    expect((await late.send('/api/v1/tasks', { headers })).status).toBe(200);
});

test('signing out in the page ends copies of the cookie, and makes the provider ask again', async () => {
  const { cookie } = await signIn();
  const signedOut = await call(cookie, 'DELETE /session');
  await eventuallyPasses(async () => expect((await call(cookie, 'GET /session')).status).toBe(401));
  const { headers } = await navigate(consoles[0], '/api/v1/oidc/start', toCookie(signedOut));
  expect(headers.location).toContain('prompt=login');
});

test('reeve console sign-out ends a session and its stream, and notices a misspelt name', async () => {
  const signOut = async (user: string) => {
    const child = new TestProcess(reeve('console', 'sign-out', user, '--connect', connect), {});
    return { ...(await child.exited), stderr: child.stderr, stdout: child.stdout };
  };
  const { cookie } = await signIn();
  const stream = await fetch(`http://127.0.0.1:${consoles[1].port}/api/v1/events`, { headers: { cookie } });
  const closed = expect(stream.text()).rejects.toThrow();
  const [misspelt, right] = await Promise.all([signOut('aad@example.com'), signOut('Ada@example.com')]);
  expect(misspelt).toMatchObject({ code: 3, stderr: expect.stringContaining('Did you mean "ada@example.com"') });
  expect(right).toMatchObject({ code: 0, stdout: expect.stringContaining('API key of-ada: revoked') });
  await closed;
  expect((await call(cookie, 'GET /session')).status).toBe(401);
  expect((await call((await signIn()).cookie, 'GET /session')).status).toBe(200);
});
