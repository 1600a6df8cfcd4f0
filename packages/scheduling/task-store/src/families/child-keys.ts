import { ignoreCodes } from '@reeve/base';
import type { RequestOptions, TransactionPart } from '@reeve/client';
import { isHolding, type TaskId } from '@reeve/tasks';
import { readKeys } from '../keys/key-holders.ts';
import type { Target } from '../target.ts';

/** Bounds the size of the retry's transaction. */
const CHECKS_MAX = 500;

/** A descendant with a deduplication key, which the primary retries with its ancestor. */
export interface KeyedChild {
  readonly taskId: TaskId;
  readonly run: number;
  readonly keyHash: string;
}

interface CheckTarget extends Target {
  /** Throws what the retry of the child would throw. */
  checkRetry(child: KeyedChild): Promise<void>;
}

/**
 * Returns the operations that make a retry fail if another task takes a child's key before the write.
 *
 * @throws TaskStoreError `key_taken`
 */
export async function planChildKeyChecks(
  { client, layout, checkRetry }: CheckTarget,
  children: readonly KeyedChild[],
  options: RequestOptions,
): Promise<readonly TransactionPart[]> {
  if (children.length === 0) return [];
  const checked = children.slice(0, CHECKS_MAX);
  const keys = await readKeys(client, { layout, hashes: checked.map(({ keyHash }) => keyHash) }, options);
  for (const child of checked) {
    const holder = keys.get(child.keyHash);
    if (holder !== undefined && holder.taskId !== child.taskId && isHolding(holder))
      await checkRetry(child).catch(ignoreCodes('task_unknown', 'task_not_finished', 'task_superseded'));
  }
  return [...keys].map(([hash, { version }]) => ({ op: 'check', path: layout.unique(hash), version }));
}
