/* A stored nested workflow may continue the work of failed tasks, whose runs its payload lists in `resumes`. No new one does. */

import { isRecord } from '@reeve/base';
import { isTaskId, isWorkflow, type TaskId, type TaskSpec } from '@reeve/tasks';

/** An item of `resumes`. */
interface StoredRun {
  readonly taskId: TaskId;
  /** The number of the run. */
  readonly redriven: number;
}

/**
 * The failed tasks whose work a nested workflow continues. A root workflow's `resumes` is ignored, because its
 * submitter could name any workflow there and read its results.
 */
export function listPredecessors(spec: TaskSpec): readonly TaskId[] {
  return [...new Set(readResumes(spec).map(({ taskId }) => taskId))];
}

/** Returns the payload of a workflow with the predecessors of the stored task, if any, in place of its own. */
export function withPredecessorsOf(stored: TaskSpec | undefined, payload: unknown): unknown {
  if (!isRecord(payload)) return payload;
  const { resumes: _, ...rest } = payload;
  const resumes = stored === undefined ? [] : readResumes(stored);
  return resumes.length === 0 ? rest : { ...rest, resumes };
}

export function readResumes(spec: TaskSpec): readonly StoredRun[] {
  const { resumes } = spec.parent !== undefined && isWorkflow(spec) ? readPayload(spec) : {};
  return Array.isArray(resumes) ? resumes.filter((run) => isRecord(run) && isTaskId(String(run.taskId))) : [];
}

function readPayload({ work }: TaskSpec): Readonly<Record<string, unknown>> {
  return work.kind === 'handler' && isRecord(work.payload) ? work.payload : {};
}
