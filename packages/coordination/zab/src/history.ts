import { Reader } from '@reeve/wire';
import type { Entry, ZabHost } from './host.ts';
import type { MemberId, Membership } from './membership.ts';
import type { ZabOutbox } from './outbox.ts';
import { type EntryHead, type RecentLimits, RecentLog } from './recent-log.ts';

/** Called when a membership takes effect. */
type Changed = (membership: Membership) => void;

/**
 * The start of an epoch in the log. Later entries are held back until everything up to `after`, and the epoch, is on
 * disk.
 */
interface Gate {
  readonly epoch: number;
  readonly after: number;
}

/**
 * A member's log: the recent entries in memory, and how far it is written, persisted, committed and applied.
 *
 * Invariants: applied <= committed, and persisted <= written <= last. Entries beyond `written` wait in memory,
 * behind a gate or until the storage is truncated or replaced.
 *
 * A committed entry is applied as soon as it is written. A quorum already has it on disk, and waiting for the local
 * disk too would make every write as slow as the slowest member. So failed storage may end before the applied zxid;
 * the leader resends the difference.
 */
export class History {
  readonly recent: RecentLog;
  readonly #reader = new Reader();
  readonly #outbox: ZabOutbox;
  readonly #gates: Gate[] = [];
  #disk: 'open' | 'truncating' | 'replacing' = 'open';
  #pendingTruncations = 0;
  #truncatedAfter = 0;
  #written = 0;
  #persisted = 0;
  #committed = 0;
  #applied = 0;
  /** Since when the disk has made no progress on pending writes. */
  #silentSinceMs: number | undefined;

  constructor(outbox: ZabOutbox, limits: RecentLimits) {
    this.#outbox = outbox;
    this.recent = new RecentLog(limits);
  }

  get last(): number {
    return this.recent.last;
  }

  get persisted(): number {
    return this.#persisted;
  }

  get committed(): number {
    return this.#committed;
  }

  get applied(): number {
    return this.#applied;
  }

  /** The highest zxid that may be applied. */
  get applicable(): number {
    return Math.min(this.#committed, this.#written);
  }

  get disk(): 'open' | 'truncating' | 'replacing' {
    return this.#disk;
  }

  get silentSinceMs(): number | undefined {
    return this.#silentSinceMs;
  }

  /** Starts the log after `zxid`, which is applied and cannot be truncated. */
  startAfter(zxid: number): void {
    this.recent.reset(zxid);
    this.#written = zxid;
    this.#persisted = zxid;
    this.#committed = zxid;
    this.#applied = zxid;
  }

  /** Adds an entry that is already in the storage. */
  logged(entry: Entry, membership: Membership | undefined): void {
    const { zxid, payload } = entry;
    this.recent.append({ zxid, origin: undefined, membership }, this.#reader.reset(payload));
    this.#written = entry.zxid;
    this.#persisted = entry.zxid;
  }

  /** Appends an entry, and sends it to the storage as soon as allowed. */
  append(head: EntryHead, payload: Reader): void {
    const held = this.#disk !== 'open' || this.#gates.length > 0;
    this.recent.append(head, payload);
    if (!held) this.#write(this.recent.entryAt(this.recent.end - 1));
  }

  /** Sends an entry to the storage without keeping it in memory. */
  pass(entry: Entry): void {
    this.recent.pass(entry.zxid);
    this.#outbox.entries.push(entry);
    this.#written = entry.zxid;
  }

  /** Marks the start of an epoch at the current end of the log. */
  beginEpoch(epoch: number): void {
    this.#gates.push({ epoch, after: this.last });
  }

  /** Sends held entries to the storage where now allowed. Calls `begun` for each epoch whose gate opens. */
  release(begun: (epoch: number) => void): void {
    while (this.#disk === 'open') {
      const gate = this.#gates[0];
      this.#writeUpTo(gate?.after ?? this.last);
      if (gate === undefined || this.#persisted < gate.after) return;
      this.#gates.shift();
      begun(gate.epoch);
    }
  }

  /** Records that everything up to `zxid` is on disk. */
  persist(zxid: number): void {
    if (this.#disk !== 'open') return;
    this.#persisted = Math.max(this.#persisted, Math.min(zxid, this.#written));
  }

  /** Records that everything up to `zxid` is committed. */
  commit(zxid: number): void {
    this.#committed = Math.max(this.#committed, zxid);
  }

  /** Delivers committed entries up to `zxid` to the host. Calls `changed` for each membership among them. */
  deliver(to: { readonly id: MemberId; readonly host: ZabHost }, zxid: number, changed: Changed): void {
    const { recent } = this;
    for (let index = recent.indexAfter(this.#applied); index < recent.end; index += 1) {
      if (recent.zxidAt(index) > zxid) break;
      const committed = recent.zxidAt(index);
      this.#applied = committed;
      to.host.committed(committed, recent.read(index, this.#reader), recent.requestOf(to.id, index));
      const membership = recent.membershipOf(committed);
      if (membership !== undefined) changed(membership);
    }
    recent.trim(this.#applied);
  }

  /** Records that the host has applied everything up to `zxid`. Returns the memberships that take effect. */
  applyUpTo(zxid: number): Membership[] {
    const changes = this.recent.membershipsAfter(this.#applied).filter(({ version }) => version <= zxid);
    this.#applied = zxid;
    this.recent.trim(zxid);
    return changes;
  }

  /** Truncates the log after `zxid`, in memory and on disk. */
  truncate(zxid: number): void {
    this.recent.truncateAfter(zxid);
    // A truncation that has not started yet is replaced.
    if (this.#outbox.truncate === undefined) this.#pendingTruncations += 1;
    this.#outbox.truncate = zxid;
    this.#disk = 'truncating';
    this.#truncatedAfter = zxid;
    this.#written = zxid;
    this.#persisted = Math.min(this.#persisted, zxid);
    this.#silentSinceMs = undefined;
  }

  truncated(): void {
    this.#pendingTruncations -= 1;
    if (this.#pendingTruncations > 0 || this.#disk !== 'truncating') return;
    this.#disk = 'open';
    this.#persisted = this.#truncatedAfter;
  }

  /**
   * Starts replacing the storage with a snapshot. Until it is done, nothing is written and acknowledgements are
   * ignored.
   */
  beginReplacing(): void {
    this.#disk = 'replacing';
    this.#gates.length = 0;
  }

  /** Restarts the log after `zxid`, once the host has loaded a snapshot. */
  restored(zxid: number): void {
    this.recent.reset(zxid);
    this.#applied = zxid;
    this.#committed = zxid;
  }

  /** Records that the disk holds exactly the applied state. */
  replaced(): void {
    this.#disk = 'open';
    this.#written = this.#applied;
    this.#persisted = this.#applied;
    this.#silentSinceMs = undefined;
  }

  /** Drops the entries that were not sent to the storage, because their leader no longer leads. */
  forgetHeld(): void {
    this.#gates.length = 0;
    this.recent.truncateAfter(this.#written);
    this.#committed = Math.max(this.#applied, Math.min(this.#committed, this.last));
  }

  /** Drops the entries that failed storage has lost. */
  forgetUnpersisted(): void {
    this.#written = this.#persisted;
    this.#silentSinceMs = undefined;
    this.#outbox.entries.length = 0;
    this.forgetHeld();
  }

  /** Tracks disk stalls. Call it after each step. */
  watch(nowMs: number, event: 'persisted' | 'other'): void {
    if (this.#persisted >= this.#written || this.#disk !== 'open') this.#silentSinceMs = undefined;
    else if (event === 'persisted' || this.#silentSinceMs === undefined) this.#silentSinceMs = nowMs;
  }

  #writeUpTo(zxid: number): void {
    const { recent } = this;
    for (let index = recent.indexAfter(this.#written); index < recent.end; index += 1) {
      if (recent.zxidAt(index) > zxid) return;
      this.#write(recent.entryAt(index));
    }
  }

  #write(entry: Entry): void {
    this.#outbox.entries.push(entry);
    this.#written = entry.zxid;
  }
}
