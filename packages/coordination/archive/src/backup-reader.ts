import { createReadStream } from 'node:fs';
import { stdin } from 'node:process';
import { crc32 } from 'node:zlib';
import { messageOf } from '@reeve/base';
import { SnapshotLoader, Tree } from '@reeve/tree';
import { ArchiveError } from './archive-error.ts';
import {
  BACKUP_HEAD_BYTES,
  type BackupFacts,
  readBackupHead,
  readSectionHead,
  SECTION_HEAD_BYTES,
  type SectionKind,
} from './backup-format.ts';
import { ByteStream } from './byte-stream.ts';

const CHUNK_BYTES = 1024 * 1024;

/** A fully loaded and verified backup. */
export interface LoadedBackup {
  readonly facts: BackupFacts;
  readonly tree: Tree;
  /** The key from which a restored cluster derives its session secret. */
  readonly secret: Buffer | undefined;
  readonly bytes: number;
}

/** A path, `-` for standard input, or the bytes and a name for messages. */
export type BackupSource = string | { readonly name: string; readonly chunks: AsyncIterable<Buffer> };

/**
 * Reads, verifies and loads a backup.
 *
 * @throws ArchiveError `backup_damaged`, `format_unknown`, `file_unrecognised` or `file_unreadable`
 */
export async function readBackup(source: BackupSource): Promise<LoadedBackup> {
  const open = (path: string) => (path === '-' ? stdin : createReadStream(path, { highWaterMark: CHUNK_BYTES }));
  const { name: file, chunks } = typeof source === 'string' ? { name: source, chunks: open(source) } : source;
  const stream = new ByteStream(chunks as AsyncIterable<Buffer>);
  try {
    return await new BackupReader(file, stream).read();
  } catch (error) {
    if (error instanceof ArchiveError) throw error;
    throw new ArchiveError({ code: 'file_unreadable', file, reason: messageOf(error) }, { cause: error });
  } finally {
    await stream.close();
  }
}

interface Section {
  readonly kind: SectionKind;
  readonly bytes: Buffer;
}

class BackupReader {
  readonly #file: string;
  readonly #stream: ByteStream;
  readonly #tree = new Tree();
  readonly #loader = new SnapshotLoader(this.#tree);
  #facts: BackupFacts | undefined;
  #secret: Buffer | undefined;
  #sections = 0;

  constructor(file: string, stream: ByteStream) {
    this.#file = file;
    this.#stream = stream;
  }

  async read(): Promise<LoadedBackup> {
    await this.#head();
    for (;;) {
      const section = await this.#section();
      if (section.kind === 'end') return this.#finish(section.bytes);
      this.#take(section);
      this.#sections += 1;
    }
  }

  async #head(): Promise<void> {
    const head = await this.#stream.take(BACKUP_HEAD_BYTES);
    const format = head === undefined ? 'no_backup' : readBackupHead(head);
    if (format === 'no_backup') throw new ArchiveError({ code: 'file_unrecognised', file: this.#file });
    if (format === 'known') return;
    throw new ArchiveError({ code: 'format_unknown', file: this.#file, what: 'another backup format' });
  }

  async #section(): Promise<Section> {
    const { offset } = this.#stream;
    const bytes = await this.#stream.take(SECTION_HEAD_BYTES);
    if (bytes === undefined) return this.#damaged(offset, 'unexpected end of file');
    const head = readSectionHead(bytes);
    if (head === undefined) return this.#damaged(offset, 'invalid section header');
    const body = await this.#stream.take(head.length);
    if (body === undefined) return this.#damaged(offset, 'the section is truncated');
    if (crc32(body) !== head.crc) this.#damaged(offset, 'section checksum mismatch');
    return { kind: head.kind, bytes: body };
  }

  #take({ kind, bytes }: Section): void {
    if (kind === 'facts') this.#facts = JSON.parse(bytes.toString('utf8')) as BackupFacts;
    else if (kind === 'secret') this.#secret = Buffer.from(bytes);
    else this.#loader.take(bytes);
  }

  async #finish(end: Buffer): Promise<LoadedBackup> {
    const { offset } = this.#stream;
    if (end.length !== 4 || end.readUInt32BE(0) !== this.#sections) this.#damaged(offset, 'sections are missing');
    if ((await this.#stream.take(1)) !== undefined) this.#damaged(offset, 'unexpected data after the end marker');
    this.#loader.finish();
    const facts = this.#facts;
    if (facts === undefined || !matchesTree(facts, this.#tree)) {
      return this.#damaged(offset, 'the contents do not match the metadata');
    }
    return { facts, tree: this.#tree, secret: this.#secret, bytes: offset };
  }

  #damaged(offset: number, what: string): never {
    throw new ArchiveError({ code: 'backup_damaged', file: this.#file, offset, what });
  }
}

function matchesTree({ zxid, znodes, sessions }: BackupFacts, tree: Tree): boolean {
  return tree.lastZxid === zxid && tree.size === znodes && tree.sessions.size === sessions;
}
