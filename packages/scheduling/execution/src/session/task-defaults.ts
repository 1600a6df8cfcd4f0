import type { AssignedTask } from '@reeve/task-store';
import { applyHandlerDefaults, findUnappliedOption, hasTooManyKeys, KEYS_MAX, type TaskError } from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';

/** Gives an assigned task the default options of its handler, unless its submitter set them. */
export function withHandlerDefaults(task: AssignedTask, { handlers }: WorkerPool): AssignedTask {
  const { spec, assignment } = task;
  if (spec.kind !== 'found' || spec.value.work.kind !== 'handler') return task;
  const defaults = handlers?.findDefaults(spec.value.work);
  if (defaults === undefined) return task;
  const value = applyHandlerDefaults(spec.value, defaults);
  const applied = { ...task, spec: { ...spec, value } };
  if (value.repeat !== 'once' || assignment.kind !== 'found') return applied;
  // The primary may not know yet that a reload has added `once`. This worker does not repeat the task anyway.
  return { ...applied, assignment: { ...assignment, value: { ...assignment.value, repeat: 'once' } } };
}

/** Returns the error for a task that would run without a default of its handler. */
export function findDefaultsError(
  { spec }: AssignedTask,
  { handlers, hasBegun }: { readonly handlers: WorkerPool['handlers']; readonly hasBegun: boolean },
): TaskError | undefined {
  if (hasBegun || spec.kind !== 'found' || spec.value.work.kind !== 'handler') return undefined;
  const { work } = spec.value;
  const problem = handlers?.findProblem(work);
  if (problem !== undefined) return { code: 'defaults_not_applied', message: problem };
  const keys = handlers?.findKeys(work);
  if (keys !== undefined && hasTooManyKeys(spec.value, keys)) {
    const message = `With the default keys of the handler "${work.handler}", the task has more than ${KEYS_MAX} concurrency keys. Submit it with fewer keys.`;
    return { code: 'defaults_not_applied', message };
  }
  const names = handlers?.findSubmitOnly(work);
  const name = names && findUnappliedOption(spec, names);
  if (name === undefined) return undefined;
  const message = `The handler "${work.handler}" has the default "${name}", which only a submit can apply. Submit with the handler object, or pass "${name}" with the task.`;
  return { code: 'defaults_not_applied', message };
}
