import type { FamilyTask } from '@reeve/task-store';
import type { Workflow } from '@reeve/workflows';
import { ReeveError } from '../reeve-error.ts';

/** @throws ReeveError `invalid_argument` unless a retry can begin from the step */
export function requireStep({ steps }: Workflow, name: string): void {
  if (!Object.hasOwn(steps, name)) {
    const advice = `Available steps: ${Object.keys(steps).join(', ')}.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Unknown step ${JSON.stringify(name.slice(0, 200))}.`);
  }
  const undoes = steps[name]?.undoes;
  if (undoes !== undefined) {
    const advice = `Name the step that it undoes, "${undoes}". Any retry completes an undo that has failed.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Cannot retry from the undo step "${name}".`);
  }
}

/**
 * For a retry that starts steps over by deleting their tasks. A sleep or signal step has none, so it would keep its outcome
 * unless a step before it runs again.
 *
 * @throws ReeveError `refused`
 */
export async function requireForgettable({ taskId, spec }: FamilyTask, names: readonly string[]): Promise<void> {
  const { isWaitStep, listStepsFrom, readStoredRun } = await import('@reeve/workflows');
  const workflow = readStoredRun(spec.work)?.workflow;
  if (workflow === undefined) return;
  const waits = Object.entries(workflow.steps).flatMap(([name, step]) => (isWaitStep(step) ? name : []));
  const restarted = listStepsFrom(workflow, (name) => names.includes(name) && !waits.includes(name));
  const kept = waits.find((name) => names.includes(name) && !restarted.has(name));
  if (kept === undefined) return;
  const advice = 'Retry from a step before or after it, or start over with `fresh` (--fresh).';
  const message = `Cannot start the sleep or signal step "${kept}" over, because a worker older than version 1.3 has run the workflow, or could run it.`;
  throw new ReeveError({ code: 'refused', taskId, advice }, message);
}
