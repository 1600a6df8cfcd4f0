import { crc32 } from 'node:zlib';

/*
 * A backup is a header (16 bytes: magic · version · crc of both), followed by sections of
 *
 *   kind (4) · length (4) · crc of the bytes (4) · crc of the 12 bytes before (4) · bytes
 *
 * in this order: facts, secret (optional), slices, end. The end section counts the others, which detects truncation.
 */
const MAGIC = 'ReeveBkp';
const VERSION = 1;
/** The size of the file header. */
export const BACKUP_HEAD_BYTES = 16;
/** The size of a section header. */
export const SECTION_HEAD_BYTES = 16;

const KINDS = ['facts', 'secret', 'slice', 'end'] as const;
export type SectionKind = (typeof KINDS)[number];

export interface BackupFacts {
  /** The backup contains exactly the changes up to and including this zxid. */
  readonly zxid: number;
  readonly znodes: number;
  readonly sessions: number;
  /** How many of the znodes are ephemeral. */
  readonly ephemerals: number;
  /** The creation time, in milliseconds since the epoch. */
  readonly madeMs: number;
}

/** A verified section header. */
export interface SectionHead {
  readonly kind: SectionKind;
  readonly length: number;
  readonly crc: number;
}

export function backupHead(): Buffer {
  const bytes = Buffer.alloc(BACKUP_HEAD_BYTES);
  bytes.write(MAGIC, 0, 'latin1');
  bytes.writeUInt32BE(VERSION, 8);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 12)), 12);
  return bytes;
}

/** Classifies a file by its header. */
export function readBackupHead(bytes: Buffer): 'known' | 'other_version' | 'no_backup' {
  const whole = bytes.length >= BACKUP_HEAD_BYTES && bytes.toString('latin1', 0, 8) === MAGIC;
  if (!whole || crc32(bytes.subarray(0, 12)) !== bytes.readUInt32BE(12)) return 'no_backup';
  return bytes.readUInt32BE(8) === VERSION ? 'known' : 'other_version';
}

export function sectionHead(kind: SectionKind, bytes: Buffer): Buffer {
  const head = Buffer.allocUnsafe(SECTION_HEAD_BYTES);
  head.writeUInt32BE(KINDS.indexOf(kind) + 1, 0);
  head.writeUInt32BE(bytes.length, 4);
  head.writeUInt32BE(crc32(bytes), 8);
  head.writeUInt32BE(crc32(head.subarray(0, 12)), 12);
  return head;
}

/** Parses a section header. Returns `undefined` if it is corrupt. */
export function readSectionHead(bytes: Buffer): SectionHead | undefined {
  const kind = KINDS[bytes.readUInt32BE(0) - 1];
  if (kind === undefined || crc32(bytes.subarray(0, 12)) !== bytes.readUInt32BE(12)) return undefined;
  return { kind, length: bytes.readUInt32BE(4), crc: bytes.readUInt32BE(8) };
}
