import type { Octets, SessionId, Span, Writer } from '@reeve/wire';
import type { AccessList } from '../access/access-list.ts';
import { beginName, lifetimeAt, nameLengthAt, nameSize, nameStartAt } from './block-name.ts';
import { type ByteRange, copyBytes } from './dictionary.ts';
import { mixBytes } from './hashing.ts';
import { ListTable } from './list-table.ts';
import { NameIndex } from './name-index.ts';
import { blockBytes, OctetHeap } from './octet-heap.ts';
import { PACKED_BYTES, Packer } from './packer.ts';
import { type RecordId, Records } from './records.ts';

/** A znode's id, valid until it is deleted. */
export type ZnodeId = RecordId;

/** The root always exists. */
export const ROOT: ZnodeId = 1;

/** The word offsets in the base record, which every znode has. Offsets of doubles count pairs. */
export const BASE = {
  czxid: 0,
  ctime: 1,
  parent: 4,
  hash: 5,
  chain: 6,
  /** The next sibling; 0 for the last. */
  next: 7,
  /** The previous sibling. The first child points to the last, so both ends of the list are reachable. */
  previous: 8,
  address: 9,
  /** -1 means null. Below that, the data is packed: see `toPackedLengths`. */
  dataLength: 10,
  /** The ACL number or, if negative, the id of the extension record, which then holds the ACL number. */
  listOrExtension: 11,
  words: 12,
} as const;

/** The word offsets in the extension record, which is allocated on a znode's first change or child. */
export const EXTENSION = {
  mzxid: 0,
  mtime: 1,
  pzxid: 2,
  version: 6,
  aversion: 7,
  creates: 8,
  childCount: 9,
  firstChild: 10,
  list: 11,
  /** The footprint of all descendants. */
  descendantBytes: 6,
  /** No child has a later `mzxid` or `pzxid`, unless that is still its `czxid`. */
  childChangeZxid: 7,
  words: 16,
} as const;

/** A znode's records and index entry, averaged over znodes with and without an extension. */
export const ZNODE_OVERHEAD_BYTES = 96;
const LINE_FEED = 0x0a;
/** The data of a znode with a longer name is not packed. */
const PACKED_NAME_BYTES_MAX = 256;

/** Combines the length of packed data with the bytes that it takes, for the word `BASE.dataLength`. */
function toPackedLengths(length: number, storedLength: number): number {
  return -((length << 16) | storedLength);
}

/** The work of one `evacuate` call: a few milliseconds. */
const EVACUATION_STEP = { znodes: 200_000, bytes: 16 * 1024 * 1024 } as const;

/** A name as `octets[start, end)`, with its hash under the parent being searched. */
export interface NameRange {
  readonly octets: Octets;
  readonly start: number;
  readonly end: number;
  readonly hash: number;
}

/** The lifetimes, indexed by their stored code. */
export const LIFETIMES = ['persistent', 'ephemeral', 'container', 'ttl'] as const;

/**
 * What removes a znode besides a delete: nothing, the end of its session, the deletion of its last child, or a period
 * without changes (TTL).
 */
export type Lifetime = (typeof LIFETIMES)[number];

/** The initial contents of a znode's records. */
export interface ZnodeInit {
  readonly data: Span | null;
  readonly acl: AccessList;
  readonly lifetime: Lifetime;
  readonly czxid: number;
  readonly ctimeMs: number;
}

/**
 * Stores znode records, names and data off-heap, with about 60 bytes of overhead per znode. Names are UTF-8 octets, one
 * per character; convert text with `toOctets`.
 *
 * Small values may be stored packed. That differs between members, so only `memory` may depend on it.
 */
export class ZnodeStore {
  readonly base = new Records(BASE.words);
  readonly extensions = new Records(EXTENSION.words);
  readonly heap = new OctetHeap();
  readonly lists = new ListTable();
  /** The owning session of each ephemeral. */
  readonly owners = new Map<ZnodeId, SessionId>();
  /** The TTL of each TTL znode, in milliseconds. */
  readonly ttls = new Map<ZnodeId, number>();
  readonly #index: NameIndex;
  readonly #packer = new Packer();
  /** The name and data of one packed znode. The name ends, and the data starts, at `PACKED_NAME_BYTES_MAX`. */
  readonly #plain = Buffer.alloc(PACKED_NAME_BYTES_MAX + PACKED_BYTES.max);
  readonly #plainView = new DataView(this.#plain.buffer, this.#plain.byteOffset, this.#plain.length);
  /** How much larger the blocks would be without packing. */
  #savedBytes = 0;
  /** The last znode that `evacuate` has visited. */
  #evacuated: ZnodeId = 0;
  #checksum = 0;

  constructor() {
    const { base } = this;
    this.#index = new NameIndex({
      hash: (id) => base.int(id, BASE.hash),
      next: (id) => base.int(id, BASE.chain),
      setNext: (id, next) => base.setInt(id, BASE.chain, next),
    });
  }

  /** Number of znodes, excluding the root. */
  get size(): number {
    return this.#index.size;
  }

  /** The memory that the znodes take on this member, and what they would take without packing. */
  get memory(): { readonly bytes: number; readonly unpackedBytes: number } {
    const blocks = this.footprint(ROOT) - this.base.size * ZNODE_OVERHEAD_BYTES;
    const unpackedBytes = blocks + this.base.bytes + this.extensions.bytes + this.size * Int32Array.BYTES_PER_ELEMENT;
    return { bytes: unpackedBytes - this.#savedBytes + this.#packer.bytes, unpackedBytes };
  }

  /** The sum of a hash of each znode's name and data, as they were written. It does not follow damage to the memory. */
  get checksum(): number {
    return this.#checksum;
  }

  /** Whether every name and all data still are as they were written. It reads the whole store at once. */
  matchesChecksum(): boolean {
    let sum = 0;
    for (let id = ROOT; id < this.base.end; id += 1) if (this.isLive(id)) sum = (sum + this.#hashBlock(id)) | 0;
    return sum === this.#checksum;
  }

  /** Whether an id below `base.end` is in use. */
  isLive(id: ZnodeId): boolean {
    return this.base.int(id, BASE.address) !== 0;
  }

  parent(id: ZnodeId): ZnodeId {
    return this.base.int(id, BASE.parent);
  }

  nameLength(id: ZnodeId): number {
    const address = this.base.int(id, BASE.address);
    return nameLengthAt(this.heap.bytes(address), this.heap.offset(address));
  }

  /** Returns the data length in bytes, or -1 for null. */
  dataLength(id: ZnodeId): number {
    const word = this.base.int(id, BASE.dataLength);
    return word < -1 ? -word >>> 16 : word;
  }

  /** Returns the path length in bytes. */
  pathLength(id: ZnodeId): number {
    if (id === ROOT) return 1;
    let length = 0;
    for (let at = id; at !== ROOT; at = this.parent(at)) length += this.nameLength(at) + 1;
    return length;
  }

  /** Estimates the memory that a znode and its descendants take without packing. It is the same on every member. */
  footprint(id: ZnodeId): number {
    const own = this.extension(id);
    const below = own === 0 ? 0 : this.extensions.double(own, EXTENSION.descendantBytes);
    return ZNODE_OVERHEAD_BYTES + blockBytes(this.#plainLength(id)) + below;
  }

  /** Moves some of the blocks that are on pages under evacuation. */
  evacuate(): void {
    const { base, heap } = this;
    let bytes = 0;
    for (let visits = 0; visits < EVACUATION_STEP.znodes && bytes < EVACUATION_STEP.bytes; visits += 1) {
      if (!heap.isEvacuating) return;
      const id = this.#evacuated + 1 < base.end ? this.#evacuated + 1 : ROOT;
      this.#evacuated = id;
      if (!heap.mustMove(base.int(id, BASE.address))) continue;
      const length = this.#blockLength(id);
      this.#reallocate(id, { length, kept: length });
      bytes += length;
    }
  }

  lifetime(id: ZnodeId): Lifetime {
    const address = this.base.int(id, BASE.address);
    return LIFETIMES[lifetimeAt(this.heap.bytes(address), this.heap.offset(address))] as Lifetime;
  }

  accessList(id: ZnodeId): AccessList {
    return this.lists.get(this.#list(id));
  }

  setAccessList(id: ZnodeId, list: AccessList): void {
    const before = this.#list(id);
    const own = this.extension(id);
    const number = this.lists.take(list);
    if (own === 0) this.base.setInt(id, BASE.listOrExtension, number);
    else this.extensions.setInt(own, EXTENSION.list, number);
    this.lists.release(before);
  }

  /** Returns the id of a znode's extension record, or 0 if it has none. */
  extension(id: ZnodeId): RecordId {
    const word = this.base.int(id, BASE.listOrExtension);
    return word < 0 ? -word : 0;
  }

  #list(id: ZnodeId): number {
    const word = this.base.int(id, BASE.listOrExtension);
    return word < 0 ? this.extensions.int(-word, EXTENSION.list) : word;
  }

  childCount(id: ZnodeId): number {
    const own = this.extension(id);
    return own === 0 ? 0 : this.extensions.int(own, EXTENSION.childCount);
  }

  /** Yields a znode's children in creation order. */
  *children(id: ZnodeId): Generator<ZnodeId> {
    const own = this.extension(id);
    if (own === 0) return;
    for (let at = this.extensions.int(own, EXTENSION.firstChild); at !== 0; at = this.base.int(at, BASE.next)) yield at;
  }

  /** Returns the first child that may have been created or changed at or after a zxid, or 0 if none has. */
  skipUnchangedChildren(id: ZnodeId, sinceZxid: number): ZnodeId {
    const { base, extensions } = this;
    const own = this.extension(id);
    const first = own === 0 ? 0 : extensions.int(own, EXTENSION.firstChild);
    if (first === 0 || extensions.double(own, EXTENSION.childChangeZxid) >= sinceZxid) return first;
    // New children are at the end of the list.
    let oldest: ZnodeId = 0;
    for (let at = base.int(first, BASE.previous); oldest !== first; at = base.int(at, BASE.previous)) {
      if (base.double(at, BASE.czxid) < sinceZxid) break;
      oldest = at;
    }
    return oldest;
  }

  /** Returns the child with this name, or 0. */
  child(parent: ZnodeId, name: NameRange): ZnodeId {
    const { base } = this;
    const { hash } = name;
    for (let id = this.#index.first(hash); id !== 0; id = base.int(id, BASE.chain)) {
      if (base.int(id, BASE.hash) !== hash || base.int(id, BASE.parent) !== parent) continue;
      if (this.#isNamed(id, name)) return id;
    }
    return 0;
  }

  /** Adds a child, which must not exist. */
  add(parent: ZnodeId, name: NameRange, initial: ZnodeInit): ZnodeId {
    const id = this.base.allocate();
    this.#write(id, name, initial, this.accessList(parent));
    this.#link(id, parent, name.hash);
    return id;
  }

  /** Prepares the index for the orphans, which is faster than letting it grow with each `adopt`. */
  expectOrphans(): void {
    this.#index.reserve(this.base.size);
  }

  /** Links an orphan to its parent. */
  adopt(id: ZnodeId, parent: ZnodeId): void {
    const { bytes, start, end } = this.#nameRange(id);
    this.#link(id, parent, hashBytes(parent, bytes, start, end));
  }

  #link(id: ZnodeId, parent: ZnodeId, hash: number): void {
    const { base, extensions } = this;
    base.setInt(id, BASE.parent, parent);
    base.setInt(id, BASE.hash, hash);
    this.#index.add(id);
    const parentExtension = this.ensureExtension(parent);
    extensions.setInt(parentExtension, EXTENSION.childCount, extensions.int(parentExtension, EXTENSION.childCount) + 1);
    this.#growAncestors(id, this.footprint(id));
    this.noteChange(id);
    const first = extensions.int(parentExtension, EXTENSION.firstChild);
    if (first === 0) {
      extensions.setInt(parentExtension, EXTENSION.firstChild, id);
      base.setInt(id, BASE.previous, id);
      return;
    }
    const last = base.int(first, BASE.previous);
    base.setInt(last, BASE.next, id);
    base.setInt(id, BASE.previous, last);
    base.setInt(first, BASE.previous, id);
  }

  /** Call it after a znode's `mzxid` or `pzxid` has changed. */
  noteChange(id: ZnodeId): void {
    const { extensions } = this;
    const parent = this.parent(id);
    const own = this.extension(id);
    if (parent === 0 || own === 0) return;
    const zxid = Math.max(extensions.double(own, EXTENSION.mzxid), extensions.double(own, EXTENSION.pzxid));
    const above = this.extension(parent);
    if (zxid > extensions.double(above, EXTENSION.childChangeZxid))
      extensions.setDouble(above, EXTENSION.childChangeZxid, zxid);
  }

  /** Adds the root, or a znode whose parent `adopt` sets later. */
  addOrphan(name: Octets, initial: ZnodeInit): ZnodeId {
    const id = this.base.allocate();
    this.#write(id, { octets: name, start: 0, end: name.length, hash: 0 }, initial, initial.acl);
    return id;
  }

  /** Removes a childless znode. */
  remove(id: ZnodeId): void {
    if (this.parent(id) !== 0) this.#unlink(id);
    this.#releaseData(id);
    const { base } = this;
    const address = base.int(id, BASE.address);
    this.heap.release(address, this.#blockLength(id));
    this.lists.release(this.#list(id));
    const own = this.extension(id);
    if (own !== 0) this.extensions.release(own);
    base.setInt(id, BASE.address, 0);
    base.release(id);
  }

  /** Returns the id of a znode's extension record, allocating it if necessary. */
  ensureExtension(id: ZnodeId): RecordId {
    const { base, extensions } = this;
    const list = base.int(id, BASE.listOrExtension);
    if (list < 0) return -list;
    const fresh = extensions.allocate();
    const czxid = base.double(id, BASE.czxid);
    extensions.setDouble(fresh, EXTENSION.mzxid, czxid);
    extensions.setDouble(fresh, EXTENSION.mtime, base.double(id, BASE.ctime));
    extensions.setDouble(fresh, EXTENSION.pzxid, czxid);
    extensions.setInt(fresh, EXTENSION.list, list);
    base.setInt(id, BASE.listOrExtension, -fresh);
    return fresh;
  }

  replaceData(id: ZnodeId, data: Span | null): void {
    this.#releaseData(id);
    const before = blockBytes(this.#plainLength(id));
    const nameLength = this.nameLength(id);
    const parent = this.parent(id);
    const packed = this.#pack(data, nameLength, this.accessList(id), this.accessList(parent === 0 ? id : parent));
    const length = nameSize(nameLength) + (packed?.end ?? data?.length ?? 0);
    if (!this.heap.sameClass(this.#blockLength(id), length)) {
      this.#reallocate(id, { length, kept: nameSize(nameLength) });
    }
    this.#putData(id, data, packed);
    const after = blockBytes(this.#plainLength(id));
    if (after !== before) this.#growAncestors(id, after - before);
  }

  name(id: ZnodeId): Octets {
    const { bytes, start, end } = this.#nameRange(id);
    return bytes.latin1Slice(start, end);
  }

  data(id: ZnodeId): Octets | null {
    return this.dataLength(id) < 0 ? null : this.#viewData(id).latin1Slice();
  }

  /** Writes the data of a znode as a jute `buffer`. */
  writeData(id: ZnodeId, writer: Writer): void {
    const length = this.dataLength(id);
    writer.int(length);
    if (length <= 0) return;
    const { view, start } = this.#isPacked(id) ? this.#unpack(id) : this.#storedData(id);
    writer.copyWords(view, start, start + length);
  }

  /** Like `writeData`, up to the first line feed. */
  writeFirstLine(id: ZnodeId, writer: Writer): void {
    if (this.dataLength(id) <= 0) return this.writeData(id, writer);
    const data = this.#viewData(id);
    const length = data.indexOf(LINE_FEED);
    writer.buffer(length < 0 ? data : data.subarray(0, length));
  }

  /** Writes the name of a znode as a jute `ustring`. */
  writeName(id: ZnodeId, writer: Writer): void {
    const { view, start, end } = this.nameView(id);
    writer.int(end - start);
    writer.copyWords(view, start, end);
  }

  /** Returns where the name of a znode is stored. */
  nameView(id: ZnodeId): ByteRange {
    const { start, end } = this.#nameRange(id);
    return { view: this.heap.view(this.base.int(id, BASE.address)), start, end };
  }

  /** Like `nameView`, but the data follows the name. The bytes are valid until the next call to the store. */
  contentView(id: ZnodeId): ByteRange {
    if (!this.#isPacked(id)) return this.nameView(id);
    this.#unpack(id);
    return this.#putPlainName(id);
  }

  /** Copies the name of a znode into `bytes` at offset `at`. */
  copyName(id: ZnodeId, bytes: Buffer, at: number): void {
    const name = this.#nameRange(id);
    name.bytes.copy(bytes, at, name.start, name.end);
  }

  #isPacked(id: ZnodeId): boolean {
    return this.base.int(id, BASE.dataLength) < -1;
  }

  /** Returns the bytes that the data takes in its block. */
  #storedLength(id: ZnodeId): number {
    const word = this.base.int(id, BASE.dataLength);
    return word < -1 ? -word & 0xffff : Math.max(0, word);
  }

  #blockLength(id: ZnodeId): number {
    return nameSize(this.nameLength(id)) + this.#storedLength(id);
  }

  /** Like `#blockLength`, as if the data was not packed. */
  #plainLength(id: ZnodeId): number {
    return nameSize(this.nameLength(id)) + Math.max(0, this.dataLength(id));
  }

  #storedData(id: ZnodeId): ByteRange {
    const { view, end } = this.nameView(id);
    return { view, start: end, end: end + this.#storedLength(id) };
  }

  /** The view is valid until the next call to the store. */
  #viewData(id: ZnodeId): Buffer {
    const { view, start, end } = this.#isPacked(id) ? this.#unpack(id) : this.#storedData(id);
    return Buffer.from(view.buffer, view.byteOffset + start, end - start);
  }

  /** Returns the packed form of data, if it has one, and then leaves a copy of the data in `#plain`. */
  #pack(data: Span | null, nameLength: number, own: AccessList, parent: AccessList): ByteRange | undefined {
    if (data === null || data.length < PACKED_BYTES.min || data.length > PACKED_BYTES.max) return undefined;
    if (nameLength > PACKED_NAME_BYTES_MAX) return undefined;
    const start = PACKED_NAME_BYTES_MAX;
    data.copyTo(this.#plain, start);
    return this.#packer.pack({ view: this.#plainView, start, end: start + data.length }, { own, parent });
  }

  /** Unpacks a znode's data into `#plain`. */
  #unpack(id: ZnodeId): ByteRange {
    const start = PACKED_NAME_BYTES_MAX;
    this.#packer.unpack(this.#storedData(id), this.#plainView, start);
    return { view: this.#plainView, start, end: start + this.dataLength(id) };
  }

  /** Copies a znode's name in front of the data in `#plain`. */
  #putPlainName(id: ZnodeId): ByteRange {
    const name = this.nameView(id);
    const start = PACKED_NAME_BYTES_MAX - (name.end - name.start);
    return { view: this.#plainView, start, end: copyBytes(this.#plainView, start, name.view, name.start, name.end) };
  }

  /** Stores data after the name, in a block that has room for it. `packed` is the result of `#pack`. */
  #putData(id: ZnodeId, data: Span | null, packed: ByteRange | undefined): void {
    const { base, heap } = this;
    const length = data === null ? -1 : data.length;
    const name = this.nameView(id);
    if (packed === undefined) {
      base.setInt(id, BASE.dataLength, length);
      data?.copyTo(heap.bytes(base.int(id, BASE.address)), name.end);
    } else {
      base.setInt(id, BASE.dataLength, toPackedLengths(length, packed.end));
      copyBytes(name.view, name.end, packed.view, 0, packed.end);
      this.#savedBytes += this.#measureSaving(id);
    }
    // The hash is of the data as it came, so `matchesChecksum` also checks the packing.
    const hash = hashBlock(packed === undefined ? name : this.#putPlainName(id), length);
    this.#checksum = (this.#checksum + hash) | 0;
  }

  /** Reverses the bookkeeping of `#putData`. Afterwards, only the lengths of the data may be read. */
  #releaseData(id: ZnodeId): void {
    this.#checksum = (this.#checksum - this.#hashBlock(id)) | 0;
    if (!this.#isPacked(id)) return;
    this.#savedBytes -= this.#measureSaving(id);
    this.#packer.release(this.#storedData(id));
  }

  #measureSaving(id: ZnodeId): number {
    return blockBytes(this.#plainLength(id)) - blockBytes(this.#blockLength(id));
  }

  /** Gives a znode a new block that starts with the first `kept` bytes of the old one. */
  #reallocate(id: ZnodeId, { length, kept }: { readonly length: number; readonly kept: number }): void {
    const { base, heap } = this;
    const address = base.int(id, BASE.address);
    const fresh = heap.allocate(length);
    const start = heap.offset(address);
    heap.bytes(address).copy(heap.bytes(fresh), heap.offset(fresh), start, start + kept);
    heap.release(address, this.#blockLength(id));
    base.setInt(id, BASE.address, fresh);
  }

  #growAncestors(id: ZnodeId, bytes: number): void {
    const { extensions } = this;
    for (let at = this.parent(id); at !== 0; at = this.parent(at)) {
      const own = this.extension(at);
      extensions.setDouble(own, EXTENSION.descendantBytes, extensions.double(own, EXTENSION.descendantBytes) + bytes);
    }
  }

  #nameRange(id: ZnodeId): { readonly bytes: Buffer; readonly start: number; readonly end: number } {
    const address = this.base.int(id, BASE.address);
    const bytes = this.heap.bytes(address);
    const at = this.heap.offset(address);
    const start = nameStartAt(bytes, at);
    return { bytes, start, end: start + nameLengthAt(bytes, at) };
  }

  #write(id: ZnodeId, { octets, start, end }: NameRange, initial: ZnodeInit, parentList: AccessList): void {
    const { data, acl, lifetime, czxid, ctimeMs } = initial;
    const { base, heap } = this;
    const nameLength = end - start;
    const packed = this.#pack(data, nameLength, acl, parentList);
    const address = heap.allocate(nameSize(nameLength) + (packed?.end ?? data?.length ?? 0));
    const bytes = heap.bytes(address);
    const at = beginName(bytes, heap.offset(address), nameLength, LIFETIMES.indexOf(lifetime));
    for (let i = 0; i < nameLength; i += 1) bytes[at + i] = octets.charCodeAt(start + i);
    base.setDouble(id, BASE.czxid, czxid);
    base.setDouble(id, BASE.ctime, ctimeMs);
    base.setInt(id, BASE.address, address);
    base.setInt(id, BASE.listOrExtension, this.lists.take(acl));
    this.#putData(id, data, packed);
  }

  #hashBlock(id: ZnodeId): number {
    return hashBlock(this.contentView(id), this.dataLength(id));
  }

  #unlink(id: ZnodeId): void {
    const { base, extensions } = this;
    this.#index.remove(id);
    this.#growAncestors(id, -this.footprint(id));
    const parentExtension = this.extension(this.parent(id));
    extensions.setInt(parentExtension, EXTENSION.childCount, extensions.int(parentExtension, EXTENSION.childCount) - 1);
    const first = extensions.int(parentExtension, EXTENSION.firstChild);
    const previous = base.int(id, BASE.previous);
    const next = base.int(id, BASE.next);
    if (id === first) extensions.setInt(parentExtension, EXTENSION.firstChild, next);
    else base.setInt(previous, BASE.next, next);
    if (next !== 0) base.setInt(next, BASE.previous, previous);
    else if (id !== first) base.setInt(first, BASE.previous, previous);
  }

  #isNamed(id: ZnodeId, { octets, start, end }: NameRange): boolean {
    const address = this.base.int(id, BASE.address);
    const bytes = this.heap.bytes(address);
    const at = this.heap.offset(address);
    if (nameLengthAt(bytes, at) !== end - start) return false;
    const shift = nameStartAt(bytes, at) - start;
    for (let i = start; i < end; i += 1) if (bytes[shift + i] !== octets.charCodeAt(i)) return false;
    return true;
  }
}

/** Hashes a name and the data that follows it. */
function hashBlock({ view, start, end }: ByteRange, dataLength: number): number {
  return mixBytes(0, view, start, end + Math.max(0, dataLength));
}

// Cached because global lookups are slow in a separate VM context, such as a test runner's.
const { imul } = Math;

/**
 * Odd, and 2^32 divided by the golden ratio. The hash deliberately has no final mixing: names that differ only in the
 * last character, like sequential ones, land next to each other in the index and the CPU cache.
 */
const HASH_FACTOR = 0x9e3779b1;
let hashKey = 0;

/**
 * Seeds the name hash against hash flooding, where crafted collisions turn each lookup into a linear search. Call it
 * once per process, before creating a tree.
 *
 * @param key 32 random bits
 */
export function keyNameHashes(key: number): void {
  hashKey = key | 0;
}

/** Returns the initial hash for a name under this parent. */
export function seedHash(parent: ZnodeId): number {
  return (imul(parent, HASH_FACTOR) + hashKey) | 0;
}

/**
 * Adds one character to a hash. Without the shift the hash would be a polynomial, with collisions that hold for every
 * key.
 */
export function feedHash(hash: number, octet: number): number {
  return (imul(hash ^ (hash >>> 15), HASH_FACTOR) + octet) | 0;
}

function hashBytes(parent: ZnodeId, bytes: Buffer, start: number, end: number): number {
  let hash = seedHash(parent);
  for (let i = start; i < end; i += 1) hash = feedHash(hash, bytes[i] as number);
  return hash;
}
