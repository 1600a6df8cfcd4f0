/* A retry names the failed children of clean-ups that it does not run again, so that a refund is not overlooked. */
import type { RequestOptions } from '@reeve/client';
import {
  type Family,
  type FamilyTarget,
  type FamilyTask,
  findChildIds,
  readFamilyOutlines,
  readJournal,
} from '@reeve/task-store';
import { findRunEnd, isSettledChild, type JournalEntry, RecordError, type TaskId } from '@reeve/tasks';
import { listUndoableChildKeys, toFirstChildKey } from '@reeve/tasks/journal';

const NAMED_MAX = 10;

/** For a task that resumes. The retry runs the attached children again, and leaves the detached ones alone. */
export async function findSkippedCleanUps(
  target: FamilyTarget,
  parent: { readonly family: Family; readonly entries: readonly JournalEntry[] },
  request: RequestOptions,
): Promise<readonly TaskId[]> {
  const failed = await findFailed(target, parent, request);
  return failed.flatMap(({ taskId, spec }) => (spec.attached === false ? taskId : []));
}

/** For a task that starts over, from its first step or a later one. */
export async function findDiscardedCleanUps(
  target: FamilyTarget,
  { taskId, family }: { readonly taskId: TaskId; readonly family: Family },
  request: RequestOptions,
): Promise<readonly TaskId[]> {
  // A fresh retry is the remedy for an unreadable journal.
  const journal = await readJournal(target.client, { layout: target.layout, taskId }, request).catch((error) => {
    if (!(error instanceof RecordError)) throw error;
  });
  return (await findFailed(target, { family, entries: journal?.entries ?? [] }, request)).map((child) => child.taskId);
}

/** A child that a repeated clean-up has replaced does not count, because its retry would do the work twice. */
async function findFailed(
  target: FamilyTarget,
  { family, entries }: { readonly family: Family; readonly entries: readonly JournalEntry[] },
  request: RequestOptions,
): Promise<readonly FamilyTask[]> {
  const cleanUps = new Set(findRunEnd(entries)?.cleanUpChildren);
  // The submit of a child with an `undo` retries that child.
  for (const key of listUndoableChildKeys(entries)) cleanUps.delete(key);
  const keys = [...family.record.keys].filter((key) => cleanUps.has(toFirstChildKey(key)));
  const children = await readFamilyOutlines(target, [...findChildIds(family, keys)], request);
  const oldestFirst = children.toSorted((a, b) => a.znode.stat.czxid - b.znode.stat.czxid);
  const latest = new Map(oldestFirst.map((child) => [toFirstChildKey(child.spec.childKey ?? child.taskId), child]));
  return [...latest.values()].filter(({ status }) => status !== undefined && !isSettledChild(status));
}

/** The advice is conditional: if the retry keeps a charge, retrying its failed refund would refund a valid order. */
export function describeFailedCleanUps(root: TaskId, taskIds: readonly TaskId[]): string {
  const command = `"reeve tasks retry ${taskIds.slice(0, NAMED_MAX).join(' ')}"`;
  if (taskIds.length === 1)
    return `A child that a clean-up submitted did not succeed, and this retry does not run it again. Do not retry it if it reverses work that the task still uses. If it is still needed, run ${command}.`;
  const rest = taskIds.length > NAMED_MAX ? `, and find the others with "reeve tasks list --parent ${root}"` : '';
  return `${taskIds.length} children that clean-ups submitted did not succeed, and this retry does not run them again. Do not retry them if they reverse work that the task still uses. If they are still needed, run ${command}${rest}.`;
}
