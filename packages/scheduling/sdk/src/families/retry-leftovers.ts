import type { RequestOptions } from '@reeve/client';
import { type AdoptionTarget, readFamilyOutlines } from '@reeve/task-store';
import { type ChildLink, type FamilyEntry, listOwnTasks } from '@reeve/tasks';
import type { Restart } from './reused-children.ts';

/** The work that a retry leaves in place, although it has an undo step. */
export interface Leftovers {
  /** They let a run that fails name that work. */
  readonly entries: readonly FamilyEntry[];
  readonly warning: string;
}

/** Finds the succeeded steps that the retry of a workflow starts over or drops, and that have not been undone. */
export async function findLeftovers(
  target: AdoptionTarget,
  { root, family: { record }, fresh, resetSteps = [], workflow }: Restart,
  request: RequestOptions,
): Promise<Leftovers | undefined> {
  const library = await import('@reeve/workflows');
  const stored = library.readStoredRun(root.spec.work)?.workflow;
  if (stored === undefined) return undefined;
  const inPlace = library.listStepsInPlace(stored, record);
  const continued = new Set<string>();
  if (inPlace.length > 0 && !fresh) {
    const tasks = await readFamilyOutlines(target, listOwnTasks(record.entries), request);
    const runs = new Map(tasks.map(({ taskId, run }) => [taskId, run]));
    const isRetried = ({ taskId, taskRun = 0 }: ChildLink) => (runs.get(taskId) ?? 0) > taskRun;
    for (const name of library.listContinuedSteps(workflow ?? stored, { record, resetSteps, isRetried }))
      continued.add(name);
  }
  // Those of earlier retries are recorded again, because a fresh retry discards their entries.
  const steps = [
    ...new Set([...library.listLeftovers(stored, record), ...inPlace.filter((one) => !continued.has(one))]),
  ];
  if (steps.length === 0) return undefined;
  return {
    entries: steps.map((step) => ({ kind: 'leftover', step, run: root.run + 1 })),
    warning: `This retry does not undo the earlier work of ${library.formatLeftovers(steps)}, and neither does a later failure: undo steps reverse only the new work. If the earlier work must not stay, reverse it yourself.`,
  };
}
