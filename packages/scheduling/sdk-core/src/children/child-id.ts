import { type ChildMark, childId, type Parent } from '@reeve/task-store/child-id';
import type { TaskId } from '@reeve/tasks';

export { childId, childTime, type Parent } from '@reeve/task-store/child-id';

const EARLIER_RUNS_MAX = 8;

/** Returns the ids that this child had in the parent's latest earlier runs. */
export function listEarlierChildIds({ taskId, run }: Parent, mark: ChildMark): readonly TaskId[] {
  const length = Math.min(run, EARLIER_RUNS_MAX);
  return Array.from({ length }, (_, back) => childId({ taskId, run: run - 1 - back }, mark));
}
