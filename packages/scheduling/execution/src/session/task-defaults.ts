import type { AssignedTask } from '@reeve/task-store';
import { applyHandlerDefaults } from '@reeve/tasks';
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
