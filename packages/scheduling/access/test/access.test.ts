import { createHash } from 'node:crypto';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { AccessRules, AccessStore, openAt, ROLES, type Role, withRoleCheck } from '@reeve/access';
import { DownloadedBackup } from '@reeve/archive';
import { type Client, connect, createClient } from '@reeve/client';
import { FleetPaths } from '@reeve/fleets';
import { SchedulePaths } from '@reeve/schedules';
import { coordinatorConfig, createServer } from '@reeve/server';
import { addFolders, addPlainFolders, initialise } from '@reeve/task-store';
import { Layout } from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';

const ROOT = '/reeve';

/** The roles that may create and delete children, and write and read data, by initial: `o` is operator, and so on. */
const EXPECTED: readonly (readonly [path: string, create: string, remove: string, write: string, read: string])[] = [
  ['', 'om', 'o', 'o', 'omwsv'],
  ['/primary', 'o', 'o', 'om', 'omwsv'],
  ['/masters', 'om', 'om', 'o', 'omwsv'],
  ['/workers', 'ow', 'ow', 'o', 'omwsv'],
  ['/assignments', 'ow', 'om', 'o', 'omwsv'],
  ['/assignments/w1', 'om', 'omw', 'ow', 'omwsv'],
  ['/assignments/w1/t1', 'o', 'o', 'omw', 'omwsv'],
  ['/tasks/00', 'oms', 'om', 'o', 'omwsv'],
  ['/tasks/00/t1', 'o', 'o', 'om', 'omwsv'],
  ['/statuses/00', 'omw', 'om', 'o', 'omwsv'],
  ['/statuses/00/t1', 'o', 'o', 'o', 'omwsv'],
  ['/retries/00', 'omw', 'om', 'o', 'omwsv'],
  ['/retries/00/t1', 'o', 'o', 'omw', 'omwsv'],
  ['/cancels/00', 'oms', 'om', 'o', 'omwsv'],
  ['/requests/deletions', 'o', 'om', 'o', 'omwsv'],
  ['/fleets', 'o', 'o', 'o', 'omwsv'],
  ['/fleets/f1', 'o', 'o', 'om', 'omwsv'],
  ['/hosts', 'o', 'om', 'o', 'omwsv'],
  ['/locks', 'ows', 'ows', 'ows', 'omwsv'],
  ['/config', 'o', 'o', 'o', 'omwsv'],
  ['/config/followers', 'omw', 'omw', 'o', 'omwsv'],
  ['/config/scopes', 'o', 'o', 'o', 'omwsv'],
  ['/access', 'o', 'o', 'o', 'omws'],
  ['/access-summary', 'o', 'o', 'o', 'omwsv'],
  ['/fleet-token', 'o', 'o', 'o', 'omwsv'],
  ['/notices/00', 'oms', 'om', 'o', 'omwsv'],
  ['/notify', 'o', 'o', 'o', 'o'],
  ['/notify/secret', 'o', 'o', 'o', 'o'],
  ['/lease-key', 'o', 'o', 'o', 'o'],
  ['/task-token-key', 'o', 'o', 'o', 'os'],
  ['/audit-log/important', 'o', 'om', 'o', 'omwsv'],
  ['/audit-log/claimed', 'ows', 'om', 'o', 'omwsv'],
  ['/audit-log/pages', 'om', 'om', 'om', 'omwsv'],
  ['/audit-log/pages/access-0', 'o', 'o', 'om', 'omwsv'],
  ['/audit', 'o', 'o', 'o', 'omwsv'],
  ['/history/audit-token', 'o', 'o', 'o', 'omv'],
];

let servers: string;
let plain: Client;
const clients = new Map<string, Client>();

/** Returns a digest identity whose name and password are the role. */
function holderOf(role: string): string {
  return `digest:${role}:${createHash('sha1').update(`${role}:${role}`).digest('base64')}`;
}

async function startServer(): Promise<string> {
  const config = { dataDirectory: temporaryDirectory(), port: 0, tickMs: 500, sync: 'never' } as const;
  const server = await createServer(coordinatorConfig(config));
  atTestEnd(() => server.stop());
  return `127.0.0.1:${server.port}`;
}

async function open(role: string, address = servers): Promise<Client> {
  const client = await connect({
    servers: address,
    auth: [{ scheme: 'digest', auth: Buffer.from(`${role}:${role}`) }],
  });
  atTestEnd(() => client.close());
  return client;
}

beforeAll(async () => {
  servers = await startServer();
  plain = await connect({ servers });
  atTestEnd(() => plain.close());
  await initialise(plain, new Layout(ROOT));
  const made = ['/assignments/w1', '/assignments/w1/t1', '/tasks/00/t1', '/statuses/00/t1', '/retries/00/t1'];
  const others = [
    '/config',
    '/config/scopes',
    '/fleet-token',
    '/fleets',
    '/fleets/f1',
    '/hosts',
    '/notify',
    '/notify/secret',
    '/lease-key',
    '/task-token-key',
    ...['/audit-log/pages/access-0', '/audit', '/history', '/history/audit-token'],
  ];
  for (const path of [...made, ...others]) await plain.create(`${ROOT}${path}`, null);
  for (const role of [...ROLES, 'stranger']) clients.set(role, await open(role));
  const store = new AccessStore(clients.get('operator') as Client, ROOT);
  for (const role of ROLES) await store.grant(role, [holderOf(role)]);
});

/** Returns the initials of the roles that are authorized for a request. */
async function allowed(request: (client: Client) => Promise<unknown>): Promise<string> {
  const found: string[] = [];
  for (const [role, client] of clients) {
    const code = await request(client).then(
      () => 'done',
      (error: { code: string }) => error.code,
    );
    if (code !== 'no_auth') found.push(role === 'stranger' ? '?' : role.charAt(0));
  }
  return found.join('');
}

describe('roles', () => {
  test('have no effect until they are applied', async () => {
    await plain.setData(`${ROOT}/config`, null);
    expect(await new AccessStore(plain, ROOT).openness(2)).toEqual({ looked: 2, open: 2, isSample: true });
  });

  test('cannot be applied by a caller that could not undo it', async () => {
    await expect(new AccessStore(plain, ROOT).apply()).rejects.toMatchObject({ code: 'not_an_operator' });
    await plain.setData(`${ROOT}/config`, null);
  });

  test('restrict every existing znode, idempotently', async () => {
    const store = new AccessStore(clients.get('operator') as Client, ROOT);
    const { changed } = await store.apply();
    expect(changed).toBeGreaterThan(1_000);
    expect(await store.apply()).toMatchObject({ changed: 0 });
    expect(await store.openness(100_000)).toMatchObject({ open: 0 });
  });

  test.each(EXPECTED)('allow only the expected operations on %s', async (below, create, remove, write, read) => {
    const path = `${ROOT}${below}`;
    const isEphemeral = { mode: 'ephemeral' } as const;
    const made = await allowed((client) => client.create(`${path}/by-${client.sessionId}`, null, isEphemeral));
    const removed = await allowed((client) => client.delete(`${path}/by-${client.sessionId}`));
    const written = await allowed(async (client) => client.setData(path, (await dataOf(path)) ?? null));
    const seen = await allowed((client) => client.getData(path));
    expect({ made, removed, written, seen }).toEqual({ made: create, removed: remove, written: write, seen: read });
  });

  test('fail a multiRead without a role, and omit single restricted znodes with one', async () => {
    const closed = `${ROOT}/tasks/02/closed`;
    const acl = [{ perms: 31, id: { scheme: 'digest', id: 'nobody:x' } }];
    await (clients.get('submitter') as Client).create(closed, null, { acl });
    const read = (role: string) =>
      withRoleCheck(clients.get(role) as Client, ROOT).multiRead([
        { op: 'getData', path: closed },
        { op: 'getData', path: `${ROOT}/config` },
      ]);
    expect(await read('viewer')).toMatchObject([{ ok: false, code: 'no_auth' }, { ok: true }]);
    await expect(read('stranger')).rejects.toMatchObject({ code: 'no_auth' });
  });

  test('reject a watch without a role', async () => {
    const watch = (role: string) =>
      withRoleCheck(clients.get(role) as Client, ROOT).watch(ROOT, 'persistent_recursive', () => {});
    await (await watch('viewer')).close();
    await expect(watch('stranger')).rejects.toMatchObject({ code: 'no_auth' });
  });

  test('openness() does not count the znodes that the caller may not read as checked', async () => {
    const acl = [{ perms: 2, id: { scheme: 'world', id: 'anyone' } }];
    await plain.create('/partly', null);
    await plain.create('/partly/write-only', null, { acl });
    const openness = await new AccessStore(plain, '/partly').openness(10);
    expect(openness).toEqual({ looked: 1, open: 1, isSample: false, unreadable: 1 });
  });

  test('openness() finds every open znode of a tree within its limit', async () => {
    const operator = await open('operator');
    await operator.create('/wide', null);
    await operator.multi(Array.from({ length: 1_200 }, (_, at) => ({ op: 'create', path: `/wide/${at}` })));
    const store = new AccessStore(operator, '/wide');
    expect(await store.openness(1_201)).toEqual({ looked: 1_201, open: 1_201, isSample: false });
    expect(await store.openness(1_200)).toEqual({ looked: 1_200, open: 1_200, isSample: true });
  });

  test('apply to znodes created later by a client that follows them', async () => {
    const rules = new AccessRules();
    const auth = [{ scheme: 'digest', auth: Buffer.from('submitter:submitter') }];
    const client = createClient({ servers, auth, aclOf: rules.aclOf });
    atTestEnd(() => client.close());
    await client.connected();
    await rules.follow(client, ROOT);
    const path = `${ROOT}/tasks/01/later`;
    await client.multi([{ op: 'create', path, data: Buffer.from('payload') }]);
    await expect(client.setData(path, null)).rejects.toMatchObject({ code: 'no_auth' });
    await expect(plain.getData(path)).rejects.toMatchObject({ code: 'no_auth' });
    expect(await (clients.get('viewer') as Client).getData(path)).toMatchObject({ data: Buffer.from('payload') });
  });

  test('let a master create all missing folders', async () => {
    const root = '/before-masters';
    const operator = clients.get('operator') as Client;
    await operator.create(root, null);
    const store = new AccessStore(operator, root);
    for (const role of ['operator', 'master'] as const) await store.grant(role, [holderOf(role)]);
    await store.apply();
    const auth = [{ scheme: 'digest', auth: Buffer.from('master:master') }];
    const master = await openAt(root, (aclOf) => connect({ servers, auth, aclOf }));
    atTestEnd(() => master.close());
    await initialise(master, new Layout(root));
    await addFolders(master, new SchedulePaths(root).folders);
    await addPlainFolders(master, new FleetPaths(root).folders);
    expect(await store.apply()).toMatchObject({ changed: 0 });
  });

  test('cannot be changed so that the caller loses the operator role', async () => {
    const store = new AccessStore(clients.get('operator') as Client, ROOT);
    const before = await store.grant('operator', [holderOf('second')]);
    const refusal = { code: 'not_an_operator' };
    await expect(store.revoke('operator', [holderOf('operator')])).rejects.toMatchObject(refusal);
    await expect(store.assign({ operator: [holderOf('second')] })).rejects.toMatchObject(refusal);
    expect(await store.read()).toEqual(before);
    await store.revoke('operator', [holderOf('second')]);
  });

  test('reach the final state when changed during apply()', async () => {
    const root = '/changing';
    const operator = clients.get('operator') as Client;
    await operator.create(root, null);
    const store = new AccessStore(operator, root);
    await store.grant('operator', [holderOf('operator')]);
    let granted: Promise<unknown> | undefined;
    const setAcl: Client['setAcl'] = async (...given) => {
      granted ??= store.grant('viewer', [holderOf('viewer')]);
      await granted;
      return operator.setAcl(...given);
    };
    const get = (client: Client, name: keyof Client) => {
      const own = client[name];
      return typeof own === 'function' ? own.bind(client) : own;
    };
    const interrupted = new Proxy(operator, {
      get: (client, name) => (name === 'setAcl' ? setAcl : get(client, name as keyof Client)),
    });
    await new AccessStore(interrupted, root).apply();
    expect(await (clients.get('viewer') as Client).getData(root)).toMatchObject({ data: null });
  });

  test('are applied to the children of many folders in one batch', async () => {
    const root = '/sparse';
    const operator = clients.get('operator') as Client;
    const paths = Array.from({ length: 200 }, (_, at) => [`${root}/${at}`, `${root}/${at}/only`]).flat();
    await operator.multi([root, ...paths].map((path) => ({ op: 'create', path, data: null })));
    const store = new AccessStore(operator, root);
    await store.grant('operator', [holderOf('operator')]);
    let batches = 0;
    const { changed } = await store.apply({ onProgress: () => (batches += 1) });
    expect(changed).toBeGreaterThan(paths.length);
    // Three levels in each of two passes.
    expect(batches).toBe(6);
  });

  test('are applied despite inaccessible znodes, which are reported', async () => {
    const operators = new AccessStore(clients.get('operator') as Client, ROOT);
    const refused = async () => (await operators.apply()).refused?.znodes ?? 0;
    const before = await refused();
    const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
    await (clients.get('submitter') as Client).create(`${ROOT}/locks/mine`, null, { acl });
    expect(await refused()).toBe(before + 1);
  });

  test('always leave an operator', async () => {
    const store = new AccessStore(clients.get('operator') as Client, ROOT);
    await expect(store.revoke('operator', [holderOf('operator')])).rejects.toMatchObject({ code: 'no_operator' });
  });
});

test('create() makes a root that needs no apply(), only once and only for an operator', async () => {
  const roles = Object.fromEntries(ROLES.map((role) => [role, [holderOf(role)]]));
  const storeOf = (role: Role) => new AccessStore(clients.get(role) as Client, '/new');
  await expect(storeOf('master').create(roles)).rejects.toMatchObject({ code: 'not_an_operator' });
  expect(await storeOf('operator').create(roles)).toBe('created');
  expect(await storeOf('master').create({ operator: [holderOf('master')] })).toBe('exists');
  expect(await storeOf('viewer').read()).toMatchObject({ state: 'in effect', roles: { master: ['digest:master:x'] } });
  expect(await storeOf('operator').apply()).toMatchObject({ changed: 0 });
});

/** Applies the roles operator and viewer to a small tree with both tokens. */
async function restrict(root: string) {
  const operator = clients.get('operator') as Client;
  for (const path of ['', '/history', '/history/token', '/fleet-token'])
    await operator.create(`${root}${path}`, Buffer.from('open'));
  const store = new AccessStore(operator, root);
  const assign = (roles: Parameters<AccessStore['assign']>[0]) =>
    store.assign({ operator: [holderOf('operator')], ...roles }).then(() => store.apply());
  await assign({ viewer: [holderOf('viewer')] });
  return assign;
}

test.each(['history/token', 'fleet-token'])(
  'apply() replaces %s exactly when an identity loses access',
  async (name) => {
    const root = `/revoked-${name.length}`;
    const assign = await restrict(root);
    const readToken = async () => String(await dataOf(`${root}/${name}`));
    const first = await readToken();
    expect(first).not.toBe('open');
    await assign({ submitter: [holderOf('viewer')], worker: [holderOf('worker')] });
    expect(await readToken()).toBe(first);
    await assign({ worker: [holderOf('worker')] });
    expect(await readToken()).not.toBe(first);
    expect(await allowed((client) => client.getData(`${root}/${name}`))).toBe('ow');
  },
);

test('a viewer reads the roles without hashes, and its session learns them once it may create znodes', async () => {
  const [root, viewer, rules] = ['/promoted', clients.get('viewer') as Client, new AccessRules()];
  const assign = await restrict(root);
  expect((await new AccessStore(viewer, root).read()).roles).toEqual({
    operator: ['digest:operator:x'],
    viewer: ['digest:viewer:x'],
  });
  await rules.follow(viewer, root);
  await assign({ submitter: [holderOf('viewer')] });
  const acl = await eventually(() => rules.aclOf(`${root}/locks/a`), { what: 'the session has the roles' });
  expect(acl?.map(({ id }) => `${id.scheme}:${id.id}`)).toEqual(['operator', 'viewer'].map(holderOf));
});

async function dataOf(path: string): Promise<Buffer | null> {
  return (await (clients.get('operator') as Client).getData(path)).data;
}

/** Fails to compile until a new role is added to these tests. */
const known: Record<Role, true> = { operator: true, master: true, worker: true, submitter: true, viewer: true };
test('all roles are tested', () => expect(Object.keys(known)).toEqual(ROLES));

describe('checking identities', () => {
  test('does not fail a backup that is in progress', async () => {
    const operator = await open('operator', await startServer());
    const root = '/backed-up';
    await operator.create(root, null);
    for (let at = 0; at < 4; at += 1) await operator.create(`${root}/large-${at}`, Buffer.alloc(900_000));
    const store = new AccessStore(operator, root);
    const changes = [
      () => store.grant('worker', [holderOf('worker')]),
      () => store.assign({ operator: [holderOf('operator')] }),
      () => expect(store.assign({ operator: [holderOf('second')] })).rejects.toThrow(),
    ];
    const getData: Client['getData'] = (path, options) => operator.getData(path, options).finally(changes.shift());
    const session = { sync: operator.sync.bind(operator), getData };
    const backup = await DownloadedBackup.download({ session, signal: new AbortController().signal });
    expect(backup.read(`${root}/access`)?.stat.version).toBe(1);
  });

  test('refuses a scheme that the coordinators do not support', async () => {
    const store = new AccessStore(await open('operator'), ROOT);
    await expect(store.grant('worker', ['x509:CN=ada'])).rejects.toMatchObject({ code: 'scheme_unknown' });
  });
});
