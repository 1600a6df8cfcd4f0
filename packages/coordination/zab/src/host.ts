import type { Reader, Writer } from '@reeve/wire';
import type { MemberId, Membership } from './membership.ts';

/** The member that forwarded an entry, and that member's request number. */
export interface Origin {
  readonly member: MemberId;
  readonly request: number;
}

/** A log entry. Zab treats the payload as opaque. */
export interface Entry {
  readonly zxid: number;
  readonly payload: Buffer;
}

/** A fuzzy snapshot, read in slices while entries commit. */
export interface SnapshotSource {
  /**
   * It contains everything up to and including this zxid. It may contain later entries, which are applied over it
   * again.
   */
  readonly zxid: number;
  readonly slices: Iterable<Buffer>;
  /** Returns the highest zxid whose changes the slices may contain. Call it after the last slice. */
  lastZxidSeen(): number;
}

/**
 * The replicated state machine, that is, the replica. Zab calls it only from within `step`. While the member leads or
 * follows, the calls are in zxid order.
 */
export interface ZabHost {
  /**
   * This leader's own proposals up to and including `zxid` are committed: a quorum has them on disk, though this member
   * may not yet. Covers only what was proposed since `leads`.
   */
  agreed(zxid: number): void;
  /**
   * An entry is committed: a quorum has it on disk, though this member may not yet. Called on learners, and on a new
   * leader for the uncommitted entries in its log. The payload is valid only during the call. `request` is set if this
   * member forwarded the request.
   */
  committed(zxid: number, payload: Reader, request: number | undefined): void;
  /** This member has established `epoch` with a quorum and may propose. */
  leads(epoch: number): void;
  /** This member has synchronized with `leader` as a follower or observer, and may serve clients. */
  follows(leader: MemberId): void;
  /** This member no longer leads or follows. The outcome of outstanding requests is unknown. */
  looks(): void;
  /**
   * Delivers a message that the peer wrote with `carry`. The reader is valid only during the call.
   *
   * @throws WireError if the message is malformed, which closes the link
   */
  carried(from: MemberId, reader: Reader): void;
  /** A quorum still followed this leader after `confirm` was called with this token. */
  confirmed(token: number): void;
  /** Identifies the cluster. It must be derived from the shared state, so that learners take it from their leader. */
  clusterId(): string;
  /** Writes ensemble-wide state that is not in the log. The leader sends it to each learner during synchronization. */
  writeShared(writer: Writer): void;
  /** Reads the leader's shared state. It must be on disk before this step's messages are sent. */
  readShared(reader: Reader): void;
  /** Starts a snapshot of the committed state, for a learner or for the local disk. */
  snapshot(): SnapshotSource;
  /** Discards all state. Snapshot slices follow, then `restored`. */
  restore(): void;
  restoreSlice(slice: Buffer): void;
  restored(): void;
  /** A new membership has taken effect. */
  reconfigured(membership: Membership): void;
}
