/* A retry leaves detached children alone. It names those that failed to clean up, so that a refund is not overlooked. */
import type { RequestOptions } from '@reeve/client';
import { type AdoptionTarget, type Family, findChildIds, readFamilyOutlines } from '@reeve/task-store';
import { findRunEnd, isSettledChild, type JournalEntry, type TaskId } from '@reeve/tasks';
import { listUndoableChildKeys, toFirstChildKey } from '@reeve/tasks/journal';

const NAMED_MAX = 10;

/** Finds the detached children of a durable task's clean-up that have ended without success. */
export async function findFailedCleanUps(
  target: AdoptionTarget,
  { family, entries }: { readonly family: Family; readonly entries: readonly JournalEntry[] },
  request: RequestOptions,
): Promise<readonly TaskId[]> {
  const cleanUps = new Set(findRunEnd(entries)?.cleanUpChildren);
  // The submit of a child with an `undo` retries that child.
  for (const key of listUndoableChildKeys(entries)) cleanUps.delete(key);
  const keys = [...family.record.keys].filter((key) => cleanUps.has(toFirstChildKey(key)));
  const children = await readFamilyOutlines(target, [...findChildIds(family, keys)], request);
  return children.flatMap(({ taskId, spec, status }) =>
    spec.attached === false && status !== undefined && !isSettledChild(status) ? taskId : [],
  );
}

export function describeFailedCleanUps(taskIds: readonly TaskId[]): string {
  const command = `"reeve tasks retry ${taskIds.slice(0, NAMED_MAX).join(' ')}"`;
  if (taskIds.length === 1)
    return `A clean-up submitted a detached child that did not succeed, and this retry does not run it again. If it is still needed, run ${command}.`;
  const rest = taskIds.length > NAMED_MAX ? ', and find the others with "reeve tasks list --parent"' : '';
  return `Clean-ups submitted ${taskIds.length} detached children that did not succeed, and this retry does not run them again. If they are still needed, run ${command}${rest}.`;
}
