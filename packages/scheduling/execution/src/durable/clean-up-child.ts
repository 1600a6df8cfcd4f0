import { ignoreCodes } from '@reeve/base';
import type { TaskReport } from '@reeve/sdk/in-handler';
import { toChildEntryName } from '@reeve/tasks/journal';
import { findChildId, type ParentPass } from './undoable-child.ts';

/**
 * Retries the child of a repeated clean-up unless it has succeeded. Like a step, it keeps its idempotency key. A detached
 * child is a task of its own, which the retry of its parent leaves alone.
 */
export async function retryCleanUpChild(parent: ParentPass, key: string): Promise<void> {
  const { replay, submitter } = parent;
  // A child with an `undo` has an entry, and is retried by its submit.
  if (replay.undoesFor !== undefined || replay.entries.find(toChildEntryName(key)) !== undefined) return;
  const taskId = await findChildId(parent, key);
  const report = await submitter.call({ do: 'describe', taskId }).catch(ignoreCodes('task_unknown'));
  const { spec, status } = (report ?? {}) as Partial<TaskReport>;
  if (status === undefined || status.outcome === 'succeeded' || spec?.attached !== true) return;
  await submitter.call({ do: 'retry', taskId }).catch(ignoreCodes('task_not_finished'));
}
