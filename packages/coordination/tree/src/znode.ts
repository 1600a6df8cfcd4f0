import { computeFingerprint } from '@reeve/base/fingerprint';
import { NO_SESSION, type Octets, type SessionId, type Span, sessionId, type Writer } from '@reeve/wire';
import type { AccessList } from './access/access-list.ts';
import type { KnownChildren } from './known-children.ts';
import type { RecordId } from './store/records.ts';
import { BASE, EXTENSION, type Lifetime, type ZnodeId, type ZnodeStore } from './store/znode-store.ts';

/** The fields of an applied or pending znode that `prepare` needs. */
export interface ZnodeView {
  readonly acl: AccessList;
  readonly lifetime: Lifetime;
  /** The owning session of an ephemeral, or `NO_SESSION`. */
  readonly owner: SessionId;
  readonly version: number;
  readonly aversion: number;
  /** Number of children ever created, which is the next sequence number. */
  readonly creates: number;
  readonly childCount: number;
}

/** The initial attributes of a znode. */
export interface NewZnode {
  readonly data: Span | null;
  readonly acl: AccessList;
  readonly lifetime: Lifetime;
  readonly owner: SessionId;
  /** How long a `ttl` znode survives without a change; 0 for other znodes. */
  readonly ttlMs: number;
  readonly czxid: number;
  readonly ctimeMs: number;
}

/** A handle on one znode, valid until the znode is deleted. */
export class Znode implements ZnodeView {
  readonly id: ZnodeId;
  readonly #store: ZnodeStore;

  constructor(store: ZnodeStore, id: ZnodeId) {
    this.#store = store;
    this.id = id;
  }

  get czxid(): number {
    return this.#store.base.double(this.id, BASE.czxid);
  }

  get ctimeMs(): number {
    return this.#store.base.double(this.id, BASE.ctime);
  }

  get mzxid(): number {
    const extension = this.#extension();
    return extension === 0 ? this.czxid : this.#store.extensions.double(extension, EXTENSION.mzxid);
  }

  set mzxid(value: number) {
    this.#store.extensions.setDouble(this.#store.ensureExtension(this.id), EXTENSION.mzxid, value);
    this.#store.noteChange(this.id);
  }

  get mtimeMs(): number {
    const extension = this.#extension();
    return extension === 0 ? this.ctimeMs : this.#store.extensions.double(extension, EXTENSION.mtime);
  }

  set mtimeMs(value: number) {
    this.#store.extensions.setDouble(this.#store.ensureExtension(this.id), EXTENSION.mtime, value);
  }

  /** The zxid of the last create or delete of a child. */
  get pzxid(): number {
    const extension = this.#extension();
    return extension === 0 ? this.czxid : this.#store.extensions.double(extension, EXTENSION.pzxid);
  }

  set pzxid(value: number) {
    this.#store.extensions.setDouble(this.#store.ensureExtension(this.id), EXTENSION.pzxid, value);
    this.#store.noteChange(this.id);
  }

  get version(): number {
    return this.#getWord(EXTENSION.version);
  }

  set version(value: number) {
    this.#setWord(EXTENSION.version, value);
  }

  get aversion(): number {
    return this.#getWord(EXTENSION.aversion);
  }

  set aversion(value: number) {
    this.#setWord(EXTENSION.aversion, value);
  }

  get creates(): number {
    return this.#getWord(EXTENSION.creates);
  }

  set creates(value: number) {
    this.#setWord(EXTENSION.creates, value);
  }

  get childCount(): number {
    return this.#store.childCount(this.id);
  }

  /** Child creates plus child deletes. Every child ever created that no longer exists was deleted. */
  get cversion(): number {
    return (this.creates * 2 - this.childCount) | 0;
  }

  get acl(): AccessList {
    return this.#store.accessList(this.id);
  }

  set acl(list: AccessList) {
    this.#store.setAccessList(this.id, list);
  }

  get lifetime(): Lifetime {
    return this.#store.lifetime(this.id);
  }

  get owner(): SessionId {
    return this.#store.owners.get(this.id) ?? NO_SESSION;
  }

  get ttlMs(): number {
    return this.#store.ttls.get(this.id) ?? 0;
  }

  get data(): Octets | null {
    return this.#store.data(this.id);
  }

  /** The data length in bytes; 0 for null. */
  get dataLength(): number {
    return Math.max(0, this.#store.dataLength(this.id));
  }

  /** The size of this znode and its descendants without packing, in bytes. */
  get footprint(): number {
    return this.#store.footprint(this.id);
  }

  /** The parent's id; 0 for the root. */
  get parentId(): ZnodeId {
    return this.#store.parent(this.id);
  }

  /** Copies the mutable stat fields from another znode. */
  copyStat(other: Pick<Znode, 'mzxid' | 'mtimeMs' | 'pzxid' | 'version' | 'aversion' | 'creates'>): void {
    const isNew = other.mzxid === this.czxid && other.pzxid === this.czxid && other.mtimeMs === this.ctimeMs;
    if (isNew && other.version === 0 && other.aversion === 0 && other.creates === 0) return;
    this.mzxid = other.mzxid;
    this.mtimeMs = other.mtimeMs;
    this.pzxid = other.pzxid;
    this.version = other.version;
    this.aversion = other.aversion;
    this.creates = other.creates;
  }

  /** Writes the last segment of its path as a jute `ustring`. */
  writeName(writer: Writer): void {
    this.#store.writeName(this.id, writer);
  }

  /** Writes the data as a jute `buffer`. */
  writeData(writer: Writer): void {
    this.#store.writeData(this.id, writer);
  }

  /** Like `writeData`, up to the first line feed. */
  writeFirstLine(writer: Writer): void {
    this.#store.writeFirstLine(this.id, writer);
  }

  /** The last segment of the path. */
  get name(): Octets {
    return this.#store.name(this.id);
  }

  /** Yields the names of the children in creation order. */
  *childNames(): Generator<string> {
    for (const id of this.#store.children(this.id)) yield Buffer.from(this.#store.name(id), 'latin1').utf8Slice();
  }

  /** Writes the names of the children as a jute `vector<ustring>`. */
  writeChildNames(writer: Writer): void {
    writer.int(this.childCount);
    const { base } = this.#store;
    for (let id = this.#getWord(EXTENSION.firstChild); id !== 0; id = base.int(id, BASE.next)) {
      this.#store.writeName(id, writer);
    }
  }

  /** Like `writeChildNames`, for the children whose data or list of children has changed at or after a zxid, except the known ones. */
  writeChangedChildNames(writer: Writer, sinceZxid: number, known?: KnownChildren): void {
    const { base } = this.#store;
    // Each known child has to be marked, however old it is.
    const first = this.#store.skipUnchangedChildren(this.id, known === undefined ? sinceZxid : 0);
    const changed: ZnodeId[] = [];
    for (let id = first; id !== 0; id = base.int(id, BASE.next)) {
      const child = new Znode(this.#store, id);
      if (known?.mark(computeFingerprint(this.#store.nameView(id), child.mzxid))) continue;
      if (child.mzxid >= sinceZxid || child.pzxid >= sinceZxid) changed.push(id);
    }
    writer.int(changed.length);
    for (const id of changed) this.#store.writeName(id, writer);
  }

  /** The znode count and data bytes of this subtree, including this znode. */
  get usage(): { znodes: number; bytes: number } {
    const usage = { znodes: 1, bytes: this.dataLength };
    const branch = [this.id];
    for (let id = branch.pop(); id !== undefined; id = branch.pop()) {
      for (const child of this.#store.children(id)) {
        usage.znodes += 1;
        usage.bytes += Math.max(0, this.#store.dataLength(child));
        if (this.#store.extension(child) !== 0) branch.push(child);
      }
    }
    return usage;
  }

  /**
   * Returns the id of its extension record, or 0. A method, because V8 calls into the runtime for each private getter.
   */
  #extension(): RecordId {
    return this.#store.extension(this.id);
  }

  #getWord(word: number): number {
    const extension = this.#extension();
    return extension === 0 ? 0 : this.#store.extensions.int(extension, word);
  }

  #setWord(word: number, value: number): void {
    this.#store.extensions.setInt(this.#store.ensureExtension(this.id), word, value);
  }
}

/** Writes a znode's jute `Stat` directly from its records. */
export function writeStat(writer: Writer, znode: Znode): void {
  writer.long(znode.czxid);
  writer.long(znode.mzxid);
  writer.long(znode.ctimeMs);
  writer.long(znode.mtimeMs);
  writer.int(znode.version);
  writer.int(znode.cversion);
  writer.int(znode.aversion);
  const { owner } = znode;
  if (owner === NO_SESSION) writer.long(0);
  else sessionId.encode(writer, owner);
  writer.int(znode.dataLength);
  writer.int(znode.childCount);
  writer.long(znode.pzxid);
}
