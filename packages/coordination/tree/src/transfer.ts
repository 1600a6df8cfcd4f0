import { type Identity, PERMISSIONS, Reader, Writer } from '@reeve/wire';
import { permits } from './access/access.ts';
import type { AccessList } from './access/access-list.ts';
import { apply, type NumberedOrigin, replayObserver } from './apply.ts';
import { takeSnapshot } from './snapshot.ts';
import { SnapshotError } from './snapshot-format.ts';
import { SnapshotLoader } from './snapshot-loader.ts';
import { Tree } from './tree.ts';
import { decodeTxn, encodeTxn, type Txn } from './txn.ts';

/*
 * A transfer copies a tree that keeps changing: a fuzzy snapshot, interleaved with the transactions applied meanwhile.
 * It is a stream of { length (4) · kind (4) · body } records, cut into chunks at any byte.
 */
const KINDS = { slice: 1, txn: 2, end: 3 } as const;
const LENGTH_BYTES = 4;
const CHUNK_BYTES = 512 * 1024;
/** A transfer fails if its reader falls this far behind the writes. */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024;

/** Reading `start` begins a transfer and returns its first chunk. Reading `next` returns each further one. */
export const TRANSFER_PATHS = { start: '/zookeeper/backup/start', next: '/zookeeper/backup/next' } as const;

/** Why a transfer has failed. */
type TransferFailure = 'no_auth' | 'throttled_op';

/** The sending side of a transfer. It reveals nothing that its reader could not read znode by znode. */
export class TreeSender {
  readonly #identities: readonly Identity[];
  readonly #slices: Iterator<Buffer>;
  readonly #writer = new Writer();
  #unread: Buffer[] = [];
  #unreadBytes = 0;
  #state: 'copying' | 'copied' | TransferFailure = 'copying';

  constructor(tree: Tree, identities: readonly Identity[]) {
    this.#identities = identities;
    this.#slices = takeSnapshot(tree).slices[Symbol.iterator]();
    for (const acl of tree.accessLists()) this.#authorize(acl);
  }

  /** Whether the last chunk has been read, or the transfer has failed. */
  get isOver(): boolean {
    return this.#state !== 'copying' && this.#unreadBytes === 0;
  }

  /** Adds a transaction that the tree has applied. */
  record(origin: NumberedOrigin, txn: Txn): void {
    if (this.#state !== 'copying') return;
    this.#add(KINDS.txn, (writer) => {
      writer.long(origin.zxid);
      encodeTxn(writer, origin, txn);
    });
    for (const part of txn.kind === 'multi' ? txn.parts : [txn]) if ('acl' in part) this.#authorize(part.acl);
    if (this.#unreadBytes > UNREAD_BYTES_MAX) this.#fail('throttled_op');
  }

  /** Returns the next chunk. */
  read(): Buffer | TransferFailure {
    if (this.#state === 'no_auth' || this.#state === 'throttled_op') return this.#state;
    // At least one slice per chunk, so that the transfer ends under any write load.
    do this.#addSlice();
    while (this.#state === 'copying' && this.#unreadBytes < CHUNK_BYTES);
    const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, this.#unreadBytes));
    let [at, whole] = [0, 0];
    for (const bytes of this.#unread) {
      const count = bytes.copy(chunk, at);
      at += count;
      if (count < bytes.length) {
        this.#unread[whole] = bytes.subarray(count);
        break;
      }
      whole += 1;
    }
    this.#unread.splice(0, whole);
    this.#unreadBytes -= chunk.length;
    return chunk;
  }

  #addSlice(): void {
    if (this.#state !== 'copying') return;
    const slice = this.#slices.next();
    if (slice.done !== true) return this.#add(KINDS.slice, (writer) => writer.raw(slice.value));
    this.#add(KINDS.end, () => undefined);
    this.#state = 'copied';
  }

  #add(kind: number, writeBody: (writer: Writer) => void): void {
    const writer = this.#writer;
    const frame = writer.beginFrame();
    writer.int(kind);
    writeBody(writer);
    writer.endFrame(frame);
    this.#unreadBytes += writer.length;
    this.#unread.push(writer.take());
  }

  /** Requires READ and ADMIN, except for public znodes. Only ADMIN reveals the password hashes in an ACL. */
  #authorize(acl: AccessList): void {
    const isPublic = (acl.worldPerms & PERMISSIONS.read) !== 0 && acl.entries.every(({ id }) => id.scheme !== 'digest');
    const has = (permission: number): boolean => permits(acl, permission, this.#identities);
    if (!isPublic && !(has(PERMISSIONS.read) && has(PERMISSIONS.admin))) this.#fail('no_auth');
  }

  #fail(failure: TransferFailure): void {
    this.#state = failure;
    this.#unread = [];
    this.#unreadBytes = 0;
  }
}

/** The receiving side of a transfer. */
export class TreeReceiver {
  readonly #tree = new Tree();
  readonly #loader = new SnapshotLoader(this.#tree);
  readonly #txns: Buffer[] = [];
  #rest: Buffer = Buffer.alloc(0);

  /**
   * Takes the next chunk. After the last one, returns the tree as it was when the sender finished its snapshot.
   *
   * @throws SnapshotError or WireError if the stream is malformed
   */
  take(chunk: Buffer): Tree | undefined {
    this.#rest = Buffer.concat([this.#rest, chunk]);
    while (this.#rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + this.#rest.readUInt32BE(0);
      if (this.#rest.length < end) break;
      const [kind, body] = [this.#rest.readInt32BE(LENGTH_BYTES), this.#rest.subarray(LENGTH_BYTES + 4, end)];
      this.#rest = this.#rest.subarray(end);
      if (kind === KINDS.end) return this.#finish();
      if (kind === KINDS.slice) this.#loader.take(body);
      else if (kind === KINDS.txn) this.#txns.push(Buffer.from(body));
      else throw new SnapshotError(`unknown transfer record type ${kind}`);
    }
    return undefined;
  }

  #finish(): Tree {
    this.#loader.finish();
    const reader = new Reader();
    for (const bytes of this.#txns) {
      const zxid = reader.reset(bytes).long();
      const { txn, ...origin } = decodeTxn(reader);
      apply(this.#tree, { ...origin, zxid }, txn, replayObserver);
    }
    return this.#tree;
  }
}
