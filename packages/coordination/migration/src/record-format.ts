import type { Znode } from '@reeve/client';

/** Describes an application's records that depend on metadata which a copy does not have. */
export interface RecordFormat {
  /** Returns the data to write to the target. It may add the source's metadata. */
  toCopy(path: string, znode: Znode): Buffer | null;
  /** Removes from either side's data whatever `toCopy` changes. */
  toComparable(path: string, data: Buffer | null): Buffer | null;
  /** Whether the copy must have the same data version as the source. */
  needsVersion(path: string): boolean;
}
