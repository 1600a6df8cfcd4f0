import { hostname } from 'node:os';
import { type Clock, type Logger, type Random, silent } from '@reeve/base';
import { type AuthInfo, type ClientTls, monotonicClock, type SessionKey } from '@reeve/client';
import { LOAD_AHEAD_MS } from '@reeve/scheduler';
import { RETAIN_GRACE_MS } from '@reeve/tasks';
import type { MasterCount } from './election/master-count.ts';
import { MasterError } from './master-error.ts';

/** The options of a master. Only `connect` is required. */
export interface MasterOptions {
  /** The coordinators, as `host:port,host:port` with an optional chroot. */
  readonly connect: string;
  /** The root znode. Default: `/reeve`. */
  readonly root?: string;
  /** The credentials for its sessions. */
  readonly auth?: readonly AuthInfo[];
  /** TLS settings. Default: plain TCP. */
  readonly tls?: ClientTls;
  /** The master's name in logs and znodes. Default: host name and process id. */
  readonly name?: string;
  /** How long a master may be unreachable before another takes over. Default: 6,000. */
  readonly sessionTimeoutMs?: number;
  /** Election priority: the master with the lowest rank leads once it is up to date. Default: 100. */
  readonly rank?: number;
  /** How long a preferred master must be on standby before the primary hands over. Default: 30,000. */
  readonly handOverAfterMs?: number;
  /** How long finished tasks are retained. Default: seven days. */
  readonly retainFinishedMs?: number;
  /** Above this number of finished tasks, the oldest are deleted early. Default: 100,000, or less by the capacity. */
  readonly retainFinishedMax?: number;
  /** Above this total size of specs and results, the oldest are deleted early. Default: 512 MiB, or less by the capacity. */
  readonly retainFinishedBytes?: number;
  /** How long failed tasks are retained. The count and size limits apply to them separately. Default: 30 days. */
  readonly retainFailedMs?: number;
  /** The minimum retention of a task with the option `retain`. Default: 30,000. */
  readonly retainGraceMs?: number;
  /** Milliseconds of work to queue at a worker beyond its slots, when its tasks are short. Default: 100. */
  readonly prefetchMs?: number;
  /** Maximum number of tasks queued at a worker beyond its slots. Default: 1,000. */
  readonly prefetchMax?: number;
  /** Number of waiting tasks that a new primary reads at full speed, and the rest in the background. Default: 100,000. */
  readonly lookahead?: number;
  /** How long before its due time a task in the delay index is read. Default: 30,000. */
  readonly loadAheadMs?: number;
  /** The number of new rows of the delay index from which the primary stores a page. Default: 500. */
  readonly indexPageRowsMin?: number;
  readonly logger?: Logger;
  /** Receives metric events from each namespace in which it is primary. */
  readonly onCount?: (count: MasterCount) => void;
  /** Called with each new session. A supervisor can use the key to close the session if the master dies. */
  readonly onSession?: (session: SessionKey) => void;
  /** A monotonic clock in milliseconds since the epoch. */
  readonly clock?: Clock;
  readonly random?: Random;
}

/** Validated options with defaults applied. */
export type MasterSettings = Required<Omit<MasterOptions, Undecided>> & Pick<MasterOptions, Undecided>;

/** The default retention limits depend on the server; see `chooseRetentionLimits`. */
type Undecided = 'tls' | 'retainFinishedMax' | 'retainFinishedBytes';

const DAY_MS = 24 * 60 * 60 * 1000;

/** Applies the defaults and validates every option. @throws MasterError `invalid_option` */
export function completeOptions(options: MasterOptions): MasterSettings {
  const settings = {
    root: '/reeve',
    auth: [],
    name: `${hostname()}-${process.pid}`,
    sessionTimeoutMs: 6_000,
    rank: 100,
    handOverAfterMs: 30_000,
    retainFinishedMs: 7 * DAY_MS,
    retainFailedMs: 30 * DAY_MS,
    retainGraceMs: RETAIN_GRACE_MS,
    prefetchMs: 100,
    prefetchMax: 1_000,
    lookahead: 100_000,
    loadAheadMs: LOAD_AHEAD_MS,
    indexPageRowsMin: 500,
    logger: silent,
    onCount: () => {},
    onSession: () => {},
    clock: monotonicClock,
    random: Math.random,
    ...options,
  };
  for (const option of COUNTS) {
    const value = settings[option];
    if (!(option in settings)) continue;
    if (!Number.isSafeInteger(value) || Number(value) <= 0)
      throw new MasterError({ code: 'invalid_option', option, value: value as number });
  }
  return settings;
}

const COUNTS = [
  'sessionTimeoutMs',
  'rank',
  'handOverAfterMs',
  'retainFinishedMs',
  'retainFinishedMax',
  'retainFinishedBytes',
  'retainFailedMs',
  'retainGraceMs',
  'prefetchMs',
  'prefetchMax',
  'lookahead',
  'loadAheadMs',
  'indexPageRowsMin',
] as const;
