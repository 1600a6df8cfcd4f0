import { apply, decodeTxn, replayObserver, SnapshotLoader, type Tree } from '@reeve/tree';
import { type Octets, Reader } from '@reeve/wire';
import type { Entry, Membership, Zab } from '@reeve/zab';
import { MEMBERSHIP_PATH, type ParseServerSpec, readMembership } from './membership-text.ts';

/** Limits on the log tail that is held back unapplied, because it may be uncommitted. */
const HELD_ENTRIES_MAX = 10_000;
const HELD_BYTES_MAX = 16 * 1024 * 1024;

export interface RecoveryOptions {
  readonly holds: 'back' | 'nothing';
  readonly readPlace: ParseServerSpec;
}

/**
 * Restores the tree from a snapshot and the log. An ensemble member holds back the last entries until they are known to
 * be committed, so that a leader can still truncate them. Earlier entries can only be replaced by a snapshot.
 */
export class Recovery {
  readonly #tree: Tree;
  readonly #holds: 'back' | 'nothing';
  readonly #reader = new Reader();
  readonly #held: Entry[] = [];
  #heldBytes = 0;
  #loader: SnapshotLoader | undefined;

  readonly #readPlace: ParseServerSpec;

  constructor(tree: Tree, { holds, readPlace }: RecoveryOptions) {
    this.#tree = tree;
    this.#holds = holds;
    this.#readPlace = readPlace;
  }

  /** Empties the tree and returns a loader for the snapshot's slices. */
  begin(): SnapshotLoader {
    this.#loader = new SnapshotLoader(this.#tree);
    return this.#loader;
  }

  /** Loads the next slice of the current snapshot. */
  slice(bytes: Buffer): void {
    this.#loader?.take(bytes);
  }

  finish(): void {
    this.#loader?.finish();
    this.#loader = undefined;
  }

  /**
   * Replays a log entry, unless the snapshot covers it.
   *
   * @throws WireError if the payload is not a transaction
   */
  replay(entry: Entry): void {
    if (entry.zxid <= this.#tree.lastZxid) return;
    if (this.#holds === 'nothing') return this.#apply(entry);
    this.#held.push({ zxid: entry.zxid, payload: Buffer.from(entry.payload) });
    this.#heldBytes += entry.payload.length;
    while (this.#held.length > HELD_ENTRIES_MAX || this.#heldBytes > HELD_BYTES_MAX) this.#release();
  }

  /** Passes the held-back entries to `zab`. Returns the newest membership, committed or not. */
  end(zab: Zab): Membership | undefined {
    let newest = this.#membership(this.#tree.get(MEMBERSHIP_PATH)?.data);
    zab.startAfter(this.#tree.lastZxid, newest);
    for (const entry of this.#held) {
      const membership = this.#membershipIn(entry);
      zab.logged(entry, membership);
      newest = membership ?? newest;
    }
    this.#held.length = 0;
    return newest;
  }

  /** Returns the new membership if the entry is a reconfiguration. */
  #membershipIn({ zxid, payload }: Entry): Membership | undefined {
    const { txn } = decodeTxn(this.#reader.reset(payload));
    const isDescription = txn.kind === 'set_data' && txn.path === MEMBERSHIP_PATH;
    const membership = isDescription ? this.#membership(txn.data?.octets()) : undefined;
    return membership?.version === zxid ? membership : undefined;
  }

  #membership(description: Octets | null | undefined): Membership | undefined {
    return description ? readMembership(description, this.#readPlace) : undefined;
  }

  #release(): void {
    const oldest = this.#held.shift();
    if (oldest === undefined) return;
    this.#heldBytes -= oldest.payload.length;
    this.#apply(oldest);
  }

  #apply({ zxid, payload }: Entry): void {
    const { session, xid, timeMs, txn } = decodeTxn(this.#reader.reset(payload));
    apply(this.#tree, { session, xid, timeMs, zxid }, txn, replayObserver);
  }
}
