import { groupTasks, type IndexedState, type IndexedTask, type IndexFilter, type TaskIndex } from '@reeve/task-index';
import { parseWorkflowName } from '@reeve/tasks';

export interface WorkflowRuns {
  readonly name: string;
  readonly runs: Readonly<Partial<Record<IndexedState, number>>>;
  readonly latest: IndexedTask;
}

/** Lists the workflows that have matching runs, most recently submitted first. */
export function workflowRuns(index: TaskIndex, filter: IndexFilter): readonly WorkflowRuns[] {
  const handler = workflowHandlers(index);
  if (handler.length === 0) return [];
  const { groups } = groupTasks(index.rows, { ...filter, handler }, ['handler', 'state']);
  // Task ids sort by time.
  const newestFirst = groups.toSorted((a, b) => (a.latest < b.latest ? 1 : -1));
  const found = new Map<string, WorkflowRuns>();
  for (const { handler: name = '', state = 'waiting', tasks, latest } of newestFirst) {
    const known = found.get(name);
    const task = known?.latest ?? index.get(latest);
    if (task !== undefined)
      found.set(name, {
        name: parseWorkflowName(name) ?? name,
        runs: { ...known?.runs, [state]: tasks },
        latest: task,
      });
  }
  return [...found.values()];
}

/** Returns the handler names that denote workflows. */
function workflowHandlers({ rows: { kinds } }: TaskIndex): readonly string[] {
  const handlers = Array.from({ length: kinds.size }, (_, at) => kinds.at(at)?.handler ?? '');
  return [...new Set(handlers)].filter((handler) => parseWorkflowName(handler) !== undefined);
}
