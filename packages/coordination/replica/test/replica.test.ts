import { describe, expect, test } from '@jest/globals';
import { Replica } from '@reeve/replica';
import { encodeTxn } from '@reeve/tree';
import { CREATE_FLAGS, NO_SESSION, OPEN_ACL, type OpName, sessionIdOf, Writer } from '@reeve/wire';
import type { TestClient } from './test-client.ts';
import { TestReplica, testOptions } from './test-replica.ts';

const persistent = (path: string): { path: string; data: Buffer; acl: typeof OPEN_ACL; flags: number } => ({
  path,
  data: Buffer.from('x'),
  acl: OPEN_ACL,
  flags: CREATE_FLAGS.persistent,
});

function entryAt(zxid: number): { zxid: number; payload: Buffer } {
  const writer = new Writer();
  encodeTxn(writer, { session: NO_SESSION, xid: 0, timeMs: 0 }, { kind: 'refused', error: 'no_node', failedPart: -1 });
  return { zxid, payload: writer.take() };
}

describe('congestion', () => {
  test('starts above the per-connection request limit and ends with the replies', () => {
    const world = new TestReplica({ requestsPerConnectionMax: 3 });
    const busy = world.connect();
    const other = world.connect();
    for (let i = 0; i < 4; i += 1) world.send(busy, 'create', persistent(`/${i}`));
    expect([world.replica.congested(busy.connection), world.replica.congested(other.connection)]).toEqual([
      true,
      false,
    ]);
    world.turn();
    expect(world.replica.congested(busy.connection)).toBe(false);
  });

  test('above the total write limit affects only connections with waiting requests', () => {
    const world = new TestReplica({ writesMax: 3 });
    const [one, two, idle] = [world.connect(), world.connect(), world.connect()];
    for (const path of ['/1', '/2', '/3']) world.send(one, 'create', persistent(path));
    world.send(two, 'create', persistent('/4'));
    const congested = [one, two, idle].map((client) => world.replica.congested(client.connection));
    expect(congested).toEqual([true, true, false]);
  });

  test('at the total request limit affects all connections', () => {
    const world = new TestReplica({ requestsMax: 2 });
    const [busy, idle] = [world.connect(), world.connect()];
    const congested = () => [busy, idle].map((client) => world.replica.congested(client.connection));
    world.send(busy, 'create', persistent('/1'));
    expect(congested()).toEqual([false, false]);
    world.send(busy, 'create', persistent('/2'));
    expect(congested()).toEqual([true, true]);
    world.turn();
    expect(congested()).toEqual([false, false]);
  });

  test('closes a connection that keeps sending instead of queueing without bound', () => {
    const world = new TestReplica({ writesMax: 2, outstandingMax: 16 });
    const deaf = world.connect();
    for (let i = 0; i < 100; i += 1) world.send(deaf, 'create', persistent(`/${i}`));
    expect(world.perform().closed).toEqual([deaf.connection]);
    expect(world.replica.status().outstanding).toBeLessThanOrEqual(16);
  });

  test('is false for an unknown connection', () => {
    expect(new TestReplica().replica.congested(99)).toBe(false);
  });
});

describe('a throttled request', () => {
  const late = (world: TestReplica, client: TestClient, op: OpName, request: object) => {
    const bytes = client.request(op, request as never);
    world.step({ kind: 'late_frame', connection: client.connection, bytes, start: 0, end: bytes.length });
  };
  const said = (world: TestReplica, client: TestClient) =>
    (world.turn().arrivals.get(client.connection) ?? []).map((arrival) =>
      arrival.kind === 'answer' ? `${arrival.op} ${arrival.error}` : arrival.kind,
    );

  test('is rejected in reply order and has no effect', () => {
    const world = new TestReplica();
    const client = world.connect();
    world.send(client, 'create', persistent('/a'));
    late(world, client, 'setData', { path: '/a', data: Buffer.from('new'), version: -1 });
    world.send(client, 'exists', { path: '/a', watch: false });
    expect(said(world, client)).toEqual(['create ok', 'setData throttled_op', 'exists ok']);
    expect(world.ask(client, 'exists', { path: '/a', watch: false })).toMatchObject([
      { body: { stat: { version: 0 } } },
    ]);
  });

  test.each([
    ['ping', {}],
    ['auth', { type: 0, scheme: 'digest', auth: Buffer.from('bob:pw') }],
    ['closeSession', {}],
  ] as const)('is done all the same when it is %s', (op, request) => {
    const world = new TestReplica();
    const client = world.connect();
    late(world, client, op, request);
    expect(said(world, client)).toEqual([`${op} ok`]);
  });
});

describe('enforced quotas', () => {
  const beyond = (world: TestReplica) => world.replica.outbox.notes.filter(({ kind }) => kind === 'beyond_quota');
  const limited = () => {
    const world = new TestReplica({ quotas: 'enforced' });
    const client = world.connect();
    for (const path of ['/q', '/zookeeper/quota/q']) world.ask(client, 'create', persistent(path));
    const limits = { ...persistent('/zookeeper/quota/q/zookeeper_limits'), data: Buffer.from('countHardLimit=1') };
    world.ask(client, 'create', limits);
    return { world, client };
  };

  test('reject excess writes and log at most one per second', () => {
    const { world, client } = limited();
    for (const path of ['/q/1', '/q/2']) world.send(client, 'create', persistent(path));
    expect(beyond(world)).toEqual([
      { kind: 'beyond_quota', excess: { root: '/q', of: 'znodes', limit: 'hard', allowed: 1, wanted: 2 } },
    ]);
    const answers = world.turn().arrivals.get(client.connection);
    expect(answers).toMatchObject([{ error: 'quota_exceeded' }, { error: 'quota_exceeded' }]);
    world.pass(1500);
    world.perform();
    world.send(client, 'create', persistent('/q/3'));
    expect(beyond(world)).toHaveLength(1);
  });

  test('survive a restart', () => {
    const { world } = limited();
    world.restart();
    expect(world.ask(world.connect(), 'create', persistent('/q/1'))).toMatchObject([{ error: 'quota_exceeded' }]);
  });
});

test('an expired TTL znode is kept while a write to it is outstanding', () => {
  const world = new TestReplica();
  const client = world.connect();
  world.ask(client, 'createTTL', { ...persistent('/t'), flags: CREATE_FLAGS.persistent_with_ttl, ttl: 1500 });
  world.pass(1000);
  world.turn();
  world.now += 1000;
  world.send(client, 'setData', { path: '/t', data: Buffer.from('new'), version: -1 });
  world.step({ kind: 'tick' });
  expect(world.turn().entries).toHaveLength(1);
  expect(world.ask(client, 'exists', { path: '/t', watch: false })).toMatchObject([{ error: 'ok' }]);
  world.pass(4000);
  world.turn();
  expect(world.ask(client, 'exists', { path: '/t', watch: false })).toMatchObject([{ error: 'no_node' }]);
});

describe('a container that never had a child', () => {
  const age = (containerNeverUsedMs: number) => {
    const world = new TestReplica({ containerNeverUsedMs });
    const client = world.connect();
    world.ask(client, 'createContainer', { ...persistent('/c'), flags: CREATE_FLAGS.container });
    world.pass(5000);
    world.turn();
    return world.ask(client, 'exists', { path: '/c', watch: false });
  };

  test('is kept, or deleted after containerNeverUsedMs', () => {
    expect(age(0)).toMatchObject([{ error: 'ok' }]);
    expect(age(2000)).toMatchObject([{ error: 'no_node' }]);
  });
});

describe('zxid', () => {
  test.each([
    ['continues after the end of the log', 41, 42],
    ['continues within a later epoch', 7 * 2 ** 32 + 5, 7 * 2 ** 32 + 6],
    ['rolls over to the next epoch when the counter is exhausted', 2 ** 32 - 1, 2 ** 32 + 1],
    ['rolls over from a later epoch too', 8 * 2 ** 32 - 1, 8 * 2 ** 32 + 1],
  ])('%s', (_, last, next) => {
    const world = new TestReplica();
    world.log.push(entryAt(last));
    world.restart();
    const client = world.connect();
    expect(world.log.at(-1)?.zxid).toBe(next);
    expect(world.ask(client, 'create', persistent('/a'))).toMatchObject([{ error: 'ok', zxid: next + 1 }]);
  });
});

describe('session id', () => {
  test('never collides with an open session', () => {
    const world = new TestReplica({ firstSessionId: sessionIdOf(0, 0xffffffff) });
    const first = world.connect();
    world.restart();
    const second = world.connect();
    expect([first.session, second.session]).toEqual([sessionIdOf(0, 0xffffffff), sessionIdOf(1, 0)]);
  });
});

describe('session clock', () => {
  test('expires no session after a process pause or a clock jump', () => {
    const world = new TestReplica();
    const client = world.connect({ timeoutMs: 4000 });
    for (const jump of [3_600_000, -7_200_000, 3_600_000]) {
      world.now += jump;
      world.step({ kind: 'tick' });
    }
    expect(world.ask(client, 'ping', {})).toMatchObject([{ op: 'ping', error: 'ok' }]);
  });
});

describe('Replica', () => {
  test('rejects step() before start(), and a second start()', () => {
    const replica = new Replica(testOptions);
    expect(() => replica.step({ kind: 'tick' }, 0)).toThrow(/started/);
    replica.start(1_000_000);
    expect(() => replica.start(1_000_000)).toThrow(/once/);
  });

  test('skips entries that its snapshot covers', () => {
    const world = new TestReplica();
    const client = world.connect();
    world.ask(client, 'create', persistent('/a'));
    const slices = Array.from(world.replica.snapshot().slices, (slice) => Buffer.from(slice));
    const restored = new Replica(testOptions);
    const loader = restored.restore();
    for (const slice of slices) loader.take(slice);
    loader.finish();
    for (const entry of world.log) restored.replay(entry);
    restored.start(1_000_000);
    expect(restored.status()).toMatchObject({ lastZxid: 2, znodes: 5, sessions: 1 });
  });

  test('notifies a thousand watchers of one change', () => {
    const world = new TestReplica();
    const writer = world.connect();
    const watchers = Array.from({ length: 1000 }, () => world.connect());
    for (const watcher of watchers) world.send(watcher, 'exists', { path: '/a', watch: true });
    world.turn();
    world.send(writer, 'create', persistent('/a'));
    const { arrivals } = world.turn();
    const heard = watchers.map((watcher) => arrivals.get(watcher.connection));
    expect(heard.every((seen) => seen?.length === 1 && seen[0]?.kind === 'event')).toBe(true);
  });

  test('applies a multi with many operations', () => {
    const world = new TestReplica();
    const client = world.connect();
    const parts = Array.from({ length: 2000 }, (_, i) => ({ op: 'create' as const, ...persistent(`/n${i}`) }));
    const [answer] = world.ask(client, 'multi', parts);
    expect(answer).toMatchObject({ kind: 'answer', error: 'ok' });
    expect(answer?.kind === 'answer' ? answer.body : []).toHaveLength(2000);
    expect(world.replica.status().znodes).toBe(2004);
  });

  test('status() lists connections, sessions, ephemeral owners and watches', () => {
    const world = new TestReplica();
    const client = world.connect({ timeoutMs: 5000 });
    world.ask(client, 'create', { ...persistent('/e'), flags: CREATE_FLAGS.ephemeral });
    world.ask(client, 'getData', { path: '/e', watch: true });
    world.open();
    const status = world.replica.status();
    expect([...status.eachConnection()]).toEqual([
      { id: 1, address: '10.1.2.3', session: client.session, sessionTimeoutMs: 5000, received: 3, sent: 3, waiting: 0 },
      { id: 2, address: '10.1.2.3', session: NO_SESSION, sessionTimeoutMs: 0, received: 0, sent: 0, waiting: 0 },
    ]);
    expect([...status.eachSession()]).toMatchObject([{ id: client.session, timeoutMs: 5000, phase: 'open' }]);
    expect([...status.eachOwner()].map(([id, paths]) => [id, [...paths]])).toEqual([[client.session, ['/e']]]);
    expect([...status.eachWatch()]).toEqual([['/e', [client.session]]]);
  });
});

describe('a client older than 3.4', () => {
  test('gets no read-only byte in the connect response', () => {
    const world = new TestReplica();
    const old = world.open();
    world.frame(old, old.hello().subarray(0, 44));
    const [response] = world.turn().arrivals.get(old.connection) ?? [];
    expect(response).toMatchObject({ kind: 'welcome', reply: { timeoutMs: 10_000 } });
    expect(response).not.toHaveProperty('reply.readOnly');
  });
});
