import type { RequestOptions } from '@reeve/client';
import { type Family, FamilyStore, type FamilyTarget, type FamilyTask, readFamilyOutlines } from '@reeve/task-store';
import { hasOwnId } from '@reeve/task-store/child-id';
import { listOwnTasks, type TaskId } from '@reeve/tasks';
import type { WorkflowChanges } from './retry-undos.ts';

const NAMED_MAX = 5;

export interface Restart extends WorkflowChanges {
  readonly root: FamilyTask;
  readonly family: Family;
  readonly fresh: boolean;
}

/**
 * A submit with an `id` is idempotent in every run, so work that starts over gets such a child back. Returns a warning if
 * there are any.
 */
export async function findReusedChildrenWarning(
  target: FamilyTarget,
  restart: Restart,
  request: RequestOptions,
): Promise<string | undefined> {
  const reused: TaskId[] = [];
  const seen = new Set([restart.root.taskId]);
  let taskIds = restart.fresh
    ? restart.family.children
    : (restart.rewind?.children ?? (await listRestartedTasks(restart)));
  while (taskIds.length > 0 && reused.length <= NAMED_MAX) {
    // Deleting and resubmitting ids can form a cycle.
    const unseen = taskIds.filter((taskId) => !seen.has(taskId) && seen.add(taskId));
    const below: (readonly TaskId[])[] = [];
    for (const task of await readFamilyOutlines(target, unseen, request)) {
      const { parent } = task.spec;
      if (parent !== undefined && hasOwnId(task.taskId, parent)) reused.push(task.taskId);
      else if (task.kind !== 'plain') below.push((await new FamilyStore(target).read(task, request)).children);
    }
    taskIds = below.flat();
  }
  if (reused.length === 0) return undefined;
  const list = `${reused.slice(0, NAMED_MAX).join(', ')}${reused.length > NAMED_MAX ? ' and more' : ''}`;
  return `Children with their own \`id\` do not start over: ${list}. A submit with the same id gets the earlier outcome. To get a new child, create the id in a step, or leave it out.`;
}

async function listRestartedTasks({ root, family, resetSteps = [], workflow }: Restart): Promise<readonly TaskId[]> {
  const { findStepStates, readKeyStep, readStoredRun } = await import('@reeve/workflows');
  const definition = workflow ?? readStoredRun(root.spec.work)?.workflow;
  if (definition === undefined) return [];
  const states = findStepStates(definition, family.record.toRetried(resetSteps));
  const startsOver = (step: string) => resetSteps.includes(step) || states.get(step)?.isReached === false;
  return listOwnTasks(
    family.record.entries.filter((entry) => entry.kind === 'child' && startsOver(readKeyStep(entry.key))),
  );
}
