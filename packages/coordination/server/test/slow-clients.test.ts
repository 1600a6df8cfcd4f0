import * as net from 'node:net';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { Client, ReadPart, ReadResult } from '../../client/src/index.ts';
import type { GivenConfig } from '../src/config/config.ts';
import { HeldDisk } from './held-disk.ts';

// The real client and the real coordinator talk over sockets that accept partial writes and read the caller's buffer late.
// Time is virtual and passes as bytes cross the link, so the load of the machine cannot expire a session.

const BYTES_PER_MS = 1_000;
const SESSION_MS = 4_000;
const LARGE = 200_000;
const PATIENT = { timeoutMs: 600_000 };

let accept: (socket: net.Socket) => void;
let near: net.Socket;
let receivedBytes = 0;
/** Set whenever bytes cross the link. */
let hasMoved = false;

jest.unstable_mockModule('node:net', () => ({
  ...net,
  createServer: (options: net.ServerOpts, listener: typeof accept) => {
    accept = listener;
    return net.createServer(options);
  },
  connect: () => {
    const [one, far] = slowSocketPair({ random, bytesPerTurnMax: 32 * 1024 });
    one.tamper = ({ length }) => passTime(length);
    far.tamper = ({ length }) => {
      receivedBytes += length;
      passTime(length);
    };
    near = Object.assign(one, { unref: () => one });
    far.on('end', () => far.destroy());
    accept(far);
    setImmediate(() => one.emit('connect'));
    return one;
  },
}));

const { atTestEnd, seededRandom, slowSocketPair, TEST_SEED, temporaryDirectory } = await import('@reeve/testkit');
const { connect, readMany } = await import('../../client/src/index.ts');
const { coordinatorConfig, createServer } = await import('../src/index.ts');
const random = seededRandom(TEST_SEED);

function passTime(bytes: number): void {
  hasMoved = true;
  process.nextTick(() => jest.advanceTimersByTime(Math.floor(bytes / BYTES_PER_MS)));
}

/** Lets time pass while the link is idle. */
async function idle(ms: number): Promise<void> {
  for (const end = Date.now() + ms; Date.now() < end;) {
    hasMoved = false;
    for (let turn = 0; turn < 3; turn += 1) await new Promise(setImmediate);
    if (!hasMoved) jest.advanceTimersByTime(25);
  }
}

/** Returns a client, and the states that its session has entered since it connected. */
async function start(given: Partial<GivenConfig> = {}, disk = new HeldDisk()) {
  const config = coordinatorConfig({
    allowAnonymous: true,
    dataDirectory: temporaryDirectory(),
    port: 0,
    tickMs: 400,
    ...given,
  });
  const coordinator = await createServer(config, { disk });
  const clock = { now: () => Date.now() };
  const client = await connect({ servers: '127.0.0.1:1', sessionTimeoutMs: SESSION_MS, clock, random });
  atTestEnd(async () => {
    disk.release();
    await client.close();
    await coordinator.stop();
  });
  const states: string[] = [];
  client.onSession(({ to }) => states.push(to));
  return { client, states };
}

/** Submits all writes at once. Every byte of a znode is its index. */
async function fill(client: Client, sizes: readonly number[]): Promise<readonly ReadPart[]> {
  await Promise.all(sizes.map((size, at) => client.create(`/${at}`, Buffer.alloc(size, at), PATIENT)));
  return sizes.map((_, at) => ({ op: 'getData', path: `/${at}` }));
}

function expectFilled(results: readonly ReadResult[], sizes: readonly number[]): void {
  const isIntact = results.map(
    (result, at) => 'data' in result && result.data?.equals(Buffer.alloc(sizes[at] ?? 0, at)),
  );
  expect(isIntact).toEqual(sizes.map(() => true));
}

function watchLease(client: Client): { readonly leftMsMin: number } {
  const lease = { leftMsMin: SESSION_MS };
  setInterval(() => {
    lease.leftMsMin = Math.min(lease.leftMsMin, client.sessionDeadline - Date.now());
  }, 50);
  return lease;
}

const repeat = (count: number, size: number) => Array.from({ length: count }, () => size);

beforeEach(
  () => void jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate', 'clearImmediate'] }),
);
afterEach(() => void jest.clearAllTimers());

test('a flood of writes and reads of all sizes arrives intact, and the lease never runs out', async () => {
  const { client, states } = await start();
  const lease = watchLease(client);
  const sizes = Array.from({ length: 200 }, () => Math.floor(random() ** 5 * LARGE));
  const parts = await fill(client, sizes);
  for (const results of await Promise.all([readMany(client, parts), readMany(client, parts)]))
    expectFilled(results, sizes);
  expect(states).toEqual([]);
  expect(lease.leftMsMin).toBeGreaterThan(0);
});

test('a session outlives a reply that takes several session timeouts to arrive, but its lease runs out', async () => {
  const { client, states } = await start();
  const sizes = repeat(50, LARGE);
  const parts = await fill(client, sizes);
  const startedAt = Date.now();
  const lease = watchLease(client);
  const [results] = await Promise.all([client.multiRead(parts, PATIENT), client.exists('/0', PATIENT)]);
  expectFilled(results, sizes);
  expect(Date.now() - startedAt).toBeGreaterThan(2 * SESSION_MS);
  expect(lease.leftMsMin).toBeLessThan(0);
  await client.create('/alive', null, { mode: 'ephemeral' });
  expect(states).toEqual([]);
});

test('a session outlives a congested server that defers its flood of writes', async () => {
  const disk = new HeldDisk();
  const { client, states } = await start({ requestsMax: 1 }, disk);
  disk.hold();
  const filling = fill(client, repeat(20, 60_000));
  await idle(3 * SESSION_MS);
  expect(client.sessionDeadline).toBeGreaterThan(Date.now());
  disk.release();
  await filling;
  expect(states).toEqual([]);
});

test('a request waits for less than 1 MiB of a bulk read, which continues after a lost connection', async () => {
  const { client, states } = await start();
  const sizes = repeat(30, LARGE);
  const parts = await fill(client, sizes);
  const before = receivedBytes;
  const reading = readMany(client, parts);
  while (receivedBytes - before < 15 * LARGE) {
    const askedAt = receivedBytes;
    await client.exists('/0');
    expect(receivedBytes - askedAt).toBeLessThan(1024 * 1024);
  }
  near.destroy();
  await idle(100);
  expectFilled(await reading, sizes);
  expect(receivedBytes - before).toBeLessThan(33 * LARGE);
  expect(states).toEqual(['suspended', 'connected']);
});
