import { NO_SESSION, parentPath, type SessionId } from '@reeve/wire';
import { openList } from './access/access-list.ts';
import { PendingByPath } from './pending-by-path.ts';
import { type InitialAttributes, PendingZnode } from './pending-znode.ts';
import { RecordTable } from './record-table.ts';
import type { ZnodeId } from './store/znode-store.ts';
import type { Tree } from './tree.ts';
import type { Znode } from './znode.ts';

/** An undo record for a touch within a multi that did more than add a record. */
interface Undo {
  /** The index of the touch. */
  readonly touch: number;
  /** Whether the record was modified, or replaced another under the same path. */
  readonly kind: 'changed' | 'replaced';
  readonly was: PendingZnode;
}

/** Applied touches are trimmed once there are this many and they are the majority. */
const DONE_MAX = 1024;
/** Size of the record pool. */
const SPARE_MAX = 32_768;

/**
 * An overlay of outstanding changes on the tree, like ZooKeeper's outstandingChanges. `prepare` must see both: for
 * example, the next sequence number depends on uncommitted creates.
 */
export class Pending {
  readonly #tree: Tree;
  /** Keyed by znode id. */
  readonly #changed = new RecordTable();
  /** Znodes that are not in the tree yet, or will be deleted and recreated. */
  readonly #created = new PendingByPath();
  /** Whether a record in `#created` may be deleted. Only then can another record replace it. */
  #mayHaveDeleted = false;
  readonly #ephemerals = new Map<SessionId, Set<string>>();
  /** Parallel arrays of zxid and touched record, in zxid order. A record is dropped once its last touch is applied. */
  #touching: number[] = [];
  #touched: PendingZnode[] = [];
  #done = 0;
  /** A pool of dropped records. Reusing them saves the garbage collector from moving new ones. */
  readonly #spare: PendingZnode[] = [];
  /** The undo log of the multi being prepared. */
  readonly #undos: Undo[] = [];
  #mode: 'single' | 'multi' = 'single';

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Whether the tree has reached its capacity. */
  get isFull(): boolean {
    return this.#tree.isFull;
  }

  /** Number of znodes with outstanding changes. */
  get size(): number {
    return this.#changed.size + this.#created.size;
  }

  /** Returns the ephemerals that outstanding transactions create for a session. Some may be deleted again. */
  ephemeralsOf(session: SessionId): Iterable<string> {
    return this.#ephemerals.get(session) ?? [];
  }

  /** Returns the znode at a path. Call `change` before modifying the record. */
  get(path: string): PendingZnode | undefined {
    const znode = this.#tree.get(path);
    if (znode === undefined) return this.#getCreated(path);
    const record = this.#record(znode);
    return record.presence === 'there' ? record : this.#getCreated(path);
  }

  /** Returns the parent of a path, which itself need not exist. */
  parent(path: string): PendingZnode | undefined {
    const znode = this.#tree.parent(path);
    if (znode === undefined) return this.#getCreated(parentPath(path));
    const record = this.#record(znode);
    return record.presence === 'there' ? record : this.#getCreated(parentPath(path));
  }

  /** Like `get`, but faster when the parent's record is known. */
  child(parent: PendingZnode, path: string): PendingZnode | undefined {
    const { key } = parent;
    const znode = typeof key === 'string' ? undefined : this.#tree.child(key, path);
    if (znode === undefined) return this.#getCreated(path);
    const record = this.#record(znode);
    return record.presence === 'there' ? record : this.#getCreated(path);
  }

  /** Records that `zxid` will change a znode. The caller may then modify the record. */
  change(znode: PendingZnode, zxid: number): PendingZnode {
    if (znode.zxid === zxid) return znode;
    const isKnown = znode.zxid !== 0;
    const before = isKnown && this.#mode === 'multi' ? new PendingZnode(znode.key, znode).restore(znode) : undefined;
    if (!isKnown) this.#changed.add(znode, znode.key as ZnodeId);
    znode.zxid = zxid;
    if (before !== undefined) this.#undos.push({ touch: this.#touched.length, kind: 'changed', was: before });
    this.#touch(znode);
    return znode;
  }

  /** Records that `zxid` will create a znode. */
  create(path: string, zxid: number, initial: InitialAttributes): void {
    const znode = this.#fresh(path, initial);
    znode.zxid = zxid;
    const replaced = this.#storeCreated(path, znode);
    if (replaced !== undefined && this.#mode === 'multi') {
      this.#undos.push({ touch: this.#touched.length, kind: 'replaced', was: replaced });
    }
    this.#touch(znode);
  }

  /** Records that `zxid` will delete a znode. */
  delete(znode: PendingZnode, zxid: number): void {
    this.change(znode, zxid).presence = 'gone';
    if (typeof znode.key === 'string') this.#mayHaveDeleted = true;
  }

  /** Drops the records with no changes after `zxid`, which the tree has applied. */
  applied(zxid: number): void {
    const touches = this.#touching.length;
    while (this.#done < touches && (this.#touching[this.#done] as number) <= zxid) {
      this.#settle(this.#touched[this.#done] as PendingZnode, this.#touching[this.#done] as number);
      this.#done += 1;
    }
    if (this.#done === touches) {
      this.#mayHaveDeleted = false;
      this.#dropTouches();
    } else if (this.#done >= DONE_MAX && this.#done * 2 > touches) {
      this.#touching = this.#touching.slice(this.#done);
      this.#touched = this.#touched.slice(this.#done);
      this.#done = 0;
    }
  }

  /** Begins a multi. To roll it back, pass the result to `undoMulti`. */
  beginMulti(): number {
    this.#mode = 'multi';
    return this.#touched.length;
  }

  /** Rolls back everything since `beginMulti`. */
  undoMulti(start: number): void {
    while (this.#touched.length > start) {
      const znode = this.#touched.pop() as PendingZnode;
      this.#touching.pop();
      const undo = this.#undos.at(-1)?.touch === this.#touched.length ? this.#undos.pop() : undefined;
      if (undo === undefined) this.#forget(znode);
      else if (undo.kind === 'changed') znode.restore(undo.was);
      else this.#storeCreated(znode.key as string, undo.was);
    }
  }

  endMulti(): void {
    this.#mode = 'single';
    this.#undos.length = 0;
  }

  /** Drops all records, when outstanding transactions are abandoned. */
  clear(): void {
    this.#changed.clear();
    this.#created.clear();
    this.#ephemerals.clear();
    this.#dropTouches();
  }

  /** Returns the pending record of an existing znode, or a temporary one that is stored only if it is changed. */
  #record(znode: Znode): PendingZnode {
    return this.#changed.first(znode.id) ?? this.#fresh(znode.id, znode).copyCounters(znode);
  }

  #fresh(key: ZnodeId | string, initial: InitialAttributes): PendingZnode {
    return this.#spare.pop()?.reuse(key, initial) ?? new PendingZnode(key, initial);
  }

  #touch(znode: PendingZnode): void {
    this.#touching.push(znode.zxid);
    this.#touched.push(znode);
  }

  #dropTouches(): void {
    this.#touching = [];
    this.#touched = [];
    this.#done = 0;
  }

  /** Handles an applied transaction that touched a record. */
  #settle(znode: PendingZnode, zxid: number): void {
    if (znode.zxid === zxid) {
      this.#forget(znode);
      this.#release(znode);
    } else if (typeof znode.key === 'string') this.#rekey(znode, znode.key);
  }

  #getCreated(path: string): PendingZnode | undefined {
    const created = this.#created.get(path);
    return created?.presence === 'there' ? created : undefined;
  }

  #forget(znode: PendingZnode): void {
    const { key } = znode;
    if (typeof key !== 'string') this.#changed.remove(znode);
    else if (this.#created.remove(znode)) this.#disown(key, znode.owner);
  }

  /** Returns a record to the pool, dropping its references. */
  #release(znode: PendingZnode): void {
    if (this.#spare.length >= SPARE_MAX) return;
    znode.key = '';
    znode.acl = openList;
    this.#spare.push(znode);
  }

  /** Stores a record under its path. Returns the record it replaced, if any. */
  #storeCreated(path: string, znode: PendingZnode): PendingZnode | undefined {
    const replaced = this.#mayHaveDeleted ? this.#created.get(path) : undefined;
    if (replaced !== undefined && this.#created.remove(replaced)) this.#disown(path, replaced.owner);
    this.#created.add(znode, path);
    const { owner } = znode;
    if (owner === NO_SESSION) return replaced;
    const paths = this.#ephemerals.get(owner);
    if (paths === undefined) this.#ephemerals.set(owner, new Set([path]));
    else paths.add(path);
    return replaced;
  }

  #disown(path: string, owner: SessionId): void {
    if (owner === NO_SESSION) return;
    const paths = this.#ephemerals.get(owner);
    paths?.delete(path);
    if (paths?.size === 0) this.#ephemerals.delete(owner);
  }

  /** Rekeys a record by id once its znode is in the tree and has further outstanding changes. */
  #rekey(znode: PendingZnode, path: string): void {
    if (this.#created.remove(znode)) this.#disown(path, znode.owner);
    const applied = this.#tree.get(path);
    if (applied === undefined) return;
    znode.key = applied.id;
    this.#changed.add(znode, applied.id);
  }
}
