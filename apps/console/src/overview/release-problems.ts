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

/** Reports by handler the tasks that workers hand back, because their code lacks a `changed()` call. Largest group first. */
export function findChangeProblems(open: readonly OpenTasks[]): readonly (Problem & { readonly tasks: number })[] {
  const byHandler = new Map<string, number>();
  for (const {
    kind: { handler = '' },
    handedBack,
  } of open)
    if (handedBack !== undefined) byHandler.set(handler, (byHandler.get(handler) ?? 0) + handedBack);
  return [...byHandler]
    .sort(([, a], [, b]) => b - a)
    .map(([handler, tasks]) => ({
      code: 'change_not_deployed',
      severity: 'error',
      message: `${tasks === 1 ? '1 task' : `${tasks.toLocaleString('en')} tasks`} of ${handler} cannot continue: the code of the last worker lacked a branch of changed(), or could not read a recorded value`,
      advice:
        'Deploy code that has the call, with no new step in front of it, or whose types accept the value. "reeve status" names the change.',
      tasks,
      filter: { state: 'waiting', handler },
    }));
}
