import { invariant } from '@reeve/base';
import type { Reader, Writer } from '@reeve/wire';
import type { Entry, Origin } from './host.ts';
import type { MemberId, Membership } from './membership.ts';
import { beginProposal } from './message.ts';

/** Payloads share chunks of this size. A larger payload gets its own. */
const CHUNK_BYTES = 256 * 1024;
/** The initial capacity, a power of two. */
const FIRST_SLOTS = 1024;
const NO_BYTES = Buffer.alloc(0);

/** An entry without its payload. */
export interface EntryHead {
  readonly zxid: number;
  readonly origin: Origin | undefined;
  readonly membership: Membership | undefined;
}

/** Limits on the committed entries that are retained. */
export interface RecentLimits {
  readonly recentBytesMax: number;
  readonly recentEntriesMax: number;
}

/**
 * The in-memory tail of the log: every entry after `base`, in order. Briefly disconnected learners get their diff from
 * here.
 *
 * It uses few objects regardless of size: payloads are stored in chunks, and metadata in parallel ring buffers. Growing
 * and trimming ordinary arrays would produce megabytes of garbage per cycle and trigger full collections. A chunk
 * is never reused: an entry can be trimmed in the same turn in which the outbox passes its payload to the storage.
 */
export class RecentLog {
  /** The last zxid before the retained entries, or 0. */
  #base = 0;
  /** Indexes only grow. An entry's slot is its index modulo the capacity. */
  #head = 0;
  #end = 0;
  #bytes = 0;
  #zxids = new Float64Array(FIRST_SLOTS);
  #chunks = emptySlots(FIRST_SLOTS);
  #starts = new Uint32Array(FIRST_SLOTS);
  #lengths = new Uint32Array(FIRST_SLOTS);
  #members = new Int32Array(FIRST_SLOTS);
  #requests = new Float64Array(FIRST_SLOTS);
  /** A separate map, because reconfigurations are rare. */
  readonly #memberships = new Map<number, Membership>();
  readonly #limits: RecentLimits;
  #chunk: Buffer = NO_BYTES;
  #used = 0;

  constructor(limits: RecentLimits) {
    this.#limits = limits;
  }

  get base(): number {
    return this.#base;
  }

  /** The last zxid of the log. */
  get last(): number {
    return this.#end > this.#head ? this.zxidAt(this.#end - 1) : this.#base;
  }

  /** An exclusive upper bound on entry indexes. An index is stable while its entry is retained. */
  get end(): number {
    return this.#end;
  }

  append({ zxid, origin, membership }: EntryHead, payload: Reader): void {
    invariant(zxid > this.last, 'entries are appended in zxid order');
    if (this.#end - this.#head === this.#zxids.length) this.#grow();
    const slot = this.#slot(this.#end);
    this.#zxids[slot] = zxid;
    this.#storePayload(slot, payload);
    this.#members[slot] = origin?.member ?? 0;
    this.#requests[slot] = origin?.request ?? 0;
    this.#end += 1;
    if (membership !== undefined) this.#memberships.set(zxid, membership);
  }

  /** Advances the log to `zxid` without retaining that entry or any earlier one. */
  pass(zxid: number): void {
    if (this.#end > this.#head) this.reset(zxid);
    else this.#base = zxid;
  }

  /** Drops all entries and restarts the log after `zxid`. */
  reset(zxid: number): void {
    this.#cut(this.#head);
    this.#bytes = 0;
    this.#base = zxid;
    this.#memberships.clear();
  }

  /** Drops the entries after `zxid`. */
  truncateAfter(zxid: number): void {
    if (zxid < this.#base) return this.reset(zxid);
    const cut = this.indexAfter(zxid);
    for (let index = cut; index < this.#end; index += 1) this.#bytes -= this.#lengthAt(index);
    for (const changed of this.#memberships.keys()) if (changed > zxid) this.#memberships.delete(changed);
    this.#cut(cut);
  }

  /** Drops the oldest entries while over the limits, but none after `zxid`. */
  trim(zxid: number): void {
    const { recentBytesMax, recentEntriesMax } = this.#limits;
    while (this.#head < this.#end && this.zxidAt(this.#head) <= zxid) {
      if (this.#bytes <= recentBytesMax && this.#end - this.#head <= recentEntriesMax) break;
      this.#bytes -= this.#lengthAt(this.#head);
      this.#base = this.zxidAt(this.#head);
      this.#chunks[this.#slot(this.#head)] = NO_BYTES;
      this.#memberships.delete(this.#base);
      this.#head += 1;
    }
  }

  /** Returns the index of the first entry after `zxid`. */
  indexAfter(zxid: number): number {
    let low = this.#head;
    let high = this.#end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.zxidAt(middle) <= zxid) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the last logged zxid at or below `zxid`, or undefined if that is no longer retained. */
  lastUpTo(zxid: number): number | undefined {
    const index = this.indexAfter(zxid) - 1;
    if (index >= this.#head) return this.zxidAt(index);
    return zxid >= this.#base ? this.#base : undefined;
  }

  zxidAt(index: number): number {
    return this.#zxids[this.#slot(index)] as number;
  }

  entryAt(index: number): Entry {
    const start = this.#startAt(index);
    const payload = this.#chunkAt(index).subarray(start, start + this.#lengthAt(index));
    return { zxid: this.zxidAt(index), payload };
  }

  /** Points a reader at a payload. */
  read(index: number, reader: Reader): Reader {
    const start = this.#startAt(index);
    return reader.reset(this.#chunkAt(index), start, start + this.#lengthAt(index));
  }

  writeProposal(index: number, writer: Writer): void {
    const zxid = this.zxidAt(index);
    const head = { kind: 'propose', zxid, origin: this.originAt(index), membership: this.membershipOf(zxid) } as const;
    const frame = beginProposal(writer, head);
    const start = this.#startAt(index);
    writer.copy(this.#chunkAt(index), start, start + this.#lengthAt(index));
    writer.endFrame(frame);
  }

  /** Returns the request number of an entry if `member` forwarded it. */
  requestOf(member: MemberId, index: number): number | undefined {
    const slot = this.#slot(index);
    return this.#members[slot] === member ? this.#requests[slot] : undefined;
  }

  originAt(index: number): Origin | undefined {
    const slot = this.#slot(index);
    const member = this.#members[slot] as number;
    return member === 0 ? undefined : { member, request: this.#requests[slot] as number };
  }

  /** Returns the new membership if the entry is a reconfiguration. */
  membershipOf(zxid: number): Membership | undefined {
    return this.#memberships.size === 0 ? undefined : this.#memberships.get(zxid);
  }

  /** Returns the zxid of the first reconfiguration after `zxid`. */
  changeAfter(zxid: number): number | undefined {
    for (const changed of this.#memberships.keys()) if (changed > zxid) return changed;
    return undefined;
  }

  /** Returns the memberships of the reconfigurations after `zxid`. */
  membershipsAfter(zxid: number): Membership[] {
    return [...this.#memberships].filter(([changed]) => changed > zxid).map(([, membership]) => membership);
  }

  #slot(index: number): number {
    return index & (this.#zxids.length - 1);
  }

  #chunkAt(index: number): Buffer {
    return this.#chunks[this.#slot(index)] as Buffer;
  }

  #startAt(index: number): number {
    return this.#starts[this.#slot(index)] as number;
  }

  #lengthAt(index: number): number {
    return this.#lengths[this.#slot(index)] as number;
  }

  #storePayload(slot: number, payload: Reader): void {
    const length = payload.remaining;
    if (this.#used + length > this.#chunk.length) {
      this.#chunk = Buffer.allocUnsafe(Math.max(CHUNK_BYTES, length));
      this.#used = 0;
    }
    payload.copyTo(this.#chunk, this.#used);
    this.#chunks[slot] = this.#chunk;
    this.#starts[slot] = this.#used;
    this.#lengths[slot] = length;
    this.#used += length;
    this.#bytes += length;
  }

  /** Drops the payloads from an index on. */
  #cut(end: number): void {
    for (let index = end; index < this.#end; index += 1) this.#chunks[this.#slot(index)] = NO_BYTES;
    this.#end = end;
  }

  #grow(): void {
    const slots = this.#zxids.length * 2;
    this.#zxids = this.#spread(this.#zxids, new Float64Array(slots));
    this.#starts = this.#spread(this.#starts, new Uint32Array(slots));
    this.#lengths = this.#spread(this.#lengths, new Uint32Array(slots));
    this.#members = this.#spread(this.#members, new Int32Array(slots));
    this.#requests = this.#spread(this.#requests, new Float64Array(slots));
    this.#chunks = this.#spread(this.#chunks, emptySlots(slots));
  }

  /** Copies a ring into a larger one, moving each entry to its new slot. */
  #spread<C extends { length: number; [slot: number]: unknown }>(from: C, to: C): C {
    for (let index = this.#head; index < this.#end; index += 1) {
      to[index & (to.length - 1)] = from[index & (from.length - 1)];
    }
    return to;
  }
}

function emptySlots(slots: number): Buffer[] {
  return new Array<Buffer>(slots).fill(NO_BYTES);
}
