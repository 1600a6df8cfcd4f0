/*
 * A submit that joins another task creates nothing under its own id, so its repetition could create a task once the key is free.
 * A receipt records which task a submit with a given id has got. It is stored like a deduplication key, so the primary of every
 * release deletes it after that task.
 */
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import { decodeUnique, encodeUnique, type Layout, type TaskId } from '@reeve/tasks';
import { existAll, readParts, SMALL_READS_PER_REQUEST, toRecordResult } from '../reads/read-records.ts';

/** A submit with the same id and another key is no repetition. */
const KEY_HASH_DIGITS = 12;

/** The receipt of a submit, as it was read. */
export interface Receipt {
  readonly path: string;
  /** Undefined if there is none yet. */
  readonly version: number | undefined;
  /** The task that an earlier submit has created or joined, unless it is deleted. */
  readonly taskId: TaskId | undefined;
}

/** Returns the receipts by the id of their submit. */
export async function readReceipts(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  submits: readonly { readonly taskId: TaskId; readonly hash: string }[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, Receipt>> {
  if (submits.length === 0) return new Map();
  const paths = submits.map(({ taskId, hash }) => layout.unique(`id-${hash.slice(0, KEY_HASH_DIGITS)}-${taskId}`));
  const parts = paths.map((path) => ({ op: 'getData', path }) as const);
  const results = await readParts(client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
  const records = results.map((result) => {
    const record = toRecordResult('unique', result, decodeUnique);
    if (record.kind === 'unreadable') throw record.error;
    return record.kind === 'found' ? record : undefined;
  });
  const named = records.flatMap((record) => record?.value.taskId ?? []);
  const exists = await existAll(
    client,
    named.map((taskId) => layout.task(taskId)),
    options,
  );
  const retained = new Set<TaskId | undefined>(named.filter((_, at) => exists[at]));
  return new Map(
    submits.map((submit, at) => {
      const { version, value: { taskId } = {} } = records[at] ?? {};
      return [submit.taskId, { path: paths[at] as string, version, taskId: retained.has(taskId) ? taskId : undefined }];
    }),
  );
}

/** Builds the write of a receipt. Of two concurrent submits with one id, it refuses the second. */
export function toReceiptParts(receipt: Receipt | undefined, taskId: TaskId): readonly TransactionPart[] {
  if (receipt === undefined) return [];
  const { path, version } = receipt;
  const data = encodeUnique({ taskId });
  return [version === undefined ? { op: 'create', path, data } : { op: 'setData', path, data, version }];
}
