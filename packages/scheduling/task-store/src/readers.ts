/* A reader of a task is its parent, or a task that has joined it. It reads the task's outcome again in each replay. */

import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import { decodeStatus, isWorkflow, type Layout, type TaskId, type TaskSpec, taskIdTime } from '@reeve/tasks';
import { readOutlines } from './read-pages.ts';
import { toRecordResult, toSpecResult } from './read-records.ts';

interface Target {
  readonly client: Coordination;
  readonly layout: Layout;
}

export interface ActiveReader {
  readonly spec: TaskSpec;
  readonly journal: ReadResult | undefined;
  /** The reader itself, or the outer workflow that continues its work. */
  readonly unfinished: TaskId;
}

/** Whether a replay of the parent submits this child again. It skips a task that was submitted inside a step. */
export function isReplayed(taskId: TaskId, { parent, attached }: TaskSpec): boolean {
  return attached !== undefined || (parent !== undefined && taskIdTime(taskId) === taskIdTime(parent) + 1);
}

/**
 * Returns the parent of a nested workflow, sharded task or broadcast. If that is a workflow, its retry does not retry the
 * failed task, but submits a successor that reuses the task's steps.
 */
export function findOuter(taskId: TaskId, spec: TaskSpec): TaskId | undefined {
  const { parent } = spec;
  // Deleting and resubmitting ids can form a cycle.
  return parent !== undefined && isWorkflow(spec) && taskIdTime(parent) < taskIdTime(taskId) ? parent : undefined;
}

/** Selects the readers that are unfinished, and the nested workflows that have failed within an unfinished workflow. */
export async function findActiveReaders(
  target: Target,
  readers: readonly TaskId[],
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, ActiveReader>> {
  const { client, layout } = target;
  const active = new Map<TaskId, ActiveReader>();
  const distinct = [...new Set(readers)];
  if (distinct.length === 0) return active;
  const statuses = distinct.map((taskId) => layout.status(taskId));
  const unsuccessful = (await readOutlines(client, statuses, options)).flatMap((end, at) => {
    const status = toRecordResult('status', end, decodeStatus);
    if (status.kind === 'found' && status.value.outcome === 'succeeded') return [];
    return [{ taskId: distinct[at] as TaskId, isFinished: end.ok }];
  });
  const paths = unsuccessful.flatMap(({ taskId }) => [layout.task(taskId), layout.stepsOf(taskId)]);
  const records = await readOutlines(client, paths, options);
  const failed: { readonly taskId: TaskId; readonly spec: TaskSpec; readonly outer: TaskId }[] = [];
  for (const [at, { taskId, isFinished }] of unsuccessful.entries()) {
    const spec = toSpecResult(records[2 * at]);
    if (spec.kind !== 'found') continue;
    const outer = findOuter(taskId, spec.value);
    if (!isFinished) active.set(taskId, { spec: spec.value, journal: records[2 * at + 1], unfinished: taskId });
    else if (outer !== undefined) failed.push({ taskId, spec: spec.value, outer });
  }
  const outerIds = failed.map(({ outer }) => outer);
  const outers = await findActiveReaders(target, outerIds, options);
  for (const { taskId, spec, outer } of failed) {
    const found = outers.get(outer);
    if (found && isWorkflow(found.spec)) active.set(taskId, { spec, journal: undefined, unfinished: found.unfinished });
  }
  return active;
}
