import { CodedError } from '@reeve/base';
import { int, long, record, sessionId } from '@reeve/wire';
import { lifetimeCodec } from './txn.ts';

/** Why a snapshot cannot be loaded. */
export interface SnapshotFacts {
  readonly code: 'snapshot_malformed';
  readonly what: string;
}

/** The data is not a snapshot, has an unsupported format, or is truncated. */
export class SnapshotError extends CodedError<SnapshotFacts> {
  constructor(what: string) {
    super({ code: 'snapshot_malformed', what }, `cannot load the snapshot: ${what}`);
  }
}

/** The tree was cleared while a snapshot of it was in progress. */
export class SnapshotOvertakenError extends CodedError<{ readonly code: 'snapshot_overtaken' }> {
  constructor() {
    super({ code: 'snapshot_overtaken' }, 'the tree was replaced while a snapshot of it was in progress');
  }
}

/** The format version, stored in the second word of a snapshot. */
export const FORMAT = 2;
/** The record type tags. */
export const RECORDS = { head: 0x52765301, session: 1, acl: 2, znode: 3, end: 4 } as const;

export const sessionRecord = record({ id: sessionId, timeoutMs: int });
/** The fixed fields of a znode. Its name and data follow as jute buffers. */
export const znodeRecord = record({
  id: int,
  /** The parent's id within this snapshot; 0 for the root. */
  parentId: int,
  /** The index of its ACL within this snapshot. */
  acl: int,
  lifetime: lifetimeCodec,
  owner: sessionId,
  ttlMs: long,
  czxid: long,
  ctimeMs: long,
  mzxid: long,
  mtimeMs: long,
  pzxid: long,
  version: int,
  aversion: int,
  creates: int,
});
export const endRecord = record({ sessions: int, acls: int, znodes: int });
