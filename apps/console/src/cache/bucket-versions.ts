import type { WatchedEvent } from '@reeve/client';
import type { BucketStats } from '@reeve/sdk/following';
import { bucketOf, type Layout } from '@reeve/tasks';

/** Change counters of one bucket. */
interface BucketVersion {
  /** Number of task and status znodes created or deleted. */
  changes: number;
  /** The zxid of the last change. It distinguishes a tree restored from a backup. */
  zxid: number;
  /** Status deletions minus task deletions. A retry deletes only the status. */
  retries: number;
}

/** Buckets with changes for which no watch event arrived. */
export interface MissedChanges {
  readonly changed: readonly string[];
  /** The changed buckets in which a task may have been retried. */
  readonly retried: readonly string[];
}

/**
 * Counts each bucket's events the way the coordinator counts them in the parent znodes' stats. If both agree after a
 * gap in the watch, nothing was missed and the bucket need not be listed. ZooKeeper before 3.9 sends no zxid with
 * events, so there a bucket that had an event never agrees.
 */
export class BucketVersions {
  readonly #layout: Layout;
  readonly #known = new Map<string, BucketVersion>();

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  count({ type, path, zxid }: WatchedEvent): void {
    if (type !== 'created' && type !== 'deleted') return;
    const location = this.#layout.locate(path);
    if (location?.kind !== 'task' && location?.kind !== 'status') return;
    const version = this.#known.get(bucketOf(location.taskId));
    if (version === undefined) return;
    version.changes += 1;
    version.zxid = zxid;
    if (type === 'deleted') version.retries += location.kind === 'status' ? 1 : -1;
  }

  /** Resets the counters after counted events were dropped. */
  forget(): void {
    this.#known.clear();
  }

  /** Returns the missed changes and continues counting from these stats. */
  catchUp(stats: readonly BucketStats[]): MissedChanges {
    const [changed, retried]: [string[], string[]] = [[], []];
    for (const bucket of stats) {
      const [known, present] = [this.#known.get(bucket.name), toVersion(bucket)];
      this.#known.set(bucket.name, present);
      if (known?.changes === present.changes && known.zxid === present.zxid) continue;
      changed.push(bucket.name);
      if (known?.retries !== present.retries) retried.push(bucket.name);
    }
    return { changed, retried };
  }
}

function toVersion({ tasks, statuses }: BucketStats): BucketVersion {
  return {
    changes: tasks.cversion + statuses.cversion,
    zxid: Math.max(tasks.pzxid, statuses.pzxid),
    retries: countDeletions(statuses) - countDeletions(tasks),
  };
}

function countDeletions({ cversion, numChildren }: BucketStats['tasks']): number {
  return (cversion - numChildren) / 2;
}
