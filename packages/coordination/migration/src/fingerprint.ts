import { createHash } from 'node:crypto';
import type { Acl, Znode } from '@reeve/client';
import type { ZnodeRecord } from './side.ts';

/** Digests of a znode's data and ACL, for comparison. */
export interface Fingerprint {
  readonly data: string;
  readonly acl: string;
}

export function fingerprintRecord({ path, data, acl }: ZnodeRecord, format: RecordFormat): Fingerprint {
  return fingerprint({ data: format.toComparable(path, data), acl });
}

export function fingerprint({ data, acl }: Pick<ZnodeRecord, 'data' | 'acl'>): Fingerprint {
  return {
    data: data === null ? 'null' : createHash('sha1').update(data).digest('base64'),
    acl: acl.map(entryText).sort().join('\n'),
  };
}

function entryText({ perms, id }: Acl): string {
  return `${perms} ${id.scheme} ${id.id}`;
}

/** Describes an application's records that depend on metadata which a copy does not have. */
export interface RecordFormat {
  /** Returns the data to write to the target. It may add the source's metadata. */
  toCopy(path: string, znode: Znode): Buffer | null;
  /** Removes from either side's data whatever `toCopy` changes. */
  toComparable(path: string, data: Buffer | null): Buffer | null;
  /** Whether the copy must have the same data version as the source. */
  needsVersion(path: string): boolean;
}
