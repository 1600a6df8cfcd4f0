import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { type Client, connect } from '@reeve/client';
import { Picker, Registration, readService, type ServiceInstance, ServiceView, Sessions } from '@reeve/discovery';
import {
  atTestEnd,
  type Engine,
  eventually,
  type FaultProxy,
  leftSince,
  type Service,
  seededRandom,
  serviceKinds,
  startFaultProxy,
  TEST_SEED,
  type Traces,
  tracesIn,
} from '@reeve/testkit';
import { LASTING_MS, SESSION_MS } from '../client/session-times.ts';

const ACTS_PER_ROUND = 20;
/** With every seed, this many instances remain to compare. */
const INSTANCES_MIN = 6;

describe.each(Object.values(serviceKinds))('discovery under random faults on $name', ({ start }) => {
  let service: Service;
  let everywhere: string;
  let proxy: FaultProxy;
  let witness: Client;
  let root: string;
  let nth = 0;

  const connectTo = (servers: string, sessionTimeoutMs = SESSION_MS) =>
    connect({ servers, sessionTimeoutMs, connectTimeoutMs: 500 });

  beforeAll(async () => {
    service = await start({ tickMs: 500 });
    everywhere = service.members.map(({ address }) => address).join(',');
    witness = await connectTo(everywhere, LASTING_MS);
    atTestEnd(() => witness.close());
  }, 60_000);

  beforeEach(async () => {
    proxy = await startFaultProxy((service.members[0] as Engine).port);
    nth += 1;
    root = await witness.create(`/storm-${nth}`, null);
    // A persistent parent keeps the empty service from being deleted while leaks are checked.
    await witness.create(`${root}/api`, null);
  });

  async function openSessions(servers = proxy.address, sessionTimeoutMs = SESSION_MS): Promise<Sessions> {
    const sessions = await Sessions.open(() => connectTo(servers, sessionTimeoutMs));
    atTestEnd(() => sessions.close());
    return sessions;
  }

  const registrationOf = (source: Sessions, id: string) =>
    new Registration(source, { root, service: 'api', id, address: '10.0.0.1', port: 80 });

  const inOrder = (instances: Iterable<ServiceInstance>) => [...instances].sort((a, b) => (a.id < b.id ? -1 : 1));

  /** Polls, because cleanup that takes longer than two seconds continues in the background. */
  const nothingIsLeft = (before: Traces) =>
    eventually(
      async () => expect(leftSince(before, await tracesIn(service.members, witness))).toEqual([]) === undefined,
      {
        what: 'nothing is left',
      },
    );

  const present = async () => inOrder((await readService(witness, { root, service: 'api' })).instances);

  test('callers keep working while the leader is down, and the state is restored when it returns', async () => {
    const sessions = await openSessions(everywhere);
    const registration = registrationOf(sessions, 'a');
    const picker = new Picker(await openSessions(everywhere), { root, service: 'api' });
    await registration.start();
    await picker.start();
    await eventually(() => picker.pick()?.id === 'a', { what: 'the instance is picked' });
    const turns: string[] = [];
    picker.events.subscribe(({ kind }) => turns.push(kind));
    const leader = await service.leader();
    await leader.kill();
    await eventually(() => turns.includes('stale'), { what: 'the picker is disconnected' });
    expect(picker.pick()?.id).toBe('a');
    await leader.start();
    await eventually(() => picker.state === 'ready' && picker.pick()?.id === 'a', {
      what: 'the instance is picked again',
    });
    await registration.update({ weight: 7 });
    await eventually(() => picker.instances.get('a')?.weight === 7, { what: 'the picker has the new weight' });
    await Promise.all([registration.stop(), picker.stop()]);
  }, 60_000);

  test('stopping at any point leaks nothing', async () => {
    // An expiry would remove what has leaked.
    const sessions = await openSessions(proxy.address, LASTING_MS);
    const before = await tracesIn(service.members, witness);
    const random = seededRandom(TEST_SEED);
    const brief = async (i: number) => {
      const registration = registrationOf(sessions, `brief-${i}`);
      const picker = new Picker(sessions, { root, service: 'api' });
      const starting = [registration.start(), picker.start()];
      await sleep(random() * 20);
      await Promise.all([registration.stop(), picker.stop()]);
      await Promise.allSettled(starting);
    };
    await Promise.all(Array.from({ length: 30 }, (_, i) => brief(i)));
    await sessions.client.sync('/');
    await nothingIsLeft(before);
  });

  test('views converge after cut connections and expired sessions, and nothing leaks', async () => {
    const before = await tracesIn(service.members, witness);
    const random = seededRandom(TEST_SEED + 1);
    const [owners, callers] = [await openSessions(), await openSessions()];
    const view = new ServiceView(callers, { root, service: 'api' });
    await view.start();
    const registered = new Map<string, Registration>();
    const leaving: Promise<void>[] = [];
    const act = async (i: number) => {
      const what = random();
      const [id = '', one] = [...registered][Math.floor(random() * registered.size)] ?? [];
      if (one === undefined || what < 0.5) {
        const fresh = registrationOf(owners, `i${i}`);
        registered.set(`i${i}`, fresh);
        fresh.start().catch(() => undefined);
      } else if (what < 0.75 && registered.size > INSTANCES_MIN) {
        registered.delete(id);
        leaving.push(one.stop());
      } else one.update({ weight: i + 1 }).catch(() => undefined);
      await sleep(random() * 30);
    };
    for (const round of [0, 1, 2]) {
      proxy.cutRandomly({ seed: TEST_SEED + round, bytesMax: 3_000 });
      proxy.cut();
      for (let i = 0; i < ACTS_PER_ROUND; i += 1) await act(round * ACTS_PER_ROUND + i);
      await proxy.refuse();
      if (round === 1) await eventually(async () => (await present()).length === 0, { what: 'all have expired' });
      await proxy.accept();
    }
    proxy.cutRandomly({ bytesMax: 0 });
    proxy.cut();
    const wanted = () => inOrder([...registered.values()].map(({ instance }) => instance));
    await eventually(async () => expect(await present()).toEqual(wanted()) === undefined, {
      what: 'all are registered',
    });
    const seen = () => expect(inOrder(view.instances.values())).toEqual(wanted());
    await eventually(() => seen() === undefined, { what: 'all instances are listed' });
    expect(registered.size).toBeGreaterThanOrEqual(INSTANCES_MIN);
    expect(proxy.accepted).toBeGreaterThan(10);
    await Promise.all([...[...registered.values()].map((one) => one.stop()), view.stop(), ...leaving]);
    await Promise.all([owners.client.sync('/'), callers.client.sync('/')]);
    await nothingIsLeft(before);
  }, 60_000);
});
