import {
  LeaderElection,
  type Lease,
  MultiLock,
  Mutex,
  ReadWriteLock,
  raceWithAbort,
  recipeError,
  Semaphore,
  toAbortSignal,
} from '@reeve/recipes';
import { type Acquire, ExclusionWorkload, type Held, together, type WaitOptions } from './exclusion-workload.ts';
import { pick } from './inject-faults.ts';
import type { RunContext, Workload } from './workload.ts';

const LEASES = 2;

/** Checks for locks, semaphores and elections. */
export function exclusionWorkloads(): readonly Workload[] {
  return [
    new ExclusionWorkload({
      invariant: 'an election has one leader at a time, and fencing rejects former leaders',
      root: '/election',
      ask: lead,
      allowed: together.one,
      store: 'fenced',
    }),
    new ExclusionWorkload({
      invariant: 'a mutex has one holder at a time, and fencing rejects former holders',
      root: '/mutex',
      ask: async ({ client }, path, waitOptions) => heldBy(await new Mutex(client, { path }).acquire(waitOptions)),
      allowed: together.one,
      store: 'fenced',
    }),
    new ExclusionWorkload({
      invariant: 'a read-write lock excludes writers during reads, and has one writer at a time',
      root: '/read-write',
      ask: readOrWrite,
      allowed: together.readersOrOneWriter,
      store: 'fenced',
    }),
    new ExclusionWorkload({
      invariant: 'a semaphore has as many holders as it has leases, and never more',
      root: '/semaphore',
      ask: async ({ client }, path, waitOptions) => {
        return heldBy(await new Semaphore(client, { path, leases: LEASES }).acquire(waitOptions));
      },
      allowed: together.atMost(LEASES),
      holdersMax: LEASES,
      store: 'none',
      retainedPaths: ['/locks', '/leases'],
    }),
    new ExclusionWorkload({
      invariant: 'a multi-lock acquires all locks or none, without deadlock',
      root: '/multi',
      ask: multiLock,
      allowed: together.oneOfEach,
      store: 'none',
      retainedPaths: ['/a', '/b', '/c'],
    }),
  ];
}

async function lead({ client, name }: RunContext, path: string, { signal, timeoutMs }: WaitOptions): Promise<Held> {
  const election = new LeaderElection(client, { path, data: Buffer.from(name) });
  const elected = new Promise<number>((resolve, reject) => {
    election.events.subscribe((event) => {
      if (event.kind === 'elected') resolve(event.candidate.czxid);
      else reject(recipeError('lost', path));
    });
  });
  try {
    const wanted = toAbortSignal({ signal, timeoutMs });
    await election.start({ signal: wanted });
    const fence = await raceWithAbort(wanted, path, elected);
    return { fence, share: 'exclusive', holds: () => election.state === 'leading', end: () => election.stop() };
  } catch (error) {
    elected.catch(() => undefined);
    await election.stop();
    throw error;
  }
}

function heldBy(lease: Lease, share: Held['share'] = 'exclusive'): Held {
  return { fence: lease.fence, share, holds: () => lease.state === 'held', end: () => lease.release() };
}

const readOrWrite: Acquire = async ({ client, random }, path, waitOptions) => {
  const { read, write } = new ReadWriteLock(client, { path });
  if (random() < 0.6) return heldBy(await read.acquire(waitOptions), 'shared');
  if (random() < 0.7) return heldBy(await write.acquire(waitOptions));
  // Downgrades from a write lock to a read lock without releasing in between.
  const owner = {};
  const writing = await write.acquire({ ...waitOptions, owner });
  try {
    return heldBy(await read.acquire({ ...waitOptions, owner }), 'shared');
  } finally {
    await writing.release();
  }
};

const multiLock: Acquire = async ({ client, random }, path, waitOptions) => {
  const left = pick(['a', 'b', 'c'], random);
  const about = ['a', 'b', 'c'].filter((name) => name !== left);
  const lock = new MultiLock(client, { paths: about.map((name) => `${path}/${name}`) });
  return { ...heldBy(await lock.acquire(waitOptions)), about };
};
