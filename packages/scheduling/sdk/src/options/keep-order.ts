import { canKeepOrder, hasFeature, hasOrderedSteps, type PrimaryRecord, type TaskSpec } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from '../submit/argument-checks.ts';
import { invalid } from '../submit/invalid-task.ts';
import type { TaskOptions } from './submit-options.ts';

/** @throws ReeveError `invalid_task` */
export function parseKeepOrder({ keepOrder = false }: TaskOptions): boolean {
  if (typeof keepOrder === 'boolean') return keepOrder;
  throw invalid(`Invalid keepOrder ${quoteValue(keepOrder)}.`, 'Use true or false.');
}

/** Applies the option `keepOrder` to a spec. @throws ReeveError `invalid_task` */
export function withKeepOrder(spec: TaskSpec, options: TaskOptions): TaskSpec {
  if (!parseKeepOrder(options)) return spec;
  if (canKeepOrder(spec)) return { keepOrder: true, ...spec };
  const advice = 'Add a key such as "serial:account-7" to "keys" (--key), or remove "keepOrder".';
  throw invalid('"keepOrder" requires a serial key.', advice);
}

/** Whether the task, or one of its steps or shards, has `keepOrder`. */
export function usesKeepOrder({ keepOrder, work }: Pick<TaskSpec, 'keepOrder' | 'work'>): boolean {
  return keepOrder === true || (work.kind === 'handler' && hasOrderedSteps(work));
}

/** Returns the error for a task with `keepOrder`, if the primary would ignore that option. */
export function findKeepOrderRefusal(primary: PrimaryRecord | undefined): ReeveError | undefined {
  if (primary === undefined || hasFeature(primary, 'keep_order')) return undefined;
  const message = `The primary master ${primary.masterId} runs a release before 1.3, which ignores "keepOrder".`;
  const advice = 'Upgrade the masters first.';
  return new ReeveError({ code: 'refused', reason: 'primary_outdated', advice }, message);
}
