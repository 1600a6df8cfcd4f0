import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { codeOf, messageOf } from '@reeve/base';
import { aclList, type Reader } from '@reeve/wire';
import { ArchiveError } from '../archive-error.ts';
import { ByteStream } from '../byte-stream.ts';
import { adler32 } from './adler32.ts';
import { readOwner, type ZnodeOrigin } from './lifetimes.ts';

/** `ZKSN`. */
const MAGIC = 0x5a4b534e;
const VERSION = 2;
const CHUNK_BYTES = 1024 * 1024;

/**
 * Reads the znodes of a ZooKeeper snapshot (`FileSnap`). The layout is: header, sessions, ACLs, znodes terminated by
 * the path `/`, checksum.
 *
 * @throws ArchiveError `zookeeper_data_damaged` if it is corrupt or incomplete, or `format_unknown`
 */
export async function readSnapshotFile(file: string): Promise<Map<string, ZnodeOrigin>> {
  if (file.endsWith('.snappy')) {
    const what = 'snappy compression (snapshot.compression.method)';
    throw new ArchiveError({ code: 'format_unknown', file, what });
  }
  const raw = createReadStream(file, { highWaterMark: CHUNK_BYTES });
  // A failed pipeline destroys its last stream, whose reader gets the error.
  const chunks = file.endsWith('.gz') ? pipeline(raw, createGunzip(), () => undefined) : raw;
  const stream = new ByteStream(chunks as AsyncIterable<Buffer>);
  try {
    return await new SnapshotFile(file, stream).read();
  } catch (error) {
    if (error instanceof ArchiveError) throw error;
    const what = codeOf(error) === undefined ? messageOf(error) : `read failed: ${messageOf(error)}`;
    throw new ArchiveError({ code: 'zookeeper_data_damaged', file, offset: stream.offset, what }, { cause: error });
  } finally {
    raw.destroy();
    await stream.close();
  }
}

class SnapshotFile {
  readonly #file: string;
  readonly #stream: ByteStream;
  #checksum = 1;

  constructor(file: string, stream: ByteStream) {
    this.#file = file;
    this.#stream = stream;
  }

  async read(): Promise<Map<string, ZnodeOrigin>> {
    const head = await this.#next((reader) => ({ magic: reader.int(), version: reader.int(), id: reader.long() }));
    if (head.magic !== MAGIC) this.#damaged('invalid snapshot header');
    if (head.version !== VERSION) {
      throw new ArchiveError({ code: 'format_unknown', file: this.#file, what: `version ${head.version}` });
    }
    await this.#each((reader) => reader.raw(SESSION_BYTES));
    await this.#each((reader) => [reader.long(), aclList.decode(reader)]);
    const znodes = await this.#znodes();
    const expected = this.#checksum;
    const checksum = await this.#next((reader) => reader.long());
    if (checksum !== expected) this.#damaged('checksum mismatch');
    return znodes;
  }

  async #znodes(): Promise<Map<string, ZnodeOrigin>> {
    const znodes = new Map<string, ZnodeOrigin>();
    for (;;) {
      const next = await this.#next(readZnode);
      if (next === 'end') return znodes;
      znodes.set(next.path, next.origin);
    }
  }

  async #each(decode: (reader: Reader) => unknown): Promise<void> {
    const count = await this.#next((reader) => reader.int());
    for (let i = 0; i < count; i += 1) await this.#next(decode);
  }

  async #next<T>(decode: (reader: Reader) => T): Promise<T> {
    const found = await this.#stream.decode(decode);
    if (found === undefined) return this.#damaged('unexpected end of file');
    this.#checksum = adler32(found.bytes, this.#checksum);
    return found.value;
  }

  #damaged(what: string): never {
    throw new ArchiveError({ code: 'zookeeper_data_damaged', file: this.#file, offset: this.#stream.offset, what });
  }
}

/** A session's id and timeout. */
const SESSION_BYTES = 12;
/** The mzxid, both timestamps and the three versions, which clients can read over the protocol. */
const STAT_MIDDLE_BYTES = 36;

/** The root is stored with an empty path. */
function readZnode(reader: Reader): 'end' | { readonly path: string; readonly origin: ZnodeOrigin } {
  const path = reader.string();
  if (path === '/') return 'end';
  reader.buffer();
  reader.long();
  const czxid = reader.long();
  reader.raw(STAT_MIDDLE_BYTES);
  const owner = readOwner(reader);
  reader.long();
  return { path: path === '' ? '/' : path, origin: { czxid, ...owner } };
}
