import { Reader, type ValueOf } from '@reeve/wire';
import { type AccessList, accessList } from './access/access-list.ts';
import { endRecord, FORMAT, RECORDS, SnapshotError, sessionRecord, znodeRecord } from './snapshot-format.ts';
import { ROOT, type ZnodeId } from './store/znode-store.ts';
import type { Tree } from './tree.ts';

/** Loads a snapshot into a tree, one slice at a time. */
export class SnapshotLoader {
  readonly #tree: Tree;
  readonly #reader = new Reader();
  readonly #acls: AccessList[] = [];
  /** Maps ids in the snapshot to ids in this tree. */
  readonly #ids = new IdMap();
  /** Maps ids in this tree to their parents' ids in the snapshot. */
  readonly #parents = new IdMap();
  /** The number of znodes loaded. An empty tree numbers them from `ROOT` on. */
  #count = 0;
  #zxid: number | undefined;
  #state: 'loading' | 'ended' = 'loading';

  /** Clears the tree. It is complete again after `finish`. */
  constructor(tree: Tree) {
    this.#tree = tree;
    tree.clear();
  }

  /**
   * Loads the next slice.
   *
   * @throws SnapshotError, WireError if the slice is malformed
   */
  take(slice: Buffer): void {
    const reader = this.#reader.reset(slice);
    if (this.#zxid === undefined) this.#zxid = readHead(reader);
    while (reader.remaining > 0) {
      if (this.#state === 'ended') throw new SnapshotError('unexpected data after the end record');
      this.#take(reader, reader.int());
    }
  }

  /**
   * Completes the load after the last slice.
   *
   * @throws SnapshotError if the end record is missing
   */
  finish(): void {
    if (this.#state !== 'ended' || this.#zxid === undefined) throw new SnapshotError('the end record is missing');
    this.#link();
    this.#tree.loaded();
    this.#tree.lastZxid = this.#zxid;
  }

  /** Leaves a new tree, unless the load has finished. */
  close(): void {
    if (!this.#tree.isWhole) this.#tree.reset();
  }

  #take(reader: Reader, kind: number): void {
    switch (kind) {
      case RECORDS.session: {
        const session = sessionRecord.decode(reader);
        this.#tree.sessions.set(session.id, session.timeoutMs);
        return;
      }
      case RECORDS.acl:
        this.#acls.push(accessList.decode(reader));
        return;
      case RECORDS.znode:
        return this.#load(reader, znodeRecord.decode(reader));
      case RECORDS.end:
        return this.#end(endRecord.decode(reader));
      default:
        throw new SnapshotError(`unknown record type ${kind}`);
    }
  }

  #load(reader: Reader, stored: ValueOf<typeof znodeRecord>): void {
    const name = reader.octets() ?? '';
    const data = reader.span();
    const acl = this.#acls[stored.acl];
    if (acl === undefined) throw new SnapshotError(`znode ${name} refers to a missing ACL`);
    const isRoot = stored.parentId === 0;
    if (isRoot !== (this.#count === 0)) throw new SnapshotError('the root must be the first znode');
    const { lifetime, owner, ttlMs, czxid, ctimeMs } = stored;
    const znode = this.#tree.load(name, { data, acl, lifetime, owner, ttlMs, czxid, ctimeMs });
    znode.copyStat(stored);
    this.#ids.set(stored.id, znode.id);
    this.#parents.set(znode.id, stored.parentId);
    this.#count += 1;
  }

  /**
   * Links znodes to their parents. A missing parent was deleted, after its children, while the snapshot was being
   * taken. Its remaining descendants are pruned; the log after the snapshot deletes them too.
   */
  #link(): void {
    const orphans: ZnodeId[] = [];
    // A snapshot is in the order of ids, which are reused, but children are listed in the order of their creation.
    for (const at of orderByZxid(this.#tree.beginLinking())) {
      if (at === 0) continue;
      const id = ROOT + at;
      const parent = this.#ids.get(this.#parents.get(id));
      if (parent === 0) orphans.push(id);
      else this.#tree.link(id, parent);
    }
    for (const id of orphans) this.#tree.prune(id);
  }

  #end(counts: ValueOf<typeof endRecord>): void {
    const isComplete =
      counts.sessions === this.#tree.sessions.size &&
      counts.acls === this.#acls.length &&
      counts.znodes === this.#count;
    if (!isComplete) throw new SnapshotError('the record counts do not match the end record');
    this.#state = 'ended';
  }
}

const DIGIT_BITS = 12;
const DIGITS = 2 ** DIGIT_BITS;

/** Returns the positions of the zxids in ascending order. A radix sort, because a tree has millions of znodes. */
function orderByZxid(zxids: Float64Array): Uint32Array {
  let order = new Uint32Array(zxids.length);
  let highest = 0;
  for (let at = 0; at < zxids.length; at += 1) {
    order[at] = at;
    highest = Math.max(highest, zxids[at] as number);
  }
  let next = new Uint32Array(zxids.length);
  const digits = new Uint16Array(zxids.length);
  for (let unit = 1; unit <= highest; unit *= DIGITS) {
    const starts = new Uint32Array(DIGITS + 1);
    for (let at = 0; at < zxids.length; at += 1) {
      const digit = ((zxids[at] as number) / unit) & (DIGITS - 1);
      digits[at] = digit;
      starts[digit + 1] = (starts[digit + 1] as number) + 1;
    }
    for (let digit = 1; digit < DIGITS; digit += 1)
      starts[digit] = (starts[digit] as number) + (starts[digit - 1] as number);
    for (let from = 0; from < order.length; from += 1) {
      const at = order[from] as number;
      const digit = digits[at] as number;
      const to = starts[digit] as number;
      next[to] = at;
      starts[digit] = to + 1;
    }
    [order, next] = [next, order];
  }
  return order;
}

function readHead(reader: Reader): number {
  if (reader.int() !== RECORDS.head) throw new SnapshotError('invalid magic number');
  const format = reader.int();
  if (format !== FORMAT) throw new SnapshotError(`unsupported format ${format}; expected ${FORMAT}`);
  return reader.long();
}

/** A map from id to id. Unset entries are 0. */
class IdMap {
  #ids = new Int32Array(1024);

  get(id: ZnodeId): ZnodeId {
    return this.#ids[id] ?? 0;
  }

  set(id: ZnodeId, to: ZnodeId): void {
    if (id >= this.#ids.length) {
      const larger = new Int32Array(Math.max(id + 1, this.#ids.length * 2));
      larger.set(this.#ids);
      this.#ids = larger;
    }
    this.#ids[id] = to;
  }
}
