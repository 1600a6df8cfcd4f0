import { groupTasks, type IndexedState, type IndexedTask, type IndexFilter, type TaskIndex } from '@reeve/task-index';
import { parseWorkflowName } from '@reeve/tasks';

/** All runs of a workflow. */
export interface WorkflowRuns {
  readonly name: string;
  /** How many there are, by where they stand. */
  readonly runs: Readonly<Partial<Record<IndexedState, number>>>;
  readonly latest: IndexedTask;
}

/** The workflows of which there are runs that fit; the one that was submitted last comes first. */
export function workflowRuns(index: TaskIndex, filter: IndexFilter): readonly WorkflowRuns[] {
  const handler = workflowHandlers(index);
  if (handler.length === 0) return [];
  const { groups } = groupTasks(index.rows, { ...filter, handler }, ['handler', 'state']);
  // Ids are in order of time.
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

/** The handlers that stand for a workflow. */
function workflowHandlers({ rows: { kinds } }: TaskIndex): readonly string[] {
  const handlers = Array.from({ length: kinds.size }, (_, at) => kinds.at(at)?.handler ?? '');
  return [...new Set(handlers)].filter((handler) => parseWorkflowName(handler) !== undefined);
}
