import type { WritePriority } from '@reeve/base/write-priority';
import type { Span } from '@reeve/wire';

/** A create, or a `setData` that makes a znode larger. */
export interface GrowingWrite {
  readonly kind: 'create' | 'create_ephemeral' | 'set_data';
  readonly path: string;
  readonly data: Buffer | Span | null;
}

interface WriteClass {
  readonly priority: WritePriority;
  /** The footprint of the data that the write adds to. The owner of the most data is refused first. */
  readonly ownerBytes: number;
}

/** Returns the footprint of a subtree, or undefined if the znode does not exist. */
export type MeasureSubtree = (path: string) => number | undefined;

/** Classifies a write, or returns undefined for one that is never refused. Called only when the coordinator is full. */
export type ClassifyWrite = (write: GrowingWrite, measure: MeasureSubtree) => WriteClass | undefined;
