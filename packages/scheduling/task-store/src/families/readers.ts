/* A reader of a task is its parent, or a task that has joined it. It reads the task's outcome again in each replay. */

import type { RequestOptions } from '@reeve/client';
import { isSettledChild, type TaskId, taskIdTime } from '@reeve/tasks';
import type { Target } from '../target.ts';
import type { TaskRun } from '../tasks/run-guard.ts';
import { childTime } from './child-id.ts';
import { type FamilyTask, readFamilyOutlines } from './family-task.ts';

/** A reader, followed by the ancestors whose next replay or retry resumes it. Only the last can be unfinished. */
export type ReaderLine = readonly [FamilyTask, ...FamilyTask[]];

/** Returns the parent whose replay submits this task again. It skips a task that was submitted inside a step. */
export function findReplayingParent({ taskId, spec }: Omit<TaskRun, 'znode'>): TaskId | undefined {
  const { parent, attached } = spec ?? {};
  return parent !== undefined && (attached !== undefined || taskIdTime(taskId) === childTime(parent))
    ? parent
    : undefined;
}

/** Reads the line of each reader that exists. */
export async function readLines(
  target: Target,
  readers: readonly TaskId[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, ReaderLine>> {
  const tasks = new Map<TaskId, FamilyTask>();
  for (let unread = [...new Set(readers)]; unread.length > 0;) {
    const found = await readFamilyOutlines(target, unread, options);
    for (const task of found) tasks.set(task.taskId, task);
    unread = [...new Set(found.flatMap((task) => findResumer(task) ?? []))].filter((taskId) => !tasks.has(taskId));
  }
  const lines = new Map<TaskId, ReaderLine>();
  for (const reader of readers.flatMap((taskId) => tasks.get(taskId) ?? [])) {
    const line: [FamilyTask, ...FamilyTask[]] = [reader];
    for (let task = reader; ;) {
      const parent = tasks.get(findResumer(task) as TaskId);
      // Stop at a cycle, which deleting and resubmitting ids can form.
      if (parent === undefined || line.includes(parent) || !isResumedBy(task, parent)) break;
      line.push(parent);
      task = parent;
    }
    lines.set(reader.taskId, line);
  }
  return lines;
}

/** Returns the task that keeps a reader from being finished for good: itself, or an ancestor that may resume it. */
export function findUnfinished(line: ReaderLine): FamilyTask | undefined {
  return line.find(({ finishedZxid }) => finishedZxid === undefined);
}

/** Whether the replays of a task reuse a child with this czxid. */
export function isReusing({ kind, journalZxid = 0 }: FamilyTask, childZxid: number): boolean {
  return kind === 'workflow' || (kind === 'durable' && journalZxid < childZxid);
}

function findResumer({ kind, status, spec }: FamilyTask): TaskId | undefined {
  return kind !== 'plain' && status !== undefined && !isSettledChild(status) ? spec.parent : undefined;
}

/**
 * Whether the parent will resume this failed child. A durable parent does so only in a retry, not in the run in which
 * the child failed.
 */
function isResumedBy(child: FamilyTask, parent: FamilyTask): boolean {
  if (!isReusing(parent, child.znode.stat.czxid)) return false;
  if (parent.kind === 'workflow') return true;
  const isRetriedSince = parent.run > 0 && parent.znode.stat.mzxid > (child.finishedZxid ?? 0);
  return child.spec.attached === true && (parent.finishedZxid !== undefined || isRetriedSince);
}
