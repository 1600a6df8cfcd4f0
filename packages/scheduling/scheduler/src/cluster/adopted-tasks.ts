import { PendingTask } from '../backlog/pending-task.ts';
import type { ClusterState } from './cluster-state.ts';
import type { TaskView } from './task-view.ts';

/** Returns the primary's own state of an unfinished task, which is created on first use. */
export function ensurePending(view: TaskView): PendingTask {
  view.pending ??= newPending(view);
  return view.pending;
}

export function newPending(view: TaskView): PendingTask {
  const task = new PendingTask(view.taskId);
  if (view.retried) task.retryWritten();
  return task;
}

/** Lists the unfinished tasks, except those that are still only preloaded, and those in the delay index, which count towards no limit. */
export function* listAdoptedTasks(cluster: ClusterState): Iterable<TaskView> {
  for (const view of cluster.tasks()) if (view.pending !== undefined || view.phase === 'assigned') yield view;
}
