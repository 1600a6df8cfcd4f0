import type { Coordination, Stat } from '@reeve/client';
import { buckets } from '@reeve/tasks';
import type { ScanOptions } from './task-scan.ts';

/** The fields of a stat that describe the children. */
type FolderStat = Pick<Stat, 'cversion' | 'numChildren' | 'pzxid'>;

/** The stats of a bucket's task and status znodes. */
export interface BucketStats {
  readonly name: string;
  readonly tasks: FolderStat;
  readonly statuses: FolderStat;
}

const NO_FOLDER: FolderStat = { cversion: 0, numChildren: 0, pzxid: 0 };

export async function readBucketStats(
  client: Coordination,
  { layout, request }: ScanOptions,
): Promise<readonly BucketStats[]> {
  const parts = [layout.tasks, layout.statuses].flatMap((folder) =>
    buckets.map((bucket) => ({ op: 'getData', path: `${folder}/${bucket}` }) as const),
  );
  const results = await client.multiRead(parts, request);
  const stats = results.map((result) => ('stat' in result ? result.stat : NO_FOLDER));
  return buckets.map((name, at) => ({
    name,
    tasks: stats[at] ?? NO_FOLDER,
    statuses: stats[buckets.length + at] ?? NO_FOLDER,
  }));
}
