import { hash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { parseGrant } from '@reeve/console/grants';
import { People } from '@reeve/console/people';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses, TestProcess, temporaryDirectory } from '@reeve/testkit';
import type { Browser, Page } from 'playwright-core';
import { startCoordinator } from '../../../../apps/history/test/cluster.ts';
import { setUpCluster } from '../../../../apps/serve/src/set-up-cluster.ts';
import { browserPath, startBrowser } from '../../browser.ts';
import { type Asking, enter, startConsole, type TestConsole } from '../../console-stage.ts';
import { reeve } from '../../fleet.ts';
import { CLIENT, IdentityProvider } from './identity-provider.ts';

jest.setTimeout(120_000);

type Headers = NonNullable<Asking['headers']>;

const provider = new IdentityProvider();
const secret = randomBytes(32);
const grants = [parseGrant('email:*@example.com=read,payloads,submit,operate,admin')];
let connect = '';
let sso: TestConsole;
let proxied: TestConsole;

function startSso(more = grants): Promise<TestConsole> {
  const oidc = { issuer: new URL(provider.issuer), ...CLIENT };
  return startConsole(connect, { secret, publicUrl: new URL('http://reeve.test'), grants: more, oidc });
}

const startProxied = () =>
  startConsole(connect, { secret, grants, proxy: { addresses: ['127.0.0.1'], header: 'X-User' } });

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
  await provider.start();
  atTestEnd(async () => provider.stop());
  [sso, proxied] = await Promise.all([startSso(), startProxied()]);
}, 90_000);

async function signIn(email: string): Promise<Headers> {
  provider.claims = { sub: `id-${email}`, email, email_verified: true };
  const navigate = async (path: string, cookie = '') => {
    const { headers } = await sso.send(path, { headers: { host: 'reeve.test', cookie } });
    return { location: headers.location ?? '', cookies: (headers['set-cookie'] ?? []).map((one) => one.split(';')[0]) };
  };
  const started = await navigate('/api/v1/oidc/start');
  const { cookies } = await navigate(provider.approve(started.location), started.cookies.join('; '));
  return { cookie: cookies.filter((cookie) => !cookie?.endsWith('=')).join('; ') };
}

async function call(it: TestConsole, given: Headers, [method, path, body]: readonly [string, string, object?]) {
  const headers = { ...given, 'sec-fetch-site': 'same-origin', ...(body && { 'content-type': 'application/json' }) };
  const answer = await it.send(`/api/v1${path}`, { method, headers, ...(body && { body: JSON.stringify(body) }) });
  return { status: answer.status, json: JSON.parse(answer.body || '{}') };
}

const statusOf = async (it: TestConsole, headers: Headers) => (await call(it, headers, ['GET', '/session'])).status;
const bearer = (key: string) => ({ authorization: `Bearer ${key}` });

async function createKey(it: TestConsole, headers: Headers, name: string, may = ['read', 'admin']): Promise<string> {
  const { status, json } = await call(it, headers, ['POST', '/tokens', { name, may }]);
  expect(status).toBe(201);
  return json.key;
}

async function run(...words: string[]) {
  const child = new TestProcess(reeve(...words, '--connect', connect), {});
  return { ...(await child.exited), stdout: child.stdout, stderr: child.stderr };
}

(browserPath === undefined ? describe.skip : describe)('in a browser', () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await startBrowser();
  });

  async function open(it: TestConsole, { cookie, ...extraHTTPHeaders }: Headers, path: string): Promise<Page> {
    const context = await browser.newContext({ viewport: { width: 1_280, height: 800 }, extraHTTPHeaders });
    const [name = '', value = ''] = cookie?.split('=') ?? [];
    if (name !== '') await context.addCookies([{ name, value, domain: '127.0.0.1', path: '/api/v1' }]);
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${it.port}${path}`);
    await page.waitForSelector('main h1');
    return page;
  }

  const withKey = async (key: string) => ({ cookie: await enter(sso.send, `#key=${key}`) });
  let later: Promise<readonly [TestConsole, TestConsole]> | undefined;

  test.each<[string, () => Promise<Headers>]>([
    ['a link', async () => ({ cookie: await enter(sso.send, sso.onceLinks[1]) })],
    ['an API key', () => withKey(sso.readOnlyKey)],
    ['an API key without "read"', async () => withKey(await createKey(sso, bearer(sso.key), 'blind', ['submit']))],
    ['single sign-on', () => signIn('sam@example.com')],
    ['a user without a grant', () => signIn('guest@example.org')],
    ['a proxy', async () => ({ 'x-user': 'pat@example.com' })],
  ])('Sign out ends the session of %s for a copy of its cookie, on every console', async (kind, start) => {
    const headers = await start();
    const it = kind === 'a proxy' ? proxied : sso;
    later ??= Promise.all([startSso([...grants, parseGrant('email:guest@example.org=read')]), startProxied()]);
    const other = (await later)[kind === 'a proxy' ? 1 : 0];
    expect(await statusOf(other, headers)).toBe(200);
    const page = await open(it, headers, '/tasks');
    if (!kind.includes('without')) await page.getByRole('button', { name: /^Account/ }).click();
    await page.getByRole('button', { name: 'Sign out' }).click();
    await page.getByText('You have signed out.').waitFor();
    expect(await statusOf(it, headers)).toBe(401);
    await eventuallyPasses(async () => expect(await statusOf(other, headers)).toBe(401));
    if (kind === 'a proxy') {
      await page.getByRole('button', { name: 'Sign in as pat@example.com' }).click();
      await page.getByRole('heading', { name: 'Tasks' }).waitFor();
      expect(await statusOf(it, headers)).toBe(401);
    }
    await page.context().close();
  });

  test('an administrator removes a leaver, whose paused tab, keys and sign-ins end', async () => {
    const ada = await signIn('ada@example.com');
    const laptop = await createKey(sso, ada, 'laptop');
    const [child, service] = [await createKey(sso, bearer(laptop), 'child'), await createKey(sso, ada, 'billing')];
    const task = { handler: 'report', notify: 'https://hooks.example.com/secret-path' };
    expect((await call(sso, ada, ['PUT', '/schedules/nightly', { cron: '0 0 1 1 *', task }])).status).toBe(200);
    const tab = await open(sso, ada, '/tasks');
    await tab.locator('.live-status.live').click();

    const page = await open(sso, await signIn('grace@example.com'), '/access');
    await page.getByRole('region', { name: 'People' }).getByRole('link', { name: 'ada@example.com' }).click();
    const schedule = page.getByRole('row', { name: /^nightly (Kind )?Schedule (Posts to )?hooks\.example\.com$/ });
    await schedule.getByRole('link').click();
    await page.getByText('https://hooks.example.com').waitFor();
    await page.getByRole('main').getByRole('link', { name: 'ada@example.com' }).click();
    await page.getByRole('button', { name: 'Hand over billing' }).click();
    await page.getByLabel('New owner').fill('grace@example.com');
    await page.getByRole('button', { name: 'Hand over', exact: true }).click();
    await page.getByRole('region', { name: /^Other API keys/ }).waitFor();
    await page.getByRole('button', { name: 'Remove…' }).click();
    await page.getByRole('button', { name: 'Remove', exact: true }).click();
    await page.getByText('Partly removed. Revoked: child, laptop. The person may still have full access').waitFor();

    await tab.getByText('Your session has ended.').waitFor();
    const callers = [ada, await signIn('ada@example.com'), ...[laptop, child, service].map(bearer)];
    expect(await Promise.all(callers.map((caller) => statusOf(sso, caller)))).toEqual([401, 401, 401, 401, 200]);
    await page.getByRole('button', { name: 'Readmit…' }).click();
    await page.getByRole('button', { name: 'Readmit', exact: true }).click();
    await page.getByText('Readmitted.').waitFor();
    expect([await statusOf(sso, ada), await statusOf(sso, await signIn('ada@example.com'))]).toEqual([401, 200]);
  });
});

test("reeve access remove ends a proxy's user, hands their keys over, and fails without roles", async () => {
  const bob = { 'x-user': 'bob@example.com' };
  const key = await createKey(proxied, bob, 'of-bob');
  expect((await run('access', 'remove', 'Bob@example.com', '--dry-run')).stdout).toContain('of-bob: would be revoked');
  expect(await statusOf(proxied, bob)).toBe(200);
  const removed = await run('access', 'remove', 'bob@example.com', '--hand-over-to', 'team-billing');
  expect(removed).toMatchObject({ code: 5, stdout: expect.stringContaining('of-bob: handed over to team-billing') });
  expect([removed.stdout, removed.stderr]).toEqual([
    expect.stringContaining('partly removed'),
    expect.stringContaining('owner.auth'),
  ]);
  expect([await statusOf(proxied, bob), (await call(proxied, bob, ['POST', '/session', {}])).status]).toEqual([
    401, 401,
  ]);
  expect(await statusOf(proxied, bearer(key))).toBe(200);
  const { json } = await call(proxied, bearer(key), ['GET', '/audit?object=key:of-bob']);
  expect(json.entries.map(({ action }: { action: string }) => action)).toEqual(['key.hand-over', 'key.create']);
});

test('reeve console sign-out ends the links of an identity, their sessions and the keys made in them', async () => {
  const link = async () => (await run('console', 'link', '--auth', 'digest:eve:a-password')).stdout.trim();
  const [session, unused] = [{ cookie: await enter(sso.send, await link()) }, await link()];
  const key = await createKey(sso, session, 'by-link');
  const { json } = await call(sso, session, ['GET', '/audit?by=digest:eve&action=key']);
  expect(json.entries).toMatchObject([{ action: 'key.create', object: 'key:by-link' }]);
  const auth = ['--auth', 'digest:eve:a-password'];
  await run('schedules', 'put', 'of-eve', 'report', '--every', '1d', ...auth);
  await run('notify', 'add', 'alerts', `http://127.0.0.1:${sso.port}/secret`, ...auth);
  const { stdout } = await run('console', 'sign-out', 'digest:eve');
  expect(stdout).toContain(`schedule of-eve: kept\n  problem webhook alerts: kept, posts to 127.0.0.1:${sso.port}\n`);
  expect([await statusOf(sso, session), await enter(sso.send, unused)]).toEqual([401, '']);
  await eventuallyPasses(async () => expect(await statusOf(sso, bearer(key))).toBe(401));
});

test("an operator's keys outlast a new password, and end with the role", async () => {
  const { port } = await startCoordinator();
  const [root, old, ada, bob] = ['root:1', 'ada:1', 'ada:2', 'bob:1'].map((one) => `digest:${one}${'-long'.repeat(5)}`);
  const runAs = async (identity = '', line = '') => {
    const child = new TestProcess(reeve(...line.split(' '), '--auth', identity, '--connect', `127.0.0.1:${port}`), {});
    expect([line, (await child.exited).code]).toEqual([line, 0]);
    return child.stdout;
  };
  await runAs(root, `access grant operator ${root} ${old} ${ada} ${bob}`);
  await runAs(root, 'access apply');
  await Promise.all([runAs(old, 'token create of-ada --may read'), runAs(bob, 'token create of-bob --may read')]);
  await runAs(root, `access revoke operator ${old} ${bob}`);
  expect(await runAs(root, 'access remove digest:ada')).toContain('role operator: revoked\n  API key of-ada: revoked');
  expect(await Promise.all([runAs(root, 'token list --json'), runAs(root, 'access list')])).toEqual([
    '',
    expect.not.stringContaining('ada'),
  ]);
});

test('a removed person gets no role from reeve serve or a command until they are readmitted', async () => {
  const { port, client } = await startCoordinator();
  const login = (user: string) => `${user}:a-password-of-twenty-characters`;
  const [root = '', ada = ''] = ['root', 'ada'].map((user) => `digest:${user}:${hash('sha1', login(user), 'base64')}`);
  const [servers, auth] = [`127.0.0.1:${port}`, [{ scheme: 'digest', auth: Buffer.from(login('root')) }]];
  const logger = { debug() {}, info() {}, warn() {}, error: jest.fn() };
  const roles = { operator: [root, ada] };
  const start = async () => {
    const { signal } = new AbortController();
    await setUpCluster({ roles }, { connect: servers, root: '/reeve', auth, tls: undefined, logger, signal });
    return (await new AccessStore(client, '/reeve').read()).roles.operator?.toSorted();
  };
  const runAsRoot = async (...words: string[]) => {
    const child = new TestProcess(
      reeve('access', ...words, '--auth', `digest:${login('root')}`, '--connect', servers),
      {},
    );
    return [(await child.exited).code, child.stderr];
  };
  await client.addAuth('digest', Buffer.from(login('root')));
  expect(await start()).toEqual([ada, root]);
  expect(await runAsRoot('remove', 'digest:ada')).toEqual([0, '']);

  expect(await start()).toEqual([root]);
  expect(logger.error.mock.calls).toMatchObject([
    [{ event: 'role_not_granted', person: 'digest:ada' }, expect.any(String)],
  ]);
  const file = join(temporaryDirectory(), 'roles.json');
  writeFileSync(file, JSON.stringify(roles));
  const refusal = [5, expect.stringContaining('reeve access readmit "digest:ada"')];
  expect(await runAsRoot('grant', 'viewer', `digest:${login('ada')}`)).toEqual(refusal);
  expect(await runAsRoot('apply', '--roles', file)).toEqual(refusal);

  await new People(client, '/reeve').readmit('digest:ada');
  expect(await start()).toEqual([ada, root]);

  const own = await startConsole(servers, { auth, grants, proxy: { addresses: ['127.0.0.1'], header: 'X-User' } });
  const answer = await call(own, { 'x-user': 'grace@example.com' }, ['POST', '/people/bob/remove', {}]);
  expect(answer.json).toMatchObject({ done: 'removed' });
});
