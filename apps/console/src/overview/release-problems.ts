import type { WorkerSummary } from '@reeve/sdk';
import { explainStranded } from '@reeve/sdk/following';
import type { OpenTasks } from '@reeve/task-index';
import type { Problem } from '../api/schemas/responses.ts';

/** Reports the pinned tasks that no worker can run, even if they are still sleeping. Largest group first. */
export function findReleaseProblems(
  open: readonly OpenTasks[],
  workers: readonly WorkerSummary[],
): readonly (Problem & { readonly tasks: number })[] {
  const pins = open.flatMap(({ kind: { pinnedTo: release, queue, handler }, ready, delayed }) =>
    release === undefined || ready + delayed === 0 ? [] : { release, queue, handler, tasks: ready + delayed },
  );
  return explainStranded(pins, workers)
    .toSorted((a, b) => b.tasks - a.tasks)
    .map(({ code, message, tasks, release }) => ({
      code,
      severity: 'error',
      message: `${tasks === 1 ? '1 task is' : `${tasks.toLocaleString('en')} tasks are`} ${message}`,
      tasks,
      filter: { state: 'waiting', pinnedTo: release },
      page: '/machines',
    }));
}
