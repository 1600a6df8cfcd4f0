import type { WatchedEvent } from '@reeve/client';
import type { BucketStats } from '@reeve/sdk/following';
import { bucketOf, type Layout } from '@reeve/tasks';

/** What has happened in a bucket since it was made. */
interface BucketVersion {
  /** How many tasks and statuses were created or deleted. */
  changes: number;
  /** The zxid of the last of these. With it, a tree from a backup is not taken for the one that is known. */
  zxid: number;
  /** How many more statuses than tasks were deleted: a task that is run again loses its status alone. */
  reruns: number;
}

/** The buckets in which something has happened that no event has told. */
export interface MissedChanges {
  readonly changed: readonly string[];
  /** Those of them in which a task may have been run again. */
  readonly rerun: readonly string[];
}

/**
 * Counts the events of each bucket as the coordinator counts in the stats of its folders. Where both agree after a gap in
 * the watch, nothing was missed, and the bucket need not be listed. A server that tells no zxid with its events (ZooKeeper
 * before 3.9) never agrees on a bucket that has had one.
 */
export class BucketVersions {
  readonly #layout: Layout;
  readonly #known = new Map<string, BucketVersion>();

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  count({ type, path, zxid }: WatchedEvent): void {
    if (type !== 'created' && type !== 'deleted') return;
    const place = this.#layout.locate(path);
    if (place?.kind !== 'task' && place?.kind !== 'status') return;
    const version = this.#known.get(bucketOf(place.taskId));
    if (version === undefined) return;
    version.changes += 1;
    version.zxid = zxid;
    if (type === 'deleted') version.reruns += place.kind === 'status' ? 1 : -1;
  }

  /** Events that were counted have been dropped. */
  forget(): void {
    this.#known.clear();
  }

  /** Says what was missed, and counts on from these stats. */
  catchUp(stats: readonly BucketStats[]): MissedChanges {
    const [changed, rerun]: [string[], string[]] = [[], []];
    for (const bucket of stats) {
      const [known, present] = [this.#known.get(bucket.name), versionOf(bucket)];
      this.#known.set(bucket.name, present);
      if (known?.changes === present.changes && known.zxid === present.zxid) continue;
      changed.push(bucket.name);
      if (known?.reruns !== present.reruns) rerun.push(bucket.name);
    }
    return { changed, rerun };
  }
}

function versionOf({ tasks, statuses }: BucketStats): BucketVersion {
  return {
    changes: tasks.cversion + statuses.cversion,
    zxid: Math.max(tasks.pzxid, statuses.pzxid),
    reruns: deletionsIn(statuses) - deletionsIn(tasks),
  };
}

function deletionsIn({ cversion, numChildren }: BucketStats['tasks']): number {
  return (cversion - numChildren) / 2;
}
