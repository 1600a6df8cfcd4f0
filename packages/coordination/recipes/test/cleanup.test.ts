import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { ClientError, type Coordination, type SessionChange, type SessionState } from '@reeve/client';
import { GroupMember, LeaderElection, TreeMirror } from '../src/index.ts';
import { retrying } from '../src/recipe/retrying.ts';

const data = Buffer.alloc(0);
const lost = new ClientError({ code: 'connection_loss', outcome: 'unknown' }, 'lost');

/** A fake server that accepts every request until it stops responding. */
class Service {
  state: SessionState = 'connected';
  deletes = 0;
  created = '';
  onDelete = (): Promise<void> => Promise.resolve();
  onDisarm = (): Promise<void> => Promise.resolve();
  readonly #listeners = new Set<(change: SessionChange) => void>();

  move(to: SessionState): void {
    const from = this.state;
    this.state = to;
    for (const listener of [...this.#listeners]) listener({ from, to });
  }

  /** The subset of the client that these recipes use. */
  get client(): Coordination {
    const service = this;
    const part = {
      sessionId: 'own',
      sessionTimeoutMs: 1_000,
      sessionDeadline: Date.now() + 60_000,
      get state() {
        return service.state;
      },
      create: async (path: string) => {
        service.created = `${path}0000000000`;
        return service.created;
      },
      exists: async () => undefined,
      sync: async () => undefined,
      getChildren: async () => [service.created.slice(service.created.lastIndexOf('/') + 1)],
      unwatch: async () => undefined,
      getData: async () => ({ data, stat: { czxid: 1 } }),
      watch: async () => ({ close: () => service.onDisarm() }),
      delete: () => {
        service.deletes += 1;
        return service.onDelete();
      },
      onSession: (listener: (change: SessionChange) => void) => {
        service.#listeners.add(listener);
        return () => service.#listeners.delete(listener);
      },
    };
    return part as unknown as Coordination;
  }
}

const never = () => new Promise<void>(() => undefined);

async function anElection(service: Service) {
  const election = new LeaderElection(service.client, { path: '/e', data });
  await election.start();
  return election;
}

async function aMember(service: Service) {
  const client = Object.assign(service.client, { exists: async () => ({ ephemeralOwner: 'own', czxid: 1 }) });
  const member = new GroupMember(client, { group: '/g', name: 'm', data });
  await member.start();
  return member;
}

async function aMirror(service: Service) {
  const mirror = new TreeMirror(service.client, { root: '/t', depth: 1 });
  await mirror.start();
  return mirror;
}

const recipes = [
  ['an election', anElection],
  ['a member', aMember],
  ['a mirror', aMirror],
] as const;

test.each(recipes)('%s stops even if the server is unresponsive', async (_, started) => {
  const service = new Service();
  const recipe = await started(service);
  service.onDelete = never;
  service.onDisarm = never;
  await recipe.stop();
  expect(recipe.state).toBe('stopped');
});

test.each(recipes)('%s stops if the connection is lost during cleanup', async (_, started) => {
  const service = new Service();
  const recipe = await started(service);
  service.onDelete = never;
  service.onDisarm = never;
  const stopping = recipe.stop();
  service.move('suspended');
  await stopping;
  expect(recipe.state).toBe('stopped');
});

test('the events of an election end when its start fails', async () => {
  const election = new LeaderElection(new Service().client, { path: '/e', data });
  const events = Array.fromAsync(election.events);
  await expect(election.start({ signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'aborted' });
  expect(await events).toEqual([]);
});

test('a candidate that stop() could not delete is deleted after reconnecting', async () => {
  const service = new Service();
  const election = await anElection(service);
  service.onDelete = () => (service.state === 'connected' ? Promise.resolve() : Promise.reject(lost));
  service.move('suspended');
  await election.stop();
  const deleted = new Promise<void>((resolve) => {
    service.onDelete = async () => resolve();
  });
  service.move('connected');
  await deleted;
  expect(service.deletes).toBe(2);
});

test('cleanup is not retried after the session ends', async () => {
  const service = new Service();
  const election = await anElection(service);
  service.onDelete = async () => {
    service.move('closed');
    throw lost;
  };
  await election.stop();
  expect(service.deletes).toBe(1);
});

test('stop() rejects if the server rejects the cleanup', async () => {
  const service = new Service();
  const election = await anElection(service);
  service.onDelete = () => Promise.reject(new ClientError({ code: 'no_auth', outcome: 'failed' }, 'refused'));
  await expect(election.stop()).rejects.toMatchObject({ code: 'no_auth' });
});

test('retries that share a signal add one listener to it, so Node.js does not warn of a leak', async () => {
  const stop = new AbortController();
  const context = { client: new Service().client, path: '/r', stopped: stop.signal };
  const retries = Array.from({ length: 20 }, () => retrying(context, () => Promise.reject(lost)).catch((e) => e.code));
  await setImmediate();
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1);
  stop.abort();
  expect(new Set(await Promise.all(retries))).toEqual(new Set(['aborted']));
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(0);
});
