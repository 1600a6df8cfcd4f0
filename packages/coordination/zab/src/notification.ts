import type { MemberId, Membership } from './membership.ts';

/** A vote for the member with the newest history. Votes are ordered by epoch, then zxid, then id. */
export interface Vote {
  readonly leader: MemberId;
  /** That member's current epoch: the last one in which it synchronized with a leader. */
  readonly epoch: number;
  /** The last zxid in its log. */
  readonly zxid: number;
}

export interface Notification {
  readonly from: MemberId;
  readonly vote: Vote;
  /** The sender's election round. Votes are compared only within a round. */
  readonly round: number;
  readonly state: 'looking' | 'following' | 'leading' | 'observing';
  /** The sender's membership, so that members that missed a reconfiguration learn of it. */
  readonly membership: Membership;
  /** The cluster whose data the sender has or votes for. Absent without data. */
  readonly cluster?: string | undefined;
  /** Whether the sender may have forgotten its promises. */
  readonly recovering?: boolean | undefined;
  /** The last zxid in the sender's log. */
  readonly lastZxid?: number | undefined;
}
