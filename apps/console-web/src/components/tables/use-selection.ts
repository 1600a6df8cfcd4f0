import type { TaskSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';

/** The selected tasks of a list. */
export interface Selection {
  readonly selected: readonly TaskSummary[];
  readonly select: (taskIds: readonly string[], how: 'add' | 'remove') => void;
}

/** Selects runs, not tasks: a row leaves the selection when it finishes, is retried or leaves the list. */
export function useSelection(path: string, shown: readonly TaskSummary[] = []): Selection {
  const [runs, setRuns] = useState<ReadonlySet<string>>(new Set());
  const toRun = ({ taskId, finishedAt }: TaskSummary) => `${path} ${taskId} ${finishedAt}`;
  const select: Selection['select'] = (taskIds, how) =>
    setRuns(
      (now) =>
        new Set(
          shown.filter((task) => (taskIds.includes(task.taskId) ? how === 'add' : now.has(toRun(task)))).map(toRun),
        ),
    );
  return { selected: shown.filter((task) => runs.has(toRun(task))), select };
}
