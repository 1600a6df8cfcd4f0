import { hash } from 'node:crypto';
import { newTaskId, type TaskId, taskIdTime } from '@reeve/tasks';
import type { ChildMark } from './child-request.ts';

const EARLIER_RUNS_MAX = 8;

/** The task whose attempt submits a child. */
export interface Parent {
  readonly taskId: TaskId;
  /** The number of manual retries. Each one starts over with new children. */
  readonly redriven: number;
}

/**
 * Derives the id of a child deterministically, so that a later attempt finds the children of an earlier one. It sorts
 * after the parent and before tasks submitted later.
 */
export function childId({ taskId, redriven }: Parent, mark: ChildMark): TaskId {
  const name = 'key' in mark ? `key ${mark.key}` : `nth ${mark.nth}`;
  const digest = hash('sha256', `${taskId} ${redriven} ${name}`, 'buffer');
  return newTaskId(childTime(taskId), digest);
}

/** Returns the ids that this child had in the parent's latest earlier runs. */
export function listEarlierChildIds({ taskId, redriven }: Parent, mark: ChildMark): readonly TaskId[] {
  const length = Math.min(redriven, EARLIER_RUNS_MAX);
  return Array.from({ length }, (_, back) => childId({ taskId, redriven: redriven - 1 - back }, mark));
}

/** The timestamp in the ids of a parent's children. */
export function childTime(parent: TaskId): number {
  return taskIdTime(parent) + 1;
}
