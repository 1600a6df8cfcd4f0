import type { JsonRequest } from '../../json-lines/json-line-process.ts';
import type { Library } from './member.ts';
import type { Visit } from './reeve/room.ts';

/** One library's recipe and lock mode. */
export interface Seat {
  readonly library: Library;
  readonly kind: string;
  readonly options?: JsonRequest;
  /** Default: `exclusive`. */
  readonly as?: Visit['as'];
}

/**
 * Recipes from several libraries that share one lock queue. Each must wait for the previous one, and the first for the
 * last.
 */
export interface Line {
  readonly title: string;
  readonly seats: readonly [Seat, Seat, ...Seat[]];
  /** The subpath of their znodes. */
  readonly below?: string;
  /** The maximum number of shared holders. Default: unlimited. */
  readonly shares?: number;
}

/**
 * Every lock queue that several libraries can share. kazoo's ReadLock is left out: it waits for the last writer in the
 * queue, even a later one that is waiting for it (kazoo 2.8, `Lock._get_predecessor`).
 */
export const LINES: readonly Line[] = [
  {
    title: "Curator's LeaderLatch and LeaderElection",
    seats: [
      { library: 'curator', kind: 'election' },
      { library: 'reeve', kind: 'election', options: { name: 'latch-' } },
    ],
  },
  {
    title: "Curator's LeaderSelector and LeaderElection",
    seats: [
      { library: 'curator', kind: 'selector' },
      { library: 'reeve', kind: 'election', options: { name: 'lock-' } },
    ],
  },
  {
    title: "kazoo's Election, which is its Lock, and LeaderElection",
    seats: [
      { library: 'kazoo', kind: 'mutex' },
      { library: 'reeve', kind: 'election', options: { name: '__lock__' } },
    ],
  },
  {
    title: "Curator's InterProcessMutex and Mutex",
    seats: [
      { library: 'curator', kind: 'mutex' },
      { library: 'reeve', kind: 'mutex' },
    ],
  },
  {
    title: "kazoo's Lock, told of our names, and Mutex",
    seats: [
      { library: 'kazoo', kind: 'mutex', options: { patterns: ['-lock-'] } },
      { library: 'reeve', kind: 'mutex' },
    ],
  },
  {
    title: "kazoo's Lock as it is, and Mutex told of its names",
    seats: [
      { library: 'kazoo', kind: 'mutex' },
      { library: 'reeve', kind: 'mutex', options: { name: '__lock__' } },
    ],
  },
  {
    title: "Curator's InterProcessMutex, kazoo's Lock with Curator's names, and Mutex",
    seats: [
      { library: 'curator', kind: 'mutex' },
      { library: 'kazoo', kind: 'curators_mutex' },
      { library: 'reeve', kind: 'mutex' },
    ],
  },
  {
    title: "Curator's InterProcessReadWriteLock and ReadWriteLock",
    seats: [
      { library: 'curator', kind: 'writers' },
      { library: 'reeve', kind: 'readers', as: 'shared' },
      { library: 'reeve', kind: 'writers' },
      { library: 'curator', kind: 'readers', as: 'shared' },
    ],
  },
  {
    title: "kazoo's WriteLock, told of our names, and ReadWriteLock",
    seats: [
      { library: 'kazoo', kind: 'writers', options: { patterns: ['__READ__', '__WRIT__'] } },
      { library: 'reeve', kind: 'readers', as: 'shared' },
      { library: 'reeve', kind: 'writers' },
    ],
  },
  {
    title: "Curator's InterProcessSemaphoreV2 and Semaphore",
    seats: [
      { library: 'curator', kind: 'semaphore', as: 'shared' },
      { library: 'reeve', kind: 'semaphore', as: 'shared' },
    ],
    below: '/leases',
    shares: 1,
  },
];

/** A holder that is killed, and a waiter from another library. */
export interface Death {
  readonly title: string;
  readonly line: Line;
  readonly victim: Seat;
  readonly heir: Seat;
}

/** Every pair in which the waiter is blocked by the holder. */
export const deaths: readonly Death[] = LINES.flatMap((line) =>
  line.seats.flatMap((victim) =>
    line.seats
      .filter((heir) => heir.library !== victim.library && waitsFor(line, heir, victim))
      .map((heir) => ({ title: line.title, line, victim, heir })),
  ),
);

/** Two shared holders do not block each other unless there is only one share. */
function waitsFor({ shares }: Line, ...seats: readonly Seat[]): boolean {
  return shares === 1 || seats.some(({ as }) => as !== 'shared');
}
