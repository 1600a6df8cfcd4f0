import { describe, expect, test } from '@jest/globals';
import { ADD_WATCH_MODES, OPEN_ACL } from '@reeve/wire';
import type { TestClient } from './test-client.ts';
import { TestEnsemble, type TestMember } from './test-ensemble.ts';

const persistent = (path: string) => ({ path, data: Buffer.from('x'), acl: OPEN_ACL, flags: 0 });
const ephemeral = (path: string) => ({ ...persistent(path), flags: 1 });

describe('three-member ensemble', () => {
  test('elects one leader', () => {
    const ensemble = new TestEnsemble(3);
    expect(ensemble.members.map(({ replica }) => replica.status().mode).sort()).toEqual([
      'follower',
      'follower',
      'leader',
    ]);
  });

  test('answers a write at a follower and replicates it', () => {
    const ensemble = new TestEnsemble(3);
    const [here, there] = ensemble.followers.map((member) => ensemble.connect(member)) as [TestClient, TestClient];
    ensemble.seen(here);
    expect(ensemble.ask(here, 'create', persistent('/a'))).toMatchObject([{ error: 'ok', body: { path: '/a' } }]);
    ensemble.seen(there);
    expect(ensemble.ask(there, 'getData', { path: '/a', watch: false })).toMatchObject([{ error: 'ok' }]);
  });

  test.each(['leader', 'follower'])('stops reading a flood of large writes at the %s until they commit', (role) => {
    const ensemble = new TestEnsemble(3);
    const member = role === 'leader' ? ensemble.leader : (ensemble.followers[0] as TestMember);
    const [flooding, other] = [ensemble.connect(member), ensemble.connect(member)];
    let writes = 0;
    for (; writes < 100 && !member.replica.congested(flooding.connection); writes += 1) {
      ensemble.send(flooding, 'create', { ...persistent(`/n${writes}`), data: Buffer.alloc(200_000) });
    }
    expect(writes).toBe(11);
    expect(member.replica.congested(other.connection)).toBe(false);
    ensemble.rest();
    ensemble.send(flooding, 'create', persistent('/small'));
    expect(member.replica.congested(flooding.connection)).toBe(false);
  });

  test('replies in request order for local and forwarded requests', () => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(ensemble.followers[0] as TestMember);
    ensemble.seen(client);
    ensemble.send(client, 'exists', { path: '/a', watch: false });
    ensemble.send(client, 'create', persistent('/a'));
    ensemble.send(client, 'exists', { path: '/a', watch: false });
    ensemble.send(client, 'sync', { path: '/' });
    ensemble.send(client, 'multi', [{ op: 'create', ...persistent('/a') }] as never);
    ensemble.send(client, 'getChildren', { path: '/', watch: false });
    ensemble.rest();
    const seen = ensemble.seen(client).map((one) => (one.kind === 'answer' ? `${one.op} ${one.error}` : one.kind));
    expect(seen).toEqual(['exists no_node', 'create ok', 'exists ok', 'sync ok', 'multi ok', 'getChildren ok']);
  });

  test('keeps a session and its ephemerals when the client moves, and closes the old connection', () => {
    const ensemble = new TestEnsemble(3);
    const [a, b] = ensemble.followers as [TestMember, TestMember];
    const client = ensemble.connect(a);
    ensemble.ask(client, 'create', ephemeral('/e'));
    const { session, password } = client;
    const moved = ensemble.connect(b, { session, password });
    expect(ensemble.seen(moved)).toMatchObject([{ kind: 'welcome', reply: { sessionId: session } }]);
    expect(ensemble.closed.has(client)).toBe(true);
    expect(ensemble.ask(moved, 'delete', { path: '/e', version: -1 })).toMatchObject([{ error: 'ok' }]);
  });

  test('gives a session to only one of two simultaneous reconnects', () => {
    const ensemble = new TestEnsemble(3);
    const [a] = ensemble.followers as [TestMember, TestMember];
    const { session, password } = ensemble.connect(a);
    const [early, late] = [0, 1].map(() => ensemble.arrive(a, { session, password })) as [TestClient, TestClient];
    ensemble.rest();
    expect([early, late].map((client) => ensemble.closed.has(client))).toEqual([true, false]);
    ensemble.seen(late);
    expect(ensemble.ask(late, 'exists', { path: '/', watch: false })).toMatchObject([{ error: 'ok' }]);
  });

  test("rejects a wrong session password on any member without closing the owner's connection", () => {
    const ensemble = new TestEnsemble(3);
    for (const home of ensemble.members) {
      const owner = ensemble.connect(home);
      const { session } = owner;
      for (const member of ensemble.members) {
        const stranger = ensemble.connect(member, { session, password: Buffer.alloc(16, 1) });
        expect(ensemble.seen(stranger)).toMatchObject([{ kind: 'welcome', reply: { timeoutMs: 0 } }]);
      }
      expect(ensemble.closed.has(owner)).toBe(false);
    }
  });

  test('expires a silent session and its ephemerals on any member', () => {
    const ensemble = new TestEnsemble(3);
    const [a, b] = ensemble.followers as [TestMember, TestMember];
    const silent = ensemble.connect(a, { timeoutMs: 4000 });
    const watcher = ensemble.connect(b, { timeoutMs: 40_000 });
    ensemble.ask(silent, 'create', ephemeral('/e'));
    ensemble.ask(watcher, 'exists', { path: '/e', watch: true });
    ensemble.pass(6000);
    expect(ensemble.seen(watcher)).toMatchObject([{ kind: 'event', type: 'deleted', path: '/e' }]);
    expect(ensemble.closed.has(silent)).toBe(true);
  });

  test('keeps a session alive that is active only on a follower', () => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(ensemble.followers[0] as TestMember, { timeoutMs: 4000 });
    for (let beat = 0; beat < 10; beat += 1) {
      ensemble.pass(1000);
      ensemble.ask(client, 'ping', {});
    }
    expect(ensemble.closed.has(client)).toBe(false);
  });

  test('lets a client resume its session on another member after the leader dies', () => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(ensemble.leader);
    ensemble.ask(client, 'create', persistent('/a'));
    ensemble.ask(client, 'create', ephemeral('/e'));
    ensemble.kill(ensemble.leader);
    ensemble.pass(1000);
    const { session, password } = client;
    const back = ensemble.connect(ensemble.followers[0] as TestMember, { session, password });
    expect(ensemble.seen(back)).toMatchObject([{ kind: 'welcome', reply: { sessionId: session } }]);
    expect(ensemble.ask(back, 'getChildren', { path: '/', watch: false })).toMatchObject([
      { body: { children: expect.arrayContaining(['a', 'e']) } },
    ]);
  });

  test('closes a session at a follower', () => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(ensemble.followers[0] as TestMember);
    ensemble.ask(client, 'create', ephemeral('/e'));
    expect(ensemble.ask(client, 'closeSession', {})).toMatchObject([{ op: 'closeSession', error: 'ok' }]);
    expect(ensemble.members.map(({ replica }) => replica.status().ephemerals)).toEqual([0, 0, 0]);
  });

  test('replies to closeSession at a follower when the close takes several transactions', () => {
    const ensemble = new TestEnsemble(3);
    const [member] = ensemble.followers as [TestMember];
    const client = ensemble.connect(member, { timeoutMs: 4000 });
    for (let i = 0; i < 2500; i += 1) ensemble.send(client, 'create', ephemeral(`/e${i}`));
    while (!ensemble.leader.replica.outbox.notes.some(({ kind }) => kind === 'expired')) {
      ensemble.rest();
      ensemble.tick();
    }
    ensemble.seen(client);
    expect(ensemble.ask(client, 'closeSession', {})).toMatchObject([{ op: 'closeSession', error: 'ok' }]);
    expect(member.replica.status()).toMatchObject({ ephemerals: 0, sessions: 0, outstanding: 0 });
  });

  test('validates a reconfig request before checking its authorization', () => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(ensemble.followers[0] as TestMember);
    ensemble.seen(client);
    const asked = (joiningServers: string, curConfigId = -1) => {
      const change = { joiningServers, leavingServers: '', newMembers: '', curConfigId };
      return ensemble.ask(client, 'reconfig', change).map((arrival) => 'error' in arrival && arrival.error);
    };
    expect(asked('some thing')).toEqual(['bad_arguments']);
    expect(asked('server.9=here', 77)).toEqual(['bad_version']);
    // This member id is unsupported, but an unauthorized client is not told so.
    expect(asked('server.999=here')).toEqual(['no_auth']);
    expect(asked('server.9=here')).toEqual(['no_auth']);
    ensemble.ask(client, 'auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:test') });
    expect(asked('server.999=here')).toEqual(['bad_arguments']);
    expect(asked('server.9=here')).toEqual(['ok']);
  });

  test('accepts no clients on the leader when leaderServes is off', () => {
    const ensemble = new TestEnsemble(3, { leaderServes: 'members_only' });
    const refused = ensemble.connect(ensemble.leader);
    expect(ensemble.closed.has(refused)).toBe(true);
    const client = ensemble.connect(ensemble.followers[0] as TestMember);
    ensemble.seen(client);
    expect(ensemble.ask(client, 'create', persistent('/a'))).toMatchObject([{ error: 'ok' }]);
  });

  test('serves only read-only clients on a member without a quorum', () => {
    const ensemble = new TestEnsemble(3, { readOnlyMode: 'enabled' });
    ensemble.ask(ensemble.connect(ensemble.leader), 'create', persistent('/a'));
    const [one, other] = ensemble.followers as [TestMember, TestMember];
    ensemble.kill(ensemble.leader);
    ensemble.kill(other);
    ensemble.pass(3000);
    expect(one.replica.status().mode).toBe('read-only');
    const writer = ensemble.connect(one);
    expect(ensemble.closed.has(writer)).toBe(true);
    const reader = ensemble.connect(one, { readOnly: true });
    expect(ensemble.seen(reader)).toMatchObject([{ kind: 'welcome', reply: { readOnly: true } }]);
    expect(ensemble.ask(reader, 'getData', { path: '/a', watch: false })).toMatchObject([{ error: 'ok' }]);
    expect(ensemble.ask(reader, 'create', persistent('/b'))).toMatchObject([{ error: 'not_read_only' }]);
  });
});

describe.each(['leader', 'follower'] as const)('a will at a %s', (mode) => {
  function prepare({ will = Buffer.from('gone'), acl = OPEN_ACL } = {}) {
    const ensemble = new TestEnsemble(3);
    const [follower, other] = ensemble.followers as [TestMember, TestMember];
    const home = mode === 'leader' ? ensemble.leader : follower;
    const client = ensemble.connect(home);
    ensemble.ask(client, 'create', { ...ephemeral('/e'), acl });
    const answers = ensemble.ask(client, 'exists', { path: '/e', watch: false, content: false, will });
    const breakAndRead = () => {
      home.replica.step({ kind: 'closed', connection: client.connection }, ensemble.now);
      ensemble.rest();
      return ensemble.ask(ensemble.connect(other), 'getData', { path: '/e', watch: false }).at(-1);
    };
    return { ensemble, client, other, answers, breakAndRead };
  }
  const unchanged = { body: { stat: { version: 0 } } };

  test('is written when the connection breaks, and the session stays', () => {
    expect(prepare().breakAndRead()).toMatchObject({ body: { data: Buffer.from('gone') } });
  });

  test('is dropped once the session has moved', () => {
    const { ensemble, client, other, breakAndRead } = prepare();
    ensemble.connect(other, { session: client.session, password: client.password });
    expect(breakAndRead()).toMatchObject(unchanged);
  });

  test('needs the permission to write', () => {
    expect(prepare({ acl: OPEN_ACL.map((entry) => ({ ...entry, perms: 1 })) }).breakAndRead()).toMatchObject(unchanged);
  });

  test('is refused if it is too large', () => {
    const { answers, breakAndRead } = prepare({ will: Buffer.alloc(64 * 1024) });
    expect(answers).toMatchObject([{ error: 'bad_arguments' }]);
    expect(breakAndRead()).toMatchObject(unchanged);
  });
});

test.each(['leader', 'follower'] as const)(
  'a %s sends no events for muted znodes until the rule is removed',
  (mode) => {
    const ensemble = new TestEnsemble(3);
    const client = ensemble.connect(mode === 'leader' ? ensemble.leader : (ensemble.followers[0] as TestMember));
    const listEvents = (paths: readonly string[]) =>
      paths.filter((path) => ensemble.ask(client, 'create', persistent(path)).length > 1);
    ensemble.ask(client, 'addWatch', { path: '/', mode: ADD_WATCH_MODES.persistent_recursive });
    ensemble.ask(client, 'sync', { path: '/a', mutedDepth: 2 });
    ensemble.ask(client, 'sync', { path: '/a' });
    const heard = ['/a', '/a/b', '/ab', '/ab/c', '/ab/c/d'];
    expect(listEvents([...heard, '/a/b/c', '/a/b/c/d'])).toEqual(heard);
    ensemble.ask(client, 'sync', { path: '/ab', mutedDepth: 1 });
    expect(listEvents(['/a/b/d', '/ab/d'])).toEqual([]);
    ensemble.ask(client, 'sync', { path: '/a', mutedDepth: 0 });
    expect(listEvents(['/a/b/e', '/ab/e'])).toEqual(['/a/b/e']);
    for (let rule = 0; rule < 8; rule += 1) ensemble.ask(client, 'sync', { path: `/other${rule}`, mutedDepth: 1 });
    expect(listEvents(['/ab/f'])).toEqual(['/ab/f']);
  },
);
