import { type SessionId, Writer } from '@reeve/wire';
import { type AccessList, accessList } from './access/access-list.ts';
import { endRecord, FORMAT, RECORDS, SnapshotOvertakenError, sessionRecord, znodeRecord } from './snapshot-format.ts';
import type { Tree } from './tree.ts';
import type { Znode } from './znode.ts';

/** A fuzzy snapshot in progress: the tree may change between slices. */
export interface Snapshot {
  /** It contains everything up to and including this zxid. Later entries must be replayed over it. */
  readonly zxid: number;
  /**
   * Each slice holds whole records. Load them in order, with the same boundaries.
   * If the tree is cleared meanwhile, reading the next slice throws, and so does `lastZxidSeen`.
   */
  readonly slices: Iterable<Buffer>;
  /** Returns the highest zxid whose changes the slices may contain. Call it after the last slice. */
  lastZxidSeen(): number;
}

/** The target slice size: large enough for efficient disk writes, small enough not to delay requests. */
const SLICE_BYTES = 64 * 1024;

/** The size of a znode's record without its name and data. */
const ZNODE_RECORD_BYTES = 96;

/** Estimates the size of a snapshot in constant time. */
export function estimateSnapshotBytes(tree: Tree): number {
  return tree.approximateDataBytes + tree.size * ZNODE_RECORD_BYTES;
}

/**
 * Starts a fuzzy snapshot. Znodes created later are omitted, and later changes or deletions may or may not be included.
 * Replaying the log after `zxid` corrects both, because transactions are idempotent.
 */
export function takeSnapshot(tree: Tree, sliceBytes: number = SLICE_BYTES): Snapshot {
  const zxid = tree.lastZxid;
  const { clearings } = tree;
  const check = () => {
    if (tree.clearings !== clearings) throw new SnapshotOvertakenError();
  };
  const lastZxidSeen = () => {
    check();
    return tree.lastZxid;
  };
  return { zxid, slices: checked(slices(tree, zxid, sliceBytes), check), lastZxidSeen };
}

/** Runs `check` before reading each slice. */
function* checked(taken: Generator<Buffer>, check: () => void): Generator<Buffer> {
  check();
  for (const slice of taken) {
    yield slice;
    check();
  }
}

function* slices(tree: Tree, zxid: number, sliceBytes: number): Generator<Buffer> {
  const writer = new SnapshotWriter(zxid);
  for (const [id, timeoutMs] of [...tree.sessions]) {
    writer.session(id, timeoutMs);
    if (writer.length >= sliceBytes) yield writer.slice();
  }
  for (const znode of tree.znodes()) {
    // Later znodes are in the log.
    if (znode.czxid > zxid) continue;
    writer.znode(znode);
    if (writer.length >= sliceBytes) yield writer.slice();
  }
  writer.end();
  yield writer.slice();
}

class SnapshotWriter {
  readonly #writer = new Writer(SLICE_BYTES + 4096);
  readonly #acls = new Map<AccessList, number>();
  #sessions = 0;
  #znodes = 0;

  constructor(zxid: number) {
    this.#writer.int(RECORDS.head);
    this.#writer.int(FORMAT);
    this.#writer.long(zxid);
  }

  get length(): number {
    return this.#writer.length;
  }

  /** Returns the bytes written since the last slice. */
  slice(): Buffer {
    return this.#writer.take();
  }

  session(id: SessionId, timeoutMs: number): void {
    this.#writer.int(RECORDS.session);
    sessionRecord.encode(this.#writer, { id, timeoutMs });
    this.#sessions += 1;
  }

  znode(znode: Znode): void {
    const acl = this.#acl(znode.acl);
    this.#writer.int(RECORDS.znode);
    const { id, parentId, lifetime, owner, ttlMs, czxid, ctimeMs, mzxid, mtimeMs, pzxid, version, aversion, creates } =
      znode;
    znodeRecord.encode(this.#writer, {
      id,
      parentId,
      acl,
      lifetime,
      owner,
      ttlMs,
      czxid,
      ctimeMs,
      mzxid,
      mtimeMs,
      pzxid,
      version,
      aversion,
      creates,
    });
    znode.writeName(this.#writer);
    znode.writeData(this.#writer);
    this.#znodes += 1;
  }

  end(): void {
    this.#writer.int(RECORDS.end);
    endRecord.encode(this.#writer, { sessions: this.#sessions, acls: this.#acls.size, znodes: this.#znodes });
  }

  #acl(list: AccessList): number {
    const known = this.#acls.get(list);
    if (known !== undefined) return known;
    this.#writer.int(RECORDS.acl);
    accessList.encode(this.#writer, list);
    this.#acls.set(list, this.#acls.size);
    return this.#acls.size - 1;
  }
}
