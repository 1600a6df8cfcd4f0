import type { RequestOptions } from '@reeve/client';
import { type FoundKey, findThrottleEnd, isTaskId, type TaskId } from '@reeve/tasks';
import type { PrimaryTarget } from '../primary/primary-store.ts';
import { findRecord, listSmall, readSmall, selectExisting } from '../reads/read-records.ts';
import { readKeys } from './key-holders.ts';

export interface KeySearch extends PrimaryTarget {
  /** One of `buckets`. */
  readonly bucket: string;
  /** The primary's cached view. It saves reads, and is verified before anything is deleted. */
  readonly isGone: (taskId: TaskId) => boolean;
  readonly now: number;
}

/** Deletes a bucket's deduplication keys and receipts whose tasks are gone. Returns their numbers. */
export async function sweepKeys(
  search: KeySearch,
  options?: RequestOptions,
): Promise<Record<'checked' | 'deleted', number>> {
  const { client, layout, store, bucket, isGone, now } = search;
  const [hashes = []] = await listSmall(client, [`${layout.uniques}/${bucket}`], options);
  const results = await readSmall(client, hashes.map(layout.unique), options);
  const suspects = hashes.filter((_, i) => {
    const record = findRecord('unique', results[i]);
    return record !== undefined && isGone(record.taskId);
  });
  if (suspects.length === 0) return { checked: hashes.length, deleted: 0 };
  const found = [...(await readKeys(client, { layout, hashes: suspects }, options))];
  const unheld = found.filter(([, key]) => key.task === 'gone' && findThrottleEnd(key) <= now);
  // The next holder learns from the key that a cancelled predecessor may still be cleaning up, or that an older payload waits.
  const predecessors = unheld.flatMap(([, key]) => listPredecessors(key));
  const remaining = await selectExisting(client, { items: predecessors, toPath: layout.task }, options);
  const stale = unheld.filter(([, key]) => !listPredecessors(key).some((taskId) => remaining.has(taskId)));
  const toParts = ([hash, { marks, version }]: readonly [string, FoundKey]) => [
    ...marks.map((taskId) => ({ op: 'delete' as const, path: layout.unstarted(hash, taskId) })),
    { op: 'delete' as const, path: layout.unique(hash), version },
  ];
  const refusals = await store.write({ items: stale, toParts }, options);
  return { checked: hashes.length, deleted: refusals.filter((refusal) => refusal === undefined).length };
}

function listPredecessors({ follows, after }: FoundKey): readonly TaskId[] {
  return [follows ?? '', after ?? ''].filter(isTaskId);
}
