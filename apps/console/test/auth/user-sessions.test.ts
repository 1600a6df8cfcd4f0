import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { Cookies } from '../../src/auth/cookies.ts';
import { Guard } from '../../src/auth/guard.ts';
import { findLinkCaller, KeySessions, type Principal } from '../../src/auth/key-sessions.ts';
import { readUser } from '../../src/auth/oidc/claims.ts';
import { parseReturnPath, SignInAttempts } from '../../src/auth/oidc/sign-in-attempts.ts';
import { GrantList } from '../../src/auth/users/grant-list.ts';
import { parseGrant } from '../../src/auth/users/grants.ts';
import {
  addRemoval,
  addSignOut,
  isSignedOut,
  KEEP_MS,
  liftRemoval,
  NO_SIGN_OUTS,
} from '../../src/auth/users/sign-outs.ts';
import { toUserName, type User } from '../../src/auth/users/user.ts';
import { UserAccess } from '../../src/auth/users/user-access.ts';
import { MemoryDirectory } from './memory-directory.ts';

const cookies = new Cookies(Buffer.alloc(32, 1), 'tls');
const ADA: User = { via: 'oidc', subject: 'id-ada', email: 'ada@example.com', groups: ['dev', 'ops'] };
const toHeader = (...setCookies: string[]) => setCookies.map((cookie) => cookie.split(';')[0]).join('; ');
const withCode = (code: string) => expect.objectContaining({ code });

function open(grant: string, { directory = new MemoryDirectory(), audience = 'a', lifetimeMs = 1_000 } = {}) {
  const grants = new GrantList([parseGrant(grant)], 'default');
  return new UserAccess({ cookies, directory, grants, sessions: { audience, lifetimeMs } });
}

const signIn = async (users: UserAccess, user = ADA, now = 0) => toHeader((await users.startSession(user, now)).cookie);

test('a session gets the rights of the current grants, including one that was added', async () => {
  const header = await signIn(open('group:dev=read,operate'));
  const rightsWith = (grant: string) => open(grant).authenticateSession(header, 1);
  expect(await rightsWith('group:dev=read')).toHaveProperty('rights', { read: 'all' });
  expect(await rightsWith('group:ops=admin')).toHaveProperty('rights', { admin: 'all' });
  expect(await rightsWith('group:sales=read')).toHaveProperty('rights', {});
});

test('a session is invalid after its lifetime, for another audience, and when it was altered', async () => {
  const grant = 'group:dev=read';
  const header = await signIn(open(grant));
  expect(await open(grant).authenticateSession(header, 999)).toMatchObject({ id: 'oidc:id-ada', expiresAt: 1_000 });
  expect(await open(grant, { lifetimeMs: 5_000 }).authenticateSession(header, 1_000)).toBeUndefined();
  expect(await open(grant, { lifetimeMs: 500 }).authenticateSession(header, 500)).toBeUndefined();
  expect(await open(grant, { audience: 'b' }).authenticateSession(header, 1)).toBeUndefined();
  expect(await open(grant).authenticateSession(header.replace('=', '=A'), 1)).toBeUndefined();
  expect(cookies.read(header, 'keys of default')).toBeUndefined();
});

test('a cookie stays small with 500 groups, keeps the granted one, and asks for a new sign-in if grants change', async () => {
  const groups = Array.from({ length: 500 }, (_, at) => createHash('md5').update(`${at}`).digest('hex'));
  const users = open(`group:${groups[499]}=read`);
  const header = await signIn(users, { ...ADA, groups });
  expect(header.length).toBeLessThan(2_500);
  const caller = await users.authenticateSession(header, 1);
  expect(caller).toHaveProperty('rights', { read: 'all' });
  const { user } = caller as { user: User };
  expect([users.describe(user).renew, open(`group:${groups[498]}=read`).describe(user).renew]).toEqual([
    undefined,
    true,
  ]);
});

test.each(['ADA@example.com', 'id-ada'])(
  'signing out %s ends earlier sessions only, whatever the clocks say',
  async (name) => {
    const directory = new MemoryDirectory();
    const users = open('group:dev=read', { directory, lifetimeMs: 1e6 });
    const [early, other] = [
      await signIn(users, ADA, 9_000),
      await signIn(users, { via: 'oidc', subject: 'b', groups: [] }),
    ];
    directory.signOutName(name, 5_000);
    const late = await signIn(users, ADA, 1_000);
    expect(await users.authenticateSession(early, 10_000)).toBe('signed_out');
    expect(await users.authenticateSession(late, 10_000)).toHaveProperty('name', ADA.email);
    expect(await users.authenticateSession(other, 10_000)).toHaveProperty('id', 'oidc:b');
    directory.signOutName(name, 0);
    expect(await users.authenticateSession(late, 10_000)).toBe('signed_out');
  },
);

test("after a sign-out, a proxy's user is refused until they sign in again", async () => {
  const directory = new MemoryDirectory();
  const users = open('user:ada=read', { directory });
  const ada: User = { via: 'proxy', subject: 'ada', groups: [] };
  const admit = (cookie: string) => users.authenticateProxied(ada, { cookie, link: undefined, now: 0 });
  expect(await admit('')).toHaveProperty('name', 'ada');
  directory.signOutName('ada', 1);
  const [own, foreign] = [await users.startProxied(ada), await users.startProxied({ ...ada, subject: 'bob' })];
  expect([await admit(''), await admit(foreign)]).toEqual(['signed_out', 'signed_out']);
  expect(await admit(own)).toHaveProperty('name', 'ada');
  directory.signOutName('ada', 2);
  expect(await admit(own)).toBe('signed_out');
});

test('a removed user cannot sign in until the removal is lifted, under any of their names', async () => {
  const directory = new MemoryDirectory();
  const users = open('group:dev=read', { directory });
  const header = await signIn(users);
  directory.signOuts = addRemoval(directory.signOuts, ['old@example.com', 'oidc:id-ada']);
  directory.signOutName('bob', 1);
  expect(await users.authenticateSession(header, 1)).toBe('removed');
  await expect(signIn(users)).rejects.toEqual(withCode('user_removed'));
  directory.signOuts = liftRemoval(directory.signOuts, 'OLD@example.com');
  expect(await users.authenticateSession(await signIn(users), 1)).toHaveProperty('name', ADA.email);
});

test("a link's session ends alone or with its creator, and is invalid in another namespace", async () => {
  const directory = new MemoryDirectory();
  const sessions = new KeySessions(cookies, directory, 'default');
  const find = async (...given: Parameters<typeof findLinkCaller>) => findLinkCaller(...given);
  const start = async () =>
    (await sessions.start(async () => findLinkCaller('operate', ['sasl:ada']) as Principal, 0)).cookie;
  const [first, second] = [await start(), await start()];
  expect(await new KeySessions(cookies, directory, 'other').authenticate(first, find, 1)).toBeUndefined();
  await directory.signOut((await sessions.authenticate(first, find, 1))?.sessionNames ?? [], 1);
  expect(await sessions.authenticate(first, find, 1)).toBeUndefined();
  expect(await sessions.authenticate(second, find, 1)).toHaveProperty('person', ['sasl:ada']);
  directory.signOutName('sasl:ada', 2);
  expect(await sessions.authenticate(second, find, 1)).toBeUndefined();
});

test("addSignOut() expires entries by the coordinator's clock, and ends older sessions when the list is full", () => {
  const first = addSignOut(NO_SIGN_OUTS, 'ada', { now: 10, writtenAt: 0 });
  expect(isSignedOut(addSignOut(first, 'bob', { now: 9 * KEEP_MS, writtenAt: 10 }), ['ada'], 0)).toBe(true);
  expect(isSignedOut(addSignOut(first, 'bob', { now: 0, writtenAt: KEEP_MS + 10 }), ['ada'], 0)).toBe(false);
  const stamps = Object.fromEntries(Array.from({ length: 4_999 }, (_, at) => [`name-${at}`, 20]));
  const full = addSignOut({ ...first, stamps: { ...first.stamps, ...stamps }, latest: 20 }, 'bob', {
    now: 30,
    writtenAt: 20,
  });
  expect(Object.keys(full.stamps)).toHaveLength(5_000);
  expect([isSignedOut(full, ['ada'], 0), isSignedOut(full, ['ada'], 10)]).toEqual([true, false]);
});

test('without links, a console refuses new links and the sessions of earlier ones', async () => {
  const links = { open: async () => ({ is: 'open', kind: 'operate' }) as const };
  const request = { method: 'GET', headers: { host: 'localhost' } };
  const keySessions = new KeySessions(cookies, new MemoryDirectory(), 'default');
  const { cookie } = await new Guard({ cookies, keySessions, links, host: '127.0.0.1' }).enter(request, 'link_a', 0);
  const guard = new Guard({ cookies, keySessions, host: '127.0.0.1' });
  await expect(guard.enter(request, 'link_a', 0)).rejects.toThrow('switched off');
  const headers = { ...request.headers, cookie: toHeader(cookie) };
  await expect(guard.admit({ ...request, headers }, 'read', 1)).rejects.toEqual(withCode('no_key'));
});

test('each tab finishes its own sign-in, in time and in its own browser', () => {
  const attempts = new SignInAttempts(cookies);
  const [a, b] = [
    attempts.start('', { path: '/a', skipsGroups: false }, 0),
    attempts.start('', { path: '/b', skipsGroups: false }, 0),
  ];
  const header = toHeader(...a.cookies, ...b.cookies);
  expect(a.cookies[0]).toMatch(/^__Host-.*; Secure; HttpOnly; SameSite=Lax; Max-Age=1800$/);
  expect(attempts.finish(header, a.challenge.state, 1)).toMatchObject({ path: '/a', challenge: a.challenge });
  expect(attempts.finish(header, b.challenge.state, 1)).toMatchObject({ path: '/b', challenge: b.challenge });
  expect(() => attempts.finish(header, `${a.challenge.state}x`, 1)).toThrow(withCode('wrong_state'));
  expect(() => attempts.finish(header, a.challenge.state, 1_800_000)).toThrow(withCode('wrong_state'));
  expect(() => attempts.finish(toHeader(...b.cookies), a.challenge.state, 1)).toThrow(withCode('wrong_state'));
});

test('abandoned sign-ins are dropped, oldest first', () => {
  const attempts = new SignInAttempts(cookies);
  const pending = [1, 2, 3].flatMap(
    () => attempts.start('', { path: `/${'a'.repeat(1_000)}`, skipsGroups: false }, 0).cookies,
  );
  const [, ...cleared] = attempts.start(toHeader(...pending), { path: '/', skipsGroups: false }, 0).cookies;
  expect(toHeader(...cleared)).toBe(`${pending[0]?.split('=')[0]}=`);
});

test.each([
  'https://other.test/',
  '//other.test',
  '/\\other.test',
  '/\t/other.test',
  '/.//other.test',
  'javascript:1',
  'tasks',
])('parseReturnPath() refuses %j', (given) => {
  expect(() => parseReturnPath(given)).toThrow(withCode('foreign_return'));
});

test.each([
  ['/tasks?queue=a b#log', '/tasks?queue=a%20b#log'],
  [`/tasks?text=${'a'.repeat(2_000)}`, '/tasks'],
  ['/api/v1/oidc/start', '/'],
])('parseReturnPath() accepts a local path (%#)', (given, wanted) => {
  expect(parseReturnPath(given)).toBe(wanted);
});

test.each<[string, object, Partial<User>]>([
  ['groups', { groups: ['a', 'a', 7, null] }, { groups: ['a', '7'] }],
  ['groups', { groups: 'Domain Users' }, { groups: ['Domain Users'] }],
  ['realm_access.roles', { realm_access: { roles: ['a'] } }, { groups: ['a'] }],
  ['https://example.com/groups', { 'https://example.com/groups': ['a'] }, { groups: ['a'] }],
  ['roles', { roles: { a: {} } }, { groups: ['a'] }],
  ['groups', { _claim_names: { groups: 'src1' } }, { gaps: ['groups_overflow', 'email_unverified'] }],
  ['groups', { email: 'a@b.c', email_verified: 'true' }, { email: 'a@b.c', gaps: ['groups_missing'] }],
])('readUser() reads the claim %s of %j', (claim, claims, wanted) => {
  expect(readUser([{ sub: 'id', ...claims }], claim)).toMatchObject(wanted);
});

test('an unverified address is no identity, even if another source verifies a different one', () => {
  const user = readUser([{ sub: 'id-eve', email: 'ada@example.com' }, { email_verified: true }], 'groups');
  expect([user.email, toUserName(user)]).toEqual([undefined, 'ada@example.com (id-eve)']);
});
