import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { Random } from '@reeve/base';
import { seededRandom, TEST_SEED } from '@reeve/testkit';
import * as fc from 'fast-check';
import { Contender, type ContenderEvent } from '../src/contenders/contender.ts';
import { ModelClient, SESSION_MS } from './model/model-client.ts';
import { ModelService } from './model/model-service.ts';

const clock = { now: () => Date.now() };
/** The default allows ten round trips at the highest latency of the model. */
const settle = (ms = 400) => jest.advanceTimersByTimeAsync(ms);

let service: ModelService;
let random: Random;

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'performance'] });
  service = new ModelService();
  random = seededRandom(TEST_SEED);
});

afterEach(() => {
  jest.useRealTimers();
});

function createContender(client: ModelClient, options: { follows?: 'one' | 'line'; size?: number } = {}) {
  const { follows = 'one', size = 1 } = options;
  const ahead = (contenders: readonly string[], own: number) =>
    own < size ? undefined : follows === 'one' ? contenders[own - 1] : contenders[0];
  const data = Buffer.from('x');
  const contender = new Contender(client.coordination, { path: '/l', name: 'lock-', data, ahead, follows, clock });
  const events: string[] = [];
  contender.events.subscribe((event: ContenderEvent) => events.push(event.kind === 'lost' ? event.reason : event.kind));
  return { contender, events };
}

const createClient = () => new ModelClient(service, random);

/** Records the outcome of a promise. */
function outcome(work: Promise<unknown>) {
  const end: { code?: string } = {};
  work.then(
    () => Object.assign(end, { code: 'done' }),
    (error) => Object.assign(end, { code: error.code ?? String(error) }),
  );
  return end;
}

function expectNoLeaks(...clients: readonly ModelClient[]) {
  expect([service.ephemerals, service.watches]).toEqual([[], 0]);
  expect(clients.map(({ listening }) => listening)).toEqual(clients.map(() => 0));
}

describe('Contender', () => {
  test('grants the first contender, then the next when it leaves, and cleans up', async () => {
    const [a, b] = [createClient(), createClient()];
    const [first, second] = [createContender(a), createContender(b)];
    void first.contender.enter();
    await settle();
    void second.contender.enter();
    await settle();
    expect([first.contender.state, second.contender.state]).toEqual(['granted', 'waiting']);
    void first.contender.leave();
    await settle();
    expect([first.contender.state, second.contender.state, second.events]).toEqual(['left', 'granted', ['granted']]);
    expect(second.contender.czxid).toBeGreaterThan(first.contender.czxid);
    void second.contender.leave();
    await settle();
    expectNoLeaks(a, b);
  });

  test('is lost when the parent znode is deleted', async () => {
    const [a, b] = [createClient(), createClient()];
    const first = createContender(a);
    void first.contender.enter();
    await settle();
    const second = createContender(b);
    const taken = outcome(second.contender.take({}));
    await settle();
    for (const path of [...service.ephemerals, '/l']) service.delete(path);
    await settle(500);
    expect([taken.code, first.events, second.events]).toEqual(['lost', ['granted', 'removed'], ['removed']]);
    expectNoLeaks(a, b);
  });

  test('leaves no znode if leave() is called during creation', async () => {
    for (let ms = 0; ms < 120; ms += 1) {
      const client = createClient();
      const { contender } = createContender(client);
      const entered = outcome(contender.enter());
      await settle(ms);
      const left = outcome(contender.leave());
      await settle(400);
      expect(left.code).toBe('done');
      expect(['done', 'stopped']).toContain(entered.code);
      expectNoLeaks(client);
    }
  });

  test('cleans up after an abort at any point, before or after a disconnect', async () => {
    const holder = createContender(createClient());
    void holder.contender.enter();
    await settle();
    const [own] = service.ephemerals;
    for (let ms = 0; ms < 90; ms += 1) {
      const client = createClient();
      const { contender } = createContender(client);
      const off = new AbortController();
      const ended = outcome(contender.take({ signal: off.signal }));
      await settle(ms);
      if (ms % 2 === 0) client.cut();
      off.abort();
      if (ms % 2 === 1) client.cut();
      await settle(1);
      expect(ended.code).toBe('aborted');
      client.reconnect();
      await settle(500);
      expect(service.ephemerals).toEqual([own]);
      expect(client.listening).toBe(0);
    }
    await settle();
    expect(service.watches).toBe(1);
  });

  test('creates one znode, whichever request or response is lost', async () => {
    for (let ms = 0; ms < 90; ms += 1) {
      const client = createClient();
      const { contender, events } = createContender(client);
      void contender.enter();
      await settle(ms);
      client.cut();
      await settle(1);
      client.reconnect();
      await settle(1_000);
      expect([service.ephemerals, events]).toEqual([[contender.path], ['granted']]);
      void contender.leave();
      await settle();
      expectNoLeaks(client);
    }
  });

  test('is lost before the session can expire while disconnected', async () => {
    const client = createClient();
    const { contender, events } = createContender(client);
    void contender.enter();
    await settle();
    client.cut();
    const deadline = client.sessionDeadline;
    while (contender.state === 'granted') await settle(10);
    expect(events).toEqual(['granted', 'session_suspended']);
    expect(deadline - Date.now()).toBeGreaterThanOrEqual(SESSION_MS / 6 - 10);
    expect(service.ephemerals).toHaveLength(1);
    client.reconnect();
    await settle();
    expectNoLeaks(client);
  });

  test('reports lost when its state is read after a long pause', async () => {
    const client = createClient();
    const { contender, events } = createContender(client);
    void contender.enter();
    await settle();
    client.cut();
    jest.setSystemTime(Date.now() + SESSION_MS);
    expect([contender.state, events]).toEqual(['lost', ['granted', 'session_suspended']]);
  });

  test('checks again instead of granting on a response from before a pause', async () => {
    const client = createClient();
    const { contender, events } = createContender(client);
    Object.defineProperty(client, 'sessionDeadline', { configurable: true, get: () => Date.now() - 1 });
    void contender.enter();
    await settle(300);
    expect(events).toEqual([]);
    Reflect.deleteProperty(client, 'sessionDeadline');
    await settle();
    expect(events).toEqual(['granted']);
    void contender.leave();
    await settle();
  });

  test('is lost when the session ends at any point', async () => {
    for (let ms = 0; ms < 90; ms += 3) {
      const client = createClient();
      const { contender } = createContender(client);
      const entered = outcome(contender.enter());
      await settle(ms);
      client.close();
      await settle();
      expect(['done', 'session_over']).toContain(entered.code);
      expect(contender.state).toBe('lost');
      await contender.leave();
      expect(contender.state).toBe('lost');
    }
  });

  test('emits lost once when its znode is deleted', async () => {
    const client = createClient();
    const { contender, events } = createContender(client);
    void contender.enter();
    await settle();
    service.delete(contender.path as string);
    await settle();
    expect([contender.state, events]).toEqual(['lost', ['granted', 'removed']]);
    expectNoLeaks(client);
  });

  test('deletes its znode even if a listener throws', async () => {
    const client = createClient();
    const { contender } = createContender(client);
    const surfaced: unknown[] = [];
    const nextTick = jest.spyOn(process, 'nextTick').mockImplementation((surface) => {
      try {
        (surface as () => void)();
      } catch (error) {
        surfaced.push(error);
      }
    });
    contender.events.subscribe((event) => {
      if (event.kind === 'lost') throw new RangeError('a bug');
    });
    void contender.enter();
    await settle();
    client.cut();
    await settle(SESSION_MS - 500);
    client.reconnect();
    await settle();
    nextTick.mockRestore();
    expect([contender.state, surfaced]).toEqual(['lost', [expect.any(RangeError)]]);
    expectNoLeaks(client);
  });
});

interface Participant {
  client: ModelClient;
  contender?: ReturnType<typeof createContender>;
  turns: number;
}

/** The random actions applied to the contenders. */
const actions = {
  join: (participant: Participant, options: Parameters<typeof createContender>[1]) => {
    if (participant.client.state === 'expired' || participant.client.state === 'closed')
      participant.client = createClient();
    if (participant.contender !== undefined && !['lost', 'left'].includes(participant.contender.contender.state))
      return;
    participant.contender = createContender(participant.client, options);
    participant.contender.contender.events.subscribe(({ kind }) => {
      if (kind === 'granted') participant.turns += 1;
    });
    participant.contender.contender.enter().catch(() => undefined);
  },
  leave: ({ contender }: Participant) => void contender?.contender.leave(),
  cut: ({ client }: Participant) => client.cut(),
  reconnect: ({ client }: Participant) => client.reconnect(),
  close: ({ client }: Participant) => client.close(),
  // A disconnected contender cannot see that its znode was deleted, and may stay granted until its safety deadline.
  delete: ({ client, contender }: Participant) => {
    if (client.state !== 'connected' || contender?.contender.path === undefined) return;
    if (service.ephemerals.includes(contender.contender.path)) service.delete(contender.contender.path);
  },
} as const;

describe.each([
  ['one at a time', { follows: 'one', size: 1 }],
  ['two at a time', { follows: 'line', size: 2 }],
] as const)('under random events, %s', (_, options) => {
  test('never grants more contenders than allowed, grants each eventually, and cleans up', async () => {
    const step = fc.record({
      who: fc.nat({ max: 3 }),
      action: fc.constantFrom('join', 'join', 'leave', 'cut', 'cut', 'reconnect', 'close', 'delete'),
      ms: fc.oneof(fc.nat({ max: 40 }), fc.nat({ max: 7_000 })),
    });
    const property = fc.property(fc.array(step, { maxLength: 40 }), fc.nat(), async (steps, seed) => {
      service = new ModelService();
      random = seededRandom(seed + 1);
      const participants = Array.from({ length: 4 }, (): Participant => ({ client: createClient(), turns: 0 }));
      const grantedCount = () =>
        participants.filter(({ contender }) => contender?.contender.state === 'granted').length;
      for (const { who, action, ms } of steps) {
        actions[action as keyof typeof actions](participants[who] as Participant, options);
        // Deleting another contender's znode grants the next one before the first is notified.
        if (action === 'delete') await settle();
        for (let left = ms; left > 0; left -= 200) {
          await settle(Math.min(left, 200));
          expect(grantedCount()).toBeLessThanOrEqual(options.size);
        }
      }
      for (const { client } of participants) client.reconnect();
      await settle(500);
      for (const participant of participants) {
        actions.join(participant, options);
        participant.turns = participant.contender?.contender.state === 'granted' ? 1 : 0;
      }
      await settle(3_000);
      for (let round = 0; round < 12; round += 1) {
        expect(grantedCount()).toBeLessThanOrEqual(options.size);
        for (const { contender } of participants)
          if (contender?.contender.state === 'granted') void contender.contender.leave();
        await settle(1_000);
      }
      expect(participants.map(({ turns }) => turns > 0)).toEqual([true, true, true, true]);
      expectNoLeaks(...participants.map(({ client }) => client));
    });
    await fc.assert(property, { numRuns: 40 });
  }, 60_000);
});
