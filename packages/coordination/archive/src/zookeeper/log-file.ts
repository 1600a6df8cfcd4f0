import { createReadStream } from 'node:fs';
import { aclList, Reader, ustring, vector } from '@reeve/wire';
import { ArchiveError } from '../archive-error.ts';
import { ByteStream } from '../byte-stream.ts';
import { adler32 } from './adler32.ts';
import type { ZnodeOrigin } from './lifetimes.ts';

/** `ZKLG`. */
const MAGIC = 0x5a4b4c47;
const HEAD_BYTES = 16;
const CHUNK_BYTES = 1024 * 1024;
/** A record starts with a checksum and a length, and ends with one marker byte. */
const RECORD_HEAD_BYTES = 12;
const RECORD_END_BYTES = 1;

/** A znode creation or deletion in ZooKeeper's log. */
type ZnodeChange =
  | { readonly kind: 'created'; readonly path: string; readonly origin: ZnodeOrigin }
  | { readonly kind: 'deleted'; readonly path: string };

export interface LoggedChanges {
  readonly zxid: number;
  readonly changes: readonly ZnodeChange[];
}

/**
 * Reads a ZooKeeper log file (`FileTxnLog`) up to its last complete record. An active log continues with zeros or a
 * partial record.
 *
 * @throws ArchiveError `zookeeper_data_damaged` if the header is invalid
 */
export async function* readLogFile(file: string): AsyncGenerator<LoggedChanges> {
  const stream = new ByteStream(createReadStream(file, { highWaterMark: CHUNK_BYTES }) as AsyncIterable<Buffer>);
  try {
    const head = await stream.take(HEAD_BYTES);
    if (head === undefined) return;
    if (head.readInt32BE(0) !== MAGIC) {
      throw new ArchiveError({ code: 'zookeeper_data_damaged', file, offset: 0, what: 'invalid log header' });
    }
    for (let record = await nextRecord(stream); record !== undefined; record = await nextRecord(stream)) {
      yield readTxn(record);
    }
  } finally {
    await stream.close();
  }
}

async function nextRecord(stream: ByteStream): Promise<Buffer | undefined> {
  const head = await stream.take(RECORD_HEAD_BYTES);
  if (head === undefined) return undefined;
  const checksum = head.readUInt32BE(4);
  const length = head.readInt32BE(8);
  if (length <= 0) return undefined;
  const record = await stream.take(length + RECORD_END_BYTES);
  if (record === undefined) return undefined;
  const bytes = record.subarray(0, length);
  return adler32(bytes) === checksum ? bytes : undefined;
}

/** The `ZooDefs.OpCode` values that create or delete znodes, plus `error`. */
const TYPES = {
  create: 1,
  delete: 2,
  multi: 14,
  create2: 15,
  createContainer: 19,
  deleteContainer: 20,
  createTtl: 21,
  closeSession: -11,
  error: -1,
} as const;

function readTxn(bytes: Buffer): LoggedChanges {
  const reader = new Reader().reset(bytes);
  // Skip the session id and the cxid.
  reader.raw(12);
  const zxid = reader.long();
  reader.long();
  const type = reader.int();
  return { zxid, changes: type === TYPES.multi ? readMulti(reader, zxid) : readChanges(reader, type, zxid) };
}

/** A failed multi is logged with all its operations. If any of them is an error, none was applied (see `DataTree`). */
function readMulti(reader: Reader, zxid: number): readonly ZnodeChange[] {
  const count = reader.count(8);
  const changes: ZnodeChange[] = [];
  for (let i = 0; i < count; i += 1) {
    const type = reader.int();
    const part = reader.buffer();
    if (type === TYPES.error) return [];
    if (part !== null) changes.push(...readChanges(new Reader().reset(part), type, zxid));
  }
  return changes;
}

function readChanges(reader: Reader, type: number, zxid: number): readonly ZnodeChange[] {
  switch (type) {
    case TYPES.create:
    case TYPES.create2: {
      const path = readCreated(reader);
      return [{ kind: 'created', path, origin: { czxid: zxid, ...(reader.bool() ? EPHEMERAL : PERSISTENT) } }];
    }
    case TYPES.createContainer:
      return [{ kind: 'created', path: readCreated(reader), origin: { czxid: zxid, ...CONTAINER } }];
    case TYPES.createTtl: {
      const path = readCreated(reader);
      // Skip the parent's cversion.
      reader.int();
      return [{ kind: 'created', path, origin: { czxid: zxid, lifetime: 'ttl', ttlMs: reader.long() } }];
    }
    case TYPES.delete:
    case TYPES.deleteContainer:
      return [{ kind: 'deleted', path: reader.string() }];
    case TYPES.closeSession:
      return readClose(reader);
    default:
      return [];
  }
}

const PERSISTENT = { lifetime: 'persistent', ttlMs: 0 } as const;
const EPHEMERAL = { lifetime: 'ephemeral', ttlMs: 0 } as const;
const CONTAINER = { lifetime: 'container', ttlMs: 0 } as const;
const paths = vector(ustring);

/** Reads the fields common to all create transactions: path, data and ACL. */
function readCreated(reader: Reader): string {
  const path = reader.string();
  reader.buffer();
  aclList.decode(reader);
  return path;
}

/** Before ZooKeeper 3.6, a session close did not list its ephemeral znodes. */
function readClose(reader: Reader): readonly ZnodeChange[] {
  if (reader.remaining < paths.bytesMin) return [];
  return paths.decode(reader).map((path) => ({ kind: 'deleted', path }));
}
