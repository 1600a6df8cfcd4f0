import type { Coordination } from '@reeve/client';
import type { BucketSize } from './bucket-sample.ts';
import { readBucketStats } from './bucket-stats.ts';
import type { ScanOptions } from './task-scan.ts';

/** Reads how many tasks were asked for, and how many are finished: told by the stats of their folders. */
export async function readBucketSizes(client: Coordination, options: ScanOptions): Promise<readonly BucketSize[]> {
  const stats = await readBucketStats(client, options);
  return stats.map(({ name, tasks, statuses }) => ({ name, asked: tasks.numChildren, finished: statuses.numChildren }));
}
