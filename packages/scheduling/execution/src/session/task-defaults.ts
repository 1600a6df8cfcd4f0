import type { AssignedTask } from '@reeve/task-store';
import { applyHandlerDefaults } from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';

/** Gives an assigned task the retries, timeout and retention of its handler, unless its submitter set them. */
export function withHandlerDefaults(task: AssignedTask, { handlers }: WorkerPool): AssignedTask {
  const { spec } = task;
  if (spec.kind !== 'found' || spec.value.work.kind !== 'handler') return task;
  const defaults = handlers?.findDefaults(spec.value.work);
  if (defaults === undefined) return task;
  return { ...task, spec: { ...spec, value: applyHandlerDefaults(spec.value, defaults) } };
}
