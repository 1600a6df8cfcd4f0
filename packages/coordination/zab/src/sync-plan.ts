import type { RecentLog } from './recent-log.ts';

/** How to synchronize a learner with its leader: ZooKeeper's DIFF, TRUNC or SNAP. */
export type SyncPlan =
  /** Its log is a prefix of the leader's: send the rest. */
  | { readonly kind: 'diff'; readonly after: number }
  /** Its log has uncommitted entries that the leader lacks: truncate them and send the rest. */
  | { readonly kind: 'truncate'; readonly after: number }
  /** Neither is possible: send a snapshot. */
  | { readonly kind: 'snapshot'; readonly why: 'too_far_behind' | 'applied_another_history' };

/** The state of a learner's log, as the learner reports it. */
export interface LearnerLog {
  /** Its last logged zxid. */
  readonly lastZxid: number;
  /** Applied entries cannot be truncated. */
  readonly appliedZxid: number;
}

/** Chooses the plan that sends the least. Two logs that share an entry also share all earlier entries. */
export function planSync({ lastZxid, appliedZxid }: LearnerLog, recent: RecentLog): SyncPlan {
  const common = recent.lastUpTo(lastZxid);
  if (common === undefined) return { kind: 'snapshot', why: 'too_far_behind' };
  if (common === lastZxid) return { kind: 'diff', after: common };
  if (appliedZxid <= common) return { kind: 'truncate', after: common };
  return { kind: 'snapshot', why: 'applied_another_history' };
}
