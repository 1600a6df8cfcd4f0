import type { SessionId } from '@reeve/wire';
import type { AccessList } from './access-list.ts';
import { LIFETIMES, ROOT, type ZnodeId, type ZnodeStore } from './store/znode-store.ts';
import { Znode } from './znode.ts';

/*
 * Members of different releases compare digests, so any change to what is hashed, or how, needs a new revision of the
 * protocol between members.
 */

/** Hashing the fields of one znode takes about as long as hashing this much data. */
const ZNODE_COST_BYTES = 256;
const SUM_MODULUS = 2 ** 48;
const SUM_DIGITS = 12;
const TWO_32 = 2 ** 32;
const { imul, floor } = Math;

/**
 * Computes a digest of a tree as it was at one zxid, in small steps, while the tree keeps changing. It reads the
 * znodes themselves instead of tracking transactions, so it also notices memory that has changed without one.
 *
 * The digest is the sum of one hash per znode and session, and so does not depend on their order. A znode that is about
 * to change is hashed ahead of its turn.
 */
export class TreeDigest {
  readonly zxid: number;
  /** The sum of the `bytes` that `advance` needs to finish. */
  readonly costBytes: number;
  readonly #store: ZnodeStore;
  /** Indexed by id. Later ids belong to znodes that were created after `zxid`. */
  readonly #isHashed: Uint8Array;
  readonly #listHashes = new Map<AccessList, number>();
  #next: ZnodeId = ROOT;
  #sum = 0;

  constructor(store: ZnodeStore, zxid: number, sessions: ReadonlyMap<SessionId, number>) {
    this.zxid = zxid;
    this.costBytes = store.footprint(ROOT) + store.size * ZNODE_COST_BYTES;
    this.#store = store;
    this.#isHashed = new Uint8Array(store.base.end);
    for (const [session, timeoutMs] of sessions) this.#add(mixText(mix(1, timeoutMs), session));
  }

  /** Hashes about `bytes` of the tree. Returns the digest, in hexadecimal, once it is complete. */
  advance(bytes: number): string | undefined {
    for (let left = bytes; this.#next < this.#isHashed.length; this.#next += 1) {
      if (left <= 0) return undefined;
      left -= this.#store.isLive(this.#next) ? this.include(this.#next) : 1;
    }
    return this.#sum.toString(16).padStart(SUM_DIGITS, '0');
  }

  /** Hashes a znode, unless that is done or the znode is newer than the digest. Returns the cost in bytes. */
  include(id: ZnodeId): number {
    if (this.#isHashed[id] !== 0) return 1;
    this.#isHashed[id] = 1;
    const znode = new Znode(this.#store, id);
    if (znode.czxid > this.zxid) return 1;
    this.#add(this.#mixBlock(this.#hashPlace(znode.parentId, this.#hashFields(znode)), id, znode.dataLength));
    return ZNODE_COST_BYTES + znode.dataLength;
  }

  #add(hash: number): void {
    this.#sum = (this.#sum + (mix(hash, 0) >>> 0)) % SUM_MODULUS;
  }

  #hashFields(znode: Znode): number {
    let hash = mix(this.#hashList(znode.acl), LIFETIMES.indexOf(znode.lifetime));
    hash = mixLong(mixLong(mixLong(hash, znode.czxid), znode.mzxid), znode.pzxid);
    hash = mixLong(mixLong(hash, znode.ctimeMs), znode.mtimeMs);
    hash = mix(mix(mix(mix(hash, znode.version), znode.aversion), znode.creates), znode.childCount);
    if (znode.lifetime !== 'persistent') hash = mixText(mixLong(hash, znode.ttlMs), znode.owner);
    return mix(hash, this.#store.dataLength(znode.id));
  }

  /** Ids differ between members, so a parent is identified by its name and the zxid of its creation. */
  #hashPlace(parent: ZnodeId, hash: number): number {
    return parent === 0 ? hash : this.#mixBlock(mixLong(hash, new Znode(this.#store, parent).czxid), parent, 0);
  }

  /** Adds the name of a znode, and the first `dataBytes` of its data. */
  #mixBlock(hash: number, id: ZnodeId, dataBytes: number): number {
    const { view, start, end } = this.#store.nameView(id);
    return mixBytes(mix(hash, end - start), view, start, end + dataBytes);
  }

  #hashList(list: AccessList): number {
    const known = this.#listHashes.get(list);
    if (known !== undefined) return known;
    const hash = mixText(2, list.encoded.latin1Slice());
    this.#listHashes.set(list, hash);
    return hash;
  }
}

/** Both steps are reversible, so a change to any one word always changes the result. */
function mix(hash: number, word: number): number {
  const product = imul(hash ^ word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function mixLong(hash: number, value: number): number {
  return mix(mix(hash, value | 0), floor(value / TWO_32));
}

function mixText(hash: number, text: string): number {
  let mixed = hash;
  for (let at = 0; at < text.length; at += 1) mixed = mix(mixed, text.charCodeAt(at));
  return mixed;
}

function mixBytes(hash: number, view: DataView, start: number, end: number): number {
  let mixed = hash;
  let at = start;
  for (; at + 4 <= end; at += 4) mixed = mix(mixed, view.getInt32(at, true));
  for (; at < end; at += 1) mixed = mix(mixed, view.getUint8(at));
  return mixed;
}
