import { getEventListeners } from 'node:events';
import { afterEach, expect, jest, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { NO_SESSION, type RequestOf, SPECIAL_XIDS, sessionIdOf } from '@reeve/wire';
import { type Client, type ClientOptions, connect, createClient, type SessionState } from '../src/index.ts';
import { aSession, type Script, type ScriptedServer, startScriptedServer } from './scripted-server.ts';

const stat = {
  czxid: 1,
  mzxid: 1,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: NO_SESSION,
  dataLength: 0,
  numChildren: 0,
  pzxid: 1,
};
const opened: Client[] = [];

afterEach(async () => {
  await Promise.all(opened.splice(0).map((client) => client.close()));
});

async function open(script: Script, options: Partial<ClientOptions> = {}) {
  const server = await startScriptedServer(script);
  const client = createClient({ servers: server.address, sessionTimeoutMs: 10_000, ...options });
  opened.push(client);
  const states: SessionState[] = [];
  client.onSession(({ to }) => states.push(to));
  return { server, client, states };
}

const count = (server: ScriptedServer, op: string) => server.received.filter((received) => received.op === op).length;

test('the client parses responses that arrive byte by byte', async () => {
  const { client } = await open({
    manner: 'byte by byte',
    request: (received, { reply }) => reply(received, { data: Buffer.from('x'), stat }),
  });
  const { data } = await client.getData('/a');
  expect(String(data)).toBe('x');
  expect(client.sessionId).toBe(aSession);
});

test('a reconnect sends the session id, its password and the last zxid seen', async () => {
  const password = Buffer.from('0123456789abcdef');
  const { client, server, states } = await open({
    connect: () => ({ password }),
    request: (received, { reply }) => reply(received, { stat }),
  });
  await client.exists('/a');
  server.cut();
  await eventually(() => states.length === 3, { what: 'the client reconnects' });
  expect(server.hellos).toMatchObject([
    { sessionId: NO_SESSION, lastZxidSeen: 0 },
    { sessionId: aSession, lastZxidSeen: 1, password },
  ]);
});

test('the session expires when the server responds with a different session id', async () => {
  const another = sessionIdOf(1, 99);
  const { client, server, states } = await open({
    connect: (_, nth) => ({ sessionId: nth === 1 ? aSession : another }),
    request: (received, { reply }) => received.op === 'addWatch' && reply(received, { err: 0 }),
  });
  const watch = await client.watch('/a', 'persistent', () => undefined);
  const writing = client.create('/a', null);
  await eventually(() => count(server, 'create') === 1, { what: 'the write is sent' });
  server.cut();
  await expect(writing).rejects.toMatchObject({ code: 'connection_loss', facts: { outcome: 'unknown' } });
  await eventually(() => client.state === 'expired', { what: 'the session is expired' });
  expect(states).toEqual(['connected', 'suspended', 'expired']);
  for await (const event of watch) expect(event).toBe('the iteration of a watch ends with the session');
  await eventually(() => count(server, 'closeSession') === 1, { what: 'the session nobody wants is closed' });
});

test('the client tries the next server after an invalid handshake', async () => {
  const garbage = await startScriptedServer({ greeting: Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n') });
  const attempt = connect({ servers: garbage.address, sessionTimeoutMs: 1_000 });
  await expect(attempt).rejects.toMatchObject({
    code: 'unreachable',
    message: expect.stringContaining('frame length 1213486160'),
  });
  const fine = await startScriptedServer({});
  const client = await connect({ servers: `${garbage.address},${fine.address}` });
  opened.push(client);
  expect(client.state).toBe('connected');
});

test('connect() times out on a server that accepts but never responds', async () => {
  const silent = await startScriptedServer({ greeting: Buffer.alloc(0) });
  const attempt = connect({ servers: silent.address, sessionTimeoutMs: 300, connectTimeoutMs: 50 });
  await expect(attempt).rejects.toMatchObject({
    code: 'unreachable',
    message: expect.stringContaining('timed out waiting for the connect response'),
  });
});

test('the client reconnects after an out-of-order response', async () => {
  const { client, states } = await open({
    request: (received, { reply, nth }) => reply({ ...received, xid: received.xid + (nth === 1 ? 1 : 0) }, { stat }),
  });
  expect(await client.exists('/a')).toEqual(stat);
  expect(states).toEqual(['connected', 'suspended', 'connected']);
});

test('an unimplemented operation fails with engine_unsupported and a workaround', async () => {
  const { client } = await open({ request: (received, { refuse }) => refuse(received, 'unimplemented') });
  await expect(client.multiRead([{ op: 'getData', path: '/a' }])).rejects.toMatchObject({
    code: 'engine_unsupported',
    facts: { op: 'multiRead', outcome: 'failed' },
    message: expect.stringMatching(/does not support multiRead: .* read one znode at a time/),
  });
});

test('an operation that repeatedly closes the connection fails with engine_unsupported', async () => {
  const { client, server } = await open({ request: (_, { socket }) => socket.destroy() });
  await expect(client.watch('/a', 'persistent', () => undefined)).rejects.toMatchObject({
    code: 'engine_unsupported',
    message: expect.stringContaining('persistent watches require ZooKeeper 3.6'),
  });
  expect(count(server, 'addWatch')).toBe(6);
});

test('disconnects in the middle of a response do not mark the operation as unsupported', async () => {
  const endings = 12;
  const { client, server } = await open({
    request: (received, { socket, reply, nth }) => {
      if (nth > endings) return reply(received, []);
      socket.end(Buffer.from([0, 0, 0, 99, 1]));
    },
  });
  expect(await client.multiRead([{ op: 'getData', path: '/a' }])).toEqual([]);
  expect(count(server, 'multiRead')).toBe(endings + 1);
});

test('an idempotent request is resent after repeated network failures', async () => {
  const { client, server } = await open({
    request: (received, { reply, nth, socket }) => (nth > 4 ? reply(received, {}) : socket.resetAndDestroy()),
  });
  await client.watch('/a', 'persistent', () => undefined);
  expect(count(server, 'addWatch')).toBe(5);
});

test('a failed multi reports the failed operation, with or without an error in the header', async () => {
  const results = [-101, -2].map((err) => ({ op: 'error', err }));
  let body: unknown = results;
  const { client } = await open({ request: (received, { refuse }) => refuse(received, 'no_node', body) });
  const parts = [
    { op: 'delete', path: '/a' },
    { op: 'check', path: '/b' },
  ] as const;
  await expect(client.multi(parts)).rejects.toMatchObject({ code: 'no_node', facts: { failedPart: 0, path: '/a' } });
  body = undefined;
  const refused = await client.multi(parts).catch((error) => error);
  expect(refused.facts).toEqual({ code: 'no_node', outcome: 'failed', op: 'multi', path: '/a' });
});

test('watches are restored before any request, using setWatches for one-shot watches', async () => {
  const { client, server, states } = await open({
    request: (received, { reply, nth }) => {
      if (received.op === 'exists') reply(received, { stat });
      if (received.op === 'setWatches') reply({ ...received, xid: SPECIAL_XIDS.setWatches }, {});
      if (received.op === 'getData' && nth === 2) reply(received, { data: null, stat });
    },
  });
  await client.exists('/a', { watch: () => undefined });
  const reading = client.getData('/b');
  await eventually(() => count(server, 'getData') === 1, { what: 'the read is sent' });
  server.cut();
  await reading;
  expect(states).toEqual(['connected', 'suspended', 'connected']);
  expect(server.received.map(({ op }) => op)).toEqual(['exists', 'getData', 'setWatches', 'getData']);
  expect(server.received[2]).toMatchObject({ xid: -8, body: { relativeZxid: 1, dataWatches: ['/a'] } });
});

test('setWatches uses the zxid of the last response, not of the last event', async () => {
  const asked: unknown[] = [];
  const { client, states } = await open({
    request: (received, { reply, tell, socket, nth }) => {
      if (received.op === 'setWatches') asked.push(received.body);
      if (received.op !== 'getChildren') return;
      reply(received, { children: [] });
      if (nth > 1 || (received.body as RequestOf<'getChildren'>).path !== '/b') return;
      // The event for /b is lost with the connection.
      tell('children_changed', '/a', 77);
      socket.end();
    },
  });
  const told: string[] = [];
  for (const path of ['/a', '/b']) await client.getChildren(path, { watch: (event) => told.push(event.path) });
  await eventually(() => asked.length === 1, { what: 'the watches are armed again' });
  expect(states).toEqual(['connected', 'suspended', 'connected']);
  expect(told).toEqual(['/a']);
  expect(asked).toEqual([{ relativeZxid: 1, dataWatches: [], existWatches: [], childWatches: ['/b'] }]);
});

test('the client reconnects when the server fails to restore its watches', async () => {
  const { client, server, states } = await open({
    request: (received, { reply, refuse, nth }) => {
      if (received.op === 'exists') reply(received, { stat });
      else if (nth === 2) refuse({ ...received, xid: SPECIAL_XIDS.setWatches }, 'unimplemented');
      else reply({ ...received, xid: SPECIAL_XIDS.setWatches }, {});
    },
  });
  await client.exists('/a', { watch: () => undefined });
  server.cut();
  await eventually(() => states.length === 5, { what: 'the client connects a third time' });
  expect(states).toEqual(['connected', 'suspended', 'connected', 'suspended', 'connected']);
});

test('watch events carry the zxid that the server sends', async () => {
  const told: unknown[] = [];
  const { client } = await open({
    request: (received, { reply, tell }) => {
      reply(received, { err: 0 });
      tell('created', '/a/b', 77);
      tell('none', '', 78);
    },
  });
  await client.watch('/a', 'persistent_recursive', (event) => told.push(event));
  await eventually(() => told.length === 1, { what: 'the event is delivered' });
  expect(told).toEqual([{ type: 'created', path: '/a/b', zxid: 77 }]);
});

test('pipelined requests are sent and answered in order', async () => {
  const { client, server } = await open({ request: (received, { reply }) => reply(received, { path: '/' }) });
  await client.sync('/');
  const answered: number[] = [];
  const made = Array.from({ length: 5_000 }, (_, i) => client.delete(`/n${i}`).then(() => answered.push(i)));
  await Promise.all(made);
  expect(answered).toEqual(Array.from({ length: 5_000 }, (_, i) => i));
  const paths = server.received.slice(1).map(({ body }) => (body as RequestOf<'delete'>).path);
  expect(paths).toEqual(Array.from({ length: 5_000 }, (_, i) => `/n${i}`));
});

test('a response that arrived during an event loop stall does not time out', async () => {
  const { client, server } = await open({ request: (received, { reply }) => reply(received, { stat }) });
  await client.exists('/a');
  const reading = client.exists('/b', { timeoutMs: 100 });
  for (const until = Date.now() + 300; Date.now() < until;);
  await expect(reading).resolves.toMatchObject({ version: 0 });
  expect(count(server, 'exists')).toBe(2);
});

test('inFlightMax limits the requests in flight', async () => {
  const { client, server } = await open({}, { inFlightMax: 3, requestTimeoutMs: 200 });
  const made = Array.from({ length: 10 }, () => client.sync('/'));
  const ends = await Promise.allSettled(made);
  expect(new Set(ends.map(({ status }) => status))).toEqual(new Set(['rejected']));
  expect(count(server, 'sync')).toBe(3);
});

test('one AbortSignal aborts many requests through a single listener', async () => {
  const { client } = await open({});
  const caller = new AbortController();
  const listeners = () => getEventListeners(caller.signal, 'abort').length;
  const made = Array.from({ length: 20 }, () => client.getData('/a', caller));
  expect(listeners()).toBe(1);
  caller.abort();
  const ends = await Promise.allSettled(made);
  expect(ends.map((end) => end.status === 'rejected' && end.reason.code)).toEqual(made.map(() => 'aborted'));
  expect(listeners()).toBe(0);
});

test('the client uses the negotiated session timeout but requests the configured one on reconnect', async () => {
  const { client, server, states } = await open({ connect: (_, nth) => ({ timeoutMs: nth * 1_000 }) });
  await eventually(() => client.state === 'connected', { what: 'the client connects' });
  expect(client.sessionTimeoutMs).toBe(1_000);
  server.cut();
  await eventually(() => states.length === 3, { what: 'the client reconnects' });
  expect(client.sessionTimeoutMs).toBe(2_000);
  expect(server.hellos.map(({ timeoutMs }) => timeoutMs)).toEqual([10_000, 10_000]);
});

test.each([
  ['has no leader', { protocolVersion: 42, sessionId: sessionIdOf(0xffffffff, 0xffffffff) }],
  ['is overloaded', { protocolVersion: 42, sessionId: NO_SESSION }],
])('the session survives a ClickHouse Keeper node that %s', async (_why, refusal) => {
  const { client, server, states } = await open({ connect: (_, nth) => (nth % 3 === 0 ? {} : refusal) });
  await client.connected();
  server.cut();
  await eventually(() => states.length === 3, { what: 'the client reconnects' });
  expect(states).toEqual(['connected', 'suspended', 'connected']);
  expect(client.sessionId).toBe(aSession);
});

test('the client sends no extension fields to ClickHouse Keeper', async () => {
  const { client, server } = await open({
    connect: () => ({ readOnly: undefined }),
    request: (received, { reply }) => reply(received, { err: 0 }),
  });
  await client.watch('/a', 'persistent_recursive', () => undefined);
  const armed = () => server.received.filter(({ op }) => op === 'addWatch' || op === 'setWatches2');
  server.cut();
  await eventually(() => armed().length === 2, { what: 'the watch is armed again' });
  for (const { body } of armed()) expect(body).not.toHaveProperty('content');
});

test('the session expires when the server closes it', async () => {
  const { client, states } = await open({
    connect: (_, nth) => (nth === 1 ? {} : { timeoutMs: 0, sessionId: NO_SESSION }),
    request: (_, { socket }) => socket.destroy(),
  });
  await expect(client.create('/a', null)).rejects.toMatchObject({ code: 'connection_loss' });
  await eventually(() => client.state === 'expired', { what: 'the session is expired' });
  expect(states).toEqual(['connected', 'suspended', 'expired']);
});

test.each([
  [{ servers: 'a:1', sessionTimeoutMs: 0 }, 'sessionTimeoutMs must be a positive integer; got 0'],
  [{ servers: 'a:1', inFlightMax: 1.5 }, 'inFlightMax must be a positive integer; got 1.5'],
  [{ servers: 'a:x' }, 'expected host:port'],
])('createClient() rejects the options %j', (options, why) => {
  expect(() => createClient(options)).toThrow(expect.objectContaining({ message: expect.stringContaining(why) }));
});

test('a watch iterator that falls too far behind throws watch_overflow', async () => {
  const { client } = await open({
    request: (received, { reply, tell }) => {
      reply(received, { err: 0 });
      if (received.op === 'addWatch') for (let i = 0; i <= 16_384; i += 1) tell('data_changed', '/a');
    },
  });
  let told = 0;
  const watch = await client.watch('/a', 'persistent', () => {
    told += 1;
  });
  const events = watch[Symbol.asyncIterator]();
  await eventually(() => told > 16_384, { what: 'all events are delivered' });
  for (let i = 0; i < 16_384; i += 1) if ((await events.next()).done) throw new Error(`event ${i} is missing`);
  await expect(events.next()).rejects.toMatchObject({ code: 'watch_overflow' });
  expect(await events.next()).toMatchObject({ done: true });
});

test('watches added while removeWatches is in flight are registered again and survive it', async () => {
  const { client, server } = await open({
    request: (received, { reply, tell, socket }) => {
      socket.cork();
      process.nextTick(() => socket.uncork());
      reply(received, { stat, err: 0, path: '/' });
      if (received.op !== 'sync') return;
      tell('created', '/a/b');
      tell('children_changed', '/a');
      tell('data_changed', '/a');
    },
  });
  const told: string[] = [];
  const tellAs = (who: string) => (event: { type: string }) => told.push(`${who}: ${event.type}`);
  await client.sync('/');
  await client.watch('/a', 'persistent_recursive', tellAs('removed'));
  const removing = client.removeWatches('/a', 'any');
  const reading = client.exists('/a', { watch: tellAs('once') });
  const arming = client.watch('/a', 'persistent', tellAs('kept'));
  await Promise.all([removing, reading, arming]);
  await client.sync('/');
  await eventually(() => told.includes('kept: data_changed'), { what: 'the events are delivered' });
  expect(told).toEqual(['kept: children_changed', 'once: data_changed', 'kept: data_changed']);
  expect(server.received.map(({ op, body }) => [op, body]).slice(2, 5)).toEqual([
    ['removeWatches', { path: '/a', type: 3 }],
    ['exists', { path: '/a', watch: true, content: true }],
    ['addWatch', { path: '/a', mode: 0, content: true }],
  ]);
});

test('a rejected removeWatches keeps the watches', async () => {
  const { client, server } = await open({
    request: (received, { reply, refuse, tell }) => {
      if (received.op === 'removeWatches') return refuse(received, 'no_watcher');
      reply(received, received.op === 'exists' ? { stat } : { err: 0 });
      if (received.op === 'exists') tell('created', '/a/b');
    },
  });
  const told: string[] = [];
  await client.watch('/a', 'persistent_recursive', ({ path }) => told.push(path));
  await expect(client.removeWatches('/a', 'any')).rejects.toMatchObject({ code: 'no_watcher' });
  await client.exists('/a', { watch: () => undefined });
  await eventually(() => told.length === 1, { what: 'the event is delivered' });
  expect(server.received.at(-1)?.body).toMatchObject({ path: '/a', watch: false });
});

test('a listener error becomes an uncaught exception and later events are delivered in order', async () => {
  const uncaught: unknown[] = [];
  const { nextTick } = process;
  const spy = jest.spyOn(process, 'nextTick').mockImplementation((call, ...args) => {
    nextTick(() => {
      try {
        Reflect.apply(call, undefined, args);
      } catch (error) {
        uncaught.push(error);
      }
    });
  });
  const { client } = await open({
    request: (received, { reply, tell, socket }) => {
      if (received.op === 'addWatch') return reply(received, { err: 0 });
      socket.cork();
      for (const path of ['/a', '/b', '/c']) tell('data_changed', path);
      reply(received, { path: '/' });
      tell('data_changed', '/d');
      socket.uncork();
    },
  });
  const seen: string[] = [];
  const listen = ({ path }: { path: string }) => {
    seen.push(path);
    throw new TypeError(path);
  };
  const unsubscribe = client.onSession(() => {
    unsubscribe();
    throw new TypeError('session');
  });
  for (const path of ['/a', '/b', '/c', '/d']) await client.watch(path, 'persistent', listen);
  await client.sync('/').then(() => seen.push('answer'));
  await eventually(() => uncaught.length === 5, { what: 'all errors have surfaced' });
  spy.mockRestore();
  expect(seen).toEqual(['/a', '/b', '/c', 'answer', '/d']);
  expect(uncaught.map((error) => (error as Error).message)).toEqual(['session', '/a', '/b', '/c', '/d']);
  expect(client.state).toBe('connected');
});

test('connection loss during close() fails all pending requests', async () => {
  const { client, server } = await open({});
  const reading = client.exists('/a');
  const writing = client.create('/a', null);
  await eventually(() => count(server, 'create') === 1, { what: 'both are sent' });
  server.cut();
  const closing = client.close();
  await expect(reading).rejects.toMatchObject({ code: 'client_closed' });
  await expect(writing).rejects.toMatchObject({ code: 'client_closed', facts: { outcome: 'unknown' } });
  await closing;
  expect(client.state).toBe('closed');
});

test('a request that cannot be encoded fails without affecting the connection', async () => {
  const { client, states } = await open({ request: (received, { reply }) => reply(received, { stat }) });
  const before = client.exists('/a');
  const wrong = client.setAcl('/a', [{ scheme: 'world', id: 'anyone' }] as never);
  const after = client.exists('/b');
  await expect(wrong).rejects.toMatchObject({
    code: 'invalid_argument',
    message: expect.stringContaining('invalid arguments for setACL'),
  });
  expect(await Promise.all([before, after])).toMatchObject([{ version: 0 }, { version: 0 }]);
  expect(states).toEqual(['connected']);
});

test('the client asks the next server while a silent one has time left to answer', async () => {
  const silent = await startScriptedServer({ greeting: Buffer.alloc(0) });
  const serving = await startScriptedServer({});
  const servers = `${silent.address},${serving.address}`;
  // With this random number the servers keep their order.
  const client = await connect({ servers, connectTimeoutMs: 3_600_000, random: () => 0.99 });
  opened.push(client);
  expect([client.sessionId, serving.hellos.length]).toEqual([aSession, 1]);
});
