import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AssignedTask } from '@reeve/task-store';
import {
  applyHandlerDefaults,
  findBatchKey,
  findUnappliedOption,
  hasTooManyKeys,
  KEYS_MAX,
  type TaskError,
  toProtection,
} from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';

/** Gives an assigned task the default options of its handler, unless its submitter set them. */
export function withHandlerDefaults(task: AssignedTask, { handlers }: WorkerPool): AssignedTask {
  const { spec, assignment } = task;
  if (spec.kind !== 'found' || spec.value.work.kind !== 'handler') return task;
  const defaults = handlers.findDefaults(spec.value.work);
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
  const problem = handlers.findProblem(work);
  if (problem !== undefined) return { code: 'defaults_not_applied', message: problem };
  const keys = handlers.findKeys(work);
  if (keys !== undefined && hasTooManyKeys(spec.value, keys)) {
    const message = `With the default keys of the handler "${work.handler}", the task has more than ${KEYS_MAX} concurrency keys. Submit it with fewer keys.`;
    return { code: 'defaults_not_applied', message };
  }
  const names = handlers.findSubmitOnly(work);
  const name = names && findUnappliedOption(spec, names);
  if (name === undefined) return undefined;
  const message = `The handler "${work.handler}" has the default "${name}", which only a submit can apply. Submit with the handler object, or pass "${name}" with the task.`;
  return { code: 'defaults_not_applied', message };
}

/** Returns the error for a task that lacks the tag by which its batch handler groups tasks. */
export function findBatchError({ spec }: AssignedTask, { handlers }: WorkerPool): TaskError | undefined {
  if (spec.kind !== 'found' || spec.value.work.kind !== 'handler') return undefined;
  const by = handlers.findBatch(spec.value.work)?.by;
  if (by === undefined || findBatchKey(spec.value, by) !== undefined) return undefined;
  const message = `The batch handler "${spec.value.work.handler}" groups its tasks by the tag "${by}", which this task lacks. Submit it again with that tag and "retryOf", or use "Edit and rerun" in the console. To add "by" to a handler, first tag its new tasks and let the others finish.`;
  return { code: 'batch_key_missing', message };
}

/** Whether the handler can take these attempts in one call. It, or a spec, may have changed since the primary grouped them. */
export function fitsHandler(specs: readonly AttemptSpec[], { handlers }: WorkerPool): boolean {
  const work = specs[0]?.work;
  const policy = work?.kind === 'handler' ? handlers.findBatch(work) : undefined;
  if (policy === undefined || specs.length > policy.size) return false;
  const keys = new Set(specs.map((spec) => findBatchKey(spec, policy.by)));
  return keys.size === 1 && new Set(specs.map(toProtection)).size === 1;
}
