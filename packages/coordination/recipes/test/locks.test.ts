import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { Random } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { seededRandom } from '@reeve/testkit';
import * as fc from 'fast-check';
import { type Lease, MultiLock, Mutex, ReadWriteLock, Semaphore, type WaitOptions } from '../src/index.ts';
import { ModelClient } from './model/model-client.ts';
import { ModelService } from './model/model-service.ts';

const clock = { now: () => Date.now() };
const settle = (ms = 100) => jest.advanceTimersByTimeAsync(ms);

/** A lock request, and the requests that it is compatible with. */
interface LockRequest {
  readonly acquire: (client: Coordination, wait: WaitOptions) => Promise<Lease>;
  readonly share: string;
}

/** The requests of several clients, and which of them may hold at the same time. */
interface Scenario {
  readonly requests: readonly LockRequest[];
  readonly allowed: (held: readonly string[]) => boolean;
}

const mutex: LockRequest = {
  share: 'alone',
  acquire: (client, wait) => new Mutex(client, { path: '/l', clock }).acquire(wait),
};
const reader: LockRequest = {
  share: 'reader',
  acquire: (client, wait) => new ReadWriteLock(client, { path: '/l', clock }).read.acquire(wait),
};
const writer: LockRequest = {
  share: 'alone',
  acquire: (client, wait) => new ReadWriteLock(client, { path: '/l', clock }).write.acquire(wait),
};
const semaphore: LockRequest = {
  share: 'lease',
  acquire: (client, wait) => new Semaphore(client, { path: '/l', leases: 2, clock }).acquire(wait),
};
/** Two of three locks, each named by a letter. */
const pair = (share: string): LockRequest => ({
  share,
  acquire: (client, wait) =>
    new MultiLock(client, { paths: [...share].map((name) => `/${name}`), clock }).acquire(wait),
});

const scenarios: Readonly<Record<string, Scenario>> = {
  'a mutex': { requests: [mutex, mutex, mutex], allowed: (held) => held.length <= 1 },
  'readers and writers, some of them by a mutex': {
    requests: [reader, writer, reader, mutex],
    allowed: (held) => held.length <= 1 || !held.includes('alone'),
  },
  'a semaphore': { requests: [semaphore, semaphore, semaphore, semaphore], allowed: (held) => held.length <= 2 },
  'several locks together': {
    requests: [pair('ab'), pair('cb'), pair('ca')],
    allowed: (held) => held.length <= 1,
  },
};

/** A scripted client that acquires, holds and releases. */
class Participant {
  client: ModelClient;
  readonly #request: LockRequest;
  readonly #open: () => ModelClient;
  #off = new AbortController();
  #lease: Lease | undefined;
  #busy = false;
  turns = 0;

  constructor(request: LockRequest, open: () => ModelClient) {
    this.#request = request;
    this.#open = open;
    this.client = open();
  }

  get held(): readonly string[] {
    return this.#lease?.state === 'held' ? [this.#request.share] : [];
  }

  want(): void {
    if (this.client.state === 'expired' || this.client.state === 'closed') this.client = this.#open();
    if (this.#busy) return;
    this.#busy = true;
    this.#off = new AbortController();
    this.#request.acquire(this.client.coordination, { signal: this.#off.signal }).then(
      (lease) => {
        this.#lease = lease;
        this.turns += 1;
      },
      () => {
        this.#busy = false;
      },
    );
  }

  abortWait(): void {
    this.#off.abort();
    const lease = this.#lease;
    this.#lease = undefined;
    if (lease === undefined) return;
    this.#busy = false;
    void lease.release();
  }
}

const actions = {
  want: (participant: Participant) => participant.want(),
  abortWait: (participant: Participant) => participant.abortWait(),
  cut: ({ client }: Participant) => client.cut(),
  reconnect: ({ client }: Participant) => client.reconnect(),
  close: ({ client }: Participant) => client.close(),
} as const;

let service: ModelService;
let random: Random;

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'performance'] });
});

afterEach(() => {
  jest.useRealTimers();
});

test('Semaphore never returns a lease that was lost during acquisition as held', async () => {
  for (let ms = 0; ms < 120; ms += 1) {
    service = new ModelService();
    random = seededRandom(ms + 1);
    const [first, second] = [new ModelClient(service, random), new ModelClient(service, random)];
    const on = (client: ModelClient) => new Semaphore(client.coordination, { path: '/l', leases: 1, clock }).acquire();
    const held = on(first);
    await settle(500);
    const waits = on(second).then(
      (lease) => lease.signal,
      () => 'refused' as const,
    );
    await settle(500);
    void (await held).release();
    await settle(ms);
    second.close();
    await settle(3_000);
    const signal = await waits;
    expect([ms, signal === 'refused' || signal.aborted]).toEqual([ms, true]);
  }
});

const script = fc.array(
  fc.record({
    who: fc.nat({ max: 3 }),
    action: fc.constantFrom(...(['want', 'want', 'abortWait', 'cut', 'reconnect', 'reconnect', 'close'] as const)),
    ms: fc.oneof(fc.nat({ max: 60 }), fc.nat({ max: 60 }), fc.nat({ max: 5_000 })),
  }),
  { maxLength: 50 },
);

describe.each(Object.entries(scenarios))('%s', (_, { requests, allowed }) => {
  test('stays safe under any order of disconnects, expiries and aborts, and leaves no znodes or watches', async () => {
    const property = fc.property(script, fc.nat(), async (steps, seed) => {
      service = new ModelService();
      random = seededRandom(seed + 1);
      const participants = requests.map((request) => new Participant(request, () => new ModelClient(service, random)));
      const pass = async (ms: number) => {
        for (let left = ms; left > 0; left -= 100) {
          await settle(Math.min(left, 100));
          const held = participants.flatMap((participant) => participant.held);
          if (!allowed(held)) throw new RangeError(`at once: ${held}`);
        }
      };
      for (const { who, action, ms } of steps) {
        actions[action](participants[who % participants.length] as Participant);
        await pass(ms);
      }
      for (const participant of participants) participant.client.reconnect();
      await pass(1_000);
      for (const participant of participants) participant.abortWait();
      await pass(5_000);
      for (const participant of participants) {
        participant.turns = 0;
        participant.want();
      }
      for (let round = 0; round < 10; round += 1) {
        await pass(2_000);
        for (const participant of participants) if (participant.held.length > 0) participant.abortWait();
      }
      await pass(2_000);
      expect(participants.map(({ turns }) => turns)).toEqual(participants.map(() => 1));
      expect([service.ephemerals, service.watches]).toEqual([[], 0]);
      expect(participants.map(({ client }) => client.listening)).toEqual(participants.map(() => 0));
    });
    await fc.assert(property, { numRuns: 25 });
  }, 60_000);
});
