import { createHash } from 'node:crypto';
import { newTaskId, type TaskId, taskIdTime } from '@reeve/tasks';
import type { ChildMark } from './child-request.ts';

/** The task whose attempt submits. */
export interface Parent {
  readonly taskId: TaskId;
  /** How often it was run again after it had finished: each time it begins anew, with new children. */
  readonly redriven: number;
}

/**
 * The id of a child: the same whenever its parent asks for it, so that an attempt finds what an earlier one has submitted.
 * By its time it goes behind its parent, and before all that was submitted later.
 */
export function childId({ taskId, redriven }: Parent, mark: ChildMark): TaskId {
  const name = 'key' in mark ? `key ${mark.key}` : `nth ${mark.nth}`;
  const digest = createHash('sha256').update(`${taskId} ${redriven} ${name}`).digest();
  return newTaskId(childTime(taskId), digest);
}

/** The time in the ids of a parent's children. */
export function childTime(parent: TaskId): number {
  return taskIdTime(parent) + 1;
}
