import { NO_SESSION, type Octets, type SessionId, Span } from '@reeve/wire';
import { type AccessList, openList, readOnlyList } from './access/access-list.ts';
import { TreeDigest } from './digest.ts';
import { Quotas } from './quotas/quotas.ts';
import { addChild, buildPath, findChild, findParent, lastSlash, SLASH } from './store/paths.ts';
import { RecentParents } from './store/recent-parents.ts';
import { RecentPaths } from './store/recent-paths.ts';
import { BASE, ROOT, type ZnodeId, ZnodeStore } from './store/znode-store.ts';
import { type NewZnode, Znode } from './znode.ts';

/** The znodes that every tree has and that cannot be deleted. */
export const reservedPaths: ReadonlySet<string> = new Set(['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config']);

/**
 * The replicated state: znodes, their indexes and the open sessions. Only `apply` and the snapshot loader change it.
 */
export class Tree {
  /** The timeouts of the open sessions, in milliseconds. */
  readonly sessions = new Map<SessionId, number>();
  /** The last transaction applied; 0 in a new tree. */
  lastZxid = 0;
  readonly quotas = new Quotas(this);
  /** Incremented by `clear`, so that work in progress can detect that the tree was replaced. */
  clearings = 0;
  #isWhole = true;
  #digest: TreeDigest | undefined;
  #store = new ZnodeStore();
  readonly #ephemerals = new Map<SessionId, Set<ZnodeId>>();
  readonly #containers = new Set<ZnodeId>();
  #dataBytes = 0;
  /** Caches the last lookup, because a change is usually followed by a read of the same znode. */
  #foundPath: string | undefined;
  #foundId: ZnodeId = 0;
  readonly #recent = new RecentPaths();
  readonly #parents = new RecentParents();

  constructor() {
    this.#initialise();
  }

  get(path: string): Znode | undefined {
    if (path !== this.#foundPath) {
      this.#foundId = this.#find(path);
      this.#foundPath = path;
    }
    return this.#toZnode(this.#foundId);
  }

  /** Returns the parent of a path, which itself need not exist. */
  parent(path: string): Znode | undefined {
    return this.#toZnode(this.#findParent(path));
  }

  /** Returns the child of `parent` named by the last segment of `path`. */
  child(parent: ZnodeId, path: string): Znode | undefined {
    return this.#toZnode(findChild(this.#store, parent, path));
  }

  path(znode: Znode): string {
    return buildPath(this.#store, znode.id);
  }

  get size(): number {
    return this.#store.size + 1;
  }

  /** Whether every znode is linked to its parent. False while a snapshot is loading. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** The total size of paths and data, excluding per-znode overhead. */
  get approximateDataBytes(): number {
    return this.#dataBytes;
  }

  /** The size of the znodes without packing, in bytes. It is the same on every member. */
  get footprint(): number {
    return this.#isWhole ? this.#store.footprint(ROOT) : 0;
  }

  /**
   * The memory that counts towards the capacity, which is half of the limit. Another member, or this one after a restart,
   * may pack the values less well. So packing saves at most half here, and the tree fits even if nothing is packed.
   */
  get memoryBytes(): number {
    if (!this.#isWhole) return 0;
    const { bytes, unpackedBytes } = this.#store.memory;
    return Math.max(bytes, Math.ceil(unpackedBytes / 2));
  }

  /**
   * Does a bounded part of the work of freeing unused memory, which otherwise serves only values of the sizes that
   * were deleted. A tree that is small for its capacity is left alone.
   */
  compact(capacityBytes: number): void {
    const { heap } = this.#store;
    const isLarge = Math.max(heap.pagedBytes, this.memoryBytes) > capacityBytes / 2;
    if (!heap.isEvacuating && isLarge && heap.unusedBytes > capacityBytes / 8) heap.beginEvacuation();
    this.#store.evacuate();
  }

  /** Whether storage for names and data is nearly exhausted, so nothing should be added. */
  get isFull(): boolean {
    return this.#store.heap.isNearlyFull;
  }

  /** Yields every znode in arbitrary order. Safe while the tree changes, but may miss znodes created meanwhile. */
  *znodes(): Generator<Znode> {
    const store = this.#store;
    const { end } = store.base;
    for (let id = 1; id < end; id += 1) if (store.isLive(id)) yield new Znode(this.#store, id);
  }

  /** Yields the distinct ACLs of the znodes. */
  accessLists(): Iterable<AccessList> {
    return this.#store.lists.all();
  }

  /** Yields the paths of a session's ephemerals lazily. */
  *ephemeralsOf(session: SessionId): Generator<string, undefined> {
    for (const id of this.#ephemerals.get(session) ?? []) yield buildPath(this.#store, id);
  }

  /** The sessions that own ephemerals. */
  owners(): MapIterator<SessionId> {
    return this.#ephemerals.keys();
  }

  get ephemerals(): number {
    return this.#store.owners.size;
  }

  /** Yields all containers and TTL znodes. Safe while the tree changes. */
  *reapable(): Generator<Znode> {
    for (const id of this.#containers) yield new Znode(this.#store, id);
    for (const id of this.#store.ttls.keys()) yield new Znode(this.#store, id);
  }

  /** The digest in progress. Pass a znode to its `include` before changing any of its fields. */
  get digest(): TreeDigest | undefined {
    return this.#digest;
  }

  /** Begins a digest of the current state, in place of any earlier one. */
  beginDigest(): TreeDigest {
    this.#digest = new TreeDigest(this.#store, this.lastZxid, this.sessions);
    return this.#digest;
  }

  endDigest(): void {
    this.#digest = undefined;
  }

  /** Whether a name or data has changed in memory without a write. It takes about a second per gigabyte. */
  hasDamagedMemory(): boolean {
    return !this.#store.matchesChecksum();
  }

  /** Adds a child, which must not exist. */
  create(parent: Znode, path: string, initial: NewZnode): void {
    const id = addChild(this.#store, parent.id, path, initial);
    this.#foundPath = path;
    this.#foundId = id;
    this.#register(id, initial);
    this.#dataBytes += this.#store.pathLength(id) + (initial.data?.length ?? 0);
  }

  /** Removes a childless znode. */
  remove(znode: Znode, path: string): void {
    const { id } = znode;
    this.#digest?.include(id);
    this.#dataBytes -= this.#store.pathLength(id) + znode.dataLength;
    this.#unregister(znode);
    this.#store.remove(id);
    this.#foundPath = undefined;
    this.#recent.forget(path);
    this.#parents.forget(path, id);
  }

  replaceData(znode: Znode, data: NewZnode['data']): void {
    this.#digest?.include(znode.id);
    this.#dataBytes += (data?.length ?? 0) - znode.dataLength;
    this.#store.replaceData(znode.id, data);
  }

  /**
   * Removes everything, including the reserved znodes, before loading a snapshot. The first znode loaded is the root.
   */
  clear(): void {
    this.clearings += 1;
    this.#isWhole = false;
    this.#digest = undefined;
    this.#store = new ZnodeStore();
    this.#recent.clear();
    this.#parents.clear();
    this.#ephemerals.clear();
    this.#containers.clear();
    this.sessions.clear();
    this.#dataBytes = 0;
    this.lastZxid = 0;
  }

  /** Makes it a new tree again. */
  reset(): void {
    this.clear();
    this.#initialise();
  }

  /** Adds the root, or a znode whose parent `link` sets later. */
  load(name: Octets, initial: NewZnode): Znode {
    const id = this.#store.addOrphan(name, initial);
    this.#register(id, initial);
    return new Znode(this.#store, id);
  }

  /** Call it between the last `load` and the first `link`. Returns the `czxid` of each znode, in the order of loading. */
  beginLinking(): Float64Array {
    const { base } = this.#store;
    this.#store.expectOrphans();
    const czxids = new Float64Array(base.size);
    for (let at = 0; at < czxids.length; at += 1) czxids[at] = base.double(ROOT + at, BASE.czxid);
    return czxids;
  }

  /** Links a loaded znode to its parent. */
  link(id: ZnodeId, parent: ZnodeId): void {
    this.#store.adopt(id, parent);
  }

  /** Removes a loaded znode and its descendants. */
  prune(id: ZnodeId): void {
    const branch = [id];
    for (const at of branch) for (const child of this.#store.children(at)) branch.push(child);
    for (const at of branch.reverse()) {
      this.#unregister(new Znode(this.#store, at));
      this.#store.remove(at);
    }
  }

  /** Completes a load, once every znode is linked. */
  loaded(): void {
    this.#isWhole = true;
    this.#foundPath = undefined;
    this.#recent.clear();
    this.#parents.clear();
    this.#dataBytes = this.#measureData();
    this.quotas.reload();
  }

  /** Adds up all paths and data. Each parent's path is measured once. */
  #measureData(): number {
    const store = this.#store;
    let bytes = 1;
    for (let id = ROOT; id < store.base.end; id += 1) {
      if (!store.isLive(id)) continue;
      bytes += store.nameLength(id) + Math.max(0, store.dataLength(id));
      const childCount = store.childCount(id);
      if (childCount > 0) bytes += childCount * (id === ROOT ? 1 : store.pathLength(id) + 1);
    }
    return bytes;
  }

  #find(path: string): ZnodeId {
    const known = this.#recent.get(path);
    if (known !== 0) return known;
    const id = this.#search(path);
    if (id !== 0) this.#recent.note(path, id);
    return id;
  }

  #search(path: string): ZnodeId {
    // No name is empty, so no valid path starts with two slashes.
    const parent = path.charCodeAt(1) === SLASH ? 0 : this.#findParent(path);
    return parent === 0 ? 0 : findChild(this.#store, parent, path);
  }

  #findParent(path: string): ZnodeId {
    const slash = lastSlash(path);
    const known = this.#parents.get(path, slash);
    if (known !== 0) return known;
    const id = findParent(this.#store, path);
    if (id !== 0) this.#parents.note(path, slash, id);
    return id;
  }

  #toZnode(id: ZnodeId): Znode | undefined {
    return id === 0 ? undefined : new Znode(this.#store, id);
  }

  #register(id: ZnodeId, { lifetime, owner, ttlMs }: NewZnode): void {
    if (lifetime === 'persistent') return;
    if (lifetime === 'container') this.#containers.add(id);
    else if (lifetime === 'ttl') this.#store.ttls.set(id, ttlMs);
    else this.#own(owner, id);
  }

  #unregister({ id, lifetime }: Znode): void {
    if (lifetime === 'persistent') return;
    if (lifetime === 'container') this.#containers.delete(id);
    else if (lifetime === 'ttl') this.#store.ttls.delete(id);
    else this.#disown(id);
  }

  #own(session: SessionId, id: ZnodeId): void {
    this.#store.owners.set(id, session);
    const owned = this.#ephemerals.get(session);
    if (owned === undefined) this.#ephemerals.set(session, new Set([id]));
    else owned.add(id);
  }

  #disown(id: ZnodeId): void {
    const session = this.#store.owners.get(id) ?? NO_SESSION;
    this.#store.owners.delete(id);
    const owned = this.#ephemerals.get(session);
    owned?.delete(id);
    if (owned?.size === 0) this.#ephemerals.delete(session);
  }

  #initialise(): void {
    for (const path of reservedPaths) this.#reserve(path);
    this.loaded();
  }

  #reserve(path: string): void {
    const isConfig = path === '/zookeeper/config';
    const acl = isConfig ? readOnlyList : openList;
    const data = Span.of(Buffer.alloc(0));
    const initial = { data, acl, lifetime: 'persistent', owner: NO_SESSION, ttlMs: 0, czxid: 0, ctimeMs: 0 } as const;
    const parent = this.parent(path);
    if (path === '/' || parent === undefined) this.load('', initial);
    else this.create(parent, path, initial);
    // As in ZooKeeper, which sets this ACL once with version -1.
    const znode = this.get(path);
    if (isConfig && znode !== undefined) znode.aversion = -1;
  }
}
