import type { WorkflowReport } from '@reeve/console/answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import type { TaskReport } from '@reeve/sdk';
import { useMemo } from 'preact/hooks';
import { isWorkflow } from '../components/text/task-name.ts';
import { revealedTask, toMaskQuery } from './revealed.ts';
import type { Journal, Run } from './run-events.ts';
import { CHILDREN_PER_PAGE } from './run-items.ts';
import { useStore } from './store.ts';
import { useQuery } from './use-query.ts';

/** Fetches a task with its steps and children. @param follow `once` for a task that is known to have finished */
export function useRun(taskId: string, follow: 'news' | 'once' = 'news') {
  const path = `/tasks/${encodeURIComponent(taskId)}`;
  useStore(revealedTask);
  const mask = toMaskQuery(taskId);
  const { data: task, loadError, reload } = useQuery<TaskReport>(`${path}?${mask}`, follow);
  // A journal may have megabytes, and does not change while its task is finished.
  const whileUnfinished = task?.status === undefined ? 'news' : 'once';
  const isHandler = task?.spec.work.kind === 'handler';
  const journal = useQuery<Journal>(isHandler ? `${path}/steps?${mask}` : undefined, whileUnfinished);
  const family = useQuery<TaskChildren>(isHandler ? `${path}/children?limit=${CHILDREN_PER_PAGE}` : undefined);
  // This fails for an ordinary handler whose name starts with "workflow:", which is then shown like any other.
  const workflow = useQuery<WorkflowReport>(
    isWorkflow(task?.spec.work) ? `/workflows/${task?.taskId}?${mask}` : undefined,
  );
  const run = useMemo(
    (): Run | undefined => task && { task, journal: journal.data, family: family.data, workflow: workflow.data },
    [task, journal.data, family.data, workflow.data],
  );
  const reloadAll = () => {
    for (const again of [reload, journal.reload, workflow.reload]) again();
  };
  return { run, loadError, reload: reloadAll };
}
