import type { Coordination, ReadPart, RequestOptions } from '@reeve/client';
import { decodeUnique, type FoundKey, findThrottleEnd, isTaskId, type Layout, type TaskId } from '@reeve/tasks';
import type { PrimaryStore } from '../primary/primary-store.ts';
import { existAll, readParts, SMALL_READS_PER_REQUEST, toRecordResult } from '../reads/read-records.ts';
import { readKeys } from './key-holders.ts';

export interface KeySearch {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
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
  const [listed] = await client.multiRead([{ op: 'getChildren', path: `${layout.uniques}/${bucket}` }], options);
  const hashes = listed !== undefined && 'children' in listed ? listed.children : [];
  const parts = hashes.map((hash): ReadPart => ({ op: 'getData', path: layout.unique(hash) }));
  const results = await readParts(client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
  const suspects = hashes.filter((_, i) => {
    const record = toRecordResult('unique', results[i], decodeUnique);
    return record.kind === 'found' && isGone(record.value.taskId);
  });
  if (suspects.length === 0) return { checked: hashes.length, deleted: 0 };
  const found = [...(await readKeys(client, { layout, hashes: suspects }, options))];
  const unheld = found.filter(([, key]) => key.task === 'gone' && findThrottleEnd(key) <= now);
  // The next holder learns from the key that a cancelled predecessor may still be cleaning up, or that an older payload waits.
  const predecessors = unheld.flatMap(([, key]) => listPredecessors(key));
  const paths = predecessors.map((taskId) => layout.task(taskId));
  const exists = await existAll(client, paths, options);
  const remaining = new Set(predecessors.filter((_, at) => exists[at]));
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
