import { beforeAll, describe, expect, test } from '@jest/globals';
import { enginesForForeignClients, eventually, temporaryDirectory } from '@reeve/testkit';
import type { RecipeHandle } from './client-process.ts';
import { type Failover, failovers, LOCK_QUEUES, type LockQueue, type LockUser } from './lock-queues.ts';
import { type ClientSet, START_MS_MAX, setUpMixedClients } from './mixed-clients.ts';
import { initSection, readSection } from './reeve/critical-section.ts';

const ROUNDS = 15;
const TURN_MS_MAX = 30_000;

describe.each(enginesForForeignClients)('locks shared by several libraries on $name', ({ start }) => {
  const fixture = setUpMixedClients(start);

  const pathFor = ({ users }: LockQueue) =>
    users.some(({ library }) => library === 'kazoo') ? fixture.createPersistentPath() : fixture.freshPath;

  const take = (from: ClientSet, { library, kind, options }: LockUser, path: string) =>
    from[library].open(kind, path, { limit: 1, ...options });

  /** Waits until the lock has `many` contenders. The server may have removed an empty container. */
  async function stand({ below = '' }: LockQueue, path: string, many: number): Promise<void> {
    const queued = async () => (await fixture.witness.exists(`${path}${below}`))?.numChildren ?? 0;
    await eventually(async () => (await queued()) === many, { what: `${many} contenders are queued` });
  }

  /** Starts an acquire that must block, and returns its state. */
  async function waits(lockQueue: LockQueue, path: string, handle: RecipeHandle) {
    const acquisition = { had: false, granted: Promise.resolve() };
    acquisition.granted = handle.ask('acquire').then(() => {
      acquisition.had = true;
    });
    acquisition.granted.catch(() => undefined);
    await stand(lockQueue, path, 2);
    return acquisition;
  }

  describe.each(LOCK_QUEUES)('$title', (lockQueue) => {
    const exclusive = lockQueue.users.filter(({ as }) => as !== 'shared').length;

    test(
      'provide mutual exclusion',
      async () => {
        const path = await pathFor(lockQueue);
        const section = await initSection(temporaryDirectory());
        const limit = lockQueue.shares ?? lockQueue.users.length;
        const open = (user: LockUser) => take(fixture.clients, { ...user, options: { ...user.options, limit } }, path);
        const handles = await Promise.all(lockQueue.users.map(open));
        const request = (user: LockUser | undefined) => ({
          rounds: ROUNDS,
          section,
          limit,
          as: user?.as ?? 'exclusive',
        });
        await Promise.all(handles.map((handle, i) => handle.ask('rounds', request(lockQueue.users[i]))));
        expect(await readSection(section)).toEqual({ count: ROUNDS * exclusive, met: [] });
        await stand(lockQueue, path, 0);
      },
      TURN_MS_MAX,
    );

    test(
      'hand over to each other, in every direction',
      async () => {
        const path = await pathFor(lockQueue);
        const handles = await Promise.all(lockQueue.users.map((user) => take(fixture.clients, user, path)));
        await handles[0]?.ask('acquire');
        for (const [i, holder] of handles.entries()) {
          const acquisition = await waits(lockQueue, path, handles[(i + 1) % handles.length] as RecipeHandle);
          await fixture.witness.sync(path);
          expect(acquisition.had).toBe(false);
          await holder.ask('release');
          await acquisition.granted;
        }
        await handles[0]?.ask('release');
        await stand(lockQueue, path, 0);
      },
      TURN_MS_MAX,
    );
  });

  test("kazoo's default Lock and Curator's InterProcessMutex do not exclude each other", async () => {
    const path = await fixture.createPersistentPath();
    const kazoo = await fixture.clients.kazoo.open('mutex', path);
    const curator = await fixture.clients.curator.open('mutex', path);
    // Without its own marker, Curator compares whole names, so kazoo's znodes all sort after its own.
    await kazoo.ask('acquire');
    await curator.ask('acquire');
    for (const handle of [kazoo, curator]) await handle.ask('release');
  });

  describe('when a process is killed', () => {
    const granted = new Map<Failover, Promise<void>>();

    // The cases run concurrently, because each waits for a session to expire.
    beforeAll(async () => {
      const doomed = await fixture.another();
      for (const failover of failovers) {
        const path = await pathFor(failover.lockQueue);
        await (await take(doomed, failover.victim, path)).ask('acquire');
        const acquisition = await waits(
          failover.lockQueue,
          path,
          await take(fixture.clients, failover.successor, path),
        );
        expect(acquisition.had).toBe(false);
        granted.set(failover, acquisition.granted);
      }
      await Promise.all(Object.values(doomed).map((member) => member.kill()));
    }, START_MS_MAX);

    test.each(failovers.map((failover) => ({ ...failover, failover })))(
      '$successor.library acquires after $victim.library: $title',
      ({ failover }) => granted.get(failover),
      TURN_MS_MAX,
    );
  });
});
