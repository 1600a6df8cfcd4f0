import type { TaskId, WorkerRecord } from '../records/task.ts';

/** A worker lists a task for this long after a failed transfer, which covers the pause before the next try. */
export const BLOB_WAIT_KEEP_MS = 10_000;

/** The reason of a task that a worker lists in `awaitingBlob`. */
export const BLOB_WAIT = {
  code: 'awaiting_blob',
  message: 'waiting for the blob store to serve or take a large value; see "reeve history status"',
} as const;

/** Lists the tasks that wait for the blob store, oldest first. */
export function listBlobWaits(workers: readonly { readonly record?: WorkerRecord | undefined }[]): readonly TaskId[] {
  return [...new Set(workers.flatMap(({ record }) => record?.awaitingBlob ?? []))].sort();
}
