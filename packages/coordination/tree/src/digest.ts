import type { SessionId } from '@reeve/wire';
import type { AccessList } from './access/access-list.ts';
import { mix, mixBytes, mixLong, mixText } from './store/hashing.ts';
import { ROOT, type ZnodeId, type ZnodeStore } from './store/znode-store.ts';
import { Znode } from './znode.ts';

/*
 * Members of different releases compare digests, so any change to what is hashed, or how, needs a new revision of the
 * protocol between members.
 */

/** Hashing the fields of one znode takes about as long as hashing this much data. */
const ZNODE_COST_BYTES = 256;
const SUM_MODULUS = 2 ** 48;
const PARENTS_MAX = 16_384;
const SUM_DIGITS = 12;

/**
 * Computes a digest of a tree as it was at one zxid, in small steps, while the tree keeps changing. It reads the
 * znodes themselves instead of tracking transactions, so it also notices memory that has changed without one.
 *
 * The digest is the sum of one hash per znode and session, and so does not depend on their order. A znode that is about
 * to change is hashed ahead of its turn. The sum also includes the store's checksum of what was written, so a member
 * with damaged memory differs even from the members that have copied the damage from it.
 */
export class TreeDigest {
  readonly zxid: number;
  /** The sum of the `bytes` that `advance` needs to finish. */
  readonly costBytes: number;
  readonly #store: ZnodeStore;
  /** Indexed by id. Later ids belong to znodes that were created after `zxid`. */
  readonly #isHashed: Uint8Array;
  readonly #listHashes = new Map<AccessList, number>();
  /** The parent of a znode that is as old as the digest is that old too, so a cached id is never another znode's. */
  readonly #parentHashes = new Map<ZnodeId, number>();
  #next: ZnodeId = ROOT;
  #sum = 0;

  constructor(store: ZnodeStore, zxid: number, sessions: ReadonlyMap<SessionId, number>) {
    this.zxid = zxid;
    this.costBytes = store.footprint(ROOT) + store.size * ZNODE_COST_BYTES;
    this.#store = store;
    this.#isHashed = new Uint8Array(store.base.end);
    this.#add(store.checksum);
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
    const { dataLength } = znode;
    this.#add(this.#mixBlock(mix(this.#hashFields(znode), this.#hashParent(znode.parentId)), id, dataLength));
    return ZNODE_COST_BYTES + dataLength;
  }

  #add(hash: number): void {
    this.#sum += mix(hash, 0) >>> 0;
    if (this.#sum >= SUM_MODULUS) this.#sum -= SUM_MODULUS;
  }

  #hashFields(znode: Znode): number {
    const { lifetime } = znode;
    let hash = this.#hashList(znode.acl);
    hash = mixLong(mixLong(mixLong(hash, znode.czxid), znode.mzxid), znode.pzxid);
    hash = mixLong(mixLong(hash, znode.ctimeMs), znode.mtimeMs);
    hash = mix(mix(mix(mix(hash, znode.version), znode.aversion), znode.creates), znode.childCount);
    if (lifetime !== 'persistent') hash = mixText(mixLong(hash, znode.ttlMs), lifetime + znode.owner);
    return mix(hash, this.#store.dataLength(znode.id));
  }

  /** Ids differ between members, so a parent is identified by its name and the zxid of its creation. */
  #hashParent(id: ZnodeId): number {
    const known = id === 0 ? 0 : this.#parentHashes.get(id);
    if (known !== undefined) return known;
    if (this.#parentHashes.size >= PARENTS_MAX) this.#parentHashes.clear();
    const hash = this.#mixBlock(mixLong(3, new Znode(this.#store, id).czxid), id, 0);
    this.#parentHashes.set(id, hash);
    return hash;
  }

  /** Adds the name of a znode, and the first `dataBytes` of its data. */
  #mixBlock(hash: number, id: ZnodeId, dataBytes: number): number {
    const { view, start, end } = this.#store.contentView(id);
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
