import { ignoreCodes } from '@reeve/base';
import type { TaskStatus } from '@reeve/tasks';
import { toChildEntryName } from '@reeve/tasks/journal';
import type { FailureTest } from './repeated-clean-ups.ts';
import { findChildId, type ParentPass } from './undoable-child.ts';

/** Retries the child of a repeated clean-up unless it has succeeded. Like a step, it keeps its idempotency key. */
export async function retryCleanUpChild(parent: ParentPass, key: string, isDue: FailureTest): Promise<void> {
  const { replay, submitter } = parent;
  // A child with an `undo` has an entry, and is retried by its submit.
  if (replay.undoesFor !== undefined || replay.entries.find(toChildEntryName(key)) !== undefined) return;
  const taskId = await findChildId(parent, key);
  const report = await submitter.call({ do: 'describe', taskId }).catch(ignoreCodes('task_unknown'));
  const { status } = (report ?? {}) as { readonly status?: TaskStatus };
  if (status === undefined || status.outcome === 'succeeded' || !isDue(taskId, status)) return;
  await submitter.call({ do: 'retry', taskId }).catch(ignoreCodes('task_not_finished'));
}
