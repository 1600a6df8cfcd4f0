import { describe, expect, test } from '@jest/globals';
import { Pending, prepare, type Requester, Tree } from '@reeve/tree';
import { CREATE_FLAGS, OPEN_ACL, PERMISSIONS } from '@reeve/wire';
import { anybody, create, only, outcome, remove, rules, setAcl, setData, Workbench, type Write } from './requests.ts';

const { read, write, admin } = PERMISSIONS;

/** Creates znodes that make requests fail. */
function prepared(): Workbench {
  const bench = new Workbench();
  bench.do(create('/open'));
  bench.do(create('/open/child'));
  bench.do(create('/closed', { acl: only('world', 'anyone', read) }));
  bench.do(create('/open/unwritable', { acl: only('digest', 'x:y') }));
  bench.do(create('/ephemeral', { flags: CREATE_FLAGS.ephemeral }));
  bench.do(create('/admin', { acl: only('world', 'anyone', write | admin) }));
  return bench;
}

const ttl = (flags: number, ttlMs: number, path = '/t'): Write => ({
  op: 'createTTL',
  request: { path, data: null, acl: OPEN_ACL, flags, ttl: ttlMs },
});
const check = (path: string, version = -1): Write => ({ op: 'check', request: { path, version } });
const container = (path: string, flags: number): Write => ({
  op: 'createContainer',
  request: { path, data: null, acl: OPEN_ACL, flags },
});

// Each request breaks the rule of its row and, where possible, the rules of all later rows.
const createOrder: [rule: string, request: Write, error: string][] = [
  ['an unknown mode', create('nowhere', { flags: 99, acl: [] }), 'bad_arguments'],
  ['a TTL out of range', ttl(CREATE_FLAGS.persistent_with_ttl, 0, 'nowhere'), 'bad_arguments'],
  ['a path without a slash', create('nowhere', { acl: [] }), 'bad_arguments'],
  ['a NUL character', create('/no\0where/x', { acl: [] }), 'bad_arguments'],
  ['an invalid ACL', create('/nowhere//x', { acl: [] }), 'invalid_acl'],
  ['no parent', create('/nowhere//x'), 'no_node'],
  ['no permission on the parent', create('/closed/.'), 'no_auth'],
  ['an invalid path', create('/ephemeral/..'), 'bad_arguments'],
  ['an existing znode', create('/open/child'), 'node_exists'],
  ['an ephemeral parent', create('/ephemeral/x'), 'no_children_for_ephemerals'],
];
const deleteOrder: [rule: string, request: Write, error: string][] = [
  ['a path without a slash', remove('nowhere', 7), 'bad_arguments'],
  ['a reserved path', remove('/zookeeper', 7), 'bad_arguments'],
  ['no parent', remove('/nowhere/x', 7), 'no_node'],
  ['no permission on the parent', remove('/closed/nothing', 7), 'no_auth'],
  ['no znode', remove('/nothing', 7), 'no_node'],
  ['an existing znode with a double slash', remove('//open', 7), 'no_node'],
  ['a wrong version', remove('/open', 7), 'bad_version'],
  ['children', remove('/open', 0), 'not_empty'],
];
const setDataOrder: [rule: string, request: Write, error: string][] = [
  ['an invalid path', setData('/nothing/', 'x', 7), 'bad_arguments'],
  ['no znode', setData('/nothing', 'x', 7), 'no_node'],
  ['no permission', setData('/closed', 'x', 7), 'no_auth'],
  ['a wrong version', setData('/open', 'x', 7), 'bad_version'],
];
const setAclOrder: [rule: string, request: Write, error: string][] = [
  ['an invalid path', setAcl('/nothing/', [], 7), 'bad_arguments'],
  ['an invalid ACL', setAcl('/nothing', [], 7), 'invalid_acl'],
  ['no znode', setAcl('/nothing', OPEN_ACL, 7), 'no_node'],
  ['no permission', setAcl('/closed', OPEN_ACL, 7), 'no_auth'],
  ['a wrong version', setAcl('/admin', OPEN_ACL, 7), 'bad_version'],
];
const checkOrder: [rule: string, request: Write, error: string][] = [
  ['an invalid path', check('/nothing/', 7), 'bad_arguments'],
  ['no znode', check('/nothing', 7), 'no_node'],
  ['no permission', check('/open/unwritable', 7), 'no_auth'],
  ['a wrong version', check('/open', 7), 'bad_version'],
];

describe('order of validation errors', () => {
  test.each(createOrder)('create: %s', (_, request, error) => {
    expect(outcome(prepared().propose(request))).toBe(error);
  });
  test.each(deleteOrder)('delete: %s', (_, request, error) => {
    expect(outcome(prepared().propose(request))).toBe(error);
  });
  test.each(setDataOrder)('setData: %s', (_, request, error) => {
    expect(outcome(prepared().propose(request))).toBe(error);
  });
  test.each(setAclOrder)('setACL: %s', (_, request, error) => {
    expect(outcome(prepared().propose(request))).toBe(error);
  });
  test.each(checkOrder)('check: %s', (_, request, error) => {
    expect(outcome(prepared().propose(request))).toBe(error);
  });
});

describe('version -1', () => {
  test.each([remove('/open/child'), setData('/open', 'x'), setAcl('/admin', OPEN_ACL), check('/open')])(
    'matches any version',
    (request) => expect(outcome(prepared().propose(request))).toBe('ok'),
  );
});

describe('create', () => {
  test.each<[name: string, request: Write, lifetime: string]>([
    ['persistent', create('/n'), 'persistent'],
    ['ephemeral', create('/n', { flags: CREATE_FLAGS.ephemeral }), 'ephemeral'],
    ['TTL', ttl(CREATE_FLAGS.persistent_with_ttl, 1), 'ttl'],
    ['container', container('/n', CREATE_FLAGS.container), 'container'],
    // As in ZooKeeper, the opcode decides whether it is a container, not the flags.
    ['container without the container flag', container('/n', CREATE_FLAGS.persistent), 'container'],
    ['container flag on a plain create', create('/n', { flags: CREATE_FLAGS.container }), 'persistent'],
  ])('sets the lifetime for mode: %s', (_, request, lifetime) => {
    expect(new Workbench().propose(request)).toMatchObject({ kind: 'create', lifetime });
  });

  test.each([CREATE_FLAGS.persistent, CREATE_FLAGS.persistent_sequential, CREATE_FLAGS.ephemeral])(
    'rejects createTTL with the non-TTL flags %i',
    (flags) => expect(outcome(new Workbench().propose(ttl(flags, 1000)))).toBe('bad_arguments'),
  );

  test('rejects a TTL unless the option is enabled', () => {
    const tree = new Tree();
    const refusing = { ...rules, timeToLive: 'refused' } as const;
    const preparation = { pending: new Pending(tree), requester: anybody, rules: refusing, zxid: 1 };
    const { op, request } = ttl(CREATE_FLAGS.persistent_with_ttl, 0, 'nowhere');
    expect(outcome(prepare(preparation, op, request as never))).toBe('unimplemented');
  });

  test.each([
    ['/reeve', OPEN_ACL, anybody.identities, 'invalid_acl'],
    ['/reeve', [...only('sasl', 'ada'), ...only('world', 'anyone', read)], anybody.identities, 'ok'],
    ['/reeve', OPEN_ACL, [{ scheme: 'super', id: '' }], 'ok'],
    ['/other', OPEN_ACL, anybody.identities, 'ok'],
  ])('with requireAclAt, answers a create of %s with the ACL %j by %j with %s', (path, acl, identities, expected) => {
    const requester = { ...anybody, identities };
    const preparation = { pending: new Pending(new Tree()), requester, rules: { ...rules, requireAclAt: '/reeve' } };
    const { op, request } = create(path, { acl });
    expect(outcome(prepare({ ...preparation, zxid: 1 }, op, request as never))).toBe(expected);
  });

  test('with requireAclAt, still reports an existing znode as existing', () => {
    const { pending } = prepared();
    const preparation = { pending, requester: anybody, rules: { ...rules, requireAclAt: '/open' }, zxid: 99 };
    const { op, request } = create('/open');
    expect(outcome(prepare(preparation, op, request as never))).toBe('node_exists');
  });

  test('copies the data out of the request frame', () => {
    const data = Buffer.from('as sent');
    const bench = new Workbench();
    bench.do(create('/n', { data }));
    data.fill(0);
    expect(bench.tree.get('/n')?.data).toBe('as sent');
  });
});

describe('sequence number', () => {
  const next = (bench: Workbench): unknown =>
    bench.propose(create('/s/', { flags: CREATE_FLAGS.persistent_sequential }));

  test('counts creates of every kind, but not deletes', () => {
    const bench = new Workbench();
    bench.do(create('/s'));
    bench.do(create('/s/a'));
    bench.do(remove('/s/a'));
    expect(next(bench)).toMatchObject({ path: '/s/0000000001' });
  });

  test('counts outstanding creates, but not those of a failed multi', () => {
    const bench = new Workbench();
    bench.do(create('/s'));
    next(bench);
    const part = { op: 'create', path: '/s/', data: null, acl: OPEN_ACL, flags: 2 } as const;
    bench.propose({ op: 'multi', request: [part, part, { op: 'check', path: '/nothing', version: 0 }] });
    expect(next(bench)).toMatchObject({ path: '/s/0000000001' });
    bench.commit();
    expect(next(bench)).toMatchObject({ path: '/s/0000000002' });
  });

  test.each([
    [2_147_483_646, '2147483646'],
    [2_147_483_647, '2147483647'],
    [-2_147_483_648, '-2147483648'],
    [-1, '-000000001'],
  ])('formats %i at the 32-bit boundary as ZooKeeper does', (creates, suffix) => {
    const bench = new Workbench();
    bench.do(create('/s'));
    const parent = bench.tree.get('/s');
    if (parent !== undefined) parent.creates = creates;
    expect(next(bench)).toMatchObject({ path: `/s/${suffix}` });
    bench.commit();
    expect(bench.tree.get('/s')?.creates).toBe((creates + 1) | 0);
  });
});

describe('deleteContainer', () => {
  test('deletes only childless containers and TTL znodes', () => {
    const bench = new Workbench();
    bench.do(container('/c', CREATE_FLAGS.container));
    bench.do(create('/c/x'));
    bench.do(create('/p'));
    const reap = (path: string): string => outcome(bench.propose({ op: 'deleteContainer', request: { path } }));
    expect([reap('/c'), reap('/p'), reap('/'), reap('/nothing')]).toEqual([
      'not_empty',
      'bad_version',
      'bad_version',
      'no_node',
    ]);
    bench.do(remove('/c/x'));
    expect(reap('/c')).toBe('ok');
  });
});

describe('session close', () => {
  const owner: Requester = { session: '00000000000000bb' as Requester['session'], identities: [] };
  const mortal = (path: string): Write => create(path, { flags: CREATE_FLAGS.ephemeral });

  test('deletes its applied and outstanding ephemerals, and no others', () => {
    const bench = new Workbench();
    bench.do(mortal('/applied'), owner);
    bench.do(mortal('/other'));
    bench.propose(mortal('/outstanding'), owner);
    bench.propose(mortal('/deleted'), owner);
    bench.propose(remove('/deleted'));
    expect(bench.session(owner.session, 'ends')).toEqual({
      kind: 'close_session',
      ephemerals: ['/applied', '/outstanding'],
    });
    bench.commit();
    expect(['/applied', '/outstanding', '/other'].map((path) => bench.tree.get(path) !== undefined)).toEqual([
      false,
      false,
      true,
    ]);
  });

  test('skips a path that another session has recreated', () => {
    const bench = new Workbench();
    bench.do(mortal('/n'), owner);
    bench.propose(remove('/n'));
    bench.propose(mortal('/n'));
    expect(bench.session(owner.session, 'ends')).toMatchObject({ ephemerals: [] });
    bench.commit();
    expect(bench.tree.get('/n')?.owner).toBe(anybody.session);
  });

  test('frees the paths for later requests', () => {
    const bench = new Workbench();
    bench.do(mortal('/n'), owner);
    bench.session(owner.session, 'ends');
    expect(outcome(bench.propose(create('/n')))).toBe('ok');
    bench.commit();
    expect(bench.tree.get('/n')?.lifetime).toBe('persistent');
  });
});

test('a multi fails at the operation where expanded auth ACLs exceed the size limit', () => {
  const requester: Requester = { ...anybody, identities: [{ scheme: 'digest', id: `${'u'.repeat(16_000)}:hash` }] };
  const parts = Array.from({ length: 1100 }, (_, i) => ({
    ...create(`/n${i}`, { acl: only('auth', '') }).request,
    op: 'create',
  }));
  const outcomes = [1000, 1100].map((count) =>
    new Workbench().propose({ op: 'multi', request: parts.slice(0, count) } as Write, requester),
  );
  expect(outcomes).toMatchObject([{ kind: 'multi' }, { kind: 'refused', error: 'invalid_acl', failedPart: 1046 }]);
});

test('the empty path does not match a cleared entry of the path cache', () => {
  const bench = new Workbench();
  // Enough names to use every slot of the cache. The id of each deleted znode is reused by the next one.
  for (let i = 0; i < 5_000; i += 1) {
    const path = `/${String.fromCharCode(0x100 + i)}`;
    bench.do(create(path));
    bench.tree.get('/');
    bench.tree.get(path);
    bench.do(remove(path));
  }
  bench.do(create('/other'));
  expect(outcome(bench.do(setData('', 'x')))).toBe('bad_arguments');
});
