import type { WorkflowReport } from '@reeve/console/answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import type { TaskReport } from '@reeve/sdk';
import { useMemo } from 'preact/hooks';
import { isWorkflow } from '../../components/text/task-name.ts';
import { revealedTask, toMaskQuery } from '../../data/revealed.ts';
import { useStore } from '../../data/store.ts';
import { type Follow, type Read, useQuery } from '../../data/use-query.ts';
import type { Journal, Run } from './run-events.ts';
import { CHILDREN_PER_PAGE } from './run-items.ts';

/** Fetches a task with its steps and children, and follows it into a new run. */
export function useRun(taskId: string, follow: Follow = 'news'): Read<Run> {
  const path = `/tasks/${encodeURIComponent(taskId)}`;
  useStore(revealedTask);
  const mask = toMaskQuery(taskId);
  const read = useQuery<TaskReport>(`${path}?${mask}`, follow);
  const task = read.is === 'ready' ? read.data : undefined;
  const isHandler = task?.spec.work.kind === 'handler';
  // A journal may have megabytes, so it is read once per finish. The fragment keeps the journals of two runs apart.
  const journal = useQuery<Journal>(
    isHandler ? `${path}/steps?${mask}#${task.retried?.at}` : undefined,
    task?.status?.finishedAt ?? 'news',
  );
  const family = useQuery<TaskChildren>(isHandler ? `${path}/children?limit=${CHILDREN_PER_PAGE}` : undefined);
  // This is a 404 for an ordinary handler whose name starts with "workflow:", which is then shown like any other.
  const workflow = useQuery<WorkflowReport>(
    isWorkflow(task?.spec.work) ? `/workflows/${task?.taskId}?${mask}` : undefined,
  );
  return useMemo(() => {
    if (read.is !== 'ready') return read;
    const data = {
      task: read.data,
      journal: journal.is === 'ready' ? journal.data : undefined,
      family: family.is === 'ready' ? family.data : undefined,
      workflow: workflow.is === 'ready' ? workflow.data : undefined,
    };
    return { is: 'ready', data };
  }, [read, journal, family, workflow]);
}
