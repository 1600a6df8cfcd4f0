import type { QuotaExcess } from '@reeve/tree';
import { type SessionId, Writer } from '@reeve/wire';
import type { Entry, Membership } from '@reeve/zab';
import type { AuditNote } from './auth/audit.ts';
import type { ComparisonResult } from './comparison/verdict.ts';
import type { ConnectionId } from './event.ts';
import { MemberOutbox } from './member-outbox.ts';

/** A session event for the log. */
export interface SessionNote {
  readonly kind: 'opened' | 'reopened' | 'closed' | 'expired' | 'denied' | 'over_watched';
  readonly session: SessionId;
  /** The connection involved, if any. */
  readonly connection: ConnectionId | undefined;
}

/** A write exceeded a quota. Rate-limited. */
export interface QuotaNote {
  readonly kind: 'beyond_quota';
  readonly excess: QuotaExcess;
}

/**
 * `diverged`: this member differs from the majority, which the server must remember. `disputed`: a leader has found that
 * the replicas differ without a majority. `reloads`: this member is part of that dispute, and loads its files again.
 */
export type Difference =
  | { readonly kind: 'diverged'; readonly zxid: number }
  | { readonly kind: 'disputed'; readonly result: ComparisonResult }
  | { readonly kind: 'reloads'; readonly hasDamagedMemory: boolean };

/**
 * What is known about a member's data. `copied`: it is a leader's snapshot. `disputed`: it has differed from another
 * member's without a majority for either. `trusted`: neither, or a comparison has since found it to be right.
 */
export type Standing = 'trusted' | 'copied' | 'disputed';

/** The total size of the writers that are kept for the next turn. Growing one again allocates twice its size. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024;

/**
 * The effects of one turn's steps. The server performs them once per event loop turn, in field order:
 *
 * 1. `secret`, `membership`, `standing` and `differences`, if any, are written to disk before anything else.
 * 2. `zab` is performed in its own order. All `entries` go to the storage with one fsync, then `persisted` is stepped.
 * 3. `replies` go to their sockets, one write each. A write is only acknowledged once a quorum has it on disk.
 * 4. `closing` connections are closed after their last bytes.
 */
export class Outbox {
  /** The new session password secret of the ensemble. */
  secret: Buffer | undefined;
  /** The new membership. It must take effect before messages go to other members. */
  membership: Membership | undefined;
  /** The new standing of this member's data, for `ReplicaOptions.standing` at the next start. */
  standing: Standing | undefined;
  /** The differences between the replicas that a comparison has found. */
  readonly differences: Difference[] = [];
  readonly zab = new MemberOutbox();
  /** The connections that have asked for another interval between their events, in milliseconds. Only a hint. */
  readonly paces = new Map<ConnectionId, number>();
  /** This turn's output buffer for each connection with bytes to send. */
  readonly replies = new Map<ConnectionId, Writer>();
  readonly closing: ConnectionId[] = [];
  /** Events to log. Nothing depends on them. */
  readonly notes: (SessionNote | QuotaNote)[] = [];
  /** Audit records. Empty unless `ReplicaOptions.audit` is on. */
  readonly audit: AuditNote[] = [];

  /** Connections with more replies than fit into one turn. Step `resumed` once this turn's bytes are sent. */
  readonly stalled: ConnectionId[] = [];
  /** Bytes of replies that could not be deferred to a later turn. */
  forcedBytes = 0;
  /** Bytes of notifications among the replies. */
  notificationBytes = 0;
  /** Bytes of the transactions that this member has proposed. */
  proposedBytes = 0;

  /** Empty writers, whose buffers have already grown to the usual size. */
  readonly #writers: Writer[] = [];
  #keptBytes = 0;

  /** The entries to append to the storage. */
  get entries(): Entry[] {
    return this.zab.entries;
  }

  /** Returns a connection's output buffer for this turn. */
  writer(connection: ConnectionId): Writer {
    const known = this.replies.get(connection);
    if (known !== undefined) return known;
    const kept = this.#writers.pop();
    this.#keptBytes -= kept?.capacity ?? 0;
    const writer = kept ?? new Writer();
    this.replies.set(connection, writer);
    return writer;
  }

  /** Resets the outbox after it was performed. */
  clear(): void {
    this.secret = undefined;
    this.membership = undefined;
    this.standing = undefined;
    this.differences.length = 0;
    this.zab.clear();
    for (const writer of this.replies.values()) this.#keep(writer);
    this.replies.clear();
    if (this.paces.size > 0) this.paces.clear();
    this.stalled.length = 0;
    this.forcedBytes = 0;
    this.notificationBytes = 0;
    this.proposedBytes = 0;
    this.closing.length = 0;
    this.notes.length = 0;
    this.audit.length = 0;
  }

  #keep(writer: Writer): void {
    writer.clear();
    if (this.#keptBytes + writer.capacity > KEPT_BYTES_MAX) return;
    this.#keptBytes += writer.capacity;
    this.#writers.push(writer);
  }
}
