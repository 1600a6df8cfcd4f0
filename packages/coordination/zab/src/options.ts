import type { Lineage } from './lineage.ts';
import type { MemberId, Membership } from './membership.ts';
import type { Epochs } from './outbox.ts';

/** The options of `Zab`. Times are in milliseconds. */
export interface ZabOptions {
  /** This member's id. */
  readonly id: MemberId;
  /** The last known membership. A single participant leads without an election. */
  readonly membership: Membership;
  /** The persisted epochs. Undefined on the first start. */
  readonly epochs: Epochs | undefined;
  /** Without `epochs`: the epoch that restored data is to continue after, if that is later than its own. */
  readonly epochFloor?: number | undefined;
  /** The stored lineage, if any. */
  readonly lineage?: Lineage | undefined;
  /** A random 32-bit integer, drawn at each start. It tags the epochs that this member establishes. */
  readonly tag: number;
  /** Time limit for a leader to gather a quorum and for a learner to synchronize (initLimit times tickTime). */
  readonly initTimeoutMs: number;
  /** Time limit on a stalled disk, and on a silent learner that the quorum does not need (syncLimit times tickTime). */
  readonly syncTimeoutMs: number;
  /** Time limit on silence from the leader, or from its quorum. A member's own stalls do not count. */
  readonly leaderTimeoutMs: number;
  /** How long a majority of recovering members waits for a member with data, before it founds the ensemble. */
  readonly foundingWaitMs: number;
  /** Interval between the leader's pings. */
  readonly pingIntervalMs: number;
  /** How long to wait for a better vote once a quorum agrees, unless everyone has voted. */
  readonly electionSettleMs: number;
  /** The initial and maximum interval for resending votes while there is no leader. */
  readonly resendMs: number;
  readonly resendMsMax: number;
  /** Limits on the committed log kept in memory, from which briefly disconnected learners catch up. */
  readonly recentBytesMax: number;
  readonly recentEntriesMax: number;
  /** Queued bytes for one learner, besides the largest write, above which it is disconnected. */
  readonly learnerBacklogBytesMax: number;
  /** The zxid counter at which a leader starts rolling over to a new epoch, early enough to finish before 2^32. */
  readonly counterRollAt: number;
}

/** Default options. The init and sync timeouts match ZooKeeper's sample configuration. */
export const ZAB_DEFAULTS = {
  tag: 0,
  initTimeoutMs: 20_000,
  syncTimeoutMs: 10_000,
  leaderTimeoutMs: 2_000,
  foundingWaitMs: 2_000,
  pingIntervalMs: 200,
  electionSettleMs: 30,
  resendMs: 100,
  resendMsMax: 2_000,
  recentBytesMax: 8 * 1024 * 1024,
  recentEntriesMax: 50_000,
  learnerBacklogBytesMax: 256 * 1024 * 1024,
  counterRollAt: 2 ** 32 - 2 ** 20,
} as const satisfies Partial<ZabOptions>;
