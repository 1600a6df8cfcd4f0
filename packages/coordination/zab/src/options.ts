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
  /** Time limit for a leader to gather a quorum and for a learner to synchronize (initLimit times tickTime). */
  readonly initTimeoutMs: number;
  /** Time limit on silence between the leader and a learner (syncLimit times tickTime). */
  readonly syncTimeoutMs: number;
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
  /** Queued bytes for one learner above which it is disconnected. */
  readonly learnerBacklogBytesMax: number;
  /** The zxid counter at which a leader starts rolling over to a new epoch, early enough to finish before 2^32. */
  readonly counterRollAt: number;
}

/** Default options. The timeouts match ZooKeeper's sample configuration. */
export const ZAB_DEFAULTS = {
  initTimeoutMs: 20_000,
  syncTimeoutMs: 10_000,
  pingIntervalMs: 1_000,
  electionSettleMs: 30,
  resendMs: 100,
  resendMsMax: 2_000,
  recentBytesMax: 8 * 1024 * 1024,
  recentEntriesMax: 50_000,
  learnerBacklogBytesMax: 256 * 1024 * 1024,
  counterRollAt: 2 ** 32 - 2 ** 20,
} as const satisfies Partial<ZabOptions>;
