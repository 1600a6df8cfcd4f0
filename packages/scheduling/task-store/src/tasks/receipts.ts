/*
 * A submit that joins another task creates nothing under its own id, so its repetition could create a task once the key is free.
 * A receipt records which task a submit with a given id has got. It is stored like a deduplication key, so the primary of every
 * release deletes it after that task.
 */

import type { RequestOptions, TransactionPart } from '@reeve/client';
import { encodeUnique, type TaskId } from '@reeve/tasks';
import { readSmall, requireReadable, selectExisting } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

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
  { client, layout }: Target,
  submits: readonly { readonly taskId: TaskId; readonly hash: string }[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, Receipt>> {
  if (submits.length === 0) return new Map();
  const paths = submits.map(({ taskId, hash }) => layout.unique(`id-${hash.slice(0, KEY_HASH_DIGITS)}-${taskId}`));
  const records = (await readSmall(client, paths, options)).map((result) => requireReadable('unique', result));
  const named = records.flatMap((record) => record?.value.taskId ?? []);
  const retained = await selectExisting(client, { items: named, toPath: layout.task }, options);
  return new Map(
    submits.map((submit, at) => {
      const { version, value: { taskId } = {} } = records[at] ?? {};
      return [
        submit.taskId,
        { path: paths[at] as string, version, taskId: taskId && retained.has(taskId) ? taskId : undefined },
      ];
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
