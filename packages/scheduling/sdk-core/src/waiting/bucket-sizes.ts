import type { Coordination } from '@reeve/client';
import type { BucketSize } from './bucket-sample.ts';
import { readBucketStats } from './bucket-stats.ts';
import type { ScanOptions } from './task-scan.ts';

/** Reads the number of all tasks and of finished tasks per bucket, from znode stats. */
export async function readBucketSizes(client: Coordination, options: ScanOptions): Promise<readonly BucketSize[]> {
  const stats = await readBucketStats(client, options);
  return stats.map(({ name, tasks, statuses }) => ({ name, asked: tasks.numChildren, finished: statuses.numChildren }));
}
