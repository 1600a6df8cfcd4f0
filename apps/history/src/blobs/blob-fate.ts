import type { TaskId } from '@reeve/tasks';

/** What the catalog knows about a blob. Times are on the clocks of the history processes. */
export interface BlobEntry {
  readonly namespace: string;
  readonly taskId: TaskId;
  readonly id: string;
  readonly bytes: number;
  readonly uploadedAt: number;
  /** When the collector looks at it next. */
  readonly checkAt: number;
  /** Since when the collector has found no reference to it in the tree. */
  readonly releasedAt: number | null;
  /** 1 once its task was erased, or its `retain` has passed. */
  readonly erased: number;
}

export interface BlobTimes {
  /** How long a blob outlives its last reference in the tree: for a restored backup, and for a write in flight. */
  readonly graceMs: number;
  /** The bounds of the time between two checks of a blob that is in use. */
  readonly checkMsMin: number;
  readonly checkMsMax: number;
}

export const BLOB_TIMES: BlobTimes = { graceMs: 86_400_000, checkMsMin: 30_000, checkMsMax: 600_000 };

export interface BlobUse {
  /** `unreferenced`: its task exists. `foreign`: it was uploaded for another tree, about which this one knows nothing. */
  readonly inTree: 'referenced' | 'unreferenced' | 'no_task' | 'foreign';
  readonly isArchived: boolean;
}

export type BlobFate = 'delete' | Pick<BlobEntry, 'checkAt' | 'releasedAt'>;

/** Decides whether to delete a blob. Unless it is erased, that takes two checks with the grace period between them. */
export function decideFate(
  entry: BlobEntry,
  { inTree, isArchived }: BlobUse,
  times: BlobTimes & { readonly now: number },
): BlobFate {
  const { now, graceMs, checkMsMin, checkMsMax } = times;
  const ageMs = entry.erased === 1 ? 0 : now - entry.uploadedAt;
  const soon = now + Math.min(checkMsMax, Math.max(checkMsMin, ageMs));
  if (inTree === 'referenced') return { checkAt: soon, releasedAt: null };
  // A task that exists may be about to refer to the blob.
  if (entry.erased === 1 && inTree !== 'unreferenced' && !isArchived) return 'delete';
  if (inTree === 'foreign' && entry.releasedAt === null) return { checkAt: now + graceMs, releasedAt: null };
  const releasedAt = entry.releasedAt ?? now;
  // The deletion of a run has its blobs checked at once.
  if (isArchived) return { checkAt: now + graceMs, releasedAt };
  if (now >= releasedAt + graceMs) return 'delete';
  const mayChange = entry.releasedAt === null || entry.erased === 1;
  return { checkAt: mayChange ? soon : releasedAt + graceMs, releasedAt };
}
