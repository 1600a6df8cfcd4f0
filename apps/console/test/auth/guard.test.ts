import { expect, test } from '@jest/globals';
import { Cookies } from '../../src/auth/cookies.ts';
import { Guard, type Request } from '../../src/auth/guard.ts';
import { KeySessions } from '../../src/auth/key-sessions.ts';
import { ProxyLogin } from '../../src/auth/proxy-login.ts';
import { GrantList } from '../../src/auth/users/grant-list.ts';
import { parseGrant } from '../../src/auth/users/grants.ts';
import { UserAccess } from '../../src/auth/users/user-access.ts';
import { MemoryDirectory } from './memory-directory.ts';

const cookies = new Cookies(Buffer.alloc(32, 1), 'plain');
const keySessions = new KeySessions(cookies, new MemoryDirectory(), 'default');
/** One reusable link of each kind. */
const links = {
  open: async (key: string) => ({ is: 'open', kind: key === 'link_read' ? 'read' : 'operate' }) as const,
};
const PUBLIC = new URL('https://reeve.example.com');

test.each<[string, URL | undefined, string, 'ours' | 'refused']>([
  ['127.0.0.1', undefined, 'localhost:7338', 'ours'],
  ['127.0.0.1', undefined, '10.0.0.5:7338', 'refused'],
  ['10.0.0.5', undefined, '10.0.0.5:7338', 'ours'],
  ['fd00::5', undefined, '[fd00::5]:7338', 'ours'],
  ['*', undefined, '10.0.0.5:7338', 'ours'],
  ['*', undefined, '[fd00::5]:7338', 'ours'],
  ['*', undefined, 'evil.example:7338', 'refused'],
  ['*', PUBLIC, 'reeve.example.com', 'ours'],
  ['*', PUBLIC, '10.0.0.5:7338', 'refused'],
])('checkHost() on %s with public URL %s treats Host %s as %s', (host, publicUrl, name, whose) => {
  const check = () =>
    new Guard({ cookies, keySessions, host, publicUrl }).checkHost({ method: 'GET', headers: { host: name } });
  if (whose === 'ours') expect(check).not.toThrow();
  else expect(check).toThrow(expect.objectContaining({ code: 'host_refused' }));
});

test.each([
  ['*', '10.0.0.5:7338', true],
  ['*', '[fd00::5]:7338', true],
  ['console.internal', '10.0.0.5:7338', true],
  ['*', 'evil.example:7338', false],
  ['127.0.0.1', '10.0.0.5:7338', false],
])('checkHost() on %s with a public URL, for an API key and Host %s, accepts: %s', (host, name, isAccepted) => {
  const headers = { host: name, authorization: 'Bearer reeve_key' };
  const check = () =>
    new Guard({ cookies, keySessions, host, publicUrl: PUBLIC }).checkHost({ method: 'GET', headers });
  if (isAccepted) expect(check).not.toThrow();
  else expect(check).toThrow(expect.objectContaining({ code: 'host_refused' }));
});

test.each([
  ['plain', /^reeve-\w{8}=[\w.-]+; Path=\/api\/v1; HttpOnly; SameSite=Strict; Max-Age=2592000$/],
  ['tls', /^__Host-reeve-\w{8}=[\w.-]+; Path=\/; Secure; HttpOnly; SameSite=Strict; Max-Age=2592000$/],
] as const)('a %s session cookie has the right attributes and authenticates later requests', async (way, wanted) => {
  const own = new Cookies(Buffer.alloc(32, 1), way);
  const sessions = new KeySessions(own, new MemoryDirectory(), 'default');
  const guard = new Guard({ cookies: own, keySessions: sessions, links, host: '127.0.0.1' });
  const { cookie } = await guard.enter({ method: 'POST', headers: {} }, 'link_read', 0);
  expect(cookie).toMatch(wanted);
  const headers = { host: 'localhost', cookie: `other=1; ${cookie.split(';')[0]}` };
  expect(await guard.admit({ method: 'GET', headers }, 'read', 1)).toMatchObject({ name: 'a visitor' });
  expect(guard.noCookie).toMatch(/=; .*; Max-Age=0$/);
});

/** Returns the caller's name or the error code, for a console that trusts a proxy at 10.0.0.5. */
async function whoIs(request: Partial<Request>, may: 'read' | 'operate' = 'read'): Promise<string> {
  const proxy = { addresses: ['10.0.0.5', '10.1.0.0/16'], header: 'X-Forwarded-Email' };
  const grants = new GrantList(['email:*@example.com=read', 'user:jürgen=read'].map(parseGrant), 'default');
  const users = new UserAccess({ cookies, directory: new MemoryDirectory(), grants });
  const signIn = { links, proxy, users, proxyLogin: new ProxyLogin(proxy, []) };
  const guard = new Guard({
    cookies,
    keySessions,
    host: '127.0.0.1',
    ...signIn,
    allowOrigins: ['https://app.example.com'],
  });
  const headers = { host: 'localhost', ...request.headers };
  const context = { method: 'GET', ip: '10.0.0.5', ...request, headers };
  return guard.admit(context, may, 0).then(
    ({ name }) => name,
    (error: { readonly code: string }) => error.code,
  );
}

const ADA = { 'x-forwarded-email': 'ada@example.com' };
const OWN = { 'sec-fetch-site': 'same-origin' };
const cookieOf = (key: string) =>
  new Guard({ cookies, keySessions, links, host: '127.0.0.1' })
    .enter({ method: 'POST', headers: {} }, key, 0)
    .then(({ cookie }) => cookie.split(';')[0] ?? '');

test.each<[string, Partial<Request>, string]>([
  ['from the proxy', { headers: ADA }, 'ada@example.com'],
  ['from its network', { headers: ADA, ip: '::ffff:10.1.2.3' }, 'ada@example.com'],
  ['in UTF-8', { headers: { 'x-forwarded-email': Buffer.from('jürgen').toString('latin1') } }, 'jürgen'],
  ['with the proxy credentials', { headers: { ...ADA, authorization: 'Basic eDp5' } }, 'ada@example.com'],
  ['without a grant', { headers: { 'x-forwarded-email': 'anyone@example.org' } }, 'not_allowed'],
  ['from another address', { headers: ADA, ip: '10.0.0.6' }, 'no_key'],
  ['from this machine', { headers: ADA, ip: '127.0.0.1' }, 'no_key'],
  ['sent twice', { headers: { 'x-forwarded-email': 'eve@example.com, ada@example.com' } }, 'no_key'],
  ['that is blank', { headers: { 'x-forwarded-email': ' ' } }, 'no_key'],
  ['in another header', { headers: { 'x-forwarded-user': 'ada' } }, 'no_key'],
  ['with a wrong key', { headers: { ...ADA, authorization: 'Bearer reeve_wrong' } }, 'no_key'],
  ['from another site', { headers: { ...ADA, 'sec-fetch-site': 'cross-site' } }, 'other_origin'],
  ['from an allowed origin', { headers: { ...ADA, origin: 'https://app.example.com' } }, 'no_key'],
])('a proxy user header %s: %j yields %s', async (_, request, who) => {
  expect(await whoIs(request)).toBe(who);
});

test('a proxy user can read, and can write under their own name with a link session', async () => {
  const change = { method: 'POST', headers: { ...ADA, ...OWN } };
  expect(await whoIs(change, 'operate')).toBe('not_allowed');
  const withLink = { ...ADA, cookie: await cookieOf('link_operate') };
  expect(await whoIs({ method: 'POST', headers: { ...withLink, ...OWN } }, 'operate')).toBe('ada@example.com');
  // Without Sec-Fetch-Site or Origin, the CSRF check fails.
  expect(await whoIs({ method: 'POST', headers: withLink }, 'operate')).toBe('other_origin');
  // From another address the header is ignored, but the cookie still counts.
  expect(await whoIs({ ip: '10.0.0.6', headers: withLink })).toBe('the console');
});
