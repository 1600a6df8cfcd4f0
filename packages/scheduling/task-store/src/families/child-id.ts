import { hash } from 'node:crypto';
import { deriveTaskId, type TaskId, taskIdTime } from '@reeve/tasks';

/** The task whose attempt submits a child. */
export interface Parent {
  readonly taskId: TaskId;
  /** The run from which the ids of its children derive. */
  readonly run: number;
}

/** Identifies a child by submit order or by key. */
export type ChildMark = { readonly nth: number } | { readonly key: string };

/**
 * Derives the id of a child deterministically, so that a later attempt finds the children of an earlier one. It sorts
 * after the parent and before tasks submitted later.
 */
export function childId({ taskId, run }: Parent, mark: ChildMark): TaskId {
  const name = 'key' in mark ? `key ${mark.key}` : `nth ${mark.nth}`;
  return deriveTaskId(childTime(taskId), hash('sha256', `${taskId} ${run} ${name}`));
}

/** The timestamp in the ids of a parent's children. */
export function childTime(parent: TaskId): number {
  return taskIdTime(parent) + 1;
}

/** Whether a child's id was chosen by its submitter, and not derived from its parent. */
export function hasOwnId(child: TaskId, parent: TaskId): boolean {
  return taskIdTime(child) !== childTime(parent);
}
