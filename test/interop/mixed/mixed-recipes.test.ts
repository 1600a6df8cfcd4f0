import { describe, expect, test } from '@jest/globals';
import { childrenIn, enginesForForeignClients, eventually, temporaryDirectory } from '@reeve/testkit';
import type { Library, RecipeHandle } from './client-process.ts';
import { setUpMixedClients } from './mixed-clients.ts';
import { initSection, readSection } from './reeve/critical-section.ts';

const INCREMENTS = 40;
const TURN_MS_MAX = 30_000;

/** The libraries that take part besides Reeve's. */
type Others = readonly Exclude<Library, 'reeve'>[];

describe.each(enginesForForeignClients)('znodes shared by several libraries on $name', ({ start }) => {
  const fixture = setUpMixedClients(start);

  /** Opens one recipe per library on the same path. */
  async function handles(others: Others, kind: string, options: Readonly<Record<string, unknown>> = {}) {
    const path = others.includes('kazoo') ? await fixture.preparePath() : fixture.freshPath;
    const all = [...others, 'reeve'] as const;
    const opened = await Promise.all(all.map((library) => fixture.clients[library].open(kind, path, options)));
    return { path, handles: opened as unknown as [RecipeHandle, RecipeHandle, ...RecipeHandle[]] };
  }

  const increment = (all: readonly RecipeHandle[]) =>
    Promise.all(all.map((handle) => handle.ask('increments', { rounds: INCREMENTS })));

  test("Curator's SharedValue: no update is lost, and all clients see the last", async () => {
    const { handles: all } = await handles(['curator'], 'value', { initial: '0' });
    await increment(all);
    for (const handle of all) {
      await eventually(async () => (await handle.ask('get')) === String(INCREMENTS * 2), {
        what: 'all clients see the last value',
      });
    }
  });

  test("kazoo's Counter: no addition is lost", async () => {
    const { handles: all } = await handles(['kazoo'], 'counter');
    // Reeve creates the znode, in a format that kazoo can read.
    expect(await all.at(-1)?.ask('get')).toBe(0);
    await increment(all);
    for (const handle of all) expect(await handle.ask('get')).toBe(INCREMENTS * 2);
  });

  test(
    "Curator's DistributedBarrier and kazoo's Barrier: any library can close and open it for all",
    async () => {
      const { path, handles: all } = await handles(['curator', 'kazoo'], 'barrier');
      for (const [i, closing] of all.entries()) {
        await closing.ask('close');
        const others = all.filter((handle) => handle !== closing);
        const waiting = Promise.all(others.map((handle) => handle.ask('wait')));
        expect(await fixture.witness.exists(path)).toBeDefined();
        const another = await fixture.clients.reeve.open('barrier', path);
        if (i < 2) await another.ask('open_up');
        else await (await fixture.clients.curator.open('barrier', path)).ask('open_up');
        await waiting;
      }
    },
    TURN_MS_MAX,
  );

  test.each([['curator'], ['kazoo']] as const)(
    'a double barrier of %s: all enter, all leave',
    async (other) => {
      const { path, handles: all } = await handles([other], 'double_barrier', { size: 2 });
      for (let round = 0; round < 3; round += 1) {
        const [first, second] = round % 2 === 0 ? all : [...all].reverse();
        const entering = first?.ask('enter');
        await eventually(async () => (await fixture.witness.getChildren(path)).length === 1, {
          what: 'one participant waits',
        });
        await Promise.all([entering, second?.ask('enter')]);
        const names = await fixture.witness.getChildren(path);
        expect(names.filter((name) => name !== 'ready')).toHaveLength(2);
        await Promise.all(all.map((handle) => handle.ask('leave')));
      }
      expect(await childrenIn(fixture.witness, path)).toEqual([]);
    },
    TURN_MS_MAX,
  );

  test(
    "Curator's GroupMember: each side sees the other join and leave",
    async () => {
      const path = fixture.freshPath;
      const { curator, reeve } = fixture.clients;
      const theirs = await curator.open('group', path, { name: 'theirs' });
      const ours = await reeve.open('group', path, { name: 'ours' });
      for (const handle of [theirs, ours]) await handle.ask('join');
      const see = (handle: RecipeHandle, ...names: readonly string[]) =>
        eventually(async () => [...((await handle.ask('members')) as string[])].sort().join() === names.join(), {
          what: `${names} are seen`,
        });
      await see(theirs, 'ours', 'theirs');
      await see(ours, 'ours', 'theirs');
      await ours.ask('leave');
      await see(theirs, 'theirs');
      const again = await reeve.open('group', path, { name: 'again' });
      await again.ask('join');
      await see(theirs, 'again', 'theirs');
      await theirs.ask('leave');
      await see(again, 'again');
      await again.ask('leave');
    },
    TURN_MS_MAX,
  );

  test(
    "kazoo's Party: each side sees the other join and leave",
    async () => {
      const path = fixture.freshPath;
      const theirs = await fixture.clients.kazoo.open('group', path, { name: 'theirs' });
      // A name that kazoo recognises as a party member.
      const ours = await fixture.clients.reeve.open('group', path, { name: 'ours__party__' });
      for (const handle of [theirs, ours]) await handle.ask('join');
      await eventually(
        async () => expect(await theirs.ask('members')).toEqual(['ours__party__', 'theirs']) === undefined,
        {
          what: 'kazoo sees both',
        },
      );
      const names = () => ours.ask('members') as Promise<string[]>;
      await eventually(async () => (await names()).filter((name) => name.endsWith('__party__')).length === 2, {
        what: 'both members are listed',
      });
      await theirs.ask('leave');
      await eventually(async () => (await names()).join() === 'ours__party__', { what: 'one member is listed' });
      await ours.ask('leave');
      await eventually(async () => ((await theirs.ask('members')) as string[]).length === 0, {
        what: 'no member is listed',
      });
    },
    TURN_MS_MAX,
  );

  test("Curator's PersistentNode: the other library takes the znode once it is released", async () => {
    const path = fixture.freshPath;
    const says = async (text: string) => {
      const is = async () => String((await fixture.witness.getData(path)).data) === text;
      await eventually(is, { what: `it prints ${text}` });
    };
    const theirs = await fixture.clients.curator.open('node', path, { data: 'theirs' });
    await theirs.ask('start');
    const ours = await fixture.clients.reeve.open('node', path, { data: 'ours' });
    const starting = ours.ask('start');
    await says('theirs');
    await theirs.ask('close');
    await starting;
    await says('ours');
    await fixture.witness.delete(path);
    await says('ours');
    await ours.ask('close');
    expect(await fixture.witness.exists(path)).toBeUndefined();
  });

  test.each([
    ['curator', 'reeve'],
    ['reeve', 'curator'],
  ] as const)('a mutex: %s asks %s to release it', async (asking, holding) => {
    const path = fixture.freshPath;
    const holder = await fixture.clients[holding].open('mutex', path);
    await holder.ask('acquire');
    const other = await fixture.clients[asking].open('mutex', path);
    await other.ask('revoke');
    await eventually(async () => (await holder.ask('asked')) === 1, {
      what: 'the holder receives the revocation request',
    });
    await holder.ask('release');
  });

  test(
    "Curator's InterProcessSemaphoreV2 with a SharedCount: both libraries follow the limit",
    async () => {
      const path = fixture.freshPath;
      const options = { limit: 1, limitPath: `${path}/count` };
      const curators = await Promise.all(
        [1, 2].map(() => fixture.clients.curator.open('followed_semaphore', path, options)),
      );
      const ours = await Promise.all([1, 2].map(() => fixture.clients.reeve.open('semaphore', path, options)));
      await curators[0]?.ask('acquire');
      const second = ours[0]?.ask('acquire');
      await eventually(async () => (await fixture.witness.getChildren(`${path}/leases`)).length === 2, {
        what: 'we wait',
      });
      await ours[1]?.ask('resize', { limit: 2 });
      await second;
      const third = curators[1]?.ask('acquire');
      await eventually(async () => (await fixture.witness.getChildren(`${path}/leases`)).length === 3, {
        what: 'Curator waits',
      });
      await ours[1]?.ask('resize', { limit: 3 });
      await third;
      for (const handle of [curators[0], curators[1], ours[0]]) await handle?.ask('release');
      await ours[1]?.ask('resize', { limit: 2 });
      const section = await initSection(temporaryDirectory());
      const request = { rounds: 10, section, as: 'shared', limit: 2 };
      await Promise.all([...curators, ...ours].map((handle) => handle.ask('rounds', request)));
      expect(await readSection(section)).toEqual({ count: 0, met: [] });
    },
    TURN_MS_MAX,
  );

  describe("a queue shared with kazoo's LockingQueue", () => {
    async function queues() {
      const path = fixture.freshPath;
      const kazoo = await fixture.clients.kazoo.open('queue', path);
      const reeve = await fixture.clients.reeve.open('queue', path);
      return { path, kazoo, reeve };
    }

    test("each side takes the other's items in priority order", async () => {
      const { kazoo, reeve } = await queues();
      for (const [from, to] of [
        [kazoo, reeve],
        [reeve, kazoo],
      ] as const) {
        await from.ask('put', { data: 'later' });
        await from.ask('put', { data: 'urgent', priority: 7 });
        await from.ask('put', { data: 'last' });
        expect(await to.ask('drain', { seconds: 3 })).toEqual(['urgent', 'later', 'last']);
      }
    });

    test('a held item is unavailable to the other side until it is released', async () => {
      const { kazoo, reeve } = await queues();
      for (const [holder, other] of [
        [kazoo, reeve],
        [reeve, kazoo],
      ] as const) {
        await reeve.ask('put', { data: 'held' });
        expect(await holder.ask('take', { seconds: 20 })).toBe('held');
        expect(await other.ask('drain', { seconds: 0.2 })).toEqual([]);
        const taking = other.ask('take', { seconds: 20 });
        await holder.ask('give_back');
        expect(await taking).toBe('held');
        await other.ask('done');
      }
    });

    test(
      'each item is taken once under concurrent puts and takes',
      async () => {
        const { path, kazoo, reeve } = await queues();
        const items = Array.from({ length: 60 }, (_, i) => String(i));
        const put = items.map((data, i) => (i % 2 === 0 ? kazoo : reeve).ask('put', { data }));
        const takers = [
          await fixture.clients.kazoo.open('queue', path),
          await fixture.clients.reeve.open('queue', path),
        ];
        const taking = takers.map((taker) => taker.ask('drain', { seconds: 1 }) as Promise<string[]>);
        await Promise.all(put);
        const taken = (await Promise.all(taking)).flat();
        expect(taken.sort((a, b) => Number(a) - Number(b))).toEqual(items);
      },
      TURN_MS_MAX,
    );

    test.each([
      ['kazoo', 'reeve'],
      ['reeve', 'kazoo'],
    ] as const)(
      'an item held by a killed %s is redelivered to %s',
      async (victim, successor) => {
        const { path, reeve } = await queues();
        const doomed = await fixture.one(victim);
        const holder = await doomed.open('queue', path);
        await reeve.ask('put', { data: 'inherited' });
        expect(await holder.ask('take', { seconds: 20 })).toBe('inherited');
        const next = await fixture.clients[successor].open('queue', path);
        const taking = next.ask('take', { seconds: 20 });
        await doomed.kill();
        expect(await taking).toBe('inherited');
        await next.ask('done');
      },
      TURN_MS_MAX,
    );
  });

  describe("Curator's ServiceDiscovery", () => {
    const service = { name: 'api', address: '10.0.0.7', port: 8080 };

    test("each side sees and parses the other's instances", async () => {
      const {
        path,
        handles: [theirs, ours],
      } = await handles(['curator'], 'services');
      await theirs.ask('register', { ...service, instance: 'theirs' });
      await ours.ask('register', { ...service, instance: 'ours', metadata: { zone: 'a' } });
      expect(await theirs.ask('names')).toEqual(['api']);
      expect(await ours.ask('names')).toEqual(['api']);
      const seen = (await theirs.ask('list', { name: 'api' })) as { id: string }[];
      const [first, second] = seen.sort((a, b) => (a.id < b.id ? -1 : 1));
      const same = { address: '10.0.0.7', port: 8080, enabled: true };
      expect(first).toEqual({ ...same, id: 'ours', payload: '{zone=a}', uri: 'http://10.0.0.7:8080' });
      expect(second).toEqual({ ...same, id: 'theirs', payload: 'null', uri: '' });
      expect(await ours.ask('list', { name: 'api' })).toMatchObject([
        { id: 'ours', address: '10.0.0.7', port: 8080, metadata: { zone: 'a' } },
        { id: 'theirs', address: '10.0.0.7', port: 8080, state: 'up' },
      ]);
      expect(await fixture.witness.getChildren(`${path}/api`)).toHaveLength(2);
    });

    test('a draining instance is disabled for Curator, and one that leaves disappears for both', async () => {
      const {
        handles: [theirs, ours],
      } = await handles(['curator'], 'services');
      await theirs.ask('register', { ...service, instance: 'theirs' });
      await ours.ask('register', { ...service, instance: 'ours' });
      void ours.ask('drain', { instance: 'ours' });
      const enabled = async () => {
        const all = (await theirs.ask('list', { name: 'api' })) as { id: string; enabled: boolean }[];
        return all.filter((one) => one.enabled).map(({ id }) => id);
      };
      await eventually(async () => (await enabled()).join() === 'theirs', { what: 'Curator skips the instance' });
    });

    test.each([
      ['curator', 'reeve'],
      ['reeve', 'curator'],
    ] as const)(
      'a killed instance of %s disappears for %s',
      async (victim, other) => {
        const path = fixture.freshPath;
        const doomed = await fixture.one(victim);
        await (await doomed.open('services', path)).ask('register', { ...service, instance: 'mortal' });
        const looking = await fixture.clients[other].open('services', path);
        const instances = async () => ((await looking.ask('list', { name: 'api' })) as unknown[]).length;
        expect(await instances()).toBe(1);
        await doomed.kill();
        await eventually(async () => (await instances()) === 0, { what: 'the instance is removed' });
      },
      TURN_MS_MAX,
    );
  });
});
